/** `node --check` with each file of a node empty, cut short, unreadable and missing. */
import * as fs from 'node:fs';
import promises from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { createMachineFolders } from '../../../src/ops/cluster/files/machine-folders.ts';
import { findFreePorts } from '../../../src/ops/cluster/files/ports.ts';
import { checkAddress } from '../../../src/store/node/check/address.ts';
import { loadNodeConfig } from '../../../src/store/node/config/load-config.ts';
import { encodeChecked } from '../../../src/store/node/data/disk-files.ts';
import { createRealHost } from '../../../src/store/node/process/real-host.ts';
import { startNode } from '../../../src/store/node/start-node.ts';
import { encodeFormatMark } from '../../../src/store/storage/format-mark.ts';
import { cli } from '../../cli/fake-io.ts';

let root = '';
const at = (name = ''): string => join(root, 'node', name);
const check = () => cli(['node', '--config', at('node.json'), '--check']);

async function startAndStop(): Promise<void> {
  const host = { ...createRealHost(), createLogger: () => () => {} };
  await (await startNode(host, await loadNodeConfig(at('node.json')), { onFatal: () => {} })).stop();
}

beforeAll(async () => {
  root = fs.mkdtempSync(join(tmpdir(), 'raftkv-check-'));
  const machines = (await findFreePorts(2)).map((port, i) => ({ id: `n${i + 1}`, host: '127.0.0.1', port }));
  await createMachineFolders({ out: join(root, 'prod'), machines });
  fs.renameSync(join(root, 'prod/n1'), at());
  const config = JSON.parse(fs.readFileSync(at('node.json'), 'utf8'));
  fs.writeFileSync(at('node.json'), JSON.stringify({ ...config, listen: { ...config.listen, host: '127.0.0.1' } }, null, 2));
  await startAndStop();
  fs.writeFileSync(at('members.json'), JSON.stringify({ members: config.members, configured: config.members }));
  fs.writeFileSync(at('data/format.json'), encodeFormatMark(6));
  fs.writeFileSync(at('data/recovery.json'), encodeChecked({ configuredId: config.clusterId }));
  fs.renameSync(at(), join(root, 'whole'));
});
beforeEach(() => {
  fs.rmSync(at(), { recursive: true, force: true });
  fs.cpSync(join(root, 'whole'), at(), { recursive: true });
});
afterAll(() => fs.rmSync(root, { recursive: true }));

/** A folder is unreadable for the superuser too. */
const DAMAGE = {
  empty: { cause: (path: string) => fs.truncateSync(path), words: /is empty/ },
  cut: { cause: (path: string) => fs.truncateSync(path, 20), words: /cut short/ },
  unreadable: { cause: (path: string) => [fs.rmSync(path), fs.mkdirSync(path)], words: /EISDIR|is a folder/ },
  missing: { cause: (path: string) => fs.rmSync(path), words: /ENOENT|is missing/ },
} as const;
type Damage = keyof typeof DAMAGE;

const NEEDED = ['node.json', 'client.token', 'admin.token', 'peer.token', 'node.key', 'node.crt', 'ca.crt', 'data/meta-a'];
const OPTIONAL = ['members.json', 'data/format.json', 'data/recovery.json', 'data/disk.json'];
const CASES = [...NEEDED, ...OPTIONAL].flatMap((file) =>
  (Object.keys(DAMAGE) as Damage[]).flatMap((damage) =>
    damage === 'missing' && OPTIONAL.includes(file) ? [] : { file, damage },
  ),
);

it.each(CASES)('names $file when it is $damage, and foresees whether a start fails', async ({ damage, file }) => {
  DAMAGE[damage].cause(at(file));
  const { exit, out } = await check();
  expect(out.split('\n').filter((line) => line.includes(at(file)))).toContainEqual(expect.stringMatching(DAMAGE[damage].words));
  const hasFailed = await startAndStop().then(
    () => false,
    () => true,
  );
  expect(exit === 78, out).toBe(hasFailed);
});

it('foresees that a start fails without both copies of the vote', async () => {
  expect((await check()).exit).toBe(0);
  for (const name of ['data/meta-a', 'data/meta-b']) fs.truncateSync(at(name));
  expect(await check()).toMatchObject({ exit: 78, out: expect.stringContaining('meta-b is empty') });
  await expect(startAndStop()).rejects.toThrow('vote twice');
});

it('does not pass a node whose disk has not answered', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  const statfs = vi.spyOn(promises, 'statfs').mockImplementation(() => new Promise(() => vi.runOnlyPendingTimers()));
  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.useRealTimers();
    statfs.mockRestore();
    syncBuiltinESMExports();
  });
  expect(await check()).toMatchObject({ exit: 1, out: expect.stringContaining('n1 could not be checked completely') });
});

it("does not blame a running node's own port when the ephemeral ones are used up", async () => {
  const { config } = await loadNodeConfig(at('node.json'));
  const listen = vi.spyOn(Server.prototype, 'listen').mockImplementation(function fail(this: Server) {
    this.emit('error', Object.assign(new Error('in use'), { code: 'EADDRINUSE' }));
    return this;
  });
  onTestFinished(() => listen.mockRestore());
  expect(await checkAddress(config, [config.listen.port])).toMatchObject([
    { level: 'warning', text: expect.stringContaining('no free ephemeral port') },
  ]);
});
