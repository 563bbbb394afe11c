/**
 * The programs of a run share `process` with the test runner. Their listeners end with them, and
 * they cannot clear its exit code.
 */
import type { EventEmitter } from 'node:events';
import { currentProgram, type ProgramContext } from './globals.ts';

interface AddedListener {
  readonly program: ProgramContext;
  readonly event: string | symbol;
  readonly listener: () => void;
}

/** Returns the function that removes what the programs have left. Call it after they have ended. */
export function isolateProcessState(): () => void {
  const emitter: EventEmitter = process;
  const { exitCode } = process;
  const added = new Set<AddedListener>();
  const removeOfEndedPrograms = (): void => {
    for (const each of added) {
      if (each.program.isAlive) continue;
      added.delete(each);
      emitter.off(each.event, each.listener);
    }
  };

  const noteListener = (event: string | symbol, listener: () => void): void => {
    const program = currentProgram.getStore();
    if (program === undefined) return;
    // Otherwise Node warns of a leak once a service has been started ten times.
    removeOfEndedPrograms();
    added.add({ program, event, listener });
  };

  process.exitCode = undefined;
  emitter.prependListener('newListener', noteListener);
  return () => {
    emitter.off('newListener', noteListener);
    removeOfEndedPrograms();
    // The test may have set it to report a failure, and that cannot be told from a program's doing
    // so.
    process.exitCode ||= exitCode;
  };
}
