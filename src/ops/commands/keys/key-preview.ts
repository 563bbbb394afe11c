/** Describes what `put` and `del` would do to a key, from its current value. */

import { errorMessageOf } from '../../../base/cluster-error.ts';
import { quoteConsoleShellWord } from '../../../base/text/quote.ts';
import { formatStoredValue } from '../../../base/text/stored-value.ts';
import { formatCountWithNoun } from '../../../base/text/wording.ts';
import type { CallOptions } from '../../../client/kv-client.ts';
import type { KeyRange } from '../../../client/transaction.ts';
import type { CommandArgs, CommandContext } from '../command.ts';
import { type CALL_FLAGS, callOptions } from '../common-args.ts';

/** Maximum length of a value in a preview, in UTF-16 units. A longer value is cut. */
const MAX_VALUE_UNITS = 64;

function shorten(value: string): string {
  const text = formatStoredValue(value);
  return text.length <= MAX_VALUE_UNITS ? text : `${text.slice(0, MAX_VALUE_UNITS).toWellFormed()}...`;
}

/** Returns the preview of a put, or of a delete if the arguments have no value. Null if no single existing or new key changes. */
export async function previewKeyChange(context: CommandContext, args: CommandArgs<typeof CALL_FLAGS>): Promise<string | null> {
  const [key, value] = [args.values.get('key'), args.values.get('value')];
  if (key === undefined) return null;
  const name = quoteConsoleShellWord(key);
  const describe = (current: string): string =>
    value === undefined ? `deletes ${name}, ${current}` : `sets ${name}, ${current}, to ${shorten(value)}`;
  try {
    const { kv } = await context.driver.kv.get(key, callOptions(context, args));
    if (kv !== null) return describe(`which holds ${shorten(kv.value)} since rev ${kv.modRevision}`);
    return value === undefined ? null : `creates ${name} with ${shorten(value)}`;
  } catch (error) {
    // A user may have the right to write a key without the right to read it.
    return describe(`whose value cannot be read (${errorMessageOf(error)})`);
  }
}

export async function previewRangeDelete({ driver }: CommandContext, range: KeyRange, options: CallOptions): Promise<string> {
  const { count, kvs } = await driver.kv.range({ ...range, keysOnly: true, limit: 3 }, options);
  return `deletes ${describeKeys(
    count,
    kvs.map(({ key }) => key),
  )}`;
}

/** `120 keys ("a", "b", "c", ...)` */
export function describeKeys(count: number, keys: readonly string[]): string {
  const names = [...keys.slice(0, 3).map(shorten), ...(count > 3 ? ['...'] : [])];
  return `${formatCountWithNoun(count, 'key')}${count === 0 ? '' : ` (${names.join(', ')})`}`;
}
