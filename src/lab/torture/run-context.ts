/** What a torture run needs: a cluster, clients for the load, options, and callbacks. */
import type { RecordedOperation } from '../../check/history.ts';
import type { ClusterClient } from '../../client/client.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type { ClusterDriver } from '../../ops/cluster/driver.ts';
import type { TortureProgress } from './progress.ts';
import type { TortureOptions } from './result.ts';

export interface TortureRunContext {
  readonly driver: ClusterDriver;
  /** Clients that produce the load of the torture test; each is one process of the history. */
  readonly clients: readonly KvClient[];
  /** Creates the clients that live through the whole run. */
  readonly connect: () => ClusterClient;
  readonly options: TortureOptions;
  /** Called with each operation of the torture test's clients when it ends. */
  readonly onOperation: (operation: RecordedOperation) => void;
  readonly onProgress: (progress: TortureProgress) => void;
  readonly signal: AbortSignal;
}
