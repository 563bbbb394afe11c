/** Copies all keys of one revision to a file or a stream, for `backup` and `export`. */
import type { NodeId } from '../../base/brand.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { RangeReader, retryReadWhenCompacted } from '../../client/reading/range-reader.ts';
import type { RangeResult } from '../../protocol/keys/key-value.ts';

export const PAGE_DEADLINE_MS = 30_000;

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

/** If the revision is lost, a file starts again at a newer one. */
export function copyRevision<T>(
  kv: KvClient,
  { prefix, revision, from = null, signal }: Selection,
  target: { readonly restart: (() => Promise<void>) | null },
  write: (pages: Pages) => Promise<T>,
): Promise<T> {
  const copy = async (attempt: number): Promise<T> => {
    if (attempt > 1) await target.restart?.();
    await using reader = new RangeReader(
      kv,
      { prefix },
      {
        view: 'lasting',
        isPinned: true,
        deadlineMs: PAGE_DEADLINE_MS,
        signal,
        ...(revision !== null && { revision }),
        ...(from !== null && { node: from, consistency: 'stale', diverged: true }),
      },
    );
    await reader.open();
    return await write(() => reader.pages());
  };
  return revision === null && target.restart !== null ? retryReadWhenCompacted(copy) : copy(1);
}
