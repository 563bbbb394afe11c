/** Assigns the words of a command line to the parameters and flags of a command's spec. Values are not interpreted here. */

import type { CommandLineWord } from '../../base/text/command-line-words.ts';
import { didYouMean } from '../../base/text/suggest.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { CommandFlagSpec, CommandSpec, ParsedCommandArguments } from './command.ts';

/** The parts of a command's spec that the argument parser needs. */
export type CommandSyntax = Pick<CommandSpec, 'name' | 'params' | 'flags'>;

/** Formats how a command is typed, for help and error texts, for example `put KEY VALUE [--deadline DURATION]`. */
export function formatCommandUsage(spec: CommandSyntax): string {
  const params = spec.params.map((param) => {
    const name = param.rest === true ? `${param.name.toUpperCase()}...` : param.name.toUpperCase();
    return param.required ? name : `[${name}]`;
  });
  const flags = spec.flags.map((flag) => `[--${flag.name}${flag.value === null ? '' : ` ${flagValuePlaceholder(flag)}`}]`);
  return [spec.name, ...params, ...flags].join(' ');
}

/** Placeholder of a flag's value in help texts: its choices, or its kind in capitals, such as `DURATION`. */
export function flagValuePlaceholder(flag: CommandFlagSpec): string {
  return flag.choices === undefined ? (flag.value ?? '').toUpperCase() : flag.choices.join('|');
}

/**
 * Converts an argument list to words with columns, as if the arguments were typed on one line. Errors can then point to a word.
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
 * Parses the words after a command's name to positional values, remaining words and flags. Throws a UsageError with the column of
 * the first invalid word.
 */
export function parseCommandArguments(spec: CommandSyntax, words: readonly CommandLineWord[]): ParsedCommandArguments {
  const values = new Map<string, string>();
  const flags = new Map<string, string | true>();
  const rest: string[] = [];
  let position = 0;
  let flagsEnded = false;
  for (let i = 0; i < words.length; i += 1) {
    const word = words[i];
    if (word === undefined) continue;
    if (!flagsEnded && !word.quoted && word.text === '--') {
      flagsEnded = true;
    } else if (!flagsEnded && !word.quoted && word.text.startsWith('--')) {
      if (takeFlag(spec, flags, word, words[i + 1])) i += 1;
    } else {
      const param = spec.params[position];
      if (param === undefined) throw tooMany(spec, word);
      if (param.rest === true) rest.push(word.text);
      else {
        checkChoice(param.name, param.choices, word.text, word.start);
        const before = param.isPhrase === true ? values.get(param.name) : undefined;
        values.set(param.name, before === undefined ? word.text : `${before} ${word.text}`);
        if (param.isPhrase !== true) position += 1;
      }
    }
  }
  const missing = spec.params.find(
    ({ name, replacedBy = [], required, rest: takesRest }) =>
      required && (takesRest === true ? rest.length === 0 : !values.has(name)) && !replacedBy.some((flag) => flags.has(flag)),
  );
  if (missing !== undefined) {
    const column = words.at(-1)?.end ?? null;
    throw new UsageError(`${spec.name} needs ${missing.name.toUpperCase()}: ${missing.summary}`, { column, next: hintOf(spec) });
  }
  return { values, rest, flags };
}

/** Stores one flag of a command. Returns true if the flag took the following word as its value. */
function takeFlag(
  spec: CommandSyntax,
  flags: Map<string, string | true>,
  word: CommandLineWord,
  following: CommandLineWord | undefined,
): boolean {
  const equals = word.text.indexOf('=');
  const name = word.text.slice(2, equals < 0 ? undefined : equals);
  const flag = spec.flags.find((candidate) => candidate.name === name);
  if (flag === undefined) {
    const near = didYouMean(
      name,
      spec.flags.map((candidate) => candidate.name),
      '--',
    );
    throw new UsageError(`${spec.name} has no flag --${name}`, { column: word.start, next: near ?? hintOf(spec) });
  }
  if (flag.value === null) {
    if (equals >= 0) throw new UsageError(`--${name} takes no value`, { column: word.start, next: `write --${name} alone` });
    flags.set(name, true);
    return false;
  }
  const value = equals >= 0 ? word.text.slice(equals + 1) : following?.text;
  if (value === undefined) {
    throw new UsageError(`--${name} needs a value`, { column: word.end, next: `write --${name} ${flagValuePlaceholder(flag)}` });
  }
  checkChoice(`--${name}`, flag.choices, value, equals >= 0 ? word.start : (following?.start ?? word.start));
  flags.set(name, value);
  return equals < 0;
}

function checkChoice(name: string, choices: readonly string[] | undefined, value: string, column: number): void {
  if (choices === undefined || choices.includes(value)) return;
  throw new UsageError(`${name} cannot be "${value}"`, { column, next: `choose ${choices.join(' or ')}` });
}

function tooMany(spec: CommandSyntax, word: CommandLineWord): UsageError {
  const quoting = spec.params.some((param) => param.kind === 'value' || param.kind === 'key');
  const next = quoting ? `${hintOf(spec)}; quote text that has spaces` : hintOf(spec);
  return new UsageError(`unexpected argument "${word.text}"`, { column: word.start, next });
}

function hintOf(spec: CommandSyntax): string {
  return `usage: ${formatCommandUsage(spec)}`;
}
