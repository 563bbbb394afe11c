/**
 * Stores the links of a skip list in one Int32Array, so that a million keys cause no work for the
 * garbage collector.
 *
 *     record:  slot * 32 + height | previous | next[0] width[0] code[0] | next[1] width[1] code[1] | ...
 *
 * `width` is the number of keys that a link advances, including its target. `code` is that of the
 * target's key relative to this record's key (../key-code.ts). Neither has a meaning in the last
 * link of a level.
 */
import { assert } from '../../../base/assert.ts';
import { growArrayBuffer } from './growing.ts';

/** The offset of a key's record. 0 is the head, to which no link points, so 0 also means "none". */
export type SkipListPosition = number;

export const SKIP_LIST_HEAD: SkipListPosition = 0;
export const MAX_SKIP_LIST_HEIGHT = 13;
const HEADER_WORDS = 2;
const LINK_WORDS = 3;
const FIRST_WORDS = 1_024;
const MAX_BYTES = 2 ** 31;
export const MAX_SLOTS = 2 ** 26;

export class SkipListRecords {
  #words: Int32Array = new Int32Array(FIRST_WORDS);
  #usedWords = HEADER_WORDS + LINK_WORDS * MAX_SKIP_LIST_HEIGHT;
  #slots = 0;
  /**
   * Freed records of the skip list by number of levels, for reuse. They are chained through
   * next[0].
   */
  readonly #free = new Int32Array(MAX_SKIP_LIST_HEIGHT + 1);

  next(at: SkipListPosition, level: number): SkipListPosition {
    return this.#words[at + HEADER_WORDS + LINK_WORDS * level] ?? 0;
  }

  width(at: SkipListPosition, level: number): number {
    return this.#words[at + HEADER_WORDS + LINK_WORDS * level + 1] ?? 0;
  }

  code(at: SkipListPosition, level: number): number {
    return this.#words[at + HEADER_WORDS + LINK_WORDS * level + 2] ?? 0;
  }

  previous(at: SkipListPosition): SkipListPosition {
    return this.#words[at + 1] ?? 0;
  }

  /**
   * The number under which a record's key and payload are stored. A freed record keeps its slot.
   */
  slot(at: SkipListPosition): number {
    return (this.#words[at] ?? 0) >>> 5;
  }

  height(at: SkipListPosition): number {
    return (this.#words[at] ?? 0) & 31;
  }

  setLink(
    at: SkipListPosition,
    level: number,
    next: SkipListPosition,
    width: number,
    code: number,
  ): void {
    this.#words[at + HEADER_WORDS + LINK_WORDS * level] = next;
    this.#words[at + HEADER_WORDS + LINK_WORDS * level + 1] = width;
    this.#words[at + HEADER_WORDS + LINK_WORDS * level + 2] = code;
  }

  addWidth(at: SkipListPosition, level: number, by: number): void {
    this.#words[at + HEADER_WORDS + LINK_WORDS * level + 1] = this.width(at, level) + by;
  }

  setPrevious(at: SkipListPosition, previous: SkipListPosition): void {
    this.#words[at + 1] = previous;
  }

  /**
   * Returns a record of the skip list for a key with `height` levels. Its links are not yet set.
   */
  allocate(height: number): SkipListPosition {
    const freed = this.#free[height] ?? 0;
    if (freed !== 0) {
      this.#free[height] = this.next(freed, 0);
      return freed;
    }

    assert(this.#slots < MAX_SLOTS, 'the list has room for 67 million keys');
    const at = this.#usedWords;
    this.#usedWords += HEADER_WORDS + LINK_WORDS * height;
    if (this.#usedWords > this.#words.length) this.#grow();

    this.#words[at] = this.#slots * 32 + height;
    this.#slots += 1;
    return at;
  }

  release(at: SkipListPosition): void {
    const height = this.height(at);
    this.setLink(at, 0, this.#free[height] ?? 0, 0, 0);
    this.#free[height] = at;
  }

  #grow(): void {
    const length = Math.min(2 * this.#words.length, MAX_BYTES / Int32Array.BYTES_PER_ELEMENT);
    assert(this.#usedWords <= length, 'the list has room for its links');
    const memory = growArrayBuffer(
      this.#words.buffer,
      length * Int32Array.BYTES_PER_ELEMENT,
      MAX_BYTES,
    );
    this.#words = new Int32Array(memory, 0, length);
  }
}
