/**
 * Stops a whole cluster after its last copies were saved, and tells the user what was saved and how
 * to continue.
 */
import { escapeForTerminal } from '../../base/safe.ts';
import type { LastCopies } from '../../cluster/driver.ts';
import { askAboutUnsaved } from '../before-stop.ts';
import type { Consent } from '../consent.ts';
import type { CliIo } from './io.ts';

interface ClusterStop {
  readonly io: CliIo;
  readonly consent: Consent;
  /** If it is aborted before the nodes are stopped, they keep running. */
  readonly signal?: AbortSignal;
  readonly stop: () => Promise<void>;
}

/** Resolves with whether the nodes were stopped. */
export async function stopAfterSaving(
  copies: LastCopies,
  { io, consent, signal, stop }: ClusterStop,
): Promise<boolean> {
  let isGivenUp = true;
  try {
    isGivenUp =
      signal?.aborted === true ||
      (copies.failures.length > 0 && !(await consent(askAboutUnsaved(copies)))) ||
      Boolean(signal?.aborted);
    if (isGivenUp) return false;

    printNotes(io, [...copies.failures, ...copies.notes]);
    await stop();
    return true;
  } finally {
    const advice = await copies.finish();
    if (!isGivenUp) printNotes(io, advice);
  }
}

export function printNotes(io: CliIo, lines: readonly string[]): void {
  for (const line of lines) io.err.write(`${escapeForTerminal(line)}\n`);
}
