import { once } from 'node:events';
import { type ClientHttp2Session, connect, constants } from 'node:http2';
import { gzipSync } from 'node:zlib';
import { describe, expect, it, onTestFinished } from 'vitest';
import { grpcMethod } from '../../../../src/store/etcd-proto/services.ts';
import { bytes, EtcdNodes, tokenOf } from './nodes.ts';

const KEY = { key: bytes('k') };
const PUT = grpcMethod('Put');

function openSession(nodes: EtcdNodes): ClientHttp2Session {
  const session = connect(`http://${nodes.endpoints[0]}`).on('error', () => {});
  onTestFinished(() => void session.destroy());
  return session;
}

function request(session: ClientHttp2Session, path: string, more: object = {}) {
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', token: tokenOf('client') };
  return session.request({ ...headers, ...more });
}

function frame(message: Buffer, flag = 0): Buffer {
  const prefix = Buffer.of(flag, 0, 0, 0, 0);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

/** Sends each part in a frame of its own, and resolves with the status once the server has freed the stream. */
async function statusOf(stream: ReturnType<typeof request>, parts: readonly Buffer[], ends = true): Promise<number> {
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
    for (const stream of streams) expect(await stream.next()).toMatchObject({ created: true, canceled: false });
    await etcd.call('Put', KEY);
    expect((await streams.at(-1)?.next())?.events).toHaveLength(1);
    etcd.close();
    for (const stream of streams) stream.cancel();
    await expect.poll(() => nodes.own(0, 'node.status', {})).toMatchObject({ watches: { used: 0 }, etcdApi: { watches: 0 } });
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

  it('takes messages in pieces or compressed, and refuses malformed calls', async () => {
    await using nodes = await new EtcdNodes().start(1);
    const session = openSession(nodes);
    const message = PUT.requestSerialize(KEY);
    const put = (parts: readonly Buffer[], headers = {}) => statusOf(request(session, PUT.path, headers), parts);
    const gzip = { 'grpc-encoding': 'gzip' };
    expect({
      inPieces: await put([...frame(message)].map((byte) => Buffer.of(byte))),
      compressed: await put([frame(gzipSync(message), 1)], gzip),
      inflatesTooMuch: await put([frame(gzipSync(Buffer.alloc(3_000_000)), 1)], gzip),
      notGzip: await put([frame(message, 1)], gzip),
      unknownCompression: await put([frame(message, 1)], { 'grpc-encoding': 'snappy' }),
      none: await put([]),
      cut: await put([frame(message).subarray(0, 6)]),
      two: await put([Buffer.concat([frame(message), frame(message)])]),
      unknownMethod: await statusOf(request(session, '/no.Such/Method'), []),
    }).toEqual({
      inPieces: 0,
      compressed: 0,
      inflatesTooMuch: 8,
      notGzip: 13,
      unknownCompression: 12,
      none: 12,
      cut: 12,
      two: 12,
      unknownMethod: 12,
    });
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
    const [first, second, admin] = [nodes.client(), nodes.client(), nodes.client(0, { token: tokenOf('admin') })];
    await expect.poll(() => first.call('Put', KEY)).toHaveProperty('header');
    await expect(second.call('Put', KEY)).rejects.toMatchObject(refusal('limit of 1 connection (maxConnections'));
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
