/**
 * Reads the pages of a listing at one revision, however slowly its output is taken.
 *
 * The pages are ordinary ranges, which can be reversed, leave out values and come from any node.
 * Before a listing writes its first page, it also opens a view of the revision, as `export` does.
 * If writes push the revision out of the history, the remaining pages come from that view.
 */
import { asRevision } from '../../base/brand.ts';
import { defined } from '../../base/defined.ts';
import { RpcError } from '../../base/errors.ts';
import type { CallOptions, KvClient, ReadOptions } from '../../client/kv-client.ts';
import { readRangePages, retryReadWhenCompacted, toKeyBounds } from '../../client/range-pages.ts';
import { describeLostRevision } from '../../cluster/keys/revision-reader.ts';
import {
  closeView,
  readViewPage,
  type View,
  type ViewPage,
} from '../../cluster/keys/revision-view.ts';
import { compareKeys, smallestKeyAfter } from '../../protocol/keys/key-order.ts';
import { isInRange, type KeyRangeBounds } from '../../protocol/keys/key-range.ts';
import type { KeyValue, RangeQuery, RangeResult } from '../../protocol/keys/key-value.ts';
import type { Listing } from '../listing.ts';
import { isCompacted } from './change/selection.ts';

export interface ListedRange {
  readonly kv: KvClient;
  readonly query: Partial<RangeQuery>;
  readonly options: ReadOptions;
  /** As in `readRangePages`. */
  readonly isPinned?: boolean;
}

type RangeSummary = Omit<RangeResult, 'kvs'>;
export type KeyPages = AsyncIterable<readonly KeyValue[]>;

/**
 * Fills `listing` with the rows that `toRows` makes of the keys. Resolves with the revision and the
 * number of keys in the range. If the revision is lost before any row is written, the listing
 * starts again.
 */
export function listRange<Row>(
  listing: Listing<Row>,
  range: ListedRange,
  toRows: (pages: KeyPages) => AsyncIterable<readonly Row[]>,
): Promise<RangeSummary> {
  return retryReadWhenCompacted(async () => {
    const reader = new RangeReader(range, listing.isStreamed);
    try {
      await listing.read(toRows(reader.pages()));
      return reader.summary;
    } catch (error) {
      const lost = listing.hasWritten ? describeLostRevision(error) : null;
      if (lost === null) throw error;
      throw new Error(`the output is incomplete: ${lost}; write it to a file first`);
    }
  });
}

class RangeReader {
  summary: RangeSummary = { count: 0, more: false, revision: asRevision(0) };
  readonly #range: ListedRange;
  readonly #needsView: boolean;
  /** The part of the range that has not been read. */
  #unread: KeyRangeBounds;
  #keysRead = 0;

  constructor(range: ListedRange, isStreamed: boolean) {
    this.#range = range;
    // A stale read must not wait for the leader.
    this.#needsView = isStreamed && range.options.consistency !== 'stale';
    this.#unread = toKeyBounds(range.query);
  }

  get #keysLeft(): number {
    return (this.#range.query.limit || Number.POSITIVE_INFINITY) - this.#keysRead;
  }

  async *pages(): KeyPages {
    const { kv, query, options, isPinned } = this.#range;
    let view: View | null = null;
    try {
      for await (const page of readRangePages(kv, query, options, undefined, isPinned)) {
        const { kvs, count, more, revision } = page;
        const isFirst = this.#keysRead === 0;
        this.summary = { count: isFirst ? count : this.summary.count, more, revision };
        this.#advance(kvs);
        if (isFirst && more && this.#keysLeft > 0 && this.#needsView) view = await this.#openView();
        yield kvs;
      }
    } catch (error) {
      if (view === null || !isCompacted(error)) throw error;
      yield* this.#pagesOfView(view, error);
    } finally {
      if (view !== null) await closeView(kv, view);
    }
  }

  #advance(kvs: readonly KeyValue[]): void {
    const last = kvs.at(-1);
    if (last === undefined) return;
    this.#keysRead += kvs.length;
    this.#unread =
      this.#range.query.reverse === true
        ? { ...this.#unread, end: last.key }
        : { ...this.#unread, start: smallestKeyAfter(last.key) };
  }

  /**
   * Null if there is none to be had, as on etcd. The history then has to suffice. The view yields,
   * so that listings which wait in a pager delay neither a backup nor a further listing.
   */
  async #openView(yields = true): Promise<View | null> {
    const { kv, query, options } = this.#range;
    const selection = { prefix: query.prefix ?? '', revision: this.summary.revision };
    try {
      return await kv.call(
        'view.open',
        yields ? { ...selection, yields } : selection,
        toCallOptions(options),
      );
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      // Nodes of 0.14.0 do not know that parameter.
      return yields && error.kind === 'INVALID_PARAMS' ? this.#openView(false) : null;
    }
  }

  /** If the view has ended, as it does with its node, the cause of the failure is `compaction`. */
  async *#pagesOfView(view: View, compaction: unknown): KeyPages {
    const { kv, query, options } = this.#range;
    const read = query.reverse === true ? readViewBackwards : readViewForwards;
    try {
      for await (const page of read(kv, view, this.#unread, toCallOptions(options))) {
        const kvs = page.slice(0, this.#keysLeft);
        this.#advance(kvs);
        this.summary = { ...this.summary, more: this.#keysRead < this.summary.count };
        yield query.keysOnly === true ? kvs.map((each) => ({ ...each, value: '' })) : kvs;
        if (this.#keysLeft === 0) return;
      }
    } catch (error) {
      throw error instanceof RpcError && !options.signal?.aborted ? compaction : error;
    }
  }
}

const toCallOptions = ({ signal, deadlineMs }: ReadOptions): CallOptions =>
  defined({ signal, deadlineMs });

async function* readViewForwards(
  kv: KvClient,
  view: View,
  bounds: KeyRangeBounds,
  options: CallOptions,
): KeyPages {
  let start: string | null = bounds.start;
  while (start !== null && (bounds.end === null || compareKeys(start, bounds.end) < 0)) {
    const page: ViewPage = await readViewPage(kv, view, start, options);
    yield page.kvs.filter(({ key }) => isInRange(key, bounds));
    start = page.next;
  }
}

/** A view is read only forwards, so a first pass notes where its pages begin. */
async function* readViewBackwards(
  kv: KvClient,
  view: View,
  bounds: KeyRangeBounds,
  options: CallOptions,
): KeyPages {
  const starts: string[] = [];
  for await (const [first] of readViewForwards(kv, view, bounds, options)) {
    if (first !== undefined) starts.push(first.key);
  }

  let { end } = bounds;
  for (const start of starts.toReversed()) {
    const pages = await Array.fromAsync(readViewForwards(kv, view, { start, end }, options));
    yield pages.flat().reverse();
    end = start;
  }
}
