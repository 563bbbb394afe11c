/**
 * Explains a command that failed because an input method typed full-width characters for its
 * syntax. Nothing is converted, since the same characters are ordinary text in a key or a value.
 * Only the lines for people get the advice: JSON and the lines that scenarios compare stay as they
 * are.
 */

import { splitCommandLine } from '../base/text/command-line-words.ts';
import type { CommandResult } from './command.ts';
import { failureOf } from './failure.ts';
import { listFlags } from './flag.ts';
import { paramAt } from './parse-arguments.ts';
import { COMMAND_REGISTRY, findCommand } from './registry.ts';

/** The punctuation, digits and Latin letters of Chinese and Japanese input methods. */
export const FULL_WIDTH = /[\u3000-\u3004\u3008-\u301f\u30fb\uff01-\uff65\uffe0-\uffe6“”‘’—…]+/u;

/** Unicode's normalization converts the others. */
const LOOK_ALIKES = '。、“”‘’《》【】—';
const ASCII = '.,""\'\'<>[]-';
const toAscii = (text: string): string =>
  text.replace(new RegExp(FULL_WIDTH, 'gu'), (run) =>
    [...run].map((c) => ASCII[LOOK_ALIKES.indexOf(c)] ?? c.normalize('NFKC')).join(''),
  );

const CLOSING: Readonly<Record<string, string>> = {
  '“': '”',
  '‘': '’',
  '＂': '＂',
  '＇': '＇',
  '｛': '｝',
  '［': '］',
};
const PATH_SYNTAX = /^～|[／＼]|[。．](?=[a-z]+$)/gu;
const STATEMENT_SYNTAX = /！(?=[=＝])|[（）＝＜＞《》“”]/gu;

/** `typed` is the line of a prompt, or the arguments of the program. */
export function withFullWidthAdvice(
  result: CommandResult,
  typed: string | readonly string[],
): CommandResult {
  const failure = failureOf(result);
  if (failure === null || result.raw !== undefined || !FULL_WIDTH.test(String(typed))) {
    return result;
  }

  const { kind, message } = failure;
  if (kind !== 'USAGE' && kind !== 'FAILED') return result;

  const words =
    typeof typed === 'string'
      ? splitWords(typed)
      : typed.map((text) => ({ text, quoted: /\s/.test(text) }));

  const advice =
    words === null
      ? adviseOnUnclosed(String(typed))
      : adviseOnWords(words, message, kind === 'USAGE');

  return advice === null
    ? result
    : { ...result, lines: result.lines.toSpliced(1, 0, `  ${advice}`) };
}

/** `quoted` says whether the word began with an ASCII quote. */
type Words = readonly { readonly text: string; readonly quoted: boolean }[];

function splitWords(line: string): Words | null {
  try {
    return splitCommandLine(line).map(({ text, start }) => ({
      text,
      quoted: /["']/.test(line.charAt(start)),
    }));
  } catch {
    return null;
  }
}

/** For `put a "b”`. */
const adviseOnUnclosed = (line: string): string | null =>
  splitWords(toAscii(line)) === null ? null : adviseOnCharacters(line.match(/[“”‘’＂＇｝］】]/gu));

function adviseOnWords(words: Words, message: string, isUsage: boolean): string | null {
  const texts = words.map(({ text }) => text);
  const kinds = findArgumentKinds(texts);
  const isData = (text: string): boolean =>
    ['key', 'value', 'surplus'].includes(kinds.get(text) ?? '');
  const path = texts.find(
    (text) =>
      !isData(text) && text.search(PATH_SYNTAX) >= 0 && message.includes(text.replace(/^～/, '')),
  );

  const onPath = path === undefined ? null : adviseOnCharacters(path.match(PATH_SYNTAX));
  // An error quotes the text that it refuses. Other failures may also quote text that was not
  // typed.
  const refused = [...message.matchAll(/"([^"]+)"|'([^']+)'/g)]
    .map(([, double, single = '']) => double ?? single)
    .filter((text) => isUsage || texts.includes(text));

  const advice = [
    ...words.map(({ text, quoted }) => (quoted || !isUsage ? null : adviseOnSyntax(text))),
    ...refused.map((text) =>
      isData(text) || kinds.get(text) === 'file' ? null : adviseOnArgument(text),
    ),
  ];

  return advice.find((each) => each !== null) ?? onPath;
}

/** The kind of each positional argument. */
function findArgumentKinds(words: readonly string[]): ReadonlyMap<string, string> {
  const specs = words.map((word) => (word === 'at' ? null : findCommand(word, COMMAND_REGISTRY)));
  const at = specs.findIndex((each) => each !== null);
  const spec = specs[at];
  if (spec == null) return new Map();

  const switches = listFlags(spec.flags).flatMap(({ name, kind }) =>
    kind === null ? `--${name}` : [],
  );

  const takesValue = (word = ''): boolean => /^--[^=]+$/.test(word) && !switches.includes(word);
  const positional = words.filter(
    (word, i) => i > at && !word.startsWith('--') && !takesValue(words[i - 1]),
  );

  return new Map(positional.map((word, i) => [word, paramAt(spec, i)?.kind ?? 'surplus']));
}

/** A flag, or a quote or bracket that was meant to join several words. */
function adviseOnSyntax(word: string): string | null {
  const opening = word.charAt(0);
  const closing = CLOSING[word.charAt(0)];
  if (closing !== undefined) {
    return word.includes(closing, 1) ? null : adviseOnCharacters([opening, closing]);
  }
  // What follows an ASCII `=` is the flag's value.
  const [name = ''] = /^[^=＝]*＝?/u.exec(word) ?? [];
  return /^--[a-z]/.test(toAscii(name)) ? adviseOnArgument(name) : null;
}

/**
 * Chinese words belong to a key or a value within a statement, and so may the punctuation between
 * them.
 */
function adviseOnArgument(text: string): string | null {
  const runs = text.match(new RegExp(FULL_WIDTH, 'gu'));
  const meant = toAscii(text.replace(/(?<=\w)[。；！？]+$/u, ''));
  return /^[ -~]*$/.test(meant)
    ? advise(runs, meant)
    : adviseOnCharacters(text.match(STATEMENT_SYNTAX));
}

const adviseOnCharacters = (found: readonly string[] | null): string | null =>
  advise(found, listCharacters([...new Set(found?.map(toAscii))]));

/** Commas between punctuation marks would read as more of them. */
const listCharacters = (all: readonly string[]): string =>
  all.join(all.length === 2 ? ' and ' : ' ');

function advise(found: readonly string[] | null, replacement: string): string | null {
  const distinct = [...new Set(found)];
  if (distinct.length === 0) return null;
  return `${listCharacters(distinct)} ${distinct.length === 1 ? 'is' : 'are'} full-width: type ${replacement} instead`;
}
