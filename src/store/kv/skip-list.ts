/**
 * An ordered map from keys to payloads: Pugh's skip list (CACM 33(6), 1990). Each link has a width, the number of keys that it
 * advances (Pugh's "cookbook", 1990). So counting a range and finding the n-th key take O(log n) steps, like a search.
 */
import { assert } from '../../base/assert.ts';
import type { RandomSource } from '../../base/random.ts';
import { canCompareAsUtf16, compareKeys } from './key-order.ts';
import { HeapPayloads, type SkipListPayloadStore } from './memory/heap-payloads.ts';
import { MAX_SKIP_LIST_HEIGHT, SKIP_LIST_HEAD, type SkipListPosition, SkipListRecords } from './memory/skip-list-records.ts';

/** Called with each key that a search compares, and the level of the comparison. The interactive lessons use it. */
export type SkipListComparisonListener = (key: string, level: number) => void;

export type ReadonlySkipList<T extends object> = Omit<SkipList<T>, 'set' | 'update' | 'append' | 'appendSlot' | 'delete'>;

const NONE: SkipListPosition = 0;

export class SkipList<T extends object> {
  readonly #random: RandomSource;
  readonly #onComparison: SkipListComparisonListener | null;
  readonly #records = new SkipListRecords();
  /** Keys of the skip list by slot; '' in a free slot. */
  readonly #keys: string[] = [];
  readonly #payloads: SkipListPayloadStore<T>;
  #height = 1;
  #size = 0;
  #last: SkipListPosition = NONE;
  #edits = 0;
  #touched: SkipListPosition = NONE;
  /** Whether any key so far sorts differently by UTF-16 units than by UTF-8 bytes. If not, the faster `<` is used. */
  #needsByteOrder = false;
  /** The last search's last position before the key, at each level. `#ranks` has the number of keys up to it. */
  readonly #path = new Int32Array(MAX_SKIP_LIST_HEIGHT);
  readonly #ranks = new Int32Array(MAX_SKIP_LIST_HEIGHT);
  /** Whether `#path` leads to the end of the skip list, so that the next append needs no search. */
  #pathIsEnd = false;

  /** `random` decides how many levels each key has: the same seed and operations build the same list. */
  constructor(
    random: RandomSource,
    onComparison: SkipListComparisonListener | null = null,
    payloads: SkipListPayloadStore<T> = new HeapPayloads<T>(),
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

  /** Counts the insertions of new keys and the deletions. Positions in the skip list are valid until this number changes. */
  get edits(): number {
    return this.#edits;
  }

  /** Position in the skip list of the key that was set, updated or appended last. */
  get touched(): SkipListPosition {
    return this.#touched;
  }

  find(key: string): T | null {
    const position = this.seek(key);
    return position !== NONE && this.keyAt(position) === key ? this.payloadAt(position) : null;
  }

  /** Maps `key` to `payload` in the skip list. Returns the key's former payload, or null. */
  set(key: string, payload: T): T | null {
    return this.update(key, () => payload);
  }

  /** Replaces a payload in a single search, and returns the former one. `make` must not change the list. */
  update(key: string, make: (before: T | null) => T): T | null {
    const found = this.#locate(key);
    if (found === NONE) {
      const payload = make(null);
      this.#payloads.set(this.#insert(key), payload);
      return null;
    }
    this.#touched = found;
    const before = this.payloadAt(found);
    this.#payloads.set(this.slotAt(found), make(before));
    return before;
  }

  /** Adds a key that sorts after all others in the skip list. Several appends in a row need only one search. */
  append(key: string, payload: T): void {
    this.#payloads.set(this.appendSlot(key), payload);
  }

  /** Adds a key like `append`, but the caller must set the payload of the returned slot immediately. */
  appendSlot(key: string): number {
    if (!this.#pathIsEnd) this.#locateEnd();
    assert(this.#last === NONE || compareKeys(this.keyAt(this.#last), key) < 0, 'appended keys ascend');
    const slot = this.#insert(key);
    for (let level = this.heightAt(this.#last) - 1; level >= 0; level -= 1) {
      this.#path[level] = this.#last;
      this.#ranks[level] = this.#size;
    }
    return slot;
  }

  /** Deletes a key from the skip list. Returns its payload, or null if the key was absent. */
  delete(key: string): T | null {
    // After a deletion `#path` leads to the next key, so the keys of a range need one search.
    const next = this.next(this.#path[0] ?? SKIP_LIST_HEAD);
    const position = next !== NONE && this.keyAt(next) === key ? next : this.#locate(key);
    if (position === NONE) return null;
    const payload = this.payloadAt(position);
    this.#unlink(position);
    return payload;
  }

  /** Returns the position of the first key in the skip list that is not before `key`; 0 if there is none. */
  seek(key: string): SkipListPosition {
    return this.next(this.seekBefore(key));
  }

  /** Returns the position of the last key in the skip list that is strictly before `key`; the head if there is none. */
  seekBefore(key: string): SkipListPosition {
    const inUtf16 = this.#comparesAsUtf16(key);
    let at = SKIP_LIST_HEAD;
    // Key that the search has found not to be before `key` on one level. It is not compared again on the level below.
    let known = NONE;
    for (let level = this.#height - 1; level >= 0; level -= 1) {
      let next = this.#records.next(at, level);
      while (next !== known && this.#isBefore(next, key, inUtf16, level)) {
        at = next;
        next = this.#records.next(at, level);
      }
      known = next;
    }
    return at;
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
    const inUtf16 = this.#comparesAsUtf16(key);
    let at = SKIP_LIST_HEAD;
    let rank = 0;
    let known = NONE;
    for (let level = this.#height - 1; level >= 0; level -= 1) {
      let next = this.#records.next(at, level);
      while (next !== known && this.#isBefore(next, key, inUtf16, level)) {
        rank += this.#records.width(at, level);
        at = next;
        next = this.#records.next(at, level);
      }
      known = next;
    }
    return rank;
  }

  /** Returns the position in the skip list of the key with `rank` keys before it; 0 if there is no such key. */
  placeOf(rank: number): SkipListPosition {
    if (rank < 0 || rank >= this.#size) return NONE;
    let at = SKIP_LIST_HEAD;
    let left = rank + 1;
    for (let level = this.#height - 1; level >= 0; level -= 1) {
      for (let next = this.#records.next(at, level); next !== NONE; next = this.#records.next(at, level)) {
        const width = this.#records.width(at, level);
        if (width > left) break;
        left -= width;
        at = next;
      }
    }
    return at;
  }

  #comparesAsUtf16(key: string): boolean {
    return !this.#needsByteOrder || canCompareAsUtf16(key);
  }

  /** Whether the key at position `place` sorts before `key`; false if `place` is 0, the end of a level. */
  #isBefore(position: SkipListPosition, key: string, inUtf16: boolean, level: number): boolean {
    if (position === NONE) return false;
    const other = this.keyAt(position);
    if (this.#onComparison !== null) this.#onComparison(other, level);
    return inUtf16 ? other < key : compareKeys(other, key) < 0;
  }

  /** Returns the position of `key` in the skip list, or 0 if the list does not have it. Stores the search path in `#path`. */
  #locate(key: string): SkipListPosition {
    this.#pathIsEnd = false;
    const inUtf16 = this.#comparesAsUtf16(key);
    let at = SKIP_LIST_HEAD;
    let rank = 0;
    let known = NONE;
    for (let level = this.#height - 1; level >= 0; level -= 1) {
      let next = this.#records.next(at, level);
      while (next !== known && this.#isBefore(next, key, inUtf16, level)) {
        rank += this.#records.width(at, level);
        at = next;
        next = this.#records.next(at, level);
      }
      known = next;
      this.#path[level] = at;
      this.#ranks[level] = rank;
    }
    return known !== NONE && this.keyAt(known) === key ? known : NONE;
  }

  #locateEnd(): void {
    let at = SKIP_LIST_HEAD;
    let rank = 0;
    for (let level = this.#height - 1; level >= 0; level -= 1) {
      for (let next = this.#records.next(at, level); next !== NONE; next = this.#records.next(at, level)) {
        rank += this.#records.width(at, level);
        at = next;
      }
      this.#path[level] = at;
      this.#ranks[level] = rank;
    }
    this.#pathIsEnd = true;
  }

  /** Inserts `key` after the position to which `#path` leads. Returns its slot, whose payload is not yet set. */
  #insert(key: string): number {
    const records = this.#records;
    const height = this.#drawHeight();
    const position = records.allocate(height);
    const rank = this.#ranks[0] ?? 0;
    for (let level = 0; level < height; level += 1) {
      const before = this.#path[level] ?? SKIP_LIST_HEAD;
      const stepped = rank - (this.#ranks[level] ?? 0) + 1;
      records.setLink(position, level, records.next(before, level), records.width(before, level) - stepped + 1);
      records.setLink(before, level, position, stepped);
    }
    this.#changeWidthsAbove(height, 1);
    records.setPrevious(position, this.#path[0] ?? SKIP_LIST_HEAD);
    this.#setPrevious(this.next(position), position);
    this.#size += 1;
    this.#edits += 1;
    if (!this.#needsByteOrder && !canCompareAsUtf16(key)) this.#needsByteOrder = true;
    this.#touched = position;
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
      records.setLink(before, level, records.next(position, level), width);
    }
    this.#changeWidthsAbove(height, -1);
    this.#setPrevious(this.next(position), this.previous(position));
    const slot = records.slot(position);
    this.#keys[slot] = '';
    this.#payloads.clear(slot);
    records.release(position);
    this.#size -= 1;
    this.#edits += 1;
    while (this.#height > 1 && records.next(SKIP_LIST_HEAD, this.#height - 1) === NONE) this.#height -= 1;
  }

  /** Updates the links from level `height` up that pass over an inserted (`by` is 1) or deleted (-1) key. */
  #changeWidthsAbove(height: number, by: number): void {
    for (let level = height; level < this.#height; level += 1) {
      const at = this.#path[level] ?? SKIP_LIST_HEAD;
      this.#records.setLink(at, level, this.#records.next(at, level), this.#records.width(at, level) + by);
    }
  }

  #setPrevious(position: SkipListPosition, previous: SkipListPosition): void {
    if (position === NONE) this.#last = previous;
    else this.#records.setPrevious(position, previous);
  }

  /** One key in four reaches the next level: that takes fewer links than one in two, and hardly more comparisons. */
  #drawHeight(): number {
    // Two leading zero bits of a random number have a probability of one in four. Each pair of them adds a level.
    const height = Math.min(MAX_SKIP_LIST_HEIGHT, 1 + (Math.clz32(this.#random.integer(0, 0x1_0000_0000)) >>> 1));
    for (; this.#height < height; this.#height += 1) {
      this.#path[this.#height] = SKIP_LIST_HEAD;
      this.#ranks[this.#height] = 0;
      this.#records.setLink(SKIP_LIST_HEAD, this.#height, NONE, 0);
    }
    return height;
  }
}
