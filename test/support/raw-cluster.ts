import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { WebSocket } from 'ws';
import { realClock } from '../../src/base/clock.ts';
import { poll } from '../../src/base/wait.ts';
import { readAccessToken } from '../../src/hosting/local/folder/directory.ts';
import { parseNotificationParams, parseRpcResult } from '../../src/protocol/calls/check.ts';
import type {
  RpcMethodName,
  RpcMethodParams,
  RpcMethodResult,
} from '../../src/protocol/calls/methods.ts';
import {
  connectRpcSocket,
  type DialHost,
  dialWebSocket,
} from '../../src/protocol/connection/connect.ts';
import type { RpcSocket } from '../../src/protocol/connection/rpc/rpc-socket.ts';
import { isSnapshotFileName } from '../../src/store/storage/snapshots/snapshot-format.ts';

type Nodes = readonly { readonly id: string; readonly url: string }[];

const TIMEOUT_MS = 60_000;

/**
 * Plain JSON-RPC connections to the nodes of a local cluster. Nothing is retried, so a lost
 * connection shows.
 */
export class RawCluster implements Disposable {
  /** The place of the leader among the nodes, as of the last `settle`. */
  leader = 0;
  readonly #dir: string;
  readonly #nodes: Nodes;
  readonly #sockets: RpcSocket[] = [];
  readonly #webSockets: WebSocket[] = [];

  private constructor(dir: string, nodes: Nodes) {
    this.#dir = dir;
    this.#nodes = nodes;
  }

  static async open(dir: string, nodes: Nodes): Promise<RawCluster> {
    const cluster = new RawCluster(dir, nodes);
    for (const node of nodes.keys()) {
      await waitFor('a connection', () => cluster.connect(node).catch(() => null));
    }
    await cluster.settle();
    return cluster;
  }

  async connect(
    node: number,
    onEvents: (notice: RpcMethodParams<'kv.event'>) => void = () => {},
  ): Promise<RpcSocket> {
    const handlers = new Map([
      ['kv.event', (params: unknown) => onEvents(parseNotificationParams('kv.event', params))],
    ]);

    const token = await readAccessToken(this.#dir, 'admin');
    const dial: DialHost['dial'] = (options, take) =>
      dialWebSocket(options, (webSocket) => {
        this.#webSockets.push(webSocket);
        return take(webSocket);
      });

    const url = this.#nodes[node]?.url ?? '';
    const socket = await connectRpcSocket(
      { url, token },
      { handlers, log: () => {} },
      { clock: realClock, dial },
    );

    this.#sockets.push(socket);
    return socket;
  }

  async call<M extends RpcMethodName>(
    method: M,
    params: object,
    node: number = this.leader,
  ): Promise<RpcMethodResult<M>> {
    return parseRpcResult(method, await this.#sockets[node]?.request(method, params, TIMEOUT_MS));
  }

  /** Reads nothing from the node for `ms`, like a client that is busy. */
  async pauseReading(node: number, ms: number): Promise<void> {
    this.#webSockets[node]?.pause();
    await sleep(ms);
    this.#webSockets[node]?.resume();
  }

  /** Waits until all nodes have applied the leader's whole log. */
  settle(): Promise<RpcMethodResult<'node.status'>[]> {
    return waitFor('all nodes to apply the log', async () => {
      const all = await Promise.all(
        this.#nodes.map((_, node) => this.call('node.status', {}, node)),
      );
      this.leader = all.findIndex(({ role }) => role === 'leader');
      return all.every(({ appliedIndex }) => appliedIndex === all[this.leader]?.lastIndex) && all;
    });
  }

  /** Appends entries that change nothing, until each node has a snapshot of the present state. */
  async snapshot(): Promise<void> {
    const { lastIndex } = await this.call('node.status', {});
    const isNew = (name: string): boolean =>
      isSnapshotFileName(name) && Number.parseInt(name, 10) >= lastIndex;
    await waitFor('a snapshot on each node', async () => {
      await this.call('kv.cas', { key: 'absent', expect: 'x'.repeat(200_000), value: '' });
      return this.#nodes.every(({ id }) =>
        readdirSync(join(this.#dir, id, 'data', 'snap')).some(isNew),
      );
    });
  }

  [Symbol.dispose](): void {
    for (const socket of this.#sockets) socket.terminate();
  }
}

async function waitFor<T>(what: string, ask: () => Promise<T | null | false>): Promise<T> {
  const answer = await poll(ask, { timeoutMs: TIMEOUT_MS, intervalMs: 10 });
  if (answer === null) throw new Error(`Timed out waiting for ${what}.`);
  return answer;
}
