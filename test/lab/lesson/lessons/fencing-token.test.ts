import { expect, it } from 'vitest';
import { LessonFacts } from '../../../../src/lab/lesson/facts.ts';
import { FENCING_TOKEN_LESSON } from '../../../../src/lab/lesson/lessons/fencing-token.ts';
import { fakeClusterStatus } from '../../../support/fake-picture.ts';

/**
 * The wait begins at a page turn, so the longer the learner reads, the less of the lease is left.
 */
function outcomeAfterWaiting(ms: number) {
  const facts = new LessonFacts(() => fakeClusterStatus(3), String);
  facts.addDone({
    statement: 'wait until lesson:lock is absent on all',
    lines: [],
    from: 0,
    to: ms,
  });
  facts.addDone({ statement: 'get lesson:file', lines: ['"ann"'], from: ms, to: ms });
  return FENCING_TOKEN_LESSON.parts[0]?.steps
    .find((step) => step.type === 'compare')
    ?.outcome(facts);
}

it('says the same about the lease however fast the learner reads', () => {
  expect(outcomeAfterWaiting(1_000)).toMatchObject({ choice: 'ann' });
  expect(outcomeAfterWaiting(100)).toEqual(outcomeAfterWaiting(1_000));
});
