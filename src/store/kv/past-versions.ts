/**
 * Finds the older versions of a key. Each change in the history names the key's change before it,
 * so a search follows that chain.
 */
import type { Revision } from '../../base/brand.ts';
import type { KeyVersion } from '../../protocol/keys/history.ts';
import { isInRange, type KeyRangeBounds } from '../../protocol/keys/key-range.ts';
import { earlierRevisionOf, type KeyChange } from './change.ts';
import type { StoredKeyValue } from './commands.ts';
import type { RevisionRing } from './memory/revision-ring.ts';
import type { StoredValue } from './memory/value-bytes.ts';
import type { RevisionIndex } from './revision-index.ts';

/** Changes that a `ForwardScan` passes for each step back, which costs about as much. */
const SCANNED_PER_STEP = 16;

/**
 * A pass over the changes after one revision, shared by the keys of a page. It advances while they
 * follow their changes back, and ends those searches early. So a page costs the lesser of the later
 * versions of its keys and all later changes.
 */
interface ForwardScan {
  at: number;
  which: number;
  /** For each scanned key that existed at that revision, the position of its first later change. */
  readonly found: Map<string, readonly [at: number, which: number]>;
}

/** The history decides which part of the ring may be read. */
interface ReadableChanges {
  readonly compactedBelow: Revision;
  countOf(at: number): number;
  hidesPrevious(at: number): boolean;
  deletionOf(key: string): Revision | null;
}

export class PastVersions {
  readonly #history: ReadableChanges;
  readonly #ring: RevisionRing;
  readonly #index: RevisionIndex;

  constructor(history: ReadableChanges, ring: RevisionRing, index: RevisionIndex) {
    this.#history = history;
    this.#ring = ring;
    this.#index = index;
  }

  /**
   * The version of `key` at `at`, which must not be below `compactedBelow`. `now` is its present
   * version.
   */
  at(
    key: string,
    now: StoredKeyValue | null,
    at: Revision,
    keysOnly = false,
  ): StoredKeyValue | null {
    return versionBefore(this.#firstChangeAfter(at, key, now, keysOnly), now, keysOnly);
  }

  /** Like `at`, for many keys. The returned function is valid until the history changes. */
  readerAt(
    at: Revision,
    keysOnly: boolean,
  ): (key: string, now: StoredKeyValue | null) => StoredKeyValue | null {
    const scan: ForwardScan = { at: at + 1, which: 0, found: new Map() };
    return (key, now) =>
      versionBefore(this.#firstChangeAfter(at, key, now, keysOnly, scan), now, keysOnly);
  }

  /**
   * Iterates over the known versions of a key before a revision, newest first. `now` is the key's
   * present version.
   */
  *versionsOf(
    key: string,
    now: StoredKeyValue | null,
    before: Revision | null,
  ): IterableIterator<KeyVersion<StoredValue>> {
    const later =
      before === null
        ? null
        : this.#firstChangeAfter(
            Math.max(before - 1, this.#history.compactedBelow),
            key,
            now,
            false,
          );

    if (later !== null && this.#history.hidesPrevious(later.revision)) return;

    let kv = later === null ? now : later.previous;
    let at =
      later === null
        ? (now?.modRevision ?? this.#history.deletionOf(key))
        : earlierRevisionOf(later);

    while (at !== null && (before === null || at < before)) {
      const change =
        at <= this.#history.compactedBelow
          ? null
          : this.#ring.undoOf(at, this.#index.find(at, key));
      if (change === null) {
        if (kv !== null) yield { type: 'put', revision: at, kv, origin: null };
        return;
      }
      const { origin, previous } = change;
      if (kv !== null) yield { type: 'put', revision: at, kv, origin };
      else yield { type: 'delete', revision: at, key, origin };
      at = this.#history.hidesPrevious(at) ? null : earlierRevisionOf(change);
      kv = previous;
    }
  }

  /**
   * The version that a change of revision `at` replaced, if it is in the range and was visible at
   * revision `seenAt`.
   */
  replacedBy(
    at: number,
    which: number,
    seenAt: Revision,
    range: KeyRangeBounds,
  ): StoredKeyValue | null {
    const isFirst = (this.#ring.earlierOf(at, which) ?? at) <= seenAt;
    return isFirst && isInRange(this.#ring.keyOf(at, which), range)
      ? this.#ring.undoOf(at, which).previous
      : null;
  }

  /** Follows the changes of one key back to `after`, and decodes only the last of them. */
  #firstChangeAfter(
    after: number,
    key: string,
    now: StoredKeyValue | null,
    keysOnly: boolean,
    scan?: ForwardScan,
  ): KeyChange | null {
    let at: number | null = now?.modRevision ?? this.#history.deletionOf(key);
    if (at === null || at <= after) return null;
    for (;;) {
      const found = scan?.found.get(key);
      if (found !== undefined) return this.#ring.undoOf(...found, keysOnly);
      const which = this.#index.find(at, key);
      const earlier = this.#ring.earlierOf(at, which);
      if (earlier === null || earlier <= after) return this.#ring.undoOf(at, which, keysOnly);
      at = earlier;
      if (scan !== undefined) this.#advance(scan, after);
    }
  }

  #advance(scan: ForwardScan, after: number): void {
    for (let left = SCANNED_PER_STEP; left > 0 && scan.at <= this.#ring.newest;) {
      const { at } = scan;
      const count = this.#history.countOf(at);
      for (; left > 0 && scan.which < count; left -= 1, scan.which += 1) {
        if ((this.#ring.earlierOf(at, scan.which) ?? at) <= after) {
          scan.found.set(this.#ring.keyOf(at, scan.which), [at, scan.which]);
        }
      }
      if (scan.which < count) return;
      scan.at += 1;
      scan.which = 0;
    }
  }
}

/**
 * The version of a key before its first later change. Without such a change it is the present one.
 */
function versionBefore(
  change: KeyChange | null,
  now: StoredKeyValue | null,
  keysOnly: boolean,
): StoredKeyValue | null {
  const kv = change === null ? now : change.previous;
  return keysOnly && kv !== null ? { ...kv, value: '' } : kv;
}
