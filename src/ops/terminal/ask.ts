/** Asks the user to confirm an action of a command. Without a terminal, most actions run without a question. */

import { createInterface } from 'node:readline';
import { escapeForTerminal } from '../../base/safe.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ActionConsequence } from '../explain/consequence.ts';
import type { CliCommandInvocation, CliIo } from './io.ts';

export function canPromptUser(io: CliIo): boolean {
  return io.input.isTTY === true && io.err.isTTY === true;
}

export function promptForLine(io: CliIo, question: string): Promise<string | null> {
  io.err.write(escapeForTerminal(question));
  const lines = createInterface({ input: io.input, terminal: false });
  return new Promise((resolve) => {
    let answer: string | null = null;
    lines.once('line', (line) => {
      answer = line;
      lines.close();
    });
    lines.once('close', () => resolve(answer));
  });
}

/** At level 2 the user must type `name`. */
export async function confirm(io: CliIo, { level, text, details = [] }: ActionConsequence, name: string): Promise<boolean> {
  for (const line of details) io.err.write(`${escapeForTerminal(line)}\n`);
  if (level === 2) return (await promptForLine(io, `${text}. Type ${name} to confirm: `))?.trim() === name;
  return /^y(es)?$/i.test((await promptForLine(io, `${text}. Continue? y/N `))?.trim() ?? '');
}

/** Confirms the loss of a cluster's data by `--yes` or by the typed name. Throws a UsageError without either a terminal or `--yes`. */
export async function confirmLoss({ io, globals }: CliCommandInvocation, text: string, name: string): Promise<boolean> {
  if (globals.yes) return true;
  if (!canPromptUser(io)) throw new UsageError(text, { next: 'add --yes to confirm' });
  const isConfirmed = await confirm(io, { level: 2, text }, name);
  if (!isConfirmed) io.err.write('nothing was changed\n');
  return isConfirmed;
}
