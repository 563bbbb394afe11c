import { describe, expect, it } from 'vitest';
import {
  asLogIndex,
  asMillis,
  asNodeId,
  asTerm,
  asWallClockTime,
} from '../../../src/base/brand.ts';
import { ReplicaMembership } from '../../../src/store/replica/membership.ts';
import { membersOf } from '../../support/configurations.ts';

const at = (index: number, term = 2) => ({ index: asLogIndex(index), term: asTerm(term) });
const JOINT = membersOf('a', 'ab');
const FINAL = membersOf('a');

/**
 * A change with the deadline 100, after the turn in which the core has answered it with `result`.
 */
function asked(
  result: object = { ok: true, at: at(5) },
  refusal: 'SHUTTING_DOWN' | null = null,
  life = { onlyHolder: '' },
  isForced = false,
) {
  const core = {
    changeMembers: () => result,
    configuration: JOINT,
    areMembersCommitted: false,
    addresses: new Map(),
  };

  const told: unknown[] = [];
  const changer: ReplicaMembership = new ReplicaMembership(core as never, {
    refusal: () => refusal,
    schedule: () => changer.turn(asMillis(0)),
    isOnlyLifeHolder: (member) => member === life.onlyHolder,
    onMembers: (_, isCommitted) => told.push(isCommitted),
  });

  const answers: unknown[] = [];
  changer.change({
    change: { type: 'remove', id: asNodeId('b') },
    isForced,
    deadline: asMillis(100),
    done: (outcome) => answers.push(outcome.ok ? outcome.configuration : outcome.error),
  });

  const apply = (index: number, term: number, configuration: object): void =>
    changer.applied({
      ...at(index, term),
      kind: 'config',
      time: asWallClockTime(0),
      data: JSON.stringify(configuration),
    });

  return { changer, answers, apply, told, core };
}

describe('the caller of a member change', () => {
  it('is answered once, when the final configuration is applied', () => {
    const { answers, apply } = asked();
    apply(4, 1, membersOf('ab'));
    apply(5, 2, JOINT);
    expect(answers).toEqual([]);
    apply(6, 3, FINAL);
    apply(7, 3, FINAL);
    expect(answers).toEqual([FINAL]);
  });

  it('is refused when another entry is committed at the index of the change', () => {
    const replaced = asked();
    const truncated = asked();
    replaced.apply(5, 3, FINAL);
    for (const other of [at(4), at(5, 1)]) truncated.changer.truncated(other);
    expect(truncated.answers).toEqual([]);
    truncated.changer.truncated(at(5));
    expect([...replaced.answers, ...truncated.answers]).toEqual(['NOT_LEADER', 'NOT_LEADER']);
  });

  it('succeeds at a deposed leader only if the joint configuration is committed', () => {
    const { answers, apply, changer } = asked();
    changer.leadershipLost();
    expect(answers).toEqual([]);
    apply(5, 2, JOINT);
    changer.leadershipLost();
    expect(answers).toEqual([FINAL]);
  });

  it.each([
    [{ ok: true, at: at(5) }, ['UNKNOWN_OUTCOME', 'UNKNOWN_OUTCOME']],
    [{ ok: false, reason: 'not-yet' }, ['NO_QUORUM', 'SHUTTING_DOWN']],
  ])(
    'gets a definite error at the deadline or a stop only if nothing was proposed: %j',
    (result, errors) => {
      const late = asked(result);
      const stopped = asked(result);
      late.changer.turn(asMillis(99));
      expect(late.answers).toEqual([]);
      late.changer.turn(asMillis(100));
      stopped.changer.failPendingCalls('SHUTTING_DOWN');
      expect([...late.answers, ...stopped.answers]).toEqual(errors);
    },
  );

  it('is answered at once if the change is refused', () => {
    expect(asked({ ok: false, reason: 'not-leader' }).answers).toEqual(['NOT_LEADER']);
    expect(asked({ ok: false, reason: 'last-voter', detail: '' }).answers).toEqual([
      'MEMBERSHIP_REFUSED',
    ]);
    expect(asked(undefined, 'SHUTTING_DOWN').answers).toEqual(['SHUTTING_DOWN']);
  });
});

it('reports each configuration to the node once, and again when it is committed', () => {
  const { changer, core, told } = asked();
  changer.reportConfiguration();
  changer.reportConfiguration();
  core.areMembersCommitted = true;
  changer.reportConfiguration();
  expect(told).toEqual([false, true]);
});

describe("the removal of the only member that has stored the cluster's life", () => {
  it('waits until another member has stored it', () => {
    const life = { onlyHolder: 'b' };
    const { answers, apply, changer } = asked(undefined, null, life);
    apply(5, 2, FINAL);
    expect(answers).toEqual([]);
    life.onlyHolder = '';
    changer.turn(asMillis(99));
    apply(5, 2, FINAL);
    expect(answers).toEqual([FINAL]);
  });

  it('is refused at its deadline, unless it is forced', () => {
    const outcomes = [false, true].flatMap((isForced) => {
      const { answers, apply, changer } = asked(undefined, null, { onlyHolder: 'b' }, isForced);
      apply(5, 2, FINAL);
      changer.turn(asMillis(100));
      return answers;
    });
    expect(outcomes).toEqual(['MEMBERSHIP_REFUSED', FINAL]);
  });
});
