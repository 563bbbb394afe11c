/**
 * The timers and clocks of the published libraries: build/library.mjs puts them in place of the
 * globals. Nodes run in real time, so a client must not stop when a test fakes the time. They are
 * read once, from the main context, since jest gives each test file another one.
 */
import { scheduler } from 'node:timers/promises';
import { runInNewContext, runInThisContext } from 'node:vm';

type Callback = (...args: unknown[]) => void;

const main: typeof globalThis = runInThisContext('globalThis');

const wait = scheduler.wait.bind(scheduler);

/** The fake timers of vitest, jest and sinon carry their clock. */
const isFake = (timer: object): boolean => 'clock' in timer;

/** The part of Node's Timeout that the libraries use, built on a timer that is not faked. */
class SpareTimer {
  readonly #run: () => void;
  readonly #ms: number;
  readonly #repeats: boolean;
  #wait = new AbortController();
  #hasRef = true;

  constructor(run: () => void, ms: number, repeats: boolean) {
    this.#run = run;
    this.#ms = ms;
    this.#repeats = repeats;
    this.refresh();
  }

  refresh(): this {
    this.close();
    this.#wait = new AbortController();
    const options = { signal: this.#wait.signal, ref: this.#hasRef };
    const fire = (): void => {
      if (options.signal.aborted) return;
      if (this.#repeats) this.refresh();
      this.#run();
    };
    wait(this.#ms, options).then(fire, () => {});
    return this;
  }

  unref(): this {
    this.#hasRef = false;
    return this.refresh();
  }

  close(): void {
    this.#wait.abort();
  }
}

const closeSpare = (timer?: SpareTimer | null): void => timer?.close();

/** For a library that is loaded while the time is already fake, as after a setup file of vitest. */
const SPARE = {
  setTimeout: (run: Callback, ms = 0, ...args: unknown[]) =>
    new SpareTimer(() => run(...args), ms, false),
  setInterval: (run: Callback, ms = 0, ...args: unknown[]) =>
    new SpareTimer(() => run(...args), ms, true),
  setImmediate: (run: Callback, ...args: unknown[]) =>
    void scheduler.yield().then(() => run(...args)),
  clearTimeout: closeSpare,
  clearInterval: closeSpare,
  queueMicrotask: (run: Callback) => void Promise.resolve().then(run),
};

const timers = [main.setTimeout, main.setInterval, main.setImmediate, main.queueMicrotask].some(
  isFake,
)
  ? SPARE
  : main;

export const {
  clearInterval,
  clearTimeout,
  queueMicrotask,
  setImmediate,
  setInterval,
  setTimeout,
} = timers as Record<keyof typeof SPARE, unknown>;
export const { nextTick } = main.process;
const realPerformance = process.getBuiltinModule('node:perf_hooks').performance;
/**
 * The method of the class, since sinon puts a fake one on the object. Bun has it only on the
 * object.
 */
const realNow: () => number = Object.getPrototypeOf(realPerformance).now ?? realPerformance.now;
export const performance: { now(): number } = { now: realNow.bind(realPerformance) };
// biome-ignore lint/suspicious/noShadowRestrictedNames: it takes the place of the global
export const Date: DateConstructor = isFake(main.Date) ? runInNewContext('Date') : main.Date;

/** Takes the place of `setTimeout` of node:timers/promises. */
export const sleep = <T>(
  ms: number,
  value?: T,
  options?: { signal?: AbortSignal },
): Promise<T | undefined> => wait(ms, options).then(() => value);

/** Node's own sockets depend on `process.nextTick`, and a library cannot give them another one. */
export const isNextTickFake = (): boolean => isFake(main.process.nextTick);
