import { asNodeId, type NodeId } from '../../base/brand.ts';
import { OverloadCounter } from '../../base/overload-counter.ts';
import type { NetworkLogger } from '../../protocol/connection/rpc/rpc-handler.ts';
import type { MemberStatus, NodeCheck } from '../../protocol/status/status.ts';
import { ViewTable } from '../net/api/view-table.ts';
import { NodeCredentials } from './config/credentials.ts';
import type { LoadedNodeConfig } from './config/load-config.ts';
import type { NodeStorageHandles } from './data/open-disk.ts';
import type { HealthMonitor } from './health/health-monitor.ts';
import type { NodeHost, ProcessMonitor } from './host.ts';
import type { NodeLogger } from './log/node-log.ts';
import { type ClientLimits, createClientLimits } from './process/capacity.ts';
import type { RecoveryRecord } from './recovery/record.ts';
import { LazyMetrics } from './report/lazy-metrics.ts';
import { TracePublisher } from './trace/trace-publisher.ts';

/** What an operator has confirmed for this start of the node. Default: nothing. */
export interface NodeStartConfirmations {
  /** The node starts with the undamaged part of its log, although no other node has the rest. */
  readonly acceptLoss?: boolean;
  /**
   * The operator confirms that the cluster is new, so an empty data directory does not mean that
   * data was lost.
   */
  readonly isNewCluster?: boolean;
}

export interface NodeStartOptions extends NodeStartConfirmations {
  /**
   * Whether the first member of a new cluster campaigns as soon as it reaches a majority. Default:
   * true.
   */
  readonly campaignsAtOnce?: boolean;
  /**
   * Answers `node.check`, given the URLs of the members. Only a node with a configuration file has
   * it.
   */
  readonly check?: (urls: readonly string[]) => Promise<NodeCheck>;
  /** Wraps the node's logger, and so sees the lines that the log leaves out too. */
  readonly observeLog?: (log: NodeLogger) => NodeLogger;
  readonly onFatal: (error: Error) => void;
  /**
   * Called with the term each time this node has become leader and can answer linearizable reads.
   */
  readonly onServing?: ((term: number) => void) | null;
}

export interface PartsOptions extends NodeStartOptions, Pick<MemberStatus, 'outdatedDisk'> {
  readonly record: RecoveryRecord;
  readonly onRefill: () => void;
  /** Called when the node must start again in a restored or recovered cluster. */
  readonly onSwitch: () => void;
}

/** What the side of peers and the side of clients both use. It exists before either. */
export interface NodeContext {
  readonly id: NodeId;
  readonly host: NodeHost;
  readonly loaded: LoadedNodeConfig;
  readonly opened: NodeStorageHandles;
  readonly hooks: PartsOptions;
  readonly log: NodeLogger;
  /** The same log for the network code, without its debug lines. */
  readonly wireLog: NetworkLogger;
  readonly credentials: NodeCredentials;
  readonly process: ProcessMonitor;
  readonly health: HealthMonitor | undefined;
  readonly limits: ClientLimits;
  readonly overloads: OverloadCounter;
  readonly views: ViewTable;
  readonly trace: TracePublisher;
  readonly metrics: LazyMetrics;
}

export function createNodeContext(
  given: Pick<NodeContext, 'host' | 'loaded' | 'opened' | 'hooks' | 'log'>,
  readStatus: () => MemberStatus,
): NodeContext {
  const { host, loaded, opened, log } = given;
  const id = asNodeId(loaded.config.id);
  const wireLog: NetworkLogger = (level, ...entry) => {
    if (level !== 'debug') log(level, ...entry);
  };

  const credentials = new NodeCredentials(loaded, log, host.clock);
  const monitor = host.monitorProcess(loaded.config, log);
  const stalledMs = (): number => monitor.stalledMs ?? 0;
  const overloads = new OverloadCounter(host.clock);
  return {
    ...given,
    id,
    wireLog,
    credentials,
    process: monitor,
    health: host.monitorHealth?.({
      dataDir: loaded.dataDir,
      neededFiles: opened.neededFiles,
      stalledMs,
      log,
    }),
    limits: createClientLimits(loaded.config, monitor.resources, wireLog, host.clock, overloads),
    overloads,
    views: new ViewTable(id),
    trace: new TracePublisher(id, host.traceClock),
    metrics: new LazyMetrics(readStatus, host.clock),
  };
}
