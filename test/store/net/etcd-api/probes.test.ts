import { once } from 'node:events';
import { get as getHttp } from 'node:http';
import { connect } from 'node:http2';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { answerProbe, type ProbedNode } from '../../../../src/store/net/etcd-api/probes.ts';
import { EtcdNodes, tokenOf } from './nodes.ts';

const HEALTHY: ProbedNode = {
  alarms: () => [],
  hasLeader: () => true,
  isLearner: () => false,
  canRead: async () => true,
};
const NODES = {
  healthy: HEALTHY,
  leaderless: { ...HEALTHY, hasLeader: () => false, canRead: async () => false },
  'cut off': { ...HEALTHY, canRead: async () => false },
  learning: { ...HEALTHY, isLearner: () => true },
  full: { ...HEALTHY, alarms: () => ['NOSPACE'] },
  diverged: { ...HEALTHY, alarms: () => ['CORRUPT'] },
};

describe('the probes', () => {
  it.each([
    ['healthy', '/readyz', 200, /^ok\n$/],
    ['healthy', '/livez?verbose', 200, /^\[\+]serializable_read ok\nok\n$/],
    ['leaderless', '/livez', 200, /^ok/],
    ['leaderless', '/readyz', 503, /\[-]linearizable_read failed: etcdserver: no leader/],
    ['leaderless', '/readyz?exclude=linearizable_read', 200, /^ok/],
    ['leaderless', '/readyz/serializable_read', 200, /^ok/],
    ['leaderless', '/health', 503, /"false".*RAFT NO LEADER/],
    ['leaderless', '/health?serializable=true', 200, /"true"/],
    ['cut off', '/health?serializable=false', 503, /RANGE ERROR/],
    ['learning', '/readyz', 503, /\[-]non_learner failed/],
    ['full', '/readyz', 200, /^ok/],
    ['full', '/health?serializable=true', 503, /ALARM NOSPACE/],
    ['full', '/health?exclude=NOSPACE&serializable=true', 200, /"true"/],
    ['diverged', '/readyz', 503, /\[-]data_corruption failed/],
  ] as const)('of a %s node answer %s with %d', async (state, target, status, body) => {
    const { pathname, searchParams } = new URL(target, 'http://node');
    expect(await answerProbe(NODES[state], pathname, searchParams)).toMatchObject({
      status,
      body: expect.stringMatching(body),
    });
  });

  it('need no login, unlike the metrics', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const get = (path: string, headers = {}) =>
      fetch(`http://${nodes.endpoints[0]}${path}`, { headers });
    for (const path of ['/livez', '/health?serializable=true']) {
      expect((await get(path)).status).toBe(200);
    }

    await expect.poll(async () => (await get('/readyz')).status).toBe(200);
    for (const headers of [{}, { authorization: tokenOf('peer') }]) {
      expect((await get('/metrics', headers)).status).toBe(401);
    }

    expect(
      await (await get('/metrics', { authorization: `Bearer ${tokenOf('client')}` })).text(),
    ).toContain('# TYPE raftkv_');

    expect(await (await get('/metrics')).text()).toContain('Authorization: Bearer');
    const asPassword = (token: string) =>
      get('/metrics', { authorization: `Basic ${btoa(`me:${token}`)}` });
    expect((await asPassword(tokenOf('client'))).status).toBe(200);
    for (const token of ['', 'wrong', tokenOf('peer')]) {
      expect((await asPassword(token)).status).toBe(401);
    }
  });

  it('name the setting for a host name that they refuse', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const [response] = await once(
      getHttp(`http://${nodes.endpoints[0]}/livez`, { headers: { host: 'raftkv.svc' } }),
      'response',
    );
    expect(await text(response)).toContain('hostNames');
  });

  it('keep a connection without a login open while it watches the health', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const timers = vi.spyOn(globalThis, 'setTimeout');
    onTestFinished(() => timers.mockRestore());
    const session = connect(`http://${nodes.endpoints[0]}`).on('error', () => {});
    const ask = async (method: string) => {
      const call = session.request({
        ':method': 'POST',
        ':path': `/grpc.health.v1.Health/${method}`,
        'content-type': 'application/grpc',
      });
      await once(call.end(Buffer.alloc(5)), 'data');
      return call;
    };

    const watch = await ask('Watch');
    const [endLoginTime = () => {}] = timers.mock.calls.find(([, ms]) => ms === 30_000) ?? [];
    endLoginTime();
    await ask('Check');
    watch.close();
    await expect
      .poll(() => {
        endLoginTime();
        return session.destroyed;
      })
      .toBe(true);
  });

  it.each([
    [{ noLogin: true }, {}],
    [{}, { openMetrics: true }],
  ])('open the metrics with %j and %j', async (etcdApi, settings) => {
    await using nodes = await new EtcdNodes().start(1, etcdApi, settings);
    expect((await fetch(`http://${nodes.endpoints[0]}/metrics`)).status).toBe(200);
  });

  it('include the health service of gRPC', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const { client } = nodes.client(0, {});
    const same = (bytes: Buffer): Buffer => bytes;
    const check = (request: Buffer) =>
      new Promise((resolve) => {
        client.makeUnaryRequest(
          '/grpc.health.v1.Health/Check',
          same,
          same,
          request,
          (error, bytes) => resolve(error?.code ?? bytes),
        );
      });

    expect(await check(Buffer.of())).toEqual(Buffer.of(8, 1));
    expect(await check(Buffer.from('\n\x02KV'))).toBe(5);
    const watch = client
      .makeServerStreamRequest('/grpc.health.v1.Health/Watch', same, same, Buffer.of())
      .on('error', () => {});

    expect(await once(watch, 'data')).toEqual([Buffer.of(8, 1)]);
    watch.cancel();
  });
});

describe('a client with an invalid :authority', () => {
  it('is reported in the status, unlike an idle client or one with a large call', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const [endpoint] = nodes.endpoints;
    const status = () => nodes.own(0, 'node.status', {});
    const open = () => connect(`http://${endpoint}`).on('error', () => {});
    const idle = open();
    await once(idle, 'remoteSettings');
    for (let count = 0; count < 10; count += 1) await new Promise((resolve) => idle.ping(resolve));
    idle.close();
    const large = nodes.client();
    await expect(large.call('Put', { value: Buffer.alloc(3_000_000) })).rejects.toMatchObject({
      code: 8,
    });
    large.close();
    await expect.poll(status).toMatchObject({ etcdApi: { connections: 0 } });
    expect(await status()).not.toHaveProperty('etcdApi.refusedClient');

    const session = open();
    const call = session.request({
      ':method': 'POST',
      ':path': '/etcdserverpb.KV/Range',
      ':authority': `#initially=[${endpoint}]`,
      'content-type': 'application/grpc',
      'user-agent': 'grpc-go/1.38.0',
      te: 'trailers',
    });
    await expect(once(call.end(Buffer.alloc(5)), 'response')).rejects.toThrow('PROTOCOL_ERROR');
    await expect
      .poll(status)
      .toMatchObject({ etcdApi: { refusedClient: `127.0.0.1:${session.socket.localPort}` } });
    session.destroy();
  });
});
