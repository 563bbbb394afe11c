/** Several replicas in virtual time over simulated disks and links: one plain loop, the same run for the same seed. */

import {
  asLogIndex,
  asMillis,
  asNodeId,
  asTerm,
  asWallClockTime,
  type LogIndex,
  type Millis,
  type NodeId,
} from '../../src/base/brand.ts';
import { createSeededRandom, type RandomSource } from '../../src/base/random.ts';
import { BEFORE_FIRST_LOG_ENTRY } from '../../src/store/raft/log/log.ts';
import type { RaftEvent, RaftMessage, RaftPersistBatch } from '../../src/store/raft/messages.ts';
import type { HardState, LogEntry } from '../../src/store/raft/stored-state.ts';
import type { ProposalAdmissionTraits } from '../../src/store/replica/options.ts';
import type { LinearizableReadOutcome, ProposalOutcome } from '../../src/store/replica/pending-replies.ts';
import type {
  CancelFunction,
  ErrorFirstCallback,
  LogAppendCallback,
  RaftLogStore,
  ReplicaClock,
  SnapshotStore,
} from '../../src/store/replica/ports.ts';
import { Replica } from '../../src/store/replica/replica.ts';
import type { SnapshotPolicy } from '../../src/store/replica/snapshotter.ts';
import type { StateDivergence } from '../../src/store/replica/state-comparison.ts';
import { copyAsJson } from './copy-as-json.ts';

interface Scheduled {
  readonly at: number;
  readonly order: number;
  readonly run: () => void;
  cancelled: boolean;
}

class Disk {
  hardState: HardState = { term: asTerm(0), votedFor: null, repairFrom: null };
  entries: LogEntry[] = [];
  commitHint = asLogIndex(0);

  write(batch: RaftPersistBatch): void {
    if (batch.hardState !== null) this.hardState = batch.hardState;
    const first = batch.entries[0];
    if (first !== undefined) this.entries = [...this.entries.slice(0, first.index - 1), ...batch.entries];
    if (batch.commit > this.commitHint && batch.commit <= this.entries.length) this.commitHint = batch.commit;
  }
}

class Member {
  readonly id: NodeId;
  readonly disk = new Disk();
  replica: Replica | null = null;
  /** Callbacks of an earlier life are void. */
  life = 0;
  readonly events: RaftEvent[] = [];
  /** What its replica found last, as a file would keep it. */
  divergence: StateDivergence | null = null;
  fatal: Error | null = null;

  constructor(id: NodeId) {
    this.id = id;
  }
}

/** Snapshots that are begun and never ready. */
const noSnapshots = (begins: (index: LogIndex) => void): SnapshotStore => ({
  newest: null,
  onHistoryLost: () => {},
  write: ({ last }) => {
    begins(last.index);
    return () => {};
  },
  offer: (snapshot) => snapshot,
  read: () => {},
  verify: () => {},
  receive: () => {},
  retire: () => {},
});

export class ReplicaWorld {
  readonly members: readonly Member[];
  readonly random: RandomSource;
  /** Directed links that deliver nothing: `n1>n2`. */
  readonly cut = new Set<string>();
  /** Messages that were sent, by their type. */
  readonly sent = new Map<RaftMessage['type'], number>();
  syncMs = 1;
  linkMs = 1;
  /** Where each member began its snapshot; these are never ready, so there is one in each of its lives. */
  readonly snapshotsBegun = new Map<NodeId, LogIndex>();
  readonly #snapshotPolicy: Partial<SnapshotPolicy>;
  readonly #sendsHellos: boolean;
  /** Members whose disk fails from now on. */
  readonly brokenDisks = new Set<NodeId>();
  #now = 1_000;
  #order = 0;
  #queue: Scheduled[] = [];

  /** `sendsHellos`: members tell each other what they understand. */
  constructor(size: number, seed = 1, snapshotPolicy: Partial<SnapshotPolicy> = {}, sendsHellos = false) {
    this.#snapshotPolicy = snapshotPolicy;
    this.#sendsHellos = sendsHellos;
    this.random = createSeededRandom(seed);
    this.members = Array.from({ length: size }, (_, i) => new Member(asNodeId(`n${i + 1}`)));
    for (const member of this.members) this.start(member.id);
  }

  get now(): Millis {
    return asMillis(this.#now);
  }

  member(id: NodeId): Member {
    const member = this.members.find((each) => each.id === id);
    if (member === undefined) throw new Error(`no member ${id}`);
    return member;
  }

  replica(id: NodeId): Replica {
    const { replica } = this.member(id);
    if (replica === null) throw new Error(`${id} is down`);
    return replica;
  }

  start(id: NodeId): void {
    const member = this.member(id);
    member.life += 1;
    const { disk, life } = member;
    const alive = (): boolean => member.life === life;
    member.replica = new Replica({
      id,
      configuration: { voters: this.members.map((each) => each.id), outgoing: [], learners: [] },
      recovered: {
        snapshot: null,
        offset: BEFORE_FIRST_LOG_ENTRY,
        hardState: disk.hardState,
        entries: [...disk.entries],
        commitHint: disk.commitHint,
        tornBytes: 0,
        damage: null,
      },
      clock: this.#clock(alive),
      random: this.random.fork(`${id}/${life}`),
      logStore: this.#logStore(id, disk, alive),
      snapshots: noSnapshots((index) => this.snapshotsBegun.set(id, index)),
      snapshotPolicy: this.#snapshotPolicy,
      transport: { send: (message) => this.#deliver(message) },
      incarnation: life,
      isNewCluster: life === 1,
      heartbeatMs: 50,
      electionMs: 500,
      divergence: member.divergence,
      onDivergence: (divergence) => {
        member.divergence = divergence;
      },
      onEvent: (event) => member.events.push(event),
      onFatal: (error) => {
        member.fatal = error;
      },
    });
  }

  /** Loses all that was not yet synced, as a power failure does. The others see the connection close when `seen`. */
  kill(id: NodeId, seen = true): void {
    const member = this.member(id);
    member.life += 1;
    member.replica = null;
    if (!seen) return;
    for (const other of this.members) if (other.id !== id) this.#after(2, () => other.replica?.peerClosed(id));
  }

  isolate(id: NodeId): void {
    for (const other of this.members) {
      this.cut.add(`${id}>${other.id}`);
      this.cut.add(`${other.id}>${id}`);
    }
  }

  leader(): NodeId | null {
    let best: { id: NodeId; term: number } | null = null;
    for (const { id, replica } of this.members) {
      const status = replica?.coreStatus();
      if (status?.role === 'leader' && status.term > (best?.term ?? -1)) best = { id, term: status.term };
    }
    return best?.id ?? null;
  }

  run(forMs: number): void {
    const end = this.#now + forMs;
    while (this.#step(end));
    this.#now = end;
  }

  /** Runs until `done` holds; throws when it does not within `limitMs` of virtual time. */
  until(what: string, done: () => boolean, limitMs = 20_000): void {
    const end = this.#now + limitMs;
    while (!done()) if (!this.#step(end)) throw new Error(`not within ${limitMs} virtual ms: ${what}`);
  }

  elect(): NodeId {
    this.until('a leader', () => this.leader() !== null);
    return this.leader() ?? asNodeId('');
  }

  propose(
    id: NodeId,
    data: string,
    deadlineMs = 5_000,
    traits: ProposalAdmissionTraits = {},
  ): { outcome: ProposalOutcome | null } {
    const result: { outcome: ProposalOutcome | null } = { outcome: null };
    this.replica(id).propose(
      data,
      asMillis(this.#now + deadlineMs),
      (outcome) => {
        if (result.outcome !== null) throw new Error('answered twice');
        result.outcome = outcome;
      },
      traits,
    );
    return result;
  }

  read(id: NodeId, deadlineMs = 5_000): { outcome: LinearizableReadOutcome | null } {
    const result: { outcome: LinearizableReadOutcome | null } = { outcome: null };
    this.replica(id).read(asMillis(this.#now + deadlineMs), (outcome) => {
      if (result.outcome !== null) throw new Error('answered twice');
      result.outcome = outcome;
    });
    return result;
  }

  #deliver(message: RaftMessage): void {
    if (message.type === 'hello' && !this.#sendsHellos) return;
    this.sent.set(message.type, (this.sent.get(message.type) ?? 0) + 1);
    if (this.cut.has(`${message.from}>${message.to}`)) return;
    // No two members may share an object.
    const copy = copyAsJson(message);
    const life = this.member(message.to).life;
    this.#after(this.linkMs, () => {
      const target = this.member(message.to);
      if (target.life === life) target.replica?.receive(copy);
    });
  }

  #logStore(id: NodeId, disk: Disk, alive: () => boolean): RaftLogStore {
    let freeAt = 0;
    return {
      append: (batch: RaftPersistBatch, done: LogAppendCallback) => {
        freeAt = Math.max(freeAt, this.#now) + this.syncMs;
        this.#after(freeAt - this.#now, () => {
          if (!alive()) return;
          if (this.brokenDisks.has(id)) {
            done(new Error('EIO'), undefined);
            return;
          }
          disk.write(batch);
          done(null, undefined);
        });
      },
      isFull: false,
      compact: (_: LogIndex, done: ErrorFirstCallback) => done(null, undefined),
      syncTimes: () => ({ p50Ms: 0, p99Ms: 0, maxMs: 0, count: 0 }),
      close: (done: ErrorFirstCallback) => done(null, undefined),
    };
  }

  #clock(alive: () => boolean): ReplicaClock {
    const guarded = (run: () => void) => () => {
      if (alive()) run();
    };
    return {
      now: () => this.now,
      wallTime: () => asWallClockTime(1_700_000_000_000 + this.#now),
      after: (delay, run) => this.#after(delay, guarded(run)),
      soon: (run) => void this.#after(0, guarded(run)),
    };
  }

  #after(delay: number, run: () => void): CancelFunction {
    const scheduled: Scheduled = { at: this.#now + delay, order: this.#order++, run, cancelled: false };
    this.#queue.push(scheduled);
    return () => {
      scheduled.cancelled = true;
    };
  }

  #step(end: number): boolean {
    let next: Scheduled | undefined;
    for (const each of this.#queue) {
      if (next === undefined || each.at < next.at || (each.at === next.at && each.order < next.order)) next = each;
    }
    if (next === undefined || next.at > end) return false;
    this.#queue.splice(this.#queue.indexOf(next), 1);
    this.#now = Math.max(this.#now, next.at);
    if (!next.cancelled) next.run();
    return true;
  }
}
