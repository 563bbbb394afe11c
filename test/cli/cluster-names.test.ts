/** Names of remote clusters, with real nodes inside this process. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { RaftKvClient } from '../../src/cli/client-library.ts';
import type { CliDriverOptions, ClusterTarget } from '../../src/commands/terminal/io.ts';
import { readOnlyReasonOf } from '../../src/commands/terminal/write-access.ts';
import { withClusterFolderLock } from '../../src/hosting/local/folder/control-lock.ts';
import { createClusterFolder } from '../../src/hosting/local/launch/lifecycle.ts';
import { deriveEtcdId } from '../../src/protocol/etcd/derived-id.ts';
import { fakeCluster } from '../commands/fake-cluster.ts';
import { type RemoteTestCluster, startRemoteCluster } from '../support/remote-cluster.ts';
import { cli, type FakeIoOptions, type Run } from './fake-io.ts';

let prod: RemoteTestCluster;
let staging: RemoteTestCluster;
let env: { readonly XDG_CONFIG_HOME: string; readonly RAFTKV_HOME: string };

// Both clusters call themselves kv.
beforeAll(async () => {
  [prod, staging] = await Promise.all([startRemoteCluster('kv'), startRemoteCluster('kv')]);
});
afterAll(() => Promise.all([prod.stop(), staging.stop()]));

beforeEach(() => {
  const dir = mkdtempSync(join(tmpdir(), 'raftkv-names-'));
  env = { XDG_CONFIG_HOME: dir, RAFTKV_HOME: join(dir, 'home') };
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(env.XDG_CONFIG_HOME, { recursive: true });
});

const run = (line: string, options: FakeIoOptions = {}): Promise<Run> =>
  cli(line.split(' '), { opensRealClusters: true, ...options, env: { ...env, ...options.env } });
const refusal = (exit: number, text: string) => ({ exit, err: expect.stringContaining(text) });
const settingsFile = (): string => join(env.XDG_CONFIG_HOME, 'raftkv-tui', 'config.json');
const readSettings = () => JSON.parse(readFileSync(settingsFile(), 'utf8'));

function changeEntry(name: string, change: object): void {
  const settings = readSettings();
  Object.assign(settings.clusters[name], change);
  writeFileSync(settingsFile(), JSON.stringify(settings));
}

it('stores absolute paths and no secret, and selects the cluster by its name', async () => {
  const { dir, url } = prod;
  const token = relative('.', join(dir, 'client.token'));
  await run('config theme mono');
  expect(
    await run(`cluster add prod ${url} --token-file ${token} --ca ${dir}/ca.crt`),
  ).toMatchObject({ exit: 0 });
  expect(readSettings()).toEqual({
    theme: 'mono',
    clusters: {
      prod: {
        id: expect.stringMatching(/^[0-9a-f]{32}$/),
        ownName: 'kv',
        urls: [url],
        tokenFile: join(dir, 'client.token'),
        caFile: join(dir, 'ca.crt'),
      },
    },
  });

  await run('put where prod --cluster prod');
  await run('config cluster prod');
  expect((await run('get where')).out).toBe('prod');
  expect(JSON.parse((await run('status --json')).out).cluster).toBe('prod');
  expect((await run('del --prefix where', { tty: true })).out).toContain('--cluster prod');
  expect((await cli(['complete-line', '--', 'raftkv-tui attach p'], { env })).out).toBe('prod\n');
  expect(await run('get where --cluster prdo')).toMatchObject(refusal(1, 'Did you mean prod?'));
  expect(await run('get where --user root')).toMatchObject(refusal(2, 'not with --user'));

  expect((await run('cluster forget prod')).out).toContain('config unset cluster');
  expect(readSettings()).toEqual({ theme: 'mono', cluster: 'prod' });
});

it('takes the name of a folder wherever the folder works, and keeps it from local commands', async () => {
  await run(`cluster add prod ${prod.dir}`);
  expect(await run('token ls --cluster prod')).toEqual(await run(`token ls --cluster ${prod.dir}`));
  for (const line of ['start --detach', 'stop', 'rm --force', 'fault kill n1']) {
    expect(await run(`${line} --cluster prod`)).toMatchObject(
      refusal(2, 'the remote cluster prod'),
    );
  }

  await run('config cluster prod');
  await expect(RaftKvClient.local()).rejects.toThrow("'prod' is the name of a remote cluster");
  expect((await run('config unset cluster')).exit).toBe(0);
});

it('refuses a name at which another cluster answers, until the advised line has run', async () => {
  await run(`cluster add prod ${prod.dir}`);
  changeEntry('prod', { folder: staging.dir });
  const refused = await run('put other 1 --cluster prod');
  expect(refused).toMatchObject(refusal(1, 'Another cluster answers for prod'));
  expect(await run('recover --live --yes --cluster prod')).toMatchObject(
    refusal(1, 'Another cluster'),
  );
  expect((await run(`get other --cluster ${staging.dir}`)).exit).toBe(3);

  expect((await run(/raftkv-tui (cluster add .*)/.exec(refused.err)?.[1] ?? '')).out).toContain(
    'It replaces kv',
  );
  expect((await run('get other --cluster prod')).exit).toBe(3);
});

it('does not give a read-only name to another cluster', async () => {
  await run(`cluster add prod ${prod.dir}`);
  await run('config read-only prod');
  expect(await run(`cluster add prod ${staging.dir}`)).toMatchObject(
    refusal(2, 'would lose that protection'),
  );
  expect((await run(`cluster add prod ${prod.addressFlags}`)).exit).toBe(0);
});

it('keeps what another command has stored while it waited for the preferences', async () => {
  await run(`cluster add prod ${prod.dir}`);
  const { promise: held, resolve: release } = Promise.withResolvers<void>();
  const holding = withClusterFolderLock(dirname(settingsFile()), () => held);
  const adding = run(`cluster add staging ${staging.dir}`);

  // These commands need longer than the one that waits.
  for (const _ of [1, 2, 3]) await run('get a --cluster prod');
  expect(Object.keys(readSettings().clusters)).toEqual(['prod']);
  changeEntry('prod', { ownName: 'other' });
  release();
  await Promise.all([holding, adding]);

  expect(readSettings().clusters).toMatchObject({ prod: { ownName: 'other' }, staging: {} });
});

it('refuses a name that is both local and remote', async () => {
  await run(`cluster add prod ${prod.dir}`);
  await createClusterFolder({ home: env.RAFTKV_HOME, name: 'prod', count: 1 });
  expect(await run('get a --cluster prod')).toMatchObject(refusal(2, 'both a local and a remote'));
  expect((await run('cluster forget prod')).exit).toBe(0);
  expect(await run(`cluster add prod ${prod.dir}`)).toMatchObject(
    refusal(2, 'a local cluster is named prod'),
  );
});

it('protects a read-only cluster under every name and address, but not its namesake', async () => {
  await run(`cluster add prod ${prod.dir}`);
  await run(`cluster add live ${prod.addressFlags}`);
  await run(`cluster add staging ${staging.dir}`);
  await run('config read-only prod');
  for (const line of [
    'put a 1 --cluster live',
    `put a 1 --cluster ${prod.dir}`,
    `put a 1 ${prod.addressFlags}`,
    `renew --yes --cluster ${prod.dir}`,
    `recover --live --yes ${prod.addressFlags.replace('client.token', 'admin.token')}`,
  ]) {
    expect(await run(line), line).toMatchObject(refusal(1, 'prod is read-only'));
  }
  expect((await run('put a 1 --cluster staging')).exit).toBe(0);

  const id = deriveEtcdId(readSettings().clusters.prod.id, '').toString(16);
  expect(readOnlyReasonOf(env, { ownName: 'etcd-1', id })).toContain('prod is read-only');
  await run('config read-only kv');
  expect(await run('put a 1 --cluster live')).toMatchObject(refusal(1, 'kv is read-only'));
});

it.each([
  ['cluster add k8s 127.0.0.1:1 --user root:secret', {}, 'must be in a file'],
  ['cluster add k8s 127.0.0.1:1 --user root', { ETCDCTL_PASSWORD: 'secret' }, 'must be in a file'],
  ['cluster add k8s 127.0.0.1:1', { ETCDCTL_USER: 'root:secret' }, 'must be in a file'],
  ['cluster add k8s ws://root:secret@127.0.0.1:1 --token-file t', {}, 'cannot contain a user'],
  ['cluster add k8s ws://127.0.0.1:1 --token-file /dev/null', {}, 'not a regular file'],
  ['cluster add k8s', {}, 'either the URLs of nodes or one folder'],
  ['cluster add default ./prod', {}, 'choose another name'],
  ['cluster forget k8s', {}, 'no remote cluster is named'],
])('refuses %s with %j', async (line, variables, text) => {
  const refused = await run(line, { env: variables, opensRealClusters: false });
  expect(refused).toMatchObject(refusal(2, text));
  expect(refused.err).not.toContain(':secret');
});

it('connects to etcd only with the stored login', async () => {
  const cluster = Object.assign(fakeCluster(), { clusterId: 'e1' });
  await run('cluster add k8s --endpoints 127.0.0.1:1', { cluster, opensRealClusters: false });
  const opened: (ClusterTarget & CliDriverOptions)[] = [];
  const variables = { ETCDCTL_CACERT: '/missing', ETCDCTL_ENDPOINTS: '127.0.0.1:2' };
  await cli(['get', 'a', '--cluster', 'k8s'], { env: { ...env, ...variables } }, opened);
  expect(opened).toMatchObject([{ urls: ['http://127.0.0.1:1'], caFile: null }]);

  // The missing file would be a mistake of usage.
  changeEntry('k8s', { urls: [prod.url.replace('wss:', 'http:')] });
  vi.stubEnv('ETCDCTL_CACERT', '/missing');
  expect(await run('get a --cluster k8s')).toMatchObject(refusal(1, 'No etcd member answers'));
});

it('lists every cluster with its state, and exits with 0', async () => {
  const gone = await startRemoteCluster('gone');
  onTestFinished(() => gone.stop());
  await run(`cluster add gone ${gone.addressFlags}`);
  await gone.stopNode();
  await run(`cluster add prod ${prod.dir}`);
  await run('config read-only prod');
  mkdirSync(join(env.RAFTKV_HOME, 'broken'), { recursive: true });
  writeFileSync(join(env.RAFTKV_HOME, 'broken', 'cluster.json'), '{', { mode: 0o600 });

  const { exit, out } = await run('ls --json');
  expect(exit).toBe(0);
  expect(JSON.parse(out).clusters).toMatchObject([
    { name: 'broken', state: 'damaged', problem: expect.any(String), nodes: [] },
    { name: 'gone', state: 'unreachable', up: 0, dir: null, problem: null, readOnly: false },
    { name: 'prod', addresses: [prod.dir], readOnly: true },
  ]);
  expect((await run('ls')).out).toMatch(/^gone +- +- +UNREACHABLE +wss:.*^! gone: \S/ms);
});
