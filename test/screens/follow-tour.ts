import { expect } from 'vitest';
import type { TourStep } from '../docs/examples.ts';
import { answer, type PtyScreen } from '../support/pty-screen.ts';

const NAMED_KEYS: Readonly<Record<string, string>> = { Enter: '\r', Esc: '\x1b' };

/**
 * Types the keys of a tour, and waits for its texts. `open` starts the program with the arguments
 * of a command.
 */
export async function followTour(
  steps: readonly TourStep[],
  open: (command: string) => PtyScreen,
): Promise<void> {
  let screen: PtyScreen | undefined;
  for (const { inputs, texts } of steps) {
    const hasTexts = (text: string): boolean => texts.every((part) => text.includes(part));
    // Otherwise a step would pass whatever its keys do.
    await screen?.until((text) => !hasTexts(text));
    for (const input of inputs) {
      const [, command] = /^(?:npx )?raftkv-tui (.*)/.exec(input) ?? [];
      if (command !== undefined) {
        screen = open(command);
      } else if (input === 'y' && screen !== undefined) {
        await answer(
          screen,
          input,
          screen.until((text) => !text.includes('y/N')),
        );
      } else {
        screen?.keys(NAMED_KEYS[input] ?? input);
      }
    }
    await (screen ?? expect.fail('A tour begins with a command.')).until(hasTexts);
  }
}
