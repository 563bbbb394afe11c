/** On a terminal without room for a view nothing happens that cannot be seen. */

import { describe, expect, it } from 'vitest';
import { plainText } from '../../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../../src/console/drawing/theme.ts';
import { renderFrame } from '../../../src/console/frame/frame.ts';
import type { State } from '../../../src/console/state/state.ts';
import { consoleState, press, send } from '../../support/console-state.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';

const TINY = { columns: 30, rows: 6 };
const tiny = (): State => consoleState(TINY, fakeClusterStatus(3));
const shown = (state: State): string =>
  renderFrame(state, UTF8_GLYPHS).rows.map(plainText).join(' ').trim();

describe('a terminal smaller than 40x10', () => {
  it('takes no key but those that leave', () => {
    for (const keys of [
      ['f', 'k'],
      ['H'],
      ['R'],
      ['u'],
      ['d'],
      ['3', 'space'],
      [':', 'kill n1', 'enter'],
      ['8', 'heal', 'enter'],
    ]) {
      const { state, effects } = press(tiny(), keys);
      expect([keys, effects, state.view, state.overlay]).toEqual([keys, [], 'overview', null]);
    }

    expect(press(tiny(), ['ctrl-z']).effects).toEqual([{ type: 'suspend' }]);
  });

  it('shows each question, and takes its answer', () => {
    const asked = press(tiny(), ['q']).state;
    expect(shown(asked)).toMatch(/^y\/N quit: .*3 nodes stop/);
    expect(press(asked, ['x']).effects).toEqual([]);
    expect(press(asked, ['y']).effects).toEqual([{ type: 'quit', detach: false }]);
    const once = press(tiny(), ['ctrl-c']).state;
    expect(shown(once)).toMatch(/^Ctrl-C again quits/);
    expect(press(once, ['ctrl-c']).effects).toEqual([{ type: 'quit', detach: false }]);
  });

  it('shows a question that was asked before the terminal became small, and closes all else that is hidden', () => {
    const before = consoleState({ columns: 80, rows: 24 }, fakeClusterStatus(3));
    const question = send(press(before, ['a', 'f', 'k']).state, {
      type: 'resize',
      size: TINY,
    }).state;
    expect(shown(question)).toMatch(/^y\/N demo: kill/);
    expect(press(question, ['n']).state.overlay).toBeNull();
    const menu = send(press(before, ['f']).state, { type: 'resize', size: TINY }).state;
    expect(press(menu, ['k']).effects).toEqual([]);
    expect(shown(press(menu, ['ctrl-c']).state)).toMatch(/^Ctrl-C again quits/);
  });
});
