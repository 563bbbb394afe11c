/**
 * Sends each write of a client with a session and a sequence number, so that it is applied at most
 * once despite retries (Raft dissertation §6.3). Each write takes a place in the `WriteOrder`, and
 * a `SessionWrite` takes it from there.
 */
import { ClusterError } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { parseRpcParams, parseRpcResult } from '../../store/wire/check.ts';
import type { RpcMethodName, RpcMethodResult } from '../../store/wire/methods.ts';
import {
  appendsEntry,
  type PutBatch,
  type RetryUnknownOptions,
  type RouteOptions,
} from '../call.ts';
import {
  failInNextTurn,
  forCaller,
  hasReason,
  isLastingRefusal,
  noteFailedRetry,
  retryAfterCloseError,
  SUPERSEDED,
} from '../call-errors.ts';
import type { Caller } from '../caller.ts';
import { ClientDeadline } from '../deadline.ts';
import type { CallOptions, RetriedWrite } from '../kv-client.ts';
import type { Runtime } from '../runtime.ts';
import { footprintOf, NO_KEYS } from './footprint.ts';
import { putBatch } from './put-batch.ts';
import { SessionWrite, type WriteContext, type WriteTime } from './session-write.ts';
import { WriteOrder } from './write-order.ts';
import { ClientWriteSession } from './write-session.ts';
import { WriteWindow } from './write-window.ts';

export interface WriterOptions {
  readonly runtime: Runtime;
  readonly caller: Caller;
  readonly deadlineOf: (options: CallOptions) => ClientDeadline;
  /**
   * Returns the reasons why nodes cannot be reached. The error of a write that was never sent
   * includes them.
   */
  readonly failures: () => readonly string[];
  readonly sessionWindow?: number | undefined;
}

const USE_RETRY = 'Call retry() of the error that the write has thrown.';

export class ExactlyOnceWriter {
  readonly #context: WriteContext;
  readonly #deadlineOf: WriterOptions['deadlineOf'];
  /**
   * The writes whose callers got an unknown outcome and have learned nothing since. A caller of
   * `retryUnknown` means one.
   */
  readonly #unreported = new Set<SessionWrite>();
  /** Why the latest attempt to open a session has failed; null once one has succeeded. */
  #sessionProblem: RpcError | null = null;
  #pendingCount = 0;
  #idle: PromiseWithResolvers<void> | null = null;

  constructor({ caller, deadlineOf, failures, runtime, sessionWindow }: WriterOptions) {
    const inDoubt = new Set<SessionWrite>();
    const cancelAll = (): void => {
      for (const write of inDoubt) write.startCancel();
    };

    const session = new ClientWriteSession(
      () => this.#openSession(),
      cancelAll,
      () => caller.isClosed,
      sessionWindow,
    );

    const order = new WriteOrder();
    const window = new WriteWindow();
    const problems = (): readonly string[] => {
      const known = failures();
      const last = this.#sessionProblem?.message;
      return last === undefined || known.includes(last) ? known : [...known, `Last error: ${last}`];
    };

    const isOverloaded = (): boolean => this.#sessionProblem?.kind === 'OVERLOADED';
    this.#context = {
      runtime,
      caller,
      order,
      session,
      window,
      inDoubt,
      failures: problems,
      isOverloaded,
      advancedAt: 0,
      pipelinesFrom: 0,
    };

    this.#deadlineOf = deadlineOf;
  }

  /** The write is not sent before `after` resolves. */
  async write<M extends RpcMethodName>(
    method: M,
    params: object,
    options: RouteOptions,
    after: Promise<void> | null,
  ): Promise<RpcMethodResult<M>> {
    const { isBackground = false, ordered = true, onNumbered } = options;
    const time = this.#timeOf(options);

    // Validates the parameters of a write first, so that an invalid write opens no session.
    const valid = parseRpcParams(method, params);
    const place = this.#context.order.enter(
      ordered && !isBackground ? footprintOf(method, valid) : NO_KEYS,
    );

    const changes = method !== 'kv.txn' || appendsEntry(method, valid);
    const write = new SessionWrite(this.#context, place, {
      method,
      params,
      changes,
      isBackground,
      onNumbered,
    });

    const calledAt = this.#context.runtime.clock.now();
    this.#pendingCount += 1;
    try {
      if (after !== null) await time.deadline.within(after);
      return (await write.run(time)) as RpcMethodResult<M>;
    } catch (error) {
      if (
        this.#context.caller.isClosed &&
        error instanceof RpcError &&
        error.outcome === 'definite'
      ) {
        return failInNextTurn(this.#context.runtime.clock, forCaller(error));
      }
      if (isBackground) throw forCaller(error);
      if (error instanceof RpcError && error.outcome === 'unknown') {
        // The program had moved on from a write whose outcome the client had found out by itself
        // before this call.
        for (const other of this.#unreported) {
          if (!other.isInDoubt && other.resolvedAt <= calledAt) this.#unreported.delete(other);
        }
        this.#unreported.add(write);
      }
      throw forCaller(error, (retrying) => this.#retry(write, retrying));
    } finally {
      this.#endCall();
    }
  }

  readonly putBatch: PutBatch = (puts, options) => {
    const time = this.#timeOf(options);
    this.#pendingCount += 1;
    return putBatch(this.#context, puts, time).finally(() => this.#endCall());
  };

  /** Retries the only write whose outcome is unknown to the program. Null if there is none. */
  async retryUnknown({
    takesNewest = false,
    ...options
  }: RetryUnknownOptions): Promise<RetriedWrite | null> {
    const write = [...this.#unreported].at(-1);
    if (write === undefined) return null;

    const { method, params } = write.request;
    if (takesNewest) {
      for (const other of this.#unreported) if (other !== write) this.#unreported.delete(other);
    }

    if (this.#unreported.size > 1) {
      const count = this.#unreported.size;
      throw new ClusterError(
        `${count} writes have an unknown outcome, and retryUnknown() cannot tell which is meant. ${USE_RETRY}`,
      );
    }
    if (!isRetryableWriteMethod(method)) {
      if (takesNewest) return null;
      throw new ClusterError(
        `retryUnknown() repeats only a plain put, delete or cas, and this write is a ${method}. ${USE_RETRY}`,
      );
    }

    try {
      const result = (await this.#retry(write, options)) as RpcMethodResult<typeof method>;
      return describeRetry(method, (params as { readonly key: string }).key, result);
    } catch (error) {
      // Callers repeat this method until it throws SESSION_EXPIRED.
      if (isLastingRefusal(error)) {
        throw new RpcError('SESSION_EXPIRED', error.data, { cause: error.cause });
      }
      throw hasReason(error, SUPERSEDED) ? new RpcError('SESSION_EXPIRED', error.data) : error;
    }
  }

  openSession(deadline: ClientDeadline): Promise<void> {
    return this.#context.session.ensureOpen(deadline);
  }

  /** Resolves when no write or retry is in progress. */
  async untilIdle(): Promise<void> {
    if (this.#pendingCount === 0) return;
    this.#idle ??= Promise.withResolvers();
    await this.#idle.promise;
  }

  /** Call it after the connections were closed. */
  close(): void {
    this.#context.session.wakeAll();
    for (const write of this.#context.inDoubt) write.wakeDependents();
  }

  async #retry(write: SessionWrite, options: CallOptions = {}): Promise<unknown> {
    const time = this.#timeOf(options);
    this.#pendingCount += 1;
    try {
      return await write.retry(time);
    } catch (error) {
      const isHopeless = this.#context.caller.isClosed && write.isInDoubt;
      const failure = forCaller(isHopeless ? retryAfterCloseError() : error, (retrying) =>
        this.#retry(write, retrying),
      );
      return failInNextTurn(this.#context.runtime.clock, noteFailedRetry(failure));
    } finally {
      if (!write.isInDoubt) this.#unreported.delete(write);
      this.#endCall();
    }
  }

  #endCall(): void {
    this.#pendingCount -= 1;
    if (this.#pendingCount > 0) return;
    this.#idle?.resolve();
    this.#idle = null;
  }

  #timeOf(options: CallOptions): WriteTime {
    return { deadline: this.#deadlineOf(options), hasOwnDeadline: options.deadlineMs != null };
  }

  async #openSession(): Promise<number> {
    const { caller, runtime } = this.#context;
    const deadline = new ClientDeadline(LIMITS.requestDeadlineMs, null, runtime.clock);
    const onFailure = (error: RpcError): void => {
      // The search for the leader explains these two better.
      this.#sessionProblem =
        error.kind === 'NOT_LEADER' || error.kind === 'UNKNOWN_OUTCOME' ? null : error;
    };

    const call = {
      method: 'session.open',
      params: {},
      deadline,
      changes: false,
      to: 'leader',
      onFailure,
    } as const;

    const { session } = parseRpcResult('session.open', await caller.run(call));
    this.#sessionProblem = null;
    return session;
  }
}

function describeRetry(
  method: RetriedWrite['method'],
  key: string,
  result: RpcMethodResult<typeof method>,
): RetriedWrite {
  const { revision } = result;
  if ('deleted' in result) return { method, key, revision, changed: result.deleted };
  return { method, key, revision, changed: 'swapped' in result ? result.swapped : true };
}

function isRetryableWriteMethod(method: string): method is RetriedWrite['method'] {
  return method === 'kv.put' || method === 'kv.delete' || method === 'kv.cas';
}
