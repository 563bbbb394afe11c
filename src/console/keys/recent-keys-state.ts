import type { NodeId } from '../../base/brand.ts';
import type { KeyValue } from '../../store/kv/commands.ts';

/** The node whose keys the overview shows, as its status describes it. */
export interface KeySource {
  readonly node: NodeId;
  /** Null if the node must be asked: a polled status has an old revision. */
  readonly revision: number | null;
  /** Changes when keys may have changed. */
  readonly progress: number;
  /** Number of keys in the store; null if unknown. */
  readonly keys: number | null;
}

export interface RecentKeysPage {
  readonly revision: number | null;
  /** Newest first. */
  readonly rows: readonly KeyValue[];
  /** Number of keys in the store, if the load has counted them. */
  readonly count: number | null;
  /** The newest changes are compacted, so the rows are chosen from the first keys of the store. */
  readonly isSample: boolean;
  readonly problem: string | null;
  /** Minimum time until the next load. */
  readonly pauseMs: number;
}

export interface RecentKeys extends RecentKeysPage {
  /** Of the latest request. */
  readonly source: KeySource | null;
  readonly loading: number | null;
  readonly loadedAt: number | null;
}

export interface RecentKeysRequest extends Omit<KeySource, 'progress'> {
  readonly isPast: boolean;
  readonly known: { readonly revision: number; readonly rows: readonly KeyValue[] } | null;
}

export const NO_RECENT_KEYS: RecentKeys = {
  revision: null,
  rows: [],
  count: null,
  isSample: false,
  problem: null,
  pauseMs: 0,
  source: null,
  loading: null,
  loadedAt: null,
};
