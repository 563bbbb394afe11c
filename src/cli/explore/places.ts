/**
 * The place of a command's request: its method, and the part of its first key that is likely to be
 * the same in every run.
 */
import type { ClientRequest } from '../../protocol/calls/hold-methods.ts';

/** A part of a key that looks like a number or a random id. `v1` and `k8s` do not. */
const VARYING = /^\d|\d.*\d|[-_.:]\d|[A-Z].*[a-z].*[A-Z].*[A-Z]|\d.{5}|.{4}\d/;

/** For example `txn:locks/`. It has no character that would end a word of a replay line. */
export function placeOf({
  deletes,
  keys: [key = ''],
  method,
}: Pick<ClientRequest, 'deletes' | 'keys' | 'method'>): string {
  const prefix = prefixOf(key.toWellFormed()).replace(/[\s,#%\p{C}]/gu, encodeURIComponent);
  // Libraries take and release a lock with two transactions on the same key.
  return `${method}${deletes ? '-delete' : ''}${prefix && `:${prefix}`}`;
}

function prefixOf(key: string): string {
  const parts = key.match(/\/*[^/]+\/*/g) ?? [];
  const named = parts.length > 1 && !key.endsWith('/') ? parts.slice(0, -1) : parts;
  const varying = named.findIndex((part) => VARYING.test(part.replaceAll('/', '')));
  if (varying === 0) return /^\/*[a-z]{3,}[-_.:]/.exec(key)?.[0] ?? '';
  return named.slice(0, varying < 0 ? undefined : varying).join('');
}
