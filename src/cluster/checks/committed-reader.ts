/**
 * Reads the committed log entries of one node page by page, to compare them with those of other
 * nodes. It reads slowly enough not to burden the node.
 */
import { asLogIndex, type LogIndex, type Term } from '../../base/brand.ts';
import type { LogRow, MemberStatus } from '../../protocol/status/status.ts';

const PAGE_ROWS = 256;
/**
 * Interval in milliseconds between reads of log pages, which allows more than a thousand entries a
 * second per node.
 */
const PAGE_EVERY_MS = 200;
/**
 * The longest wait for a growing log to commit the next whole page. Pages end at the same indexes
 * on all nodes.
 */
const WHOLE_PAGE_MS = 1_000;
const AFTER_FAILURE_MS = 1_000;
/**
 * Number of committed log entries before the newest one that are still read when the checks of a
 * running cluster begin.
 */
const LOOK_BACK = 512;
/**
 * Maximum number of entries by which reading a node's log may lag behind its commit index. Beyond
 * that, entries are skipped.
 */
const MAX_BEHIND = 4_096;

export interface CommittedReaderOptions {
  readonly read: (from: LogIndex, limit: number) => Promise<readonly LogRow[]>;
  /** `previous` is the term of the entry before the first row; null if that entry was not read. */
  readonly onRows: (status: MemberStatus, previous: Term | null, rows: readonly LogRow[]) => void;
  /**
   * Reserves a time for the next read, and returns the milliseconds until then. Default: reads
   * start at once.
   */
  readonly turn?: () => number;
}

/**
 * Reads the pages of all nodes one after the other, since each occupies this program for some
 * milliseconds.
 */
export class LogPageReadScheduler {
  static readonly APART_MS = 25;
  #next = 0;

  /**
   * Reserves the next free time for a read of a log page. Returns the milliseconds from `now` until
   * then.
   */
  take(now: number): number {
    const at = Math.max(now, this.#next);
    this.#next = at + LogPageReadScheduler.APART_MS;
    return at - now;
  }
}

export class CommittedReader {
  readonly #options: CommittedReaderOptions;
  #status: MemberStatus | null = null;
  /**
   * Log index up to which entries of the node were read or skipped; null before its first status.
   */
  #upTo: number | null = null;
  #previous: Term | null = null;
  #skipped = 0;
  #reading = false;
  #timer: NodeJS.Timeout | null = null;
  /** True while the timer waits until the node has committed a whole page of log entries. */
  #waits = false;
  #readAt = Number.NEGATIVE_INFINITY;
  #stopped = false;

  constructor(options: CommittedReaderOptions) {
    this.#options = options;
  }

  get behind(): number {
    return Math.max(0, (this.#status?.commitIndex ?? 0) - (this.#upTo ?? 0));
  }

  get upTo(): number | null {
    return this.#upTo;
  }

  get skipped(): number {
    return this.#skipped;
  }

  /**
   * Takes the newest status of the node and reads its newly committed log entries, to compare them
   * with those of other nodes.
   */
  update(status: MemberStatus): void {
    this.#status = status;
    this.#upTo ??= Math.max(status.compactedIndex, status.commitIndex - LOOK_BACK, 0);
    if (this.#waits && this.#isWhole(status)) {
      if (this.#timer !== null) clearTimeout(this.#timer);
      this.#timer = null;
      this.#waits = false;
    }
    if (!this.#reading && this.#timer === null) this.#begin();
  }

  /**
   * Called when the connection is lost, so that a page in flight is not compared with a later
   * status.
   */
  pause(): void {
    this.#status = null;
  }

  stop(): void {
    this.#stopped = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
  }

  #isWhole({ commitIndex }: MemberStatus): boolean {
    return commitIndex >= pageEnd(this.#upTo ?? 0);
  }

  #begin(): void {
    if (this.behind === 0 || this.#status === null) return;
    const waitForPageMs = this.#readAt + WHOLE_PAGE_MS - performance.now();
    this.#waits = waitForPageMs > 0 && !this.#isWhole(this.#status);
    if (this.#waits) {
      this.#schedule(waitForPageMs, () => this.#begin());
      return;
    }
    const waitMs = this.#options.turn?.() ?? 0;
    if (waitMs > 0) this.#schedule(waitMs, () => void this.#readPage());
    else void this.#readPage();
  }

  async #readPage(): Promise<void> {
    const status = this.#status;
    if (status === null || this.#stopped || this.#upTo === null) return;

    this.#skipTo(status);
    const from = this.#upTo;
    const limit = Math.min(pageEnd(from), status.commitIndex) - from;
    if (limit <= 0) return;

    this.#reading = true;
    this.#readAt = performance.now();
    const rows = (await this.#options.read(asLogIndex(from + 1), limit).catch(() => null)) ?? [];
    this.#reading = false;
    if (this.#stopped || this.#status === null) return;

    const follows = ({ index }: LogRow, position: number): boolean => index === from + 1 + position;
    const page =
      rows.length <= limit && rows.every(follows) ? rows : rows.slice(0, limit).filter(follows);
    const last = page.at(-1);
    if (last !== undefined) {
      this.#options.onRows(status, this.#previous, page);
      this.#upTo = last.index;
      this.#previous = last.term;
    }

    this.#schedule(last === undefined ? AFTER_FAILURE_MS : PAGE_EVERY_MS, () => this.#begin());
  }

  #skipTo({ commitIndex, compactedIndex }: MemberStatus): void {
    const upTo = this.#upTo ?? 0;
    const next = Math.max(
      upTo,
      compactedIndex,
      commitIndex - upTo > MAX_BEHIND ? commitIndex - PAGE_ROWS : 0,
    );
    if (next === upTo) return;
    this.#skipped += next - upTo;
    this.#upTo = next;
    this.#previous = null;
  }

  #schedule(afterMs: number, run: () => void): void {
    this.#timer = setTimeout(() => {
      this.#timer = null;
      this.#waits = false;
      run();
    }, afterMs);
    this.#timer.unref();
  }
}

/** Returns the last index of the log page that contains `index + 1`. */
function pageEnd(index: number): number {
  return (Math.floor(index / PAGE_ROWS) + 1) * PAGE_ROWS;
}
