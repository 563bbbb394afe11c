/**
 * Reads a range of keys at one revision for as long as it takes. Like a snapshot, a view does not depend on the history: the store
 * keeps the one version of each key that the view sees, however often the key is written.
 */
import type { Revision } from '../../base/brand.ts';
import type { KeyValue } from './commands.ts';
import type { ReadonlyRevisionHistory } from './history.ts';
import { compareKeys, smallestKeyAfter } from './key-order.ts';
import { DEFAULT_RANGE_LIMITS, isInRange, type KeyRangeBounds, type RangeLimits, responseBytes } from './range.ts';
import { PausedKeyScan, type RevisionPin, type VersionedKeyStore } from './versions.ts';

export interface ViewPage {
  /** May be empty before the end, where many keys are newer than the view. */
  readonly kvs: readonly KeyValue[];
  /** Where the next page starts; null after the last one. */
  readonly next: string | null;
}

export class RevisionView implements Disposable {
  readonly revision: Revision;
  readonly #versions: VersionedKeyStore;
  readonly #range: KeyRangeBounds;
  readonly #pin: RevisionPin;
  /** The versions that were replaced between `revision` and the pin, in key order. */
  readonly #replaced: readonly KeyValue[];

  constructor(versions: VersionedKeyStore, history: ReadonlyRevisionHistory, range: KeyRangeBounds, at: Revision) {
    this.revision = at;
    this.#versions = versions;
    this.#range = range;
    const changed = new Set<string>();
    for (let later = at + 1; later <= history.newest; later += 1) {
      for (const key of history.keysOf(later)) if (isInRange(key, range)) changed.add(key);
    }
    this.#replaced = [...changed].sort(compareKeys).flatMap((key) => history.at(key, versions.get(key), at) ?? []);
    this.#pin = versions.pin(history.newest, true);
  }

  page(start: string, limits: RangeLimits = DEFAULT_RANGE_LIMITS): ViewPage {
    const walk = this.#versions.walkAt(this.#pin);
    const kvs: KeyValue[] = [];
    let from = compareKeys(start, this.#range.start) > 0 ? start : this.#range.start;
    let replacedAt = this.#replaced.findIndex(({ key }) => compareKeys(key, from) >= 0);
    let pinned = walk(from, this.#range.end);
    for (let bytes = 0, steps = 0; steps < limits.rows; steps += 1) {
      const pinnedKey = pinned instanceof PausedKeyScan ? pinned.from : (pinned?.key ?? null);
      const old = this.#replaced[replacedAt];
      const kv = old !== undefined && (pinnedKey === null || compareKeys(old.key, pinnedKey) <= 0) ? old : pinned;
      if (kv === null || kv instanceof PausedKeyScan) return { kvs, next: pinnedKey };
      if (kv.modRevision <= this.revision) {
        bytes += responseBytes(kv);
        if (bytes > limits.bytes && kvs.length > 0) break;
        kvs.push(kv);
      }
      from = smallestKeyAfter(kv.key);
      if (kv === old) replacedAt += 1;
      if (kv.key === pinnedKey) pinned = walk(from, this.#range.end);
    }
    return { kvs, next: from };
  }

  [Symbol.dispose](): void {
    this.#versions.unpin(this.#pin);
  }
}
