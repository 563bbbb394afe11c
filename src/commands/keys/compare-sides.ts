/** Walks two keys or folders side by side. It holds one page of each, whatever their size. */

import { defined } from '../../base/defined.ts';
import type { CallOptions, KvClient } from '../../client/kv-client.ts';
import { readRangePages } from '../../client/reading/range-reader.ts';
import { compareKeys } from '../../protocol/keys/key-order.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import { type KeySelection, rangeOf } from './change/selection.ts';

export interface Side extends KeySelection {
  /** The cluster that has its keys. */
  readonly kv: KvClient;
  readonly revision: number;
  /** The number of its keys, if that is known. Then its revision need not be in the history. */
  readonly count?: number;
}

export interface KeyPair {
  /** The part of the key after the name of its side. */
  readonly name: string;
  readonly before: KeyValue | null;
  readonly after: KeyValue | null;
}

/** Calls `visit` for each name that either side has, in the order of keys. */
export async function visitPairs(
  [oldSide, newSide]: readonly [Side, Side],
  options: CallOptions,
  visit: (pair: KeyPair) => void,
): Promise<void> {
  const old = new Cursor(oldSide, options);
  const next = new Cursor(newSide, options);
  for (;;) {
    if (old.needsPage || next.needsPage) await Promise.all([old.fill(), next.fill()]);
    const name = firstOf(old.name, next.name);
    if (name === null) return;
    visit({ name, before: old.take(name), after: next.take(name) });
  }
}

function firstOf(one: string | null, other: string | null): string | null {
  if (one === null || other === null || one === other) return one ?? other;
  return compareKeys(one, other) < 0 ? one : other;
}

class Cursor {
  readonly #pages: ReturnType<typeof readRangePages>;
  readonly #prefixUnits: number;
  #kvs: readonly KeyValue[] = [];
  #at = 0;
  #hasMore: boolean;

  constructor(side: Side, options: CallOptions) {
    const { count, kv, revision } = side;
    this.#pages = readRangePages(kv, rangeOf(side), {
      ...options,
      revision,
      ...defined({ count }),
    });
    this.#prefixUnits = side.name.length;
    // A store is empty at revision 0, but etcd would answer with its newest keys.
    this.#hasMore = revision > 0 && count !== 0;
  }

  get needsPage(): boolean {
    return this.#hasMore && this.#at === this.#kvs.length;
  }

  /** Null after the last key. */
  get name(): string | null {
    return this.#kvs[this.#at]?.key.slice(this.#prefixUnits) ?? null;
  }

  async fill(): Promise<void> {
    if (!this.needsPage) return;
    const page = await this.#pages.next();
    this.#kvs = page.done ? [] : page.value.kvs;
    this.#hasMore = !page.done && page.value.more;
    this.#at = 0;
  }

  /** Moves on if the next key has this name. */
  take(name: string): KeyValue | null {
    if (this.name !== name) return null;
    this.#at += 1;
    return this.#kvs[this.#at - 1] ?? null;
  }
}
