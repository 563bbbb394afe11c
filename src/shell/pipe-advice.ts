/** This shell has no pipes. A line with one gets the line that works in the system's shell. */

import type { CommandLineWord } from '../base/text/command-line-words.ts';
import { type AdviceTarget, clusterFlagsOf, formatCommand } from '../commands/advised-command.ts';
import { acceptsWords } from '../commands/parse-arguments.ts';
import { COMMAND_REGISTRY, findCommand } from '../commands/registry.ts';

export interface Pipe {
  readonly column: number;
  /** The line before the `|`, and the line after it. */
  readonly command: string;
  readonly consumer: string;
}

/** A `|` in quotes or within a word is text, and so is one that no command follows. */
export function findPipe(line: string, words: readonly CommandLineWord[]): Pipe | null {
  const word = words.find(({ text, quoted }) => !quoted && /^\||\|$/.test(text));
  if (word === undefined) return null;

  const column = word.text.startsWith('|') ? word.start : word.end - 1;
  const command = line.slice(0, column).trim();
  const consumer = line.slice(column + 1).trim();
  return command === '' || /^(?:\||$)/.test(consumer) ? null : { column, command, consumer };
}

/** `words` are those of the pipe's command. */
export function advisePipe(
  { command, consumer }: Pipe,
  words: readonly CommandLineWord[],
  target: AdviceTarget,
): string {
  const outside: AdviceTarget = {
    surface: 'argv',
    commands: COMMAND_REGISTRY,
    clusterFlags: clusterFlagsOf(target),
  };

  const producer = worksOnCommandLine(words)
    ? formatCommand(
        outside,
        words.map(({ text }) => text),
      )
    : formatCommand(outside, 'sh -c', [command]);
  return `in your system's shell, run: ${producer} | ${consumer}`;
}

/** The two shells differ in short flags, and in what quotes do to a word with a dash. */
function worksOnCommandLine([name, ...rest]: readonly CommandLineWord[]): boolean {
  const spec = findCommand(name?.text ?? '', COMMAND_REGISTRY);
  return (
    spec?.surfaces.includes('argv') === true &&
    acceptsWords(spec, rest) &&
    !rest.some(({ text, quoted }) => (quoted ? /^-/ : /^-(?!-\w+$)/).test(text))
  );
}
