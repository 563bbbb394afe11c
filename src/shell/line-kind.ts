/** Says what kind of command a line is, without running it. */

import { type CommandLineWord, splitCommandLine } from '../base/text/command-line-words.ts';
import { UsageError } from '../base/usage-error.ts';
import { effectOf } from '../commands/command.ts';
import { parseCommandArguments } from '../commands/parse-arguments.ts';
import { findCommand, listAvailableCommands } from '../commands/registry.ts';
import { USE_COMMAND } from '../commands/use-command.ts';

const SPECS = listAvailableCommands('console', null);

/** A count of repetitions, or the flag for the output format, may precede the command. */
const LEAD = /^\s*(?:(?:\d+|(?:-w|--write-out)\s+\S+)\s+)*/;

const withoutLead = (line: string): string => line.replace(LEAD, '');

/** Also true if the rest of the line is wrong, since the lines after it were meant for its cluster. */
export const isUseLine = (line: string): boolean =>
  /^["']?(\w+)["']?(?:\s|$)/.exec(withoutLead(line))?.[1]?.toLowerCase() === USE_COMMAND.name;

/** False only if the line is known to leave the cluster as it is. */
export function mayChange(line: string): boolean {
  const command = withoutLead(line);
  const name = /^\S*/.exec(command)?.[0] ?? '';
  const spec = findCommand(name, SPECS);
  if (spec === null) return name !== 'help';
  if (typeof spec.effect === 'string') return spec.effect !== 'reads';

  try {
    const words: readonly CommandLineWord[] = splitCommandLine(command).slice(1);
    return effectOf(spec, parseCommandArguments(spec, words)) !== 'reads';
  } catch (error) {
    if (error instanceof UsageError) return true;
    throw error;
  }
}
