/**
 * A seeded history of Raft, written by the real storage to disks in memory. It has elections,
 * overwritten entries, member changes, and both local and installed snapshots. It remembers every
 * log that has ever existed.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  asLogIndex,
  asNodeId,
  asTerm,
  asWallClockTime,
  type NodeId,
} from '../../../../../src/base/brand.ts';
import type { RandomSource } from '../../../../../src/base/random.ts';
import type {
  LogEntry,
  LogEntryId,
  MembershipConfiguration,
} from '../../../../../src/protocol/raft/log-entry.ts';
import { tallyVotes } from '../../../../../src/protocol/raft/quorum.ts';
import { encodeKvCommand } from '../../../../../src/store/kv/command-text.ts';
import { KvMachine } from '../../../../../src/store/kv/machine.ts';
import { createSnapshotChunkSource } from '../../../../../src/store/kv/snapshot.ts';
import type { StoredSnapshot } from '../../../../../src/store/raft/stored-state.ts';
import { CrashableMemoryDisk } from '../../../../../src/store/storage/memory/memory-disk.ts';
import {
  type OpenedRaftLogStore,
  openRaftLogStore,
} from '../../../../../src/store/storage/open-log-store.ts';
import type { Step } from '../../../../../src/store/storage/sequence.ts';
import { CLUSTER_ID } from '../written-node.ts';

export const keyOf = ({ index, term }: { index: number; term: number }) => `${index} ${term}`;
export const pick = <T>(random: RandomSource, list: readonly T[]) =>
  list[random.integer(0, list.length)] as T;

export function stateOf(log: readonly LogEntry[]) {
  const machine = new KvMachine();
  for (const { data, index, kind, time } of log) {
    if (kind === 'command') machine.applyEntry(index, data, time);
  }
  return machine;
}

export class Member {
  readonly id: NodeId;
  readonly disk: CrashableMemoryDisk;
  readonly #segmentBytes: number;
  opened: OpenedRaftLogStore;
  log: readonly LogEntry[] = [];
  term = 0;
  commit = 0;
  snapshotIndex = 0;

  constructor(id: NodeId, segmentBytes: number, disk = new CrashableMemoryDisk()) {
    this.disk = disk;
    this.id = id;
    this.#segmentBytes = segmentBytes;
    this.opened = this.open();
  }

  call<T>(step: Step<T>): T {
    let result: T | null | undefined;
    step((error, value) => {
      if (error !== null) throw error;
      result = value;
    });
    this.disk.run();
    return result as T;
  }

  open() {
    const limits = { segmentBytes: this.#segmentBytes, aheadBytes: 512 };
    const options = {
      disk: this.disk,
      dir: '/data',
      clusterId: CLUSTER_ID,
      nodeId: this.id,
      alone: false,
      limits,
    };
    this.opened = this.call<OpenedRaftLogStore>((done) => openRaftLogStore(options, done));
    return this.opened;
  }

  close() {
    this.call((done) => this.opened.store.close(done));
  }

  append(entries: readonly LogEntry[], reset?: StoredSnapshot) {
    const hardState = {
      term: asTerm(this.term),
      votedFor: null,
      repairFrom: this.opened.recovered.hardState.repairFrom,
    };
    this.call((done) =>
      this.opened.store.append(
        { hardState, entries, commit: asLogIndex(this.commit), ...(reset && { reset }) },
        done,
      ),
    );
  }

  compact() {
    this.opened.snapshots.retire((_, upTo) =>
      this.opened.store.compact(asLogIndex(upTo ?? 0), () => {}),
    );
    this.disk.run();
  }
}

const compareLogs = (a: readonly LogEntry[], b: readonly LogEntry[]) =>
  (a.at(-1)?.term ?? 0) - (b.at(-1)?.term ?? 0) || a.length - b.length;

export class WrittenHistory {
  readonly members: readonly Member[];
  readonly seen = new Set<'overwrite' | 'installed snapshot' | 'member change'>();
  committed: readonly LogEntry[] = [];
  readonly #random: RandomSource;
  readonly #logs = new Map<string, readonly LogEntry[]>();
  #leader: Member | null = null;
  #term = 0;

  constructor(random: RandomSource) {
    this.#random = random;
    const segmentBytes = pick(random, [3_000, 50_000]);
    this.members = Array.from(
      { length: pick(random, [1, 3, 3, 3, 5]) },
      (_, at) => new Member(asNodeId(`n${at + 1}`), segmentBytes),
    );
    const takesSnapshots = random.next() < 0.6;
    for (let step = 0; step < 30 * this.members.length; step += 1) this.#step(takesSnapshots);
    for (const member of this.members) member.close();
  }

  logEndingWith(last: LogEntryId) {
    return this.#logs.get(keyOf(last));
  }

  configurationOf(log: readonly LogEntry[]): MembershipConfiguration {
    const entry = log.findLast(({ kind }) => kind === 'config');
    return entry === undefined
      ? { voters: this.members.map(({ id }) => id), outgoing: [], learners: [] }
      : JSON.parse(entry.data);
  }

  #step(takesSnapshots: boolean) {
    const member = pick(this.#random, this.members);
    const choice = this.#random.integer(0, 20);
    const leader = this.#leader;
    if (leader === null || choice < 2) {
      this.#elect(member);
    } else if (choice < 4 && takesSnapshots && member.commit > member.snapshotIndex) {
      this.#writeSnapshot(member);
      member.compact();
    } else if (choice === 4) {
      this.#changeMembers(leader, member);
    } else if (member === leader) {
      this.#put(leader);
    } else {
      this.#replicate(leader, member);
    }

    if (this.#leader !== null) this.#commit(this.#leader);
  }

  #isQuorum({ log }: Member, members: readonly Member[]) {
    return (
      tallyVotes(this.configurationOf(log), new Set(members.map(({ id }) => id)), new Set()) ===
      'won'
    );
  }

  #elect(candidate: Member) {
    const voters = this.members.filter(({ log }) => compareLogs(candidate.log, log) >= 0);
    if (!this.#isQuorum(candidate, voters)) return;
    this.#term += 1;
    this.#leader = candidate;
    for (const voter of voters) {
      voter.term = this.#term;
      voter.append([]);
    }
    candidate.append([this.#propose(candidate, 'noop', '')]);
  }

  #propose(leader: Member, kind: LogEntry['kind'], data: string): LogEntry {
    const entry = {
      index: asLogIndex(leader.log.length + 1),
      term: asTerm(this.#term),
      time: asWallClockTime(this.#logs.size + 1),
      kind,
      data,
    };
    leader.log = [...leader.log, entry];
    this.#logs.set(keyOf(entry), leader.log);
    return entry;
  }

  #put(leader: Member) {
    const entries = Array.from({ length: this.#random.integer(1, 4) }, () => {
      const value = `${this.#term}${pick(this.#random, ['', '\0', 'é'])}${'x'.repeat(this.#random.integer(0, 80))}`;
      return this.#propose(
        leader,
        'command',
        encodeKvCommand({ type: 'put', key: `k${leader.log.length + 1}`, value, request: null }),
      );
    });
    leader.append(entries);
  }

  /** Adds or removes `member` through a joint configuration, or leaves the present one. */
  #changeMembers(leader: Member, { id }: Member) {
    const isPending = leader.log.slice(leader.commit).some(({ kind }) => kind !== 'command');
    if (isPending || id === leader.id) return;
    const { outgoing, voters } = this.configurationOf(leader.log);
    const changed = voters.includes(id)
      ? voters.filter((voter) => voter !== id)
      : [...voters, id].sort();
    if (changed.length === 0) return;
    const next =
      outgoing.length > 0 ? { voters, outgoing: [] } : { voters: changed, outgoing: voters };
    leader.append([this.#propose(leader, 'config', JSON.stringify({ ...next, learners: [] }))]);
    this.seen.add('member change');
  }

  #replicate(leader: Member, follower: Member) {
    const matching = follower.log.filter((entry, at) => entry === leader.log[at]).length;
    follower.term = this.#term;
    if (matching < leader.snapshotIndex) return this.#installSnapshot(leader, follower);
    const entries = leader.log.slice(matching, matching + this.#random.integer(1, 9));
    if (entries.length === 0) return;
    if (matching < follower.log.length) this.seen.add('overwrite');
    follower.log = leader.log.slice(0, matching + entries.length);
    follower.commit = Math.max(follower.commit, Math.min(leader.commit, follower.log.length));
    follower.append(entries);
  }

  #installSnapshot(leader: Member, follower: Member) {
    follower.append([]);
    follower.log = leader.log.slice(0, leader.snapshotIndex);
    follower.commit = leader.snapshotIndex;
    follower.append([], this.#writeSnapshot(follower));
    if (this.#random.next() < 0.5) follower.compact();
    this.seen.add('installed snapshot');
  }

  #writeSnapshot(member: Member) {
    const log = member.log.slice(0, member.commit);
    const { index, term, time } = log.at(-1) as LogEntry;
    const metadata = { last: { index, term }, time, configuration: this.configurationOf(log) };
    member.snapshotIndex = index;
    return member.call<StoredSnapshot>((done) =>
      member.opened.snapshots.write(metadata, createSnapshotChunkSource(stateOf(log), 1_000), done),
    );
  }

  #commit(leader: Member) {
    const holdersOf = (entry: LogEntry) =>
      this.members.filter(({ log }) => log[entry.index - 1] === entry);
    const newest = leader.log.findLast(
      (entry) => entry.term === this.#term && this.#isQuorum(leader, holdersOf(entry)),
    );
    if (newest === undefined || newest.index <= leader.commit) return;
    leader.commit = newest.index;
    this.committed = leader.log.slice(0, newest.index);
  }
}

export function copyToFolder({ disk }: Member, folder: string) {
  for (const path of disk.paths()) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), disk.peek(path) ?? '');
  }
  return join(folder, 'data');
}
