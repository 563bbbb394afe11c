/**
 * The set of operations that the linearizability search has placed: a bit set with a running hash.
 * Operations with a known end are placed nearly in call order, so all but a few words are full or
 * empty, and only those few are stored.
 */
import { createSeededRandom } from '../base/random.ts';

const FULL = -1;

export class LinearizedOperationSet {
  /**
   * Bit set of the operations that the linearizability search has placed: first those with a known
   * end, then the others.
   */
  readonly #words: Int32Array;
  readonly #bits: Int32Array;
  readonly #hashes: Int32Array;
  readonly #knownWords: number;
  /**
   * Index of the first word of the bit set that is not full. Words before it need not be stored.
   */
  #from = 0;
  /**
   * Index after the last word that is not empty, among operations with a known end. Later words
   * need not be stored.
   */
  #to = 0;
  #hash = 0;

  /**
   * Operations are numbered in call order. `openEnded[i]` is true if the end of operation i is
   * unknown.
   */
  constructor(openEnded: readonly boolean[]) {
    const known = openEnded.filter((each) => !each).length;
    this.#knownWords = Math.ceil(known / 32);
    this.#words = new Int32Array(this.#knownWords + Math.ceil((openEnded.length - known) / 32));
    const random = createSeededRandom(openEnded.length);
    let nextKnown = 0;
    let nextOpenEnded = this.#knownWords * 32;
    this.#bits = new Int32Array(openEnded.length);
    for (const [at, isOpenEnded] of openEnded.entries()) {
      this.#bits[at] = isOpenEnded ? nextOpenEnded : nextKnown;
      if (isOpenEnded) nextOpenEnded += 1;
      else nextKnown += 1;
    }

    this.#hashes = Int32Array.from(openEnded, () => random.integer(0, 4_294_967_296) | 0);
  }

  get hash(): number {
    return this.#hash;
  }

  add(operation: number): void {
    const word = this.#flip(operation);
    if (word >= this.#knownWords) return;
    if (word >= this.#to) this.#to = word + 1;
    while (this.#from < this.#knownWords && this.#words[this.#from] === FULL) this.#from += 1;
  }

  remove(operation: number): void {
    const word = this.#flip(operation);
    if (word >= this.#knownWords) return;
    if (word < this.#from) this.#from = word;
    while (this.#to > 0 && this.#words[this.#to - 1] === 0) this.#to -= 1;
  }

  /** Number of 4-byte words that `write` needs for the current set of placed operations. */
  get size(): number {
    return 2 + Math.max(0, this.#to - this.#from) + this.#words.length - this.#knownWords;
  }

  /** Returns the offset after the written set. Equal sets, and only those, produce equal words. */
  write(target: Int32Array, at: number): number {
    const to = Math.max(this.#from, this.#to);
    target[at] = this.#from;
    target[at + 1] = to;
    let end = at + 2;
    for (let word = this.#from; word < to; word += 1, end += 1) {
      target[end] = this.#words[word] ?? 0;
    }
    for (let word = this.#knownWords; word < this.#words.length; word += 1, end += 1) {
      target[end] = this.#words[word] ?? 0;
    }
    return end;
  }

  #flip(operation: number): number {
    const bit = this.#bits[operation] ?? 0;
    const word = bit >>> 5;
    this.#words[word] = (this.#words[word] ?? 0) ^ (1 << (bit & 31));
    this.#hash ^= this.#hashes[operation] ?? 0;
    return word;
  }
}
