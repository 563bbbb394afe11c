/**
 * Everything that a node needs from the world around it. `startNode` assembles a node from its
 * configuration and a host, and the node touches nothing else. real-host.ts is the host of a
 * process, and the simulator has one for each simulated process.
 */

import type { Clock } from '../../base/clock.ts';
import type { RandomSource } from '../../base/random.ts';
import type { RpcHandler } from '../../protocol/connection/rpc/rpc-handler.ts';
import type { FrameSocket } from '../../protocol/connection/socket.ts';
import type { RaftMessage } from '../../protocol/raft/messages.ts';
import type { MemberStatus } from '../../protocol/status/status.ts';
import type { DropReason } from '../../protocol/status/trace.ts';
import type { KvCommand } from '../kv/commands.ts';
import type { EtcdCalls } from '../net/api/client-api.ts';
import type { AppliedCommandReply } from '../net/api/service.ts';
import type { EtcdPort, EtcdPortOptions } from '../net/etcd-api/port.ts';
import type { AuthenticatedCaller } from '../net/handshake-authenticator.ts';
import type { PeerHost } from '../net/peers/peer-socket.ts';
import type { NodeWebSocketServer, NodeWebSocketServerOptions } from '../net/server.ts';
import type { LeaseRenewalResult } from '../replica/lease-keeper.ts';
import type { ReplicaOptions } from '../replica/options.ts';
import type { ReplicaClock } from '../replica/ports.ts';
import type { Replica } from '../replica/replica.ts';
import type { Disk } from '../storage/disk.ts';
import type { RaftLogStoreOptions } from '../storage/open-log-store.ts';
import type { NodeConfig } from './config/config.ts';
import type { LoadedNodeConfig } from './config/load-config.ts';
import type { FileReader } from './data/file-reader.ts';
import type { NodeFaultInjector } from './faults/fault-injector.ts';
import type { FaultyTransport } from './faults/faulty-transport.ts';
import type { HealthMonitor, HealthMonitorOptions } from './health/health-monitor.ts';
import type { NodeLogger } from './log/node-log.ts';
import type { Resources } from './process/capacity.ts';
import type { MemoryLimitMonitor } from './process/memory-limit-monitor.ts';
import type { TraceClock } from './trace/trace-publisher.ts';

export interface NodeHost extends PeerHost {
  readonly clock: Clock & ReplicaClock;
  readonly traceClock: TraceClock;
  readonly version: string;
  /** Whether the node counts its calls for Prometheus. Loading that library takes real time. */
  readonly hasMetrics: boolean;
  readonly files: FileReader;
  /** Writes the files beside node.json. */
  readonly configDisk: Disk;
  readonly probe?: NodeProbe;
  /**
   * Absent on a real host, whose node loads that code when it needs it. Loading takes real time.
   */
  readonly etcdApi?: EtcdApiHost | undefined;
  /** Returns a source with a new seed. */
  createRandom(): RandomSource;
  /** Returns `bytes` random bytes as hexadecimal digits. */
  randomHex(bytes: number): string;
  createLogger(node: string): NodeLogger;
  /** Creates the data folder if it is missing, and keeps other processes out of it. */
  claimFolder(loaded: LoadedNodeConfig, log: NodeLogger): Promise<ClaimedFolder>;
  listen(options: ListenOptions): Promise<NodeListener>;
  /**
   * Frees the old data of a node that starts again in the same process, which V8 does not do by
   * itself.
   */
  collectGarbage?(): Promise<void>;
  /** Called before the node loads its data. */
  monitorMemory(config: NodeConfig): MemoryMonitor;
  /** Called after the node has loaded its data. */
  monitorProcess(config: NodeConfig, log: NodeLogger): ProcessMonitor;
  /** Absent in the simulator: what it observes is only reported. */
  monitorHealth?(options: HealthMonitorOptions): HealthMonitor;
}

export interface ClaimedFolder {
  readonly disk: Disk;
  /**
   * Removes the record from which an injected power loss would bring old contents back. Returns a
   * disk that keeps none.
   */
  stopRecording(): Promise<Disk>;
  release(): Promise<void>;
}

export interface ListenOptions extends Omit<NodeWebSocketServerOptions, 'onConnection'> {
  readonly onConnection: (
    socket: FrameSocket,
    identity: AuthenticatedCaller,
    isInternal: boolean,
  ) => void;
}

export type NodeListener = Pick<
  NodeWebSocketServer,
  'authenticator' | 'close' | 'port' | 'replaceCredentials' | 'replaceMembers'
>;

export type EtcdListener = Pick<
  EtcdPort,
  'announceStop' | 'close' | 'isDrained' | 'listen' | 'replaceCredentials' | 'status'
>;

export interface EtcdApiHost extends EtcdCalls {
  createPort(options: EtcdPortOptions): EtcdListener;
}

export type MemoryMonitor = Pick<MemoryLimitMonitor, 'collect' | 'fileBytes' | 'uses'>;

export interface ProcessMonitor {
  readonly resources: Resources;
  readonly isOutOfFiles: boolean;
  /** See `EventLoopDelayMonitor`. Absent in the simulator. */
  readonly stalledMs?: number;
  usage(): Pick<MemberStatus, 'loopDelay' | 'memoryBytes' | 'processor'>;
  stop(): void;
}

/**
 * Stands between the RPC handlers and the replica. Each method must call the function that it gets.
 */
export interface CallProbe {
  propose(
    command: KvCommand,
    propose: (command: KvCommand) => Promise<AppliedCommandReply>,
  ): Promise<AppliedCommandReply>;
  keepAlive(
    leases: readonly number[],
    renew: () => Promise<readonly LeaseRenewalResult[]>,
  ): Promise<readonly LeaseRenewalResult[]>;
}

/**
 * Lets the simulator observe a node from inside, and give it limits that node.json does not offer.
 */
export interface NodeProbe {
  readonly calls: CallProbe | null;
  adjustStorage(options: RaftLogStoreOptions): RaftLogStoreOptions;
  adjustReplica(options: ReplicaOptions): ReplicaOptions;
  /** Called before the node listens, and again when it has started over with an empty disk. */
  onAssembled(parts: ProbedParts): void;
  onDrop(message: RaftMessage, reason: DropReason): void;
  /** Called with an unexpected error of an RPC handler, which a real node survives. */
  onBug(error: unknown): void;
}

export interface ProbedParts {
  readonly trustDisk: () => Promise<boolean>;
  readonly replica: Replica;
  readonly faults: NodeFaultInjector;
  readonly transport: FaultyTransport;
  readonly handlers: ReadonlyMap<string, RpcHandler>;
  readonly status: () => MemberStatus;
}
