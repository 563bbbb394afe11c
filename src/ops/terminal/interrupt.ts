import { constants } from 'node:os';

/**
 * Handles Ctrl-C during a command: the first one cancels it, so that it can report what is known;
 * the second one kills it.
 */
export interface InterruptHandler {
  readonly signal: AbortSignal;
  /**
   * Resolves with the first signal (SIGINT, SIGTERM or SIGHUP) that this process receives while the
   * command runs.
   */
  readonly interrupted: Promise<NodeJS.Signals>;
  readonly done: () => void;
}

const SIGNALS: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGHUP'];
/**
 * A parent such as `timeout` signals both this process and its group, so one interruption can
 * arrive twice.
 */
const DUPLICATE_WINDOW_MS = 200;

export function installInterruptHandler(): InterruptHandler {
  const controller = new AbortController();
  const { promise: interrupted, resolve } = Promise.withResolvers<NodeJS.Signals>();
  let firstAt: number | undefined;
  const onSignal = (signal: NodeJS.Signals): void => {
    const now = performance.now();
    firstAt ??= now;
    if (now - firstAt > DUPLICATE_WINDOW_MS) process.exit(130);
    controller.abort();
    resolve(signal);
  };

  for (const signal of SIGNALS) process.on(signal, onSignal);
  const done = (): void => {
    for (const signal of SIGNALS) process.off(signal, onSignal);
  };

  return { signal: controller.signal, interrupted, done };
}

/**
 * For work that cannot be cancelled halfway: a signal still ends the process at once, but `explain`
 * runs first.
 */
export function explainOnInterrupt(explain: () => void): Disposable {
  const { done, interrupted } = installInterruptHandler();
  void interrupted.then((signal) => {
    done();
    explain();
    process.kill(process.pid, signal);
    // The first process of a container ignores a signal for which it has no handler.
    process.exit(128 + constants.signals[signal]);
  });
  return { [Symbol.dispose]: done };
}
