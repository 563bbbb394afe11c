/** Pauses between the lines of a scenario, so that a person can read them. */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CliIo } from '../../commands/terminal/io.ts';

/**
 * Waits after a scenario's text until the reader has read it; longer when the text asks something.
 */
export type NarrationPacer = (text: string, asks: boolean, signal: AbortSignal) => Promise<void>;

/** Milliseconds for which a scenario pauses per character of its text: 20 characters a second. */
const CHARACTER_MS = 50;
const PAUSE_MS = 600;
const THOUGHT_MS = 4_000;

export const NO_NARRATION_DELAY: NarrationPacer = () => Promise.resolve();

/**
 * Creates a pacer that pauses a scenario in proportion to the length of each text. `speed` 2 halves
 * the pauses.
 */
export function createReadingPacer(speed: number): NarrationPacer {
  return async (text, asks, signal) => {
    const ms = PAUSE_MS + text.length * CHARACTER_MS + (asks ? THOUGHT_MS : 0);
    await sleep(ms / speed, undefined, { signal });
  };
}

/**
 * Creates a pacer that pauses a scenario until the user presses Enter. After the end of the input,
 * it does not wait.
 */
export function createEnterPacer(io: CliIo): {
  readonly pace: NarrationPacer;
  readonly close: () => void;
} {
  const lines = createInterface({ input: io.input });
  let isOver = false;
  let goOn = (): void => {};
  lines.on('line', () => goOn());
  lines.on('close', () => {
    isOver = true;
    goOn();
  });

  const pace: NarrationPacer = (_, __, signal) =>
    isOver
      ? Promise.resolve()
      : new Promise((resolve) => {
          goOn = resolve;
          signal.addEventListener('abort', () => resolve(), { once: true });
        });

  return { pace, close: () => lines.close() };
}
