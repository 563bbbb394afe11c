/**
 * Types the keys of each tour in the README and the manual, and waits for the texts that the page
 * promises.
 */
import { expect, it, onTestFinished } from 'vitest';
import { parseTours, type TourStep } from '../docs/examples.ts';
import { MANUAL_PAGES, readPage } from '../docs/pages.ts';
import { README_TOURS } from '../docs/readme-tours.ts';
import { freshHome } from '../process/in-home.ts';
import { PtyScreen } from '../support/pty-screen.ts';
import { searchCases } from '../support/search-size.ts';
import { followTour } from './follow-tour.ts';

const TOURS = [
  ...README_TOURS.map((steps) => ({ page: 'README.md', steps })),
  ...MANUAL_PAGES.flatMap((page) => parseTours(readPage(page)).map((steps) => ({ page, steps }))),
].map((tour) => ({ ...tour, start: tour.steps[0]?.inputs[0] }));

const home = freshHome();

function open(command: string): PtyScreen {
  const screen = new PtyScreen(command.split(' '), home.path);
  onTestFinished(() => screen.close());
  return screen;
}

it('types exactly the keys that the README shows', () => {
  const keysOf = (steps: readonly TourStep[]): readonly string[] =>
    steps.flatMap(({ inputs }) => inputs);
  expect(README_TOURS.map(keysOf)).toEqual(parseTours(readPage('README.md')).map(keysOf));
});

it.each(searchCases(TOURS, TOURS.slice(0, 1)))(
  'follows the tour of $page that begins with $start',
  async ({ steps }) => {
    await followTour(steps, open);
  },
);
