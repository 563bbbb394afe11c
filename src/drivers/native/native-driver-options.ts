/** What a `NativeDriver` needs to control a cluster on this machine, or one by its URLs. */

import type { NodeId } from '../../base/brand.ts';
import type { Call } from '../../client/call.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import type { ClusterAudit } from '../../cluster/audit-report.ts';
import type { NodeRoute, OwnNode } from '../../cluster/driver.ts';
import type { FaultController } from '../../cluster/faults/fault-controller.ts';
import type { ClusterNameAndNodes } from '../../cluster/status/status-store.ts';
import type { ClusterConfig } from '../../hosting/local/folder/file-schemas.ts';
import type { ClusterCleanupGuard } from '../../hosting/local/processes/guard-process.ts';

export interface LocalDriverOptions {
  readonly dir: string;
  readonly file: ClusterConfig;
  readonly admin: ClusterClient;
  readonly faults: FaultController;
  /** Owner of the faults that this driver injects: `cli`, or the id of a console. */
  readonly owner: string;
  readonly guard: ClusterCleanupGuard | null;
}

export interface RemoteDriverOptions {
  /** Client for administration calls. Nodes refuse these calls if it has only a client token. */
  readonly admin: ClusterClient;
  /**
   * The operator's folder, which `init` has written; null if only the URLs of the nodes are known.
   */
  readonly operatorDir: string | null;
  readonly ownNode?: OwnNode | undefined;
  readonly entryUrls?: readonly string[];
  readonly findReplacedNodes?: () => Promise<ClusterAudit['replacedNodes']>;
  readonly routeOf?: (id: NodeId) => NodeRoute | undefined;
  /**
   * Resolves with whether the latest attempt to reach a member through another one has connected.
   */
  readonly awaitRelay?: (id: NodeId) => Promise<boolean>;
}

export interface NativeDriverOptions {
  readonly start: ClusterNameAndNodes;
  readonly clusterId?: string | undefined;
  readonly client: ClusterClient;
  /** Calls the node at a URL once, with the credentials of `client`. */
  readonly callAt?: (url: string) => Call;
  readonly local: LocalDriverOptions | null;
  /**
   * Access for administration by URL. Without it, a cluster that has no folder on this machine
   * cannot be administered.
   */
  readonly remote?: RemoteDriverOptions | null;
  /**
   * True: the driver keeps the status up to date, and reports events. False: only calls such as
   * `refresh` do.
   */
  readonly watch: boolean;
  readonly ownsNodes: boolean;
}
