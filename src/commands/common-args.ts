/** Flags and arguments that several commands share. */

import { UsageError } from '../base/usage-error.ts';
import type { CallOptions, ReadOptions } from '../client/kv-client.ts';
import type { CommandArgs, CommandContext, CommandResult } from './command.ts';
import { type Flag, type FlagValues, flag } from './flag.ts';
import type { NodeSelectionContext } from './node-set.ts';
import {
  findRevisionAt,
  formatDatedRevision,
  isTime,
  noteTime,
  orTime,
  type Past,
} from './past-flag.ts';

export const CALL_FLAGS = { deadline: flag.duration('time limit (default 5s)') };
const CONSISTENCY = flag
  .choice(
    'linearizable checks with a majority; lease skips this while the leader holds a lease; stale reads one node',
    ['linearizable', 'lease', 'stale'],
  )
  .default('linearizable');
const ETCDCTL_CONSISTENCY = new Map([
  ['l', 'linearizable'],
  ['s', 'stale'],
]);
export const CONSISTENCY_FLAG: typeof CONSISTENCY = {
  ...CONSISTENCY,
  parse: (text, ...rest) => CONSISTENCY.parse(ETCDCTL_CONSISTENCY.get(text) ?? text, ...rest),
};

/** A revision to read at or to start from. As in etcdctl, 0 is the same as no flag. */
export function revisionFlag(summary: string): Flag<number | null> {
  const number = flag.integer(summary);
  return { ...number, parse: (...given) => number.parse(...given) || null };
}

export const READ_FLAGS = {
  rev: orTime(revisionFlag('read at this revision or time, such as 10m or 14:05; 0 is the newest')),
  consistency: CONSISTENCY_FLAG,
  readFrom: flag.choice(
    'the node that answers: the leader (default), or any node, which asks the leader only for the read index',
    ['leader', 'any'],
  ),
  ...CALL_FLAGS,
};
export const FAULT_FLAGS = { for: flag.duration('heal automatically after this time') };

export function getRequiredArgument(args: CommandArgs, name: string): string {
  const value = args.values.get(name);
  if (value === undefined) throw new UsageError(`${name.toUpperCase()} is missing`);
  return value;
}

interface ReadArgs {
  readonly flags: Partial<Omit<FlagValues<typeof READ_FLAGS>, 'rev'>> & {
    readonly rev?: number | null;
  };
}

export function callOptions(
  { signal }: CommandContext,
  { flags: { deadline } }: { readonly flags: Partial<FlagValues<typeof CALL_FLAGS>> },
): CallOptions {
  return deadline == null ? { signal } : { signal, deadlineMs: deadline };
}

export function readOptions(context: CommandContext, args: ReadArgs): ReadOptions {
  const { consistency = 'linearizable', rev, readFrom } = args.flags;
  return {
    ...callOptions(context, args),
    consistency,
    ...(rev != null && { revision: rev }),
    ...(readFrom != null && { readFrom }),
  };
}

type TypedArgs = CommandArgs & {
  readonly flags: Omit<ReadArgs['flags'], 'rev'> & { readonly rev: Past | null };
};

/** The arguments of a command, once a time in `--rev` has become a revision. */
export type AtRevision<Args extends TypedArgs> = Omit<Args, 'flags'> & {
  readonly flags: Omit<Args['flags'], 'rev'> & { readonly rev: number | null };
};

/** Runs a command whose `--rev` may be a time. */
export async function runAtRevision<Args extends TypedArgs>(
  context: CommandContext,
  args: Args,
  run: (context: CommandContext, args: AtRevision<Args>) => Promise<CommandResult>,
): Promise<CommandResult> {
  const typed: Args['flags'] = args.flags;
  const runAt = (rev: number | null): Promise<CommandResult> =>
    run(context, { ...args, flags: { ...typed, rev } });
  const { rev, ...flags }: TypedArgs['flags'] = args.flags;
  if (!isTime(rev)) return runAt(rev);

  const dated = await findRevisionAt(context, rev, readOptions(context, { flags }));
  const note = `${rev.label} ${rev.text} is ${formatDatedRevision(dated)}`;
  return noteTime(await runAt(dated.revision), note, dated);
}

/**
 * How many rows a listing may have. Only a person gets a default limit, since a program would take
 * the first rows for all of them.
 */
export function rowLimit(
  { isInteractive }: CommandContext,
  typed: number | null,
  rowsForPerson: number,
): number {
  const limit = typed ?? (isInteractive === true ? rowsForPerson : 0);
  return limit === 0 ? Number.POSITIVE_INFINITY : limit;
}

export const limitFlag = (rowsForPerson: number, lead = ''): Flag<number | null> =>
  flag.integer(
    `${lead}at most this many; 0 means all (default: ${rowsForPerson} at a terminal, otherwise all)`,
    0,
    1e9,
  );

export function nodeScope({ driver, marked, cursor }: CommandContext): NodeSelectionContext {
  return { status: driver.status(), marked, cursor, random: Math.random };
}

export const faultScope = (context: CommandContext): NodeSelectionContext => ({
  ...nodeScope(context),
  isForFault: true,
});
