import { once } from 'node:events';
import { connect } from 'node:http2';
import { expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { onClientWork } from '../../../src/protocol/connection/long-turn.ts';
import type { MemberStatus } from '../../../src/protocol/status/status.ts';
import { EtcdNodes, tokenOf } from '../../store/net/etcd-api/nodes.ts';

const ELECTION_MS = 1_500;
const TURN_MS = ELECTION_MS + 200;
const CLIENTS = 40;
/** What each client's work is made to cost, so that a few stand for thousands. */
const WORK_MS = 50;

interface Client {
  call(): void;
  leave(): void;
}

async function ownClient(nodes: EtcdNodes): Promise<Client> {
  const socket = new WebSocket(nodes.urlOf(0), {
    headers: { Authorization: `Bearer ${tokenOf('client')}` },
  });
  await once(socket, 'ping');
  return {
    call: () => socket.send('{"jsonrpc":"2.0","id":1,"method":"cluster.members"}'),
    leave: () => socket.terminate(),
  };
}

async function etcdClient(nodes: EtcdNodes): Promise<Client> {
  const session = connect(`http://${nodes.endpoints[0]}`).on('error', () => {});
  await once(session, 'remoteSettings');
  const headers = {
    ':method': 'POST',
    ':path': '/grpc.health.v1.Health/Check',
    'content-type': 'application/grpc',
  };

  const call = (): void => {
    const stream = session.request(headers).on('error', () => {});
    stream.resume().end(Buffer.alloc(5));
  };

  return { call, leave: () => session.destroy() };
}

/**
 * Blocks the event loop at each client's work, and resolves once one turn has lasted longer than an
 * election timeout.
 */
function stretchTurn(): Promise<void> {
  return new Promise((resolve) => {
    const stop = onClientWork((busyMs) => {
      if (busyMs < TURN_MS) {
        return void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, WORK_MS);
      }
      stop();
      resolve();
    });
    onTestFinished(stop);
  });
}

it.each([
  ["the store's port", ownClient],
  ["etcd's port", etcdClient],
])(
  'keeps the leader while a crowd on %s calls at once, and then leaves at once',
  async (_, open) => {
    await using nodes = await new EtcdNodes().start(2, {}, { electionMs: ELECTION_MS });
    const status = () => nodes.own(0, 'node.status', {}) as Promise<MemberStatus>;
    const clients = await Promise.all(Array.from({ length: CLIENTS }, () => open(nodes)));

    // A follower can repeat only a reply that it has sent, and its first one waits for its disk.
    await nodes.own(0, 'kv.put', { key: 'before', value: '' });
    const { leader, term } = await status();
    for (const action of ['call', 'leave'] as const) {
      const stretched = stretchTurn();
      for (const client of clients) client[action]();
      await stretched;
      await nodes.own(0, 'kv.put', { key: action, value: '' });
      expect(await status()).toMatchObject({ leader, term });
    }
  },
);
