/** The programs of a run share `process` with the test runner. Its exit code and its listeners must not outlive the run. */
import type { EventEmitter } from 'node:events';
import { currentProgram } from './globals.ts';

/** Returns the function that removes what the programs have left. */
export function isolateProcessState(): () => void {
  const emitter: EventEmitter = process;
  const { exitCode } = process;
  const added: [string | symbol, () => void][] = [];
  const noteListener = (event: string | symbol, listener: () => void): void => {
    if (currentProgram.getStore() !== undefined) added.push([event, listener]);
  };
  process.exitCode = undefined;
  emitter.on('newListener', noteListener);
  return () => {
    emitter.off('newListener', noteListener);
    for (const [event, listener] of added) emitter.off(event, listener);
    process.exitCode = exitCode;
  };
}
