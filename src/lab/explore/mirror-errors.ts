/**
 * A mirror ends when its callback throws, and reports that only through its signal and its reads. So
 * a program that uses neither has a bug.
 */
import { CLIENT_CLOSED, hasReason } from '../../client/call-errors.ts';
import type { Mirror } from '../../client/recipes/mirror.ts';

export interface MirrorError {
  readonly error: unknown;
  /** A program may look at the signal later, such as before each use of the mirror. */
  isHandled(): boolean;
}

export const MIRROR_ADVICE =
  "The error has ended a mirror, whose keys no longer change. Catch it in the callback, or handle the abort of the mirror's signal.";

export function onMirrorError(mirror: Mirror, onError: (error: MirrorError) => void): void {
  const { close, signal } = mirror;
  let isClosed = false;
  let isNoticed = false;
  const takeSignal = (): AbortSignal => {
    isNoticed = true;
    return signal;
  };

  const noteClose = (): void => {
    isClosed = true;
    close.call(mirror);
  };

  Object.defineProperties(mirror, {
    signal: { get: takeSignal, configurable: true },
    close: { value: noteClose, configurable: true, writable: true },
  });

  // A read of an ended mirror throws, which fails the run unless the program catches it.
  for (const name of ['get', 'size', Symbol.iterator]) {
    const noteRead = (): unknown => {
      isNoticed ||= signal.aborted;
      return Reflect.get(Object.getPrototypeOf(mirror), name, mirror);
    };
    Object.defineProperty(mirror, name, { get: noteRead, configurable: true });
  }

  signal.addEventListener('abort', () => {
    if (!isClosed && !hasReason(signal.reason, CLIENT_CLOSED)) {
      onError({ error: signal.reason, isHandled: () => isNoticed });
    }
  });
}
