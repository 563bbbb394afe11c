/** Iterates over the keys with a prefix at one revision, even if that revision is compacted. */
import { RpcError } from '../base/errors.ts';
import { LIMITS } from '../base/limits.ts';
import { smallestKeyAfter } from '../protocol/keys/key-order.ts';
import type { KeyValue, RangeQuery, RangeResult } from '../protocol/keys/key-value.ts';
import type { KvClient, ReadOptions } from './kv-client.ts';
import { readRangePages } from './range-pages.ts';

type Reader = Pick<KvClient, 'range'>;

/** What an iteration still had to read when its revision was compacted. */
interface Rest {
  readonly query: Partial<RangeQuery>;
  readonly revision: number;
  /** How many keys the query had at that revision. */
  readonly count: number;
  readonly compacted: RpcError;
}

/**
 * The writes of the caller's own loop may compact the revision. The iteration then continues in the
 * present, for as long as its unread keys are unchanged, and otherwise throws COMPACTED.
 */
export async function* readEntries(
  kv: Reader,
  prefix: string,
  options: ReadOptions,
): AsyncGenerator<KeyValue, void, undefined> {
  let page: RangeResult | undefined;
  try {
    for await (page of readRangePages(kv, { prefix }, options)) yield* page.kvs;
  } catch (error) {
    const last = page?.kvs.at(-1);
    const isCompacted = error instanceof RpcError && error.kind === 'COMPACTED';
    if (!isCompacted || page === undefined || last === undefined) throw error;

    const { revision = page.revision, ...present } = options;
    const query = { prefix, start: smallestKeyAfter(last.key) };
    const rest = { query, revision, count: page.count - page.kvs.length, compacted: error };
    yield* readRest(kv, rest, present);
  }
}

/**
 * Lists the unchanged keys first, so that it knows of each key whether it is the next one. A count
 * alone would show a gap only after later keys had been given to the caller.
 */
async function* readRest(
  kv: Reader,
  rest: Rest,
  options: ReadOptions,
): AsyncGenerator<KeyValue, void, undefined> {
  const unread: string[] = [];
  for await (const { key } of readUnchanged(kv, rest, { keysOnly: true }, options)) {
    unread.push(key);
  }

  const lastKey = unread.at(-1);
  if (lastKey === undefined || unread.length !== rest.count) throw rest.compacted;

  let next = 0;
  for await (const found of readUnchanged(kv, rest, { end: smallestKeyAfter(lastKey) }, options)) {
    if (found.key !== unread[next]) throw rest.compacted;
    next += 1;
    yield found;
  }

  if (next < unread.length) throw rest.compacted;
}

/** A key that has not been written since the revision has the same value in the present. */
async function* readUnchanged(
  kv: Reader,
  { query, revision, compacted }: Rest,
  more: Partial<RangeQuery>,
  options: ReadOptions,
): AsyncGenerator<KeyValue, void, undefined> {
  const pages = readRangePages(kv, { ...query, ...more }, options, LIMITS.rangeRows, false);
  for await (const page of pages) {
    // A stale read may come from a node that has not reached the revision.
    if (page.revision < revision) throw compacted;
    yield* page.kvs.filter(({ modRevision }) => modRevision <= revision);
  }
}
