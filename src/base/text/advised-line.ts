/** Writes a command that a message advises, so that it can be typed as it is printed. */

import { quoteForUserShell, quoteWordIfNeeded } from './quote.ts';

/**
 * Flags by their names without dashes. A list repeats its flag, and false or no value leaves it
 * out.
 */
export type TypedFlags = Readonly<
  Record<string, readonly string[] | string | number | boolean | null | undefined>
>;

/**
 * A text is printed as it is, so it must hold no name that a user chose: `fault heal`. The words of
 * a list are quoted, but those that begin with a dash remain flags.
 */
export type CommandWords = string | readonly string[];

/**
 * `argv` is the shell of the operating system, and `prompt` is our shell or console. `args` are
 * never read as flags.
 */
export function formatLine(
  place: 'argv' | 'prompt',
  command: CommandWords,
  args: readonly string[] = [],
  flags: TypedFlags = {},
  program = 'raftkv-tui',
): string {
  const quote = place === 'argv' ? quoteForUserShell : quoteWordIfNeeded;
  // At a prompt, quotes keep a word from being read as a flag. A Unix shell removes them.
  const looksLikeFlag = (word: string): boolean => place === 'argv' && /^-./s.test(word);
  const options = Object.entries(flags).flatMap(([name, values]) =>
    [values].flat().flatMap((value) => {
      if (value == null || value === false) return [];
      return value === true
        ? `--${name}`
        : `--${name}${looksLikeFlag(String(value)) ? '=' : ' '}${quote(String(value))}`;
    }),
  );

  const words =
    typeof command === 'string'
      ? [command]
      : command.map((word) => (/^--[\w-]*$/.test(word) ? word : quote(word)));

  if (args.some(looksLikeFlag) && !words.includes('--')) words.push('--');
  words.push(...args.map(quote));
  words.splice(words.includes('--') ? words.indexOf('--') : words.length, 0, ...options);
  return (
    place === 'argv'
      ? [quote(program), ...words.map((word) => (word === '--' ? quote(word) : word))]
      : words
  ).join(' ');
}
