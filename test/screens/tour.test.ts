/** Types the keys of each tour in the README and the manual, and waits for the texts that the page promises. */
import { expect, it, onTestFinished } from 'vitest';
import { parseTours } from '../docs/examples.ts';
import { MANUAL_PAGES, readPage } from '../docs/pages.ts';
import { freshHome } from '../process/in-home.ts';
import { PtyScreen } from '../support/pty-screen.ts';
import { searchCases } from '../support/search-size.ts';
import { followTour } from './follow-tour.ts';

const TOURS = ['README.md', ...MANUAL_PAGES].flatMap((page) =>
  parseTours(readPage(page)).map((steps) => ({ page, start: steps[0]?.inputs[0], steps })),
);

const home = freshHome();

function open(command: string): PtyScreen {
  const screen = new PtyScreen(command.split(' '), home.path);
  onTestFinished(() => screen.close());
  return screen;
}

it("finds the README's tours", () => {
  expect(TOURS.filter(({ page }) => page === 'README.md')).toHaveLength(2);
});

it.each(searchCases(TOURS, TOURS.slice(0, 1)))('follows the tour of $page that begins with $start', async ({ steps }) => {
  await followTour(steps, open);
});
