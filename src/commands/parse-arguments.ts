/** Assigns the words of a command line to the parameters and flags of a command's spec. */

import { assert } from '../base/assert.ts';
import type { CommandLineWord } from '../base/text/command-line-words.ts';
import { didYouMean } from '../base/text/suggest.ts';
import { UsageError } from '../base/usage-error.ts';
import type { CommandArgs, CommandParamSpec, CommandSpec } from './command.ts';
import {
  atColumn,
  type Flags,
  formatFlag,
  type GivenFlag,
  listFlags,
  parseChoice,
  parseFlags,
} from './flag.ts';
import { settleFlagValues } from './flag-values.ts';

export type CommandSyntax<F extends Flags = Flags> = Pick<CommandSpec, 'name' | 'params'> &
  Partial<Pick<CommandSpec, 'summary' | 'examples'>> & { readonly flags: F };

/**
 * Formats how a command is typed, for help and error texts, for example
 * `put KEY VALUE [--deadline DURATION]`.
 */
export function formatCommandUsage(spec: CommandSyntax): string {
  const params = spec.params.map((param) => {
    const name = param.rest === true ? `${param.name.toUpperCase()}...` : param.name.toUpperCase();
    return param.required ? name : `[${name}]`;
  });
  const flags = listFlags(spec.flags).map((flag) => `[${formatFlag(flag)}]`);
  return [spec.name, ...params, ...flags].join(' ');
}

/**
 * Gives the arguments columns, as if they were typed on one line, so that errors can point to a
 * word.
 */
export function commandLineWordsFromArgv(texts: readonly string[]): readonly CommandLineWord[] {
  let start = 0;
  return texts.map((text) => {
    const word = { text, start, end: start + text.length, quoted: false };
    start = word.end + 1;
    return word;
  });
}

/**
 * Parses the words after a command's name. Throws a UsageError with the column of the invalid word.
 */
export function parseCommandArguments<F extends Flags>(
  spec: CommandSyntax<F>,
  words: readonly CommandLineWord[],
): CommandArgs<F> {
  const { positional, given } = splitArguments(spec, words);
  return bindArguments(spec, positional, given);
}

/** Separates flags from positional words and checks the syntax, but not the values of the flags. */
export function splitArguments(
  spec: CommandSyntax,
  words: readonly CommandLineWord[],
): { readonly positional: readonly string[]; readonly given: readonly GivenFlag[] } {
  const positional: string[] = [];
  const given: GivenFlag[] = [];
  const queue = settleFlagValues(listFlags(spec.flags), words, 'shell').values();
  let flagsEnded = false;
  for (const word of queue) {
    const isFlag: boolean = !flagsEnded && !word.quoted && word.text.startsWith('--');
    if (isFlag && word.text === '--') {
      flagsEnded = true;
    } else if (isFlag) {
      given.push(takeFlag(spec, word, () => queue.next().value));
    } else {
      const param = paramAt(spec, positional.length);
      if (param === undefined) throw tooMany(spec, word);
      const { name, choices } = param;
      positional.push(
        choices === undefined
          ? word.text
          : atColumn(word.start, () => parseChoice(word.text, name, choices)),
      );
    }
  }

  const missing = findMissingArgument(spec, positional, given);
  if (missing !== null) {
    throw new UsageError(missing, {
      column: words.at(-1)?.end ?? null,
      details: describeUse(spec),
      next: hintOf(spec),
    });
  }

  return { positional, given };
}

export function acceptsWords(spec: CommandSyntax, words: readonly CommandLineWord[]): boolean {
  try {
    splitArguments(spec, words);
    return true;
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}

/** Says which required argument is missing; null if none is. */
export function findMissingArgument(
  spec: CommandSyntax,
  positional: readonly string[],
  given: readonly GivenFlag[],
): string | null {
  const missing = spec.params
    .slice(positional.length)
    .find(
      ({ required, replacedBy = [] }) =>
        required && !given.some(({ key }) => replacedBy.includes(key)),
    );
  return missing === undefined
    ? null
    : `${spec.name} needs ${missing.name.toUpperCase()}: ${missing.summary}`;
}

/** The summary and the examples of a command, for a line with a wrong number of arguments. */
export function describeUse({
  summary,
  examples = [],
}: Pick<CommandSyntax, 'summary' | 'examples'>): readonly string[] {
  return summary === undefined
    ? []
    : [summary, 'Examples:', ...examples.map((example) => `  ${example}`)];
}

/**
 * Advice for a flag that other commands have, but that this one takes as an argument:
 * `keys --prefix user:`.
 */
export function adviseOnArgumentAsFlag({ params }: CommandSyntax, name: string): string | null {
  return params.some((param) => param.name === name)
    ? `leave out --${name}, and write only its value`
    : null;
}

export function bindArguments<F extends Flags>(
  spec: CommandSyntax<F>,
  positional: readonly string[],
  given: readonly GivenFlag[],
): CommandArgs<F> {
  const values = new Map<string, string>();
  for (const [i, { name, rest, isPhrase }] of spec.params.slice(0, positional.length).entries()) {
    if (rest !== true) {
      values.set(name, positional.slice(i, isPhrase === true ? undefined : i + 1).join(' '));
    }
  }
  const rest = spec.params.at(-1)?.rest === true ? positional.slice(spec.params.length - 1) : [];
  return { values, rest, flags: parseFlags(spec.flags, given) };
}

export function paramAt({ params }: CommandSyntax, position: number): CommandParamSpec | undefined {
  return (
    params[position] ?? params.find(({ rest, isPhrase }) => rest === true || isPhrase === true)
  );
}

/** For flags that every command has on the command line, but none at a prompt. */
const ARGV_FLAG_ADVICE: ReadonlyMap<string, string> = new Map([
  ['json', 'here, write -w json'],
  ['help', 'here, write help COMMAND'],
  ['cluster', 'to switch to another cluster, write use NAME'],
]);

function takeFlag(
  spec: CommandSyntax,
  word: CommandLineWord,
  takeNext: () => CommandLineWord | undefined,
): GivenFlag {
  const equals = word.text.indexOf('=');
  const name = word.text.slice(2, equals < 0 ? undefined : equals);
  const flags = listFlags(spec.flags);
  const flag = flags.find((each) => each.name === name);
  if (flag === undefined) {
    const names = flags.map((each) => each.name);
    throw new UsageError(`${spec.name} has no flag --${name}`, {
      column: word.start,
      next:
        ARGV_FLAG_ADVICE.get(name) ??
        adviseOnArgumentAsFlag(spec, name) ??
        didYouMean(name, names, '--') ??
        hintOf(spec),
    });
  }
  if (flag.kind === null) {
    if (equals >= 0) {
      throw new UsageError(`--${name} takes no value`, {
        column: word.start,
        next: `write --${name} alone`,
      });
    }
    return { key: flag.key, text: '' };
  }

  const value = equals >= 0 ? { ...word, text: word.text.slice(equals + 1) } : takeNext();
  assert(value !== undefined, 'settleFlagValues has refused a flag without a value');
  return { key: flag.key, text: value.text, column: value.start };
}

/** Whether the command's arguments may hold values, which can be secrets. */
export const takesValues = ({ name, params }: CommandSyntax): boolean =>
  name === 'txn' || params.some(({ kind }) => kind === 'value');

function tooMany(spec: CommandSyntax, word: CommandLineWord): UsageError {
  const quoting = spec.params.some((param) => param.kind === 'value' || param.kind === 'key');
  const next = quoting ? `quote text that has spaces; ${hintOf(spec)}` : hintOf(spec);
  return new UsageError(`unexpected argument "${word.text}"`, {
    column: word.start,
    details: describeUse(spec),
    next,
    redactions: takesValues(spec) ? [[` "${word.text}"`, '']] : [],
  });
}

function hintOf(spec: CommandSyntax): string {
  return `usage: ${formatCommandUsage(spec)}`;
}
