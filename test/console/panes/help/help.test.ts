import { expect, it } from 'vitest';
import { VIEWS } from '../../../../src/console/panes/all.ts';
import { listHelp } from '../../../../src/console/panes/help/entries.ts';
import { registry } from '../../../../src/console/state/pane.ts';
import type { State } from '../../../../src/console/state/state.ts';
import { buildKeymap } from '../../../../src/console/terminal/key-preferences.ts';
import { ConsoleSession } from '../../../support/console-session.ts';
import { consoleState, press, screenText } from '../../../support/console-state.ts';

const wordsOf = (state: State): string => screenText(state).replaceAll(/[│\s]+/g, ' ');
const open = (changes: Partial<State> = {}, ...keys: readonly string[]): State =>
  press({ ...consoleState(), ...changes }, ['?', ...keys]).state;
const cellsOf = (state: State): readonly string[] =>
  listHelp(state, '').flatMap(({ short }) => (short ? `${short.keys} ${short.label}` : []));

it('has two or three words for every action', () => {
  const bindings = [
    ...VIEWS.flatMap(({ keys }) => keys),
    ...registry.get(consoleState()).globalKeys,
  ];
  for (const { label } of bindings) expect(label).toMatch(/^\S+(?: \S+){1,2}$/);
});

it.each(VIEWS.filter(({ onKey }) => onKey === undefined))(
  'has the main keys of $title on its first page at 80x24',
  ({ id }) => {
    const state = open({ view: id });
    const text = wordsOf(state);
    for (const part of [
      'f inject a fault',
      'u undo',
      'H heal all',
      'w explain why',
      ': type a command',
      'q quit the',
      'PgDn more',
    ]) {
      expect(text).toContain(part);
    }

    if (id !== 'overview') return;
    expect(text).toContain('l Right next node');
    expect(cellsOf(state).filter((cell) => text.includes(cell)).length).toBeGreaterThanOrEqual(25);
  },
);

it.each([
  [40, 16],
  [80, 24],
  [120, 29],
])('shows the whole sentence of each selected key at %ix%i', (columns, rows) => {
  let state = open({ size: { columns, rows } });
  expect(cellsOf(state).length).toBeGreaterThan(50);
  for (const { short, right } of listHelp(state, '').filter((entry) => entry.short !== undefined)) {
    const text = wordsOf(state);
    expect(text).toContain(`▸ ${short?.keys} ${short?.label}`);
    expect(text).toContain(right);
    state = press(state, ['down']).state;
  }
});

it('skips no key when it turns the pages, and then names the preference for the colon', () => {
  const pages = [0, 1, 2].map((turns) =>
    wordsOf(open({}, ...Array<string>(turns).fill('page-down'))),
  );
  for (const cell of cellsOf(open())) expect(pages.join()).toContain(cell);
  expect(pages[2]).toContain('raftkv-tui config set colon required');
  expect(wordsOf(open({}, 'page-down', 'page-up'))).toBe(pages[0]);
});

it('moves between the columns, and runs a key that was clicked', async () => {
  expect(wordsOf(open({}, 'right', 'right', 'left'))).toContain('▸ j Down');
  const session = new ConsoleSession();
  await session.press('?');
  await session.click('inject a fault');
  expect(await session.press('enter')).toContain('FAULT ON');
});

it("shows the user's keys, and finds a key by its label", () => {
  const { keymap } = buildKeymap(new Map([['heal-all', 'ctrl-g']]));
  expect(wordsOf(open({ keymap }))).toContain('Ctrl-G heal all faults');
  expect(wordsOf(open({ keymap }, '/', 'heal all'))).toContain('▸ Ctrl-G End all faults.');
});

it.each([
  ['the cheat sheet', ['?']],
  ['the palette', ['ctrl-p']],
])('keeps the cursor of %s on its entry when the entries change', (name, keys) => {
  const start = consoleState();
  const row = listHelp(start, '', name === 'the palette').findIndex(({ left }) => left === ':');
  const before = press(start, [...keys, ...Array<string>(row).fill('down')]).state;
  const after = { ...before, capabilities: new Set<never>() };
  expect(listHelp(after, '', name === 'the palette')[row]?.left).not.toBe(':');

  expect(wordsOf(after)).toContain('▸ : ');
  expect(press(after, ['enter']).state.overlay).toEqual(press(start, [':']).state.overlay);
});
