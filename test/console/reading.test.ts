/** A page of text takes the keys of less, shows every change, and changes nothing by itself. */

import { describe, expect, it } from 'vitest';
import type { Span } from '../../src/console/drawing/rows.ts';
import { ASCII_GLYPHS, UTF8_GLYPHS } from '../../src/console/drawing/theme.ts';
import { renderFrame } from '../../src/console/frame/frame.ts';
import { isFinal } from '../../src/console/frame/take-back.ts';
import { typingDueAt } from '../../src/console/frame/typing.ts';
import { update } from '../../src/console/frame/update.ts';
import type { Effect, Message } from '../../src/console/state/messages.ts';
import type { State } from '../../src/console/state/state.ts';
import { buildKeymap } from '../../src/console/terminal/key-preferences.ts';
import type { LineEditorInputEvent as Key } from '../../src/shell/line-editor.ts';
import { ConsoleSession } from '../support/console-session.ts';
import { fakeClusterStatus, fakeFault } from '../support/fake-picture.ts';

const LINES = Array.from({ length: 120 }, (_, i) => `line ${i}`);
const OLD = LINES.join('\n');
const NEW = LINES.map((line, i) => ([5, 60, 119].includes(i) ? `${line} changed` : line)).join(
  '\n',
);

/** Keys that are a second apart form no word. */
const pressSlowly = (session: ConsoleSession, ...names: readonly string[]): Promise<string> =>
  session.pressApart(1_100, names);

async function open(
  values: readonly string[],
  keys: readonly string[],
  changes: Partial<State> = {},
): Promise<ConsoleSession> {
  const session = new ConsoleSession(changes);
  for (const value of values) session.store.put({ key: 'k', value });
  await pressSlowly(session, ...keys);
  return session;
}

const pressNamed = (session: ConsoleSession, name: string): Promise<string> => {
  const { now, wall } = session.state;
  return session.send({ type: 'key', key: { type: 'key', name }, now, wall });
};

const turnWheel = (session: ConsoleSession): Promise<string> => pressNamed(session, 'wheel-down');

const spansOf = ({ state }: ConsoleSession): readonly Span[] =>
  renderFrame(state, UTF8_GLYPHS).rows.flat();

const OPEN_KEY = ['4', 'enter'];
const RESTORE = [...OPEN_KEY, 'left', 'r'];
const UNDO = [':', 'revert k', 'enter'];

const FORWARD = [
  'down',
  'j',
  'f',
  'd',
  'G',
  'space',
  'ctrl-f',
  'ctrl-d',
  'ctrl-e',
  'ctrl-n',
  'z',
  '>',
];
const BACK = ['up', 'k', 'b', 'u', 'g', 'ctrl-b', 'ctrl-u', 'ctrl-y', 'ctrl-p', 'ctrl-k', 'w', '<'];
const OTHERS = [...'ynNHhlvpFKRst', 'ctrl-g', 'ctrl-r', 'ctrl-v'];

/** The keys that open each kind of page, if `k` has two versions. */
const PAGES: readonly (readonly [string, readonly string[]])[] = [
  ['a diff', OPEN_KEY],
  ['a first version', [...OPEN_KEY, 'left']],
  ['the preview of a restore', RESTORE],
  ['the preview of an undo', UNDO],
  ['a long answer', [':', 'help', 'enter']],
];

describe('the letters of less', () => {
  const faulty = { status: { ...fakeClusterStatus(3), faults: [fakeFault(1, 'isolate n3')] } };

  async function expectNoChange(session: ConsoleSession, others = OTHERS): Promise<void> {
    const page = session.state.overlay?.type;
    const { revision } = session.store.machine;
    const earlier = session.effects.length;
    expect(page).toBeDefined();

    // The pairs would be a partition and a kill. They are pressed slowly and then briskly.
    await session.type([...FORWARD, ...BACK, ...others, ...'fbfk'], () => 1_100);
    await session.type([...'fbfkud'], () => 150);
    expect(session.state.overlay?.type).toBe(page);
    expect(
      session.effects.slice(earlier).filter(({ type }) => /act|run-line|quit/.test(type)),
    ).toEqual([]);
    expect(session.store.machine.revision).toBe(revision);
  }

  it.each([...PAGES, ['the table of versions', [...OPEN_KEY, 'v']] as const])(
    'inject no fault, heal none and write nothing in %s',
    async (_, keys) => expectNoChange(await open([OLD, NEW], keys, faulty)),
  );

  /** `e`, `E` and `r` open an editor or a preview, and `q` and `:` leave the page. */
  const CHARACTERS = [...'0123456789bdfghjklmnpstuvwyzFGHJKNPRV<>%-_=+!|&/?[]{}()\'" '];
  const ALL_KEYS: readonly Key[] = [
    ...CHARACTERS.map((text) => ({ type: 'text', text }) as const),
    ...['alt-v', 'alt-<', 'alt->', 'alt-n', 'alt-F'].map(
      (name) => ({ type: 'key', name }) as const,
    ),
  ];
  const ENTER: Key = { type: 'key', name: 'enter' };
  const textKeys = (letters: string): readonly Key[] =>
    [...letters].map((text) => ({ type: 'text', text }));

  /** Runs only the reducer, so that hundreds of sequences can begin at the same state. */
  function findHarm(start: State, keys: readonly Key[], gapMs: number): string | null {
    let state = start;
    const effects: Effect[] = [];
    const take = (message: Message): void => {
      const step = update(state, message);
      state = step.state;
      effects.push(...step.effects);
    };
    const pauseUntil = (end: number): void => {
      for (let now = typingDueAt(state); now !== null && now <= end; now = typingDueAt(state)) {
        take({ type: 'typing-pause', now, wall: state.wall });
      }
    };

    for (const key of keys) {
      const now = state.now + gapMs;
      pauseUntil(now);
      take({ type: 'key', key, now, wall: state.wall });
    }
    pauseUntil(Number.POSITIVE_INFINITY);

    const isOnPage = [start.overlay?.type, 'help'].includes(state.overlay?.type);
    const changes = effects.some((effect) => isFinal(effect));
    if (isOnPage && !changes) return null;
    return keys.map((key) => (key.type === 'key' ? key.name : key.text)).join(' ');
  }

  it.each(PAGES)('do not leave %s in sequences of two and three keys', async (name, keys) => {
    const { state } = await open([OLD, NEW], keys, faulty);
    const firsts = name.includes('preview') ? ALL_KEYS : [...ALL_KEYS, ENTER];
    const sequences = firsts.flatMap((first) => [
      ...[...textKeys('3 %<?zmk'), firsts.at(-1) ?? first].map((second) => [first, second]),
      ...['fk', '0%'].map((rest) => [first, ...textKeys(rest)]),
    ]);

    const listHarmful = (gapMs: number): readonly string[] =>
      sequences.flatMap((each) => findHarm(state, each, gapMs) ?? []);
    expect(listHarmful(1_100)).toEqual([]);
    // Brisk letters that spell a command, here `rm`, open the prompt as they do everywhere.
    expect(listHarmful(150).filter((each) => each !== 'R m')).toEqual([]);
  });

  it.each([[OPEN_KEY], [[':', 'help', 'enter']]])(
    'scroll a row at Enter after %j',
    async (keys) => {
      const session = await open([OLD], keys);
      expect(await pressSlowly(session, 'enter')).toContain('lines 2..');
    },
  );

  it.each(PAGES)('say that Esc closes %s if they do nothing', async (_, keys) => {
    const session = await open([OLD, NEW], keys);
    expect(await pressSlowly(session, '3')).toContain('3 does nothing here. Esc closes the page.');
  });

  it.each([...PAGES, ['the undo of a deletion', ['4', 'x', 'y', 'U']] as const])(
    'take a backward search and its Enter as text in %s',
    async (_, keys) => {
      const session = await open([OLD, NEW], keys);
      const page = session.state.overlay?.type;
      const { revision } = session.store.machine;
      await pressSlowly(session, '?', ...'line', 'enter');
      expect(session.state.overlay?.type).toBe(page);
      expect(session.store.machine.revision).toBe(revision);
    },
  );

  it('search backward from the bottom of the page, and n keeps the direction', async () => {
    const session = await open([NEW], [...OPEN_KEY, 'G']);
    expect(await session.press('?', 'changed', 'enter')).toContain('match 3 of 3');
    expect(await pressSlowly(session, 'n')).toContain('match 2 of 3');
    expect(await pressSlowly(session, 'N')).toContain('match 3 of 3');
  });

  it.each(PAGES)('are all that the help of %s lists, and it runs nothing', async (_, keys) => {
    const session = await open([OLD, NEW], keys);
    const page = session.state.overlay;
    expect(session.text).toContain('F1 help');

    const help = await pressNamed(session, 'f1');
    expect(help).toMatch(/on this page[\s\S]*f b +Go a page down[\s\S]*Esc q +Close/);
    expect(help).not.toMatch(/inject a fault|undo last fault/);

    await pressSlowly(session, 'enter', 'enter', 'q');
    expect(session.state.overlay).toBe(page);
  });

  it('change nothing in a value of one line', async () =>
    expectNoChange(await open(['on'], OPEN_KEY, faulty)));

  it('change nothing in the undo of a deletion, or in a plan that must be scrolled', async () => {
    const deleted = await open(['on'], ['4', 'x', 'y', 'U'], faulty);
    expect(deleted.store.rows.size).toBe(0);
    await expectNoChange(deleted);

    const many = new ConsoleSession(faulty);
    for (const key of LINES) many.store.put({ key, value: 'v' });
    await pressSlowly(many, '4', 'a', 'x');
    await expectNoChange(
      many,
      OTHERS.filter((key) => key !== 'n'),
    );
  });

  it('ask again if n and Enter answer a long list of keys', async () => {
    const session = new ConsoleSession();
    for (const key of LINES) session.store.put({ key, value: 'v' });
    await pressSlowly(session, '4', 'a', 'x');
    expect(session.state.overlay?.type).toBe('key-action');
    await pressSlowly(session, 'n', 'enter');
    expect(session.store.rows.size).toBe(LINES.length);
    await pressSlowly(session, 'enter');
    expect(session.store.rows.size).toBe(0);
  });

  it.each(PAGES)('scroll %s, and so does the wheel', async (_, keys) => {
    const session = await open([OLD, NEW], keys);
    const placeOf = (text: string): string | undefined => /lines \d+\.\.\d+/.exec(text)?.[0];
    const placeAfter = async (...names: readonly string[]): Promise<string | undefined> =>
      placeOf(await pressSlowly(session, ...names));

    const top = await placeAfter('g');
    for (const key of FORWARD) expect(await placeAfter('g', key), key).not.toBe(top);
    const end = await placeAfter('G');
    for (const key of BACK) expect(await placeAfter('G', key), key).not.toBe(end);

    const threeRowsDown = await placeAfter(...'gjjj');
    expect(await placeAfter('g')).toBe(top);
    expect(placeOf(await turnWheel(session))).toBe(threeRowsDown);
  });

  it('leave the keys for faults to a short answer', async () => {
    const session = await open(['on'], OPEN_KEY, faulty);
    await pressSlowly(session, 'escape', ':', 'put a 1', 'enter', 'f');
    expect(session.state.overlay?.type).toBe('menu');
  });

  it("leave the user's own keys their actions", async () => {
    const { keymap } = buildKeymap(
      new Map([
        ['fault-menu', 'b'],
        ['up', 'd'],
      ]),
    );
    const session = await open([OLD], OPEN_KEY, { keymap });
    expect(await pressSlowly(session, 'down', 'down', 'd')).toContain('lines 2..');
    await pressSlowly(session, 'b');
    expect(session.state.overlay?.type).toBe('menu');
  });

  it.each([...'vne?'])("leave %s to the user's key for the newer version", async (key) => {
    const { keymap } = buildKeymap(new Map(Object.entries({ left: 'a', right: key })));
    const session = await open([OLD, NEW], [...OPEN_KEY, 'a'], {
      keymap,
      size: { columns: 120, rows: 40 },
    });
    expect(session.text).toContain('VERSION 1 of 2');
    expect(await pressSlowly(session, key)).toContain('VERSION 2 of 2');
    expect(session.text.includes('v list')).toBe(key !== 'v');
  });

  it('are in the help', async () => {
    const session = await open([OLD], ['4', '?'], { size: { columns: 120, rows: 40 } });
    expect(session.text).toMatch(/in an open key[\s\S]*f b +turn the page[\s\S]*v +list versions/);
  });
});

describe('the changes', () => {
  it.each([
    ['a diff', OPEN_KEY],
    ['the preview of a restore', RESTORE],
    ['the preview of an undo', UNDO],
  ])('are counted and stepped through in %s', async (_, keys) => {
    const session = await open([OLD, NEW], keys);
    expect(session.text).toMatch(/change 1 of 3[\s\S]*line 5 changed[\s\S]*n change/);
    expect(await pressSlowly(session, 'n')).toMatch(/change 2 of 3[\s\S]*line 60 changed/);
    expect(await pressSlowly(session, 'n')).toMatch(/change 3 of 3[\s\S]*line 119 changed/);
    expect(await pressSlowly(session, 'N')).toContain('change 2 of 3');
    expect(await pressSlowly(session, 'g')).toContain('change 1 of 3');
  });

  it.each([[RESTORE], [UNDO]])('are folded after %j, until a search unfolds them', async (keys) => {
    const session = await open([OLD, NEW], keys, { size: { columns: 120, rows: 50 } });
    expect(session.text).toMatch(/line 5 changed[\s\S]*48 unchanged lines[\s\S]*line 119 changed/);
    expect(await session.press('/', 'line 30', 'enter')).toMatch(/match 1 of 1[\s\S]*line 29/);
    expect(await session.press('escape')).toContain('48 unchanged lines');

    await pressSlowly(session, 'enter');
    expect(session.store.rows.get('k')?.value).toBe(OLD);
  });

  it.each([80, 120, 200])('have a legend in a restore at %i columns', async (columns) => {
    const { text } = await open([OLD, NEW], RESTORE, { size: { columns, rows: 24 } });
    expect(text).toMatch(/- stored {2}\+ after the restore[\s\S]*lines 1\.\..*change 1 of 3/);
    expect(text).toContain('Nothing is changed yet');
  });

  it('are only those of the stored lines if one value is invalid JSON', async () => {
    const valid = '{\n    "a": "\\u00e9",\n    "b": 2\n}\n';
    for (const invalid of [valid.replace(',', ''), valid.replace('}', ')')]) {
      for (const values of [
        [valid, invalid],
        [invalid, valid],
      ]) {
        const { text } = await open(values, OPEN_KEY);
        expect(text.match(/^│[-+] /gm)).toEqual(['│- ', '│+ ']);
      }
    }
  });

  it('are searched from the folded page that is shown', async () => {
    const session = await open([OLD, NEW], [...RESTORE, 'G']);
    expect(await session.press('/', 'changed', 'enter')).toContain('match 2 of 3');
  });

  it('have the colour of their mark on the whole line', async () => {
    const spans = spansOf(await open(['{"a":1}', '{"a":2}'], OPEN_KEY));
    expect(spans).toContainEqual(expect.objectContaining({ text: '  "a": 1', style: 'bad' }));
    expect(spans).toContainEqual(expect.objectContaining({ text: '  "a": 2', style: 'good' }));
  });

  it.each([
    ['trailing spaces', 'a\nb', 'a  \nb', /- a .*\n.\+ a\\x20\\x20 /],
    ['a tab', '        a', '\ta', /- {9}a .*\n.\+ \\ta /],
    ['a no-break space', 'a b', 'a\u00a0b', /- a b .*\n.\+ a\\xa0b /],
    ['the blanks of a new line', 'x\ny', 'x\n\ta\u00a0b  \ny', /\+ → {7}a·b·· /],
    ['line ends', 'a\nb', 'a\r\nb', /- a .*\n.\+ a\\r /],
    ['the last line end', 'a', 'a\n', /\+ \(a line end after the last line\)/],
    ['the spacing of JSON', '{"a":1}', '{"a": 1}', /only in spacing.*\n.- \{"a":1.*\n.\+ \{"a": 1/],
  ])('show %s', async (_, before, after, expected) => {
    expect((await open([before, after], OPEN_KEY)).text).toMatch(expected);
  });
});

describe("the preview of the user's own edit", () => {
  async function preview(): Promise<ConsoleSession> {
    const session = await open([OLD], ['4'], { capabilities: new Set(['confirmed-changes']) });
    session.editor = () => ({ text: NEW });
    await pressSlowly(session, 'E');
    return session;
  }

  it('is folded, steps with Ctrl-G, and scrolls with the arrows and the wheel', async () => {
    const session = await preview();
    expect(session.text).toMatch(/change 1 of 3[\s\S]*48 unchanged lines[\s\S]*Ctrl-G change/);
    expect(await pressSlowly(session, 'down')).toContain('lines 2..');
    expect(await turnWheel(session)).toContain('lines 5..');
    expect(await pressSlowly(session, 'ctrl-g', 'ctrl-g')).toContain('change 3 of 3');
  });

  it.each([...'njfqe? '])('takes "%s" as a correction', async (letter) => {
    const session = await preview();
    await pressSlowly(session, letter, 'ctrl-s', 'enter');
    expect(session.store.rows.get('k')?.value).toBe(NEW + letter);
  });

  it('does so for an old version too, once the user has edited it', async () => {
    const capabilities: State['capabilities'] = new Set(['confirmed-changes']);
    const session = await open(['old', 'new'], [...RESTORE, 'e', '1', 'enter'], { capabilities });
    await pressSlowly(session, 'f', 'enter', 'enter');
    expect(session.store.rows.get('k')?.value).toBe('old1f');
  });
});

describe('an open key', () => {
  it('has one row for its versions, and their table and its creation after v', async () => {
    const session = await open(['a', 'b', 'c'], OPEN_KEY);
    expect(session.text).toMatch(/VERSION 3 of 3 +rev 3/);
    expect(session.text).not.toMatch(/rev 1|NODE/);
    expect(await pressSlowly(session, 'left', 'left', 'right')).toContain('VERSION 2 of 3');
    expect(await pressSlowly(session, 'v', 'down')).toMatch(/created at rev 1[\s\S]*▸ rev 1 /);
    expect(await pressSlowly(session, 'escape')).toMatch(/KEY k .*\n.*VERSION 1 of 3/);
  });

  it('colours the names, strings and other values of JSON', async () => {
    const spans = spansOf(await open(['{"a: b":"c","n":true}'], OPEN_KEY));
    const styleOf = (part: string): string | undefined =>
      spans.find(({ text }) => text.trim() === part)?.style;
    expect(['"a: b":', '"c",', 'true'].map(styleOf)).toEqual(['name', 'string', 'literal']);
  });

  it('aligns tabs, keeps the indentation of a wrapped line, and escapes control characters', async () => {
    const session = await open([`a\tb\n拉萨\tc\x1b[2J\n\t${'word '.repeat(20)}`], OPEN_KEY);
    expect(session.text).toMatch(/│ {2}a {7}b .*\n│ {2}拉萨 {4}c\\x1b\[2J .*\n(│ {10}word.*\n){2}/);
  });

  it('marks white space with plain characters in ASCII', async () => {
    const { state } = await open(['x\ny', 'x\n\ta \ny'], OPEN_KEY);
    const spans = renderFrame(state, ASCII_GLYPHS).rows.flat();
    expect(spans.map(({ text }) => text)).toContain('>       a-');
  });

  it("gives its name to the user's editor", async () => {
    const session = await open(['a'], OPEN_KEY);
    session.editor = (_, key) => ({ text: `edited as ${key}` });
    await pressSlowly(session, 'E');
    expect(session.store.rows.get('k')?.value).toBe('edited as k');
  });
});
