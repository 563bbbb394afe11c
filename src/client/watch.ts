/** Watches keys across node failures: each change is reported once and in order. */

import { errorMessageOf } from '../base/cluster-error.ts';
import { type ErrorKind, RpcError } from '../base/errors.ts';
import { LIMITS } from '../base/limits.ts';
import { parseRpcResult } from '../store/wire/check.ts';
import type { RpcMethodParamsInput } from '../store/wire/methods.ts';
import type { NodeConnection } from './connection.ts';
import type { NodeConnectionPool, NodeEndpoint } from './connection-pool.ts';
import { ClientCallDeadline, DEADLINE_PASSED_RESULT } from './deadline.ts';
import type { WatchEvent, WatchOptions } from './kv-client.ts';
import { decodeWireKeyValue } from './values.ts';
import type { WatchNotification, WatchNotificationRouter } from './watch-router.ts';

export interface ClientKeyWatchDependencies {
  readonly pool: NodeConnectionPool;
  readonly router: WatchNotificationRouter;
  /** Returns the nodes that can serve the watch. It moves from one to the next when they fail. */
  readonly endpoints: () => readonly NodeEndpoint[];
  /**
   * Returns the current revision of the store, after which a watch without a given start begins. It is at least that of every
   * write acknowledged before the call.
   */
  readonly newest: (deadline: ClientCallDeadline) => Promise<number>;
  readonly deadlineMs: number;
}

const FIRST_PAUSE_MS = 20;
const LONGEST_PAUSE_MS = 500;
/** Milliseconds that a watch waits for a node to connect, and again for it to accept the watch. Then it tries another node. */
const PATIENCE_MS = 2_000;

/** Error kinds that end the watch, since neither another node nor a retry would help. */
const HOPELESS: ReadonlySet<ErrorKind> = new Set<ErrorKind>([
  'INVALID_PARAMS',
  'TOO_LARGE',
  'METHOD_NOT_FOUND',
  'UNAUTHENTICATED',
  'FORBIDDEN',
]);

/**
 * Yields the changes of the watched keys until the watch is cancelled. Throws an RpcError, of kind COMPACTED when no reachable
 * node has the next revision.
 */
export async function* watchKeys(
  parts: ClientKeyWatchDependencies,
  query: RpcMethodParamsInput<'kv.watch'>,
  options: WatchOptions,
): AsyncGenerator<WatchEvent, void, void> {
  const watching = new Watching(parts, query, options);
  try {
    for (let event = await watching.take(); event !== null; event = await watching.take()) yield event;
  } finally {
    watching.stop();
  }
}

class Watching {
  readonly #parts: ClientKeyWatchDependencies;
  readonly #query: RpcMethodParamsInput<'kv.watch'>;
  readonly #options: WatchOptions;
  /** Events that the watch has received and the caller has not consumed. */
  #waiting: WatchEvent[] = [];
  #units = 0;
  /** First store revision of which the watch has not received all events; 0 before the first revision is known. */
  #next: number;
  /**
   * Numbers by which the watch skips repeated events. `#newest`: revision of the newest event. `#taken`: number of its events
   * received. `#heardHere`: number of its events that the current node has sent.
   */
  #newest = 0;
  #taken = 0;
  #heardHere = 0;
  /** Nodes that cannot continue the watch, because they have compacted revision `#next`. */
  readonly #forgetful = new Set<NodeEndpoint>();
  #failure: unknown = null;
  #stopped: boolean;
  /** Ends the watch on the current node from this side, because it was stopped or its buffer is full. */
  #hangUp: () => void = () => {};
  #wakeTaker: () => void = () => {};
  #wakeListener: () => void = () => {};

  constructor(parts: ClientKeyWatchDependencies, query: RpcMethodParamsInput<'kv.watch'>, options: WatchOptions) {
    this.#parts = parts;
    this.#query = query;
    this.#options = options;
    this.#next = query.fromRevision ?? 0;
    this.#stopped = options.signal?.aborted ?? false;
    options.signal?.addEventListener('abort', this.#onAbort, { once: true });
    void this.#listen().catch((error: unknown) => {
      this.#failure ??= error;
      this.#wakeTaker();
    });
  }

  /**
   * Returns the next event of the watch, waiting for it if necessary; null once the watch was stopped. Throws the error that
   * ended the watch, after all earlier events were returned.
   */
  async take(): Promise<WatchEvent | null> {
    while (this.#waiting.length === 0 && !this.#stopped) {
      if (this.#failure !== null) throw this.#failure;
      await new Promise<void>((resolve) => {
        this.#wakeTaker = resolve;
      });
    }
    const event = this.#stopped ? undefined : this.#waiting.shift();
    if (event === undefined) return null;
    this.#units -= unitsOf(event);
    if (this.#waiting.length === 0) this.#wakeListener();
    return event;
  }

  stop(): void {
    this.#stopped = true;
    this.#options.signal?.removeEventListener('abort', this.#onAbort);
    this.#hangUp();
    this.#wakeListener();
    this.#wakeTaker();
  }

  readonly #onAbort = (): void => this.stop();

  /** Watches the keys on one node after the other, until the watch is stopped or no node can continue it. */
  async #listen(): Promise<void> {
    const { endpoints, newest, deadlineMs, pool } = this.#parts;
    const first = new ClientCallDeadline(this.#options.deadlineMs ?? deadlineMs, this.#options.signal ?? null);
    if (this.#next === 0) this.#next = (await newest(first)) + 1;
    const nodes = endpoints();
    // Each watch starts at a random node, so that many watchers starting together do not all use the first one.
    let turn = Math.floor(Math.random() * nodes.length);
    let begun = false;
    for (let pauseMs = FIRST_PAUSE_MS; !this.#stopped; turn += 1) {
      const node = nodes[turn % nodes.length];
      if (node === undefined || pool.closed)
        throw new RpcError('NO_QUORUM', { detail: 'the client is closed, or there is no such node' });
      const { began, trouble } = await this.#listenTo(node);
      begun ||= began;
      if (trouble === null) {
        await this.#emptied();
        turn -= 1;
        continue;
      }
      this.#consider(node, nodes, trouble);
      if (!begun && first.remainingMs === 0) throw trouble;
      pauseMs = began ? FIRST_PAUSE_MS : Math.min(1.5 * pauseMs, LONGEST_PAUSE_MS);
      if (!this.#stopped)
        await new ClientCallDeadline(pauseMs, this.#options.signal ?? null).sleep(pauseMs * (0.5 + Math.random() / 2));
    }
  }

  /** Handles the failure of a watch on one node. Throws if neither a retry nor another node can continue the watch. */
  #consider(node: NodeEndpoint, nodes: readonly NodeEndpoint[], trouble: RpcError): void {
    if (HOPELESS.has(trouble.kind)) throw trouble;
    if (trouble.kind === 'COMPACTED') this.#forgetful.add(node);
    if (nodes.every((each) => this.#forgetful.has(each))) throw trouble;
    this.#options.onTrouble?.(trouble, this.#next - 1);
  }

  /** Watches the keys on one node until the connection ends; `trouble` is null if this client closed it. */
  async #listenTo(node: NodeEndpoint): Promise<{ readonly began: boolean; readonly trouble: RpcError | null }> {
    const { pool, router } = this.#parts;
    const over = Promise.withResolvers<RpcError | null>();
    this.#hangUp = () => over.resolve(null);
    const id = router.open(node, {
      onNotice: (notice) => this.#heard(notice, over.resolve),
      onClose: () => over.resolve(new RpcError('NO_QUORUM', { detail: `${nameOf(node)}: the connection was closed` })),
    });
    let connection: NodeConnection | null = null;
    let began = false;
    this.#heardHere = 0;
    try {
      const connected = await new ClientCallDeadline(PATIENCE_MS).within(pool.connect(node));
      if (connected === DEADLINE_PASSED_RESULT)
        throw new RpcError('NO_QUORUM', { detail: `${nameOf(node)}: no connection in time` });
      connection = connected;
      const params = { ...this.#query, fromRevision: this.#next, watch: id };
      const { revision } = parseRpcResult('kv.watch', await connection.request('kv.watch', params, PATIENCE_MS));
      began = true;
      this.#forgetful.clear();
      this.#options.onStart?.(nameOf(node), revision);
      return { began, trouble: await over.promise };
    } catch (error) {
      return { began, trouble: error instanceof RpcError ? error : new RpcError('NO_QUORUM', { detail: errorMessageOf(error) }) };
    } finally {
      router.close(id);
      this.#hangUp = () => {};
      // Ends the watch on the node that this client leaves. The request is sent even after a timeout, since the node may have
      // started the watch.
      if (connection?.open) connection.request('kv.unwatch', { watch: id }, PATIENCE_MS).catch(() => {});
    }
  }

  #heard({ events, revision, ended }: WatchNotification, end: (why: RpcError | null) => void): void {
    if (this.#isFull) return;
    for (const event of events) if (this.#isNew(event.revision)) this.#add(toWatchEvent(event));
    this.#next = Math.max(this.#next, revision + 1);
    this.#wakeTaker();
    if (ended !== undefined) end(new RpcError(ended.kind, { detail: ended.detail, compactedBelow: ended.compactedBelow ?? 0 }));
    else if (this.#isFull) end(null);
  }

  /**
   * Whether the watch has not yet received an event of `revision`. A revision may arrive in parts, and another node repeats it
   * from its first event, in the same order.
   */
  #isNew(revision: number): boolean {
    if (revision < this.#next) return false;
    if (revision > this.#newest) {
      this.#newest = revision;
      this.#taken = 0;
      this.#heardHere = 0;
    }
    this.#heardHere += 1;
    if (this.#heardHere <= this.#taken) return false;
    this.#taken = this.#heardHere;
    return true;
  }

  #add(event: WatchEvent): void {
    this.#waiting.push(event);
    this.#units += unitsOf(event);
  }

  /**
   * True if the watch's event buffer is full because the caller consumes slowly. The watch on the node then ends, and starts
   * again after the last event once the buffer is empty.
   */
  get #isFull(): boolean {
    return this.#waiting.length >= LIMITS.watchBacklog || this.#units >= LIMITS.watchBacklogUnits;
  }

  async #emptied(): Promise<void> {
    while (this.#waiting.length > 0 && !this.#stopped) {
      await new Promise<void>((resolve) => {
        this.#wakeListener = resolve;
      });
    }
  }
}

export function toWatchEvent(event: WatchNotification['events'][number]): WatchEvent {
  const { prevKv, revision, type } = event;
  const [key, kv] = event.type === 'put' ? [event.kv.key, decodeWireKeyValue(event.kv)] : [event.key, null];
  const told = { type, key, revision, kv };
  return prevKv === undefined ? told : { ...told, previous: decodeWireKeyValue(prevKv) };
}

function nameOf(node: NodeEndpoint): string {
  return node.id ?? node.url;
}

function unitsOf({ kv, previous }: WatchEvent): number {
  return (kv?.value.length ?? 0) + (previous?.value.length ?? 0);
}
