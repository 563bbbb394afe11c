/**
 * Every lesson goes through, in virtual time, with any winner and any prediction; and its data is
 * whole.
 */

import { describe, expect, it } from 'vitest';
import { plainText, rowWidth } from '../../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../../src/console/drawing/theme.ts';
import { renderLessonPane } from '../../../src/console/panes/lesson/view.ts';
import {
  type ChoicePredictionStep,
  LESSON_NAMES,
  type Lesson,
  type LessonStep,
  type NumberPredictionStep,
} from '../../../src/lab/lesson/lesson.ts';
import { SKIP_LIST_LESSON } from '../../../src/lab/lesson/lessons/skip-list.ts';
import { LESSONS } from '../../../src/lab/lesson/lessons.ts';
import { INITIAL_LESSON_PROGRESS } from '../../../src/lab/lesson/progress.ts';
import type { LessonPage } from '../../../src/lab/lesson/shown.ts';
import type { BilingualText } from '../../../src/lab/lesson/text.ts';
import { parseScenarioCondition } from '../../../src/lab/scenario/condition.ts';
import { parseScenarioStatement } from '../../../src/lab/scenario/statement.ts';
import { VirtualEnvironment } from '../../../src/lab/scenario/virtual-environment.ts';
import { choosing, learn } from '../../support/learner.ts';
import { searchCases } from '../../support/search-size.ts';

const HAN = /\p{sc=Han}/u;
/**
 * Terminals disagree on the width of these: quotation marks, dashes, dots and arrows outside of
 * ASCII.
 */
const AMBIGUOUS = /[\u00a1-\u02ff\u2010-\u2bff]/u;
const ASCII = /^[\x20-\x7e]+$/;
/** Rows of text in a pane at 80x24 that leave the view what it needs. */
const MAX_ROWS = 13;

const stepsOf = (lesson: Lesson): readonly LessonStep[] =>
  lesson.parts.flatMap(({ steps }) => steps);

function textsOf(lesson: Lesson): readonly BilingualText[] {
  const ofStep = (step: LessonStep): readonly BilingualText[] => {
    const own = [step.text];
    if (step.type === 'guess') return [...own, step.unit];
    if (step.type !== 'ask' || typeof step.choices === 'function') return own;
    return [
      ...own,
      ...step.choices.flatMap(({ text, because }) => (because === null ? [text] : [text, because])),
    ];
  };

  return [
    lesson.title,
    lesson.summary,
    lesson.remember,
    ...lesson.parts.map(({ title }) => title),
    ...stepsOf(lesson).flatMap(ofStep),
  ];
}

function expectBoth({ en, zh }: BilingualText): void {
  expect(en).toMatch(ASCII);
  // What a node answers is the same in every language.
  if (zh !== en) expect(zh).toMatch(HAN);
  expect(zh).not.toMatch(AMBIGUOUS);
}

const isQuestion = (step: LessonStep): step is ChoicePredictionStep | NumberPredictionStep =>
  step.type === 'ask' || step.type === 'guess';

it('has the expected lessons', () => {
  expect(LESSONS.map(({ name }) => name)).toEqual(LESSON_NAMES);
});

describe.each(LESSONS)('the lesson $name', (lesson) => {
  it('says everything in both languages, in characters of one width everywhere', () => {
    for (const text of textsOf(lesson)) expectBoth(text);
  });

  it('compares each prediction once, after it was asked, and asks with two to four answers', () => {
    for (const { steps } of lesson.parts) {
      const asked = steps.filter(isQuestion).map(({ id }) => id);
      const compared = steps.flatMap((step) => (step.type === 'compare' ? [step.of] : []));
      expect(compared.toSorted()).toEqual(asked.toSorted());
      for (const [i, step] of steps.entries()) {
        if (step.type === 'compare') {
          expect(steps.slice(0, i).some((each) => isQuestion(each) && each.id === step.of)).toBe(
            true,
          );
        }
      }
    }

    const ids = stepsOf(lesson)
      .filter(isQuestion)
      .map(({ id }) => id);

    expect(new Set(ids).size).toBe(ids.length);
    for (const step of stepsOf(lesson)) {
      if (step.type !== 'ask' || typeof step.choices === 'function') continue;
      expect(step.choices.length).toBeGreaterThanOrEqual(2);
      expect(step.choices.length).toBeLessThanOrEqual(4);
      expect(new Set(step.choices.map(({ id }) => id)).size).toBe(step.choices.length);
    }
  });

  it('is written in the language of scenarios', () => {
    for (const step of stepsOf(lesson)) {
      if (step.type === 'do') {
        for (const statement of step.statements) {
          expect(['say', 'cluster']).not.toContain(parseScenarioStatement(statement).type);
        }
      }
      if (step.type !== 'observe') continue;
      for (const statement of step.statements ?? []) parseScenarioStatement(statement);
      if (typeof step.until !== 'function') {
        for (const condition of step.until) parseScenarioCondition(condition);
      }
    }
  });

  // In `npm test` every other lesson is in English, and the rest in Chinese. The skip list takes
  // longer than all others together.
  it.each(
    searchCases(
      [1, 2, 3, 4],
      lesson.name === 'skip-list' ? [] : [1 + (LESSONS.indexOf(lesson) % 2)],
    ),
  )('completes with seed %i, and every page fits', async (seed) => {
    const env = await VirtualEnvironment.open(
      { nodes: lesson.nodes, snapshotEntries: null, hasClientFaults: true },
      seed,
    );
    const language = seed % 2 === 0 ? 'zh' : 'en';
    const { pages, progress } = await learn(lesson, env, { react: choosing(seed - 1), language });
    const outcomes = pages.filter(({ kind }) => kind === 'outcome');
    const asked = stepsOf(lesson).filter(isQuestion);
    expect(outcomes).toHaveLength(asked.length);
    expect(
      outcomes
        .filter(({ verdict }) => verdict === 'none' || verdict === 'other')
        .map(({ text }) => text),
    ).toEqual([]);

    expect(
      outcomes
        .filter(({ verdict, because }) => verdict === 'wrong' && because === null)
        .map(({ predicted }) => predicted),
    ).toEqual(
      outcomes
        .filter(({ verdict, predicted }) => verdict === 'wrong' && /^\d/.test(predicted ?? ''))
        .map(({ predicted }) => predicted),
    );

    for (const page of pages) {
      if (language === 'zh') expect(page.text).not.toMatch(AMBIGUOUS);
      else expect(page.text).toMatch(ASCII);
      expectToFit(page);
    }

    expect(pages.at(-1)).toMatchObject({ kind: 'end', remember: lesson.remember[language] });
    expect(progress.at(-1)).toMatchObject({ done: true, part: 0, step: 0 });
  });
});

it.each([
  ['from its first page', 0],
  ['at the question', 3],
])('keeps the skip list in sight while it asks about it, if it starts %s', async (_, step) => {
  const env = await VirtualEnvironment.open({ nodes: 1, snapshotEntries: null });
  const lesson = { ...SKIP_LIST_LESSON, parts: SKIP_LIST_LESSON.parts.slice(0, 1) };
  const progress = { ...INITIAL_LESSON_PROGRESS, step };
  const { pages } = await learn(lesson, env, { react: choosing(0), progress });
  const shown = pages.find(({ kind }) => kind === 'guess') ?? expect.fail('it asks no question');
  const rows = renderLessonPane({ shown, typed: '', folded: false }, 80, 20, UTF8_GLYPHS);
  expect(rows.map(plainText).join('\n')).toMatch(/_ comparisons.*L0 >ant.*>yak/s);
  expectToFit(shown);
});

function expectToFit(shown: LessonPage): void {
  const rows = renderLessonPane({ shown, typed: '', folded: false }, 80, 20, UTF8_GLYPHS);
  const text = rows.map(plainText);
  const { step, figure } = shown;
  expect(text.join('\n'), 'the script is not shown').not.toMatch(
    /\$[a-z]|wait until|put lesson:|--only/,
  );
  expect(rows.length, `${step}: ${text.join('\n')}`).toBeLessThanOrEqual(
    figure === null ? MAX_ROWS + 1 : 20,
  );
  expect(text.filter((line) => line.trim() === UTF8_GLYPHS.ellipsis)).toEqual([]);
  expect(rows.filter((row) => rowWidth(row) > 80).map(plainText)).toEqual([]);
}
