/** How a torture run differs between this store and etcd. */
import type { TortureOptions } from './result.ts';

interface TortureEngine {
  readonly nodesNoun: string;
  /** Faults last this much longer, so that the nodes have time to notice a lost leader. */
  readonly extraHoldMs: number;
  /** The checks of leases and of the diagnosis assume this store's timeouts. */
  readonly hasStoreTimeouts: boolean;
  readonly reportsInvariants: boolean;
  readonly unmeasuredRows: readonly string[];
}

const STORE: TortureEngine = {
  nodesNoun: 'nodes',
  extraHoldMs: 0,
  hasStoreTimeouts: true,
  reportsInvariants: true,
  unmeasuredRows: [],
};

const ETCD: TortureEngine = {
  nodesNoun: 'members of etcd',
  extraHoldMs: 2_000,
  hasStoreTimeouts: false,
  reportsInvariants: false,
  unmeasuredRows: ['longest stall', 'snapshots', 'live invariants', 'watches and locks'],
};

export function tortureEngineOf({ engine }: Pick<TortureOptions, 'engine'>): TortureEngine {
  return engine === 'etcd' ? ETCD : STORE;
}
