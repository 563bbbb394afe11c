import { expect, it } from 'vitest';
import { plainText } from '../../src/console/drawing/rows.ts';
import { ASCII_GLYPHS } from '../../src/console/drawing/theme.ts';
import { renderFrame } from '../../src/console/frame/frame.ts';
import { consoleState, send } from '../support/console-state.ts';

const shown = (state: ReturnType<typeof consoleState>): string =>
  renderFrame(state, ASCII_GLYPHS).rows.map(plainText).join('\n');

it('shows a long narration whole and escaped, also beside a notice, until it ends', () => {
  const told = send(consoleState(), {
    type: 'narration',
    text: `n1 dies.\x1b[2J ${'The others wait. '.repeat(12)}Then n2 wins.`,
  });
  const flashed = send(told.state, { type: 'flash', text: 'killed n2', severity: 'info' });
  expect(shown(flashed.state)).toMatch(/n1 dies\..*wins\..*killed n2/s);
  expect(shown(flashed.state)).not.toContain('\x1b');
  expect(shown(send(told.state, { type: 'narration', text: null }).state)).toBe(
    shown(consoleState()),
  );
});
