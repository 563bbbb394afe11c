/** Unchanged clients of etcd on the nodes of this store. */

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { credentials } from '@grpc/grpc-js';
import { Etcd3, EtcdLockFailedError } from 'etcd3';
import { describe, expect, it, onTestFinished } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { LIMITS } from '../../src/base/limits.ts';
import type { TestCluster } from '../../src/cli/testing/testing-library.ts';
import type { EtcdApiStatus } from '../../src/protocol/status/status.ts';
import { etcdEndpointsOf, etcdEnvOf } from '../support/etcd-access.ts';
import { EtcdGrpc } from '../support/etcd-grpc.ts';
import { needs } from '../support/programs.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { type EmbeddedCluster, sharedEmbeddedCluster } from './embedded-cluster.ts';
import { testCluster } from './in-home.ts';
import { runCommand } from './run-command.ts';

const run = promisify(execFile);
const PROGRAM = join(import.meta.dirname, '../../bin/raftkv-tui.js');
const shared = sharedEmbeddedCluster({ etcdApi: {} });

/** Runs a script after the lines that `raftkv-tui env` prints. */
async function shell({ home }: EmbeddedCluster, script: string): Promise<string> {
  const env = {
    RAFTKV_HOME: home,
    XDG_CONFIG_HOME: join(home, '.config'),
    no_proxy: '*',
    ETCDCTL_USER: 'stale:login',
  };

  const printed = await runCommand(['env'], env);
  expect(printed).toMatchObject({ exit: 0 });
  const begin = `set -eo pipefail; raftkv-tui() { '${process.execPath}' '${PROGRAM}' "$@"; }\n${printed.out}`;
  return (
    await run('bash', ['-c', `${begin}\n${script}`], { env: { ...process.env, ...env }, cwd: home })
  ).stdout
    .trim()
    .replace(/\s+/g, ' ');
}

async function portsOf(
  cluster: EmbeddedCluster | TestCluster,
): Promise<readonly (EtcdApiStatus | undefined)[]> {
  const client = await cluster.client();
  return Promise.all(
    (await etcdEndpointsOf(cluster)).map(
      async (_, at) => (await client.status(asNodeId(`n${at + 1}`))).etcdApi,
    ),
  );
}

describe('etcdctl', needs('etcdctl'), () => {
  it('shares keys and leases with the commands of raftkv-tui, and continues after the leader is killed', async () => {
    const cluster = await shared();
    const written = `
      etcdctl put a 1 --lease "$(etcdctl lease grant 600 | cut -d' ' -f2)"
      printf 'value("a") = "1"\\n\\nput b 2\\nget a\\n\\n\\n' | etcdctl txn
      raftkv-tui get b; echo
      raftkv-tui lease revoke 0000000000000170 2>&1 | grep -o 'in decimal it is 368' || true`;

    expect(await shell(cluster, written)).toBe('OK SUCCESS OK a 1 2 in decimal it is 368');
    await cluster.stopNode(await cluster.leader());
    await cluster.leader();
    expect(
      await shell(
        cluster,
        'etcdctl --command-timeout 30s get a c --order DESCEND --print-value-only',
      ),
    ).toBe('2 1');
  });

  it('logs in with an issued certificate or a token, and not without', async () => {
    const cluster = await shared();
    const logins = `
      eval "$(raftkv-tui certificate app | tail -n 1)" >/dev/null 2>&1
      unset ETCDCTL_CERT ETCDCTL_KEY
      etcdctl --cert app/app.crt --key app/app.key put login 1
      etcdctl --user me:${cluster.token} put login 2
      etcdctl put login 3 2>&1 | grep -o '^Error.*a login is needed' || true`;
    expect(await shell(cluster, logins)).toMatch(/^OK OK Error.*a login is needed$/);
  });

  it('waits for a lock of RaftKvClient, which then waits for etcdctl', async () => {
    const cluster = await shared();
    const client = await cluster.client();
    const ours = await client.lock('job');
    const theirs = spawn('etcdctl', ['lock', 'job'], {
      env: { ...process.env, no_proxy: '*', ...(await etcdEnvOf(cluster)) },
    });

    onTestFinished(() => void theirs.kill('SIGKILL'));
    let hasLock = false;
    const locked = once(theirs.stdout, 'data').then(() => {
      hasLock = true;
    });

    // It watches the claim before its own only when it has to wait.
    const watches = async (): Promise<number> =>
      (await portsOf(cluster)).reduce((sum, port) => sum + (port?.watches ?? 0), 0);
    await expect.poll(watches, { timeout: 30_000 }).toBe(1);
    expect(hasLock).toBe(false);
    await ours.release();
    await locked;
    expect(await client.tryLock('job')).toBeNull();
    theirs.kill('SIGINT');
    await (await client.lock('job')).release();
  });

  it('shares the queue of a lock with the Lock service and RaftKvClient', async () => {
    const cluster = await shared();
    const client = await cluster.client();
    const env = await etcdEnvOf(cluster);
    const [ca, key, certificate] = ['CACERT', 'KEY', 'CERT'].map((name) =>
      readFileSync(env[`ETCDCTL_${name}`] ?? ''),
    );

    const endpoint =
      (env['ETCDCTL_ENDPOINTS'] ?? '')
        .split(',')[0]
        ?.replace(/^(https:..)?127.0.0.1/, 'localhost') ?? '';

    const service = new EtcdGrpc(endpoint, {}, credentials.createSsl(ca, key, certificate));
    onTestFinished(() => service.close());
    const name = Buffer.from('line');
    const ours = await client.lock('line');

    // If a deadline passes while the key is being written, the key stays with its lease, as in
    // etcd.
    const { ID } = await service.call('LeaseGrant', { TTL: 600 });
    await expect(service.call('Lock', { name, lease: ID }, 300)).rejects.toMatchObject({ code: 4 });
    await service.call('LeaseRevoke', { ID });
    const untilQueued = (count: number) =>
      expect
        .poll(async () => (await client.range({ prefix: 'line/' })).count, { timeout: 30_000 })
        .toBe(count);

    const cancel = new AbortController();
    const cancelled = expect(
      service.call('Lock', { name }, undefined, cancel.signal),
    ).rejects.toMatchObject({ code: 1 });

    await untilQueued(2);
    cancel.abort();
    await cancelled;
    await untilQueued(1);
    const waiting = service.call('Lock', { name });
    await ours.release();
    const held = await waiting;
    expect(await client.tryLock('line')).toBeNull();
    const interrupted =
      'etcdctl lock line echo locked 2>/dev/null & sleep 1; kill $! && echo waited; wait';
    expect(await shell(cluster, interrupted)).toBe('waited');
    await service.call('Unlock', held);
    await (await client.lock('line')).release();
  });
});

describe("npm's etcd3", () => {
  async function connect(cluster: EmbeddedCluster): Promise<Etcd3> {
    const env = await etcdEnvOf(cluster);
    const file = (name: string): Buffer => readFileSync(env[`ETCDCTL_${name}`] ?? '');
    const client = new Etcd3({
      hosts: (env['ETCDCTL_ENDPOINTS'] ?? '')
        .split(',')
        .map((it) => `https://${it.replace('127.0.0.1', 'localhost')}`),
      credentials: {
        rootCertificate: file('CACERT'),
        certChain: file('CERT'),
        privateKey: file('KEY'),
      },
      grpcOptions: { 'grpc.enable_http_proxy': 0 },
    });

    onTestFinished(() => client.close());
    return client;
  }

  it('watches, locks and counts in software transactions', async () => {
    const etcd = await connect(await shared());
    const watcher = await etcd.watch().key('n').create();
    const seen: string[] = [];
    watcher.on('put', ({ value }) => seen.push(value.toString()));
    const add = () =>
      etcd
        .stm({ retries: 100 })
        .transact(async (tx) => tx.put('n').value(((await tx.get('n').number()) ?? 0) + 1));

    await Promise.all([add(), add(), add(), add()]);
    await expect.poll(() => seen, { timeout: 30_000 }).toEqual(['1', '2', '3', '4']);
    await watcher.cancel();
    await etcd
      .lock('npm')
      .do(() => expect(etcd.lock('npm').acquire()).rejects.toThrow(EtcdLockFailedError));
  });

  it.runIf(RUNS_FULL_SEARCHES)(
    'writes a value of over 1 MiB, which get, export and backup read',
    async () => {
      const cluster = await shared();
      await (await connect(cluster)).put('large').value(Buffer.alloc(LIMITS.etcdValueBytes, 1));
      const read = `
      raftkv-tui get large | tr -cd '\\001' | wc -c
      raftkv-tui export - --prefix large 2>notes | tr -cd 1 | wc -c
      grep -q 'import will refuse 1 value' notes
      raftkv-tui backup all.backup >/dev/null; raftkv-tui backup --verify all.backup >/dev/null`;
      expect(await shell(cluster, read)).toBe(`${LIMITS.etcdValueBytes} ${LIMITS.etcdValueBytes}`);
    },
  );
});

it.runIf(RUNS_FULL_SEARCHES)(
  'gives a new member a port, and keeps all ports over a restart',
  async () => {
    const cluster = await testCluster({ etcdApi: true });
    await cluster.run('member add');
    const before = await cluster.etcdEnv();
    await cluster.stop();
    await cluster.start();
    expect(await cluster.etcdEnv()).toEqual(before);
    const urls = (await portsOf(cluster)).map((port) => port?.url);
    expect(urls).toEqual(
      before['ETCDCTL_ENDPOINTS']?.split(',').map((endpoint) => `https://${endpoint}`),
    );
    expect(urls).toHaveLength(4);
  },
);
