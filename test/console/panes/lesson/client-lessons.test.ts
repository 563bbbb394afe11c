/** The lessons about clients at 80x24, on simulated nodes, for a learner who reads slowly. */

import { expect, it } from 'vitest';
import { plainText } from '../../../../src/console/drawing/rows.ts';
import { ASCII_GLYPHS } from '../../../../src/console/drawing/theme.ts';
import { renderFrame } from '../../../../src/console/frame/frame.ts';
import { LessonPagePrinter } from '../../../../src/lab/commands/lesson-page-printer.ts';
import { findLesson } from '../../../../src/lab/lesson/lessons.ts';
import { choosing, learn } from '../../../support/learner.ts';
import { SimulatedConsole } from '../../../support/simulated-console.ts';

/**
 * Returns the last screen of each step in ASCII, and what the lesson prints without the console.
 */
async function read(name: string, readingMs = 700) {
  const lesson = findLesson(name);
  const cluster = await SimulatedConsole.open({ columns: 80, rows: 24 }, lesson.nodes);
  const screens: string[] = [];
  const printed: string[] = [];
  const printer = new LessonPagePrinter(async (lines) => void printed.push(...lines));
  await learn(lesson, cluster.env, {
    react: choosing(0),
    read: async (shown) => {
      printer.show(shown);
      cluster.session.take({ type: 'lesson', shown });
      await cluster.pass(readingMs);
      screens[shown.step] = renderFrame(cluster.session.state, ASCII_GLYPHS)
        .rows.map(plainText)
        .join('\n');
    },
  });

  return { screens, printed };
}

it('draws the calls of both programs, and lets no lock expire while a page is read', async () => {
  const { screens, printed } = await read('fencing-token', 1_500);
  expect(screens[4]).toMatch(/take the lock -+>\| +lock=ann.*is paused.*lock +ann/s);
  expect(screens[10]).toMatch(
    /file=bob +\|<-+ write with token 2.*\n.*write with token 1 -+>\| +X refused/,
  );
  expect(screens.join('')).toMatch(/^[ -~\n]+$/);
  expect(printed).toContain('  ann: write with token 1; the store: refused');
});

it.each([
  ['cap', 7, /n1 n2 n3 -+ X n4 n5 \(stale\).*\n..x +3 +X 1 [\s\S]*read got "no answer"/],
  [
    'stale-read',
    6,
    /n1 \(stale\) -+ X n2 n3 n4 n5.*\n..x +old +X new [\s\S]*read x at n1 -+>\| +X no answer/,
  ],
  ['minority-write', 9, /n1 n2 \(stale\) -+ X n3 n4 n5.*\n..x +1 +X 3 /],
])('shows the value on both sides in %s', async (name, step, wanted) => {
  expect((await read(name)).screens[step]).toMatch(wanted);
});
