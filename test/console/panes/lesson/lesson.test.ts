/**
 * A lesson beside the views: its pane at three sizes in both languages, its keys, and what they
 * leave alone.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm } from '../../../../src/base/brand.ts';
import { wrapMultilingualText } from '../../../../src/base/text/cell-width.ts';
import { MessageLog } from '../../../../src/cluster/trace/message-log.ts';
import { plainText, rowWidth } from '../../../../src/console/drawing/rows.ts';
import { ASCII_GLYPHS, UTF8_GLYPHS } from '../../../../src/console/drawing/theme.ts';
import { renderFrame } from '../../../../src/console/frame/frame.ts';
import { listHelp } from '../../../../src/console/panes/help/entries.ts';
import { lessonKeys } from '../../../../src/console/panes/lesson/keys.ts';
import { listTraceLines } from '../../../../src/console/panes/messages/lines.ts';
import type { State } from '../../../../src/console/state/state.ts';
import { buildKeymap } from '../../../../src/console/terminal/key-preferences.ts';
import { LESSONS } from '../../../../src/lab/lesson/lessons.ts';
import type { LessonPage } from '../../../../src/lab/lesson/shown.ts';
import type { LessonLanguage } from '../../../../src/lab/lesson/text.ts';
import { VirtualEnvironment } from '../../../../src/lab/scenario/virtual-environment.ts';
import { consoleState, press, screenText, send } from '../../../support/console-state.ts';
import { fakeClusterStatus, fakeFault } from '../../../support/fake-picture.ts';
import { expectScreen } from '../../../support/golden.ts';
import { choosing, learn } from '../../../support/learner.ts';
import { loadScene, playScene } from '../../../support/recorded-scenes.ts';

const zone = process.env['TZ'];
beforeAll(() => {
  process.env['TZ'] = 'UTC';
});
afterAll(() => {
  if (zone === undefined) delete process.env['TZ'];
  else process.env['TZ'] = zone;
});

const page: LessonPage = {
  lesson: 'cap',
  language: 'en',
  title: 'CAP in practice',
  part: 'Three and two',
  step: 3,
  of: 16,
  page: 7,
  kind: 'ask',
  text: 'A client reaches only n4, and asks it to write x = 2. What does n4 do?',
  scene: 'links',
  statements: [],
  waiting: null,
  choices: [
    { id: 'takes', text: 'Takes it, and merges when the link is back' },
    { id: 'refuses', text: 'Refuses it' },
  ],
  chosen: null,
  unit: '',
  verdict: null,
  remember: null,
  predicted: null,
  because: null,
  figure: null,
  caption: '',
  past: false,
  repeats: false,
};

const shownIn = (state: State, change: Partial<LessonPage> = {}): State =>
  send(state, { type: 'lesson', shown: { ...page, ...change } }).state;

const text = (state: State): string =>
  renderFrame(state, UTF8_GLYPHS).rows.map(plainText).join('\n');

/** Whole pages of a lesson, with the first answer predicted everywhere. */
async function pagesOf(name: string, language: LessonLanguage): Promise<readonly LessonPage[]> {
  const lesson = LESSONS.find((each) => each.name === name);
  if (lesson === undefined) throw new Error(`there is no lesson ${name}`);
  const env = await VirtualEnvironment.open({ nodes: lesson.nodes, snapshotEntries: null });
  return (await learn(lesson, env, { react: choosing(0), language })).pages;
}

describe.each(['en', 'zh'] as const)('a lesson in %s', (language) => {
  let pages: readonly LessonPage[] = [];
  beforeAll(async () => {
    pages = await pagesOf('stale-read', language);
  }, 60_000);

  it.each([
    [80, 24],
    [120, 40],
    [200, 60],
  ])('is drawn under the view at %ix%i, with rows of full width', async (columns, rows) => {
    for (const kind of ['ask', 'outcome']) {
      const { text: screen } = await playScene(`lesson-${kind}-${language}`, { columns, rows });
      // The page speaks of these entries, and two of the nodes that have them are down.
      for (const entry of [/n1 .*T\d x=1/, /n5 .*T\d x=2/]) expect(screen).toMatch(entry);
      expect(screen).not.toMatch(/nobody|session|lesson:/);
      expectScreen(screen, `lesson-${kind}-${language}-${columns}x${rows}`);
    }

    for (const shown of pages) {
      for (const glyphs of [UTF8_GLYPHS, ASCII_GLYPHS]) {
        const { rows: drawn } = renderFrame(
          send(consoleState({ columns, rows }), { type: 'lesson', shown }).state,
          glyphs,
        );
        expect(drawn).toHaveLength(rows);
        expect(drawn.filter((row) => rowWidth(row) > columns).map(plainText)).toEqual([]);
      }
    }
  });
});

it('draws the skip list in the middle of its search', async () => {
  const lesson = LESSONS.find(({ name }) => name === 'skip-list');
  if (lesson === undefined) throw new Error('the lesson is missing');

  const frames: LessonPage[] = [];
  const env = await VirtualEnvironment.open({ nodes: 1, snapshotEntries: null });
  const [search] = lesson.parts;
  if (search === undefined) throw new Error('the part is missing');

  await learn({ ...lesson, parts: [search] }, env, {
    react: (shown) => {
      if (shown.figure !== null) frames.push(shown);
      return choosing(0)(shown);
    },
  });

  const middle = frames.find(({ caption }) => caption.startsWith('Comparison 2'));
  if (middle === undefined) throw new Error('the search is not drawn step by step');

  expectScreen(
    text(
      send(consoleState(undefined, loadScene('idle').status), { type: 'lesson', shown: middle })
        .state,
    ),
    'lesson-search-80x24',
  );
});

describe('the keys of a lesson', () => {
  const inputs = (state: State, ...names: readonly string[]): readonly unknown[] =>
    press(state, names).effects.flatMap((effect) =>
      effect.type === 'lesson' ? [effect.input] : [],
    );

  it('predict, continue, go back, repeat and leave', () => {
    const state = shownIn(consoleState());
    expect(inputs(state, 'b')).toEqual([{ type: 'choose', choice: 1 }]);
    expect(inputs(state, 'enter')).toEqual([{ type: 'next' }]);
    expect(inputs(state, 'backspace')).toEqual([{ type: 'back' }]);
    expect(inputs(state, 'Q')).toEqual([null]);
    expect(inputs(state, 'r')).toEqual([]);
    expect(inputs(shownIn(state, { kind: 'outcome', repeats: true }), 'r')).toEqual([
      { type: 'repeat' },
    ]);
  });

  it('enter a number, which Backspace edits before it goes back', () => {
    const state = shownIn(consoleState(), { kind: 'guess', choices: [] });
    expect(inputs(state, '7', '5', 'backspace', '0', '0', 'enter')).toEqual([
      { type: 'guess', value: 700 },
    ]);
    expect(text(press(state, ['7', '0']).state)).toContain('> 70_');
    expect(inputs(state, '7', 'backspace', 'backspace')).toEqual([{ type: 'back' }]);
  });

  it('let the user switch views, and a page opens its view only once', () => {
    const asked = shownIn(consoleState());
    expect(asked.view).toBe('links');
    const log = press(asked, ['2']).state;
    expect(log.view).toBe('log');
    expect(shownIn(log, { waiting: 'all agree' }).view).toBe('log');
    expect(shownIn(log, { page: 8, scene: 'overview' }).view).toBe('overview');
    expect(press(log, [':', 'a', 'b']).state.overlay).toMatchObject({
      type: 'command',
      prompt: { line: { text: 'ab' } },
    });
    expect(inputs(press(asked, ['8']).state, 'a', 'enter')).toEqual([]);
  });

  it('are listed first in the help, where Enter runs them', () => {
    const state = shownIn(consoleState());
    const entries = listHelp(state, '');
    const own = entries.filter(({ group }) => group === 'in this lesson');
    expect(entries.slice(0, own.length)).toEqual(own);
    expect(own.map(({ left }) => left)).toEqual(
      lessonKeys(state.lesson?.shown.kind ?? 'ask', false).map(({ key }) => key),
    );

    const at = own.findIndex(({ left }) => left === 'Q');
    const help = {
      type: 'help',
      palette: false,
      page: null,
      filter: '',
      filtering: false,
      cursor: at,
      entryId: null,
    } as const;

    const { state: closed, effects } = press({ ...state, overlay: help }, ['enter']);
    expect(closed.overlay).toBeNull();
    expect(effects).toEqual([{ type: 'lesson', input: null }]);
    expect(listHelp(consoleState(), '').some(({ group }) => group === 'in this lesson')).toBe(
      false,
    );
  });

  it('leave room for the logs of all nodes', () => {
    const state = shownIn(consoleState(), { scene: 'log' });
    for (const node of ['n1', 'n2', 'n3', 'n4', 'n5']) {
      expect(text(state)).toMatch(new RegExp(`^│.${node} `, 'm'));
    }
  });

  it('take a guess at the cursor, and clear it with Ctrl-U', () => {
    const typed = press(shownIn(consoleState(), { kind: 'guess', unit: 'ms' }), ['42']).state;
    const lines = text(typed).split('\n');
    const y = lines.findIndex((line) => line.includes('> 42_'));
    expect.soft(renderFrame(typed, UTF8_GLYPHS).cursor).toEqual({ x: lines[y]?.indexOf('_'), y });
    expect.soft(renderFrame(press(typed, ['?']).state, UTF8_GLYPHS).cursor).toBeNull();
    expect.soft(text(press(typed, ['ctrl-u']).state)).toContain('> _ ms');
  });

  it.each([80, 200])('have only Chinese hints in a Chinese lesson at %i columns', (columns) => {
    const state = shownIn(consoleState({ columns, rows: 24 }), { language: 'zh', kind: 'explain' });
    expect(text(state).split('\n').at(-1)).toBe(
      ' Enter 继续  Backspace 上一页  z 折叠  Q 退出本课  : 命令  ? 帮助  q 退出程序 ',
    );
  });

  it('open the exercise, and remove the last words of the previous lesson', () => {
    const state = shownIn(
      { ...consoleState(), narration: 'The lesson has ended.' },
      { kind: 'explain', exercise: 'try-figure-8' },
    );
    expect(text(state)).toContain('X try it yourself');
    expect(text(state)).not.toContain('has ended');
    expect(press(state, ['X']).effects).toEqual([
      { type: 'lesson', input: { type: 'exercise' } },
      { type: 'quit', detach: false },
    ]);
    expect(inputs(shownIn(consoleState()), 'X')).toEqual([]);
  });

  it('collapse and expand the lesson', () => {
    const folded = press(shownIn(consoleState()), ['z']).state;
    expect(text(folded)).toContain('LESSON CAP in practice');
    expect(text(folded)).not.toContain('Refuses it');
    expect(text(press(folded, ['z']).state)).toContain('Refuses it');
  });

  it('are not taken as an answer while the question is hidden', () => {
    const { state } = press(shownIn(consoleState(), { kind: 'guess' }), ['z', '5']);
    expect([state.lesson?.typed, state.view]).toEqual(['', 'events']);
  });

  it('suggest the next step on the last page', () => {
    expect(
      text(send(shownIn(consoleState(), { kind: 'end' }), { type: 'lesson', shown: null }).state),
    ).toContain(':lesson for the list');
  });

  it('are removed with the lesson', () => {
    const left = send(shownIn(consoleState()), { type: 'lesson', shown: null }).state;
    expect(text(left)).not.toContain('LESSON');
    expect(inputs(left, 'enter', 'Q', 'a')).toEqual([]);
  });
});

it('breaks Chinese between characters, and never before a closing sign or after an opening one', () => {
  const sentence = '领导者（leader）每秒发送心跳，跟随者「听到」之后，重新计时。';
  for (let width = 12; width < 40; width += 1) {
    const lines = wrapMultilingualText(sentence, width, '…');
    expect(lines.join('')).toBe(sentence);
    for (const line of lines) {
      expect(line).not.toMatch(/^[，。、；：？！）」》]/);
      expect(line).not.toMatch(/[（「《]$/);
    }
  }
  expect(wrapMultilingualText('one two three', 7, '…')).toEqual(['one two', 'three']);
});

it.each([
  ['b', { kind: 'ask' }, 'Alt-B  Refuses it'],
  [
    'r',
    { kind: 'trouble', repeats: true, text: 'Press r to repeat this part.' },
    'Press Alt-R to repeat',
  ],
  ['z', { kind: 'explain' }, 'Alt-Z hide'],
  ['Q', { kind: 'explain' }, 'Alt-Q leave'],
] as const)(
  'leaves %s to the action that the user has bound to it, and takes it with Alt',
  (letter, change, label) => {
    const usual = shownIn(consoleState({ columns: 120, rows: 40 }), change);
    const own = { ...usual, keymap: buildKeymap(new Map([['view-events', letter]])).keymap };
    const lessonAfter = (state: State, key: string): unknown => {
      const played = press(state, [key]);
      return [played.state.lesson, played.effects.filter(({ type }) => type === 'lesson')];
    };
    expect(text(own)).toContain(label);
    expect(press(own, [letter]).state.view).toBe('events');
    expect(lessonAfter(own, letter)).toEqual([own.lesson, []]);
    expect(lessonAfter(own, `alt-${letter.toLowerCase()}`)).toEqual(lessonAfter(usual, letter));
  },
);

it('gives no advice against the faults of a lesson', () => {
  const faults = [fakeFault(1, 'isolate n1'), fakeFault(2, 'isolate n2')];
  const state = consoleState({ columns: 120, rows: 40 }, { ...fakeClusterStatus(3), faults });
  expect(screenText(state)).toContain('Next: heal');
  expect(screenText(shownIn(state))).not.toContain('Next:');
});

it('shows the logs on every page of figure 8', () => {
  const steps =
    LESSONS.find(({ name }) => name === 'figure-8')?.parts.flatMap((part) => part.steps) ?? [];
  expect([...new Set(steps.map(({ scene }) => scene))]).toEqual(['log']);
});

it('explains a wrong letter and takes the answer after it, but no answer from a typed command', () => {
  const asked = shownIn(consoleState());
  const answersOf = (letters: string): readonly unknown[] =>
    press(asked, [letters]).effects.filter(({ type }) => type === 'lesson');
  expect(screenText(press(asked, ['i']).state)).toContain('i does nothing here.');
  expect(answersOf('ib')).toEqual([{ type: 'lesson', input: { type: 'choose', choice: 1 } }]);
  expect(answersOf('save')).toEqual([]);
});

it('shows the replies to new entries, even if none of them completes the majority', () => {
  const log = new MessageLog();
  const term = asTerm(1);
  const index = asLogIndex(5);
  const receiver = {
    role: 'leader',
    term,
    votedFor: null,
    lastIndex: index,
    lastTerm: term,
    commitIndex: index,
  };
  for (const [time, matchIndex] of [4, 4, 5, 5].entries()) {
    const fields = { term: 1, matchIndex };
    const message = { kind: 'append-reply', from: asNodeId('n2'), to: asNodeId('n1'), fields };
    log.add({ type: 'received', time, isElection: false, message, verdict: 'matched', receiver });
  }

  const shown = shownIn(consoleState(), { log: { first: 5, since: 1, entries: [] } });
  const { state } = send(shown, { type: 'trace', trace: log.trace });
  expect(listTraceLines(state)).toMatchObject([{ row: { time: 2 } }]);
});
