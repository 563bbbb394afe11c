/**
 * Advises how to restore the keys that a revert has left alone because they were written or deleted
 * since.
 */

import { isCompacted } from '../../../base/errors.ts';
import { formatWithCommas } from '../../../base/text/wording.ts';
import type { CallOptions, KvClient } from '../../../client/kv-client.ts';
import { singleKeyRange } from '../../../protocol/keys/key-order.ts';
import type { AdviceTarget } from '../../advised-command.ts';
import type { CommandContext } from '../../command.ts';
import { formatRevert, typablePrefixOf, UNTYPABLE } from './advice.ts';
import { inquiryOptions } from './batch.ts';
import type { Run } from './executor.ts';
import { sumOf } from './plan.ts';
import type { Revert } from './revert-plan.ts';

/** A longer line is hard to check and to copy. */
const MAX_NAMED_KEYS = 50;
const MAX_NAMED_CHARACTERS = 3_000;

export interface OverwriteAdvice {
  readonly text: string;
  /** The command at the end of the text, if there is one. */
  readonly line?: string;
}

/** Null if the revert has left no such key, or has not ended. */
export async function adviseOverwrite(
  context: AdviceTarget & Pick<CommandContext, 'driver'>,
  revert: Revert,
  { kept, stop, plan }: Run,
  options: CallOptions,
): Promise<OverwriteAdvice | null> {
  const keys = kept
    .filter(({ reason }) => reason === 'written' || reason === 'deleted')
    .map(({ key }) => key);

  const [first] = keys;
  if (first === undefined || stop !== null) return null;

  const to = targetRevisionOf(revert);
  const subject =
    keys.length === 1
      ? 'the key that was changed since'
      : `the ${formatWithCommas(keys.length)} keys that were changed since`;

  let until: number;
  try {
    until = await readPresentRevision(context.driver.kv, first, to, inquiryOptions(options));
  } catch (error) {
    return isCompacted(error)
      ? { text: `Revision ${to} is compacted, so ${subject} cannot be restored.` }
      : null;
  }

  const flags = { to, until, 'no-lease': plan.dropsLeases };
  if (canName(context, keys)) {
    const line = formatRevert(
      context,
      keys.map((name) => ({ name, isPrefix: false })),
      flags,
    );
    return { line, text: `To restore ${subject}, which overwrites those later writes: ${line}` };
  }

  const scope =
    'scope' in revert ? revert.scope : [{ name: typablePrefixOf(keys), isPrefix: true }];
  const line = formatRevert(context, scope, { ...flags, 'dry-run': true });
  return {
    line,
    text: `One line cannot name ${subject}. A wider revert overwrites all later writes, also those of other programs, so check it first: ${line}`,
  };
}

function targetRevisionOf(revert: Revert): number {
  if ('to' in revert) return revert.to;
  const { writes, deletedRanges, unsettled } = revert.entry;
  const beforeUnsettled = unsettled?.after ?? Number.POSITIVE_INFINITY;
  return [...writes, ...deletedRanges].reduce(
    (oldest, { revision }) => Math.min(oldest, revision - 1),
    beforeUnsettled,
  );
}

/** Rejects with COMPACTED if the history does not reach back to `to`. */
async function readPresentRevision(
  kv: KvClient,
  key: string,
  to: number,
  options: CallOptions,
): Promise<number> {
  const query = { ...singleKeyRange(key), countOnly: true };
  if (to > 0) await kv.range(query, { ...options, revision: to });
  return (await kv.range(query, options)).revision;
}

function canName({ surface }: AdviceTarget, keys: readonly string[]): boolean {
  if (surface === 'argv' && keys.some((key) => UNTYPABLE.test(key))) return false;
  return (
    keys.length <= MAX_NAMED_KEYS && sumOf(keys, ({ length }) => length) <= MAX_NAMED_CHARACTERS
  );
}
