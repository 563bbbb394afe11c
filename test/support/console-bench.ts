/** The whole console on a terminal without a window: keys in as bytes, screens out as text. */

import type { ClusterDriver } from '../../src/cluster/driver.ts';
import { QUESTION_DEAD_MS } from '../../src/console/input/key-input.ts';
import type { Timers } from '../../src/console/state/pane.ts';
import type { ConsoleExitResult, ConsoleOptions } from '../../src/console/terminal/options.ts';
import { runConsole } from '../../src/console/terminal/run.tsx';
import { FAKE_NOW } from './fake-picture.ts';
import { FakeInput, FakeOutput } from './screen.ts';

/** Timers run, time stands: ages on the screen stay what they are. */
export class StandingClock implements Timers {
  #now = 0;
  #passed = 0;
  now(): number {
    return this.#now;
  }
  wall(): number {
    return FAKE_NOW + this.#passed;
  }
  forward(ms: number): void {
    this.#now += ms;
  }
  /** Time goes by for the wall clock as well. */
  pass(ms: number): void {
    this.#passed += ms;
    this.#now += ms;
  }
  after(delayMs: number, run: () => void): () => void {
    const timer = setTimeout(run, Math.min(delayMs, 20));
    return () => clearTimeout(timer);
  }
}

export class ConsoleBench {
  readonly input: FakeInput = new FakeInput();
  readonly output: FakeOutput;
  readonly clock: StandingClock = new StandingClock();
  readonly ended: Promise<ConsoleExitResult>;

  constructor(
    driver: ClusterDriver,
    columns: number,
    rows: number,
    options: Partial<ConsoleOptions> = {},
  ) {
    this.output = new FakeOutput(columns, rows);
    this.ended = runConsole(driver, {
      ascii: false,
      theme: 'dark',
      noColor: false,
      historyFile: null,
      stdin: this.input,
      stdout: this.output,
      timers: this.clock,
      ...options,
    });
  }

  /** Sends bytes as a terminal would and waits until the screen is as wanted. */
  async type(bytes: string, wanted: (text: string) => boolean, afterMs = 50): Promise<string> {
    this.clock.forward(afterMs);
    this.input.write(bytes);
    return this.output.until(wanted);
  }

  /** Presses `d`, and confirms its question. After other letters, `dy` would end a typed word. */
  async detach(): Promise<ConsoleExitResult> {
    await this.type('d', has('y/N'), 2_000);
    this.clock.forward(QUESTION_DEAD_MS);
    this.input.write('y');
    return this.ended;
  }
}

export const has =
  (...parts: readonly string[]) =>
  (text: string): boolean =>
    parts.every((part) => text.includes(part));
