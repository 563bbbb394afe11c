/** What a console that only looks says, and what it does not offer. */

import { expect, it } from 'vitest';
import { plainText } from '../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../src/console/drawing/theme.ts';
import { renderFrame } from '../../src/console/frame/frame.ts';
import type { State } from '../../src/console/state/state.ts';
import { consoleState } from '../support/console-state.ts';
import { fakeClusterStatus } from '../support/fake-picture.ts';

const screen = (change: Partial<State>): string =>
  renderFrame(
    { ...consoleState({ columns: 120, rows: 40 }, fakeClusterStatus(3)), ...change },
    UTF8_GLYPHS,
  )
    .rows.map(plainText)
    .join('\n');

it('does not tell how to break something', () => {
  expect(screen({ view: 'faults' })).toContain('f injects one.');
  expect(screen({ view: 'faults', writable: false })).not.toContain('f injects one.');
  expect(screen({ view: 'faults', writable: false })).toContain('No active faults.');
});

it('begins the footer of the log with what moves along it', () => {
  expect(screen({ view: 'log' })).toMatch(/\n h j k l move {2}\{ \} term {2}w why {2}f fault .*$/);
});
