/**
 * Sends each write of a client with a session and a sequence number, so that it is applied at most once despite retries (Raft
 * dissertation §6.3).
 */
import { RpcError } from '../../base/errors.ts';
import { estimateJsonUnits } from '../../base/json-size.ts';
import { LIMITS } from '../../base/limits.ts';
import type { SessionRequestId } from '../../store/kv/commands.ts';
import { parseRpcParams, parseRpcResult } from '../../store/wire/check.ts';
import type { RpcMethodName, RpcMethodResult } from '../../store/wire/methods.ts';
import type { WriteTicket } from '../../store/wire/session-numbers.ts';
import { type RetryingCallExecutor, toAbortError, WriteSessionExpiredError } from '../caller.ts';
import { ClientCallDeadline, TIMED_OUT } from '../deadline.ts';
import type { RetriedWrite } from '../kv-client.ts';
import { type Footprint, footprintOf } from './footprint.ts';
import { WriteFence } from './write-fence.ts';
import { WriteOrder } from './write-order.ts';
import { ClientWriteSession } from './write-session.ts';
import { WriteWindow } from './write-window.ts';

export interface WriteCall {
  readonly deadline: ClientCallDeadline;
  /** False for the default deadline, which starts again while the writes ahead of this one succeed. */
  readonly hasOwnDeadline: boolean;
  readonly isOrdered: boolean;
  readonly isBackground: boolean;
  /** The write is not sent before this resolves. */
  readonly after: Promise<void> | null;
}

export class ExactlyOnceWriter {
  readonly #caller: RetryingCallExecutor;
  /** Returns the reasons why nodes cannot be reached. The error of a write that was never sent includes them. */
  readonly #failures: () => readonly string[];
  readonly #session: ClientWriteSession;
  readonly #order = new WriteOrder();
  readonly #fence = new WriteFence();
  readonly #window = new WriteWindow();
  readonly #unknown = new UnknownOutcomeWriteHolder();

  constructor(caller: RetryingCallExecutor, failures: () => readonly string[]) {
    this.#caller = caller;
    this.#failures = failures;
    this.#session = new ClientWriteSession(
      () => this.#openSession(),
      () => this.#unknown.release(),
      () => caller.isClosed,
    );
  }

  async write<M extends RpcMethodName>(method: M, params: object, options: WriteCall): Promise<RpcMethodResult<M>> {
    // Validates the parameters of a write first, so that an invalid write opens no session.
    const valid = parseRpcParams(method, params);
    const footprint = options.isOrdered ? footprintOf(method, valid) : null;
    const place = footprint && this.#order.enter(footprint);
    let hasSucceeded = false;
    try {
      if (options.after !== null) await options.deadline.within(options.after);
      if (place?.turn) await this.#awaitTurn(place.turn, options);
      const written = await this.#writeOnce(method, params, footprint, options);
      hasSucceeded = true;
      return written;
    } finally {
      place?.leave(hasSucceeded);
    }
  }

  async #awaitTurn(turn: Promise<void>, { deadline, hasOwnDeadline }: WriteCall): Promise<void> {
    for (;;) {
      const hasTurn = (await deadline.within(turn)) !== TIMED_OUT;
      // A long queue that moves is not a failure of the cluster.
      if (!hasOwnDeadline) deadline.countFrom(this.#order.advancedAt);
      if (deadline.remainingMs === 0) throw this.#neverSent(deadline, 'It waited for earlier writes to the same key.');
      if (hasTurn) return;
    }
  }

  async #writeOnce<M extends RpcMethodName>(
    method: M,
    params: { readonly key?: string },
    footprint: Footprint | null,
    { deadline, isBackground }: WriteCall,
  ): Promise<RpcMethodResult<M>> {
    for (;;) {
      const ticket = this.#session.next() ?? (await this.#session.ticket(deadline));
      if (ticket === null) throw this.#neverSent(deadline);
      const { request } = ticket;
      const fenced = this.#fence.begin(request, footprint);
      const merged = { ...params, ...request, acknowledged: Math.max(request.acknowledged, fenced) };
      let isUnknown = false;
      try {
        if (fenced > 0 && !(await this.#fence.untilEnded(request.session, fenced, deadline))) throw this.#neverSent(deadline);
        const written = await this.#sendInWindow(method, merged, deadline);
        ticket.settle();
        return written;
      } catch (error) {
        isUnknown = isRetryable(error);
        if (!isBackground && isUnknown && isRetryableWriteMethod(method) && params.key !== undefined) {
          this.#unknown.hold({ method, params: { ...merged, key: params.key }, ticket });
          throw error;
        }
        ticket.settle();
        if (!(error instanceof WriteSessionExpiredError)) throw error;
        this.#session.expired(request.session);
      } finally {
        this.#fence.end(request, isUnknown ? footprint : null);
      }
    }
  }

  async #sendInWindow<M extends RpcMethodName>(
    method: M,
    params: SessionRequestId,
    deadline: ClientCallDeadline,
  ): Promise<RpcMethodResult<M>> {
    const { turn, leave } = this.#window.enter(estimateJsonUnits(params));
    try {
      if (turn !== null && (await deadline.within(turn)) === TIMED_OUT) throw this.#neverSent(deadline);
      // A write that waits for room in the store must not hold up the delete that makes it.
      return await this.#send(method, params, deadline, false, leave);
    } finally {
      leave();
    }
  }

  /** Retries the newest write of unknown outcome with its original sequence number. Null if there is none. */
  async retryUnknown(deadline: ClientCallDeadline): Promise<RetriedWrite | null> {
    const write = this.#unknown.newest;
    if (write === null) return null;
    try {
      const result = await this.#send(write.method, write.params, deadline, true);
      this.#unknown.release();
      return describeRetry(write.method, write.params.key, result);
    } catch (error) {
      if (!isRetryable(error)) this.#unknown.release();
      throw error;
    }
  }

  #neverSent(deadline: ClientCallDeadline, cause = ''): RpcError {
    if (deadline.cancelled)
      return toAbortError(new RpcError('NO_QUORUM', { detail: 'The call was cancelled before the write was sent.' }));
    const why = ['Time ran out before the write was sent.', cause, this.#failures().join('; ')].filter(Boolean).join(' ');
    return new RpcError('NO_QUORUM', { detail: why });
  }

  async #send<M extends RpcMethodName>(
    method: M,
    params: object & SessionRequestId,
    deadline: ClientCallDeadline,
    again: boolean,
    onFull?: () => void,
  ): Promise<RpcMethodResult<M>> {
    const response = await this.#caller.run({ method, params, deadline, changes: true, to: 'leader', again, onFull });
    return parseRpcResult(method, response);
  }

  async #openSession(): Promise<number> {
    const deadline = new ClientCallDeadline(LIMITS.requestDeadlineMs);
    const call = { method: 'session.open', params: {}, deadline, changes: false, to: 'leader' } as const;
    const { session } = parseRpcResult('session.open', await this.#caller.run(call));
    return session;
  }
}

export function describeRetry(method: RetriedWrite['method'], key: string, result: RpcMethodResult<typeof method>): RetriedWrite {
  const changed = 'deleted' in result ? result.deleted : 'swapped' in result ? result.swapped : true;
  return { method, key, revision: result.revision, changed };
}

/** Whether the outcome is unknown and the store still knows the sequence number, so that a retry is safe. */
function isRetryable(error: unknown): boolean {
  return error instanceof RpcError && error.outcome === 'unknown' && error.kind !== 'SESSION_EXPIRED';
}

export function isRetryableWriteMethod(method: string): method is RetriedWrite['method'] {
  return method === 'kv.put' || method === 'kv.delete' || method === 'kv.cas';
}

interface RetryableUnknownWrite {
  readonly method: RetriedWrite['method'];
  /** Original request parameters of the write of unknown outcome, with its session and sequence number. */
  readonly params: { readonly key: string } & SessionRequestId;
  readonly ticket: WriteTicket;
}

/**
 * Holds a client's write of unknown outcome for a retry. Its sequence number stays open, so the store keeps the response. After
 * release, the write cannot be retried: the store may have evicted the response.
 */
class UnknownOutcomeWriteHolder {
  #held: RetryableUnknownWrite | null = null;

  get newest(): RetryableUnknownWrite | null {
    return this.#held;
  }

  hold(write: RetryableUnknownWrite): void {
    if (this.#held?.ticket !== write.ticket) this.release();
    this.#held = write;
  }

  release(): void {
    this.#held?.ticket.settle();
    this.#held = null;
  }
}
