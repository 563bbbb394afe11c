import { promiseHooks } from 'node:v8';
import { runInThisContext } from 'node:vm';
import { isObjectLike, propertiesOf } from '../../base/properties.ts';
import { currentProgram, type ProgramContext, replaceProperty } from './globals.ts';

/** jest gives each test file a copy of `process`, on which Node emits nothing. */
const realProcess: NodeJS.Process = runInThisContext('process');
const MARKER = new Error(
  'explore uses this rejection to wait for Node. Do not replace process.emit or enter a domain in its test.',
);

/**
 * An unhandled rejection ends a real process. That of a simulated one must end only its program,
 * and must not reach the test runner. Only Node knows whether a rejection is handled, so this class
 * takes the events about programs' promises out of `process.emit` for the length of a run. All
 * other events pass. A listener would not do, since the runner's own listener would still get the
 * event.
 *
 * Node reports rejections when no tick and no promise is left to run, before it returns to the
 * event loop. `settle` waits for that moment with a rejection of its own. So a run never lets real
 * I/O complete.
 */
export class RejectionCatcher {
  readonly stop: () => void;
  readonly #owners = new WeakMap<object, ProgramContext>();
  #onMarker: () => void = () => {};
  #hasCaught = false;

  constructor() {
    const stopHook = promiseHooks.onInit((promise) => {
      const program = currentProgram.getStore();
      if (program !== undefined) this.#owners.set(promise, program);
    });

    // Code that wraps `process.emit` during the run may keep the proxy.
    let isActive = true;
    const emit = new Proxy(realProcess.emit, {
      apply: (original, self, args) =>
        (isActive && this.#takes(args)) || Reflect.apply(original, self, args),
    });

    const restore = replaceProperty(realProcess, 'emit', emit);
    this.stop = () => {
      isActive = false;
      restore();
      stopHook();
    };
  }

  /**
   * Resolves when all ticks and promises have run, and each unhandled rejection has ended its
   * program.
   */
  readonly settle = async (): Promise<void> => {
    do {
      this.#hasCaught = false;
      await new Promise<void>((resolve) => {
        this.#onMarker = resolve;
        void Promise.reject(MARKER);
      });
    } while (this.#hasCaught);
  };

  #takes([event, subject, detail]: readonly unknown[]): boolean {
    switch (event) {
      case 'unhandledRejection':
        return this.#takesRejection(subject, propertiesOf(detail));
      case 'rejectionHandled':
        return isObjectLike(subject) && this.#owners.has(subject);
      // With --unhandled-rejections=strict or warn, Node also reports each rejection in one of
      // these ways.
      case 'uncaughtException':
      case 'uncaughtExceptionMonitor':
        return (
          subject === MARKER ||
          (detail === 'unhandledRejection' && currentProgram.getStore() !== undefined)
        );
      case 'warning':
        return propertiesOf(subject)['name'] === 'UnhandledPromiseRejectionWarning';
      default:
        return false;
    }
  }

  #takesRejection(reason: unknown, promise: object): boolean {
    if (reason === MARKER) {
      this.#onMarker();
      return true;
    }
    const program = this.#owners.get(promise);
    if (program === undefined) return false;
    this.#hasCaught = true;
    program.fail(reason);
    return true;
  }
}
