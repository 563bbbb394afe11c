/**
 * Asks the user to confirm an action of a command. Without a terminal, most actions run without a
 * question.
 */

import { createInterface } from 'node:readline';
import { escapeForTerminal } from '../../base/safe.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ActionConsequence } from '../../explain/consequence.ts';
import { requireConsent } from '../consent.ts';
import type { CliCommandInvocation, CliIo } from './io.ts';
import { formatLines } from './print.ts';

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
 * The question begins with the cluster's `name`, which the user must type at level 2. A command that
 * handles Ctrl-C passes its `signal`, which declines.
 */
export async function confirm(
  io: CliIo,
  question: ActionConsequence,
  name: string,
  signal?: AbortSignal,
): Promise<boolean> {
  if (signal?.aborted) return false;
  for (const line of question.details ?? []) io.err.write(`${escapeForTerminal(line)}\n`);

  const answer = (await promptForLine(io, formatQuestion(question, name), signal))?.trim() ?? '';
  return question.level === 2 ? answer === name : /^y(es)?$/i.test(answer);
}

export function formatQuestion({ level, text }: ActionConsequence, cluster: string): string {
  const request = level === 2 ? `Type ${cluster} to confirm:` : 'Continue? y/N';
  return `${cluster === '' ? '' : `${cluster}: `}${text}. ${request} `;
}

export interface ConsentOptions {
  /** The cluster's name. The default is what the line selects. Empty without a cluster. */
  readonly name?: string;
  readonly signal?: AbortSignal;
  /** How to give consent without a terminal. */
  readonly next?: string;
}

/**
 * Gets consent to a loss that a command foresees: from `--yes`, or else from the user at the
 * terminal. Throws a UsageError if there is neither.
 */
export async function askConsent(
  { io, globals }: Pick<CliCommandInvocation, 'io' | 'globals'>,
  question: ActionConsequence,
  {
    name = globals.remote?.name ?? (globals.urls.join(',') || globals.cluster),
    signal,
    next = 'add --yes to confirm',
  }: ConsentOptions = {},
): Promise<boolean> {
  if (globals.yes) return true;
  if (canPromptUser(io)) {
    io.err.write(formatLines({ lines: question.changes ?? [], showsChanges: true }, globals.color));
    return confirm(io, question, name, signal);
  }
  throw new UsageError(question.text, { details: question.details ?? [], next });
}

/** Rejects unless the user consents, or `question` is null. */
export async function requireUserConsent(
  invocation: Pick<CliCommandInvocation, 'io' | 'globals'>,
  question: ActionConsequence | null,
  options?: ConsentOptions,
): Promise<void> {
  if (question === null) return;
  await requireConsent(() => askConsent(invocation, question, options), question);
}

/** Asks for consent to the loss of a cluster's data. At a terminal, the user types its name. */
export async function confirmLoss(
  invocation: CliCommandInvocation,
  text: string,
  name: string,
): Promise<boolean> {
  const isConfirmed = await askConsent(invocation, { level: 2, text }, { name });
  if (!isConfirmed) invocation.io.err.write('nothing was changed\n');
  return isConfirmed;
}
