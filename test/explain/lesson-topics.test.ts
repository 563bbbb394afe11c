import { describe, expect, it } from 'vitest';
import { answerWhyQuestion } from '../../src/commands/cluster/why-question.ts';
import { findLessonFaqEntries, LESSON_FAQ_ENTRIES } from '../../src/explain/lesson-topics.ts';
import { LESSON_NAMES } from '../../src/lab/lesson/lesson.ts';
import { runShellLine } from '../../src/shell/run-line.ts';
import { contextOf } from '../commands/fake-cluster.ts';
import { consoleState, press } from '../support/console-state.ts';
import { FakeDriver } from '../support/fake-driver.ts';
import { FAKE_NOW, fakeClusterStatus } from '../support/fake-picture.ts';

it('has a question for each lesson, and no other lessons', () => {
  expect([...new Set(LESSON_FAQ_ENTRIES.map(({ lesson }) => lesson))]).toEqual([...LESSON_NAMES]);
});

describe.each([
  ['old leader', 'stale-read'],
  ['commit older term', 'figure-8'],
  ['was my write applied?', 'minority-write'],
  ['why an odd number of nodes', 'split-vote'],
  ['旧任期', 'figure-8'],
])('the question "%s"', (question, lesson) => {
  it(`leads to the lesson ${lesson}`, () => {
    expect(findLessonFaqEntries(question)[0]?.lesson).toBe(lesson);
    const context = { status: fakeClusterStatus(3), events: [], wall: FAKE_NOW, failure: null };
    const lines = answerWhyQuestion(context, question, { marked: [], cursor: null });
    expect(lines[0]).toContain(`The lesson ${lesson} answers: `);
    expect(lines[1]).toContain(`:lesson ${lesson}`);
  });
});

it('is found in the help, where Enter starts the lesson', () => {
  const { effects } = press(consoleState(), ['?', '/', 'old leader', 'enter']);
  expect(effects).toContainEqual(
    expect.objectContaining({ type: 'run-line', line: 'lesson stale-read' }),
  );
});

it('never takes the place of a node, and keeps errors for what is neither', async () => {
  const context = contextOf(new FakeDriver(fakeClusterStatus(3)));
  expect((await runShellLine('why leader', context)).lines[0]).toBe('n1 leads term 1.');
  expect((await runShellLine('why old leader', context)).lines[0]).toContain('stale-read');
  expect((await runShellLine('why xyzzy', context)).lines[0]).toContain(
    'there is no node or term "xyzzy"',
  );
});
