/**
 * Reads a range of keys at one revision for as long as it takes. Like a snapshot, a view does not
 * depend on the history: the store keeps the one version of each key that the view sees, however
 * often the key is written.
 */
import type { Revision } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import { createSeededRandom } from '../../base/random.ts';
import { compareKeys, smallestKeyAfter } from '../../protocol/keys/key-order.ts';
import type { KeyRangeBounds } from '../../protocol/keys/key-range.ts';
import type { StoredKeyValue } from './commands.ts';
import type { ReadonlyRevisionHistory } from './history.ts';
import { DEFAULT_RANGE_LIMITS, type RangeLimits, responseBytes } from './range.ts';
import { SkipList } from './skip-list.ts';
import {
  estimateVersionBytes,
  PausedKeyScan,
  type RevisionPin,
  type VersionedKeyStore,
} from './versions.ts';

/** Changes that one step of loading examines. */
const STEP_CHANGES = 512;

export interface ViewPage {
  /** May be empty before the end, where many keys are newer than the view. */
  readonly kvs: readonly StoredKeyValue[];
  /** Where the next page starts; null after the last one. */
  readonly next: string | null;
}

export class RevisionView implements Disposable {
  readonly revision: Revision;
  readonly #versions: VersionedKeyStore;
  readonly #range: KeyRangeBounds;
  readonly #pin: RevisionPin;
  /** The versions that were replaced between `revision` and the pin, in key order. */
  readonly #replaced = new SkipList<StoredKeyValue>(createSeededRandom(1));
  #replacedBytes = 0;
  readonly #history: ReadonlyRevisionHistory;
  /** The next change to examine. */
  #next: { revision: number; which: number };

  constructor(
    versions: VersionedKeyStore,
    history: ReadonlyRevisionHistory,
    range: KeyRangeBounds,
    at: Revision,
  ) {
    this.revision = at;
    this.#versions = versions;
    this.#range = range;
    this.#history = history;
    this.#next = { revision: at + 1, which: 0 };
    this.#pin = versions.pin(history.newest, true);
    this.load();
  }

  /** Approximate memory of the old versions that it keeps. */
  get heldBytes(): number {
    return this.#replacedBytes + this.#pin.heldBytes;
  }

  /** A view of an old revision can be read once it has taken its versions from the history. */
  get isLoaded(): boolean {
    return this.#next.revision > this.#pin.revision;
  }

  /**
   * Runs one step of loading. Throws COMPACTED if the history has dropped a change that the view
   * still needs.
   */
  load(): void {
    const { compactedBelow } = this.#history;
    for (let left = STEP_CHANGES; left > 0 && !this.isLoaded; left -= 1) {
      const { revision, which } = this.#next;
      if (revision <= compactedBelow) {
        throw new RpcError('COMPACTED', {
          compactedBelow,
          detail: `revision ${this.revision} was compacted while its view opened`,
        });
      }
      const count = this.#history.countOf(revision);
      const kv =
        count === 0
          ? null
          : this.#history.versions.replacedBy(revision, which, this.revision, this.#range);
      if (kv !== null) {
        this.#replaced.set(kv.key, kv);
        this.#replacedBytes += estimateVersionBytes(kv);
      }
      this.#next =
        which + 1 < count ? { revision, which: which + 1 } : { revision: revision + 1, which: 0 };
    }
  }

  page(start: string, limits: RangeLimits = DEFAULT_RANGE_LIMITS): ViewPage {
    const walk = this.#versions.walkAt(this.#pin);
    const kvs: StoredKeyValue[] = [];
    let from = compareKeys(start, this.#range.start) > 0 ? start : this.#range.start;
    let replacedAt = this.#replaced.seek(from);
    let pinned = walk(from, this.#range.end);
    for (let bytes = 0, steps = 0; steps < limits.rows; steps += 1) {
      const pinnedKey = pinned instanceof PausedKeyScan ? pinned.from : (pinned?.key ?? null);
      const old = replacedAt === 0 ? undefined : this.#replaced.payloadAt(replacedAt);
      const kv =
        old !== undefined && (pinnedKey === null || compareKeys(old.key, pinnedKey) <= 0)
          ? old
          : pinned;
      if (kv === null || kv instanceof PausedKeyScan) return { kvs, next: pinnedKey };
      if (kv.modRevision <= this.revision) {
        bytes += responseBytes(kv);
        if (bytes > limits.bytes && kvs.length > 0) break;
        kvs.push(kv);
      }
      from = smallestKeyAfter(kv.key);
      if (kv === old) replacedAt = this.#replaced.next(replacedAt);
      if (kv.key === pinnedKey) pinned = walk(from, this.#range.end);
    }

    return { kvs, next: from };
  }

  [Symbol.dispose](): void {
    this.#versions.unpin(this.#pin);
  }
}
