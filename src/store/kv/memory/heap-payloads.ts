/** Stores the payloads of a skip list. */
import { assert } from '../../../base/assert.ts';

/**
 * Stores the payloads of a skip list's keys by slot. Each key keeps its slot as long as it is in
 * the list.
 */
export interface SkipListPayloadStore<T extends object> {
  /** Returns the payload of the key in a slot, which must have one. */
  get(slot: number, key: string): T;
  clear(slot: number): void;
}

export class HeapPayloads<T extends object> implements SkipListPayloadStore<T> {
  readonly #objects: (T | null)[] = [];

  get(slot: number): T {
    const payload = this.#objects[slot] ?? null;
    assert(payload !== null, 'a slot holds a payload', () => ({ slot }));
    return payload;
  }

  set(slot: number, payload: T): void {
    this.#objects[slot] = payload;
  }

  clear(slot: number): void {
    this.#objects[slot] = null;
  }
}
