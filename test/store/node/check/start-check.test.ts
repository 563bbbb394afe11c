import { once } from 'node:events';
import {
  chownSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statfsSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { createServer } from 'node:net';
import { devNull, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { createMachineFolders } from '../../../../src/hosting/deploy/machine-folders.ts';
import {
  type CertificateWithKey,
  createCertificateAuthority,
  issueClientCertificate,
  issueNodeCertificate,
} from '../../../../src/hosting/system/certificates.ts';
import { findFreePorts } from '../../../../src/hosting/system/ports.ts';
import { connectRpcSocket, REAL_DIAL_HOST } from '../../../../src/protocol/connection/connect.ts';
import { reportFailedStart } from '../../../../src/store/node/check/failed-start.ts';
import { checkNextStart } from '../../../../src/store/node/check/start-check.ts';
import {
  type LoadedNodeConfig,
  loadNodeConfig,
} from '../../../../src/store/node/config/load-config.ts';
import type { RunningNode } from '../../../../src/store/node/start-node.ts';
import { startEmbeddedNode } from '../../../support/node-group.ts';
import { needsRoot } from '../../../support/programs.ts';

let root = '';
let ports: readonly number[] = [];
let node: RunningNode | undefined;
const at = (path: string): string => join(root, path);
const read = (path: string): string => readFileSync(at(path), 'utf8');
const write = (path: string, text: string): void => writeFileSync(at(path), text, { mode: 0o600 });
const authority = (): CertificateWithKey => ({ certificate: read('ca.crt'), key: read('ca.key') });
const configure = (change: object, id = 'n1'): void =>
  write(`${id}/node.json`, JSON.stringify({ ...JSON.parse(read(`${id}/node.json`)), ...change }));

function install({ certificate, key }: CertificateWithKey): void {
  write('n1/node.crt', certificate);
  write('n1/node.key', key);
}

async function start(id: string): Promise<LoadedNodeConfig> {
  const loaded = await loadNodeConfig(at(`${id}/node.json`));
  node = await startEmbeddedNode(at(`${id}/node.json`), devNull);
  return loaded;
}

/** Leaves out what depends on the file system of the temporary folder. */
async function check(running?: LoadedNodeConfig): Promise<string> {
  const { problems } = await checkNextStart(at('n1/node.json'), running);
  return problems
    .flatMap(({ level, text }) => (/tmpfs|overlay/.test(text) ? [] : `${level}: ${text}`))
    .join('\n');
}

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'raftkv-check-'));
  ports = await findFreePorts(2);
  const machines = ports.map((port, i) => ({ id: `n${i + 1}`, host: '127.0.0.1', port }));
  await createMachineFolders({ out: root, machines });
  for (const { host, id, port } of machines) configure({ listen: { host, port } }, id);
  mkdirSync(at('n1/data'), { recursive: true, mode: 0o700 });
});
afterEach(async () => {
  await node?.stop();
  node = undefined;
  rmSync(root, { recursive: true });
});

it('passes a new node without changing a file, and passes it while it runs', async () => {
  const files = readdirSync(root, { recursive: true });
  expect(await check()).toBe('');
  expect(readdirSync(root, { recursive: true })).toEqual(files);
  const running = await start('n1');
  expect([await check(), await check(running)]).toEqual(['', '']);
  configure({ dataDir: 'elsewhere' });
  expect(await check(running)).toMatch(/^warning: node.json changes dataDir/);
});

it.each<readonly [string, () => unknown, RegExp]>([
  ['a bad limited token', () => write('n1/limited.token', 'x'), /limited\.token line 1/],
  [
    "another node's key",
    () => copyFileSync(at('n2/node.key'), at('n1/node.key')),
    /is not the key of/,
  ],
  ['a file in place of a folder', () => write('n1/data/wal', ''), /wal is not a folder/],
  ['data of a newer release', () => write('n1/data/format.json', '{"format":99}'), /format 99/],
  [
    'a link to a missing volume',
    () => [symlinkSync(at('none'), at('n1/link')), configure({ dataDir: 'link' })],
    /leads nowhere/,
  ],
  [
    "another node's data",
    async () => {
      configure({ dataDir: (await start('n2')).dataDir });
      await node?.stop();
      node = undefined;
    },
    /meta-a: .*n2/,
  ],
  [
    'a port that is taken',
    () => {
      const server = createServer().listen(ports[0], '127.0.0.1');
      onTestFinished(() => void server.close());
      return once(server, 'listening');
    },
    /EADDRINUSE/,
  ],
])('foresees that a start fails with %s', async (_, cause, text) => {
  await cause();
  expect(await check()).toMatch(new RegExp(`^fatal: .*${text.source}`));
  await expect(start('n1')).rejects.toThrow();
});

it.each<readonly [string, () => Promise<CertificateWithKey>, RegExp]>([
  [
    'is only for clients',
    () => issueClientCertificate(authority(), 'n1', false),
    /server \(INVALID_PURPOSE\)/,
  ],
  ['names another node', () => issueNodeCertificate(authority(), 'n2'), /lacks the name DNS:n1/],
  [
    'has another issuer',
    async () => issueNodeCertificate(await createCertificateAuthority('other'), 'n1'),
    /issuer "CN=authority of other"/,
  ],
  [
    'has expired',
    () => {
      const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.UTC(2001, 5));
      return issueNodeCertificate(authority(), 'n1').finally(() => clock.mockRestore());
    },
    /CERT_HAS_EXPIRED.*"CN=n1" in tls.certFile is valid from 2001/,
  ],
])('reports a certificate that %s, with which the node still starts', async (_, issue, text) => {
  install(await issue());
  expect(await check(await start('n1'))).toMatch(new RegExp(`^error: .*${text.source}`));
});

it("judges the data folder for the node's user when the superuser asks", needsRoot(), async () => {
  chownSync(at('n1/peer.token'), 4_321, 4_321);
  expect(await check()).toMatch(/^error: user 4321.*belongs to user 0/);
});

it('tells a peer why a start has failed, also if the configuration is the reason', async () => {
  const { tls, tokens } = await start('n2');
  configure({ dataDri: 'data' });
  await reportFailedStart(at('n1/node.json'), 'a typo.', [
    { topic: 'room', level: 'error', text: 'it is full', remedy: 'free space' },
  ]);

  const access = { url: `wss://127.0.0.1:${ports[1]}/`, token: tokens.client, tls };
  const socket = await connectRpcSocket(
    access,
    { handlers: new Map(), log: () => {} },
    REAL_DIAL_HOST,
  );

  expect(await socket.request('node.status', {}, 5_000)).toMatchObject({
    links: [
      {
        peer: 'n1',
        failedStart: { text: 'a typo. Its check found that it is full. To fix that, free space.' },
      },
    ],
  });
});

it.each([
  [0, /^error: .* has no free inodes/],
  [1, /^warning: .* almost no free inodes/],
])('judges a disk with %i free inodes', async (ffree, text) => {
  const statfs = vi
    .spyOn(fs, 'statfs')
    .mockResolvedValue({ ...statfsSync(root), files: 100, ffree });
  syncBuiltinESMExports();
  onTestFinished(() => {
    statfs.mockRestore();
    syncBuiltinESMExports();
  });
  expect(await check()).toMatch(text);
});
