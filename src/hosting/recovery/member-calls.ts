/**
 * Calls the members during a restore or a recovery. The ordinary client keeps to one cluster id,
 * whereas these nodes change theirs, so this class has its own connections. A member that cannot be
 * reached directly is reached through another one.
 */
import type { NodeId } from '../../base/brand.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import { ClusterError, errorMessageOf, NoAnswerError } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import type { NodeConnection } from '../../client/connection/connection.ts';
import { isSafeTokenDestination } from '../../client/routing/leader-finder.ts';
import { parseRpcResult } from '../../protocol/calls/check.ts';
import type { RpcMethodParamsInput, RpcMethodResult } from '../../protocol/calls/methods.ts';
import type { RecoveryMethod, RecoveryState } from '../../protocol/calls/recovery-methods.ts';
import { relayUrlOf } from '../../protocol/connection/relay-protocol.ts';
import type { MemberStatus } from '../../protocol/status/status.ts';
import type { ClusterAccess } from '../deploy/node-folder.ts';

const ANSWER_MS = 4_000;
const HEAD_START_MS = 400;
/**
 * A node may write its whole store within one call. A dead connection is noticed sooner, by its
 * pings.
 */
const STEP_MS = 30 * 60_000;

export interface Survey {
  readonly states: readonly RecoveryState[];
  /** Why each of the other members has not answered. */
  readonly failures: ReadonlyMap<NodeId, string>;
}

type Access = Pick<ClusterAccess, 'adminToken' | 'ca' | 'dial' | 'urls'>;

interface Answer {
  readonly connection: NodeConnection;
  readonly state: RecoveryState;
}

export class MemberCalls {
  readonly #access: Access;
  readonly #clock: Clock;
  readonly #connections = new Map<NodeId, NodeConnection>();
  readonly #opened = new Set<NodeConnection>();
  /** The given URLs at which a node has answered. */
  readonly #entries = new Set<string>();
  #isClosed = false;

  constructor(access: Access, clock: Clock) {
    this.#access = access;
    this.#clock = clock;
  }

  /**
   * Asks the given URLs, and then every member that an answer names. Rejects if a node runs but
   * cannot take part.
   */
  async survey(): Promise<Survey> {
    const states = await this.#askEntries();
    const failures = new Map<NodeId, string>();
    for (;;) {
      const named = [...states.values()].flatMap(({ members }) => members);
      const open = Map.groupBy(
        named.filter(({ id }) => !states.has(id) && !failures.has(id)),
        ({ id }) => id,
      );
      if (open.size === 0) break;
      const ask = async (id: NodeId, urls: readonly string[]): Promise<void> => {
        try {
          states.set(id, await this.stateOf(id, urls));
        } catch (error) {
          if (error instanceof ClusterError) throw error;
          failures.set(id, errorMessageOf(error));
        }
      };
      await Promise.all(
        [...open].map(([id, members]) => ask(id, [...new Set(members.map(({ url }) => url))])),
      );
    }

    return {
      states: [...states.values()].sort((a, b) =>
        a.id.localeCompare(b.id, 'en', { numeric: true }),
      ),
      failures,
    };
  }

  /** Connects again if the member's connection has closed. `urls` are its own addresses. */
  async stateOf(id: NodeId, urls: readonly string[]): Promise<RecoveryState> {
    const known = this.#connections.get(id);
    if (known?.open === true) return readState(known);

    const entries = [...this.#entries];
    const isSafe = (url: string): boolean =>
      entries.some((entry) => isSafeTokenDestination(url, entry));
    let isAnswered = false;
    const attempt = async (url: string, delayMs: number): Promise<RecoveryState> => {
      await sleep(this.#clock, delayMs);
      if (isAnswered) throw new Error('another route was faster');
      const { connection, state } = await this.#ask(url);
      if (state.id !== id || isAnswered) {
        connection.close();
        throw new Error(`${state.id} answers at ${url}`);
      }
      isAnswered = true;
      this.#connections.set(id, connection);
      return state;
    };

    const direct = urls.filter(isSafe).map((url) => attempt(url, 0));
    const relayed = entries.map((entry) => attempt(relayUrlOf(entry, id), HEAD_START_MS));
    return Promise.any([...direct, ...relayed]).catch(({ errors }: AggregateError) => {
      throw errors.find((error) => error instanceof ClusterError) ?? errors.at(-1);
    });
  }

  /** Uses the connection of the member's last answer, so that it never reaches another process. */
  async call<M extends RecoveryMethod>(
    id: NodeId,
    method: M,
    params: RpcMethodParamsInput<M>,
  ): Promise<RpcMethodResult<M>> {
    const connection = this.#connections.get(id);
    if (connection?.open !== true) {
      throw new RpcError('NO_QUORUM', { detail: `The connection to ${id} has closed.` });
    }
    return parseRpcResult(method, await connection.request(method, params, STEP_MS));
  }

  /** What a leader knows of the other members. Empty if it does not answer. */
  peersOf(leader: NodeId): Promise<MemberStatus['peers']> {
    return this.statusOf(leader).then((status) => status?.peers ?? []);
  }

  /** Null if the member does not answer. */
  async statusOf(id: NodeId): Promise<MemberStatus | null> {
    const response = await this.#connections
      .get(id)
      ?.request('node.status', {}, ANSWER_MS)
      .catch(() => undefined);
    return response === undefined ? null : parseRpcResult('node.status', response);
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    for (const connection of this.#opened) connection.close();
  }

  async #askEntries(): Promise<Map<NodeId, RecoveryState>> {
    const states = new Map<NodeId, RecoveryState>();
    const problems: string[] = [];
    const ask = async (url: string): Promise<void> => {
      try {
        const { connection, state } = await this.#ask(url);
        this.#entries.add(url);
        this.#connections.set(state.id, connection);
        states.set(state.id, state);
      } catch (error) {
        if (error instanceof ClusterError) throw error;
        problems.push(errorMessageOf(error));
      }
    };

    await Promise.all(this.#access.urls.map(ask));
    if (states.size === 0) {
      throw new NoAnswerError(
        `No node answers, and --live needs running nodes: ${problems.join('; ')}`,
      );
    }

    return states;
  }

  async #ask(url: string): Promise<Answer> {
    const { adminToken: token, ca, dial } = this.#access;
    let connection: NodeConnection | undefined;
    try {
      connection = await dial({
        url,
        token,
        ca,
        timeoutMs: ANSWER_MS,
        onNotification: () => {},
        onClose: () => {},
      });
      this.#opened.add(connection);
      if (this.#isClosed) connection.close();
      return { connection, state: await readState(connection) };
    } catch (error) {
      connection?.close();
      const reason = error instanceof RpcError ? explainRefusal(url, error) : null;
      throw reason === null ? error : new ClusterError(`Nothing was changed: ${reason}`);
    }
  }
}

const readState = async (connection: NodeConnection): Promise<RecoveryState> =>
  parseRpcResult('recovery.state', await connection.request('recovery.state', {}, ANSWER_MS));

/** A node that refuses is running, so it must not count as silent, or as destroyed. */
function explainRefusal(url: string, { kind, message }: RpcError): string | null {
  if (kind === 'FORBIDDEN' || kind === 'UNAUTHENTICATED') {
    return `--live needs the admin token, and ${url} refuses: ${message}`;
  }
  return kind === 'MEMBERSHIP_REFUSED' ? message : null;
}
