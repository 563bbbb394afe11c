/**
 * Readiness notification for supervisors in the manner of s6: a node writes `serving TERM` to the
 * file descriptor whose number is in RAFTKV_READY_FD, and closes it.
 */
import { closeSync, writeSync } from 'node:fs';

/**
 * Only the first call of the result writes. Null if `descriptor` is not an inherited file
 * descriptor.
 */
export function createReadyNotifier(
  descriptor: string | undefined,
): ((term: number) => void) | null {
  if (descriptor === undefined || !/^[1-9]\d{0,2}$/.test(descriptor) || Number(descriptor) < 3) {
    return null;
  }

  let isNotified = false;
  return (term) => {
    if (isNotified) return;
    isNotified = true;
    try {
      writeSync(Number(descriptor), `serving ${term}\n`);
      closeSync(Number(descriptor));
    } catch {
      // The error is ignored: the supervisor has closed its end of the pipe and no longer waits for
      // the node's readiness.
    }
  };
}
