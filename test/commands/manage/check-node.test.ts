/** `node --check` with each file of a node empty, cut short, unreadable and missing. */
import * as fs from 'node:fs';
import promises from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { findFreePorts } from '../../../src/hosting/system/ports.ts';
import { checkAddress, listPorts } from '../../../src/store/node/check/address.ts';
import { loadNodeConfig } from '../../../src/store/node/config/load-config.ts';
import { encodeChecked } from '../../../src/store/node/data/disk-files.ts';
import { encodeFormatMark } from '../../../src/store/storage/format-mark.ts';
import { LOG_RECORD_HEADER_BYTES } from '../../../src/store/storage/wal/record.ts';
import { LOG_SEGMENT_HEADER_BYTES } from '../../../src/store/storage/wal/segment.ts';
import { cli } from '../../cli/fake-io.ts';
import { configure, createFolders, startFolder, succeed } from './node-folders.ts';

let root = '';
const at = (name = ''): string => join(root, 'node', name);
const check = () => cli(['node', '--config', at('node.json'), '--check']);

async function startAndStop(): Promise<void> {
  await (await startFolder(at())).stop();
}

function useCopyOf(folder: string): void {
  fs.rmSync(at(), { recursive: true, force: true });
  fs.cpSync(join(root, folder), at(), { recursive: true });
}

const ETCD_TLS = { certFile: 'etcd.crt', keyFile: 'etcd.key', caFile: 'etcd-ca.crt' };

beforeAll(async () => {
  root = fs.mkdtempSync(join(tmpdir(), 'raftkv-check-'));
  await createFolders(join(root, 'prod'), 2);
  useCopyOf('prod/n1');
  const config = JSON.parse(fs.readFileSync(at('node.json'), 'utf8'));
  for (const [setting, name] of Object.entries(ETCD_TLS)) {
    fs.copyFileSync(at(config.tls[setting]), at(name));
  }

  const port = (await findFreePorts(2)).find((free) => free !== config.listen.port);
  configure(at(), { etcdApi: { port, tls: ETCD_TLS } });
  fs.writeFileSync(
    at('limited.token'),
    `${'a'.repeat(64)} ${'b'.repeat(64)} billing write billing/\n`,
    { mode: 0o600 },
  );

  await startAndStop();
  fs.writeFileSync(
    at('members.json'),
    JSON.stringify({ members: config.members, configured: config.members }),
  );

  fs.writeFileSync(at('data/format.json'), encodeFormatMark(6));
  fs.writeFileSync(at('data/recovery.json'), encodeChecked({ configuredId: config.clusterId }));
  fs.writeFileSync(
    at('data/peer-disks.json'),
    encodeChecked({ clusterId: config.clusterId, peers: {} }),
  );

  fs.renameSync(at(), join(root, 'whole'));
});
beforeEach(() => useCopyOf('whole'));
afterAll(() => fs.rmSync(root, { recursive: true }));

/** A folder is unreadable for the superuser too. */
const DAMAGE = {
  empty: { cause: (path: string) => fs.truncateSync(path), words: /is empty/ },
  cut: { cause: (path: string) => fs.truncateSync(path, 20), words: /cut short/ },
  unreadable: {
    cause: (path: string) => [fs.rmSync(path), fs.mkdirSync(path)],
    words: /EISDIR|is a folder/,
  },
  missing: { cause: (path: string) => fs.rmSync(path), words: /ENOENT|is missing/ },
} as const;
type Damage = keyof typeof DAMAGE;

const NEEDED = [
  'node.json',
  'client.token',
  'admin.token',
  'peer.token',
  'node.key',
  'node.crt',
  'ca.crt',
  'data/meta-a',
];
const OPTIONAL = [
  'members.json',
  'data/format.json',
  'data/recovery.json',
  'data/disk.json',
  'data/peer-disks.json',
  'limited.token',
];
const CASES = [...NEEDED, ...Object.values(ETCD_TLS), ...OPTIONAL].flatMap((file) =>
  (Object.keys(DAMAGE) as Damage[]).flatMap((damage) =>
    damage === 'missing' && OPTIONAL.includes(file) ? [] : { file, damage },
  ),
);

/**
 * One line of the check names the path and its state, and the exit code says whether a start fails.
 */
async function expectTrueCheck(path: string, state: RegExp): Promise<void> {
  const { exit, out } = await check();
  expect(
    out.split('\n').filter((line) => line.includes(path) && state.test(line)),
    out,
  ).toHaveLength(1);
  const hasFailed = await startAndStop().then(
    () => false,
    () => true,
  );
  expect(exit === 78, out).toBe(hasFailed);
}

it.each(CASES)(
  'names $file when it is $damage, and foresees whether a start fails',
  async ({ damage, file }) => {
    DAMAGE[damage].cause(at(file));
    await expectTrueCheck(at(file), DAMAGE[damage].words);
  },
);

it.each(OPTIONAL)('passes a node without %s, which starts', async (file) => {
  fs.rmSync(at(file));
  expect(await check()).toMatchObject({ exit: 0, out: expect.not.stringContaining(at(file)) });
  await startAndStop();
});

it.each([
  ['within a prefix, which still parses', 4],
  ['before a prefix', 10],
])('notices that limited.token is cut %s', async (_, lostBytes) => {
  const path = at('limited.token');
  fs.truncateSync(path, fs.statSync(path).size - lostBytes);
  await expectTrueCheck(path, /cut short/);
});

describe('the log and the snapshot', () => {
  const fileIn = (dir: string): string =>
    at(
      `data/${dir}/${fs
        .readdirSync(at(`data/${dir}`))
        .sort()
        .at(-1)}`,
    );

  async function runOn(
    cluster: string,
    ids: readonly string[],
    ...lines: string[][]
  ): Promise<void> {
    for (const id of ids) configure(join(root, cluster, id));
    const nodes = await Promise.all(ids.map((id) => startFolder(join(root, cluster, id))));
    try {
      for (const line of lines) await succeed(...line, '--cluster', join(root, cluster));
    } finally {
      await Promise.all(nodes.map((node) => node.stop()));
    }
  }

  // The log of a restored node begins after its snapshot, so it needs both.
  beforeAll(async () => {
    const backup = join(root, 'backup');
    await createFolders(join(root, 'source'), 1);
    await runOn('source', ['n1'], ['put', 'a', '1'], ['backup', backup]);
    for (const [cluster, ids] of Object.entries({ single: ['n1'], pair: ['n1', 'n2'] })) {
      const nodes = (await findFreePorts(ids.length)).flatMap((port, i) => [
        '--node',
        `${ids[i]}=127.0.0.1:${port}`,
      ]);
      await succeed('restore', backup, ...nodes, '--out', join(root, cluster));
      await runOn(cluster, ids, ['put', 'b', '2']);
    }
  }, 60_000);

  describe.each(['single', 'pair'])('of a %s', (cluster) => {
    beforeEach(() => useCopyOf(`${cluster}/n1`));

    it.each(
      ['wal', 'snap'].flatMap((dir) =>
        (['empty', 'cut', 'unreadable'] as const).map((damage) => ({ dir, damage })),
      ),
    )('names the file in $dir when it is $damage', async ({ damage, dir }) => {
      const path = fileIn(dir);
      DAMAGE[damage].cause(path);
      await expectTrueCheck(path, DAMAGE[damage].words);
    });

    it.each(['wal', 'snap'])('names the folder %s when its file is missing', async (dir) => {
      fs.rmSync(fileIn(dir));
      await expectTrueCheck(at(`data/${dir}`), /(is|are) missing/);
    });

    it.each([8, LOG_RECORD_HEADER_BYTES + 4])(
      'names a segment that ends %i bytes into a record',
      async (bytes) => {
        fs.truncateSync(fileIn('wal'), LOG_SEGMENT_HEADER_BYTES + bytes);
        await expectTrueCheck(fileIn('wal'), /cut short/);
      },
    );
  });
});

it('foresees that a start fails without both copies of the vote', async () => {
  expect((await check()).exit).toBe(0);
  for (const name of ['data/meta-a', 'data/meta-b']) fs.truncateSync(at(name));
  expect(await check()).toMatchObject({
    exit: 78,
    out: expect.stringContaining('meta-b is empty'),
  });
  await expect(startAndStop()).rejects.toThrow('vote twice');
});

it('does not pass a node whose disk has not answered', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  const statfs = vi
    .spyOn(promises, 'statfs')
    .mockImplementation(() => new Promise(() => vi.runOnlyPendingTimers()));

  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.useRealTimers();
    statfs.mockRestore();
    syncBuiltinESMExports();
  });

  expect(await check()).toMatchObject({
    exit: 1,
    out: expect.stringContaining('n1 could not be checked completely'),
  });
});

it("does not blame a running node's own port when the ephemeral ones are used up", async () => {
  const { config } = await loadNodeConfig(at('node.json'));
  const listen = vi.spyOn(Server.prototype, 'listen').mockImplementation(function fail(
    this: Server,
  ) {
    this.emit('error', Object.assign(new Error('in use'), { code: 'EADDRINUSE' }));
    return this;
  });
  onTestFinished(() => listen.mockRestore());
  expect(await checkAddress(config, listPorts(config))).toMatchObject([
    { level: 'warning', text: expect.stringContaining('no free ephemeral port') },
  ]);
});
