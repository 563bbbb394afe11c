/**
 * Checks the writes of one client against the reference model, when nothing more can be committed.
 */
import { assert } from '../../../../base/assert.ts';
import type { SessionRequestId } from '../../../../protocol/calls/session-numbers.ts';
import type { SimOperationResult } from '../history.ts';
import type { StoreModel } from '../store-model.ts';
import { type BurstWrite, mustKeepOrder } from './burst-writes.ts';

export interface CalledWrite extends BurstWrite {
  /** The identity of each attempt. */
  readonly requests: SessionRequestId[];
  result: SimOperationResult;
}

/** `writes` are in the order of their calls. */
export function checkOrder(
  writes: readonly CalledWrite[],
  model: Pick<StoreModel, 'revisionOf'>,
): void {
  const applied: { readonly write: CalledWrite; readonly position: number }[] = [];
  for (const write of writes) {
    const position = positionOf(write, model);
    if (position === null) continue;
    const overtaken = applied.find(
      (earlier) => earlier.position > position && mustKeepOrder(earlier.write, write),
    );
    assert(
      overtaken === undefined,
      "a client's writes to one key take effect in the order of its calls",
      () => ({
        earlier: [overtaken?.write.action, overtaken?.position],
        later: [write.action, position],
      }),
    );
    applied.push({ write, position });
  }
}

/**
 * The revision of the write. One that has succeeded without a change lies between two revisions.
 * Null if it left no trace.
 */
function positionOf(
  { action, requests, result }: CalledWrite,
  model: Pick<StoreModel, 'revisionOf'>,
): number | null {
  const [effect = null, ...repeated] = new Set(
    requests.flatMap((request) => model.revisionOf(request) ?? []),
  );

  const facts = (): object => ({ action, result, effect, repeated });
  assert(repeated.length === 0, 'a write takes effect at most once', facts);
  assert(
    result.outcome !== 'failed' || effect === null,
    'what was definitely refused never happens',
    facts,
  );

  if (result.outcome !== 'ok') return effect;
  assert(
    effect === (reportsChange(result) ? result.revision : null),
    'an acknowledged write took effect where it says',
    facts,
  );

  return effect ?? (result.revision ?? 0) + 0.5;
}

function reportsChange(result: SimOperationResult & { readonly outcome: 'ok' }): boolean {
  if (result.type === 'transaction') {
    return result.results.some((step) => step.type !== 'delete' || step.deleted > 0);
  }
  return result.type !== 'delete' || result.deleted;
}
