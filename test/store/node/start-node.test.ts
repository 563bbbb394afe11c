import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import parsePrometheusText from 'parse-prometheus-text-format';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ClusterClient } from '../../../src/client/cluster-client.ts';
import { dialNode, withAdminFallback } from '../../../src/client/connection/dial.ts';
import { findFreePorts } from '../../../src/hosting/system/ports.ts';
import { connectRpcSocket, REAL_DIAL_HOST } from '../../../src/protocol/connection/connect.ts';
import type { RpcSocket } from '../../../src/protocol/connection/rpc/rpc-socket.ts';
import { loadNodeConfig } from '../../../src/store/node/config/load-config.ts';
import { type RunningNode, startNodeInThisProcess } from '../../../src/store/node/start-node.ts';

let folder = '';
const tokenOf = (role: string): string => role.padEnd(40, '-');
let open: { close(): unknown }[] = [];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'raftkv-node-'));
  for (const role of ['client', 'admin', 'peer']) {
    writeFileSync(join(folder, `${role}.token`), tokenOf(role), { mode: 0o600 });
  }
});
afterEach(async () => {
  for (const each of open.reverse()) await each.close();
  open = [];
  rmSync(folder, { recursive: true, force: true });
});

async function configFile(
  faults: boolean,
  more: Readonly<Record<string, unknown>> = {},
): Promise<string> {
  const [port = 0] = await findFreePorts(1);
  const file = join(folder, 'node.json');
  const config = {
    id: 'n1',
    clusterId: 'a'.repeat(32),
    clusterName: 'test',
    listen: { host: '127.0.0.1', port },
    members: [{ id: 'n1', url: `ws://127.0.0.1:${port}/` }],
    dataDir: 'data',
    tokens: { client: 'client.token', admin: 'admin.token', peer: 'peer.token' },
    faults: { enabled: faults, planFile: faults ? 'plan.json' : null },
    ...more,
  };

  writeFileSync(file, JSON.stringify(config));
  return file;
}

async function start(
  file: string,
  onServing: (term: number) => void = () => {},
  isNewCluster = false,
): Promise<RunningNode> {
  const node = await startNodeInThisProcess(await loadNodeConfig(file), {
    onFatal: (error) => {
      throw error;
    },
    onServing,
    isNewCluster,
  });
  open.push({ close: () => node.stop() });
  return node;
}

async function dial(node: RunningNode, token = tokenOf('client')): Promise<RpcSocket> {
  const socket = await connectRpcSocket(
    { url: `ws://127.0.0.1:${node.port}/`, token },
    { handlers: new Map(), log: () => {} },
    REAL_DIAL_HOST,
  );
  open.push({ close: () => socket.terminate() });
  return socket;
}

describe('a node at a limit of node.json', () => {
  /** A deadline that no test reaches, so an error that waited for it would fail the test. */
  const defaultDeadlineMs = 600_000;
  function clientOf(node: RunningNode, dial = dialNode): ClusterClient {
    const client = new ClusterClient({
      endpoints: [`ws://127.0.0.1:${node.port}/`],
      token: tokenOf('client'),
      defaultDeadlineMs,
      dial,
    });
    open.push(client);
    return client;
  }
  const refusal = (words: string) => ({
    kind: 'OVERLOADED',
    message: expect.stringContaining(words),
  });

  it('refuses a further client at once, serves the operator, and counts the refusals', async () => {
    const node = await start(await configFile(false, { maxConnections: 1, openMetrics: true }));
    const first = await dial(node);
    const limit = refusal('its limit of 1 connection (maxConnections in node.json)');
    await expect(clientOf(node).put('k', 'v')).rejects.toMatchObject(limit);
    await expect(clientOf(node).get('k', { consistency: 'stale' })).rejects.toMatchObject(limit);
    await clientOf(node, withAdminFallback(dialNode, tokenOf('admin'))).put('k', 'v');
    expect(await first.request('node.status', {})).toMatchObject({
      connections: { used: 2, limit: 1, hasRefusedLately: true },
    });

    expect(await first.request('cluster.members', {})).toMatchObject({ pollMs: 20 });
    const metrics = await (await fetch(`http://127.0.0.1:${node.port}/metrics`)).text();
    expect(metrics).toMatch(/^raftkv_connections_refused_total [1-9]/m);
  });

  it('logs its limits when it starts to serve', async () => {
    using write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    await start(await configFile(false, { maxConnections: 5, maxWatches: 7 }));
    const line = write.mock.calls
      .map(([text]) => String(text))
      .find((text) => text.includes('"serving"'));
    expect(line).toContain('"maxConnections":5,"maxWatches":7');
  });

  it('refuses a further watch at once', async () => {
    const node = await start(await configFile(false, { maxWatches: 2 }));
    const socket = await dial(node);
    for (const key of ['a', 'b']) await socket.request('kv.watch', { key });
    const next = clientOf(node).watch({ key: 'c' })[Symbol.asyncIterator]().next();
    await expect(next).rejects.toMatchObject(
      refusal('n1 has reached its limit of 2 watches (maxWatches in node.json)'),
    );
    expect(await socket.request('node.status', {})).toMatchObject({
      watches: { used: 2, refused: 1 },
    });
  });
});

describe('one node alone', () => {
  it('leads at once, takes a write, and has it again after a restart', async () => {
    const file = await configFile(false);
    const first = await start(file);
    const socket = await dial(first);
    await socket.request('kv.put', { key: 'a', value: '1' });
    socket.terminate();
    await first.stop();
    open = [];
    const again = await dial(await start(file));
    expect(await again.request('kv.get', { key: 'a' })).toMatchObject({
      kv: { key: 'a', value: '1', version: 1 },
    });
  });

  it('says that it serves when it can be reached and has committed an entry', async () => {
    const { promise, resolve } = Promise.withResolvers<number>();
    const node = await start(await configFile(false), resolve);
    expect(await promise).toBe(1);
    expect(await (await dial(node)).request('node.status', {})).toMatchObject({
      role: 'leader',
      appliedIndex: 1,
    });
  });

  it('describes itself: status, log rows and the OpenRPC document', async () => {
    const socket = await dial(await start(await configFile(false)));
    await socket.request('kv.put', { key: 'user:42', value: 'ann' });
    expect(await socket.request('node.status', {})).toMatchObject({
      id: 'n1',
      role: 'leader',
      keys: 1,
      appliedIndex: 3,
    });

    const log = await socket.request('node.log', { from: 1, limit: 10 });
    expect(JSON.stringify(log)).not.toContain('"commands"');
    expect(
      JSON.stringify(await socket.request('node.log', { from: 1, limit: 10, commands: true })),
    ).toContain('"commands"');

    expect(log).toMatchObject({
      rows: [
        { kind: 'noop' },
        { text: 'use format 7' },
        { kind: 'command', text: 'put user:42 "ann"' },
      ],
    });

    expect(await socket.request('rpc.discover', {})).toHaveProperty('openrpc');
  });

  it('refuses writes beyond its quota, and takes them again after deletes', async () => {
    const socket = await dial(await start(await configFile(false, { quotaBytes: 2_000 })));
    const value = 'x'.repeat(500);
    for (const key of ['a', 'b', 'c']) await socket.request('kv.put', { key, value });
    const near = await socket.request('node.status', {});
    expect(near).toMatchObject({
      dataBytes: 3 * (1 + 500 + 128),
      quotaBytes: 2_000,
      shortage: { refusesWrites: false },
    });

    await socket.request('kv.put', { key: 'd', value });
    const refused = {
      kind: 'STORAGE_FULL',
      data: { reason: 'over-limit', detail: expect.stringContaining('a quota of 2.0 KiB') },
    };

    await expect(socket.request('kv.put', { key: 'e', value: '' })).rejects.toMatchObject(refused);
    await expect(
      socket.request('kv.cas', { key: 'a', expect: value, value: '' }),
    ).rejects.toMatchObject(refused);

    expect(await socket.request('kv.get', { key: 'd' })).toMatchObject({ kv: { value } });
    await socket.request('kv.delete', { key: 'a' });
    await socket.request('kv.put', { key: 'e', value: '' });
  });

  it('refuses a second process on the same data', async () => {
    const file = await configFile(false);
    await start(file);
    await expect(
      startNodeInThisProcess(await loadNodeConfig(file), { onFatal: () => {} }),
    ).rejects.toThrow(/data/);
  });

  it('injects faults for an admin, only where that is enabled', async () => {
    const plan = {
      links: [{ from: 'n1', to: '*', drop: 1, delayMs: [0, 0], duplicate: 0, until: null }],
    };
    const node = await start(await configFile(true));
    expect(await (await dial(node, tokenOf('admin'))).request('fault.set', { plan })).toEqual({
      rules: 1,
    });
    await expect((await dial(node)).request('fault.set', { plan })).rejects.toMatchObject({
      kind: 'FORBIDDEN',
    });
  });

  it('refuses faults where they are not enabled, even for an admin', async () => {
    const admin = await dial(await start(await configFile(false)), tokenOf('admin'));
    await expect(admin.request('fault.set', { plan: { links: [] } })).rejects.toMatchObject({
      kind: 'FORBIDDEN',
    });
  });

  it('goes on with the faults that were set before it started', async () => {
    const file = await configFile(true);
    const plan = {
      links: [{ from: 'n1', to: '*', drop: 1, delayMs: [0, 0], duplicate: 0, until: null }],
    };

    writeFileSync(join(folder, 'plan.json'), JSON.stringify(plan));
    const events: unknown[] = [];
    const node = await start(file);
    const handlers = new Map([['node.event', (params: unknown) => void events.push(params)]]);
    const socket = await connectRpcSocket(
      { url: `ws://127.0.0.1:${node.port}/`, token: tokenOf('client') },
      { handlers, log: () => {} },
      REAL_DIAL_HOST,
    );

    open.push({ close: () => socket.terminate() });
    await socket.request('node.subscribe', { topics: ['fault'] });
    expect(events).toMatchObject([
      { topic: 'fault', text: 'rules in force: 1 for links, 0 for disks, 0 for clocks' },
    ]);
  });
});

describe('tokens that are replaced', () => {
  it('lose their connections, while those of other tokens stay open', async () => {
    const file = await configFile(false);
    const node = await start(file);
    const early = await dial(node);
    const admin = await dial(node, tokenOf('admin'));
    const fresh = 'fresh'.padEnd(40, '-');
    writeFileSync(join(folder, 'client.token'), `${fresh} dashboard`);
    node.replaceCredentials(await loadNodeConfig(file));
    await expect(early.request('kv.put', { key: 'a', value: '0' })).rejects.toThrow();
    expect(await admin.request('kv.put', { key: 'a', value: '1' })).toMatchObject({ revision: 1 });
    expect(await (await dial(node, fresh)).request('kv.get', { key: 'a' })).toMatchObject({
      revision: 1,
    });

    await expect(dial(node)).rejects.toMatchObject({ kind: 'UNAUTHENTICATED' });
  });

  it('may be two at a time', async () => {
    const file = await configFile(false);
    const node = await start(file);
    const fresh = 'fresh'.padEnd(40, '-');
    writeFileSync(join(folder, 'client.token'), `${fresh} new\n${tokenOf('client')} old`);
    node.replaceCredentials(await loadNodeConfig(file));
    for (const token of [fresh, tokenOf('client')]) {
      expect(await (await dial(node, token)).request('node.status', {})).toMatchObject({
        id: 'n1',
      });
    }
  });
});

describe('what a node reports for comparison with others', () => {
  it('has its shared settings, and no others', async () => {
    const node = await start(
      await configFile(false, { electionMs: 700, historyChanges: 9, logLevel: 'warn' }),
    );
    const { settings } = (await (await dial(node)).request('node.status', {})) as {
      readonly settings: unknown;
    };
    expect(settings).toEqual({ electionMs: 700, historyChanges: 9 });
  });

  it('has its tokens by name and fingerprint, and only for an admin', async () => {
    writeFileSync(join(folder, 'client.token'), `${tokenOf('client')} billing`);
    const node = await start(await configFile(false));
    await expect((await dial(node)).request('node.credentials', {})).rejects.toMatchObject({
      kind: 'FORBIDDEN',
    });

    const fingerprint = expect.stringMatching(/^[0-9a-f]{12}$/);
    expect(await (await dial(node, tokenOf('admin'))).request('node.credentials', {})).toEqual({
      hostNames: [],
      credentials: [
        { kind: 'client', name: 'billing', fingerprint },
        { kind: 'admin', name: 'admin', fingerprint },
        { kind: 'peer', name: 'peer', fingerprint },
      ],
    });
  });
});

describe('the pages on the port of a node', () => {
  const page = (node: RunningNode, path: string, headers: Record<string, string> = {}) =>
    fetch(`http://127.0.0.1:${node.port}${path}`, { headers });

  it('are answered without a token, apart from metrics', async () => {
    const node = await start(await configFile(false));
    const socket = await dial(node);

    // Calls are counted once the metrics are loaded.
    await page(node, '/metrics', { authorization: `Bearer ${tokenOf('client')}` }).then((first) =>
      first.text(),
    );

    await socket.request('kv.put', { key: 'a', value: '1' });
    expect(await (await page(node, '/readyz')).text()).toBe('ok\n');
    expect((await page(node, '/metrics')).status).toBe(401);
    const metrics = await page(node, '/metrics', { authorization: `Bearer ${tokenOf('client')}` });
    const body = await metrics.text();
    expect(body).toContain('raftkv_request_duration_seconds_count{method="kv.put"} 1');
    const families = parsePrometheusText(body);
    const metric = (name: string) =>
      families.find((family: { name: string }) => family.name === name)?.metrics[0];
    expect(metric('etcd_server_has_leader')).toMatchObject({ value: '1' });
    expect(metric('etcd_debugging_mvcc_keys_total')).toMatchObject({ value: '1' });
    expect(Number(metric('etcd_disk_wal_fsync_duration_seconds')?.['count'])).toBeGreaterThan(0);
  });

  it('answer only health probes without a Host', async () => {
    const node = await start(await configFile(false));
    await (await dial(node)).request('kv.put', { key: 'a', value: '1' });
    const statusOf = async (request: string): Promise<string | undefined> => {
      const socket = connect(node.port, '127.0.0.1');
      socket.write(`GET ${request}\r\n\r\n`);
      return (await text(socket)).split(' ')[1];
    };

    for (const probe of ['/livez HTTP/1.0', '/readyz?x HTTP/1.1', '/health HTTP/1.0']) {
      expect(await statusOf(probe)).toBe('200');
    }

    const others = [
      '/metrics HTTP/1.0',
      '/version HTTP/1.1',
      '/livez HTTP/1.1\r\nHost: other.example',
      '/livez HTTP/1.0\r\nOrigin: http://a.example',
    ];

    for (const request of others) expect(await statusOf(request), request).toBe('403');
  });

  it('give nothing to a page of another origin', async () => {
    const node = await start(await configFile(false));
    const answer = await page(node, '/health', { origin: 'http://elsewhere.example' });
    expect([answer.status, await answer.text()]).toEqual([
      403,
      'requests from pages of another origin are not allowed\n',
    ]);
  });
});

// The check for leaks fails this file if the first attempt leaves its timers running.
it('closes all its parts if its port is taken, and starts once it is free', async () => {
  const file = await configFile(false);
  const taken = createServer().listen((await loadNodeConfig(file)).config.listen);
  await once(taken, 'listening');
  await expect(start(file)).rejects.toMatchObject({ code: 'EADDRINUSE' });
  await once(taken.close(), 'close');
  expect(await (await dial(await start(file))).request('node.status', {})).toMatchObject({
    id: 'n1',
  });
});

describe('three nodes of a cluster that is confirmed as new', () => {
  async function configFiles(electionMs: number): Promise<readonly string[]> {
    const ports = await findFreePorts(3);
    const members = ports.map((port, place) => ({
      id: `n${place + 1}`,
      url: `ws://127.0.0.1:${port}/`,
    }));

    const shared = {
      clusterId: 'a'.repeat(32),
      clusterName: 'test',
      members,
      tokens: { client: 'client.token', admin: 'admin.token', peer: 'peer.token' },
      faults: { enabled: false, planFile: null },
      electionMs,
    };

    return members.map(({ id }, place) => {
      const file = join(folder, `${id}.json`);
      const listen = { host: '127.0.0.1', port: ports[place] };
      writeFileSync(file, JSON.stringify({ ...shared, id, listen, dataDir: id }));
      return file;
    });
  }

  it('are led by the first of them without waiting for a timeout', async () => {
    // A node that leads before this test gives up has not waited for it.
    const files = await configFiles(60_000);
    const said: string[] = [];
    const nodes = await Promise.all(
      files.map((file, place) =>
        start(file, (term) => said.push(`n${place + 1} in term ${term}`), true),
      ),
    );

    const [first, second] = await Promise.all([
      dial(nodes[0] as RunningNode),
      dial(nodes[1] as RunningNode),
    ]);

    expect(await second.request('kv.put', { key: 'a', value: '1' })).toMatchObject({ term: 1 });
    expect(await first.request('node.status', {})).toMatchObject({ role: 'leader', term: 1 });
    expect(said).toEqual(['n1 in term 1']);
  });

  // The bug: a node that was stopped before its first entry came back as one with a replaced disk,
  // and waited for all others.
  it('serve without the third when the second was stopped before its first entry, unless its disk was replaced', async () => {
    const [one = '', two = ''] = await configFiles(200);
    const stopped = await start(two, () => {}, true);
    await expect.poll(() => existsSync(join(folder, 'n2/first-start'))).toBe(true);
    await stopped.stop();
    open = [];
    const first = await dial(await start(one, () => {}, true));
    const again = await start(two);
    expect(await first.request('kv.put', { key: 'a', value: '1' })).toMatchObject({
      term: expect.any(Number),
    });

    open = open.slice(0, 2);
    await again.stop();
    rmSync(join(folder, 'n2'), { recursive: true });
    const replaced = await dial(await start(two));
    expect(await replaced.request('node.status', {})).toMatchObject({
      waitsFor: expect.stringMatching(/waits for .*n3 to answer/),
    });
  });
});
