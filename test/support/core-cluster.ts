/**
 * Several cores, their disks and the messages between them, all driven by hand: nothing moves
 * unless a test moves it. After every step Raft's invariants are checked, and a few that only an
 * all-seeing observer can check.
 */

import { assert } from '../../src/base/assert.ts';
import {
  asLogIndex,
  asMillis,
  asNodeId,
  asTerm,
  asWallClockTime,
  type LogIndex,
  logIndexAfter,
  type NodeId,
  nextTerm,
} from '../../src/base/brand.ts';
import { createSeededRandom, type RandomSource } from '../../src/base/random.ts';
import type {
  LogEntry,
  LogEntryId,
  MembershipConfiguration,
} from '../../src/protocol/raft/log-entry.ts';
import type { RaftMessage } from '../../src/protocol/raft/messages.ts';
import type { RaftEvent } from '../../src/protocol/raft/status.ts';
import { RaftCore, type RaftCoreLimits } from '../../src/store/raft/core.ts';
import type {
  LinearizableReadMode,
  RaftCoreInput,
  RaftPersistBatch,
  RaftReady,
  ReadIndexTicket,
} from '../../src/store/raft/effects.ts';
import { InvariantChecker } from '../../src/store/raft/invariants/invariant-checker.ts';
import type {
  MembershipChange,
  MembershipChangeStartResult,
} from '../../src/store/raft/members/change.ts';
import type { HardState } from '../../src/store/raft/stored-state.ts';
import { copyAsJson } from './copy-as-json.ts';

export class Disk {
  hardState: HardState = { term: asTerm(0), votedFor: null, repairFrom: null };
  entries: LogEntry[] = [];
  commit: LogIndex = asLogIndex(0);
  /** Acknowledged, and then lost with a part of the disk or all of it. */
  readonly #lost = new Set<string>();
  hasLostData = false;

  /**
   * What storage makes of damage at `from`: the log ends before it, in a new term without a vote
   * (0005-repair.md).
   */
  damage(from: LogIndex): void {
    for (const entry of this.entries.splice(from - 1)) this.#lost.add(keyOf(entry));
    this.commit = asLogIndex(Math.min(this.commit, this.entries.length));
    const next = nextTerm(this.hardState.term);
    this.hardState = { term: next, votedFor: null, repairFrom: next };
  }

  /** Another disk takes its place, with nothing on it. */
  replace(): void {
    this.hasLostData = true;
    for (const entry of this.entries.splice(0)) this.#lost.add(keyOf(entry));
    this.commit = asLogIndex(0);
    this.hardState = { term: asTerm(0), votedFor: null, repairFrom: null };
  }

  get isEmpty(): boolean {
    return this.hardState.term === 0;
  }

  write({ hardState, entries, commit }: RaftPersistBatch): void {
    if (hardState !== null) this.hardState = hardState;
    const first = entries[0];
    if (first !== undefined) {
      assert(first.index <= this.entries.length + 1, 'batches leave no gap on disk', () => [
        first.index,
        this.entries.length,
      ]);
      assert(first.index > this.commit, 'what is committed is never overwritten on disk', () => [
        first.index,
        this.commit,
      ]);
      this.entries.splice(first.index - 1, Number.POSITIVE_INFINITY, ...entries);
    }

    this.commit = asLogIndex(Math.max(this.commit, Math.min(commit, this.entries.length)));
  }

  /** Whether the entry is here, or was until it was lost. */
  hasHeld(id: LogEntryId): boolean {
    return this.entries[id.index - 1]?.term === id.term || this.#lost.has(keyOf(id));
  }
}

const keyOf = ({ index, term: at }: LogEntryId): string => `${index}/${at}`;

export class CoreNode {
  readonly id: NodeId;
  readonly disk = new Disk();
  core: RaftCore | null = null;
  /** Handed out, not yet durable; lost in a crash. */
  unsynced: RaftReady[] = [];
  /** A full disk stores terms and votes, but no entries. */
  isFull = false;
  /** The members with which the node starts, if they are not the first ones. */
  configuration: MembershipConfiguration | null = null;
  appliedIndex: LogIndex = asLogIndex(0);
  lives = 0;

  constructor(id: NodeId) {
    this.id = id;
  }
}

export interface ClusterOptions {
  readonly ids: readonly string[];
  readonly learners?: readonly string[];
  readonly seed?: number;
  /** Whether disks write at once; otherwise each batch waits for `persist`. */
  readonly quickDisks?: boolean;
  readonly limits?: Partial<RaftCoreLimits>;
  /**
   * Not given: no leases. Of a member whose election timeout is ELECTION_MS; with another, the
   * lease is as much longer or shorter.
   */
  readonly leaseMs?: number;
  /**
   * Whether hellos are delivered. By default they are lost, and every node is told that its cluster
   * is new.
   */
  readonly hellos?: boolean;
  /** Messages are delivered as they are, which is quicker than a copy through JSON. */
  readonly sharesMessages?: boolean;
  /** Where it is another than ELECTION_MS, for a process. */
  readonly electionMsOf?: (id: NodeId, life: number) => number;
}

interface ReadAsked {
  readonly atLeast: LogIndex;
}

export const HEARTBEAT_MS = 50;
export const ELECTION_MS = 500;

export class CoreCluster {
  readonly nodes = new Map<NodeId, CoreNode>();
  readonly configuration: MembershipConfiguration;
  readonly checker = new InvariantChecker();
  /** In flight, oldest first. */
  wire: RaftMessage[] = [];
  /** Called for every message that leaves a node, before it gets on the wire; false drops it. */
  accepts: (message: RaftMessage) => boolean = () => true;
  onEvent: (id: NodeId, event: RaftEvent) => void = () => {};
  readonly quickDisks: boolean;
  readonly granted = new Map<string, LogIndex>();
  readonly failed = new Set<string>();
  readonly proposalDropped: LogEntryId[] = [];
  readonly #random: RandomSource;
  readonly #limits: Partial<RaftCoreLimits>;
  readonly #hellos: boolean;
  readonly #sharesMessages: boolean;
  readonly #leaseMs: number | null;
  readonly #electionMsOf: (id: NodeId, life: number) => number;
  readonly #reads = new Map<string, ReadAsked>();
  #now = 1_000;

  constructor({
    ids,
    learners = [],
    seed = 1,
    quickDisks = true,
    limits = {},
    leaseMs,
    hellos = false,
    ...rest
  }: ClusterOptions) {
    this.configuration = {
      voters: ids.filter((id) => !learners.includes(id)).map(asNodeId),
      outgoing: [],
      learners: learners.map(asNodeId),
    };

    this.#random = createSeededRandom(seed);
    // Told at once, so that a story needs no pauses; the storms vary it.
    this.#limits = { sendDelayMs: 0, ...limits };
    this.#leaseMs = leaseMs ?? null;
    this.#electionMsOf = rest.electionMsOf ?? (() => ELECTION_MS);
    this.quickDisks = quickDisks;
    this.#hellos = hellos;
    this.#sharesMessages = rest.sharesMessages === true;
    for (const id of ids) this.nodes.set(asNodeId(id), new CoreNode(asNodeId(id)));
  }

  get now() {
    return asMillis(this.#now);
  }

  node(id: NodeId): CoreNode {
    const node = this.nodes.get(id);
    if (node === undefined) throw new Error(`no node ${id}`);
    return node;
  }

  core(id: NodeId): RaftCore {
    const { core } = this.node(id);
    if (core === null) throw new Error(`${id} is down`);
    return core;
  }

  up(): CoreNode[] {
    return [...this.nodes.values()].filter(({ core }) => core !== null);
  }

  status(id: NodeId) {
    return this.core(id).status(this.now);
  }

  /** The leader of the highest term, if anyone leads. */
  leader(): NodeId | null {
    const leaders = this.up()
      .map(({ id }) => this.status(id))
      .filter(({ role }) => role === 'leader');
    leaders.sort((a, b) => b.term - a.term);
    return leaders[0]?.id ?? null;
  }

  /** `isNewCluster`: an operator says so. */
  start(id: NodeId, isNewCluster = false): void {
    const node = this.node(id);
    node.lives += 1;
    const { configuration } = this;
    const isKnown = [...configuration.voters, ...configuration.learners].includes(id);
    const { hardState, entries, commit } = node.disk;
    const electionMs = this.#electionMsOf(id, node.lives);
    node.core = new RaftCore({
      id,
      // A node that is added later is configured as a learner.
      configuration:
        node.configuration ?? (isKnown ? configuration : { ...configuration, learners: [id] }),
      hardState,
      entries: [...entries],
      commitHint: commit,
      now: this.now,
      random: this.#random.fork(`${id}/${node.lives}`),
      heartbeatMs: HEARTBEAT_MS,
      electionMs,
      limits: this.#limits,
      ...(this.#leaseMs === null ? {} : { leaseMs: (this.#leaseMs * electionMs) / ELECTION_MS }),
      incarnation: node.lives,
      isNewCluster: isNewCluster || !this.#hellos,
    });

    node.unsynced = [];
    node.appliedIndex = asLogIndex(0);
    this.checker.restarted(id);
    this.collect(id);
  }

  startAll(isNewCluster = false): this {
    for (const id of this.nodes.keys()) this.start(id, isNewCluster);
    return this;
  }

  /** Loses everything that is not on disk. */
  crash(id: NodeId): void {
    const node = this.node(id);
    node.core = null;
    node.unsynced = [];
  }

  /**
   * The node is down and gets another disk. No message from before reaches it or comes from it
   * afterwards: its connections have ended.
   */
  wipe(id: NodeId): void {
    this.crash(id);
    this.node(id).disk.replace();
    this.checker.diskLost(id);
    this.wire = this.wire.filter(({ from, to }) => from !== id && to !== id);
  }

  advance(ms: number): void {
    this.#now += ms;
  }

  step(id: NodeId, input: RaftCoreInput): void {
    this.core(id).step(this.now, input);
    this.collect(id);
  }

  /** Ticks `id` if its deadline has come. */
  tick(id: NodeId): void {
    if (this.core(id).deadline <= this.now) this.step(id, { type: 'tick' });
  }

  /** Another machine, which is yet to be added to the cluster. */
  createNode(id: NodeId): void {
    this.nodes.set(id, new CoreNode(id));
    this.start(id);
  }

  changeMembers(
    id: NodeId,
    change: MembershipChange,
    isForced = false,
  ): MembershipChangeStartResult {
    const result = this.core(id).changeMembers(this.now, change, isForced);
    this.collect(id);
    return result;
  }

  propose(id: NodeId, data: string) {
    const result = this.core(id).propose(this.now, asWallClockTime(this.#now), data);
    this.collect(id);
    return result;
  }

  /** Returns the read's name, or null when `id` does not lead. */
  read(id: NodeId, path: LinearizableReadMode = 'leader'): string | null {
    // A linearizable read must see all that any node or client could already know to be committed.
    const atLeast = this.checker.commitIndex;
    const result = this.core(id).readIndex(this.now, path);
    if (!result.ok) return null;
    const name = this.#readName(id, result.ticket);
    this.#reads.set(name, { atLeast });
    this.collect(id);
    return name;
  }

  /** Takes `message` off the wire and gives it to its receiver, if that is up. */
  deliver(message: RaftMessage): void {
    this.drop(message);
    this.hand(message);
  }

  drop(message: RaftMessage): void {
    const place = this.wire.indexOf(message);
    if (place >= 0) this.wire.splice(place, 1);
  }

  hand(message: RaftMessage): void {
    // No core ever shares an object with another.
    const copy = this.#sharesMessages ? message : copyAsJson(message);
    if (this.node(message.to).core !== null) {
      this.step(message.to, { type: 'message', message: copy });
    }
  }

  /** The oldest batch of `id` becomes durable. */
  persist(id: NodeId): void {
    const node = this.node(id);
    const ready = node.unsynced.shift();
    if (ready === undefined || node.core === null) return;
    if (node.isFull && ready.seq !== null && ready.persist?.entries.length) {
      this.#refuseBatches(node, [ready, ...node.unsynced.splice(0)]);
      return;
    }
    if (ready.persist !== null) node.disk.write(ready.persist);
    for (const message of ready.messagesAfterPersist) this.#send(message);
    if (ready.seq !== null) this.step(id, { type: 'persisted', seq: ready.seq });
  }

  /** As on a replica, no message that waited for one of these batches is sent. */
  #refuseBatches(node: CoreNode, batches: readonly RaftReady[]): void {
    for (const { persist, seq } of batches) {
      if (persist?.hardState) node.disk.hardState = persist.hardState;
      if (seq !== null) {
        node.core?.step(this.now, { type: persist?.entries.length ? 'no-room' : 'persisted', seq });
      }
    }
    this.collect(node.id);
  }

  /** Carries out all Readys of `id`. */
  collect(id: NodeId): void {
    const node = this.node(id);
    const core = this.core(id);
    const wasReady = core.hasReady();
    while (core.hasReady()) {
      const ready = core.ready();
      for (const message of ready.messages) this.#send(message);
      node.unsynced.push(ready);
      this.#apply(node, ready);
    }

    this.#observe(id);
    if (wasReady && this.quickDisks) {
      while (node.unsynced.length > 0 && node.core === core) this.persist(id);
    }
  }

  #send(message: RaftMessage): void {
    this.checker.sent(message);
    // A leader grants itself a lease only after the hellos of the others.
    if (message.type === 'hello' && !this.#hellos && this.#leaseMs === null) return;
    if (this.accepts(message)) this.wire.push(message);
  }

  #apply(node: CoreNode, ready: RaftReady): void {
    for (const entry of ready.committed) {
      assert(
        entry.index === node.appliedIndex + 1,
        'entries are applied one by one, in order',
        () => [node.id, node.appliedIndex, entry.index],
      );
      node.appliedIndex = entry.index;
    }

    for (const { ticket, index } of ready.grantedReads) {
      const name = this.#readName(node.id, ticket);
      const asked = this.#reads.get(name);
      assert(
        asked !== undefined && this.#reads.delete(name),
        'a read is answered once',
        () => name,
      );
      assert(index >= asked.atLeast, 'no read is stale', () => [name, index, asked.atLeast]);
      this.granted.set(name, index);
    }

    for (const ticket of ready.failedReads) {
      const name = this.#readName(node.id, ticket);
      assert(this.#reads.delete(name), 'a read is answered once', () => name);
      this.failed.add(name);
    }

    this.proposalDropped.push(...ready.truncated);
    for (const event of ready.events) this.onEvent(node.id, event);
  }

  #observe(id: NodeId): void {
    const core = this.core(id);
    const status = core.status(this.now);
    const before = this.checker.commitIndex;
    this.checker.observe({ status, entries: (from, limit) => core.entries(from, limit) });

    // Whatever is committed is on the disks of a majority, without anyone's word for it (or was,
    // before damage took it).
    for (
      let index = logIndexAfter(before);
      index <= this.checker.commitIndex;
      index = logIndexAfter(index)
    ) {
      const at = core.termAt(index) ?? asTerm(0);
      const { outgoing, voters } = status.configuration;
      // A joint configuration may have begun only after the commit.
      const deciding = outgoing.length === 0 ? voters : outgoing;
      const durable = deciding.filter((each) =>
        this.nodes.get(each)?.disk.hasHeld({ index, term: at }),
      );
      assert(
        durable.length > deciding.length / 2,
        'what is committed is on the disks of a majority',
        () => ({ id, index, at }),
      );
    }

    for (const never of this.proposalDropped) {
      assert(
        !this.checker.isCommitted(never),
        'what was reported as never happened is never committed',
        () => never,
      );
    }
  }

  /** Reads without an answer whose caller still waits. */
  openReads(): string[] {
    const lives = this.up().map(({ id, lives }) => `${id}/${lives}/`);
    return [...this.#reads.keys()].filter((name) => lives.some((life) => name.startsWith(life)));
  }

  #readName(id: NodeId, ticket: ReadIndexTicket): string {
    return `${id}/${this.node(id).lives}/${ticket}`;
  }
}
