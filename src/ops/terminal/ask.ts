/**
 * Asks the user to confirm an action of a command. Without a terminal, most actions run without a
 * question.
 */

import { createInterface } from 'node:readline';
import { escapeForTerminal } from '../../base/safe.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ActionConsequence } from '../explain/consequence.ts';
import type { CliCommandInvocation, CliIo } from './io.ts';

export function canPromptUser(io: CliIo): boolean {
  return io.input.isTTY === true && io.err.isTTY === true;
}

/** Null if the input ends or `signal` aborts. */
export function promptForLine(
  io: CliIo,
  question: string,
  signal?: AbortSignal,
): Promise<string | null> {
  io.err.write(escapeForTerminal(question));
  const lines = createInterface({ input: io.input, terminal: false, ...(signal && { signal }) });
  return new Promise((resolve) => {
    let answer: string | null = null;
    lines.once('line', (line) => {
      answer = line;
      lines.close();
    });
    lines.once('close', () => {
      if (answer === null) io.err.write('\n');
      resolve(answer);
    });
  });
}

/**
 * At level 2 the user must type `name`. A command that handles Ctrl-C passes its `signal`, which
 * declines.
 */
export async function confirm(
  io: CliIo,
  { level, text, details = [] }: ActionConsequence,
  name: string,
  signal?: AbortSignal,
): Promise<boolean> {
  if (signal?.aborted) return false;
  for (const line of details) io.err.write(`${escapeForTerminal(line)}\n`);
  if (level === 2) {
    return (await promptForLine(io, `${text}. Type ${name} to confirm: `, signal))?.trim() === name;
  }
  return /^y(es)?$/i.test(
    (await promptForLine(io, `${text}. Continue? y/N `, signal))?.trim() ?? '',
  );
}

/**
 * Confirms the loss of a cluster's data by `--yes` or by the typed name. Throws a UsageError
 * without either a terminal or `--yes`.
 */
export async function confirmLoss(
  { io, globals }: CliCommandInvocation,
  text: string,
  name: string,
): Promise<boolean> {
  if (globals.yes) return true;
  if (!canPromptUser(io)) throw new UsageError(text, { next: 'add --yes to confirm' });
  const isConfirmed = await confirm(io, { level: 2, text }, name);
  if (!isConfirmed) io.err.write('nothing was changed\n');
  return isConfirmed;
}
