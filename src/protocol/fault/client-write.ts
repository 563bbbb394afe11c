/**
 * A client's write as faults see it. Both ports describe their writes in this form, so that one
 * rule selects either.
 */
import { quoteWordIfNeeded } from '../../base/text/quote.ts';

export const WRITE_METHODS = [
  'put',
  'delete',
  'cas',
  'txn',
  'compact',
  'lease-grant',
  'lease-revoke',
  'lock',
  'unlock',
  'campaign',
  'proclaim',
  'resign',
] as const;
export type WriteMethod = (typeof WRITE_METHODS)[number];

export interface ClientWrite {
  readonly method: WriteMethod;
  /** The keys that it may change. A range counts by its first key. */
  readonly keys: readonly string[];
}

const MAX_NAMED_KEYS = 3;
const MAX_NAMED_KEY_LENGTH = 64;

/** For example `txn orders/7, stock/3 by billing`. */
export function describeWrite(
  client: string,
  { method, keys }: Pick<ClientWrite, 'keys'> & { readonly method: string },
): string {
  const distinct = [...new Set(keys)];
  const named = distinct
    .slice(0, MAX_NAMED_KEYS)
    .map((key) =>
      quoteWordIfNeeded(
        key.length > MAX_NAMED_KEY_LENGTH ? `${key.slice(0, MAX_NAMED_KEY_LENGTH)}…` : key,
      ),
    );
  const more = distinct.length > named.length ? ` and ${distinct.length - named.length} more` : '';
  return `${[method, named.join(', ')].join(' ').trim()}${more} by ${client}`;
}
