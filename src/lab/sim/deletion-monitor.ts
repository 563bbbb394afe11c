/**
 * Checks that a node still knows where keys were deleted in the revisions that it has dropped.
 * Quiet watches rely on that.
 */
import { assert } from '../../base/assert.ts';
import type { NodeId } from '../../base/brand.ts';
import { singleKeyRange } from '../../protocol/keys/key-order.ts';
import type { ReadonlyRevisionHistory } from '../../store/kv/history.ts';

export class DeletionMonitor {
  readonly #keysByRevision = new Map<number, readonly string[]>();
  readonly #checkedUpTo = new Map<NodeId, number>();
  #newest = 0;

  /** Called after each entry with the history of a machine that applies the committed log. */
  committed(history: ReadonlyRevisionHistory): void {
    while (this.#newest < history.newest) {
      this.#newest += 1;
      const keys = history
        .changesOf(this.#newest)
        .flatMap((change) => (change.type === 'put' ? [] : change.key));
      if (keys.length > 0) this.#keysByRevision.set(this.#newest, keys);
    }
  }

  check(id: NodeId, { compactedBelow, deletedRanges }: ReadonlyRevisionHistory): void {
    for (let at = (this.#checkedUpTo.get(id) ?? 0) + 1; at <= compactedBelow; at += 1) {
      for (const key of this.#keysByRevision.get(at) ?? []) {
        const isKnown = deletedRanges.mayHaveDeletion(singleKeyRange(key), at);
        assert(isKnown, 'a watch can learn of the deletions in dropped revisions', () => ({
          id,
          key,
          at,
        }));
      }
    }
    this.#checkedUpTo.set(id, compactedBelow);
  }
}
