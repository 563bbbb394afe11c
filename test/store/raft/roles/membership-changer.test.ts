import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import type { MembershipConfiguration } from '../../../../src/protocol/raft/log-entry.ts';
import type { MembershipChange } from '../../../../src/store/raft/members/change.ts';
import { MembershipChanger } from '../../../../src/store/raft/roles/membership-changer.ts';
import { ids, membersOf } from '../../../support/configurations.ts';

const change = (type: 'promote' | 'remove', id: string): MembershipChange => ({
  type,
  id: asNodeId(id),
});

/** Leader `a`, whose peers all answer and have all entries unless `peers` says otherwise. */
function leader(
  current: MembershipConfiguration,
  peers: Record<string, object> = {},
  entryBytes = 100,
) {
  const peer = (id: string) => ({
    matchIndex: 50,
    heardAt: state.now,
    readRound: 1,
    state: 'replicate',
    lacks: false,
    ...peers[id],
  });

  const state = {
    id: 'a',
    now: 1_000,
    term: 2,
    commitIndex: 50,
    electionMs: 500,
    limits: { appendEntries: 10, backlogWaitMs: 3_000 },
    log: {
      lastIndex: 51,
      termAt: () => 2,
      bytesAfter: (index: number, upTo: number) => (upTo - index) * entryBytes,
    },
    requiredFeatures: new Set(),
    hasCaughtUp: () => true,
    membership: { current, since: 0 },
  };

  const hellos = {
    lacksEntries: (id: string) => peer(id).lacks,
  };

  const appended: unknown[] = [];
  const ports = {
    rounds: 0,
    transferTo: null as string | null,
    progressOf: peer,
    append: (data: string) => appended.push(JSON.parse(data)),
    handOver: (to: string) => {
      ports.transferTo = to;
    },
    startRound: () => ++ports.rounds,
  };

  const changer = new MembershipChanger(Object.assign(state, { hellos }) as never, ports as never);
  const ask = (asked: MembershipChange, afterMs = 0, isForced = false): string => {
    state.now += afterMs;
    const result = changer.propose(asked, isForced);
    return result.ok ? 'ok' : result.reason;
  };

  return { changer, state, ports, appended, ask };
}

describe('a leader that changes the members', () => {
  it.each([
    [{ x: { matchIndex: 40 } }, 'ok'],
    [{ x: { matchIndex: 39 } }, 'not-caught-up'],
    [{ x: { state: 'probe' } }, 'not-caught-up'],
    [{ x: { heardAt: 0 } }, 'not-caught-up'],
    [{ b: { heardAt: 0 }, c: { heardAt: 0 } }, 'would-stop-writes'],
  ])('promotes a learner, asked or by itself, with %j: %s', (peers, verdict) => {
    const { appended, ask, changer } = leader(
      { ...membersOf('abc', '', 'x'), joining: ids('x') },
      peers,
    );
    changer.advance();
    expect(appended).toHaveLength(verdict === 'ok' ? 1 : 0);
    expect([ask(change('promote', 'x')), ask(change('promote', 'x'), 0, true)]).toEqual([
      verdict,
      'ok',
    ]);
  });

  it('asks for another attempt after it has refused a promotion, and promises no vote', () => {
    const { changer } = leader(membersOf('abc', '', 'x'), { x: { matchIndex: 39 } });
    const detail = 'x is 11 entries behind: try again once it has caught up.';
    expect(changer.propose(change('promote', 'x'), false)).toMatchObject({ ok: false, detail });
  });

  it('does not rely on a remaining voter that has fallen silent', () => {
    const { ask } = leader(membersOf('abc'), { b: { readRound: 0, heardAt: 1_000 } });
    expect(ask(change('remove', 'c'), 0, true)).toBe('ok');
    expect([0, 499, 1].map((ms) => ask(change('remove', 'c'), ms))).toEqual([
      'not-yet',
      'not-yet',
      'would-stop-writes',
    ]);
  });

  it.each([
    { readRound: 0 },
    { lacks: true },
    { matchIndex: 49 },
    { state: 'snapshot', matchIndex: 3 },
  ])('waits longer for a replying voter with %j, but does not rely on it', (b) => {
    const { ask } = leader(membersOf('abc'), { b });
    const verdicts = [0, 499, ...Array(6).fill(500), 1].map((ms) => ask(change('remove', 'c'), ms));
    expect(verdicts).toEqual([...Array(8).fill('not-yet'), 'would-stop-writes']);
  });

  it('does not promote a learner that lacks a few large entries', () => {
    const { appended, ask, changer } = leader(
      { ...membersOf('a', '', 'x'), joining: ids('x') },
      { x: { matchIndex: 45 } },
      1e6,
    );
    changer.advance();
    expect([appended, ask(change('promote', 'x'))]).toEqual([[], 'not-caught-up']);
  });

  it('does not promote a learner if writes would then need a voter that is receiving a snapshot', () => {
    const { ask } = leader(membersOf('abcde', '', 'x'), {
      b: { heardAt: 0 },
      c: { heardAt: 0 },
      d: { state: 'snapshot' },
    });
    expect(ask(change('promote', 'x'))).toBe('would-stop-writes');
  });

  it('removes a voter once the others have what was committed when it asked them', () => {
    const b = { matchIndex: 3 };
    const { ask, state } = leader(membersOf('abc'), { b });
    expect(ask(change('remove', 'c'))).toBe('not-yet');
    b.matchIndex = 50;
    state.commitIndex = 90;
    expect(ask(change('remove', 'c'), 700)).toBe('ok');
  });

  it('tells the operator to start only the voters that are silent', () => {
    const { ask, changer, state } = leader(membersOf('abc'), {
      b: { readRound: 0 },
      c: { readRound: 0, heardAt: 1_000 },
    });
    ask(change('remove', 'a'));
    state.now += 500;
    expect(changer.propose(change('remove', 'a'), false)).toMatchObject({
      detail:
        'Writes would stop: of the 2 voters after this change, c would not answer. Check that it runs and can be reached.',
    });
  });

  it('asks the voters again when their answers are old', () => {
    const b = { readRound: 0 };
    const { ask } = leader(membersOf('abc'), { b });
    ask(change('remove', 'c'));
    b.readRound = 1;
    expect(ask(change('remove', 'c'), 1_001)).toBe('not-yet');
    b.readRound = 2;
    expect(ask(change('remove', 'c'))).toBe('ok');
  });

  it('hands over to the answering voter with the longest log, and completes its removal only if that fails', () => {
    const { appended, ask, changer, ports } = leader(membersOf('bcd', 'abcd'), {
      b: { matchIndex: 1 },
      c: { heardAt: 0 },
    });
    expect(ask(change('remove', 'b'))).toBe('change-under-way');
    changer.advance();
    changer.advance();
    expect([ports.transferTo, appended, ask(change('remove', 'b'))]).toEqual(['d', [], 'not-yet']);
    ports.transferTo = null;
    changer.advance();
    expect(appended).toMatchObject([membersOf('bcd')]);
  });
});

it('steps down at once after its removal if no voter answers', () => {
  const { changer, ports } = leader(membersOf('b'), { b: { heardAt: 0 } });
  expect([changer.advance(), ports.transferTo]).toEqual([true, null]);
});
