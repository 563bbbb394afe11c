/** The engine: pages that wait, pages read again, parts repeated, a place kept, a lesson left. */
import { expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import type { Lesson, LessonPart, LessonStep } from '../../../src/lab/lesson/lesson.ts';
import { restoreClusterAfterLesson } from '../../../src/lab/lesson/part-runner.ts';
import {
  INITIAL_LESSON_PROGRESS,
  type LessonProgressState,
  parseLessonProgress,
} from '../../../src/lab/lesson/progress.ts';
import { LessonRun } from '../../../src/lab/lesson/run.ts';
import {
  LESSON_KEY_PREFIX,
  type LessonPage,
  type LessonUserInput,
} from '../../../src/lab/lesson/shown.ts';
import { bilingual, detectUserLanguage } from '../../../src/lab/lesson/text.ts';
import { LESSON_INTERFACE_TEXTS } from '../../../src/lab/lesson/wording.ts';
import { VirtualEnvironment } from '../../../src/lab/scenario/virtual-environment.ts';
import { choosing, learn } from '../../support/learner.ts';

const text = bilingual('words', '文字');
const open = (): Promise<VirtualEnvironment> =>
  VirtualEnvironment.open({ nodes: 3, snapshotEntries: null });

const ASK: LessonStep = {
  type: 'ask',
  id: 'what',
  text,
  choices: [
    { id: 'one', text: bilingual('one', '一'), because: bilingual('not one', '不是一') },
    { id: 'two', text: bilingual('two', '二'), because: null },
  ],
};

function lessonOf(...parts: readonly (readonly LessonStep[])[]): Lesson {
  return {
    name: 'cap',
    title: text,
    summary: text,
    remember: bilingual('Remember this.', '请记住。'),
    nodes: 3,
    minutes: 1,
    parts: parts.map((steps): LessonPart => ({ title: text, leader: 'n1', steps })),
  };
}

/** Goes on at every page but notes the pages that end in this kind. */
const kinds = (pages: readonly LessonPage[]): readonly string[] => pages.map(({ kind }) => kind);

it('compares the prediction with the outcome, and explains a wrong one', async () => {
  const compare: LessonStep = {
    type: 'compare',
    of: 'what',
    text,
    outcome: () => ({ choice: 'two', text: bilingual('it was two', '是二') }),
  };

  const wrong = await learn(lessonOf([ASK, compare]), await open(), { react: choosing(0) });
  expect(wrong.pages.find(({ kind }) => kind === 'outcome')).toMatchObject({
    verdict: 'wrong',
    predicted: 'one',
    because: 'not one',
    text: 'it was two',
  });

  const right = await learn(lessonOf([ASK, compare]), await open(), {
    react: choosing(1),
    language: 'zh',
  });

  expect(right.pages.find(({ kind }) => kind === 'outcome')).toMatchObject({
    verdict: 'right',
    predicted: '二',
    because: null,
  });
});

it('reports an unexpected outcome, and a missing prediction', async () => {
  const other: LessonStep = {
    type: 'compare',
    of: 'what',
    text,
    outcome: () => ({ choice: null, text }),
  };

  const { pages } = await learn(lessonOf([ASK, other]), await open(), { react: choosing(0) });
  expect(pages.find(({ kind }) => kind === 'outcome')).toMatchObject({
    verdict: 'other',
    repeats: true,
  });

  const skipped = await learn(lessonOf([ASK, other]), await open(), {
    react: (page) => (page.kind === 'busy' ? null : { type: 'next' }),
  });

  expect(skipped.pages.find(({ kind }) => kind === 'outcome')).toMatchObject({
    verdict: 'none',
    predicted: null,
  });
});

it('judges a number by its ratio', async () => {
  const guess: LessonStep = {
    type: 'guess',
    id: 'ms',
    text,
    unit: bilingual('ms', '毫秒'),
    most: 10_000,
  };

  const verdicts = [700, 900, 1_100, 470, 460].map(async (guessed) => {
    const compare: LessonStep = {
      type: 'compare',
      of: 'ms',
      text,
      outcome: () => ({ choice: null, value: 700, text }),
    };
    const { pages } = await learn(lessonOf([guess, compare]), await open(), {
      react: choosing(0, guessed),
    });
    return pages.find(({ kind }) => kind === 'outcome')?.verdict;
  });

  expect(await Promise.all(verdicts)).toEqual(['right', 'close', 'wrong', 'close', 'wrong']);
});

it('pages back without undoing anything', async () => {
  const lesson = lessonOf([
    { type: 'explain', text: bilingual('first', '一') },
    { type: 'explain', text: bilingual('second', '二') },
    { type: 'explain', text: bilingual('third', '三') },
  ]);

  const seen: string[] = [];
  const inputs: LessonUserInput[] = [
    { type: 'next' },
    { type: 'next' },
    { type: 'back' },
    { type: 'back' },
    { type: 'choose', choice: 0 },
    { type: 'next' },
    { type: 'next' },
    { type: 'next' },
    { type: 'next' },
  ];

  const run = new LessonRun({
    lesson,
    env: await open(),
    language: 'en',
    progress: INITIAL_LESSON_PROGRESS,
    signal: new AbortController().signal,
    onProgress: () => {},
    onShown: ({ text: words, past, kind }) => {
      if (kind === 'busy') return;
      seen.push(past ? `(${words})` : words);
      const input = inputs.shift();
      if (input !== undefined) setImmediate(() => run.input(input));
    },
  });

  await run.run();
  expect(seen.slice(0, 8)).toEqual([
    'first',
    'second',
    'third',
    '(second)',
    '(first)',
    '(first)',
    '(second)',
    'third',
  ]);
});

it('starts a part with the required leader, even if the leader has changed', async () => {
  const lesson = lessonOf([
    {
      type: 'do',
      text,
      statements: ['expect n1 is leader', 'expect n2 has no entries', 'put lesson:x 1'],
    },
  ]);

  const env = await open();
  const seen: LessonPage['kind'][] = [];
  const meddle = async (): Promise<void> => {
    await env.run(env.driver.act({ type: 'transfer', to: asNodeId('n2') }));
    await env.until(() => Promise.resolve(env.driver.status().leader === 'n2'), 5_000);
    run.input({ type: 'next' });
  };

  const run = new LessonRun({
    lesson,
    env,
    language: 'en',
    progress: INITIAL_LESSON_PROGRESS,
    signal: new AbortController().signal,
    onProgress: () => {},
    onShown: ({ kind }) => {
      if (seen.at(-1) === kind) return;
      seen.push(kind);
      if (kind === 'ready') setImmediate(() => void meddle());
      if (kind === 'done' || kind === 'end') setImmediate(() => run.input({ type: 'next' }));
      if (kind === 'trouble') {
        throw new Error('the deeds did not find the cluster as it was prepared');
      }
    },
  });

  await run.run();
  expect(seen).toEqual(['busy', 'ready', 'busy', 'done', 'end']);
});

it('repeats a part on request, on a healed cluster', async () => {
  let rounds = 0;
  const lesson = lessonOf([
    { type: 'do', text, statements: ['isolate n2'] },
    { type: 'compare', of: 'what', text, outcome: () => ({ choice: 'one', text }) },
  ]);

  const env = await open();
  const { pages } = await learn(lesson, env, {
    react: (page) => {
      if (page.kind !== 'outcome') return choosing(0)(page);
      expect(env.driver.status().faults).toHaveLength(1);
      rounds += 1;
      return { type: rounds === 1 ? 'repeat' : 'next' };
    },
  });

  expect(kinds(pages)).toEqual(['busy', 'busy', 'outcome', 'busy', 'busy', 'outcome', 'end']);
});

it('removes the added nodes before a repetition and at the end', async () => {
  let rounds = 0;
  const lesson = lessonOf([
    { type: 'do', text, statements: ['member add'] },
    { type: 'compare', of: 'what', text, outcome: () => ({ choice: 'one', text }) },
  ]);

  const env = await open();
  const names = (): string =>
    env.driver
      .status()
      .nodes.map(({ id }) => id)
      .join();

  const seen: string[] = [];
  await learn(lesson, env, {
    react: (page) => {
      if (page.kind !== 'outcome') return choosing(0)(page);
      seen.push(names());
      rounds += 1;
      return { type: rounds === 1 ? 'repeat' : 'next' };
    },
  });

  expect(seen).toEqual(['n1,n2,n3,n4', 'n1,n2,n3,n5']);
  await restoreClusterAfterLesson(env, lesson);
  expect(names()).toBe('n1,n2,n3');
});

it('resumes by replaying the commands, without repeating the questions', async () => {
  const lesson = lessonOf(
    [{ type: 'explain', text }],
    [
      ASK,
      { type: 'do', text, statements: ['put lesson:x 1', 'isolate n2'] },
      { type: 'explain', text: bilingual('here', '这里') },
      {
        type: 'compare',
        of: 'what',
        text,
        outcome: (facts) => ({
          choice: facts.answer('put lesson:x') === 'OK' ? 'one' : 'two',
          text,
        }),
      },
    ],
  );

  const leaving = new AbortController();
  let kept: LessonProgressState = INITIAL_LESSON_PROGRESS;
  const run = new LessonRun({
    lesson,
    env: await open(),
    language: 'en',
    progress: INITIAL_LESSON_PROGRESS,
    signal: leaving.signal,
    onProgress: (now) => {
      kept = now;
    },
    onShown: (page) => {
      if (page.text === 'here') return leaving.abort();
      const input = choosing(0)(page);
      if (input !== null) setImmediate(() => run.input(input));
    },
  });

  await expect(run.run()).rejects.toThrow(expect.objectContaining({ name: 'AbortError' }));
  expect(kept).toMatchObject({ part: 1, step: 2, predictions: { what: 'one' }, done: false });
  const env = await open();
  const again = await learn(lesson, env, {
    react: choosing(1),
    progress: parseLessonProgress(JSON.parse(JSON.stringify(kept)), lesson),
  });

  expect(again.pages.map(({ kind, step }) => `${kind} ${step}`)).toEqual([
    'busy 4',
    'explain 4',
    'outcome 5',
    'end 5',
  ]);

  expect(again.pages[2]).toMatchObject({ verdict: 'right', predicted: 'one' });
  expect(env.driver.status().faults.map(({ command }) => command)).toEqual(['isolate n2']);
});

it('offers a repetition after a timeout, and names the failed command', async () => {
  const never = lessonOf([{ type: 'observe', text, until: () => false }]);
  await expect(learn(never, await open(), { react: choosing(0) })).rejects.toThrow(
    'This step timed out',
  );
  const refused = lessonOf([{ type: 'do', text, statements: ['heal 99'] }]);
  await expect(learn(refused, await open(), { react: choosing(0) })).rejects.toThrow(
    'Step failed: there is no',
  );
});

it('says that it cannot compare when no event shows the outcome', async () => {
  const lesson = lessonOf([ASK, { type: 'compare', of: 'what', text, outcome: () => null }]);
  const { pages } = await learn(lesson, await open(), { react: choosing(0) });
  expect(pages.find(({ kind }) => kind === 'outcome')).toMatchObject({
    verdict: 'other',
    repeats: true,
  });
});

it('leaves no faults and no keys of the lesson behind', async () => {
  const env = await open();
  await env.run(env.driver.kv.put('mine', '1'));
  const steps: readonly LessonStep[] = [
    { type: 'do', text, statements: ['put lesson:a 1', 'put lesson:b 2', 'kill n3', 'cut n1 n2'] },
  ];

  await learn(lessonOf(steps), env, { react: choosing(0) });
  expect(env.driver.status().faults).toHaveLength(2);
  await restoreClusterAfterLesson(env, lessonOf());
  expect(env.driver.status().faults).toEqual([]);
  const { kvs } = await env.run(env.driver.kv.range({}));
  expect(kvs.map(({ key }) => key)).toEqual(['mine']);
  expect(LESSON_KEY_PREFIX).toBe('lesson:');
});

it('ignores invalid fields in the progress file', () => {
  const lesson = lessonOf([ASK, ASK], [ASK]);
  for (const json of [
    null,
    7,
    'x',
    [],
    { part: -1 },
    { part: 5, step: 1.5 },
    { part: '1', predictions: 3, verdicts: null },
  ]) {
    expect(parseLessonProgress(json, lesson)).toEqual(INITIAL_LESSON_PROGRESS);
  }

  const odd = {
    part: 1,
    step: 4,
    predictions: { what: 3, else: 'two' },
    verdicts: { what: 'brilliant', else: 'close' },
    done: true,
  };

  expect(parseLessonProgress(odd, lesson)).toEqual({
    part: 1,
    step: 0,
    predictions: { else: 'two' },
    verdicts: { else: 'close' },
    done: true,
  });
});

it('uses the requested language, else that of the environment', () => {
  expect(detectUserLanguage('zh', { LANG: 'en_US.UTF-8' })).toBe('zh');
  expect(detectUserLanguage(undefined, { LANG: 'zh_CN.UTF-8' })).toBe('zh');
  expect(detectUserLanguage(undefined, { LANG: 'zh_CN.UTF-8', LC_ALL: 'de_DE.UTF-8' })).toBe('en');
  expect(detectUserLanguage('klingon', { LC_ALL: 'zh_TW' })).toBe('zh');
  expect(detectUserLanguage(undefined, {})).toBe('en');
});

it('summarises in whole sentences for any number of right predictions', () => {
  const { score, allRight } = LESSON_INTERFACE_TEXTS;
  expect(
    [score(0, 1), score(0, 3), score(2, 3), score(1, 3), allRight(1), allRight(2)].map(
      ({ en }) => en,
    ),
  ).toEqual([
    '0 of 1 correct.',
    '0 of 3 correct.',
    '2 of 3 correct.',
    '1 of 3 correct.',
    'Your prediction was right.',
    'All 2 predictions were right.',
  ]);
});
