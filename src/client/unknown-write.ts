/** Holds a client's newest write of unknown outcome, so that it can be retried with its original sequence number. */
import type { SessionRequestId } from '../store/kv/commands.ts';
import type { WriteTicket } from '../store/wire/session-numbers.ts';

export type RetryableWriteMethod = 'kv.put' | 'kv.delete' | 'kv.cas';

export function isRetryableWriteMethod(method: string): method is RetryableWriteMethod {
  return method === 'kv.put' || method === 'kv.delete' || method === 'kv.cas';
}

export interface RetryableUnknownWrite {
  readonly method: RetryableWriteMethod;
  /** Original request parameters of the write of unknown outcome, with its session and sequence number. */
  readonly params: { readonly key: string } & SessionRequestId;
  readonly ticket: WriteTicket;
}

/**
 * Holds a client's write of unknown outcome for a retry. Its sequence number stays open, so the store keeps the response. After
 * release, the write cannot be retried: the store may have forgotten the response.
 */
export class UnknownOutcomeWriteHolder {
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
