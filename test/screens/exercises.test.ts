import { describe, expect, it, onTestFinished } from 'vitest';
import { freshHome } from '../process/in-home.ts';
import { has } from '../support/console-bench.ts';
import { answer, PtyScreen } from '../support/pty-screen.ts';
import { RUNS_FULL_SEARCHES, searchCases } from '../support/search-size.ts';

const home = freshHome();
const UP = '\x1b[A';
const DOWN = '\x1b[B';

function open(args: readonly string[], columns: number, rows: number): PtyScreen {
  const screen = new PtyScreen(args, home.path, columns, rows);
  onTestFinished(() => screen.close());
  return screen;
}

/**
 * Presses the key that the screen shows before each text, and an arrow for `up` and `down`. Returns
 * the number of keys.
 */
async function play(screen: PtyScreen, moves: string): Promise<number> {
  const position = (text: string): string => `${/step \d+/.exec(text)} ${/▸n\d\b(?!>)/.exec(text)}`;
  const all = moves.split(', ');
  for (const move of all) {
    const offer = new RegExp(` (\\S) ${move} `);
    if (move !== 'up' && move !== 'down') await screen.until((text) => offer.test(text));
    const before = position(screen.text);
    const arrow = move === 'up' ? UP : DOWN;
    const key = move === 'up' || move === 'down' ? arrow : (offer.exec(screen.text)?.[1] ?? '');
    await screen.press(key, (text) => position(text) !== before);
  }
  return all.length;
}

const SMALL = [80, 24] as const;
const LARGE = [120, 40] as const;

describe.each(searchCases<readonly [number, number]>([SMALL, LARGE], [SMALL]))(
  'at %ix%i',
  (columns, rows) => {
    it.runIf(RUNS_FULL_SEARCHES)(
      'a split vote takes at most 15 keys, from the list of learn to the next leader',
      async () => {
        const screen = open(['learn'], columns, rows);
        await screen.until(has(' 1 first-election', '12 try-figure-8', 'Which one?'));
        await screen.press('10\r', has('GOAL 1 OF 3', 'PAUSED'));
        let keys =
          3 + (await play(screen, 'kill n1, down, time out n2, down, time out n3, next, next'));
        await screen.until(has('Split vote in term 2', 'GOAL 3 OF 3'));
        keys += await play(screen, 'elect n3');
        await screen.until(has('SOLVED', 'n3 won term 3'));
        expect(keys).toBeLessThanOrEqual(15);
      },
    );

    it('figure 8 takes at most 40 keys, with a hint and a wrong turn', async () => {
      const screen = open(['debug', 'try-figure-8'], columns, rows);
      await screen.until(has('GOAL 1 OF 4', 'PAUSED'));
      await screen.press('i', has('Hint: Write x=1'));
      let keys =
        1 + (await play(screen, 'write x=1, down, replicate to n2, up, kill n1, up, elect n5'));
      await screen.until(has('n2 refused: the log of n5'));
      keys += await play(
        screen,
        'write x=2, kill n5, down, restart n1, elect n1, down, down, replicate to n3, up, replicate to n2',
      );

      await screen.until(has('This is case (e)', 'back.'));
      keys += await play(
        screen,
        'back, up, kill n1, up, restart n5, elect n5, up, replicate to n4, up, replicate to n3',
      );

      await screen.until(has('SOLVED', 'x=1 was on a majority and is lost'));
      expect(keys).toBeLessThanOrEqual(40);
      await screen.press('q', has('not saved', 'y/N'));
      expect(await answer(screen, 'y', screen.exited)).toBe(0);
    });
  },
);
