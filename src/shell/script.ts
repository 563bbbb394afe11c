/** Reads the commands of a script, and says in their errors where they stand. */

import { UsageError } from '../base/usage-error.ts';
import type { CommandResult } from '../commands/command.ts';
import { ERROR_MARK, isFailedCommandResult } from '../commands/failure.ts';
import { readLinesWithEnds } from '../commands/terminal/standard-input.ts';
import { CommandReader, type ReadCommand } from './command-reader.ts';

export interface ScriptCommand extends ReadCommand {
  /** The number of its first line, from 1; null for a command of `-c`. */
  readonly line: number | null;
}

export const toGivenCommand = (text: string): ScriptCommand => ({
  text,
  line: null,
  refusal: null,
  isEndInDoubt: false,
});

/** Yields each command as soon as its last line has arrived. */
export async function* readScript(
  input: NodeJS.ReadableStream,
  signal: AbortSignal,
): AsyncGenerator<ScriptCommand> {
  const reader = new CommandReader();
  let count = 0;
  let line = 1;
  try {
    for await (const { text, end } of readLinesWithEnds(input, signal)) {
      count += 1;
      // CR and CRLF are the line ends of the script's system, so a value gets LF for them.
      const lineEnd = end.startsWith('\r') ? '\n' : end;
      const command = reader.read(text, lineEnd);
      if (command === null) continue;
      yield { ...command, line };
      line = count + 1;
    }
  } catch (error) {
    if (!(error instanceof UsageError) || !reader.isOpen) throw error;
    yield { ...reader.finish(), refusal: error, line };
  }

  if (reader.isOpen) yield { ...reader.finish(), line };
}

/** Only the text for standard error changes. */
export function withLineNumber(result: CommandResult, line: number | null): CommandResult {
  if (line === null || !isFailedCommandResult(result)) return result;
  const [first = '', ...others] = result.lines;
  const message = first.startsWith(ERROR_MARK) ? first.slice(ERROR_MARK.length) : first;
  return { ...result, lines: [`line ${line}: ${message}`, ...others] };
}
