/**
 * A hash table from keys to their positions in the skip list. A search in a list of a million keys
 * takes dozens of memory accesses, a lookup in this table about four. Entries may be missing or
 * outdated, so each result is compared with the key at that position. A table that is too small is
 * replaced by a larger one step by step, a few entries with each new key, so that no write waits
 * for all of them.
 */
import type { SkipListPosition } from './memory/skip-list-records.ts';

/**
 * Entries that a lookup checks: two cache lines. With eight, one key in thirty would find no free
 * entry.
 */
const MAX_PROBES = 16;
const FIRST_ENTRIES = 64;
/**
 * Number of UTF-16 units at the end of a key that the cache of key positions hashes; the units
 * before them are ignored.
 */
const HASHED_UNITS = 64;
/**
 * Entries that each insertion moves to the larger table. The old table is empty long before that
 * one is full.
 */
const MOVES_PER_INSERT = 4;
/** Number of key positions that `gather` collects before it stores them in the cache's table. */
const BATCH_SIZE = 256;
const NOWHERE: SkipListPosition = 0;

export class PositionCache {
  readonly #keyAt: (position: SkipListPosition) => string;
  #table = new Int32Array(2 * FIRST_ENTRIES);
  #former: Int32Array | null = null;
  #moved = 0;
  #gathered: Int32Array | null = null;
  #gatheredEnd = 0;

  /**
   * `keyAt` must accept any position that was passed to `add`, even if the key was deleted since.
   */
  constructor(keyAt: (position: SkipListPosition) => string) {
    this.#keyAt = keyAt;
  }

  get bytes(): number {
    return this.#table.byteLength + (this.#former?.byteLength ?? 0);
  }

  /** Returns the key's position in the skip list, or 0 if the cache does not have it. */
  find(key: string): SkipListPosition {
    const hash = hashOf(key);
    const found = this.#findIn(this.#table, hash, key);
    return found === NOWHERE && this.#former !== null
      ? this.#findIn(this.#former, hash, key)
      : found;
  }

  /**
   * Adds a key's position to the cache. `size` is the number of keys in the store; the cache's
   * table grows with it.
   */
  add(key: string, position: SkipListPosition, size: number): void {
    this.#put(hashOf(key), position, size);
  }

  /**
   * Like `add`, but the key is found only after `settle`. A batch is faster: the processor loads
   * memory in parallel.
   */
  gather(key: string, position: SkipListPosition, size: number): void {
    this.#gathered ??= new Int32Array(2 * BATCH_SIZE);
    this.#gathered[this.#gatheredEnd] = hashOf(key);
    this.#gathered[this.#gatheredEnd + 1] = position;
    this.#gatheredEnd += 2;
    if (this.#gatheredEnd === this.#gathered.length) this.#settle(this.#gathered, size);
  }

  settle(size: number): void {
    if (this.#gathered !== null) this.#settle(this.#gathered, size);
    this.#gathered = null;
  }

  #settle(gathered: Int32Array, size: number): void {
    for (let at = 0; at < this.#gatheredEnd; at += 2) {
      this.#put(gathered[at] ?? 0, gathered[at + 1] ?? NOWHERE, size);
    }
    this.#gatheredEnd = 0;
  }

  #put(hash: number, position: SkipListPosition, size: number): void {
    if (size > this.#table.length / 3) {
      this.#former = this.#table;
      this.#moved = 0;
      this.#table = new Int32Array(2 * this.#table.length);
    }
    if (this.#former !== null) this.#move(this.#former);
    const table = this.#table;
    let at = freeFor(table, hash);
    if (at < 0) at = (2 * hash) & (table.length - 1);
    table[at] = hash;
    table[at + 1] = position;
  }

  #findIn(table: Int32Array, hash: number, key: string): SkipListPosition {
    const mask = table.length - 1;
    for (let i = 0; i < MAX_PROBES; i += 1) {
      const at = (2 * (hash + i)) & mask;
      if (table[at] !== hash) continue;
      const position = table[at + 1] ?? NOWHERE;
      if (position !== NOWHERE && this.#keyAt(position) === key) return position;
    }
    return NOWHERE;
  }

  #move(former: Int32Array): void {
    const end = Math.min(former.length, this.#moved + 2 * MOVES_PER_INSERT);
    for (; this.#moved < end; this.#moved += 2) {
      const hash = former[this.#moved] ?? 0;
      const position = former[this.#moved + 1] ?? NOWHERE;
      if (position === NOWHERE) continue;
      const at = freeFor(this.#table, hash);
      // A key's position in the old table is dropped if the larger table has no free entry for it,
      // or already has a newer one with the same hash.
      if (at < 0 || this.#table[at + 1] !== NOWHERE) continue;
      this.#table[at] = hash;
      this.#table[at + 1] = position;
    }

    if (end === former.length) this.#former = null;
  }
}

/**
 * The index of the entry with this hash, or else of a free one; -1 if all probed entries are taken.
 */
function freeFor(table: Int32Array, hash: number): number {
  const mask = table.length - 1;
  for (let i = 0; i < MAX_PROBES; i += 1) {
    const at = (2 * (hash + i)) & mask;
    if (table[at + 1] === NOWHERE || table[at] === hash) return at;
  }
  return -1;
}

/**
 * Computes the FNV-1a hash of the key's last UTF-16 units and its length, with the high bits mixed
 * into the low ones.
 */
function hashOf(key: string): number {
  const { length } = key;
  let hash = 0x811c9dc5 ^ length;
  const from = Math.max(0, length - HASHED_UNITS);
  for (let i = from; i < length; i += 1) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193);
  return hash ^ (hash >>> 15);
}
