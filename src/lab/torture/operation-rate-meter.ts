/**
 * Counts the operations that the cluster acknowledged in a torture test, in total and per second.
 */

const BUCKET_MS = 50;
const MAX_BUCKETS = 400;

export class OperationRateMeter {
  acked = 0;
  unknown = 0;
  failed = 0;
  readonly #buckets = new Map<number, number>();

  ack(now: number): void {
    this.acked += 1;
    const bucket = Math.floor(now / BUCKET_MS);
    this.#buckets.set(bucket, (this.#buckets.get(bucket) ?? 0) + 1);
    for (const [old] of this.#buckets) {
      if (old > bucket - MAX_BUCKETS) break;
      this.#buckets.delete(old);
    }
  }

  /**
   * Operations per second that were acknowledged within the last `windowMs`, counted in whole
   * buckets of 50 ms.
   */
  rate(now: number, windowMs: number): number {
    const last = Math.floor(now / BUCKET_MS);
    const count = Math.max(1, Math.round(windowMs / BUCKET_MS));
    let sum = 0;
    for (let bucket = last - count; bucket < last; bucket += 1) {
      sum += this.#buckets.get(bucket) ?? 0;
    }
    return (sum * 1_000) / (count * BUCKET_MS);
  }
}
