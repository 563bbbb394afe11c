/**
 * Reads all keys at one revision, for `backup` and `export`. A node keeps a view of the revision.
 * Without a view (etcd, a node that fails meanwhile), pages come from
 * the history, which heavy writes can outrun.
 */
import { asRevision, type NodeId, type Revision } from '../../base/brand.ts';
import { type ErrorKind, RpcError } from '../../base/errors.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { readRangePages, retryReadWhenCompacted } from '../../client/range-pages.ts';
import type { RpcMethodResult } from '../../protocol/calls/methods.ts';
import type { RangeResult } from '../../protocol/keys/key-value.ts';
import { closeView, readViewPage } from './revision-view.ts';

export const PAGE_DEADLINE_MS = 30_000;
/** The answers of etcd and of a node with too many views. */
const NO_VIEW: readonly ErrorKind[] = ['METHOD_NOT_FOUND', 'OVERLOADED'];

export interface Selection {
  readonly prefix: string | null;
  /** Null: the newest. */
  readonly revision: number | null;
  /** The node whose own data are read, without a quorum. */
  readonly from?: NodeId | null;
  readonly signal: AbortSignal;
}

/** Each call reads the same keys from the start. */
export type Pages = () => AsyncIterable<RangeResult>;

/**
 * Lets `write` copy the pages to `target`. If the revision is lost, a file starts again at a newer
 * one.
 */
export async function copyRevision<T>(
  kv: KvClient,
  selection: Selection,
  target: { readonly restart: (() => Promise<void>) | null },
  write: (pages: Pages) => Promise<T>,
): Promise<T> {
  const copy = async (attempt: number): Promise<T> => {
    if (attempt > 1) await target.restart?.();
    const reader = new RevisionReader(kv, selection);
    await reader.open();
    return write(() => reader.pages()).finally(() => reader.close());
  };
  return selection.revision === null && target.restart !== null
    ? retryReadWhenCompacted(copy)
    : copy(1);
}

/** Explains the COMPACTED of a copy of the newest revision; null for any other error. */
export function describeLostRevision(error: unknown): string | null {
  if (!(error instanceof RpcError) || error.kind !== 'COMPACTED') return null;
  return `no node kept its revision, and later writes have pushed it out of the history (${error.data.detail ?? error.message})`;
}

class RevisionReader {
  readonly #kv: KvClient;
  readonly #prefix: string | null;
  readonly #options: { readonly deadlineMs: number; readonly signal: AbortSignal };
  readonly #from: NodeId | null;
  #at: { readonly revision?: Revision };
  #view: RpcMethodResult<'view.open'> | null = null;

  constructor(kv: KvClient, { prefix, revision, from = null, signal }: Selection) {
    this.#from = from;
    this.#kv = kv;
    this.#prefix = prefix;
    this.#options = { deadlineMs: PAGE_DEADLINE_MS, signal };
    this.#at = revision === null ? {} : { revision: asRevision(revision) };
  }

  async open(): Promise<void> {
    try {
      const selection = { prefix: this.#prefix ?? '', ...this.#at };
      this.#view = await (this.#from === null
        ? this.#kv.call('view.open', selection, this.#options)
        : this.#kv.call('view.openStale', selection, {
            ...this.#options,
            node: this.#from,
            retry: false,
          }));
      this.#at = { revision: this.#view.revision };
    } catch (error) {
      if (!(error instanceof RpcError) || !NO_VIEW.includes(error.kind)) throw error;
    }
  }

  async *pages(): AsyncGenerator<RangeResult> {
    let start = '';
    while (this.#view !== null) {
      const { count, revision } = this.#view;
      const page = await readViewPage(this.#kv, this.#view, start, this.#options).catch(() => null);
      if (page === null) break;
      const more = page.next !== null;
      if (page.kvs.length > 0 || !more) yield { kvs: page.kvs, count, more, revision };
      if (page.next === null) return;
      start = page.next;
    }

    const source =
      this.#from === null
        ? {}
        : ({ node: this.#from, consistency: 'stale', diverged: true } as const);

    const options = { ...this.#options, ...this.#at, ...source };
    for await (const page of readRangePages(this.#kv, { prefix: this.#prefix, start }, options)) {
      this.#at = { revision: page.revision };
      yield page;
    }
  }

  async close(): Promise<void> {
    if (this.#view !== null) await closeView(this.#kv, this.#view);
  }
}
