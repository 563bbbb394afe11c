/**
 * What every field does: Ctrl-U clears it, and the terminal's cursor stands where text is typed.
 */
import { describe, expect, it } from 'vitest';
import { measureTextWidth } from '../../../src/base/text/cell-width.ts';
import { UTF8_GLYPHS } from '../../../src/console/drawing/theme.ts';
import { renderFrame } from '../../../src/console/frame/frame.ts';
import { show } from '../../../src/console/state/pane.ts';
import type { State } from '../../../src/console/state/state.ts';
import { ConsoleSession } from '../../support/console-session.ts';
import { consoleState, press, screenText } from '../../support/console-state.ts';

const TEXT = '名字';

function expectField(opened: State): void {
  const typed = press(opened, ['ctrl-u', TEXT]).state;
  const lines = screenText(typed).split('\n');
  const y = lines.findLastIndex((line) => line.includes(TEXT));
  const x = measureTextWidth(lines[y]?.slice(0, lines[y].lastIndexOf(TEXT)) + TEXT);
  expect.soft(renderFrame(typed, UTF8_GLYPHS).cursor).toEqual({ x, y });
  const cleared = press(typed, ['ctrl-u']).state;
  expect.soft(screenText(cleared)).not.toContain(TEXT);
  expect.soft(screenText(press(cleared, ['新']).state)).toContain('新');
}

describe.each([
  { columns: 80, rows: 24 },
  { columns: 200, rows: 60 },
])('a field at $columns columns', (size) => {
  async function open(keys: readonly string[]): Promise<State> {
    const session = new ConsoleSession({ size });
    session.store.put({ key: 'setting', value: 'original' });
    for (const key of keys) await session.press(key);
    return session.state;
  }

  it.each([
    ['the prompt', [':']],
    ['the shell', ['8']],
    ['the filter of a list', ['/']],
    ['the search of keys', ['4', '/']],
    ['the new name of a key', ['4', 'R']],
    ['the value editor', ['4', 'e']],
    ["the help's filter", ['?', '/']],
    ['the palette', ['ctrl-p']],
  ])('works in %s', async (_, keys) => expectField(await open(keys)));

  it('works in a typed confirmation', () => {
    const asked = {
      question: 'restore',
      detail: 'deletes all keys',
      expected: '测试',
      yes: { type: 'redraw' },
    } as const;
    expectField(show(consoleState(size), 'confirm', asked));
  });

  it('has no cursor while a question gets the keys', async () => {
    const shell = show(await open(['8']), 'confirm', {
      question: 'quit',
      detail: '',
      expected: null,
      yes: { type: 'redraw' },
    });
    for (const state of [shell, await open(['4', 'e', 'X', 'ctrl-x'])]) {
      expect(renderFrame(state, UTF8_GLYPHS).cursor).toBeNull();
    }
  });
});

it('clears the query of a search in the history', () => {
  const state = press({ ...consoleState(), history: ['put a 1', 'get b'] }, [
    ':',
    'ctrl-r',
    'get',
    'ctrl-u',
    'put',
  ]).state;
  expect(screenText(state)).toContain('(search "put") put a 1');
});
