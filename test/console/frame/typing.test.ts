/** Commands that are typed without their colon, and the sequences of shortcuts that must not be mistaken for one. */

import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import { TYPING_PAUSE_MS, typingDueAt } from '../../../src/console/frame/typing.ts';
import { DEFAULT_KEYMAP, PANES } from '../../../src/console/panes/all.ts';
import type { Effect } from '../../../src/console/state/messages.ts';
import { show } from '../../../src/console/state/pane.ts';
import type { State } from '../../../src/console/state/state.ts';
import { COMMAND_REGISTRY, findCommand } from '../../../src/ops/commands/registry.ts';
import { COMMAND_WORDS } from '../../../src/ops/shell/command-words.ts';
import { ConsoleSession } from '../../support/console-session.ts';
import { consoleState, keys, type Played, press, screenText, send } from '../../support/console-state.ts';
import { searchSize } from '../../support/search-size.ts';

const VIEWS = PANES.views.filter(({ id }) => id !== 'shell');
const SPEEDS = [40, 120, 300];

/** Presses keys without the pause after them. */
function type(start: State, names: readonly string[], nextGapMs: () => number = () => 100): Played {
  let { now } = start;
  const messages = keys(...names).map((key) => {
    now += nextGapMs();
    return { type: 'key', key, now, wall: start.wall } as const;
  });
  return send(start, ...messages);
}

const promptOf = ({ overlay }: State): string | null =>
  overlay?.type === 'command' ? (overlay as unknown as { prompt: { line: { text: string } } }).prompt.line.text : null;

/** A view with data, whose cursor is not at its beginning, so that a move would show. */
async function open(view: string): Promise<ConsoleSession> {
  const session = new ConsoleSession({ view, size: { columns: 120, rows: 40 } });
  for (const key of ['a/1', 'a/2', 'b/1', 'b/2', 'color']) session.store.put({ key, value: 'red' });
  await session.send({ type: 'clock', now: 0, wall: session.state.wall });
  await session.press('down', 'down');
  await session.send({ type: 'clock', now: 10_000, wall: session.state.wall });
  return session;
}

const LINES = [
  ...[...new Set([...COMMAND_WORDS, 'q', 'quit', 'exit'])].map((name) => {
    const example = findCommand(name, COMMAND_REGISTRY)?.examples.find((each) => each.includes(' '));
    return `${name} ${example?.replace(/^\S+ /, '').slice(0, 16) ?? 'color red'}`;
  }),
  'PUT color red',
  'Heal 1',
];

describe('a command without its colon', () => {
  it.each(VIEWS)('reaches the prompt in $title, and changes nothing else', async ({ id }) => {
    const { state: start } = await open(id);
    const before = screenText(start);
    const random = createSeededRandom(100);
    const isChange = (effect: Effect): boolean =>
      effect.type !== 'preview' && !(effect.type === 'task' && [id, 'key-detail'].includes(effect.name));
    for (let round = 0; round < searchSize(5, 1); round += 1)
      for (const line of LINES) {
        const { state, effects } = type(start, [...line], () => 40 + 260 * random.next());
        expect([promptOf(state), effects.filter(isChange)], line).toEqual([line, []]);
        // Only a line that has moved the cursor needs the costly comparison of the screens.
        if (/^\S*[ghjkl]/i.test(line)) expect(screenText({ ...state, overlay: null, now: start.now }), line).toBe(before);
        expect(state, line).toMatchObject({ view: id, marked: [], flash: null, transcript: [], nodeCursor: start.nodeCursor });
      }
  });

  it('is shown while it is held, and runs only at a second Enter', () => {
    expect(
      screenText(type(consoleState(), ['pu']).state)
        .split('\n')
        .at(-2),
    ).toMatch(/ pu $/);
    const { state, effects } = type(consoleState(), ['status', 'enter']);
    expect([promptOf(state), effects.map(({ type }) => type)]).toEqual(['status', ['preview']]);
    expect(press(state, ['enter']).effects.at(-1)).toMatchObject({ type: 'run-line', line: 'status' });
  });

  it('reaches the prompt from an open page, after a move and after a shortcut', async () => {
    const page = show(consoleState(), 'output', { title: 'status', lines: ['a', 'b', 'c'], prose: false });
    expect(type(page, ['put x 1']).effects.filter(({ type }) => type !== 'preview')).toEqual([]);
    const moved = type(consoleState(), ['ll', 'set x 1']).state;
    expect([promptOf(moved), moved.nodeCursor]).toEqual(['set x 1', press(consoleState(), ['ll']).state.nodeCursor]);
    const session = new ConsoleSession();
    await session.press('u', 'del x');
    expect(promptOf(session.state)).toBe('del x');
  });

  it("works with the user's own keys", () => {
    const own = { up: ['s'], detach: ['k'] } as Record<string, readonly string[]>;
    const keymap = DEFAULT_KEYMAP.map((each) => ({ ...each, keys: own[each.action] ?? each.keys }));
    const start = { ...consoleState(), keymap, nodeCursor: asNodeId('n2') };
    expect(type(start, ['s']).state.nodeCursor).not.toBe('n2');
    expect(type(start, ['kill n1']).effects.filter(({ type }) => type !== 'preview')).toEqual([]);
  });

  it.each(['pur color red', 'dle foo', 'xyzzy d', 'raftkv-tui put a 1'])('is ignored as a whole if it is none: %s', (line) => {
    const { state, effects } = press(consoleState(), [line, 'enter'], 100);
    expect([effects, state.overlay, state.marked]).toEqual([[], null, []]);
    expect(state.flash?.text).toContain('Commands begin with :');
  });

  it.each([
    ['keys', 'egt color'],
    ['keys', 'gte color'],
    ['keys', 'exti'],
    ['keys', 'exot'],
    ['keys', 'exi'],
    ['keys', 'exxit'],
    ['overview', 'fualt kill n2'],
    ['overview', 'fult kill n2'],
    ['overview', 'finf keys'],
    ['overview', 'upt x 1'],
    ['overview', 'ptu x 1'],
  ])('is ignored in %s if its name is mistyped: %s', async (view, line) => {
    const session = await open(view);
    await session.pressApart(120, [line, 'enter']);
    expect(session.state).toMatchObject({ overlay: null, transcript: [], moment: null });
    expect(session.state.flash?.text).toContain('Commands begin with :');
  });

  it('is ignored if a pause follows its mistyped name', () => {
    expect(press(consoleState(), ['fualt'], 100)).toMatchObject({ effects: [], state: { overlay: null } });
  });

  it('is forgotten at Esc', () => {
    expect(press(consoleState(), ['pu', 'escape'])).toMatchObject({ effects: [], state: { flash: null, overlay: null } });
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
    ['overview', ['w', 'escape']],
    ['overview', ['w', 'q']],
    ['overview', ['g', 'g', 'l', 'l', 'h', 'enter']],
    ['overview', ['m', 'b', '1']],
    ['overview', ['q']],
    ['links', ['l', 'space', 'u']],
    ['keys', ['s', 'topic', 'enter']],
    ['keys', ['s', 'hop', 'enter']],
    ['keys', ['n', 'owner ann', 'enter']],
    ['keys', ['G', 'e', 'dge', 'enter']],
  ])('in %s, %j does what the same keys do slowly', async (view, names) => {
    expect(await play(view, names, gapMs)).toEqual(await play(view, names, 2 * TYPING_PAUSE_MS));
  });

  it.each([
    ['keys', ['s', 'top', 'enter'], 'stop'],
    ['keys', ['s', 'et', 'enter'], 'set'],
    ['keys', ['e', 'dit', 'space'], 'edit '],
    ['keys', ['c', 'p', 'enter'], 'cp'],
    ['keys', ['l', 's', 'enter'], 'ls'],
    ['keys', ['n', 'odes'], 'nodes'],
    ['overview', ['a', 't'], 'at'],
    ['overview', ['p', 'u', 't'], 'put'],
    ['overview', ['w', 'h', 'y'], 'why'],
    ['overview', ['q', 'enter'], 'q'],
  ])('in %s, %j also spells a command, and only opens the prompt', async (view, names, line) => {
    const session = await open(view);
    await session.pressApart(gapMs, names);
    expect([promptOf(session.state), session.state.transcript, session.cluster.acted]).toEqual([line, [], []]);
  });
});

it.each([40, 120])('leaves the question of t open if y follows within %i ms, like a key that is held down', async (gapMs) => {
  const session = await open('overview');
  await session.pressApart(gapMs, ['t', 'y']);
  expect([session.state.overlay?.type, session.state.traffic.isRunning]).toEqual(['confirm', false]);
});

it.each([220, 300, 450, 700])('takes y as the answer %i ms after t or q', async (gapMs) => {
  const session = await open('overview');
  await session.pressApart(gapMs, ['t', 'y']);
  expect(session.state.traffic.isRunning).toBe(true);
  await session.press('t');
  expect(session.state.traffic.isRunning).toBe(false);
  const held = type(consoleState(), ['q']).state;
  const paused =
    gapMs < TYPING_PAUSE_MS ? held : send(held, { type: 'typing-pause', now: typingDueAt(held) ?? 0, wall: 0 }).state;
  expect(type(paused, ['y'], () => held.now + gapMs - paused.now).effects).toEqual([{ type: 'quit', detach: false }]);
});

it.each([['l'], ['l', 'l'], ['l', 'h'], ['G', 'k'], ['G', 'g'], ['a', 'l'], ['u', 'l'], ['x', 'l']])(
  'moves the cursor at once: %s %s',
  (...names) => {
    const moves = names.filter((name) => /[ghkl]/i.test(name));
    expect(type(consoleState(), names).state.nodeCursor).toBe(press(consoleState(), moves, 1_000).state.nodeCursor);
  },
);
