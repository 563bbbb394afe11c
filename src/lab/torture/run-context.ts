import type { RecordedOperation } from '../../check/history.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import type { TortureProgress } from './progress.ts';
import type { TortureOptions } from './result.ts';

/** What a torture run needs: a cluster, clients for the load, options, and callbacks. */
export interface TortureRunContext {
  readonly driver: ClusterDriver;
  readonly clients: readonly KvClient[];
  /** Creates the long-lived clients. Null on etcd, since they rely on sessions. */
  readonly connect: (() => ClusterClient) | null;
  readonly options: TortureOptions;
  readonly onOperation: (operation: RecordedOperation) => void;
  readonly onProgress: (progress: TortureProgress) => void;
  readonly signal: AbortSignal;
}

/** The time that a healed cluster has to serve at the required rate, and to pass each check. */
export const RECOVERY_MS = 10_000;
/** The time that all nodes have to catch up. */
export const CONVERGENCE_MS = 20_000;
/** How long a refresh of the status waits for the nodes. */
export const REFRESH_MS = 1_000;
