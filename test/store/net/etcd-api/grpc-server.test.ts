import { once } from 'node:events';
import { type ClientHttp2Session, connect, constants } from 'node:http2';
import { createConnection } from 'node:net';
import { Duplex } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { describe, expect, it, onTestFinished } from 'vitest';
import { grpcMethod } from '../../../../src/protocol/etcd/services.ts';
import { NO_ACTIVE_FAULT_RULES } from '../../../../src/protocol/fault/plan.ts';
import { bytes, EtcdNodes, tokenOf } from './nodes.ts';

const KEY = { key: bytes('k') };
const FAULTS = { faults: { enabled: true, planFile: null } };
const PUT = grpcMethod('Put');

function openSession(nodes: EtcdNodes): ClientHttp2Session {
  const session = connect(`http://${nodes.endpoints[0]}`, { maxSessionMemory: 1_000 }).on(
    'error',
    () => {},
  );
  onTestFinished(() => void session.destroy());
  return session;
}

function request(session: ClientHttp2Session, path: string, more: object = {}) {
  const headers = {
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    token: tokenOf('client'),
  };
  return session.request({ ...headers, ...more });
}

function frame(message: Buffer, flag = 0): Buffer {
  const prefix = Buffer.of(flag, 0, 0, 0, 0);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

/**
 * Sends each part in a frame of its own, and resolves with the status once the server has freed the
 * stream.
 */
async function statusOf(
  stream: ReturnType<typeof request>,
  parts: readonly Buffer[],
  ends = true,
): Promise<number> {
  let status = Number.NaN;
  const note = (headers: Record<string, unknown>): void => {
    status = Number(headers['grpc-status']);
  };
  const closed = once(stream.on('response', note).on('trailers', note).resume(), 'close');
  for (const part of parts) await new Promise((resolve) => stream.write(part, resolve));
  if (ends) stream.end();
  else stream.on('end', () => stream.closed && stream.destroy());
  await closed;
  return status;
}

describe('one gRPC connection', () => {
  it('serves calls beside more than a thousand streams of watches', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const etcd = nodes.client();
    const streams = Array.from({ length: 1_100 }, () => etcd.stream('Watch'));
    for (const stream of streams) stream.send({ create_request: KEY });
    for (const stream of streams) {
      expect(await stream.next()).toMatchObject({ created: true, canceled: false });
    }

    await etcd.call('Put', KEY);
    expect((await streams.at(-1)?.next())?.events).toHaveLength(1);
    etcd.close();
    for (const stream of streams) stream.cancel();
    await expect
      .poll(() => nodes.own(0, 'node.status', {}))
      .toMatchObject({ watches: { used: 0 }, etcdApi: { watches: 0 } });
  });

  it('survives thousands of cancelled streams', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const session = openSession(nodes);
    const cancelMany = async (): Promise<void> => {
      for (let count = 0; count < 50; count += 1) {
        const stream = request(session, grpcMethod('LeaseKeepAlive').path);
        await once(stream, 'response');
        stream.on('error', () => {}).close(constants.NGHTTP2_CANCEL);
      }
    };
    await Promise.all(Array.from({ length: 40 }, cancelMany));
    expect(await statusOf(request(session, PUT.path), [frame(PUT.requestSerialize(KEY))])).toBe(0);
  });

  it('serves the calls that arrive together with the cancellation of many others', async () => {
    await using nodes = await new EtcdNodes().start(1);
    // The client's bytes wait here, as they do in the socket of a node that stalls.
    const socket = createConnection(Number(nodes.endpoints[0]?.split(':')[1]), '127.0.0.1');
    const write = (chunk: Buffer, _: string, done: () => void): void => {
      socket.write(chunk);
      done();
    };

    const link = new Duplex({ write, read: () => {} });
    socket.on('data', (chunk) => link.push(chunk)).on('error', () => {});
    const session = connect(`http://${nodes.endpoints[0]}`, { createConnection: () => link }).on(
      'error',
      () => {},
    );

    onTestFinished(() => void [session.destroy(), socket.destroy()]);
    const put = frame(PUT.requestSerialize(KEY));
    expect(await statusOf(request(session, PUT.path), [put])).toBe(0);
    const send = async (): Promise<ReturnType<typeof request>[]> => {
      const streams = Array.from({ length: 700 }, () =>
        request(session, PUT.path).on('error', () => {}),
      );
      await Promise.all(streams.map((stream) => once(stream.end(put), 'finish')));
      return streams;
    };

    socket.cork();
    const cancelled = await send();
    for (const stream of cancelled) stream.resume().close(constants.NGHTTP2_CANCEL);
    await Promise.all(cancelled.map((stream) => once(stream, 'close')));
    const statuses = (await send()).map((stream) => statusOf(stream, []));
    socket.uncork();
    expect(new Set(await Promise.all(statuses))).toEqual(new Set([0]));
  });

  it.each([true, false])('answers AuthStatus with noLogin set to %s', async (noLogin) => {
    await using nodes = await new EtcdNodes().start(1, { noLogin });
    expect(await nodes.client().call('AuthStatus', {})).toMatchObject({
      enabled: !noLogin,
      authRevision: 1,
    });
  });

  it('lists no roles, since clients test their connection with that call', async () => {
    await using nodes = await new EtcdNodes().start(1);
    expect(await nodes.client().call('RoleList', {})).toMatchObject({ roles: [] });
  });

  it('takes messages in pieces or compressed, and refuses malformed calls', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const session = openSession(nodes);
    const message = PUT.requestSerialize(KEY);
    const put = (parts: readonly Buffer[], headers = {}) =>
      statusOf(request(session, PUT.path, headers), parts);
    const gzip = { 'grpc-encoding': 'gzip' };
    expect({
      inPieces: await put([...frame(message)].map((byte) => Buffer.of(byte))),
      compressed: await put([frame(gzipSync(message), 1)], gzip),
      inflatesTooMuch: await put([frame(gzipSync(Buffer.alloc(3_000_000)), 1)], gzip),
      notGzip: await put([frame(message, 1)], gzip),
      unknownCompression: await put([frame(message, 1)], { 'grpc-encoding': 'snappy' }),
      flagWithoutEncoding: await put([frame(message, 1)]),
      unknownFlag: await put([frame(gzipSync(message), 2)], gzip),
      malformedTimeout: await put([frame(message)], { 'grpc-timeout': 'soon' }),
      none: await put([]),
      cut: await put([frame(message).subarray(0, 6)]),
      two: await put([Buffer.concat([frame(message), frame(message)])]),
      // Kubernetes falls back to Range on this answer.
      unknownMethod: await statusOf(request(session, '/etcdserverpb.KV/RangeStream'), []),
    }).toEqual({
      inPieces: 0,
      compressed: 0,
      inflatesTooMuch: 8,
      notGzip: 13,
      unknownCompression: 12,
      flagWithoutEncoding: 13,
      unknownFlag: 13,
      malformedTimeout: 13,
      none: 12,
      cut: 12,
      two: 12,
      unknownMethod: 12,
    });
  });

  it('names the compressions that it accepts', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const stream = request(openSession(nodes), PUT.path, { 'grpc-encoding': 'snappy' });
    const [headers] = await once(stream.end(frame(Buffer.of(1), 1)), 'response');
    expect(headers).toMatchObject({
      'grpc-status': '12',
      'grpc-accept-encoding': 'identity,deflate,gzip',
    });
  });

  it('drops a call whose deadline has passed, and ends a stream at its deadline', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const session = openSession(nodes);
    const late = request(session, PUT.path, { 'grpc-timeout': '20m' });
    expect(
      await statusOf(
        request(session, grpcMethod('Watch').path, { 'grpc-timeout': '50m' }),
        [],
        false,
      ),
    ).toBe(4);

    expect(await statusOf(late, [frame(PUT.requestSerialize(KEY))])).toBe(4);
    expect((await nodes.client().call('Range', KEY)).count).toBe(0);
  });

  it('runs a delayed write after its caller has closed the connection', async () => {
    await using nodes = await new EtcdNodes().start(1, {}, FAULTS);
    await nodes.client().call('Range', KEY);
    const delay = {
      id: 'delay',
      client: null,
      nodes: ['n0'],
      effect: 'delay',
      direction: 'requests',
      delayMs: [400, 400],
      until: null,
    };

    await nodes.own(0, 'fault.set', { plan: { ...NO_ACTIVE_FAULT_RULES, clients: [delay] } });
    const session = openSession(nodes);
    await once(session, 'connect');
    const stream = request(session, PUT.path, { 'grpc-timeout': '100m' }).on('error', () => {});
    await new Promise<void>((resolve) => stream.end(frame(PUT.requestSerialize(KEY)), resolve));
    await new Promise((resolve) => session.ping(resolve));
    session.destroy();
    await expect
      .poll(() => nodes.own(0, 'kv.get', { key: 'k' }))
      .toMatchObject({ kv: { key: 'k' } });
  });

  it('leaves a lock with its owner when a repeated call for it ends early', async () => {
    await using nodes = await new EtcdNodes().start(1, {}, FAULTS);
    const etcd = nodes.client();
    const lock = { name: bytes('k'), lease: (await etcd.call('LeaseGrant', { TTL: 600 })).ID };
    const held = await etcd.call('Lock', lock);
    const hang = { node: 'n0', until: null, slowMs: [0, 0], hang: true, full: false, fail: null };
    await nodes.own(0, 'fault.set', { plan: { ...NO_ACTIVE_FAULT_RULES, disks: [hang] } });
    const cancel = new AbortController();
    const repeated = etcd.call('Lock', lock, undefined, cancel.signal);
    await expect
      .poll(() => nodes.own(0, 'node.status', {}))
      .toMatchObject({ etcdApi: { calls: { Lock: 2 } } });

    cancel.abort();
    await expect(repeated).rejects.toMatchObject({ code: 1 });
    await etcd.call('Status', {});
    await nodes.own(0, 'fault.set', { plan: NO_ACTIVE_FAULT_RULES });

    // The first write follows the repeated call in the log, and the second whatever that call did
    // afterwards.
    for (const _ of [1, 2]) await etcd.call('Put', KEY);
    expect((await etcd.call('Range', held)).count).toBe(1);
  });

  it('answers the renewals of a stream in their order', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const etcd = nodes.client();
    await etcd.call('LeaseGrant', { ID: 1, TTL: 600 });
    const stream = etcd.stream('LeaseKeepAlive');
    // A lease that does not exist takes another path.
    const ids = Array.from({ length: 600 }, (_, at) => (at % 2 === 0 ? 1 : at + 1_000));
    for (const ID of ids) stream.send({ ID });
    for (const ID of ids) expect((await stream.next()).ID).toBe(ID);
  });

  it('widens its windows for large requests, narrows them in a burst, and answers every call', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const session = openSession(nodes);
    const windowOf = () => session.remoteSettings.initialWindowSize;
    const { path, requestSerialize } = grpcMethod('Range');
    const large = frame(requestSerialize({ ...KEY, range_end: Buffer.alloc(400_000, 'a') }));
    expect(await statusOf(request(session, path), [large])).toBe(0);
    await expect.poll(windowOf).toBe(2 ** 20);

    // These requests are not complete, so they keep their share of the budget.
    const streams = Array.from({ length: 150 }, () => request(session, path));
    for (const stream of streams) stream.write(large.subarray(0, 100));
    await expect.poll(windowOf).toBe(2 ** 18);
    const statuses = await Promise.all(
      streams.map((stream) => statusOf(stream, [large.subarray(100)])),
    );

    expect(new Set(statuses)).toEqual(new Set([0]));
    await expect.poll(windowOf).toBe(2 ** 20);
  });

  it("queues the writes of several connections that exceed the leader's backlog", async () => {
    await using nodes = await new EtcdNodes().start(1, {}, FAULTS);
    await nodes.client().call('Range', KEY);
    const effect = { slowMs: [0, 0], hang: true, full: false, fail: null };
    await nodes.own(0, 'fault.set', {
      plan: { ...NO_ACTIVE_FAULT_RULES, disks: [{ node: 'n0', until: null, ...effect }] },
    });

    const large = frame(PUT.requestSerialize({ ...KEY, value: Buffer.alloc(1_000_000, 'a') }));
    const sessions = Array.from({ length: 5 }, () => openSession(nodes));
    const puts = sessions.flatMap((session) =>
      [1, 2, 3, 4].map(() => statusOf(request(session, PUT.path), [large])),
    );

    await expect
      .poll(() => nodes.own(0, 'node.status', {}))
      .toMatchObject({ etcdApi: { calls: { Put: puts.length } } });

    await nodes.own(0, 'fault.set', { plan: NO_ACTIVE_FAULT_RULES });
    expect(new Set(await Promise.all(puts))).toEqual(new Set([0]));
  });

  it('frees a stream that fails while its client keeps it open', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const stream = request(openSession(nodes), grpcMethod('Watch').path);
    expect(await statusOf(stream, [frame(Buffer.of(0xff))], false)).toBe(3);
  });
});

describe('at a limit of node.json', () => {
  const refusal = (words: string) => ({ code: 8, details: expect.stringContaining(words) });

  it('a client is told so at once and served when there is room, and an admin is served anyway', async () => {
    await using nodes = await new EtcdNodes().start(1, {}, { maxConnections: 1 });
    const first = nodes.client();
    const second = nodes.client();
    const admin = nodes.client(0, { token: tokenOf('admin') });
    await expect.poll(() => first.call('Put', KEY)).toHaveProperty('header');
    await expect(second.call('Put', KEY)).rejects.toMatchObject(
      refusal('limit of 1 connection (maxConnections'),
    );
    await admin.call('Put', KEY);
    for (const client of [first, admin]) client.close();
    await expect.poll(() => second.call('Put', KEY)).toHaveProperty('header');
  });

  it('a watch is cancelled with the reason, and streams without watches are bounded too', async () => {
    await using nodes = await new EtcdNodes().start(1, {}, { maxConnections: 1, maxWatches: 1 });
    const etcd = nodes.client();
    await expect.poll(() => etcd.call('Put', KEY)).toHaveProperty('header');
    const watch = () => {
      const stream = etcd.stream('Watch');
      stream.send({ create_request: KEY });
      return stream.next();
    };

    expect(await watch()).toMatchObject({ canceled: false });
    expect(await watch()).toMatchObject({
      canceled: true,
      cancel_reason: expect.stringContaining('limit of 1 watch (maxWatches'),
    });

    await expect(watch()).rejects.toMatchObject(refusal('limit of 2 streams'));
  });
});
