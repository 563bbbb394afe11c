/**
 * A client cancels a write by deleting an unused key under the write's sequence number. Nodes of
 * every release accept a delete, also when the store is full.
 */
const PREFIX = 'cancelled-write/';
const KEY = new RegExp(`^${PREFIX}[0-9a-z]*$`);

/** `digits` must be random, so that no key has this name. */
export const cancellationKeyOf = (digits: string): string => PREFIX + digits;

export function isCancellation(
  method: string,
  { key = '', session }: { readonly key?: string; readonly session?: unknown },
): boolean {
  return method === 'kv.delete' && session !== undefined && KEY.test(key);
}
