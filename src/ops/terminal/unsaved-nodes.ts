/**
 * Stops a whole cluster after its last copies were saved, and tells the user what was saved and how
 * to continue.
 */
import { escapeForTerminal } from '../../base/safe.ts';
import type { LastCopies } from '../cluster/driver.ts';
import { askAboutUnsaved, warnOfUnsaved } from '../commands/before-stop.ts';
import { canPromptUser, confirm } from './ask.ts';
import { installInterruptHandler } from './interrupt.ts';
import type { CliIo } from './io.ts';

interface ClusterStop {
  readonly io: CliIo;
  readonly mayAsk: boolean;
  /** If it is aborted before the nodes are stopped, they keep running. */
  readonly signal?: AbortSignal;
  readonly stop: () => Promise<void>;
}

/** Resolves with whether the nodes were stopped. */
export async function stopAfterSaving(
  copies: LastCopies,
  { io, mayAsk, signal, stop }: ClusterStop,
): Promise<boolean> {
  let isGivenUp = true;
  try {
    isGivenUp =
      signal?.aborted === true ||
      !(await mayStopAfter(copies, io, mayAsk)) ||
      Boolean(signal?.aborted);
    if (!isGivenUp) await stop();
    return !isGivenUp;
  } finally {
    const advice = await copies.finish();
    if (!isGivenUp) printNotes(io, advice);
  }
}

/**
 * If a node could not be saved, a user at a terminal decides whether the cluster may stop, and a
 * script gets a warning.
 */
async function mayStopAfter(copies: LastCopies, io: CliIo, mayAsk: boolean): Promise<boolean> {
  if (copies.failures.length > 0 && mayAsk && canPromptUser(io)) {
    const interrupt = installInterruptHandler();
    return confirm(io, askAboutUnsaved(copies), '', interrupt.signal).finally(interrupt.done);
  }

  printNotes(io, [...warnOfUnsaved(copies), ...copies.notes]);
  return true;
}

export function printNotes(io: CliIo, lines: readonly string[]): void {
  for (const line of lines) io.err.write(`${escapeForTerminal(line)}\n`);
}
