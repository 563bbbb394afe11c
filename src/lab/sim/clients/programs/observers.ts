/**
 * A watch and a mirror that run for as long as their client, and are compared with the reference
 * model at each change.
 */
import { assert } from '../../../../base/assert.ts';
import { RpcError } from '../../../../base/errors.ts';
import type { ClusterClient } from '../../../../client/cluster-client.ts';
import type { Mirror } from '../../../../client/recipes/mirror.ts';
import type { StoreModel } from '../store-model.ts';

const FOR_EVER = { deadlineMs: Number.POSITIVE_INFINITY };

/**
 * Resolves when the client is closed. After a compaction, it watches again from the newest
 * revision.
 */
export async function checkWatch(kv: ClusterClient, model: StoreModel, key: string): Promise<void> {
  for (;;) {
    let last = model.revision as number;
    try {
      for await (const event of kv.watch({ key, fromRevision: last + 1 }, FOR_EVER)) {
        const next = model.versionsOf(key).findLast(({ since }) => since > last);
        const isNext = next?.since === event.revision && next.kv?.value === event.kv?.value;
        assert(isNext, 'a watch delivers each change once and in order', () => ({ event, next }));
        last = event.revision;
      }
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      if (error.kind !== 'COMPACTED') return;
    }
  }
}

/** Resolves with null if the client is closed first. `fail` gets the errors of the check. */
export function openCheckedMirror(
  kv: ClusterClient,
  model: StoreModel,
  prefix: string,
  fail: (error: unknown) => void,
): Promise<Mirror | null> {
  const onChange = (_changes: unknown, mirror: Mirror): void => {
    try {
      assert(
        showsState(mirror, model, prefix, mirror.revision),
        'a mirror shows a state that the store had',
        () => [...mirror],
      );
    } catch (error) {
      fail(error);
    }
  };

  return kv
    .mirror(prefix, { ...FOR_EVER, onChange })
    .catch((error: unknown) => (error instanceof RpcError ? null : Promise.reject(error)));
}

export function showsState(
  mirror: Mirror,
  model: StoreModel,
  prefix: string,
  revision: number,
): boolean {
  const expected = model.allAt(revision).filter(({ key }) => key.startsWith(prefix));
  return (
    expected.length === mirror.size &&
    expected.every(({ key, modRevision }) => mirror.get(key)?.modRevision === modRevision)
  );
}
