import type { ErrorFirstCallback } from '../replica/ports.ts';
import type { ErrorFirstResultCallback } from './disk.ts';

type Step = (done: ErrorFirstCallback) => void;

/** Runs asynchronous steps one after the other, and stops at the first error. */
export function runInSequence(steps: readonly Step[], done: ErrorFirstCallback): void {
  const run = (next: number): void => {
    const step = steps[next];
    if (step === undefined) done(null);
    else step((error) => (error === null ? run(next + 1) : done(error)));
  };
  run(0);
}

/** Runs asynchronous steps all at once. Calls `done` when all have ended, with the first error. */
export function runInParallel(steps: readonly Step[], done: ErrorFirstCallback): void {
  let [open, first]: [number, Error | null] = [steps.length, null];
  for (const step of steps) {
    step((error) => {
      first ??= error;
      open -= 1;
      if (open === 0) done(first);
    });
  }
}

/** Creates a Node-style callback that passes the result to `next`, or the error to `fail`. */
export function onResult<T>(fail: (error: Error) => void, next: (value: T) => void): ErrorFirstResultCallback<T> {
  return (error, value) => {
    if (error === null) next(value);
    else fail(error);
  };
}

/** Calls `load` for all `names` at once and collects the results. Meant for short lists, since all calls run at the same time. */
export function loadNamedItemsInParallel<T>(
  names: readonly string[],
  load: (name: string, done: ErrorFirstResultCallback<T>) => void,
  done: ErrorFirstResultCallback<readonly T[]>,
): void {
  const found: { readonly value: T }[] = [];
  const steps = names.map((name, i): Step => {
    return (next) =>
      load(
        name,
        onResult(next, (value) => {
          found[i] = { value };
          next(null);
        }),
      );
  });
  runInParallel(steps, (error) => {
    if (error !== null) return done(error, null);
    const values = found.map(({ value }) => value);
    done(null, values);
  });
}

/** Calls `load` for each of `names`, one after the other, and collects the results. */
export function loadNamedItemsInSequence<T>(
  names: readonly string[],
  load: (name: string, done: ErrorFirstResultCallback<T>) => void,
  done: ErrorFirstResultCallback<readonly T[]>,
): void {
  const found: T[] = [];
  const steps = names.map((name): Step => {
    return (next) =>
      load(
        name,
        onResult(next, (value) => {
          found.push(value);
          next(null);
        }),
      );
  });
  runInSequence(steps, (error) => (error === null ? done(null, found) : done(error, null)));
}
