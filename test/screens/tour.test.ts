/** Types the keys of each tour in the README and the manual, and waits for the texts that the page promises. */
import { expect, it, onTestFinished } from 'vitest';
import { parseTours } from '../docs/examples.ts';
import { MANUAL_PAGES, readPage } from '../docs/pages.ts';
import { freshHome } from '../process/in-home.ts';
import { answer, PtyScreen } from '../support/pty-screen.ts';
import { searchCases } from '../support/search-size.ts';

const NAMED_KEYS: Readonly<Record<string, string>> = { Enter: '\r', Esc: '\x1b' };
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
  let screen: PtyScreen | undefined;
  for (const { inputs, texts } of steps) {
    const hasTexts = (text: string): boolean => texts.every((part) => text.includes(part));
    // Otherwise a step would pass whatever its keys do.
    await screen?.until((text) => !hasTexts(text));
    for (const input of inputs) {
      const [, command] = /^(?:npx )?raftkv-tui (.*)/.exec(input) ?? [];
      if (command !== undefined) screen = open(command);
      else if (input === 'y' && screen !== undefined)
        await answer(
          screen,
          input,
          screen.until((text) => !text.includes('y/N')),
        );
      else screen?.keys(NAMED_KEYS[input] ?? input);
    }
    await (screen ?? expect.fail('A tour begins with a command.')).until(hasTexts);
  }
});
