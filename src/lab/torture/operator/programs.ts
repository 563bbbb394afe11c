/**
 * The applications of an operator run: real clients that write, watch and hold locks while the
 * operator works.
 */
import { readFileSync } from 'node:fs';
import { RpcError } from '../../../base/errors.ts';
import { pause } from '../../../base/wait.ts';
import { type ClientOptions, ClusterClient } from '../../../client/cluster-client.ts';
import type { NodeDialer } from '../../../client/connection/connection.ts';
import { dialNode } from '../../../client/connection/dial.ts';
import {
  type ConnectionConfig,
  operatorFolderPaths as paths,
} from '../../../hosting/deploy/operator-folder.ts';
import { parseRpcResult } from '../../../protocol/calls/check.ts';
import { parseFirstAccessToken } from '../../../store/node/config/access-tokens.ts';
import { LongLivedClients } from '../long-lived-clients.ts';
import { ACKED_PREFIX, AckedWrites } from './acked-writes.ts';
import { withSlowdown } from './slowdown.ts';

const WRITE_PAUSE_MS = 400;
const CALL_MS = 5_000;
const ERROR_PAUSE_MS = 1_000;

interface ResponseCounts {
  writes: number;
  memberLists: number;
}

interface Writer {
  readonly client: ClusterClient;
  readonly answered: ResponseCounts;
  write(): Promise<void>;
}

export class Programs {
  readonly ackedWrites = new AckedWrites();
  /** URLs that the programs cannot reach. */
  readonly blocked = new Set<string>();
  readonly #dir: string;
  #writers = 0;
  #stops: (() => Promise<void>)[] = [];
  #clients: ClusterClient[] = [];
  #answered: readonly ResponseCounts[] = [];
  #longLived: { readonly clients: LongLivedClients; readonly rest: () => Promise<void> } | null =
    null;

  constructor(operatorDir: string) {
    this.#dir = operatorDir;
  }

  get access(): ConnectionConfig {
    return JSON.parse(readFileSync(paths.access(this.#dir), 'utf8'));
  }

  credentials(role: 'client' | 'admin'): { readonly token: string; readonly ca: string } {
    const token = parseFirstAccessToken(readFileSync(paths.token(this.#dir, role), 'utf8'));
    return { token, ca: readFileSync(paths.authority(this.#dir), 'utf8') };
  }

  /** A client with what the operator's folder says at this moment. The caller closes it. */
  connect(options: Partial<ClientOptions> = {}): ClusterClient {
    const { token, ca } = this.credentials('client');
    return new ClusterClient({
      endpoints: this.access.members,
      token,
      tls: { ca },
      dial: this.#dial,
      defaultDeadlineMs: withSlowdown(CALL_MS),
      ...options,
    });
  }

  /**
   * A client whose acknowledged writes are recorded. One that `ignoresIds` acts as clients up to
   * release 0.2.0 do.
   */
  createWriter(ignoresIds = false, deadlineMs = CALL_MS): Writer {
    this.#writers += 1;
    const name = `client-${this.#writers}`;
    let cluster = '';
    let count = 0;
    const answered = { writes: 0, memberLists: 0 };
    const dial: NodeDialer = async (options) => {
      const connection = await this.#dial(options);
      // The witness does not depend on the client's own check of the cluster id.
      const members = await connection
        .request('cluster.members', {}, withSlowdown(options.timeoutMs))
        .catch(() => {
          connection.close();
          throw new RpcError('NO_QUORUM');
        });

      return {
        get open(): boolean {
          return connection.open;
        },
        clusterId: ignoresIds ? undefined : connection.clusterId,
        close: () => connection.close(),
        request: async (method, params, timeoutMs) => {
          const result = await connection.request(method, params, timeoutMs);
          if (method === 'kv.put') {
            cluster = parseRpcResult('cluster.members', members).clusterId;
          }
          if (method === 'cluster.members') answered.memberLists += 1;
          return result;
        },
      };
    };

    const client = this.connect({ dial, defaultDeadlineMs: withSlowdown(deadlineMs) });
    const write = async (): Promise<void> => {
      count += 1;
      const key = `${ACKED_PREFIX}${name}/${count}`;
      const written = await client.put(key, '');
      this.ackedWrites.add(ignoresIds ? null : name, { ...written, key, cluster });
      answered.writes += 1;
    };

    return { client, answered, write };
  }

  /**
   * Starts the programs of a new cluster. The writers of a former one continue until `stopWriters`.
   */
  start(checkMs: number): void {
    const writers = [false, true].map((ignoresIds) => this.createWriter(ignoresIds));
    this.#answered = writers.map(({ answered }) => answered);
    this.#clients = writers.map((writer) => this.#keepWriting(writer));
    const connect = (): ClusterClient => {
      const client = this.connect();
      this.#clients.push(client);
      return client;
    };
    const clients = new LongLivedClients(connect, checkMs);
    this.#longLived = { clients, rest: clients.work(withSlowdown(WRITE_PAUSE_MS)) };
  }

  /**
   * Returns a check of whether each long-lived writer has had another such call answered, apart
   * from a write in flight.
   */
  haveAll(calls: keyof ResponseCounts): () => Promise<boolean> {
    const inFlight = calls === 'writes' ? 1 : 0;
    const before = this.#answered.map((answered) => answered[calls] + inFlight);
    return async () => this.#answered.every((answered, at) => answered[calls] > (before[at] ?? 0));
  }

  /** Gives the programs the addresses in the operator's folder. */
  reconfigure(): void {
    for (const client of this.#clients) client.replaceMembers(this.access.members);
  }

  async checkWatchesAndLocks(signal: AbortSignal): Promise<readonly string[]> {
    if (this.#longLived === null) return [];
    const { clients, rest } = this.#longLived;
    await rest();
    const violations = await clients.check(signal);
    this.#longLived = { clients, rest: clients.work(withSlowdown(WRITE_PAUSE_MS)) };
    return violations;
  }

  async stopWatchesAndLocks(): Promise<void> {
    await Promise.all([this.#longLived?.rest(), this.#longLived?.clients.stop()]);
    this.#longLived = null;
  }

  async stopWriters(): Promise<void> {
    await Promise.all(this.#stops.splice(0).map((stop) => stop()));
  }

  readonly #dial: NodeDialer = (options) =>
    this.blocked.has(options.url)
      ? Promise.reject(new RpcError('NO_QUORUM'))
      : dialNode({ ...options, timeoutMs: withSlowdown(options.timeoutMs) });

  #keepWriting({ client, write }: Writer): ClusterClient {
    const stop = new AbortController();
    const loop = async (): Promise<void> => {
      while (!stop.signal.aborted) {
        await write().catch(() => pause(withSlowdown(ERROR_PAUSE_MS), stop.signal));
        await pause(withSlowdown(WRITE_PAUSE_MS), stop.signal);
      }
    };

    const done = loop();
    this.#stops.push(() => {
      stop.abort();
      client.close();
      return done;
    });

    return client;
  }
}
