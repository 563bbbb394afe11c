import { expect, it } from 'vitest';
import type { ClusterEvent } from '../../../src/cluster/driver.ts';
import { plainText } from '../../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../../src/console/drawing/theme.ts';
import { renderEvent } from '../../../src/console/widgets/event-row.ts';
import { consoleState, press, screenText } from '../../support/console-state.ts';
import { fakeEvent } from '../../support/fake-picture.ts';

/** The text has 30 cells. */
function draw(
  text: string,
  wraps: boolean,
  kind: ClusterEvent['kind'] = 'role',
): readonly string[] {
  const event = fakeEvent(1, text, { node: null, kind });
  return renderEvent(
    event,
    { shown: [event], today: event.time, width: 41, wraps },
    UTF8_GLYPHS,
  ).map((row) => plainText(row).slice(10));
}

it.each([
  ['won term 12 with 3 of 5 votes in 85 ms', 'won term 12 with 3 of 5 votes'],
  ['steps down in term 1 (silent in 500 ms, then gone)', 'steps down in term 1'],
  ['lost; refused by n1, n2, n3, n4 and n5', 'lost'],
])('shortens "%s" to a sentence that is still true', (text, short) => {
  expect(draw(text, false)).toEqual([short]);
  expect(draw(text, true).join(' ')).toBe(text);
});

it('keeps the duration of a note, on the row of its unit', () => {
  expect(draw('writes resume after at least 1 s', false, 'note')).toEqual([
    'writes resume after at least',
    '1 s',
  ]);
});

it('never shortens a command', () => {
  const line = 'put note "dear Ann, see you in 2 days"';
  expect(draw(line, false, 'command')).toEqual([`> ${line}`]);
});

it('keeps the selected event whole on the screen among wrapped ones', () => {
  const items = Array.from({ length: 30 }, (_, i) =>
    fakeEvent(i + 1, `start${i}x ${'word '.repeat(8 * (i % 4))}end${i}x`),
  );
  let state = press({ ...consoleState(), events: { items, dropped: 0 } }, ['5']).state;
  for (let i = items.length - 1; i >= 0; i -= 1) {
    expect(screenText(state)).toMatch(new RegExp(`▸.*start${i}x[^▸]*end${i}x`));
    state = press(state, ['k']).state;
  }
});

it('shows that a command failed even if the reason does not fit', () => {
  const text = 'link n1 n2 --drop 30%: (error) this cluster cannot drop single messages';
  const event = fakeEvent(1, text, { node: null, kind: 'command', severity: 'error' });
  const rows = renderEvent(
    event,
    { shown: [event], today: event.time, width: 44, wraps: false },
    UTF8_GLYPHS,
  );
  expect(rows.map((row) => plainText(row).slice(10))).toEqual(['> error: link n1 n2 --drop 30%']);
});

it.each([
  [new Date(2026, 5, 2, 0, 0, 5), /(?<!Jun 02 )00:00:05/],
  [new Date(2026, 5, 1, 23, 59, 5), /Jun 01 23:59:05/],
  [new Date(2025, 5, 2, 0, 0, 5), /Jun 02 2025 00:00:05/],
])('shows the date of an event at %s unless it is from today', (date, shown) => {
  const items = [fakeEvent(1, 'took a snapshot', { time: date.getTime() })];
  const state = {
    ...consoleState({ columns: 120, rows: 40 }),
    wall: new Date(2026, 5, 2, 0, 1).getTime(),
    events: { items, dropped: 0 },
  };
  const list = { ...state, view: 'events' };
  for (const each of [state, list, press(list, ['enter']).state]) {
    expect(screenText(each)).toMatch(shown);
  }
});
