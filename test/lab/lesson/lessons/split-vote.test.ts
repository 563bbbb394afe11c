/** The vote that was split, told by events that a busy machine has left incomplete. */
import { expect, it } from 'vitest';
import { asNodeId, asTerm, asWallClockTime } from '../../../../src/base/brand.ts';
import { LessonFacts } from '../../../../src/lab/lesson/facts.ts';
import { SPLIT_VOTE_LESSON } from '../../../../src/lab/lesson/lessons/split-vote.ts';
import type { RaftEvent } from '../../../../src/protocol/raft/status.ts';
import { fakeClusterStatus, fakeEvent } from '../../../support/fake-picture.ts';

it('nobody had won where a later term was led, though not all refusals were counted', () => {
  const facts = new LessonFacts(
    () => fakeClusterStatus(4),
    (text) => text,
  );

  facts.addDone({ statement: 'isolate n1', lines: [], from: 0, to: 1 });
  let seq = 0;
  const tell = (node: string, raft: RaftEvent): void => {
    seq += 1;
    facts.addEvent(
      fakeEvent(seq, '', { time: asWallClockTime(10 * seq), node: asNodeId(node), raft }),
    );
  };

  const compare = SPLIT_VOTE_LESSON.parts[0]?.steps.find(
    (step) => step.type === 'compare' && step.of === 'who',
  );

  const outcome = () => (compare?.type === 'compare' ? compare.outcome(facts) : undefined);
  for (const node of ['n2', 'n3', 'n4']) {
    tell(node, { type: 'election', term: asTerm(2), preVote: false, reason: '' });
  }

  expect(outcome()).toBeNull();
  tell('n4', { type: 'election', term: asTerm(3), preVote: false, reason: '' });
  tell('n4', { type: 'role', role: 'leader', term: asTerm(3), leader: asNodeId('n4'), reason: '' });
  expect(outcome()).toMatchObject({ choice: 'nobody' });
  expect(facts.untilLeader('isolate n1')).toBe(50);

  // An election may be over before the command has returned.
  facts.addDone({ statement: 'kill n1', lines: [], from: 5, to: 80 });
  expect(facts.untilLeader('kill n1')).toBe(45);
});
