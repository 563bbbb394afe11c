/** Asks the user to confirm an action of a command. Without a terminal, most actions run without a question. */
import { createInterface } from 'node:readline';
import { escapeForTerminal } from '../../base/safe.ts';
import type { ActionConsequence } from '../explain/consequence.ts';
import type { CliIo } from './io.ts';

export function canPromptUser(io: CliIo): boolean {
  return io.input.isTTY === true && io.err.isTTY === true;
}

/** Asks the user for one line of input; null when the input ends instead. */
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

/**
 * Asks the user to confirm an action of a command; resolves with true if the action may run. Asks only on a terminal, and only
 * for actions that stop writes or affect several nodes. Irreversible actions need the cluster's name typed.
 */
export async function askCliUserToConfirmAction(
  io: CliIo,
  consequence: ActionConsequence | null,
  yes: boolean,
  cluster: string,
): Promise<boolean> {
  if (consequence === null || consequence.level === 0 || yes || !canPromptUser(io)) return true;
  if (consequence.level === 2)
    return (await promptForLine(io, `${consequence.text}. Type ${cluster} to confirm: `))?.trim() === cluster;
  const answer = await promptForLine(io, `${consequence.text}. Continue? y/N `);
  return /^y(es)?$/i.test(answer?.trim() ?? '');
}
