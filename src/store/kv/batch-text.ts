/**
 * Encodes a batch, which is one log entry for several writes of one session or without a session
 * (docs/decisions/0019-batches.md):
 *
 *     b <length> <command><length> <command>...
 *
 * Each command is a put, a delete or a transaction as command-text.ts encodes it.
 */
import { CommandFields } from './command-fields.ts';

const MARK = 'b ';
/**
 * A session or a lease takes its id from the index of its entry, so two of them could not share
 * one.
 */
const COMMAND_LETTERS: readonly string[] = ['p', 'd', 't'];

export function isBatch(text: string): boolean {
  return text.startsWith(MARK);
}

export function fitsInBatch(command: string): boolean {
  return COMMAND_LETTERS.includes(command.charAt(0));
}

export function encodeBatch(commands: readonly string[]): string {
  return MARK + commands.map((command) => `${command.length} ${command}`).join('');
}

/** Returns the commands of a log entry. For anything but a valid batch, that is the text itself. */
export function splitBatch(text: string): readonly string[] {
  if (!isBatch(text)) return [text];
  const fields = new CommandFields(text);
  const commands: string[] = [];
  do {
    const command = fields.take(fields.number());
    if (command === null || !fitsInBatch(command)) return [text];
    commands.push(command);
  } while (!fields.isComplete);
  return commands;
}

export function countBatch(text: string): number {
  const fields = new CommandFields(text);
  let count = 0;
  do {
    fields.pass(fields.number());
    count += 1;
  } while (!fields.isComplete && !fields.hasFailed);
  return count;
}
