import { once } from 'node:events';
import { request } from 'node:http';
import { connect, constants } from 'node:http2';
import { describe, expect, it } from 'vitest';
import { grpcMethod } from '../../../../src/protocol/etcd/services.ts';
import { NO_ACTIVE_FAULT_RULES } from '../../../../src/protocol/fault/plan.ts';
import { bytes, EtcdNodes, tokenOf } from './nodes.ts';

const KEY = { key: bytes('k') };
const PUT = grpcMethod('Put');
const STOPPED = { code: 14, details: 'etcdserver: server stopped' };

/** Starts a put on each transport while the disk hangs, and returns once the node has both. */
async function startHangingPuts(nodes: EtcdNodes) {
  await nodes.client().call('Put', KEY);
  const hang = { node: 'n0', slowMs: [0, 0], hang: true, full: false, fail: null };
  await nodes.own(0, 'fault.set', {
    plan: { ...NO_ACTIVE_FAULT_RULES, disks: [{ ...hang, until: Date.now() + 1_000 }] },
  });

  const headers = { authorization: tokenOf('client'), connection: 'keep-alive' };
  const posted = request(`http://${nodes.endpoints[0]}/v3/kv/put`, {
    method: 'POST',
    headers,
    agent: false,
  }).end('{"key":"aw=="}');

  const gateway = once(posted, 'response').then(([response]) => [
    response.resume().statusCode,
    response.headers.connection,
  ]);

  const grpc = nodes
    .client()
    .call('Put', KEY)
    .then(
      () => 'ok',
      ({ details }) => details,
    );

  await expect
    .poll(() => nodes.own(0, 'node.status', {}))
    .toMatchObject({ etcdApi: { calls: { Put: 3 } } });

  return { outcomes: Promise.all([grpc, gateway]) };
}

describe('a node that stops', () => {
  const FAULTS = { faults: { enabled: true, planFile: null } };

  it('finishes the calls of both transports', async () => {
    await using nodes = await new EtcdNodes().start(1, {}, FAULTS);
    const { outcomes } = await startHangingPuts(nodes);
    await nodes.terminateNode(0);
    expect(await outcomes).toEqual(['ok', [200, 'close']]);
  });

  it('does not run a call that arrives while its GOAWAY is being sent', async () => {
    await using nodes = await new EtcdNodes().start(1, { noLogin: true });
    const session = connect(`http://${nodes.endpoints[0]}`).on('error', () => {});
    const put = (key: string) => {
      const stream = session.request({
        ':method': 'POST',
        ':path': PUT.path,
        'content-type': 'application/grpc',
      });
      const message = PUT.requestSerialize({ key: bytes(key) });
      stream
        .on('error', () => {})
        .resume()
        .end(Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]));
      return new Promise((resolve) => stream.on('close', () => resolve(stream.rstCode)));
    };

    await put('early');
    const late = put('late');

    // The client has written the call by then, and the node reads it in the next turn.
    await new Promise(setImmediate);
    await nodes.terminateNode(0);
    expect(await late).toBe(constants.NGHTTP2_REFUSED_STREAM);
    await nodes.startNode(0);
    expect((await nodes.client().call('Range', { key: bytes('late') })).count).toBe(0);
  });

  it('gives a status to the calls that it cannot wait for', async () => {
    await using nodes = await new EtcdNodes().start(1, {}, FAULTS);
    const { outcomes } = await startHangingPuts(nodes);
    await nodes.stopNode(0);
    expect(await outcomes).toEqual(['etcdserver: request timed out', [503, 'close']]);
  });

  it('ends its streams, and its waiters keep their places for another node', async () => {
    await using nodes = await new EtcdNodes().start(3);
    const stopping = nodes.client(0);
    const other = nodes.client(1);
    const name = bytes('lock');
    for (const ID of [1, 2, 3]) await other.call('LeaseGrant', { ID, TTL: 600 });
    const held = await other.call('Lock', { name, lease: 1 });
    const waiter = stopping.call('Lock', { name, lease: 2 }).catch((error) => error);
    await expect
      .poll(() => nodes.own(0, 'node.status', {}))
      .toMatchObject({ watches: { used: 1 } });

    const last = other.call('Lock', { name, lease: 3 });
    await expect
      .poll(() => nodes.own(1, 'node.status', {}))
      .toMatchObject({ watches: { used: 1 } });

    const watch = stopping.stream('Watch');
    watch.send({ create_request: KEY });
    await watch.next();
    await nodes.terminateNode(0);
    expect(await waiter).toMatchObject(STOPPED);
    await expect(watch.next()).rejects.toMatchObject(STOPPED);
    await other.call('Unlock', held);
    await other.call('Unlock', await other.call('Lock', { name, lease: 2 }));
    expect(String((await last).key)).toBe('lock/3');
  });
});
