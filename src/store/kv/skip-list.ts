/**
 * An ordered map from keys to payloads: Pugh's skip list (CACM 33(6), 1990). Each link has a width,
 * the number of keys that it advances (Pugh's "cookbook", 1990). So counting a range and finding
 * the n-th key take O(log n) steps, like a search.
 *
 * In a large list, most of a search is spent waiting for memory. So each link also has the code of
 * its target's key (key-code.ts), and a search reads a key only if the codes cannot tell the order.
 */
import { assert } from '../../base/assert.ts';
import type { RandomSource } from '../../base/random.ts';
import { firstDifference, isBeforeAt, keyCodeAt, offsetOfKeyCode } from './key-code.ts';
import { HeapPayloads, type SkipListPayloadStore } from './memory/heap-payloads.ts';
import {
  MAX_SKIP_LIST_HEIGHT,
  SKIP_LIST_HEAD,
  type SkipListPosition,
  SkipListRecords,
} from './memory/skip-list-records.ts';

/**
 * Called with each key that a search compares, and the level of the comparison. The interactive
 * lessons use it.
 */
export type SkipListComparisonListener = (key: string, level: number) => void;

export type ReadonlySkipList<T extends object> = Omit<
  SkipList<T>,
  'set' | 'claim' | 'append' | 'appendSlot' | 'delete' | 'remove'
>;

const NONE: SkipListPosition = 0;

/** With payloads that are not objects on the heap, the owner writes them into their slots itself. */
export class SkipList<
  T extends object,
  Payloads extends SkipListPayloadStore<T> = HeapPayloads<T>,
> {
  readonly #random: RandomSource;
  readonly #onComparison: SkipListComparisonListener | null;
  readonly #records = new SkipListRecords();
  /** Keys of the skip list by slot; '' in a free slot. */
  readonly #keys: string[] = [];
  readonly #payloads: Payloads;
  #height = 1;
  #size = 0;
  #last: SkipListPosition = NONE;
  #edits = 0;
  /**
   * The path of the last search: at each level, the last position before the key. `#ranks` has the
   * number of keys up to that position.
   */
  readonly #path = new Int32Array(MAX_SKIP_LIST_HEIGHT);
  readonly #ranks = new Int32Array(MAX_SKIP_LIST_HEIGHT);
  /**
   * `#codes` has, at each level, the code of the key relative to the one at `#path`. `#nextCodes`
   * has the code of the next key relative to it.
   */
  readonly #codes = new Int32Array(MAX_SKIP_LIST_HEIGHT);
  readonly #nextCodes = new Int32Array(MAX_SKIP_LIST_HEIGHT);
  /** Whether `#path` leads to the end of the skip list, so that the next append needs no search. */
  #pathIsEnd = false;

  /**
   * `random` decides how many levels each key has: the same seed and operations build the same
   * list.
   */
  constructor(
    random: RandomSource,
    onComparison: SkipListComparisonListener | null = null,
    payloads = new HeapPayloads<T>() as SkipListPayloadStore<T> as Payloads,
  ) {
    this.#random = random;
    this.#onComparison = onComparison;
    this.#payloads = payloads;
  }

  get size(): number {
    return this.#size;
  }

  get height(): number {
    return this.#height;
  }

  /**
   * Counts the insertions of new keys and the deletions. Positions in the skip list are valid until
   * this number changes.
   */
  get edits(): number {
    return this.#edits;
  }

  find(key: string): T | null {
    const position = this.#locate(key);
    return position === NONE ? null : this.payloadAt(position);
  }

  /** Maps `key` to `payload` in the skip list. Returns the key's former payload, or null. */
  set(this: SkipList<T>, key: string, payload: T): T | null {
    const size = this.#size;
    const slot = this.claim(key);
    const before = this.#size === size ? this.payloadInSlot(slot) : null;
    this.#payloads.set(slot, payload);
    return before;
  }

  /** Returns the slot of `key`. If the key is new, the caller must set its payload immediately. */
  claim(key: string): number {
    const found = this.#locate(key);
    return found === NONE ? this.#insert(key) : this.slotAt(found);
  }

  /**
   * Adds a key that sorts after all others in the skip list. Several appends in a row need only one
   * search.
   */
  append(this: SkipList<T>, key: string, payload: T): void {
    this.#payloads.set(this.appendSlot(key), payload);
  }

  /**
   * Adds a key like `append`, but the caller must set the payload of the returned slot immediately.
   */
  appendSlot(key: string): number {
    if (this.#pathIsEnd) this.#extendPath(key);
    else this.#locate(key);
    assert(this.#path[0] === this.#last, 'appended keys ascend');

    const slot = this.#insert(key);
    for (let level = this.heightAt(this.#last) - 1; level >= 0; level -= 1) {
      this.#path[level] = this.#last;
      this.#ranks[level] = this.#size;
      this.#codes[level] = 0;
    }

    this.#pathIsEnd = true;
    return slot;
  }

  /** Deletes a key from the skip list. Returns its payload, or null if the key was absent. */
  delete(key: string): T | null {
    let payload: T | null = null;
    this.remove(key, (slot) => {
      payload = this.payloadInSlot(slot);
    });
    return payload;
  }

  /** Deletes a key, and returns whether it was there. `before` must not use the list's order. */
  remove(key: string, before: (slot: number) => void): boolean {
    // After a deletion `#path` leads to the next key, so the keys of a range need one search.
    const next = this.next(this.#path[0] ?? SKIP_LIST_HEAD);
    const position = next !== NONE && this.keyAt(next) === key ? next : this.#locate(key);
    if (position === NONE) return false;

    before(this.slotAt(position));
    this.#unlink(position);
    return true;
  }

  /**
   * Returns the position of the first key in the skip list that is not before `key`; 0 if there is
   * none.
   */
  seek(key: string): SkipListPosition {
    return this.next(this.seekBefore(key));
  }

  /**
   * Returns the position of the last key in the skip list that is strictly before `key`; the head
   * if there is none.
   */
  seekBefore(key: string): SkipListPosition {
    this.#locate(key);
    return this.#path[0] ?? SKIP_LIST_HEAD;
  }

  get first(): SkipListPosition {
    return this.next(SKIP_LIST_HEAD);
  }

  get last(): SkipListPosition {
    return this.#last;
  }

  next(position: SkipListPosition): SkipListPosition {
    return this.#records.next(position, 0);
  }

  previous(position: SkipListPosition): SkipListPosition {
    return this.#records.previous(position);
  }

  keyAt(position: SkipListPosition): string {
    return this.#keys[this.slotAt(position)] ?? '';
  }

  payloadAt(position: SkipListPosition): T {
    assert(position !== NONE, 'a place holds a key');
    return this.payloadInSlot(this.slotAt(position));
  }

  /** Returns the key in a slot of the skip list; '' if the slot is free. */
  keyInSlot(slot: number): string {
    return this.#keys[slot] ?? '';
  }

  payloadInSlot(slot: number): T {
    return this.#payloads.get(slot, this.keyInSlot(slot));
  }

  slotAt(position: SkipListPosition): number {
    return this.#records.slot(position);
  }

  heightAt(position: SkipListPosition): number {
    return this.#records.height(position);
  }

  rank(key: string): number {
    this.#locate(key);
    return this.#ranks[0] ?? 0;
  }

  /**
   * Returns the position in the skip list of the key with `rank` keys before it; 0 if there is no
   * such key.
   */
  placeOf(rank: number): SkipListPosition {
    if (rank < 0 || rank >= this.#size) return NONE;

    let at = SKIP_LIST_HEAD;
    let left = rank + 1;
    for (let level = this.#height - 1; level >= 0; level -= 1) {
      for (
        let next = this.#records.next(at, level);
        next !== NONE;
        next = this.#records.next(at, level)
      ) {
        const width = this.#records.width(at, level);
        if (width > left) break;
        left -= width;
        at = next;
      }
    }

    return at;
  }

  /**
   * Returns the position of `key` in the skip list, or 0 if the list does not have it. Stores the
   * search path in `#path`.
   */
  #locate(key: string): SkipListPosition {
    const records = this.#records;
    this.#pathIsEnd = false;
    let at = SKIP_LIST_HEAD;
    let rank = 0;
    let code = keyCodeAt(key, 0);

    // `bound` is the nearest position whose key is known not to be before `key`. It is not compared
    // again on the level below.
    let bound = NONE;
    let boundCode = 0;
    let found = NONE;
    for (let level = this.#height - 1; level >= 0; level -= 1) {
      for (let next = records.next(at, level); next !== bound; next = records.next(at, level)) {
        if (this.#onComparison !== null) this.#onComparison(this.keyAt(next), level);
        let nextCode = records.code(at, level);
        let isBefore = nextCode < code;
        if (nextCode === code) {
          const other = this.keyAt(next);
          const offset = firstDifference(other, key, offsetOfKeyCode(code));
          isBefore = isBeforeAt(other, key, offset);
          if (isBefore) code = keyCodeAt(key, offset);
          else if (offset === other.length) found = next;
          else nextCode = keyCodeAt(other, offset);
        }

        if (!isBefore) {
          bound = next;
          boundCode = nextCode;
          break;
        }
        rank += records.width(at, level);
        at = next;
      }

      this.#path[level] = at;
      this.#ranks[level] = rank;
      this.#codes[level] = code;
      this.#nextCodes[level] = boundCode;
    }

    return found;
  }

  /**
   * Turns the path to the end of the list into the path to `key`, which must sort after the last
   * key.
   */
  #extendPath(key: string): void {
    const last = this.keyAt(this.#last);
    const offset = firstDifference(last, key, 0);
    assert(isBeforeAt(last, key, offset), 'appended keys ascend');

    const code = keyCodeAt(key, offset);
    for (let level = 0; level < this.#height && (this.#codes[level] ?? 0) < code; level += 1) {
      this.#codes[level] = code;
    }
  }

  /**
   * Inserts `key` after the position to which `#path` leads. Returns its slot, whose payload is not
   * yet set.
   */
  #insert(key: string): number {
    const records = this.#records;
    const height = this.#drawHeight(key);
    const position = records.allocate(height);
    const rank = this.#ranks[0] ?? 0;

    for (let level = 0; level < height; level += 1) {
      const before = this.#path[level] ?? SKIP_LIST_HEAD;
      const stepped = rank - (this.#ranks[level] ?? 0) + 1;
      const width = records.width(before, level) - stepped + 1;
      records.setLink(
        position,
        level,
        records.next(before, level),
        width,
        this.#nextCodes[level] ?? 0,
      );
      records.setLink(before, level, position, stepped, this.#codes[level] ?? 0);
    }
    this.#changeWidthsAbove(height, 1);

    records.setPrevious(position, this.#path[0] ?? SKIP_LIST_HEAD);
    this.#setPrevious(this.next(position), position);

    this.#size += 1;
    this.#edits += 1;
    const slot = records.slot(position);
    this.#keys[slot] = key;
    return slot;
  }

  #unlink(position: SkipListPosition): void {
    const records = this.#records;
    const height = records.height(position);
    for (let level = 0; level < height; level += 1) {
      const before = this.#path[level] ?? SKIP_LIST_HEAD;
      const width = records.width(before, level) + records.width(position, level) - 1;
      const code = Math.max(records.code(before, level), records.code(position, level));
      records.setLink(before, level, records.next(position, level), width, code);
    }
    this.#changeWidthsAbove(height, -1);
    this.#setPrevious(this.next(position), this.previous(position));

    const slot = records.slot(position);
    this.#keys[slot] = '';
    this.#payloads.clear(slot);
    records.release(position);

    this.#size -= 1;
    this.#edits += 1;
    while (this.#height > 1 && records.next(SKIP_LIST_HEAD, this.#height - 1) === NONE) {
      this.#height -= 1;
    }
  }

  /**
   * Updates the links from level `height` up that pass over an inserted (`by` is 1) or deleted (-1)
   * key.
   */
  #changeWidthsAbove(height: number, by: number): void {
    for (let level = height; level < this.#height; level += 1) {
      this.#records.addWidth(this.#path[level] ?? SKIP_LIST_HEAD, level, by);
    }
  }

  #setPrevious(position: SkipListPosition, previous: SkipListPosition): void {
    if (position === NONE) this.#last = previous;
    else this.#records.setPrevious(position, previous);
  }

  /**
   * Draws the height of a new tower. One key in four reaches the next level: that takes fewer links
   * than one in two, and hardly more comparisons.
   */
  #drawHeight(key: string): number {
    // Two leading zero bits of a random number have a probability of one in four. Each pair of them
    // adds a level.
    const height = Math.min(
      MAX_SKIP_LIST_HEIGHT,
      1 + (Math.clz32(this.#random.integer(0, 0x1_0000_0000)) >>> 1),
    );

    for (; this.#height < height; this.#height += 1) {
      this.#path[this.#height] = SKIP_LIST_HEAD;
      this.#ranks[this.#height] = 0;
      this.#codes[this.#height] = keyCodeAt(key, 0);
      this.#records.setLink(SKIP_LIST_HEAD, this.#height, NONE, 0, 0);
    }

    return height;
  }
}
