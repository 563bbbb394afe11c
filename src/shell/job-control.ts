/**
 * Suspends this program on Ctrl-Z. The terminal does not do that while the program reads keys in
 * raw mode.
 */
import { HAS_SIGNALS } from '../base/platform.ts';

export const NO_PARENT_SHELL_MESSAGE = HAS_SIGNALS
  ? 'Cannot suspend: there is no parent shell to return to.'
  : 'Cannot suspend: Windows has no job control.';

/**
 * Milliseconds to wait for a stop on Ctrl-Z. If the process still runs after twice this time, the
 * stop signal had no effect.
 */
const STOP_MS = 50;

/**
 * Suspends this program until its parent shell resumes it. The whole process group is stopped,
 * since the shell waits for the group's first process, which may be npx.
 *
 * Resolves with false if no shell could resume the program, as in a tmux window that runs only this
 * program, or with `ssh -t`. The system then ignores the signal.
 */
export async function suspendProcessGroup(): Promise<boolean> {
  if (!HAS_SIGNALS) return false;
  return new Promise((resolve) => {
    const onContinue = (): void => {
      clearTimeout(timer);
      resolve(true);
    };

    const giveUp = (): void => {
      process.off('SIGCONT', onContinue);
      resolve(false);
    };

    // If the process was stopped, the first timeout expires at once when it is resumed. The second
    // one then leaves time to handle SIGCONT.
    let timer = setTimeout(() => {
      timer = setTimeout(giveUp, STOP_MS);
    }, STOP_MS);

    process.once('SIGCONT', onContinue);
    process.kill(0, 'SIGTSTP');
  });
}
