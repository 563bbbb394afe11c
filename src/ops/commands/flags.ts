/** Reads typed values of a command's flags. An invalid value throws a UsageError. */

import { parseDuration } from '../../base/text/duration.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { CallOptions, LeaderOrAnyNodeReadRouting, ReadConsistency, ReadOptions } from '../../client/kv-client.ts';
import type { CommandContext, CommandFlagSpec, ParsedCommandArguments } from './command.ts';
import type { NodeSelectionContext } from './node-set.ts';

export const DEADLINE_FLAG: CommandFlagSpec = {
  name: 'deadline',
  value: 'duration',
  summary: 'time limit (default 5s)',
};
export const CONSISTENCY_FLAG: CommandFlagSpec = {
  name: 'consistency',
  value: 'choice',
  summary: 'linearizable (default) checks with a majority; lease skips this while the leader holds a lease; stale reads one node',
  choices: ['linearizable', 'lease', 'stale'],
};
export const READ_FROM_FLAG: CommandFlagSpec = {
  name: 'read-from',
  value: 'choice',
  summary: 'the node that answers: the leader (default), or any node, which asks the leader only for the read index',
  choices: ['leader', 'any'],
};
export const REVISION_FLAG: CommandFlagSpec = { name: 'rev', value: 'number', summary: 'as it was at this revision' };
export const FAULT_DURATION_FLAG: CommandFlagSpec = {
  name: 'for',
  value: 'duration',
  summary: 'heal automatically after this time',
};

export function getRequiredArgument(args: ParsedCommandArguments, name: string): string {
  const value = args.values.get(name);
  if (value === undefined) throw new UsageError(`${name.toUpperCase()} is missing`);
  return value;
}

export function getTextFlag(args: ParsedCommandArguments, name: string): string | null {
  const value = args.flags.get(name);
  return typeof value === 'string' ? value : null;
}

export function getDurationFlagMs(args: ParsedCommandArguments, name: string): number | null {
  const text = getTextFlag(args, name);
  return text === null ? null : parseDuration(text);
}

/** Reads a flag's value as a whole number in [least, most]; null without the flag. Throws a UsageError for any other text. */
export function getIntegerFlag(args: ParsedCommandArguments, name: string, least: number, most: number): number | null {
  const text = getTextFlag(args, name);
  return text === null ? null : parseIntegerInRange(text, `--${name}`, least, most);
}

export function parseIntegerInRange(text: string, name: string, least: number, most: number): number {
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= least && value <= most) return value;
  throw new UsageError(`${name} cannot be "${text}"`, { next: `write a whole number from ${least} to ${most}` });
}

/**
 * Reads a flag's value as a probability, such as `0.3` or `30%`; null without the flag. Throws a UsageError for any other text.
 */
export function getProbabilityFlag(args: ParsedCommandArguments, name: string): number | null {
  const text = getTextFlag(args, name);
  if (text === null) return null;
  const value = /^\d+(\.\d+)?%$/.test(text) ? Number(text.slice(0, -1)) / 100 : /^\d*\.?\d+$/.test(text) ? Number(text) : -1;
  if (value >= 0 && value <= 1) return value;
  throw new UsageError(`--${name} cannot be "${text}"`, { next: 'write a probability: 0.3 or 30%' });
}

export function callOptionsFromFlags(context: CommandContext, args: ParsedCommandArguments): CallOptions {
  const deadlineMs = getDurationFlagMs(args, 'deadline');
  return deadlineMs === null ? { signal: context.signal } : { signal: context.signal, deadlineMs };
}

export function kvReadOptionsFromFlags(context: CommandContext, args: ParsedCommandArguments): ReadOptions {
  const consistency = (getTextFlag(args, 'consistency') ?? 'linearizable') as ReadConsistency;
  const revision = args.flags.has('rev') ? getIntegerFlag(args, 'rev', 0, Number.MAX_SAFE_INTEGER) : null;
  const readFrom = getTextFlag(args, 'read-from') as LeaderOrAnyNodeReadRouting | null;
  return {
    ...callOptionsFromFlags(context, args),
    consistency,
    ...(revision === null ? {} : { revision }),
    ...(readFrom === null ? {} : { readFrom }),
  };
}

export function nodeSelectionContextFromCommand(context: CommandContext): NodeSelectionContext {
  return { status: context.driver.status(), marked: context.marked, cursor: context.cursor, random: Math.random };
}
