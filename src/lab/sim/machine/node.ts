/** A simulated node: the real replica and the real log on a simulated disk, clock and network. */

import { assert } from '../../../base/assert.ts';
import { asMillis, type Millis, type NodeId } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { RandomSource } from '../../../base/random.ts';
import { FaultyRaftTransport } from '../../../store/fault/faulty-transport.ts';
import { LinkFaultApplier } from '../../../store/fault/link-filter.ts';
import { type ActiveFaultRules, NO_ACTIVE_FAULT_RULES } from '../../../store/fault/plan.ts';
import { initialMembership } from '../../../store/node/config.ts';
import { chooseInitialMembers, type MembersFileContents } from '../../../store/node/members-file.ts';
import type { KnownFeatures } from '../../../store/raft/members/features.ts';
import type { RaftEvent, RaftMessage } from '../../../store/raft/messages.ts';
import { StorageGrowthGuard } from '../../../store/replica/growth-guard.ts';
import type { ReplicaOptions } from '../../../store/replica/options.ts';
import type { CancelFunction, RaftTransport, RecoveredNodeState, ReplicaClock } from '../../../store/replica/ports.ts';
import { KvReplica } from '../../../store/replica/replica.ts';
import type { SnapshotPolicy } from '../../../store/replica/snapshotter.ts';
import type { PendingSimDiskOperation } from '../../../store/storage/memory/memory-disk.ts';
import { MissingFileError } from '../../../store/storage/memory/memory-disk.ts';
import { type OpenedRaftLogStore, openRaftLogStore, type RaftLogStoreOptions } from '../../../store/storage/open-log-store.ts';
import { StorageError } from '../../../store/storage/storage-error.ts';
import type { SimReplicaResourceLimits } from '../faults/small-limits.ts';
import { SimClock } from './clock.ts';
import { type MillisecondRange, SimDisk } from './disk.ts';
import type { VirtualTimeQueue } from './event-queue.ts';
import type { SimFlights } from './flights.ts';
import { SimDiskDurabilityChecker } from './ledger.ts';
import type { SimNodeRaftSettings } from './node-settings.ts';
import { SimPeers } from './peers.ts';

export type SimReplicaSettings = Pick<ReplicaOptions, 'limits' | 'applySlice' | 'leaseMs'> & Partial<SimReplicaResourceLimits>;

export interface SimNodeOptions {
  readonly id: NodeId;
  readonly queue: VirtualTimeQueue;
  readonly random: RandomSource;
  readonly settingsOf: (life: number) => SimNodeRaftSettings;
  readonly syncMs: MillisecondRange;
  readonly segmentBytes: number;
  readonly snapshotPolicy: Partial<SnapshotPolicy>;
  readonly network: RaftTransport;
  readonly flights: SimFlights | null;
  readonly quotaBytes: number | null;
  readonly replicaSettings: SimReplicaSettings;
  readonly onRecovered: (id: NodeId, recovered: RecoveredNodeState) => void;
  readonly onTurn: (node: SimNode) => void;
  readonly onDiskStep: (node: SimNode, step: PendingSimDiskOperation) => void;
  readonly onEvent: (id: NodeId, event: RaftEvent) => void;
  /** Called when a snapshot of the simulated node failed for an acceptable reason, such as an injected disk error. */
  readonly onSnapshotError: (id: NodeId, error: Error) => void;
  /** Called when a snapshot has lost its history through an injected disk error. */
  readonly onHistoryLost: (error: Error) => void;
  /** Called when the process of the simulated node has ended. `byItself`: it stopped because of an error and was not killed. */
  readonly onDown: (node: SimNode, why: string, byItself: boolean) => void;
}

export type SimNodeState = 'down' | 'opening' | 'up' | 'paused';

const CLUSTER_ID = '0123456789abcdef0123456789abcdef';

/** Virtual milliseconds after which a simulated node retries a write that failed because its disk was full. */
const ROOM_PAUSE_MS = 50;

/** Virtual time from a sync of the log until the node updates the durable mark. */
const MARK_PAUSE_MS = 20;

export const TURN_MS = 0.05;

const DAMAGED_SNAPSHOT = /^\/data\/quarantine\/.*\.snap$/;

export class SimNode {
  readonly id: NodeId;
  readonly clock: SimClock;
  readonly disk: SimDisk;
  readonly #options: SimNodeOptions;
  #ledger: SimDiskDurabilityChecker;
  #isNewCluster = false;
  #life = 0;
  #peers: SimPeers | null = null;
  /** Lies beside node.json, so it outlives the disk. */
  #membersFile: MembersFileContents | null = null;
  #knownFeatures: KnownFeatures = new Map();
  #growth: StorageGrowthGuard | null = null;
  #replica: KvReplica | null = null;
  #filter: LinkFaultApplier | null = null;
  #transport: FaultyRaftTransport | null = null;
  #plan: ActiveFaultRules = NO_ACTIVE_FAULT_RULES;
  #state: Exclude<SimNodeState, 'paused'> = 'down';
  /** Callbacks that wait until the paused simulated node continues; null if the node is not paused. */
  #held: (() => void)[] | null = null;
  #damagedSnapshots = 0;
  #atCrashPoint: () => void = () => {};

  constructor(options: SimNodeOptions) {
    const { id, queue, random, syncMs } = options;
    this.id = id;
    this.#options = options;
    this.clock = new SimClock(queue, 1_000 + Math.floor(random.next() * 1e6));
    this.#ledger = new SimDiskDurabilityChecker(id);
    this.setQuota(options.quotaBytes);
    this.disk = new SimDisk({
      queue,
      random: random.fork('disk'),
      syncMs,
      enter: (run) => this.enter(this.#life, run),
      onStep: (step) => options.onDiskStep(this, step),
      onCrashPoint: () => this.#atCrashPoint(),
    });
  }

  get life(): number {
    return this.#life;
  }

  get state(): SimNodeState {
    return this.#held !== null && this.#state === 'up' ? 'paused' : this.#state;
  }

  get hasEntries(): boolean {
    return this.#ledger.hasEntries;
  }

  /** Whether the node is certain to have its vote, also after a restart. A node that is down has yet to find any bit rot. */
  get keepsVote(): boolean {
    const mayRepair = this.replica?.coreStatus().repairing ?? this.disk.isCorrupted;
    return this.#ledger.isWhole && !mayRepair;
  }

  get isRunning(): boolean {
    return this.#state === 'opening' || this.#state === 'up';
  }

  get peers(): SimPeers | null {
    return this.#peers;
  }

  get replica(): KvReplica | null {
    return this.#replica;
  }

  /** Runs a callback in process number `life`: not at all if that process has ended, later if it is paused. */
  enter(life: number, run: () => void): void {
    if (life !== this.#life) return;
    if (this.#held !== null) this.#held.push(() => this.enter(life, run));
    else run();
  }

  /** `isNewCluster` is an operator's confirmation. It holds for all starts until the disk has been used. */
  start(isNewCluster = false): void {
    if (this.isRunning) return;
    this.#isNewCluster ||= isNewCluster;
    this.#life += 1;
    this.#state = 'opening';
    const life = this.#life;
    const { id, segmentBytes, replicaSettings, settingsOf } = this.#options;
    const settings = settingsOf(life);
    const { sessionLimits, tailEntries } = replicaSettings;
    const disk = this.disk.port;
    const limits = { segmentBytes, aheadBytes: segmentBytes >> 2 };
    const alone = chooseInitialMembers(settings.members, this.#membersFile).length === 1;
    const pauseOf =
      (ms: number) =>
      (again: () => void): void => {
        this.#options.queue.after(ms, () => this.enter(life, again));
      };
    const [pause, markPause] = [pauseOf(ROOM_PAUSE_MS), pauseOf(MARK_PAUSE_MS)];
    const options: RaftLogStoreOptions = {
      disk,
      dir: '/data',
      clusterId: CLUSTER_ID,
      nodeId: id,
      limits,
      alone,
      pause,
      markPause,
      ...(sessionLimits === undefined ? {} : { sessionLimits }),
      ...(tailEntries === undefined ? {} : { tailEntries }),
    };
    openRaftLogStore(options, (error, opened) => {
      if (life !== this.#life) return;
      if (error !== null) {
        this.#refuse(error);
        return;
      }
      this.#ledger.checkRecovered(opened.recovered, this.disk.isCorrupted);
      this.#checkSnapshots();
      this.#options.onRecovered(id, opened.recovered);
      this.disk.failed = false;
      this.disk.isCorrupted = false;
      this.#serve(life, opened, settings);
    });
  }

  /** Only flipped bits may have damaged a snapshot. A start moves such a snapshot to quarantine. */
  #checkSnapshots(): void {
    const damaged = this.disk.paths(DAMAGED_SNAPSHOT);
    const { length } = damaged;
    assert(this.disk.isCorrupted || length === this.#damagedSnapshots, 'only rot damages a snapshot', () => [this.id, damaged]);
    this.#damagedSnapshots = length;
  }

  crash(why = 'killed', byItself = false): void {
    if (!this.isRunning) return;
    this.#end(why, byItself);
    this.disk.afterProcessCrash();
  }

  /** Cuts the power of the simulated machine. The disk keeps what was synced, and any part of the other changes. */
  losePower(): void {
    if (this.isRunning) this.#end('power lost', false);
    this.disk.afterPowerLoss();
  }

  /** At the armed crash point the process is killed, or with `power` the machine loses power. Then calls `onDown`. */
  whenCrashPoint(power: boolean, onDown: () => void): void {
    this.#atCrashPoint = () => {
      if (power) this.losePower();
      else this.crash('killed at a crash point');
      onDown();
    };
  }

  replaceDisk(): void {
    if (this.isRunning) this.#end('its disk is lost', false);
    this.disk.renew();
    this.#ledger = new SimDiskDurabilityChecker(this.id);
    this.#damagedSnapshots = 0;
    this.#knownFeatures = new Map();
    this.#isNewCluster = false;
  }

  get isQuotaFull(): boolean {
    return this.#growth?.refuses(this.#replica?.machine.dataBytes ?? 0) === true;
  }

  setQuota(quotaBytes: number | null): void {
    const options = { id: this.id, quotaBytes, now: () => this.clock.now(), readMemory: () => [], onChange: () => {} };
    this.#growth = quotaBytes === null ? null : new StorageGrowthGuard(options);
  }

  pause(): void {
    if (this.isRunning) this.#held ??= [];
  }

  resume(): void {
    const held = this.#held;
    this.#held = null;
    for (const run of held ?? []) run();
  }

  release(message: RaftMessage): void {
    this.#transport?.release(message);
  }

  setPlan(plan: ActiveFaultRules): void {
    this.#plan = plan;
    this.#filter?.setPlan(plan);
  }

  #serve(life: number, { store, snapshots, recovered }: OpenedRaftLogStore, settings: SimNodeRaftSettings): void {
    const { electionMs, heartbeatMs } = settings;
    const { id, random, network, flights, replicaSettings, snapshotPolicy, onEvent, onSnapshotError } = this.#options;
    const { leaseMs, ...rest } = replicaSettings;
    const clock = this.#clockOf(life);
    const lifeRandom = random.fork(`life ${life}`);
    this.#filter = new LinkFaultApplier(id, clock, lifeRandom.fork('network'));
    this.#filter.setPlan(this.#plan);
    this.#transport = new FaultyRaftTransport(network, this.#filter, clock);
    this.#transport.onDrop = (message) => flights?.lost(message, 'link-fault');
    this.#state = 'up';
    this.#replica = new KvReplica({
      ...rest,
      ...(leaseMs === undefined ? {} : { leaseMs: (leaseMs * electionMs) / LIMITS.electionMs }),
      id,
      ...this.#memberOptions(settings),
      recovered,
      clock,
      random: lifeRandom.fork('raft'),
      logStore: this.#ledger.watch(store),
      snapshots,
      snapshotPolicy,
      transport: this.#transport,
      tracer: flights?.createTracer(id),
      refusesGrowth: (dataBytes) => this.#growth?.refuses(dataBytes) === true,
      incarnation: life,
      isNewCluster: this.#isNewCluster,
      heartbeatMs,
      electionMs,
      onDivergence: (found) => assert(found === null, 'replicas find no difference between their states', () => ({ id, found })),
      onEvent: (event) => onEvent(id, event),
      onSnapshotError: (error) => {
        if (this.#mayFail(error)) onSnapshotError(id, error);
        else this.#fatal(error);
      },
      onHistoryLost: (error) => {
        const isInjected = 'code' in error && (error.code === 'EIO' || error.code === 'ENOSPC');
        assert(isInjected, 'only a disk error loses the history of a snapshot', () => [id, error.message]);
        this.#options.onHistoryLost(error);
      },
      onFatal: (error) => this.#fatal(error),
    });
    this.#peers = new SimPeers(id, this.#replica, () => this.#options.queue.now);
  }

  #memberOptions({
    features,
    joins,
    members: configured,
  }: SimNodeRaftSettings): Pick<ReplicaOptions, 'configuration' | 'onMembers' | 'features' | 'knownFeatures' | 'onFeatures'> {
    return {
      configuration: initialMembership({
        id: this.id,
        joins,
        members: chooseInitialMembers(configured, this.#membersFile),
      }),
      onMembers: (members, isCommitted) => {
        this.#peers?.follow(members);
        if (isCommitted) this.#membersFile = { configured, members: [...members].map(([id, url]) => ({ id, url })) };
      },
      features,
      knownFeatures: this.#knownFeatures,
      onFeatures: (known) => {
        this.#knownFeatures = known;
      },
    };
  }

  #clockOf(life: number): ReplicaClock {
    const { queue, random, onTurn } = this.#options;
    const after = (delay: Millis, run: () => void): CancelFunction => this.clock.after(delay, () => this.enter(life, run));
    return {
      now: () => this.clock.now(),
      wallTime: () => this.clock.wallTime(),
      after,
      soon: (run) => {
        queue.after(random.next() * TURN_MS, () =>
          this.enter(life, () => {
            run();
            if (life === this.#life) onTurn(this);
          }),
        );
      },
    };
  }

  /** Ends a simulated node whose disk failed. Any other error is a bug and ends the simulation. */
  #fatal(error: Error): void {
    if (!(error instanceof StorageError) || !this.disk.failed) throw error;
    this.crash(`stopped: ${error.kind}`, true);
  }

  /** True after an injected error or a flipped bit, and for a snapshot that was deleted while it was being sent. */
  #mayFail(error: Error): boolean {
    return this.disk.failed || this.disk.isCorrupted || error instanceof MissingFileError;
  }

  /**
   * Handles an error at the start of a simulated node. Only a disk error may prevent a start. Damaged data may not: bits are
   * flipped on a minority only, so other nodes have the lost data.
   */
  #refuse(error: Error): void {
    if (!(error instanceof StorageError) || !this.disk.failed || (error.kind !== 'io' && error.kind !== 'full')) throw error;
    this.crash(`does not start: ${error.kind}`, true);
  }

  #end(why: string, byItself: boolean): void {
    this.#life += 1;
    this.#state = 'down';
    this.#replica = null;
    this.#filter = null;
    this.#transport = null;
    this.#peers = null;
    this.#held = null;
    this.#options.onDown(this, why, byItself);
  }
}

export const simDeadlineFromNow = (clock: SimClock, timeoutMs: number): Millis => asMillis(clock.now() + timeoutMs);
