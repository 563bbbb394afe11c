import {
  appendFileSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { createMachineFolders } from '../../../../src/hosting/deploy/machine-folders.ts';
import { issueNodeCertificate } from '../../../../src/hosting/system/certificates.ts';
import { CredentialWatch } from '../../../../src/store/node/config/credential-watch.ts';
import { loadNodeConfig } from '../../../../src/store/node/config/load-config.ts';

let root = '';
let watch: CredentialWatch;
let tick = (): void => {};
const outcomes: string[] = [];
const at = (path: string): string => join(root, path);

/** Lets the watch poll, and returns the outcomes of the reloads that this has caused. */
async function poll(times: number): Promise<readonly string[]> {
  for (let done = 0; done < times; done += 1) {
    tick();
    await watch.settled;
  }
  return outcomes.splice(0);
}

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'raftkv-watch-'));
  await createMachineFolders({
    out: root,
    machines: ['n1', 'n2'].map((id) => ({ id, host: id, port: 7000 })),
  });

  const node = {
    replaceCredentials: () => outcomes.push('loaded'),
    noteReloadFailure: () => outcomes.push('refused'),
  };

  watch = new CredentialWatch(
    at('n1/node.json'),
    await loadNodeConfig(at('n1/node.json')),
    node,
    () => {},
  );

  watch.start({
    every: (_, run) => {
      tick = run;
      return () => {};
    },
  });
});
afterEach(() => rmSync(root, { recursive: true }));

it('waits until a certificate and its key have both been copied, and loads them once', async () => {
  expect(await poll(3)).toEqual([]);
  const authority = {
    certificate: readFileSync(at('ca.crt'), 'utf8'),
    key: readFileSync(at('ca.key'), 'utf8'),
  };
  const { certificate, key } = await issueNodeCertificate(authority, 'n1');
  writeFileSync(at('n1/node.crt'), certificate);
  expect(await poll(1)).toEqual([]);
  writeFileSync(at('n1/node.key'), key);
  expect(await poll(5)).toEqual(['loaded']);
});

it('reports a failure once, and tries again when node.json is corrected', async () => {
  const config = readFileSync(at('n1/node.json'));
  writeFileSync(at('n1/node.json'), '{');
  appendFileSync(at('n1/client.token'), `\n${'b'.repeat(64)} billing\n`);
  expect(await poll(5)).toEqual(['refused']);
  writeFileSync(at('n1/node.json'), config);
  expect(await poll(5)).toEqual(['loaded']);
});

it('keeps a working certificate in place of one that peers would refuse, and tries that one again later', async () => {
  for (const file of ['node.crt', 'node.key']) copyFileSync(at(`n2/${file}`), at(`n1/${file}`));
  expect(await poll(5)).toEqual(['refused']);
  expect(await poll(60)).toEqual(['refused']);
});

const listDamage = (file: string) => [
  { file, state: 'is empty', damage: (path: string) => truncateSync(path) },
  { file, state: 'is cut short', damage: (path: string) => truncateSync(path, 100) },
  { file, state: 'ENOENT', damage: (path: string) => rmSync(path) },
  {
    file,
    state: '(EISDIR|is a folder)',
    damage: (path: string) => [rmSync(path), mkdirSync(path)],
  },
];

it.each(['node.key', 'node.crt', 'ca.crt'].flatMap(listDamage))(
  'keeps the working files when $file says $state, and still revokes a token',
  async ({ damage, file, state }) => {
    const before = await loadNodeConfig(at('n1/node.json'));
    const node = { replaceCredentials: vi.fn(), noteReloadFailure: vi.fn() };
    damage(at(`n1/${file}`));
    writeFileSync(at('n1/client.token'), 'b'.repeat(64));
    await new CredentialWatch(at('n1/node.json'), before, node, () => {}).reload();
    expect(node.replaceCredentials.mock.calls).toMatchObject([
      [{ tls: before.tls, tokens: { client: 'b'.repeat(64) } }],
    ]);
    expect(node.noteReloadFailure.mock.calls).toMatchObject([
      [{ message: expect.stringMatching(`${file}.*${state}`) }],
    ]);
  },
);

it.each(['etcd.key', 'etcd.crt', 'etcd-ca.crt'].flatMap(listDamage))(
  "keeps the working files of etcd's API when $file says $state",
  async ({ damage, file, state }) => {
    const config = JSON.parse(readFileSync(at('n1/node.json'), 'utf8'));
    const tls = { certFile: 'etcd.crt', keyFile: 'etcd.key', caFile: 'etcd-ca.crt' };
    for (const [setting, name] of Object.entries(tls)) {
      copyFileSync(at(`n1/${config.tls[setting]}`), at(`n1/${name}`));
    }

    writeFileSync(at('n1/node.json'), JSON.stringify({ ...config, etcdApi: { port: 2379, tls } }));
    const before = await loadNodeConfig(at('n1/node.json'));
    const node = { replaceCredentials: vi.fn(), noteReloadFailure: vi.fn() };
    damage(at(`n1/${file}`));
    await new CredentialWatch(at('n1/node.json'), before, node, () => {}).reload();
    expect(node.replaceCredentials.mock.calls).toMatchObject([[{ etcdTls: before.etcdTls }]]);
    expect(node.noteReloadFailure.mock.calls).toMatchObject([
      [{ message: expect.stringMatching(`${file}.*${state}`) }],
    ]);
  },
);
