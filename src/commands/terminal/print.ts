/**
 * Prints the results and errors of commands. With --json, standard output has one JSON document and
 * nothing else.
 */

import { isNonUtf8ByteText, textToBytes } from '../../base/byte-text.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { type ChangeStyle, findChangeStyle } from '../../base/text/change-marks.ts';
import type { CommandResult, PartialCommandResult } from '../command.ts';
import {
  commandResultFromError,
  ERROR_MARK,
  isFailedCommandResult,
  withoutTypedValues,
} from '../failure.ts';
import { withFullWidthAdvice } from '../full-width.ts';
import {
  formatAsJson,
  formatForPipe,
  formatForTerminal,
  stringifyTerminalSafeJson,
} from '../render-result.ts';
import { type CliIo, type GlobalCliOptions, writeWithBackpressure } from './io.ts';

type Style = Pick<GlobalCliOptions, 'json' | 'color'>;

export async function printCommandResult(
  io: CliIo,
  style: Style,
  given: CommandResult,
): Promise<number> {
  const isForPerson = io.err.isTTY === true && !style.json && given.raw === undefined;
  const result = isForPerson ? given : withoutTypedValues(given);
  if (result.stack !== undefined && io.env['RAFTKV_DEBUG'] === '1') {
    io.err.write(`${result.stack.split('\n').map(escapeForTerminal).join('\n')}\n`);
  }

  // An empty result means that the command printed its lines while it ran.
  if (result.json === null && result.lines.length === 0 && result.exit === 0) {
    return result.programExit ?? 0;
  }

  if (style.json) {
    await writeWithBackpressure(io.out, formatAsJson(result));
  } else if (isFailedCommandResult(result)) {
    printFailure(io, result);
  } else if (io.out.isTTY === true) {
    await writeWithBackpressure(io.out, terminalText(result, style.color));
  } else {
    await writeWithBackpressure(io.out, toOutputBytes(formatForPipe(result)));
    if (result.raw === '' && result.exit !== 0) {
      io.err.write(`${formatForTerminal(result).join('\n')}\n`);
    }
    if (result.notice !== undefined) {
      io.err.write(`raftkv-tui: ${escapeForTerminal(result.notice)}\n`);
    }
  }

  return result.exit;
}

export async function printPartialResult(
  io: CliIo,
  style: Style & Partial<Pick<GlobalCliOptions, 'quiet'>>,
  part: PartialCommandResult,
): Promise<void> {
  const { json, notice, raw } = part;
  const isForPeople = io.out.isTTY === true && !style.json;
  if (notice !== undefined && !isForPeople && style.quiet !== true) {
    io.err.write(`raftkv-tui: ${escapeForTerminal(notice)}\n`);
  }

  if (style.json) {
    return json === null
      ? undefined
      : writeWithBackpressure(io.out, `${stringifyTerminalSafeJson(json)}\n`);
  }

  await writeWithBackpressure(
    io.out,
    isForPeople ? formatLines(part, style.color) : toOutputBytes(raw),
  );
}

/**
 * Converts a stored value that is not UTF-8 from its text form back to its bytes. Other text stays
 * text.
 */
export function toOutputBytes(text: string): string | Uint8Array {
  return isNonUtf8ByteText(text) ? textToBytes(text) : text;
}

/**
 * Prints the result of a command that exists only on the command line: lines of text, or with
 * --json a JSON object.
 */
export async function printLinesOrJson(
  io: CliIo,
  style: Style,
  lines: readonly string[],
  json: unknown,
  showsChanges = false,
): Promise<void> {
  await writeWithBackpressure(
    io.out,
    style.json
      ? `${stringifyTerminalSafeJson(json)}\n`
      : formatLines({ lines, showsChanges }, style.color),
  );
}

export async function printCommandError(
  io: CliIo,
  style: Style,
  error: unknown,
  argv: readonly string[] = [],
): Promise<number> {
  const result = withFullWidthAdvice(commandResultFromError(error, false), argv);
  const stack = error instanceof Error ? error.stack : undefined;
  return printCommandResult(io, style, { ...result, stack });
}

function printFailure(io: CliIo, result: CommandResult): void {
  const [first = '', ...others] = formatForTerminal(result);
  const message = first.startsWith(ERROR_MARK) ? first.slice(ERROR_MARK.length) : first;
  io.err.write(`raftkv-tui: ${message}\n${others.map((line) => `${line}\n`).join('')}`);
}

function terminalText(result: CommandResult, color: boolean): string {
  const trailer =
    result.trailer === undefined
      ? ''
      : styleDimText(`${escapeForTerminal(result.trailer)}\n`, color);
  return formatLines(result, color) + trailer;
}

const COLOR_CODES: Readonly<Record<ChangeStyle, number>> = { bad: 31, good: 32, warn: 33, key: 36 };

/** Escapes the lines for a terminal, and colours the rows of changes. */
export function formatLines(
  { lines, showsChanges }: Pick<CommandResult, 'lines' | 'showsChanges'>,
  color: boolean,
): string {
  const format = (line: string): string => {
    const text = escapeForTerminal(line);
    const style = color && showsChanges ? findChangeStyle(text) : null;
    return style === null ? `${text}\n` : `\x1b[${COLOR_CODES[style]}m${text}\x1b[39m\n`;
  };
  return lines.map(format).join('');
}

export function styleDimText(text: string, color: boolean): string {
  return color && text !== '' ? `\x1b[2m${text}\x1b[22m` : text;
}
