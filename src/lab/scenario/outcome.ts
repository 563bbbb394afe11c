/**
 * Formats a command's result for scenarios. Durations and reasons are left out, since they may
 * differ between runs.
 */

import { alignTextColumns } from '../../base/text/columns.ts';
import type { CommandResult } from '../../commands/command.ts';
import { failureOf } from '../../commands/failure.ts';

/** What a failed read or write prints. Scenario files expect these lines, so they cannot change. */
export const FAILURE_LINES = {
  read: 'no answer',
  definite: 'refused: it did not happen',
  unknown: 'unknown: it may have happened',
} as const;

/**
 * Formats a command's result as scenario output. Successful actions, such as injected faults, print
 * nothing.
 */
export function formatCommandOutcome(result: CommandResult, isRead: boolean): readonly string[] {
  const failure = failureOf(result);
  if (failure !== null && isRead) return [FAILURE_LINES.read];
  if (failure !== null) return [FAILURE_LINES[failure.outcome]];
  // The columns of `history` from TIME on differ between runs.
  const { columns = [], rows = [] } = result.table ?? {};
  if (columns.includes('TIME')) {
    return alignTextColumns([columns, ...rows].map((row) => row.slice(0, columns.indexOf('TIME'))));
  }
  return isActionResult(result) ? [] : result.lines;
}

export function hasUnknownOutcome(result: CommandResult): boolean {
  return failureOf(result)?.outcome === 'unknown';
}

/**
 * The error if the command could not be executed at all. Null if it was, even if the cluster
 * refused it.
 */
export function findCommandError(result: CommandResult): string | null {
  const failure = failureOf(result);
  if (failure === null || (failure.kind !== 'USAGE' && failure.kind !== 'FAILED')) return null;
  return [failure.message, failure.next].filter((part) => part !== null).join('; ');
}

/**
 * True for an action such as a kill. Its text is left out, since process and fault numbers differ
 * between runs.
 */
function isActionResult({ json }: CommandResult): boolean {
  return typeof json === 'object' && json !== null && 'done' in json;
}
