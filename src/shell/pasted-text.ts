/**
 * Pasted text in a command line: a pasted value keeps its bytes, and pasted lines are separate
 * commands.
 */

import { type CommandLineWord, splitCommandLine } from '../base/text/command-line-words.ts';
import { quoteConsoleShellWord } from '../base/text/quote.ts';
import { formatCountWithNoun } from '../base/text/wording.ts';
import { UsageError } from '../base/usage-error.ts';
import { findRefusal, isComment, splitCommands } from './command-reader.ts';

/**
 * Most terminals send each line end of a paste as CR. A paste that contains LF was not converted,
 * and stays as it is.
 */
export function restoreLineEnds(pasted: string, lineEnd = '\n'): string {
  return (pasted.includes('\n') ? pasted : pasted.replaceAll('\r', lineEnd)).toWellFormed();
}

/** Null if the text is not complete, for example because a quote is open. */
function wordsOf(text: string): readonly CommandLineWord[] | null {
  try {
    return splitCommandLine(text);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return null;
  }
}

/**
 * Returns what to insert after `before`. Inside quotes, and as an argument of several lines, the
 * paste is one literal value.
 */
export function fitPasteToCommand(before: string, pasted: string): string {
  const text = restoreLineEnds(pasted);
  const command = splitCommands(before).at(-1) ?? '';
  if (wordsOf(command) === null) {
    if (wordsOf(`${command}"`) !== null) return quoteConsoleShellWord(text).slice(1, -1);
    if (wordsOf(`${command}'`) !== null) {
      return /['\\]/.test(text) ? `'${quoteConsoleShellWord(text)}'` : text;
    }
    return text;
  }

  const trimmed = text.replace(/[\r\n]+$/, '');
  const isArgument = /\S[ \t]+$/.test(before);
  if (!isArgument || !(splitCommands(trimmed).length > 1 || hasStrayQuotes(trimmed))) {
    return trimmed;
  }

  return quoteConsoleShellWord(trimmed.includes('\n') ? text : trimmed);
}

/**
 * Whether quotes are a part of the text, as in O'Brien or 5", and were not written for the shell.
 */
function hasStrayQuotes(text: string): boolean {
  const words = wordsOf(text)?.map(({ start, end }) => text.slice(start, end));
  if (words === undefined && /^\s*[[{]/.test(text)) return false;
  if (text.includes('\n') && (words === undefined || findRefusal(text) !== null)) return true;
  return (words ?? [text]).some((word) => /^[^"'[{]*[\p{L}\d]["']|^[^"'[{].*\n/u.test(word));
}

/**
 * The same command without control characters, for the history file. Null for a refused command,
 * since its words are unknown.
 */
export function toSingleLine(command: string): string | null {
  if (!/\p{Cc}/u.test(command)) return command;
  const words = wordsOf(command);
  if (words === null || findRefusal(command) !== null) return null;

  let line = command;
  for (const { text, start, end } of words.toReversed()) {
    if (/\p{Cc}/u.test(line.slice(start, end))) {
      line = line.slice(0, start) + quoteConsoleShellWord(text) + line.slice(end);
    }
  }
  return line.replace(/\p{Cc}/gu, ' ');
}

/**
 * Lists the commands of a text that has several, in at most `maxRows` rows. Empty for a single
 * command.
 */
export function listCommands(text: string, maxRows: number): readonly string[] {
  const lines = splitCommands(text);
  const commands = lines.filter((line) => !isComment(line));
  if (lines.length < 2 || commands.length === 0) return [];
  const shown = commands.length < maxRows ? commands : commands.slice(0, Math.max(0, maxRows - 2));
  return [
    commands.length === 1
      ? 'Enter runs this command. Ctrl-C discards it.'
      : `Enter runs these ${commands.length} commands until one fails. Ctrl-C discards them.`,
    ...shown.map((command, i) => `${String(i + 1).padStart(3)}  ${command}`),
    ...(shown === commands ? [] : [`     and ${commands.length - shown.length} more`]),
  ];
}

export const describeSkipped = (count: number): string =>
  `Stopped: ${formatCountWithNoun(count, 'command')} of the list did not run.`;
