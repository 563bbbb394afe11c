/** Notices what a program does outside of the simulation: real I/O, and rejections that it does not handle. */
import { createHook } from 'node:async_hooks';
import { promiseHooks } from 'node:v8';
import { currentProgram, type ProgramContext } from './globals.ts';
import { captureSite } from './source-line.ts';

/** By the types of Node's asynchronous resources. */
const REAL_IO: readonly (readonly [type: RegExp, what: string])[] = [
  [/^(?:FSREQ|FILEHANDLE)/, 'a file operation'],
  [/^(?:TCP|UDP|TLS|HTTP|GETADDRINFO|GETNAMEINFO|QUERYWRAP|PIPECONNECT|UNDICI)/, 'a network operation'],
  [/^(?:PROCESSWRAP|WORKER)/, 'another process or thread'],
  [/^(?:ZLIB|[A-Z0-9]+REQUEST)$/, "a job in Node's thread pool"],
  [/^(?:Timeout|Immediate)$/, 'a real timer'],
];
const STACK_FRAMES = 40;

/** Records the real I/O of programs until the returned function is called. It slows a run down, so few runs use it. */
export function watchRealIo(): () => void {
  const init = (_id: number, type: string): void => {
    const program = type === 'PROMISE' ? undefined : currentProgram.getStore();
    const what = program && REAL_IO.find(([pattern]) => pattern.test(type))?.[1];
    if (program === undefined || what === undefined) return;
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = STACK_FRAMES;
    const site = captureSite(init);
    Error.stackTraceLimit = stackTraceLimit;
    // Test runners collect the output of `console` with timers, for which no program waits.
    if (!/\bat \w*console\./i.test(site.stack ?? '')) program.realIo = { what, site };
  };
  const hook = createHook({ init, trackPromises: false }).enable();
  return () => hook.disable();
}

/**
 * An unhandled rejection ends a real process. In a simulated one it would reach the test runner instead, which knows nothing of
 * the faults. So this class notes each promise of a program that nothing has been chained to, and `adopt`, which the run calls
 * between its events, gives those a handler. If such a promise rejects while it still has no other handler, its program fails.
 */
export class RejectionCatcher {
  readonly stop: () => void;
  readonly #loose = new Map<Promise<unknown>, ProgramContext>();
  readonly #adopted = new WeakSet<Promise<unknown>>();
  #rejected: { readonly promise: Promise<unknown>; readonly fail: () => void }[] = [];
  #isAdopting = false;

  constructor() {
    const stop = promiseHooks.onInit((promise, parent?: Promise<unknown>) => {
      if (this.#isAdopting) return;
      if (parent !== undefined && !this.#loose.delete(parent)) this.#adopted.delete(parent);
      const program = currentProgram.getStore();
      if (program !== undefined) this.#loose.set(promise, program);
    });
    this.stop = () => {
      this.adopt();
      stop();
    };
  }

  /** Call it when all promises have settled. */
  adopt(): void {
    for (const { promise, fail } of this.#rejected.splice(0)) if (this.#adopted.has(promise)) fail();
    if (this.#loose.size === 0) return;
    this.#isAdopting = true;
    for (const [promise, program] of this.#loose) {
      this.#adopted.add(promise);
      promise.then(undefined, (error: unknown) => this.#rejected.push({ promise, fail: () => program.fail(error) }));
    }
    this.#loose.clear();
    this.#isAdopting = false;
  }
}
