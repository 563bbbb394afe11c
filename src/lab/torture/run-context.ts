/** What a torture run needs: a cluster, clients for the load, options, and callbacks. */
import type { RecordedOperation } from '../../check/history.ts';
import type { ClusterClient } from '../../client/client.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type { ClusterDriver } from '../../ops/cluster/driver.ts';
import type { TortureProgress } from './progress.ts';
import type { TortureOptions } from './result.ts';

export interface TortureRunContext {
  readonly driver: ClusterDriver;
  readonly clients: readonly KvClient[];
  readonly connect: () => ClusterClient;
  readonly options: TortureOptions;
  readonly onOperation: (operation: RecordedOperation) => void;
  readonly onProgress: (progress: TortureProgress) => void;
  readonly signal: AbortSignal;
}
