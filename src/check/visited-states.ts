/**
 * The cache of configurations that the linearizability search has visited. A configuration is the
 * set of placed operations and the resulting state (Lowe 2017, "Testing for linearizability").
 * Configurations are found by hash and compared bit by bit: a search that trusts the hash alone
 * could reject a correct store.
 */
import { assert } from '../base/assert.ts';
import type { LinearizedOperationSet } from './linearized-operation-set.ts';

const FIRST_SLOTS = 1_024;
const FIRST_WORDS = 16_384;
/**
 * Maximum size of the linearizability search's cache, in 4-byte words: 256 MB. A search that needs
 * more gives up.
 */
const MAX_WORDS = 67_108_864;
/**
 * Words in front of the bit set in each record of the linearizability search's cache: offset after
 * the record, hash, state.
 */
const HEADER_WORDS = 3;

export class VisitedStates {
  /**
   * Hash table of the visited search states: offsets of their records in the pool. 0 is an empty
   * slot.
   */
  #slots = new Int32Array(FIRST_SLOTS);
  #pool = new Int32Array(FIRST_WORDS);
  /**
   * The end of the last record in the pool. Offset 0 stays unused, since it marks an empty hash
   * slot.
   */
  #end = 1;
  #count = 0;

  /**
   * Whether the cache of visited search states has no space for another record with a bit set of
   * `size` words.
   */
  isFull(size: number): boolean {
    return this.#end + HEADER_WORDS + size > MAX_WORDS;
  }

  get words(): number {
    return this.#pool.length;
  }

  /** Returns false if the search has visited this pair of placed operations and state before. */
  add(placed: Pick<LinearizedOperationSet, 'hash' | 'size' | 'write'>, state: number): boolean {
    const hash = mix(placed.hash ^ Math.imul(state + 1, 0x9e3779b1));
    this.#reserve(HEADER_WORDS + placed.size);

    // The new record is written after the last one, so that it can be compared with the others. It
    // is kept only if no equal record exists.
    const at = this.#end;
    const end = placed.write(this.#pool, at + HEADER_WORDS);
    this.#pool[at] = end;
    this.#pool[at + 1] = hash;
    this.#pool[at + 2] = state;
    const mask = this.#slots.length - 1;
    let slot = hash & mask;
    for (let other = this.#slots[slot] ?? 0; other !== 0; other = this.#slots[slot] ?? 0) {
      if (this.#isSame(at, end, other)) return false;
      slot = (slot + 1) & mask;
    }

    this.#slots[slot] = at;
    this.#end = end;
    this.#count += 1;
    if (this.#count * 2 > this.#slots.length) this.#spread();
    return true;
  }

  #isSame(at: number, end: number, other: number): boolean {
    const pool = this.#pool;
    if (pool[other + 1] !== pool[at + 1] || (pool[other] ?? 0) - other !== end - at) return false;
    for (let word = 2; at + word < end; word += 1) {
      if (pool[at + word] !== pool[other + word]) return false;
    }
    return true;
  }

  #reserve(words: number): void {
    if (this.#end + words <= this.#pool.length) return;
    assert(this.#end + words <= MAX_WORDS, 'a full cache takes nothing more');
    const larger = new Int32Array(
      Math.min(MAX_WORDS, Math.max(this.#pool.length * 2, this.#end + words)),
    );
    larger.set(this.#pool.subarray(0, this.#end));
    this.#pool = larger;
  }

  #spread(): void {
    const slots = new Int32Array(this.#slots.length * 2);
    const mask = slots.length - 1;
    for (let at = 1; at < this.#end; at = this.#pool[at] ?? this.#end) {
      let slot = (this.#pool[at + 1] ?? 0) & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = at;
    }
    this.#slots = slots;
  }
}

/**
 * Spreads a hash with the finalizer of MurmurHash3: every bit of the input affects every bit of the
 * result.
 */
function mix(value: number): number {
  let mixed = value;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}
