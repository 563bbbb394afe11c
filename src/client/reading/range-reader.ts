/**
 * Reads a key range of any size in pages that all show one revision, so concurrent writes neither
 * hide nor duplicate a key. When one source loses the revision, the next continues at the same key:
 *
 * - the history, until writes push the revision out of it;
 * - a view, if the caller has asked for one and a node keeps it;
 * - the present, for as long as the unread keys have not changed.
 */
import { asRevision } from '../../base/brand.ts';
import { isCompacted, RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { smallestKeyAfter } from '../../protocol/keys/key-order.ts';
import type { KeyValue, RangeQuery, RangeResult } from '../../protocol/keys/key-value.ts';
import type { KvClient, ReadOptions } from '../kv-client.ts';
import { View } from './view.ts';

type Store = Pick<KvClient, 'range' | 'call'>;
type Query = Partial<RangeQuery>;
type Rows = Pick<RangeResult, 'kvs' | 'leaseAliases'>;

interface Progress {
  unread: Query;
  /** The number of keys that the caller has got. */
  read: number;
}

/** Each attempt of `retryReadWhenCompacted` starts at a newer revision. */
const MAX_ATTEMPTS = 4;

export interface PageOptions extends ReadOptions {
  /** The number of keys in the range at `revision`. With it, no page needs the history. */
  readonly count?: number;
  /** If false, each page has its own revision. Default: true, unless the read is stale. */
  readonly isPinned?: boolean;
  /**
   * A `lasting` view serves all pages. A `yielding` one is opened after the first page, is read
   * only when the history fails, and gives way to backups and to writes.
   */
  readonly view?: 'lasting' | 'yielding' | undefined;
}

export class RangeReader implements AsyncDisposable {
  readonly #kv: Store;
  readonly #query: Query;
  readonly #options: ReadOptions;
  readonly #isPinned: boolean;
  readonly #viewKind: PageOptions['view'];
  #view: View | null = null;
  #revision: number | undefined;
  #count: number | undefined;

  /** `query.limit` 0 or absent means no limit. */
  constructor(kv: Store, query: Query, pageOptions: PageOptions = {}) {
    const { count, isPinned, revision, view, ...options } = pageOptions;
    this.#kv = kv;
    this.#query = query;
    this.#options = options;
    this.#isPinned = revision !== undefined || (isPinned ?? options.consistency !== 'stale');
    this.#viewKind = view;
    this.#revision = revision;
    this.#count = count;
  }

  /** Call it before the first page, so that a lasting view has the revision from the start. */
  async open(): Promise<void> {
    if (this.#viewKind === 'lasting') await this.#openView();
  }

  /**
   * Each call reads the same keys from the start, and yields at least one page. `count` is that of
   * the whole range. Throws RpcError COMPACTED if no source has the revision.
   */
  async *pages(): AsyncGenerator<RangeResult> {
    if (!this.#isPinned) return yield* readPages(this.#kv, this.#query, () => this.#options);

    const limit = this.#query.limit || Number.POSITIVE_INFINITY;
    const progress: Progress = { unread: this.#query, read: 0 };
    for await (const rows of this.#readSources(progress)) {
      const kvs = rows.kvs.slice(0, limit - progress.read);
      const count = this.#count ?? 0;
      if (kvs.length === 0 && progress.read < count) continue;

      const isFirst = progress.read === 0;
      progress.read += kvs.length;
      progress.unread = skipRows(progress.unread, kvs);
      const isLast = progress.read >= Math.min(count, limit);
      if (isFirst && !isLast && this.#viewKind === 'yielding') await this.#openView();

      const revision = asRevision(this.#revision ?? 0);
      yield { ...rows, kvs, count, more: progress.read < count, revision };
      if (isLast) return;
    }

    throw new Error(`the store has listed only ${progress.read} of ${this.#count} keys`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#view?.close();
  }

  async #openView(): Promise<void> {
    const selection = { prefix: this.#query.prefix ?? '', revision: this.#revision };
    this.#view = await View.open(this.#kv, selection, this.#viewKind === 'yielding', this.#options);
    this.#revision ??= this.#view?.revision;
    this.#count ??= this.#view?.count;
  }

  async *#readSources(progress: Progress): AsyncGenerator<Rows> {
    const history = (): AsyncIterable<Rows> => this.#readHistory(progress.unread);
    const view = (): AsyncIterable<Rows> | undefined => this.#view?.read(progress.unread);
    const present = (): AsyncIterable<Rows> => this.#readPresent({ ...progress });
    const sources = this.#viewKind === 'lasting' ? [view, history] : [history, view];

    const failures: RpcError[] = [];
    for (const source of [...sources, present]) {
      try {
        const rows = source();
        if (rows !== undefined) return yield* rows;
      } catch (error) {
        // Without a count, the first page has failed, and the present cannot show what is missing.
        if (!isCompacted(error) || this.#count === undefined) throw error;
        failures.push(error);
      }
    }

    throw this.#changedTooFast(failures);
  }

  async *#readHistory(unread: Query): AsyncGenerator<Rows> {
    const atRevision = (): ReadOptions =>
      this.#revision === undefined ? this.#options : { ...this.#options, revision: this.#revision };
    for await (const page of readPages(this.#kv, unread, atRevision)) {
      this.#revision ??= page.revision;
      this.#count ??= page.count;
      yield page;
    }
  }

  /**
   * Throws COMPACTED if an unread key has changed. It lists the names first, because a count alone
   * would reveal a deleted key only after later keys had been given to the caller.
   */
  async *#readPresent({ read, unread }: Progress): AsyncGenerator<Rows> {
    const revision = this.#revision ?? 0;
    const names: string[] = [];
    for await (const { kvs } of this.#readSurvivors({ ...unread, keysOnly: true }, revision)) {
      for (const { key, modRevision } of kvs) {
        const isWanted = !unread.limit || names.length < unread.limit;
        if (isWanted && modRevision > revision) throw new RpcError('COMPACTED');
        names.push(key);
      }
    }
    if (read + names.length !== this.#count) throw new RpcError('COMPACTED');

    let next = 0;
    for await (const page of this.#readSurvivors(unread, revision)) {
      const changedAt = page.kvs.findIndex(
        ({ key, modRevision }, at) => key !== names[next + at] || modRevision > revision,
      );
      yield changedAt < 0 ? page : { ...page, kvs: page.kvs.slice(0, changedAt) };
      if (changedAt >= 0) break;
      next += page.kvs.length;
    }

    // The caller stops after its last key, so at least one is missing here.
    throw new RpcError('COMPACTED');
  }

  /** The present versions of the keys that have existed since `revision`. */
  async *#readSurvivors(query: Query, revision: number): AsyncGenerator<Rows> {
    for await (const page of readPages(this.#kv, { ...query, limit: 0 }, () => this.#options)) {
      // A stale read may come from a node that has not reached the revision.
      if (page.revision < revision) return;
      yield { ...page, kvs: page.kvs.filter(({ createRevision }) => createRevision <= revision) };
    }
  }

  #changedTooFast(failures: readonly RpcError[]): RpcError {
    const closed = failures.find(({ data }) => data.reason === 'view-closed');
    const compaction = failures.find(({ data }) => data.compactedBelow !== undefined);
    const cause = `revision ${this.#revision} is compacted${closed ? `, and ${closed.message}` : ''}`;
    return new RpcError('COMPACTED', {
      ...compaction?.data,
      reason: 'changed-while-read',
      detail: `the keys changed faster than they were read: ${cause}`,
    });
  }
}

/** Reads a range once and without a view. */
export function readRangePages(
  kv: Store,
  query: Query,
  options: Omit<PageOptions, 'view'> = {},
): AsyncGenerator<RangeResult> {
  return new RangeReader(kv, query, options).pages();
}

/** Counts several ranges at one revision, so that their readers can all show it. */
export async function pinRanges(
  kv: Store,
  ranges: readonly Query[],
  options: ReadOptions,
): Promise<readonly Pick<RangeResult, 'revision' | 'count'>[]> {
  const countKeys = (range: Query, at: ReadOptions = {}): Promise<RangeResult> =>
    kv.range({ ...range, countOnly: true }, { ...options, ...at });
  // Requests that arrive together are mostly answered at the same revision.
  const newest = await Promise.all(ranges.map((range) => countKeys(range)));
  const revision = asRevision(Math.min(...newest.map((each) => each.revision)));
  return Promise.all(
    ranges.map(async (range, at) => {
      const { count } =
        newest[at]?.revision === revision ? newest[at] : await countKeys(range, { revision });
      return { revision, count };
    }),
  );
}

/** Calls `read` again if it has lost its revision. */
export async function retryReadWhenCompacted<T>(read: (attempt: number) => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await read(attempt);
    } catch (error) {
      if (attempt === MAX_ATTEMPTS || !isCompacted(error)) throw error;
    }
  }
}

async function* readPages(
  kv: Store,
  query: Query,
  nextOptions: () => ReadOptions,
): AsyncGenerator<RangeResult> {
  for (let unread = query; ;) {
    const limit = Math.min(unread.limit || LIMITS.rangeRows, LIMITS.rangeRows);
    const page = await kv.range({ ...unread, limit }, nextOptions());
    yield page;
    if (!page.more || page.kvs.length === 0 || page.kvs.length === unread.limit) return;
    unread = skipRows(unread, page.kvs);
  }
}

/** The query for the keys after `kvs`. */
function skipRows(query: Query, kvs: readonly KeyValue[]): Query {
  const last = kvs.at(-1);
  if (last === undefined) return query;
  const bound = query.reverse === true ? { end: last.key } : { start: smallestKeyAfter(last.key) };
  return { ...query, ...bound, limit: query.limit ? query.limit - kvs.length : 0 };
}
