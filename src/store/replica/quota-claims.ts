/**
 * Keeps the put-alls in flight within the quota. Any other write is small, and is refused only once
 * the quota is reached. A put-all claims the room that it needs until it is answered.
 */
import { formatByteSize } from '../../base/text/byte-size.ts';
import type { BulkPut } from '../kv/commands.ts';
import type { KvReader } from '../kv/reader.ts';
import type { CallFailure, ProposalOutcome } from './pending-replies.ts';

type Done = (outcome: ProposalOutcome) => void;

export class QuotaClaims {
  readonly #quotaBytes: () => number | null;
  #claimedBytes = 0;

  constructor(quotaBytes: () => number | null = () => null) {
    this.#quotaBytes = quotaBytes;
  }

  /** Returns the refusal, or else the callback to use in place of `done`, which ends the claim. */
  claim(
    machine: Pick<KvReader, 'dataBytes' | 'estimateGrowth'>,
    puts: readonly BulkPut[],
    done: Done,
  ): Done | CallFailure {
    const quotaBytes = this.#quotaBytes();
    if (quotaBytes === null) return done;

    const bytes = machine.estimateGrowth(puts);
    const usedBytes = machine.dataBytes + this.#claimedBytes;
    if (bytes > 0 && usedBytes + bytes > quotaBytes) {
      const detail = `These keys need ${formatByteSize(bytes)}, and the data uses ${formatByteSize(usedBytes)} of a quota of ${formatByteSize(quotaBytes)}. Reads and deletes continue.`;
      return { ok: false, error: 'STORAGE_FULL', detail, reason: 'over-limit' };
    }

    this.#claimedBytes += bytes;
    return (outcome) => {
      this.#claimedBytes -= bytes;
      done(outcome);
    };
  }
}
