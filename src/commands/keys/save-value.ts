/** Saves an edited value, only if the key is still as the user saw it. */

import type { KvClient } from '../../client/kv-client.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import { commandResultFromError } from '../failure.ts';

export type SaveOutcome =
  | { readonly type: 'saved'; readonly revision: number }
  | { readonly type: 'conflict'; readonly current: KeyValue | null }
  | { readonly type: 'failed'; readonly problem: string };

/**
 * Writes `value` if the key is still at the revision of `base`, and keeps its lease. Never rejects.
 */
export async function saveValue(
  kv: KvClient,
  key: string,
  base: KeyValue | null,
  value: string,
): Promise<SaveOutcome> {
  try {
    if (!kv.hasTransactions) return await swapValue(kv, key, base, value);
    const { succeeded, revision, results } = await kv.transaction({
      compare: [{ key, modRevision: base?.modRevision ?? 0 }],
      success: [{ put: key, value, ...(base?.lease !== undefined && { lease: base.lease }) }],
      failure: [{ get: key }],
    });
    return succeeded
      ? { type: 'saved', revision }
      : { type: 'conflict', current: results[0]?.kv ?? null };
  } catch (error) {
    return toFailure(error);
  }
}

/** A store without transactions has no leases, and compares values. */
async function swapValue(
  kv: KvClient,
  key: string,
  base: KeyValue | null,
  value: string,
): Promise<SaveOutcome> {
  const { swapped, revision } = await kv.cas(key, base?.value ?? null, value);
  return swapped
    ? { type: 'saved', revision }
    : { type: 'conflict', current: (await kv.get(key)).kv };
}

function toFailure(error: unknown): SaveOutcome {
  return {
    type: 'failed',
    problem: commandResultFromError(error, true).lines[0] ?? 'The value was not saved.',
  };
}

export function describeConflict(current: KeyValue | null): string {
  return current === null
    ? 'Not saved: the key was deleted while you edited it.'
    : `Not saved: the key was changed at rev ${current.modRevision} while you edited it.`;
}
