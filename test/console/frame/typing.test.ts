/**
 * Commands that are typed without their colon, and the sequences of shortcuts that must not be
 * mistaken for one.
 */

import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { isFinal } from '../../../src/console/frame/take-back.ts';
import { TYPING_PAUSE_MS } from '../../../src/console/frame/typing.ts';
import { DEFAULT_KEYMAP } from '../../../src/console/panes/all.ts';
import { show } from '../../../src/console/state/pane.ts';
import type { State } from '../../../src/console/state/state.ts';
import { ConsoleSession } from '../../support/console-session.ts';
import {
  consoleState,
  keys,
  type Played,
  press,
  promptOf,
  screenText,
  send,
} from '../../support/console-state.ts';

const SPEEDS = [0, 40, 120, 300];

/** Presses keys without the pause after them. */
function type(start: State, names: readonly string[], nextGapMs: () => number = () => 100): Played {
  let { now } = start;
  const messages = keys(...names).map((key) => {
    now += nextGapMs();
    return { type: 'key', key, now, wall: start.wall } as const;
  });
  return send(start, ...messages);
}

/** A view with data, whose cursor is not at its beginning, so that a move would show. */
async function open(view: string): Promise<ConsoleSession> {
  const session = new ConsoleSession({ view, size: { columns: 120, rows: 40 } });
  session.followCluster();
  for (const key of ['a/1', 'a/2', 'b/1', 'b/2', 'color']) session.store.put({ key, value: 'red' });
  await session.send({ type: 'clock', now: 0, wall: session.state.wall });
  await session.press('down', 'down');
  await session.send({ type: 'clock', now: 10_000, wall: session.state.wall });
  return session;
}

it('copies at once, since the screen says so at once', () => {
  expect(type(consoleState(), ['y']).effects).toMatchObject([{ type: 'copy' }]);
});

describe('a command without its colon', () => {
  it('is shown while it is held', () => {
    expect(
      screenText(type(consoleState(), ['u']).state)
        .split('\n')
        .at(-2),
    ).toMatch(/ u $/);
  });

  it.each(['overview', 'keys'])(
    'runs at its Enter in %s, so that the next line does not join it',
    async (view) => {
      const session = await open(view);
      await session.type(['heal', 'enter', 'set color blue', 'enter'], null);
      expect(session.state.transcript.map(({ line }) => line)).toEqual(['heal', 'set color blue']);
    },
  );

  it('leaves a paused view paused', async () => {
    const session = await open('overview');
    await session.press('p');
    const { moment } = session.state;
    await session.press('put x');
    expect([moment === null, session.state.moment, promptOf(session.state)]).toEqual([
      false,
      moment,
      'put x',
    ]);
  });

  it('reaches the prompt from an open page, after a move and after a shortcut', async () => {
    const page = show(consoleState(), 'output', {
      title: 'status',
      lines: ['a', 'b', 'c'],
      prose: false,
    });

    const typed = type(page, ['put x 1']);
    expect([promptOf(typed.state), typed.effects.filter(isFinal)]).toEqual(['put x 1', []]);
    const moved = type(consoleState(), ['ll', 'set x 1']).state;
    expect([promptOf(moved), moved.nodeCursor]).toEqual([
      'set x 1',
      press(consoleState(), ['ll']).state.nodeCursor,
    ]);

    const session = new ConsoleSession();
    await session.pressApart(TYPING_PAUSE_MS + 50, ['u', 'del x']);
    expect(promptOf(session.state)).toBe('del x');
  });

  it("works with the user's own keys", () => {
    const own = { up: ['s'], detach: ['k'] } as Record<string, readonly string[]>;
    const keymap = DEFAULT_KEYMAP.map((each) => ({ ...each, keys: own[each.action] ?? each.keys }));
    const start = { ...consoleState(), keymap, nodeCursor: asNodeId('n2') };
    expect(type(start, ['s']).state.nodeCursor).not.toBe('n2');
    expect(type(start, ['kill n1']).effects.filter(({ type }) => type !== 'preview')).toEqual([]);
  });

  it.each([
    'pur color red',
    'dle foo',
    'jug',
    'ghost',
    'a dog',
    'What is this',
    'fualt kill n2',
    'foo',
    'type',
  ])('reaches the prompt with all its letters if it is none: %s', async (line) => {
    const session = await open('overview');
    await session.press(':isolate n5', 'enter');
    await session.pressApart(250, [line, 'enter']);
    expect(session.state.transcript.map((entry) => entry.line)).toEqual(['isolate n5', line]);
    expect(session.state).toMatchObject({ marked: [], moment: null, writable: true });
  });

  it('is forgotten at Esc', async () => {
    const session = await open('overview');
    await session.press(':isolate n5', 'enter', 'pu', 'escape');
    expect([session.state.moment, session.cluster.acted.length]).toEqual([null, 1]);
  });

  it('does not answer a question that opens meanwhile', () => {
    const consequence = { level: 1, text: 'stops writes' } as const;
    const asked = send(type(consoleState(), ['q']).state, {
      type: 'ask',
      id: 1,
      line: 'x',
      action: null,
      consequence,
      where: 'key',
    });
    expect(press(asked.state, []).state.overlay?.type).toBe('confirm');
  });
});

describe.each(SPEEDS)('shortcuts that are %i ms apart', (gapMs) => {
  /** What the user sees, and what has reached the cluster. */
  async function play(view: string, names: readonly string[], apartMs: number): Promise<unknown> {
    const session = await open(view);
    await session.pressApart(apartMs, names);
    const { overlay, transcript, nodeCursor, marked, moment } = session.state;
    const lines = transcript.map(({ line }) => line);
    return [
      session.state.view,
      overlay?.type,
      lines,
      nodeCursor,
      marked,
      moment,
      session.cluster.acted,
      [...session.store.rows.keys()],
    ];
  }

  it.each([
    ['overview', ['f', 'i']],
    ['overview', ['k', 'f', 'i']],
    ['overview', ['f', 'k']],
    ['overview', ['f', 'escape']],
    ['overview', ['f', 'i', 'escape']],
    ['overview', ['l', 'l', 'enter']],
    ['overview', ['f', 'i', 'u']],
    ['overview', ['f', 'i', 'H']],
    ['overview', ['space', 'l', 'space', 'f', 'i']],
    ['overview', ['a', 'l', 'enter']],
    ['overview', ['k', 'l', 'l', 'enter']],
    ['overview', ['f', 'u']],
    ['overview', ['f', 'i', 'f', 'h']],
    ['overview', ['f', 'k', 'f', 'r']],
    ['log', ['f', 'i', 'l', 'enter']],
    ['log', ['f', 'i', 'j', 'f', 'i']],
    ['overview', ['f', 'k', 'u', 'l', 'l', 'enter']],
    ['overview', ['w', 'escape']],
    ['overview', ['w', 'q']],
    ['overview', ['g', 'g', 'l', 'l', 'h', 'enter']],
    ['overview', ['m', 'b', '1']],
    ['overview', ['q']],
    ['links', ['l', 'space', 'u']],
    ['keys', ['s', 'topic', 'enter']],
    ['keys', ['s', 'hop', 'enter']],
    ['keys', ['n', 'owner ann']],
    ['keys', ['G', 'e', 'backspace', 'x', 'enter']],
  ])('in %s, %j does what the same keys do slowly', async (view, names) => {
    expect(await play(view, names, gapMs)).toEqual(await play(view, names, 2 * TYPING_PAUSE_MS));
  });

  it.each([
    ['keys', ['s', 'top', 'enter'], 'stop'],
    ['keys', ['s', 'et', 'enter'], 'set'],
    ['keys', ['e', 'dit', 'space'], 'edit '],
    ['keys', ['c', 'p', 'enter'], 'cp'],
    ['keys', ['n', 'odes'], 'nodes'],
    ['overview', ['a', 't'], 'at'],
    ['overview', ['p', 'u', 't'], 'put'],
    ['overview', ['w', 'h', 'y'], 'why'],
  ])('in %s, %j also spells a command, and only opens the prompt', async (view, names, line) => {
    const session = await open(view);
    await session.pressApart(gapMs, names);
    expect([promptOf(session.state), session.state.transcript, session.cluster.acted]).toEqual([
      line,
      [],
      [],
    ]);
  });
});

it.each([0, 10])(
  'leaves the question of t open if y follows within %i ms, like pasted text',
  async (gapMs) => {
    const session = await open('overview');
    await session.pressApart(gapMs, ['t', 'y']);
    expect([session.state.overlay?.type, session.state.traffic.isRunning]).toEqual([
      'confirm',
      false,
    ]);
  },
);

it.each([40, 120, 220, 300, 450, 700])(
  'takes y as the answer %i ms after t or q',
  async (gapMs) => {
    const session = await open('overview');
    await session.pressApart(gapMs, ['t', 'y']);
    expect(session.state.traffic.isRunning).toBe(true);
    await session.press('t');
    expect(session.state.traffic.isRunning).toBe(false);
    expect(type(consoleState(), ['qy'], () => gapMs).effects).toEqual([
      { type: 'quit', detach: false },
    ]);
  },
);

it.each([
  ['l'],
  ['l', 'l'],
  ['l', 'h'],
  ['G', 'k'],
  ['G', 'g'],
  ['a', 'l'],
  ['u', 'l'],
  ['m', 'l'],
])('moves the cursor at once: %s %s', (...names) => {
  const moves = names.filter((name) => /[ghkl]/i.test(name));
  expect(type(consoleState(), names).state.nodeCursor).toBe(
    press(consoleState(), moves, 1_000).state.nodeCursor,
  );
});

it('shows the result of f, m, q and w at once, and sends f k at once', () => {
  const after = (letters: string): Played => type(new ConsoleSession().state, [letters]);
  expect([
    after('f').state.overlay?.type,
    after('m').state.view,
    after('q').state.overlay?.type,
  ]).toEqual(['menu', 'messages', 'confirm']);
  expect([...after('w').effects, ...after('fk').effects]).toMatchObject([
    { line: 'why n1' },
    { line: 'kill n1' },
  ]);
  expect(after('fi')).toMatchObject({ effects: [], state: { overlay: null } });
});

describe('a write in Keys', () => {
  const WRITES = [
    ['e', 'dge', 'enter'],
    ['n', 'pm test', 'y'],
    ['a', 'x', 'enter'],
  ];
  async function openLastKey(): Promise<readonly [ConsoleSession, () => boolean]> {
    const session = await open('keys');
    await session.press('end');
    const stored = JSON.stringify([...session.store.rows]);
    return [session, () => JSON.stringify([...session.store.rows]) !== stored];
  }

  it.each(WRITES)('asks once if it may be the text %s%s', async (first, rest, answer) => {
    const [session, hasWritten] = await openLastKey();
    await session.press(first, rest, 'enter');
    expect(hasWritten()).toBe(false);
    await session.press(answer);
    expect(hasWritten()).toBe(true);
  });

  it.each(WRITES)('does not ask if a pause follows %s', async (first, rest) => {
    const [session, hasWritten] = await openLastKey();
    await session.press(first);
    await session.press(rest, 'enter');
    expect(hasWritten()).toBe(true);
  });

  it.each(['hello', 'npm test', 'cow'])('is not confirmed by the words after %s', async (line) => {
    const [session, hasWritten] = await openLastKey();
    await session.press(line);
    await session.press('enter', 'yellow', 'enter', 'world', 'enter');
    expect(hasWritten()).toBe(false);
  });

  it('is abandoned by an Esc that arrives with the next key', async () => {
    const [session, hasWritten] = await openLastKey();
    expect(await session.press('e', 'backspace', 'alt-:', 'q', 'enter')).toContain('y/N');
    expect(hasWritten()).toBe(false);
  });
});

describe.each([
  ['a deletion', 'keys', ['end', 'x']],
  ['a harmful fault', 'overview', [':kill n1,n2,n3', 'enter']],
])('the open question about %s', (_, view, opening) => {
  async function ask(): Promise<readonly [ConsoleSession, () => boolean]> {
    const session = await open(view);
    expect(await session.press(...opening)).toMatch(/y\/N|Enter delete/);
    await session.send({ type: 'clock', now: session.state.now + 5_000, wall: session.state.wall });
    return [session, () => session.cluster.acted.length > 0 || !session.store.rows.has('color')];
  }

  it.each(['get key', 'status', 'why', 'type', 'keys'])(
    'is cancelled by the line %s',
    async (line) => {
      const [session, isAccepted] = await ask();
      await session.pressApart(120, [line, 'enter']);
      expect(isAccepted()).toBe(false);
      expect(session.state.transcript.at(-1)?.line).toBe(line);
      expect(session.state.transcript.filter(({ result }) => result === null)).toEqual([]);
    },
  );

  it.each(['y', 'ty', 'jjy', 'xxxy'])('is accepted by %s', async (letters) => {
    const [session, isAccepted] = await ask();
    await session.pressApart(120, [letters]);
    expect(isAccepted()).toBe(true);
  });
});

it('keeps the function of an Alt key, and the case of a letter after Esc', () => {
  expect(promptOf(press(consoleState(), [':get x', 'alt-b', 'y']).state)).toBe('get yx');
  expect(press(consoleState(), [':get', 'alt-C']).state).toMatchObject({
    overlay: null,
    view: 'clients',
  });
  const keymap = DEFAULT_KEYMAP.map((each) =>
    each.action === 'view-log' ? { ...each, keys: ['alt-m'] } : each,
  );
  expect(press({ ...consoleState(), keymap }, ['alt-m']).state.view).toBe('log');
});

it('takes the habits of other programs: F1, :q!, :wq and a colon in the shell', () => {
  const f1 = { type: 'key', key: { type: 'key', name: 'f1' }, now: 0, wall: 0 } as const;
  expect(send(consoleState(), f1).state.overlay?.type).toBe('help');
  for (const line of [':q!', ':wq']) {
    expect(press(consoleState(), [line, 'enter']).state.overlay).toMatchObject({
      question: 'quit',
    });
  }
  expect(press(consoleState(), ['8:get host', 'enter']).effects.at(-1)).toMatchObject({
    line: 'get host',
  });
});
