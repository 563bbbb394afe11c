/**
 * Checks from outside that each write is applied exactly once: between two applied indexes, the
 * revision may grow at most by the number of distinct writes in the log between them. A retry has
 * the session and sequence number of the first attempt, so it is not a distinct write.
 */
import type { LogRow } from '../../protocol/status/status.ts';
import { SequenceSet } from './sequence-set.ts';

const MAX_COUNTS = 8_192;
const MAX_WAITING = 256;

interface Point {
  readonly index: number;
  readonly revision: number;
}

export interface WriteCount {
  readonly from: Point;
  readonly to: Point;
  /**
   * Distinct client writes between `from` and `to`, without retries. The revision may not grow by
   * more.
   */
  readonly writes: number;
}

export class WriteCounter {
  readonly #judge: (count: WriteCount) => void;
  /**
   * Counted sequence numbers by session, to recognise retries. When full, this map replaces
   * `#olderNames`.
   */
  #names = new Map<number, SequenceSet>();
  #olderNames = new Map<number, SequenceSet>();
  #room = 0;
  /** `#counts[i]` is the number of distinct writes up to and including log index `#base + i`. */
  #base = 0;
  #counts: number[] = [0];
  #reference: Point | null = null;
  #waiting: Point[] = [];

  constructor(judge: (count: WriteCount) => void) {
    this.#judge = judge;
  }

  /**
   * Takes committed rows in log order, from any node. Skips known rows. After a gap, counting
   * starts again.
   */
  rows(rows: readonly LogRow[]): void {
    for (const row of rows) {
      const next = this.#base + this.#counts.length;
      if (row.index < next) continue;
      if (row.index > next) this.#beginAt(row.index - 1);
      this.#counts.push((this.#counts.at(-1) ?? 0) + this.#countNew(row));
    }
    if (this.#counts.length > 2 * MAX_COUNTS) this.#trim();
    this.#checkWaiting();
  }

  /** Compares a node's revision after entry `index` with the number of distinct writes. */
  applied(index: number, revision: number): void {
    if (index <= (this.#waiting.at(-1)?.index ?? this.#reference?.index ?? -1)) return;
    if (this.#waiting.length < MAX_WAITING) this.#waiting.push({ index, revision });
    this.#checkWaiting();
  }

  #checkWaiting(): void {
    const end = this.#base + this.#counts.length - 1;
    const ready = this.#waiting.filter(({ index }) => index <= end);
    if (ready.length === 0) return;

    this.#waiting = this.#waiting.slice(ready.length);
    for (const point of ready) {
      const from = this.#reference;
      if (point.index < this.#base) continue;
      this.#reference = point;
      if (from === null || from.index < this.#base) continue;
      this.#judge({
        from,
        to: point,
        writes: this.#countAt(point.index) - this.#countAt(from.index),
      });
    }
  }

  #countAt(index: number): number {
    return this.#counts[index - this.#base] ?? 0;
  }

  #countNew({ kind, putCount = 1, request, sequences }: LogRow): number {
    if (kind !== 'command') return 0;
    if (request === null) return sequences?.length ?? putCount;
    return (
      putCount *
      (sequences ?? [request.sequence]).filter((sequence) => this.#isNew(request.session, sequence))
        .length
    );
  }

  /**
   * A write that was dropped from memory counts as new, so the check may miss a violation but never
   * invents one.
   */
  #isNew(session: number, sequence: number): boolean {
    if (this.#olderNames.get(session)?.has(sequence)) return false;
    const known = this.#names.get(session);
    if (known === undefined) {
      this.#names.set(session, new SequenceSet(sequence));
      this.#grow(1);
      return true;
    }
    const apart = known.apart;
    if (!known.add(sequence)) return false;
    this.#grow(known.apart - apart);
    return true;
  }

  /**
   * Adds `by` to the number of stored sequence numbers of writes. At the limit, the older map of
   * them is dropped.
   */
  #grow(by: number): void {
    this.#room += by;
    if (this.#room < MAX_COUNTS) return;
    this.#olderNames = this.#names;
    this.#names = new Map();
    this.#room = 0;
  }

  #beginAt(base: number): void {
    this.#base = base;
    this.#counts = [0];
    this.#reference = null;
  }

  #trim(): void {
    const gone = this.#counts.length - MAX_COUNTS;
    this.#counts = this.#counts.slice(gone);
    this.#base += gone;
  }
}
