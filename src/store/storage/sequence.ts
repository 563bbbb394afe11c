/**
 * Runs disk operations in order. Storage uses callbacks instead of promises, so that the simulator
 * controls when each operation completes. A longer procedure is a generator, in which `yield` takes
 * the place of `await`.
 */
import type { ErrorFirstCallback } from '../replica/ports.ts';
import type { DiskFile, ErrorFirstResultCallback } from './disk.ts';
import { StorageError } from './storage-error.ts';

export type Step<T = void> = (done: (error: Error | null, value?: T | null) => void) => void;

/** Yields one step at a time. A failed step throws its error at the `yield`. */
export type Procedure<T = void> = Generator<Step<unknown>, T, unknown>;

/**
 * `done` receives the errors of steps and any StorageError. Other exceptions, such as failed
 * assertions, are rethrown.
 */
export function run<T>(
  procedure: Procedure<T>,
  done: ErrorFirstResultCallback<T> | ((error: Error | null) => void),
): void {
  const finish = done as ErrorFirstResultCallback<T>;
  const resume = (failure: Error | null, value?: unknown): void => {
    let next: IteratorResult<Step<unknown>, T>;
    try {
      next = failure === null ? procedure.next(value) : procedure.throw(failure);
    } catch (error) {
      if (error instanceof StorageError) finish(error, null);
      else if (failure !== null && error === failure) finish(failure, null);
      else throw error;
      return;
    }
    if (next.done) finish(null, next.value);
    else next.value(resume);
  };

  resume(null);
}

/**
 * Waits for a step that has a result:
 * `const bytes = yield* wait<Buffer>((done) => disk.read(path, done))`.
 */
export function* wait<T>(step: Step<T>): Procedure<T> {
  return (yield step) as T;
}

/** Starts one step for each item at once. Waits for all of them, and fails with the first error. */
export function waitForAll<Item, T = void>(
  items: readonly Item[],
  start: (item: Item, done: Parameters<Step<T>>[0]) => void,
): Procedure<readonly T[]> {
  return wait((done) => {
    const values: T[] = [];
    let pending = items.length;
    let first: Error | null = null;
    if (pending === 0) done(null, values);
    for (const [at, item] of items.entries()) {
      start(item, (error, value) => {
        first ??= error;
        values[at] = value as T;
        pending -= 1;
        if (pending === 0) done(first, values);
      });
    }
  });
}

/** Closes the file after the step, even if the step fails. */
export function thenClose(file: DiskFile, step: Step): Step {
  return (done) => step((error) => file.close((closeError) => done(error ?? closeError)));
}

/** Stops at the first error. For short sequences, such as those of the write path. */
export function runInSequence(
  steps: readonly ((done: ErrorFirstCallback) => void)[],
  done: ErrorFirstCallback,
): void {
  const runFrom = (next: number): void => {
    const step = steps[next];
    if (step === undefined) done(null);
    else step((error) => (error === null ? runFrom(next + 1) : done(error)));
  };
  runFrom(0);
}

/** Creates a callback that passes the result to `next`, or the error to `fail`. */
export function onResult<T>(
  fail: (error: Error) => void,
  next: (value: T) => void,
): ErrorFirstResultCallback<T> {
  return (error, value) => (error === null ? next(value) : fail(error));
}
