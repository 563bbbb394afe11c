/**
 * Prints the results of commands as text: escaped for a terminal, unchanged for a pipe, or as JSON
 * for programs.
 */
import { escapeForTerminal } from '../base/safe.ts';
import type { CommandResult } from './command.ts';

/**
 * Formats a command's result for a terminal or a transcript, with control, bidi and invisible
 * characters escaped.
 */
export function formatForTerminal(result: CommandResult): readonly string[] {
  return result.lines.map((line) => escapeForTerminal(line));
}

export function formatForPipe(result: CommandResult): string {
  return result.raw ?? [...result.lines, ''].join('\n');
}

/**
 * Formats a command's result as one line of JSON. Unsafe characters are escaped, so it is safe to
 * print on a terminal.
 */
export function formatAsJson(result: CommandResult): string {
  return `${stringifyTerminalSafeJson(result.json)}\n`;
}

export function stringifyTerminalSafeJson(value: unknown): string {
  return escapeJsonForTerminal(JSON.stringify(value));
}

/** The text must be one line of JSON, without tabs. */
export function escapeJsonForTerminal(json: string): string {
  return json.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/gu, escapeUnits);
}

/**
 * Escapes one character for JSON. JSON escapes are UTF-16 units, so a character beyond U+FFFF
 * becomes two escapes.
 */
function escapeUnits(character: string): string {
  return Array.from(
    { length: character.length },
    (_, i) => `\\u${character.charCodeAt(i).toString(16).padStart(4, '0')}`,
  ).join('');
}
