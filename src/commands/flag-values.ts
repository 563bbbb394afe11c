/**
 * Decides which words of a line are the values of flags. The command line, the shell and the
 * console all read a line this way.
 *
 * A flag is never the value of another flag: `--flag=--text` passes such a value. A `--prefix` that
 * selects keys and has no value takes the only name on the line, as in etcdctl.
 */

import type { CommandLineWord } from '../base/text/command-line-words.ts';
import { suggestSimilarWords } from '../base/text/suggest.ts';
import { UsageError } from '../base/usage-error.ts';
import { flagValuePlaceholder, formatFlag, type NamedFlag } from './flag.ts';

export interface TypedFlag {
  readonly word: CommandLineWord;
  /** Null if the command has no such flag. */
  readonly flag: NamedFlag | null;
  /** The next word, if it is the value. */
  readonly value: CommandLineWord | null;
  readonly lacksValue: boolean;
}

export interface SortedWords {
  /** The words that are neither flags nor their values. */
  readonly names: readonly CommandLineWord[];
  readonly flags: readonly TypedFlag[];
}

/**
 * On the command line, flags have short forms, and the first name is the command. In the shell,
 * `-x` is a name.
 */
export type LineKind = 'argv' | 'shell';

/** Shorter words are similar to too many flags. */
const MIN_MISSPELT_LENGTH = 5;

function looksLikeFlag({ text, quoted }: CommandLineWord, kind: LineKind): boolean {
  return !quoted && (kind === 'argv' ? /^-(?:-.|[a-z])/is : /^--./s).test(text);
}

const longNameOf = (text: string): string => text.slice(2).replace(/=.*/s, '');

function findFlag(flags: readonly NamedFlag[], { text }: CommandLineWord): NamedFlag | null {
  return (
    flags.find(({ name, short }) =>
      text.startsWith('--') ? name === longNameOf(text) : short === text[1],
    ) ?? null
  );
}

/** A misspelt flag counts too: as a value, `--dryrun` would let the command write. */
function isFlagOf(flags: readonly NamedFlag[], word: CommandLineWord, kind: LineKind): boolean {
  if (!looksLikeFlag(word, kind)) return false;
  if (!word.text.startsWith('--')) return word.text.length === 2 && findFlag(flags, word) !== null;
  const typed = longNameOf(word.text);
  const known = flags.map(({ name }) => name);
  return (
    known.includes(typed) ||
    (typed.length >= MIN_MISSPELT_LENGTH && suggestSimilarWords(typed, known).length > 0)
  );
}

export function sortWords(
  known: readonly NamedFlag[],
  words: readonly CommandLineWord[],
  kind: LineKind,
): SortedWords {
  const names: CommandLineWord[] = [];
  const flags: TypedFlag[] = [];
  for (const [at, word] of words.entries()) {
    if (flags.at(-1)?.value === word) continue;
    if (!word.quoted && word.text === '--') {
      return { names: [...names, ...words.slice(at + 1)], flags };
    }
    if (looksLikeFlag(word, kind)) flags.push(readFlag(known, word, words[at + 1], kind));
    else names.push(word);
  }
  return { names, flags };
}

function readFlag(
  known: readonly NamedFlag[],
  word: CommandLineWord,
  next: CommandLineWord | undefined,
  kind: LineKind,
): TypedFlag {
  const flag = findFlag(known, word);
  const hasOwnValue = word.text.startsWith('--') ? word.text.includes('=') : word.text.length > 2;
  if (flag === null || flag.kind === null || hasOwnValue) {
    return { word, flag, value: null, lacksValue: false };
  }
  const value = next === undefined || isFlagOf(known, next, kind) ? null : next;
  return { word, flag, value, lacksValue: value === null };
}

/**
 * Returns the words with `NAME --prefix` written as `--prefix=NAME`. Throws a UsageError if a flag
 * is left without a value.
 */
export function settleFlagValues(
  known: readonly NamedFlag[],
  words: readonly CommandLineWord[],
  kind: LineKind,
): readonly CommandLineWord[] {
  const sorted = sortWords(known, words, kind);
  const names = sorted.names.slice(kind === 'argv' ? 1 : 0);

  // In `del app --prefix --prev-kv`, the last word is a flag of another tool.
  const isBare = ({ flag, value, lacksValue }: TypedFlag): boolean =>
    lacksValue ||
    (flag?.selectsKeys === true &&
      names.length > 0 &&
      value !== null &&
      looksLikeFlag(value, kind));

  const [bare, secondBare] = sorted.flags.filter(isBare);
  if (bare === undefined) return words;

  const [name, secondName] = names;
  if (bare.flag?.selectsKeys !== true || name === undefined) throw missingValueError(bare, words);
  if (secondBare !== undefined) throw missingValueError(secondBare, words);

  // The word after an unknown flag may be its value. The parser refuses that flag.
  const hasUnknownFlag = bare.value !== null || sorted.flags.some(({ flag }) => flag === null);
  if (secondName !== undefined && !hasUnknownFlag) {
    throw new UsageError(`${bare.word.text} has no value, and the line has several names`, {
      column: bare.word.start,
      next: `put the prefix right after the flag: ${bare.word.text} PREFIX`,
    });
  }

  const joined = { ...bare.word, text: `${bare.word.text}=${name.text}` };
  return words.filter((word) => word !== name).map((word) => (word === bare.word ? joined : word));
}

function missingValueError(
  { word, flag }: TypedFlag,
  words: readonly CommandLineWord[],
): UsageError {
  const usage = flag === null ? word.text : formatFlag(flag);
  const next = words[words.indexOf(word) + 1];
  if (next === undefined || flag === null) {
    return new UsageError(`${word.text} needs a value`, {
      column: word.end,
      next: `write ${usage}`,
    });
  }

  return new UsageError(
    `${word.text} needs a value, but ${next.text.replace(/=.*/s, '')} follows it`,
    {
      column: word.end,
      next: `write ${usage}, or for a value that begins with a dash, --${flag.name}=${flagValuePlaceholder(flag)}`,
    },
  );
}
