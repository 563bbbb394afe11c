/** Writes the command that the user has typed with other flags, for advice. */

import { formatLine, type TypedFlags } from '../../base/text/advised-line.ts';
import type { CliCommandInvocation } from './io.ts';

type TypedCommand = Pick<CliCommandInvocation, 'args' | 'flagWords'>;

/**
 * The flags in `changes` replace the typed ones of the same name. A flag whose value is null is
 * left out.
 */
export function repeatLine(
  command: string,
  { args, flagWords }: TypedCommand,
  changes: TypedFlags,
): string {
  const kept = flagWords
    .filter((word) => !Object.hasOwn(changes, nameOf(word)))
    .map((word) => word.replace(/^(--[\w-]+)=(?!'?-)/, '$1 '));
  // Flags cannot follow `--`, or the arguments of another program.
  if (args.length > 1 || args.some((arg) => /^-./s.test(arg))) {
    return formatLine('argv', [command, ...kept].join(' '), args, changes);
  }

  return formatLine(
    'argv',
    [formatLine('argv', command, args).replace(/^\S+ /, ''), ...kept].join(' '),
    [],
    changes,
  );
}

const nameOf = (word: string): string => word.slice(2).replace(/=.*/s, '');
