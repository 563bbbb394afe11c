/**
 * The flags that name the past by a revision or by a time. A command first turns a time into a
 * revision, and then runs as if that had been typed. Its answer names that revision.
 */
import { RpcError } from '../base/errors.ts';
import { formatWithOffset, type PastTime, parsePastTime } from '../base/text/past-time.ts';
import { UsageError } from '../base/usage-error.ts';
import type { ReadOptions } from '../client/kv-client.ts';
import type { RpcMethodParams, RpcMethodResult } from '../protocol/calls/methods.ts';
import type { CommandContext, CommandResult } from './command.ts';
import type { Flag } from './flag.ts';

/** The clocks of healthy machines differ by less than this. */
const MAX_SKEW_MS = 5_000;

export interface TypedTime {
  /** The flag, such as `--rev`. */
  readonly label: string;
  readonly text: string;
  readonly at: PastTime;
}

/** A bare number is a revision. */
export type Past = number | TypedTime;

type Lookup = RpcMethodResult<'kv.revisionAt'>;
export type DatedRevision = NonNullable<Lookup['last']>;

/** Lets a flag for a revision take a time too. */
export function orTime(revision: Flag<number | null>): Flag<Past | null> {
  const { range: _, ...syntax } = revision;
  return {
    ...syntax,
    placeholder: 'rev-or-time',
    parse: (text, label) => {
      if (/^\d+$/.test(text)) return revision.parse(text, label, null);
      const at = parsePastTime(text);
      if (at !== null) return { label, text, at };
      throw new UsageError(`${label} cannot be "${text}"`, {
        next: 'write a revision, a duration ago such as 10m, a time of today such as 14:05, or a date with a time such as 2027-01-09T14:05',
      });
    },
  };
}

export const isTime = (past: Past | null): past is TypedTime =>
  past !== null && typeof past !== 'number';

/** The revisions on both sides of a time. With `isBefore`, a change at that very time comes after. */
export async function lookUpTime(
  context: CommandContext,
  { label, text, at }: TypedTime,
  options: ReadOptions,
  isBefore = false,
): Promise<Lookup> {
  const { wall = Date.now() } = context;
  const time = at(wall);
  if (time > wall) {
    throw new UsageError(`${label} ${text} is in the future: it is now ${formatWithOffset(wall)}`, {
      next: 'write a duration ago such as 10m, or add the date or the zone',
    });
  }

  const { consistency = 'linearizable' } = options;
  const params = { time: Math.max(0, Math.floor(time) - Number(isBefore)), consistency };
  const found = await askNode(context, params, label, options);

  // Such a change, and all after it, may have been made before the time that was typed.
  if (found.next !== null && found.next.time > (context.wall ?? Date.now()) + MAX_SKEW_MS) {
    throw new UsageError(
      `${label} cannot take this time, because a clock is wrong: ${formatDatedRevision(found.next)}, is dated in the future`,
      { next: 'give a revision; history shows the revision of each change' },
    );
  }
  return found;
}

async function askNode(
  { driver }: CommandContext,
  params: Omit<RpcMethodParams<'kv.revisionAt'>, 'forward'>,
  label: string,
  options: ReadOptions,
): Promise<Lookup> {
  try {
    return await driver.kv.call('kv.revisionAt', params, options);
  } catch (error) {
    if (!(error instanceof RpcError) || error.kind !== 'METHOD_NOT_FOUND') throw error;
    throw new UsageError(
      `${label} cannot take a time here, because this node's release is too old`,
      {
        next: 'upgrade the nodes, or give a revision; history shows the revision and the time of each change',
      },
    );
  }
}

/** The newest revision at a time. Throws a UsageError if the history does not reach back to it. */
export async function findRevisionAt(
  context: CommandContext,
  typed: TypedTime,
  options: ReadOptions,
): Promise<DatedRevision> {
  const { last, next, compactedBelow } = await lookUpTime(context, typed, options);
  if (last !== null) return last;

  const { label, text } = typed;
  const start =
    next === null ? 'which has no changes' : `which begins with ${formatDatedRevision(next)}`;
  const oldest = compactedBelow || next?.revision;
  throw new UsageError(`${label} ${text} is before the kept history, ${start}`, {
    next:
      oldest === undefined
        ? `leave out ${label}`
        : `for the oldest state that is kept, write ${label} ${oldest}`,
  });
}

export const formatDatedRevision = ({ revision, time }: DatedRevision): string =>
  `rev ${revision}, written at ${formatWithOffset(time)}`;

export const datedRevisionToJson = ({ revision, time }: DatedRevision): object => ({
  revision,
  time: formatWithOffset(time),
});

/** Says what a time stands for: below the answer, on standard error beside a pipe, and in JSON. */
export function noteTime(
  result: CommandResult,
  note: string,
  dated: DatedRevision | null,
): CommandResult {
  const { json, notice, trailer } = result;
  return {
    ...result,
    ...(json instanceof Object && { json: { ...json, asOf: dated && datedRevisionToJson(dated) } }),
    trailer: trailer === undefined ? note : `${note}  ${trailer}`,
    notice: notice === undefined ? note : `${note}; ${notice}`,
  };
}
