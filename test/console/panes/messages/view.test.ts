/** The Messages view of a real cluster. Its trace is taken from a virtual one. */
import { expect, it } from 'vitest';
import { rowWidth } from '../../../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../../../src/console/drawing/theme.ts';
import { renderFrame } from '../../../../src/console/frame/frame.ts';
import { Timeline } from '../../../../src/lab/debug/timeline.ts';
import { consoleState, press, screenText, send } from '../../../support/console-state.ts';

it.each([
  [60, 16, 3],
  [80, 24, 5],
  [80, 24, 9],
  [120, 40, 5],
  [200, 60, 9],
])('shows votes, logs and messages at %ix%i with %i nodes', async (columns, rows, count) => {
  const timeline = await Timeline.open(`cluster ${count} without sessions`);
  for (const line of ['kill n1', 'nominate n2']) await timeline.act(line);
  const { env, log } = timeline.run;
  const opened = press(consoleState({ columns, rows }, env.driver.status()), ['m']).state;
  const { state } = send(opened, { type: 'trace', trace: log.trace });
  const frame = renderFrame(state, UTF8_GLYPHS).rows;
  expect([frame.length, Math.max(...frame.map(rowWidth))]).toEqual([rows, columns]);
  const text = screenText(press(state, ['/', ...'election', 'enter']).state);
  expect(text).toMatch(/n2 .*voted n2 .*T2/);
  expect(text).toContain('n2 leader T2');
  expect(text.includes('reaches')).toBe(rows >= 40);
});

it('does not promise messages on a cluster that reports none', () => {
  const text = screenText(
    send(press(consoleState(), ['m']).state, { type: 'trace', trace: null }).state,
  );
  expect(text).toContain('no message trace');
  expect(text).not.toContain('No messages yet');
});
