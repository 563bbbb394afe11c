import type { NodeId } from '../../base/brand.ts';
import type { KeyValue } from '../../store/kv/commands.ts';

export interface RecentKeysPage {
  readonly revision: number | null;
  /** Newest first. */
  readonly rows: readonly KeyValue[];
  /** The newest changes are compacted, so the rows are chosen from the first keys of the store. */
  readonly isSample: boolean;
  readonly problem: string | null;
  /** Minimum time until the next load. */
  readonly pauseMs: number;
}

export interface RecentKeys extends RecentKeysPage {
  readonly loading: number | null;
  readonly loadedAt: number | null;
}

export interface RecentKeysRequest {
  readonly node: NodeId;
  readonly revision: number;
  /** Number of keys in the store; null if unknown. */
  readonly keys: number | null;
  readonly isPast: boolean;
  readonly known: { readonly revision: number; readonly rows: readonly KeyValue[] } | null;
}

export const NO_RECENT_KEYS: RecentKeys = {
  revision: null,
  rows: [],
  isSample: false,
  problem: null,
  pauseMs: 0,
  loading: null,
  loadedAt: null,
};
