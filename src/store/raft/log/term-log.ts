import { asLogIndex, type LogIndex, logIndexAfter, type Term } from '../../../base/brand.ts';

/**
 * The terms of the entries in one member's log from some index on, as far as the invariant checker
 * knows them.
 */
export class TermLog {
  /** Index before the first log entry whose term is known. */
  #base: LogIndex;
  #terms: Term[] = [];

  constructor(base: LogIndex) {
    this.#base = base;
  }

  get base(): LogIndex {
    return this.#base;
  }

  get last(): LogIndex {
    return logIndexAfter(this.#base, this.#terms.length);
  }

  /** Returns the term of the log entry at `index`; undefined if it is unknown. */
  at(index: number): Term | undefined {
    return this.#terms[index - this.#base - 1];
  }

  push(term: Term): void {
    this.#terms.push(term);
  }

  /** Drops the terms of log entries after index `last`. */
  cutTo(last: number): void {
    if (last < this.last) this.#terms.length = Math.max(0, last - this.#base);
  }

  /** Drops the terms of log entries up to index `base`. */
  startAfter(base: number): void {
    if (base <= this.#base) return;
    this.#terms = this.#terms.slice(base - this.#base);
    this.#base = asLogIndex(base);
  }
}
