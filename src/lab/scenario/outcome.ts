/** Formats a command's result for scenarios. Durations and reasons are left out, since they may differ between runs. */

import { alignTextColumns } from '../../base/text/columns.ts';
import type { CommandResult } from '../../ops/commands/command.ts';
import { type CommandErrorJson, isFailedCommandResult } from '../../ops/commands/failure.ts';

/** Formats a command's result as scenario output. Successful actions, such as injected faults, print nothing. */
export function formatCommandOutcome(result: CommandResult, isRead: boolean): readonly string[] {
  const failure = failureIn(result);
  if (failure !== null && isRead) return ['no answer'];
  if (failure !== null) return [failure.outcome === 'unknown' ? 'unknown: it may have happened' : 'refused: it did not happen'];
  // The columns of `history` from TIME on differ between runs.
  const { columns = [], rows = [] } = result.table ?? {};
  if (columns.includes('TIME')) return alignTextColumns([columns, ...rows].map((row) => row.slice(0, columns.indexOf('TIME'))));
  return isActionResult(result) ? [] : result.lines;
}

/** The error if the command could not be executed at all. Null if it was, even if the cluster refused it. */
export function findCommandError(result: CommandResult): string | null {
  const failure = failureIn(result);
  if (failure === null || (failure.kind !== 'USAGE' && failure.kind !== 'FAILED')) return null;
  return [failure.message, failure.next].filter((part) => part !== null).join('; ');
}

function failureIn(result: CommandResult): CommandErrorJson['error'] | null {
  return isFailedCommandResult(result) && hasError(result.json) ? result.json.error : null;
}

function hasError(json: unknown): json is CommandErrorJson {
  return typeof json === 'object' && json !== null && 'error' in json;
}

/** True for an action such as a kill. Its text is left out, since process and fault numbers differ between runs. */
function isActionResult({ json }: CommandResult): boolean {
  return typeof json === 'object' && json !== null && 'done' in json;
}
