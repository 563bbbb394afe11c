/**
 * The interface through which the console and the commands use a cluster. `ClusterDriver`, at the
 * end of this file, has a few required parts and many optional ones. Callers check whether a part
 * is present, never which engine the cluster runs. The actions that `act` executes are in
 * `actions.ts`.
 */

import type { LogIndex, NodeId, Term } from '../base/brand.ts';
import type { ConnectFailureCause } from '../base/errors.ts';
import type { KvClient, PutOrDeleteEvent, ReadOptions } from '../client/kv-client.ts';
import type { ClientSummary } from '../protocol/calls/answers.ts';
import type { NamedRules } from '../protocol/keys/key-rights.ts';
import type { ExitCause } from '../protocol/process/exit-causes.ts';
import type { RaftEvent } from '../protocol/raft/status.ts';
import type { AddressAnswer, LogRow, MemberStatus } from '../protocol/status/status.ts';
import type { ActionGroup, ActionOptions, ClusterAction, ClusterActionResult } from './actions.ts';
import type { ClusterAudit, LogReadOptions } from './audit-report.ts';
import type { ClusterFaultKind, LastingFaultAction } from './faults/cluster-faults.ts';
import type { Deployment } from './platform/platform.ts';
import type { DriverChecks } from './safety-checks.ts';
import type { ClusterDebugger } from './trace/debugger.ts';
import type { MessageTrace } from './trace/message-log.ts';
import type { TraceTap } from './trace/trace-tap.ts';

export type NodeProcessState = 'up' | 'down' | 'paused';

/**
 * `allocatedBytes` is the size on disk, which includes deleted data until the file is defragmented.
 */
export interface DatabaseSize {
  readonly usedBytes: number;
  readonly allocatedBytes: number;
  /**
   * Maximum size of the node's database in bytes, beyond which writes are refused; null if unknown.
   */
  readonly quotaBytes: number | null;
}

/**
 * `no-space`: the database has reached the quota, and writes are refused until the alarm is
 * disarmed.
 */
export type EtcdMemberAlarm = 'no-space' | 'corrupt';

export interface EtcdAlarm {
  /** The member's id, in hexadecimal. */
  readonly memberId: string;
  readonly alarm: EtcdMemberAlarm;
}

export interface DataComparison {
  /**
   * Nodes with the same data, the largest group first. `data` says what they have:
   * `hash 7 at revision 9`.
   */
  readonly groups: readonly { readonly nodes: readonly NodeId[]; readonly data: string }[];
  readonly skipped: readonly { readonly node: NodeId; readonly reason: string }[];
}

export interface EtcdDatabasesStatus {
  /** Alarms of members that have left. They still block writes. */
  readonly formerAlarms?: readonly EtcdAlarm[] | undefined;
  /** The result of the latest `compareData`. */
  readonly comparison?: DataComparison | undefined;
}

export interface SnapshotPart {
  readonly node: string;
  /** Whether the node has no leader, so that other nodes may have newer data. */
  readonly mayBeStale: boolean;
  readonly bytes: Buffer;
  readonly remainingBytes: number;
}

export interface UsageOptions {
  /** Whether the caller needs sizes even if the engine must read all values for them. */
  readonly needsBytes?: boolean;
  /** Whether every prefix gets a row, however many there are. */
  readonly isWhole?: boolean;
  /** The characters that end a prefix, where the engine has a choice. */
  readonly separators?: string;
  readonly signal?: AbortSignal;
}

export interface StatusPollingLoad {
  /** Requests per second that this program sends to one node: the highest rate of all nodes. */
  readonly requestsPerSecond: number;
  /** Whether nodes respond slowly, so that this program polls their status less often. */
  readonly isSlowedDown: boolean;
}

/** How this program reaches a node to which it has no direct connection. */
export interface NodeRoute {
  /** The node that relays the connection, or that has reported why it failed. */
  readonly via: string;
  /** Why the node's own address does not work from here, although the user has named it. */
  readonly directFailure?: string | undefined;
  readonly directCause?: ConnectFailureCause | undefined;
}

/**
 * A node as this program sees it. `status` is its latest response, which is kept when the node is
 * gone.
 */
export interface ObservedNode {
  readonly id: NodeId;
  /**
   * Other names that select the node in commands. An etcd member has its full name first, and then
   * its id.
   */
  readonly names?: readonly string[] | undefined;
  readonly url: string;
  readonly pid: number | null;
  readonly state: NodeProcessState;
  /** Whether a command has stopped the node, so that it is expected to be down. */
  readonly isStopped?: boolean;
  readonly status: MemberStatus | null;
  /**
   * When the newest data from the node arrived, as `performance.now()`; null if there never was
   * any.
   */
  readonly seenAt: number | null;
  /**
   * Whether the node of a past moment won an election after its last status. No commit of its term
   * is known then.
   */
  readonly hasJustWon?: true;
  /** Size of the node's database file; absent if the database engine has none. */
  readonly database?: DatabaseSize | undefined;
  readonly alarms?: readonly EtcdMemberAlarm[] | undefined;
  /**
   * Why the node does not respond, as a clause of a sentence; absent if its process shows the
   * reason.
   */
  readonly silence?: string | undefined;
  /**
   * Why this program cannot tell whether the node runs or serves, as a clause. The node then counts
   * as neither up nor down.
   */
  readonly unknown?: string | undefined;
  /** The cause of `silence`, or else of `unknown`. */
  readonly failureCause?: ConnectFailureCause | undefined;
  /** The error with which the process of a node on this machine ended, from its log. */
  readonly exitReason?: string | undefined;
  readonly exitCause?: ExitCause | undefined;
  /** How this program reaches the node; absent if it asks the node directly. */
  readonly route?: NodeRoute | undefined;
  /** What this program has found at the node's address, while its connections fail. */
  readonly answer?: AddressAnswer | undefined;
}

/** The node through whose own folder a cluster was opened. */
export interface OwnNode {
  readonly id: NodeId;
  readonly configFile: string;
}

/** An active fault as ledgers, recordings and `--json` have it. */
export interface StoredFault {
  readonly id: number;
  readonly kind: ClusterFaultKind;
  /**
   * The command that injects the fault, as a user would type it: `isolate n2`,
   * `link n1 n5 --drop 1`.
   */
  readonly command: string;
  readonly nodes: readonly NodeId[];
  /** When the fault was injected, in wall-clock milliseconds since 1970. */
  readonly since: number;
  readonly until: number | null;
  /**
   * Owner of the fault: `cli`, or the id of the console that injected it. A console's faults are
   * healed when it ends.
   */
  readonly owner: string;
  /** The previous setting of a changed link fault, which `undo` restores. */
  readonly former?: Pick<StoredFault, 'command' | 'until'> | undefined;
}

/**
 * An injected fault that is active until it is healed or expires. `parseStoredFault` creates it.
 */
export interface ActiveFault extends StoredFault {
  readonly action: LastingFaultAction;
  /** The shortest command for this fault, which people see: `cut n1 n5`. */
  readonly label: string;
  readonly formerAction?: LastingFaultAction;
  /** How many replies a `lose-reply` with a count has lost so far. Recordings do not have it. */
  readonly lostReplies?: number;
  /**
   * The latest of the writes whose replies it has lost, oldest first: `put orders/7 by billing`.
   */
  readonly hits?: readonly string[];
}

/**
 * `start` is the first start of a new member. `freeze` is a pause from outside, which this program
 * has seen.
 */
export type BriefFaultVerb = 'stall' | 'rot' | 'restart' | 'start' | 'freeze';

/**
 * A fault that was healed, or one that needs no healing. `until` is its end, which is in the future
 * during a stall.
 */
export interface EndedFault extends ActiveFault {
  readonly until: number;
  /**
   * The verb of a fault that was never active. Files do not store it, since released programs
   * refuse unknown fields.
   */
  readonly verb?: BriefFaultVerb;
}

/**
 * The latest known status of the whole cluster. A new object is created only when something has
 * changed.
 */
export interface ClusterStatus {
  readonly name: string;
  /** The name that the cluster has for itself, if `name` is one that `cluster add` has given it. */
  readonly ownName?: string;
  /** Folder of the cluster; null if it is known only by its URLs. */
  readonly dir: string | null;
  /** The folder of `init` through which the cluster was opened, as the user named it. */
  readonly operatorDir?: string | undefined;
  /** The platform that runs the nodes, if it is known. */
  readonly deployment?: Deployment | undefined;
  /** The life of the cluster that this folder has used. */
  readonly expectedLife?: string;
  /** The token of this program when it connected, if that is a limited one. */
  readonly limitedToken?: NamedRules;
  readonly nodes: readonly ObservedNode[];
  /** The node that leads in the highest known term, if it is up; null if no such node is known. */
  readonly leader: NodeId | null;
  readonly term: Term;
  readonly faults: readonly ActiveFault[];
  /** The latest faults that have ended, oldest first. Their symptoms may outlast them. */
  readonly endedFaults?: readonly EndedFault[];
  /** The election timeout with which this program has started nodes that do not report theirs. */
  readonly electionMs?: number | undefined;
  readonly polling?: StatusPollingLoad | undefined;
  readonly databases?: EtcdDatabasesStatus | undefined;
  /**
   * Whether another cluster has taken this one's place, as after `recover`. The driver does not
   * follow it.
   */
  readonly isReplaced?: boolean;
  /** Whether no local node runs, and a stop has advised a recovery or left saved memory for one. */
  readonly mayNeedRecovery?: boolean;
  /** Whether the user has turned off the verification of the nodes' certificates. */
  readonly isUnverified?: boolean;
}

export type ClusterEventKind =
  'role' | 'election' | 'vote' | 'log' | 'process' | 'fault' | 'request' | 'command' | 'note';

export type ProcessStop = 'killed' | 'paused' | 'unreachable' | 'ended';
export type ProcessReturn = 'started' | 'resumed' | 'connected';

/**
 * An event of the cluster, described as text. `text` may contain characters from peers and keys:
 * escape it before drawing.
 */
export interface ClusterEvent {
  readonly seq: number;
  /** When the event happened, in wall-clock milliseconds since 1970. */
  readonly time: number;
  readonly node: NodeId | null;
  readonly kind: ClusterEventKind;
  readonly severity: 'info' | 'warn' | 'error';
  readonly text: string;
  /**
   * Id of the fault that this event reports, which the command `heal` accepts; null for other
   * events.
   */
  readonly fault: number | null;
  /** The type of the `ClusterAction` that a fault or a command stands for. */
  readonly action?: string | undefined;
  /** What has happened to the process or the fault that the event is about. */
  readonly change?: ProcessStop | ProcessReturn | 'healed' | undefined;
  /** The nodes that an injected fault affects. */
  readonly nodes?: readonly NodeId[] | undefined;
  /** How long a stall lasts. */
  readonly lengthMs?: number | undefined;
  /**
   * The label of the fault that was healed. Absent for the faults of clients, and of processes,
   * which report their own return.
   */
  readonly healedFault?: string | undefined;
  /**
   * The Raft event that `text` describes, if a node reported one. Longer explanations for the user
   * are derived from it.
   */
  readonly raft?: RaftEvent;
}

/** An event as it is printed for programs, in the shape that releases have fixed. */
export function toPublishedEvent(event: ClusterEvent): ClusterEvent {
  const { action, change, nodes, lengthMs, healedFault, ...published } = event;
  if (event.raft === undefined || !('reason' in event.raft)) return published;
  const { cause, ...raft } = event.raft;
  return { ...published, raft };
}

export interface SavedCopy {
  readonly node: NodeId;
  readonly file: string;
  readonly keys: number;
  readonly revision: number;
}

/** The outcome of saving the nodes that have their data only in memory. */
export interface LastCopies {
  readonly saved: readonly SavedCopy[];
  /** Sentences that name the saved files. */
  readonly notes: readonly string[];
  /** One sentence for each node that could not be asked or saved, and for unsaved entries. */
  readonly failures: readonly string[];
  /**
   * Call it once the stop has ended or was given up, since writes wait until then. Resolves with
   * the advice on how to continue. That may take a look at the stopped logs, which `signal` ends.
   * The default is the signal of the stop.
   */
  readonly finish: (signal?: AbortSignal) => Promise<readonly string[]>;
}

/** One level of the key hierarchy. Prefixes are user data: escape them before drawing. */
export interface KeyStorageUsageByPrefix {
  readonly keys: number;
  /** Keys, size and recent writes of each prefix, the largest prefix first. */
  readonly rows: readonly {
    readonly prefix: string;
    readonly keys: number;
    /**
     * The size of the prefix's data; null if the engine would have to read all values to compute
     * it.
     */
    readonly bytes: number | null;
    readonly writes: number;
    readonly writers: readonly {
      readonly session: number | null;
      readonly name: string | null;
      readonly writes: number;
    }[];
  }[];
  readonly recentWrites: number;
  /**
   * Start of the period in which writes were counted: time of the oldest counted write, in
   * milliseconds since 1970.
   */
  readonly since: number | null;
}

/** One client on one node. Its name is user data: escape it before drawing. */
export interface ListedClient extends ClientSummary {
  readonly node: NodeId;
}

export interface ClientList {
  /** The clients, sorted by name and then by node. */
  readonly clients: readonly ListedClient[];
  /** The nodes whose clients are missing. `reason` is a clause: `it is paused`. */
  readonly unlisted: readonly { readonly node: NodeId; readonly reason: string }[];
  /**
   * All leases of the cluster, including those whose client no node knows; absent if no node
   * reports the number.
   */
  readonly leases?: number | undefined;
}

/**
 * Write protection of a cluster driver. While `isOpen` is false, the driver refuses all writes and
 * actions.
 */
export interface WriteProtection {
  readonly isOpen: boolean;
  /**
   * Why writes to this cluster cannot be enabled: its configuration makes it read-only. Null if
   * they can be enabled.
   */
  readonly pinned: string | null;
  /**
   * Enables or disables writes. Throws a ClusterError if the configuration forbids enabling them.
   */
  setOpen(on: boolean): void;
}

export interface MessageFeed {
  read(): MessageTrace;
  /**
   * Whether to trace all messages. At first only elections are traced, which costs the nodes
   * nothing.
   */
  setDetailed(isDetailed: boolean): void;
  stop(): void;
}

/**
 * The faults that an engine cannot have. Both functions return the reason, or null if the fault
 * works.
 */
export interface FaultLimits {
  /**
   * Whether links are streams, which can be cut or delayed, but cannot drop or duplicate single
   * messages.
   */
  readonly hasStreamLinks: boolean;
  explainKind(name: string): string | null;
  explainAction(action: ClusterAction): string | null;
}

/** How an engine's data and names differ from this store's. */
export interface Dialect {
  /** Whether the ids of leases are written in hexadecimal (client/lease-id.ts). */
  readonly hasHexLeaseIds?: boolean;
  /**
   * Whether the cluster's id is computed from its first configuration, so that two clusters may
   * have the same one.
   */
  readonly hasComputedId?: boolean;
  /** Whether a key is any sequence of bytes. This store's limits on sizes then do not apply. */
  readonly hasByteKeys?: boolean;
  /** Whether the history has no limit, and keeps every revision until it is compacted. */
  readonly keepsWholeHistory?: boolean;
  /** Whether a member may have any name, such as that of its host. */
  readonly hasFreeMemberNames?: boolean;
  /**
   * Whether a member cannot rejoin once its data is moved away. `refill` then has no manual steps
   * to offer either.
   */
  readonly cannotRefill?: boolean;
}

export interface ReplayQuery {
  readonly keys: { readonly key: string } | { readonly prefix: string };
  readonly from: number;
  readonly last: number;
}

/**
 * Passes the changes of these revisions to `onChange`, oldest first. Resolves with false if the
 * newest ones have not arrived.
 */
export type Replay = (
  query: ReplayQuery,
  options: ReadOptions,
  onChange: (event: PutOrDeleteEvent) => void,
) => Promise<boolean>;

/**
 * Access to the snapshot file of an engine that has its own format. `backup` cannot read a single
 * node of such an engine.
 */
export interface EngineSnapshots {
  readonly engineName: string;
  /** Tells the user of `backup` how to load the file, and what a snapshot would add. */
  readonly backupNote: string;
  stream(signal: AbortSignal): AsyncIterable<SnapshotPart>;
}

export interface OwnFaults {
  /** Their `owner` in the status. */
  readonly owner: string;
  /** Heals them, for a driver that stays open. */
  end(): Promise<unknown>;
}

/**
 * A driver is a record: all members are own properties, and its functions do not need `this`. So
 * `{ ...driver, kv }` is a driver with one member replaced. A class that implements it uses arrow
 * functions.
 */
export interface ClusterDriver {
  readonly kv: KvClient;
  readonly status: () => ClusterStatus;
  /**
   * Asks every node for its status once and resolves when all have answered or `timeoutMs` has
   * passed.
   */
  readonly refresh: (timeoutMs: number) => Promise<void>;
  /**
   * Reads the members, processes and active faults of a cluster on this machine. Sends no request
   * to a node.
   */
  readonly poll?: () => Promise<void>;
  /** Calls `listener` with each past event of the cluster in order, then with each new one. */
  readonly onEvent: (listener: (event: ClusterEvent) => void) => () => void;
  /** Executes an action. Rejects with the reason if the action is in none of `actionGroups`. */
  readonly act: (action: ClusterAction, options?: ActionOptions) => Promise<ClusterActionResult>;
  /**
   * Heals the faults that this driver injected, stops the nodes if it owns them, and closes all
   * connections.
   */
  readonly close: () => Promise<void>;

  /** In hexadecimal. It is absent if it was not known when the cluster was opened. */
  readonly clusterId?: string | undefined;
  /**
   * The keys as one node serves them: it forwards no request, and none is retried. It is absent if
   * members always forward.
   */
  readonly kvAt?: ((node: NodeId) => KvClient) | undefined;
  /** The groups that `act` has a handler for. */
  readonly actionGroups?: readonly ActionGroup[];
  readonly faultLimits?: FaultLimits | undefined;
  /**
   * Whether a user's command that changes keys, members, the leader or the databases shows its
   * effect and asks first.
   */
  readonly confirmsChanges?: boolean;
  /**
   * The switch for read-only use, which the gate of the commands consults; absent if changes are
   * always allowed.
   */
  readonly gate?: WriteProtection;
  readonly dialect?: Dialect;
  /**
   * Calls `listener` after changes, at most once per event-loop turn. Returns a function that
   * unsubscribes.
   */
  readonly onStatus?: (listener: () => void) => () => void;
  readonly checks?: DriverChecks | undefined;
  /** Reads at most 256 rows of one node's log, starting at index `from`. */
  readonly logRows?: (node: NodeId, from: LogIndex, limit: number) => Promise<readonly LogRow[]>;
  /** Starts to collect the Raft messages between the nodes. */
  readonly followMessages?: (onChange: () => void) => MessageFeed;
  /**
   * Passes all messages of one node to `tap`, in place of an earlier tap, while `followMessages`
   * runs. Returns what stops it.
   */
  readonly tapMessages?: (node: NodeId, tap: TraceTap) => () => void;
  /** Returns how much is stored and written in the level of the key hierarchy below `prefix`. */
  readonly usage?: (prefix: string, options?: UsageOptions) => Promise<KeyStorageUsageByPrefix>;
  /**
   * Reads past changes of keys. Only an engine whose watches do not report their progress needs it.
   */
  readonly replay?: Replay;
  readonly clients?: () => Promise<ClientList>;
  /**
   * Asks each node that answers for its credentials, with the admin token. If no node of a local
   * cluster runs, it reads their logs.
   */
  readonly audit?: (timeoutMs: number, reading?: LogReadOptions) => Promise<ClusterAudit>;
  /**
   * Compares the data of the running nodes, and puts the result into the status. It is absent if
   * the nodes compare it.
   */
  readonly compareData?: (signal: AbortSignal) => Promise<void>;
  readonly snapshots?: EngineSnapshots;
  /**
   * Whether the operator's folder knows this node. After an interrupted `member remove`, the
   * cluster does not.
   */
  readonly hasFolderOf?: (node: string) => boolean;
  /** The faults that end when this driver closes. It is absent if its faults outlast it. */
  readonly ownFaults?: OwnFaults | undefined;
  /** Whether this program launched the nodes, and will stop them when the driver closes. */
  readonly ownsNodes?: () => boolean;
  /**
   * Saves data that these nodes (null: all) have only in memory, before a stop. Only a local
   * cluster of this store has it.
   */
  readonly saveLastCopies?:
    | ((nodes: readonly NodeId[] | null, options?: ActionOptions) => Promise<LastCopies>)
    | undefined;
  /** Makes the driver leave the nodes running when it closes. */
  readonly detach?: (() => void) | undefined;
  /** The debugger of a cluster whose time the user controls. */
  readonly debugger?: ClusterDebugger;
}

/** The name of a part that a command or a key may need. */
export type DriverCapability =
  ActionGroup | 'stream-links' | 'confirmed-changes' | 'virtual-time' | 'detach';

/**
 * Names the parts that a driver has, for code that holds only data: the console's state and the
 * list of commands.
 */
export function capabilitiesOf(driver: ClusterDriver): ReadonlySet<DriverCapability> {
  const names = new Set<DriverCapability>(driver.actionGroups);
  if (driver.faultLimits?.hasStreamLinks) names.add('stream-links');
  if (driver.confirmsChanges) names.add('confirmed-changes');
  if (driver.debugger) names.add('virtual-time');
  if (driver.detach) names.add('detach');
  return names;
}
