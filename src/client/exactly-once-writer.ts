/**
 * Sends each write of a client with a session and a sequence number, so that it is applied at most once despite retries (Raft
 * dissertation §6.3).
 */
import { RpcError } from '../base/errors.ts';
import { estimateJsonUnits } from '../base/json-size.ts';
import { LIMITS } from '../base/limits.ts';
import type { SessionRequestId } from '../store/kv/commands.ts';
import { parseRpcParams, parseRpcResult } from '../store/wire/check.ts';
import type { RpcMethodName, RpcMethodResult } from '../store/wire/methods.ts';
import type { WriteTicket } from '../store/wire/session-numbers.ts';
import { type RetryingCallExecutor, toAbortError, WriteSessionExpiredError } from './caller.ts';
import { ClientCallDeadline, DEADLINE_PASSED_RESULT } from './deadline.ts';
import type { RetriedWrite } from './kv-client.ts';
import { ClientWriteSession } from './write-session.ts';
import { WriteWindow } from './write-window.ts';

export class ExactlyOnceWriter {
  readonly #caller: RetryingCallExecutor;
  /** Returns the reasons why nodes cannot be reached. The error of a write that was never sent includes them. */
  readonly #troubles: () => readonly string[];
  readonly #session: ClientWriteSession;
  readonly #window = new WriteWindow();
  readonly #unknown = new UnknownOutcomeWriteHolder();

  constructor(caller: RetryingCallExecutor, troubles: () => readonly string[]) {
    this.#caller = caller;
    this.#troubles = troubles;
    this.#session = new ClientWriteSession(
      () => this.#openSession(),
      () => this.#unknown.release(),
      () => caller.isClosed,
    );
  }

  async write<M extends RpcMethodName>(
    method: M,
    params: { readonly key?: string },
    deadline: ClientCallDeadline,
    isBackground = false,
  ): Promise<RpcMethodResult<M>> {
    // Validates the parameters of a write first, so that an invalid write opens no session.
    parseRpcParams(method, params);
    for (;;) {
      const ticket = this.#session.next() ?? (await this.#session.ticket(deadline));
      if (ticket === null) throw this.#neverSent(deadline);
      const whole = { ...params, ...ticket.request };
      const { turn, leave } = this.#window.enter(estimateJsonUnits(params));
      try {
        if (turn !== null && (await deadline.within(turn)) === DEADLINE_PASSED_RESULT) throw this.#neverSent(deadline);
        // A write that waits for room in the store must not hold up the delete that makes it.
        const written = await this.#send(method, whole, deadline, false, leave);
        ticket.settle();
        return written;
      } catch (error) {
        if (!isBackground && isRetryable(error) && isRetryableWriteMethod(method) && params.key !== undefined) {
          this.#unknown.hold({ method, params: { ...whole, key: params.key }, ticket });
          throw error;
        }
        ticket.settle();
        if (!(error instanceof WriteSessionExpiredError)) throw error;
        this.#session.expired(ticket.request.session);
      } finally {
        leave();
      }
    }
  }

  /**
   * Retries the client's newest write of unknown outcome with its original sequence number, so that it is applied at most once.
   * Resolves to null if there is none.
   */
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

  #neverSent(deadline: ClientCallDeadline): RpcError {
    if (deadline.cancelled)
      return toAbortError(new RpcError('NO_QUORUM', { detail: 'The call was cancelled before the write was sent.' }));
    const why = `Time ran out before the write was sent. ${this.#troubles().join('; ')}`.trimEnd();
    return new RpcError('NO_QUORUM', { detail: why });
  }

  async #send<M extends RpcMethodName>(
    method: M,
    params: object & SessionRequestId,
    deadline: ClientCallDeadline,
    again: boolean,
    onFull?: () => void,
  ): Promise<RpcMethodResult<M>> {
    const answer = await this.#caller.run({ method, params, deadline, changes: true, to: 'leader', again, onFull });
    return parseRpcResult(method, answer);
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

/**
 * Whether a write that failed with this error can be retried without being applied twice: its outcome is unknown, and the store
 * still knows its sequence number.
 */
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
 * release, the write cannot be retried: the store may have forgotten the response.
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
