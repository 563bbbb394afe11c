/** Describes what `put` and `del` would do to a key, from its current value. */

import { errorMessageOf } from '../../base/cluster-error.ts';
import { quoteConsoleShellWord } from '../../base/text/quote.ts';
import { formatStoredValue } from '../../base/text/stored-value.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import type { CallOptions } from '../../client/kv-client.ts';
import type { KeyRange } from '../../client/transaction.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import type { CommandArgs, CommandContext } from '../command.ts';
import { type CALL_FLAGS, callOptions } from '../common-args.ts';
import { commonPrefixOf, warnOfLoss } from './change/advice.ts';
import { countKeys, type Plan, planRangeDelete } from './change/plan.ts';
import type { KeySelection } from './change/selection.ts';
import { describeLeases } from './change/wording.ts';
import { requireTransactionalStore } from './transactional-store.ts';

/** Maximum length of a value in a preview, in UTF-16 units. A longer value is cut. */
const MAX_VALUE_UNITS = 64;

export function shorten(value: string): string {
  const text = formatStoredValue(value);
  return text.length <= MAX_VALUE_UNITS
    ? text
    : `${text.slice(0, MAX_VALUE_UNITS).toWellFormed()}...`;
}

/**
 * Returns the preview of a put, or of a delete if the arguments have no value. Null if no single
 * existing or new key changes.
 */
export async function previewKeyChange(
  context: CommandContext,
  args: CommandArgs<typeof CALL_FLAGS>,
): Promise<string | null> {
  const key = args.values.get('key');
  const value = args.values.get('value');
  if (key === undefined) return null;

  const name = quoteConsoleShellWord(key);
  const describe = (current: string): string =>
    value === undefined
      ? `deletes ${name}, ${current}`
      : `sets ${name}, ${current}, to ${shorten(value)}`;

  try {
    const { kv } = await context.driver.kv.get(key, callOptions(context, args));
    if (kv !== null) {
      return describe(`which holds ${shorten(kv.value)} since rev ${kv.modRevision}`);
    }
    return value === undefined ? null : `creates ${name} with ${shorten(value)}`;
  } catch (error) {
    // A user may have the right to write a key without the right to read it.
    return describe(`whose value cannot be read (${errorMessageOf(error)})`);
  }
}

export const describeVersion = ({ value, modRevision }: KeyValue): string =>
  `${shorten(value)}, as written at rev ${modRevision}`;

/** A prefix that all keys of the range have. */
export const selectionAround = ({ prefix, start = '', end }: KeyRange): KeySelection => ({
  name: prefix ?? commonPrefixOf([start, end ?? '']),
  isPrefix: true,
});

export async function previewRangeDelete(
  context: CommandContext,
  ranges: readonly KeyRange[],
  inBatches: boolean,
  options: CallOptions,
): Promise<{
  readonly plan: Plan;
  readonly text: string;
  readonly details: readonly string[];
  readonly isRevertible: boolean;
}> {
  const kv = requireTransactionalStore(context);
  const texts: string[] = [];
  let plan: Plan = { verb: 'delete', changes: [], revision: 0 };
  for (const range of ranges) {
    const { changes, revision } = await planRangeDelete(
      kv,
      range,
      { inBatches, reads: 'values' },
      options,
    );
    const names = (await kv.range({ ...range, keysOnly: true, limit: 3 }, options)).kvs.map(
      ({ key }) => key,
    );
    texts.push(`deletes ${describeKeys(countKeys(changes), names)}`);
    plan = { ...plan, changes: [...plan.changes, ...changes], revision };
  }

  const loss = await warnOfLoss(context, plan.changes, ranges.map(selectionAround));
  return {
    plan,
    text: texts.join(', '),
    details: [...describeLeases(plan, plan.changes), ...loss],
    isRevertible: loss.length === 0,
  };
}

/** `120 keys ("a", "b", "c", ...)` */
export function describeKeys(count: number, keys: readonly string[]): string {
  const names = [...keys.slice(0, 3).map(shorten), ...(count > 3 ? ['...'] : [])];
  return `${formatCountWithNoun(count, 'key')}${count === 0 ? '' : ` (${names.join(', ')})`}`;
}
