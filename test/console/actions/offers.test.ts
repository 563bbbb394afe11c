/**
 * In the fault menu, `P` cuts the power and `u` fills a disk, so nothing else on the screen may
 * offer those keys.
 */

import { expect, it } from 'vitest';
import { plainText } from '../../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../../src/console/drawing/theme.ts';
import { renderFrame } from '../../../src/console/frame/frame.ts';
import type { State } from '../../../src/console/state/state.ts';
import { press } from '../../support/console-state.ts';
import { watchElections } from '../../support/recorded-elections.ts';

/** The keys that are drawn above the fault menu. */
function listOfferedKeys(state: State): readonly string[] {
  const { rows } = renderFrame(state, UTF8_GLYPHS);
  const menuTop = rows.findIndex((row) => plainText(row).includes('FAULT ON'));
  const spans = rows.slice(0, menuTop < 0 ? undefined : menuTop).flat();
  return spans.flatMap(({ text, style }) =>
    style === 'key' && /^[\w!,.:+%=-]( |,|$)/.test(text.trim()) ? [text.trim()] : [],
  );
}

it.each([...'12357'])('offers no key in view %s while the fault menu is open', (view) => {
  const { state } = watchElections({ size: { columns: 200, rows: 90 } }, 'kill leader');
  expect(listOfferedKeys(press(state, [view]).state)).not.toEqual([]);
  expect(listOfferedKeys(press(state, [view, 'f']).state)).toEqual([]);
});

it('offers to play on only where the key does that', async () => {
  const session = watchElections({}, 'kill leader');
  expect(await session.press('<')).toMatch(/P plays from here.*Esc returns to live/s);
  expect(await session.press(':')).not.toMatch(/P plays|Esc returns/);
  expect(await session.press('escape', 'enter')).toContain('P plays from here');
});
