/**
 * Sends calls to the user's endpoints, and tries the next one as long as no write can be applied
 * twice.
 */
import type { NodeId } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import { LONGEST_TIMER_MS } from '../../base/wait.ts';
import { toAbortError } from '../../client/call-errors.ts';
import { ClientDeadline } from '../../client/waiting/deadline.ts';
import type { MethodName, ResponseOf } from '../../protocol/etcd/services.ts';
import type { EtcdMember } from './members.ts';
import { classifyEtcdFailure, type EtcdCallFailure, isRefusal } from './transport/call-error.ts';
import type { Request } from './transport/channel.ts';
import type { Address, EtcdTransport } from './transport/transport.ts';

export interface EtcdCallOptions {
  /**
   * True for a write. It is repeated only if the member cannot have received it, or has refused it.
   */
  readonly changes?: boolean;
  /** A member without a leader refuses the call at once. */
  readonly needsLeader?: boolean;
  /** Calls this member instead of any endpoint. */
  readonly node?: NodeId | undefined;
  readonly deadlineMs?: number | undefined;
  /** Ends the retries before the deadline, for a call whose answer may take minutes. */
  readonly retryForMs?: number;
  readonly signal?: AbortSignal | undefined;
}

export const ETCD_DEADLINE_MS = 5_000;
const RETRY_DELAY_MS = 100;
const MIN_ATTEMPT_MS = 400;

export class EtcdCaller {
  readonly transport: EtcdTransport;
  members: readonly EtcdMember[];
  #preferred: string | null = null;
  /** When each URL last failed, in monotonic milliseconds. */
  readonly #failedAt = new Map<string, number>();

  constructor(transport: EtcdTransport, members: readonly EtcdMember[]) {
    this.transport = transport;
    this.members = members;
  }

  noteAnswer(url: string): void {
    this.#failedAt.delete(url);
  }

  noteFailure(url: string): void {
    this.#failedAt.set(url, performance.now());
    if (this.#preferred === url) this.#preferred = null;
  }

  /**
   * The endpoints in the order to try: first the one that answered last; at the end recent
   * failures, and learners.
   */
  endpoints(): readonly Address[] {
    const rank = (url: string): number => {
      if (this.members.some((member) => member.url === url && member.isLearner)) {
        return Number.MAX_SAFE_INTEGER;
      }
      return url === this.#preferred ? -1 : (this.#failedAt.get(url) ?? 0);
    };
    return this.transport.endpoints
      .toSorted((one, other) => rank(one) - rank(other))
      .map((url) => ({ url }));
  }

  /** The member that answers at `url`, or the URL if that is not known. */
  nameAt(url: string): string {
    return this.members.find((member) => member.url === url)?.id ?? url;
  }

  /** Throws an RpcError that says whether the outcome is known. */
  async call<M extends MethodName>(
    method: M,
    request: Request<M>,
    options: EtcdCallOptions = {},
  ): Promise<ResponseOf<M>> {
    const { changes = false, deadlineMs = ETCD_DEADLINE_MS, needsLeader, node, signal } = options;
    const deadline = new ClientDeadline(deadlineMs, signal);
    const retries = new ClientDeadline(options.retryForMs ?? deadlineMs, signal);
    let last = new RpcError('NO_QUORUM', { detail: 'the call ended before it was sent' });
    do {
      const candidates = node === undefined ? this.endpoints() : [this.#addressOf(node)];
      let mayRetry = false;
      for (const [index, address] of candidates.entries()) {
        const leftMs = deadline.remainingMs;
        if (leftMs <= 0) throw finalError(last, deadline);
        const timeoutMs = Math.min(
          LONGEST_TIMER_MS,
          attemptTimeoutMs(leftMs, index === candidates.length - 1),
        );
        try {
          const response = await this.transport.call(address, method, request, {
            changes,
            needsLeader,
            signal,
            timeoutMs,
          });
          this.noteAnswer(address.url);
          if (node === undefined) this.#preferred = address.url;
          return response;
        } catch (error) {
          const failure = this.#failOver(address, error, options);
          last = failure.error;
          mayRetry ||= failure.mayRetry;
        }
      }
      if (!mayRetry) break;
      await deadline.sleep(RETRY_DELAY_MS);
    } while (retries.remainingMs > RETRY_DELAY_MS);

    throw finalError(last, deadline);
  }

  /**
   * Notes a failed attempt. Returns the failure if another endpoint may be tried, and otherwise
   * throws its error.
   */
  #failOver(
    { url }: Address,
    thrown: unknown,
    { changes = false, node, signal }: EtcdCallOptions,
  ): EtcdCallFailure {
    const failure = classifyEtcdFailure(thrown, changes);
    const error =
      node === undefined && !isRefusal(thrown) ? this.#withAdvice(failure.error) : failure.error;
    const isOfMember = error.kind === 'NO_QUORUM' || error.kind === 'OVERLOADED';
    if (isOfMember || error.outcome === 'unknown') this.noteFailure(url);
    if (error.outcome === 'unknown' && signal?.aborted) throw toAbortError(error);
    if (!isOfMember) throw error;
    return { ...failure, error };
  }

  #withAdvice(error: RpcError): RpcError {
    const hasOthers = this.members.some(({ url }) => !this.transport.endpoints.includes(url));
    if (error.kind !== 'NO_QUORUM' || !hasOthers) return error;
    return new RpcError(error.kind, {
      detail: `${error.message}; to use other members, add them to --endpoints`,
    });
  }

  #addressOf(node: NodeId): Address {
    const member = this.members.find(({ id }) => id === node);
    if (member !== undefined && member.url !== '') return member;
    throw new RpcError('NO_QUORUM', {
      detail: `${node} cannot be asked: ${member?.unusable ?? 'it is not a member'}`,
    });
  }
}

/** A silent endpoint must leave time for the others. */
function attemptTimeoutMs(leftMs: number, isLastEndpoint: boolean): number {
  return isLastEndpoint ? leftMs : Math.min(leftMs, Math.max(MIN_ATTEMPT_MS, leftMs / 2));
}

/** A call that its caller has cancelled says nothing about the members. */
function finalError(last: RpcError, { cancelled }: ClientDeadline): RpcError {
  return cancelled
    ? toAbortError(
        new RpcError(last.kind, { detail: 'the call was cancelled, and has changed nothing' }),
      )
    : last;
}
