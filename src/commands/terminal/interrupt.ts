/**
 * Interrupts a command at SIGINT, SIGTERM or SIGHUP, and when its output is lost. The first
 * interruption cancels the command, so that it can unwind and report what is known. A second signal
 * exits at once. Without a handler, a signal ends the process even in the middle of a computation.
 */

import { constants } from 'node:os';
import { HAS_SIGNALS } from '../../base/platform.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import { removeTemporaryPaths } from '../../hosting/system/temporary.ts';
import { outputLost } from './standard-output.ts';

export interface InterruptHandler extends Disposable {
  /** If the output was lost, its reason is an OutputError. */
  readonly signal: AbortSignal;
  /** Resolves with the first signal, or with SIGPIPE if the output was lost. */
  readonly interrupted: Promise<NodeJS.Signals>;
  readonly done: () => void;
}

export interface InterruptOptions {
  /**
   * The work that must not be cut short after a signal, such as `stopping the nodes`. A command
   * without such work is ended after a moment, even if it has not unwound.
   */
  readonly finishing?: string | undefined;
  /** Whether only signals interrupt, and a lost output does not. */
  readonly ignoresOutput?: boolean;
}

type SignalListener = (signal: NodeJS.Signals, finishing: string | undefined) => void;

export const INTERRUPT_SIGNALS: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGHUP'];
/**
 * A parent such as `timeout` signals both this process and its group, so one interruption can
 * arrive twice.
 */
const DUPLICATE_WINDOW_MS = 200;

let onHandled: SignalListener = () => {};
let beforeRemoval = (): void => {};
let isKeyboardLent = false;

export const exitCodeOfSignal = (signal: NodeJS.Signals): number => 128 + constants.signals[signal];

/** What a console or a shell finishes after a signal. */
export const describeClosing = (driver: ClusterDriver): string =>
  driver.ownsNodes?.() === true
    ? 'stopping the nodes'
    : 'ending the work and the faults of this session';

/** Calls `listener` whenever a handler takes a signal. */
export function onHandledSignal(listener: SignalListener): void {
  onHandled = listener;
}

/** Calls `listener` whenever a handler is about to stop listening for signals. */
export function onHandlerRemoval(listener: () => void): void {
  beforeRemoval = listener;
}

export function installInterruptHandler({
  finishing,
  ignoresOutput = false,
}: InterruptOptions = {}): InterruptHandler {
  const controller = new AbortController();
  const { promise: interrupted, resolve } = Promise.withResolvers<NodeJS.Signals>();
  let firstAt: number | undefined;

  const onSignal = (signal: NodeJS.Signals): void => {
    if (signal === 'SIGINT' && isKeyboardLent) return;
    const now = performance.now();
    firstAt ??= now;
    if (now - firstAt > DUPLICATE_WINDOW_MS) process.exit(exitCodeOfSignal(signal));
    onHandled(signal, finishing);
    controller.abort();
    resolve(signal);
  };

  const onOutputLost = (): void => {
    if (ignoresOutput) return;
    controller.abort(outputLost.reason);
    resolve('SIGPIPE');
  };

  const done = (): void => {
    beforeRemoval();
    for (const signal of INTERRUPT_SIGNALS) process.off(signal, onSignal);
    outputLost.removeEventListener('abort', onOutputLost);
  };

  for (const signal of INTERRUPT_SIGNALS) process.on(signal, onSignal);
  outputLost.addEventListener('abort', onOutputLost);
  if (outputLost.aborted) onOutputLost();

  return { signal: controller.signal, interrupted, done, [Symbol.dispose]: done };
}

/**
 * For work that cannot be cancelled halfway: a signal still ends the process at once, but `explain`
 * runs first.
 */
export function explainOnInterrupt(explain: () => void): Disposable {
  const handler = installInterruptHandler({ ignoresOutput: true });
  void handler.interrupted.then((signal) => {
    handler.done();
    explain();
    endBySignal(signal);
  });
  return handler;
}

/** Leaves Ctrl-C and Ctrl-\ to another program on this terminal. They reach the whole group. */
export function lendKeyboard(): Disposable {
  const ignore = (): void => {};
  process.on('SIGINT', ignore).on('SIGQUIT', ignore);
  isKeyboardLent = true;
  return {
    [Symbol.dispose]: () => {
      isKeyboardLent = false;
      process.off('SIGINT', ignore).off('SIGQUIT', ignore);
    },
  };
}

/**
 * Makes the signals that no handler takes remove the temporary files before they end the process.
 * This lasts until the exit, since a signal that arrives as its last listener goes is lost.
 */
export function cleanUpAtSignals(): void {
  for (const signal of [...INTERRUPT_SIGNALS, 'SIGQUIT'] as const) {
    process.prependListener(signal, endUnlessHandled);
  }
}

function endUnlessHandled(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) === 1) endBySignal(signal);
}

/** Ends the process as the signal would, so that a shell also stops the loop that runs it. */
export function endBySignal(signal: NodeJS.Signals): void {
  removeTemporaryPaths();
  process.off(signal, endUnlessHandled);
  // Windows can send no SIGHUP.
  if (HAS_SIGNALS) process.kill(process.pid, signal);
  // A process survives that if it has another listener, or is the first one of a container.
  process.exit(exitCodeOfSignal(signal));
}
