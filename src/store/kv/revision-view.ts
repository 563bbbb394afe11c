/** Reads the key-value store at one revision while writes go on. */
import type { Revision } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import type { KeyValue } from './commands.ts';
import type { RevisionPin, VersionedKeyStore } from './versions.ts';

/**
 * A view of the key-value store at one revision, which later writes do not change. Dispose of it after use. The store ends a view
 * that requires too many old versions.
 */
export interface KvRevisionView extends Disposable {
  readonly revision: Revision;
  /** Returns the key as it was at the view's revision. Throws RpcError COMPACTED when the store has ended the view. */
  get(key: string): KeyValue | null;
  /**
   * Iterates over the view's keys in [start, end) in ascending order. A null `end` means no upper bound. Throws like `get`, also
   * during the iteration.
   */
  scan(start: string, end: string | null): IterableIterator<KeyValue>;
}

export class PinnedRevisionView implements KvRevisionView {
  readonly #versions: VersionedKeyStore;
  readonly #pin: RevisionPin;
  #ended = false;

  constructor(versions: VersionedKeyStore, now: Revision) {
    this.#versions = versions;
    this.#pin = versions.pin(now);
  }

  get revision(): Revision {
    return this.#pin.revision;
  }

  get(key: string): KeyValue | null {
    this.#check();
    return this.#versions.getAt(key, this.#pin);
  }

  *scan(start: string, end: string | null): IterableIterator<KeyValue> {
    this.#check();
    const next = this.#versions.walkAt(this.#pin);
    for (let kv = next(start, end); kv !== null; kv = next(`${kv.key}\0`, end)) {
      yield kv;
      this.#check();
    }
  }

  [Symbol.dispose](): void {
    this.#ended = true;
    this.#versions.unpin(this.#pin);
  }

  #check(): void {
    if (this.#ended || this.#pin.lapsed) throw new RpcError('COMPACTED', { detail: 'the view of an older revision has ended' });
  }
}
