/**
 * Logs that begin after a snapshot: what a follower does with a leader's, and what a leader does
 * for a follower that is behind.
 */
import { describe, expect, it } from 'vitest';
import {
  asLogIndex,
  asMillis,
  asNodeId,
  asTerm,
  asWallClockTime,
  type NodeId,
} from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import type {
  LogEntry,
  LogEntryId,
  MembershipConfiguration,
} from '../../../src/protocol/raft/log-entry.ts';
import type { RaftMessage } from '../../../src/protocol/raft/messages.ts';
import { RaftCore } from '../../../src/store/raft/core.ts';
import type { RaftCoreInput, RaftReady } from '../../../src/store/raft/effects.ts';
import { BEFORE_FIRST_LOG_ENTRY } from '../../../src/store/raft/log/log.ts';
import type { RaftCoreLimits } from '../../../src/store/raft/options.ts';
import type { StoredSnapshot } from '../../../src/store/raft/stored-state.ts';

const N1 = asNodeId('n1');
const N2 = asNodeId('n2');
const N3 = asNodeId('n3');
const N4 = asNodeId('n4');
const THREE: MembershipConfiguration = { voters: [N1, N2, N3], outgoing: [], learners: [] };
const FOUR: MembershipConfiguration = { voters: [N1, N2, N3, N4], outgoing: [], learners: [] };

const at = (index: number, inTerm: number): LogEntryId => ({
  index: asLogIndex(index),
  term: asTerm(inTerm),
});
const entry = (index: number, inTerm: number, data = `c${index}`): LogEntry => ({
  ...at(index, inTerm),
  time: asWallClockTime(index),
  kind: 'command',
  data,
});
const run = (from: number, to: number, inTerm: number): LogEntry[] =>
  Array.from({ length: to - from + 1 }, (_, i) => entry(from + i, inTerm));
const snapshotAt = (index: number, inTerm: number, configuration = THREE): StoredSnapshot => ({
  last: at(index, inTerm),
  time: asWallClockTime(index),
  configuration,
  sizeBytes: 1_000,
  hash: 'ab'.repeat(32),
});

/** One core whose disk writes at once. */
class Member {
  readonly core: RaftCore;
  readonly sent: RaftMessage[] = [];
  readonly readies: RaftReady[] = [];
  now = 1_000;

  constructor(parts: {
    id?: NodeId;
    term: number;
    entries?: LogEntry[];
    offset?: LogEntryId;
    snapshot?: StoredSnapshot;
    commit?: number;
    limits?: Partial<RaftCoreLimits>;
  }) {
    this.core = new RaftCore({
      id: parts.id ?? N2,
      configuration: THREE,
      hardState: { term: asTerm(parts.term), votedFor: null, repairFrom: null },
      entries: parts.entries ?? [],
      offset: parts.offset ?? parts.snapshot?.last ?? BEFORE_FIRST_LOG_ENTRY,
      snapshot: parts.snapshot ?? null,
      commitHint: asLogIndex(parts.commit ?? 0),
      now: asMillis(this.now),
      random: createSeededRandom(1),
      incarnation: 1,
      isNewCluster: true,
      heartbeatMs: 50,
      electionMs: 500,
      limits: { sendDelayMs: 0, snapshotPieceBytes: 300, inflightPieces: 2, ...parts.limits },
    });

    this.collect();
  }

  step(input: RaftCoreInput): this {
    this.core.step(asMillis(this.now), input);
    return this.collect();
  }

  hears(message: Partial<RaftMessage> & Pick<RaftMessage, 'type' | 'from'>): this {
    const base = { to: this.status.id, term: this.status.term, readRound: 0 };
    return this.step({ type: 'message', message: { ...base, ...message } as RaftMessage });
  }

  append(previous: LogEntryId, entries: LogEntry[], commit: number, inTerm = 5): this {
    return this.hears({
      type: 'append-request',
      from: N1,
      term: asTerm(inTerm),
      previous,
      entries,
      commit: asLogIndex(commit),
    });
  }

  piece(snapshot: StoredSnapshot, inTerm = 5): this {
    return this.hears({
      type: 'install-snapshot',
      from: N1,
      term: asTerm(inTerm),
      snapshot,
      offset: 0,
      data: Buffer.alloc(3),
    });
  }

  get status() {
    return this.core.status(asMillis(this.now));
  }

  collect(): this {
    while (this.core.hasReady()) {
      const ready = this.core.ready();
      this.readies.push(ready);
      this.sent.push(
        ...ready.messages.filter(({ type }) => type !== 'hello'),
        ...ready.messagesAfterPersist,
      );
      if (ready.seq !== null) {
        this.core.step(asMillis(this.now), { type: 'persisted', seq: ready.seq });
      }
    }

    return this;
  }

  last(type: RaftMessage['type']): RaftMessage | undefined {
    return this.sent.findLast((message) => message.type === type);
  }
}

/** n1, elected by n2 in term 6, with a log that begins after 100. */
function leader(limits: Partial<RaftCoreLimits> = {}): Member {
  const snapshot = snapshotAt(100, 4);
  const member = new Member({
    id: N1,
    term: 5,
    snapshot,
    offset: at(90, 4),
    entries: run(91, 120, 4),
    limits,
  });

  member.step({ type: 'campaign' });
  member.hears({
    type: 'vote-reply',
    from: N2,
    term: asTerm(6),
    preVote: true,
    granted: true,
    refusal: null,
  });

  member.hears({
    type: 'vote-reply',
    from: N2,
    term: asTerm(6),
    preVote: false,
    granted: true,
    refusal: null,
  });

  expect(member.status.role).toBe('leader');
  return member;
}

describe('a follower that is sent a snapshot', () => {
  it('asks for it to be stored, and takes its place once it is there', () => {
    const member = new Member({ term: 4, entries: run(1, 20, 1), commit: 10 });
    const snapshot = snapshotAt(50, 3);
    member.piece(snapshot);
    expect(member.readies.flatMap(({ piecesReceived }) => piecesReceived)).toHaveLength(1);
    expect(member.status.lastIndex).toBe(20);
    member.step({ type: 'snapshot-received', snapshot });
    expect(member.status).toMatchObject({
      lastIndex: 50,
      lastTerm: 3,
      commitIndex: 50,
      snapshotIndex: 50,
      compactedIndex: 50,
      durableIndex: 50,
    });

    const installed = member.readies.find(({ restore }) => restore !== null);
    expect(installed?.restore).toEqual(snapshot);
    expect(installed?.persist).toMatchObject({ reset: snapshot, entries: [] });
    expect(member.last('append-reply')).toMatchObject({ to: N1, matched: 50, hint: at(50, 3) });
    member.append(at(50, 3), run(51, 52, 5), 52);
    expect(member.readies.flatMap(({ committed }) => committed).map(({ index }) => index)).toEqual([
      ...Array.from({ length: 10 }, (_, i) => i + 1),
      51,
      52,
    ]);
  });

  it('is not taken back in time by a late one (etcd#18055)', () => {
    const member = new Member({ term: 4, entries: run(1, 60, 3), commit: 55 });
    member
      .piece(snapshotAt(50, 3))
      .step({ type: 'snapshot-received', snapshot: snapshotAt(50, 3) });
    expect(
      member.readies.every(
        ({ restore, piecesReceived }) => restore === null && piecesReceived.length === 0,
      ),
    ).toBe(true);
    expect(member.status).toMatchObject({ lastIndex: 60, commitIndex: 55, compactedIndex: 0 });
    expect(member.last('append-reply')).toMatchObject({ matched: 55 });
  });

  it('keeps its log when that holds the end of the snapshot, and drops all of it otherwise (openraft#559)', () => {
    const same = new Member({ term: 4, entries: run(1, 60, 3), commit: 10 });
    same.step({ type: 'snapshot-received', snapshot: snapshotAt(50, 3) });
    expect(same.status).toMatchObject({ lastIndex: 60, commitIndex: 50, compactedIndex: 0 });
    const other = new Member({ term: 4, entries: run(1, 60, 2), commit: 10 });
    other.step({ type: 'snapshot-received', snapshot: snapshotAt(50, 3) });
    expect(other.status).toMatchObject({ lastIndex: 50, commitIndex: 50, compactedIndex: 50 });
  });

  it('does not need what its log can bring', () => {
    const member = new Member({ term: 4, entries: run(1, 60, 3), commit: 10 });
    member.piece(snapshotAt(50, 3));
    expect(member.readies.flatMap(({ piecesReceived }) => piecesReceived)).toEqual([]);
    expect(member.status.commitIndex).toBe(50);
    expect(member.last('append-reply')).toMatchObject({ matched: 50 });
  });

  // The bug: the answer repeated the old leader's round of reads. If that leader led the newer term
  // by then, a late answer confirmed a read of its new reign, even when it was cut off.
  it('tells an old leader of the newer term', () => {
    const member = new Member({ term: 7, entries: run(1, 5, 3) });
    member.piece(snapshotAt(50, 3), 5);
    expect(member.readies.flatMap(({ piecesReceived }) => piecesReceived)).toEqual([]);
    expect(member.last('append-reply')).toMatchObject({ term: 7, matched: null });
    // The leader of term 5 may lead term 7 by now, and count its rounds from the beginning.
    const late = { previous: at(5, 3), entries: [], commit: asLogIndex(0), readRound: 94 };
    member.hears({ type: 'append-request', from: N1, term: asTerm(5), ...late });
    expect(member.last('append-reply')).toMatchObject({ term: 7, matched: null, readRound: 0 });
  });
});

describe('a log that begins after a snapshot', () => {
  it('an installed snapshot brings its configuration (openraft#1808)', () => {
    const member = new Member({ term: 4, entries: run(1, 20, 1) });
    member.step({ type: 'snapshot-received', snapshot: snapshotAt(50, 3, FOUR) });
    expect(member.status.configuration).toEqual(FOUR);
    expect(member.core.snapshotHead(asLogIndex(50))).toMatchObject({
      configuration: FOUR,
      last: at(50, 3),
    });

    member.append(at(50, 3), run(51, 51, 5), 51);
    expect(member.core.snapshotHead(asLogIndex(51))).toMatchObject({
      configuration: FOUR,
      last: at(51, 5),
    });
  });

  // The bug: a node that was configured with a wrong list put it into a snapshot, and the others
  // refused the node for good.
  it('is not taken with a list of members that no leader has worked with', () => {
    const member = new Member({ term: 4, entries: run(1, 20, 4), commit: 20 });
    expect(member.core.snapshotHead(asLogIndex(20))).toBeNull();
    member.append(at(20, 4), [], 20);
    expect(member.core.snapshotHead(asLogIndex(20))).toMatchObject({ configuration: THREE });
    const later = new Member({
      term: 4,
      snapshot: snapshotAt(10, 4, FOUR),
      entries: run(11, 20, 4),
      commit: 20,
    });
    expect(later.core.snapshotHead(asLogIndex(20))).not.toBeNull();
  });

  it('an append that begins before the log adds only what is behind it (willemt/raft#118)', () => {
    const member = new Member({
      term: 5,
      snapshot: snapshotAt(50, 3),
      entries: run(51, 55, 3),
      commit: 52,
    });

    member.append(at(40, 3), run(41, 58, 3), 58);
    expect(member.status).toMatchObject({ lastIndex: 58, commitIndex: 58, compactedIndex: 50 });
    expect(member.last('append-reply')).toMatchObject({ matched: 58 });
    member.append(at(30, 2), [...run(31, 40, 2), ...run(41, 45, 3)], 45);
    expect(member.status).toMatchObject({ lastIndex: 58, commitIndex: 58 });
    expect(member.last('append-reply')).toMatchObject({ matched: 45 });
  });

  it('forgets what a snapshot of its own stands for, and knows the term where it begins', () => {
    const member = new Member({ term: 5, entries: run(1, 60, 3), commit: 55 });
    member.step({ type: 'snapshot-taken', snapshot: snapshotAt(50, 3), upTo: asLogIndex(45) });
    expect(member.status).toMatchObject({ snapshotIndex: 50, compactedIndex: 45, lastIndex: 60 });
    expect(member.core.termAt(asLogIndex(45))).toBe(3);
    expect(member.core.termAt(asLogIndex(44))).toBeNull();
    expect(member.core.entries(asLogIndex(40), 8).map(({ index }) => index)).toEqual([46, 47]);
  });
});

describe('a leader whose log begins after a snapshot', () => {
  const behind = (member: Member, last: number): Member =>
    member.hears({
      type: 'append-reply',
      from: N3,
      term: asTerm(6),
      matched: null,
      hint: at(last, 2),
    });
  const pieces = (member: Member) => member.readies.flatMap(({ piecesToSend }) => piecesToSend);
  const answer = (member: Member, next: number): Member =>
    member.hears({
      type: 'install-snapshot-reply',
      from: N3,
      term: asTerm(6),
      last: at(100, 4),
      next,
    });

  it('sends it in pieces to whoever needs what is before, a few at a time', () => {
    const member = behind(leader(), 20);
    expect(member.status.peers.find(({ id }) => id === N3)).toMatchObject({ state: 'snapshot' });
    expect(pieces(member).map(({ to, offset, count }) => [to, offset, count])).toEqual([
      [N3, 0, 300],
      [N3, 300, 300],
    ]);

    answer(member, 300);
    answer(member, 600);
    expect(pieces(member).map(({ offset, count }) => [offset, count])).toEqual([
      [0, 300],
      [300, 300],
      [600, 300],
      [900, 100],
    ]);

    member.hears({
      type: 'append-reply',
      from: N3,
      term: asTerm(6),
      matched: asLogIndex(100),
      hint: at(100, 4),
    });

    expect(member.status.peers.find(({ id }) => id === N3)).toMatchObject({
      state: 'replicate',
      matchIndex: 100,
    });

    expect(member.sent.findLast(({ to }) => to === N3)).toMatchObject({
      type: 'append-request',
      previous: at(100, 4),
    });
  });

  it('begins anew for a follower that has lost what it had, and sends again what got lost', () => {
    const member = behind(leader(), 20);
    answer(member, 300);
    answer(member, 0);
    expect(pieces(member).at(-2)).toMatchObject({ offset: 0 });
    answer(member, 300);
    const before = pieces(member).length;
    member.now += 600;

    // A silent follower is sent nothing; its answer to a heartbeat shows that it is reachable.
    member.hears({
      type: 'append-reply',
      from: N2,
      term: asTerm(6),
      matched: asLogIndex(121),
      hint: at(121, 6),
    });

    expect(pieces(member)).toHaveLength(before);
    // On a slow link, the pieces may still be on their way. Only the answer to a later round shows
    // that they are lost.
    behind(member, 20);
    expect(pieces(member)).toHaveLength(before);
    member.step({ type: 'tick' });
    expect(member.last('append-request')).toMatchObject({ readRound: 1 });
    member.hears({
      type: 'append-reply',
      from: N3,
      term: asTerm(6),
      matched: null,
      hint: at(20, 2),
      readRound: 1,
    });

    expect(
      pieces(member)
        .slice(before)
        .map(({ offset }) => offset),
    ).toEqual([300, 600]);
  });

  it('goes on with a newer one when its log has moved beyond the one on its way', () => {
    const member = behind(leader(), 20);
    member.hears({
      type: 'append-reply',
      from: N2,
      term: asTerm(6),
      matched: asLogIndex(121),
      hint: at(121, 6),
    });

    member.now += 1_100;
    member.hears({
      type: 'append-reply',
      from: N2,
      term: asTerm(6),
      matched: asLogIndex(121),
      hint: at(121, 6),
    });

    member.step({ type: 'snapshot-taken', snapshot: snapshotAt(120, 4), upTo: asLogIndex(115) });
    expect(member.status.compactedIndex).toBe(115);
    member.hears({
      type: 'append-reply',
      from: N3,
      term: asTerm(6),
      matched: asLogIndex(100),
      hint: at(100, 4),
    });

    expect(pieces(member).at(-1)).toMatchObject({ to: N3, snapshot: { last: at(120, 4) } });
  });

  it('keeps what follows a snapshot on its way, as long as the follower answers', () => {
    const member = behind(leader(), 20);
    member.hears({
      type: 'append-reply',
      from: N2,
      term: asTerm(6),
      matched: asLogIndex(121),
      hint: at(121, 6),
    });
    member.step({ type: 'snapshot-taken', snapshot: snapshotAt(120, 4), upTo: asLogIndex(115) });
    expect(member.status.compactedIndex).toBe(100);
  });

  const has = (member: Member, follower: NodeId, matched: number): Member =>
    member.hears({
      type: 'append-reply',
      from: follower,
      term: asTerm(6),
      matched: asLogIndex(matched),
      hint: at(matched, 4),
    });
  const taken = (member: Member): number =>
    member.step({ type: 'snapshot-taken', snapshot: snapshotAt(120, 4), upTo: asLogIndex(115) })
      .status.compactedIndex;

  // The bug: the leader took a snapshot and dropped entries that a follower was still getting, so
  // the follower needed that snapshot too.
  it('keeps what a follower has not got yet that answers, so that it needs no snapshot', () => {
    const member = has(has(leader(), N2, 121), N3, 95);
    expect(taken(member)).toBe(95);
    has(member, N3, 110);
    expect(member.status.peers.find(({ id }) => id === N3)).toMatchObject({
      state: 'replicate',
      matchIndex: 110,
    });
  });

  it('keeps it no longer for one that is silent, nor more than so many entries or bytes', () => {
    const silent = has(leader(), N3, 95);
    silent.now += 1_100;
    expect(taken(has(silent, N2, 121))).toBe(115);

    // Nothing is known of the other one: our log may not even begin where it ends.
    expect(taken(has(leader(), N2, 121))).toBe(115);
    const behindBy = (limits: Partial<RaftCoreLimits>): number =>
      taken(has(has(leader(limits), N2, 121), N3, 95));
    expect([26, 25].map((heldEntries) => behindBy({ heldEntries }))).toEqual([95, 115]);

    // Twenty entries: c96 to c99, c100 to c115.
    expect(
      [4 * 3 + 16 * 4, 4 * 3 + 16 * 4 - 1].map((heldBytes) => behindBy({ heldBytes })),
    ).toEqual([95, 115]);
  });

  it('knows of a follower that is far behind or is sent a snapshot, while that one answers', () => {
    const limits = { uncommittedEntries: 10, inflightCatchUpBytes: 1, catchUpBytes: 1 };
    const near = has(has(leader(limits), N2, 121), N3, 115);
    const far = has(has(leader(limits), N2, 121), N3, 95);
    const lost = behind(has(leader(limits), N2, 121), 20);
    expect([near, far, lost].map(({ core }) => core.hasStragglers)).toEqual([false, true, true]);
    lost.now += 1_100;
    expect(has(lost, N2, 121).core.hasStragglers).toBe(false);
  });

  // The bug: a follower with an empty disk got nothing until the log was compacted past what its
  // leader remembered of it.
  it('sends it to a follower that has lost its disk, though it remembers what that one had', () => {
    const member = leader();
    const hears = (index: number, round: number): Member =>
      member.hears({
        type: 'append-reply',
        from: N2,
        term: asTerm(6),
        matched: null,
        hint: at(index, 0),
        readRound: round,
      });

    const asked = (): number =>
      member.sent
        .flatMap((each) => (each.type === 'append-request' ? each.readRound : []))
        .at(-1) ?? 0;

    const known = () => member.status.peers.find(({ id }) => id === N2);
    member.hears({
      type: 'append-reply',
      from: N2,
      term: asTerm(6),
      matched: asLogIndex(121),
      hint: at(121, 6),
    });

    member.step({ type: 'peer-closed', peer: N2 });
    // It may be late, so it is asked anew, with the next heartbeat.
    hears(0, 0);
    expect([asked(), known()?.matchIndex]).toEqual([0, 121]);
    member.now += 50;
    member.step({ type: 'tick' });
    expect(asked()).toBe(1);
    hears(0, 0);
    expect(known()).toMatchObject({ state: 'probe', matchIndex: 121 });
    hears(0, 1);
    expect(known()).toMatchObject({ state: 'snapshot', matchIndex: 0 });
    expect(pieces(member).map(({ to, offset }) => [to, offset])).toEqual([
      [N2, 0],
      [N2, 300],
    ]);

    // No follower refuses any more: heartbeats ask nothing.
    member.now += 50;
    member.step({ type: 'tick' });
    expect(asked()).toBe(1);
  });

  it('looks for the place where the logs meet no further than its log reaches', () => {
    const member = leader();
    member.hears({
      type: 'append-reply',
      from: N3,
      term: asTerm(6),
      matched: null,
      hint: at(110, 3),
    });
    expect(member.status.peers.find(({ id }) => id === N3)).toMatchObject({ state: 'snapshot' });
  });

  it('takes the newest one when a piece of another cannot be read', () => {
    const member = behind(leader(), 20);
    member.step({ type: 'snapshot-unreadable', to: N3, last: at(100, 4) });
    expect(pieces(member).at(-1)).toMatchObject({
      to: N3,
      offset: 300,
      snapshot: { last: at(100, 4) },
    });
    expect(pieces(member)).toHaveLength(4);
  });

  // The bug: the leader sent the silent follower empty messages without end, until its memory was
  // full.
  it('sends nothing to a silent follower whose snapshot cannot be read, and the snapshot again once it answers', () => {
    // As few entries at once as leave a gap between what the follower has and where the log begins.
    const member = behind(leader({ appendEntries: 5 }), 20);
    member.now += 600;
    member.hears({
      type: 'append-reply',
      from: N2,
      term: asTerm(6),
      matched: asLogIndex(121),
      hint: at(121, 6),
    });

    const before = member.sent.length;
    member.step({ type: 'snapshot-unreadable', to: N3, last: at(100, 4) });
    expect(member.sent.slice(before).filter(({ to }) => to === N3)).toEqual([]);
    expect(pieces(member)).toHaveLength(2);
    behind(member, 20);
    expect(pieces(member)).toHaveLength(4);
  });
});

it('keeps an installed snapshot when an older one of its own is finished later, and compacts nothing beyond it', () => {
  const { core } = new Member({
    term: 1,
    snapshot: snapshotAt(20, 1),
    entries: run(21, 25, 1),
    commit: 22,
  });

  const taken = (index: number, upTo: number): void =>
    core.step(asMillis(1_000), {
      type: 'snapshot-taken',
      snapshot: snapshotAt(index, 1),
      upTo: asLogIndex(upTo),
    });

  taken(10, 10);
  expect(core.status(asMillis(1_000)).snapshotIndex).toBe(20);
  expect(() => taken(21, 22)).toThrow('only what is in a snapshot');
  expect(() => taken(23, 21)).toThrow('only what is in a snapshot');
});

it('skips the entries of a late append that it has compacted, and stores the others', () => {
  const member = new Member({
    term: 5,
    snapshot: snapshotAt(20, 1),
    entries: run(21, 25, 1),
    commit: 22,
  });
  member.append(at(10, 1), run(11, 15, 1), 15);
  expect(member.status).toMatchObject({ lastIndex: 25, commitIndex: 22 });
  member.append(at(10, 1), run(11, 27, 1), 26);
  expect(member.status).toMatchObject({ lastIndex: 27, commitIndex: 26 });
});
