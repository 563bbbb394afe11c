/**
 * Reads a key's versions from etcd, which cannot list them. Each is read at the revision before the
 * next newer one.
 */
import { asRevision, type Revision } from '../../../base/brand.ts';
import { RpcError } from '../../../base/errors.ts';
import type {
  HistoryPage,
  KeyHistoryWithOptionalOrigins,
  KeyVersionWithOptionalOrigin,
  KvClient,
  ReadOptions,
} from '../../../client/kv-client.ts';
import type { Replay } from '../../../cluster/driver.ts';

/** Maximum number of key versions in one response. Each version costs a request to etcd. */
const MAX_VERSIONS = 20;
/**
 * Maximum number of cached versions of etcd keys. A version never changes, so the cache is never
 * out of date.
 */
const REMEMBERED_VERSIONS = 500;
/**
 * Revisions that are searched first for a key's last deletion. etcd reads all of them, so only a
 * question about a key that is missing makes it read the older ones too.
 */
const DELETION_SEARCH_REVISIONS = 1_000;

type Source = Pick<KvClient, 'get'> & { readonly replay: Replay };

/**
 * `version` is null if it cannot be read: revisions below `compactedBelow` may have been compacted.
 */
type Predecessor =
  | { readonly version: KeyVersionWithOptionalOrigin }
  | { readonly version: null; readonly compactedBelow: Revision };

export class EtcdKeyHistory {
  readonly #kv: Source;
  readonly #predecessors = new Map<string, Predecessor>();

  constructor(kv: Source) {
    this.#kv = kv;
  }

  /**
   * Returns the versions of a key in etcd, newest first. `more` is set if there are older versions
   * that were not read.
   */
  async read(
    key: string,
    { before, limit = 0 }: HistoryPage,
    options: ReadOptions,
  ): Promise<KeyHistoryWithOptionalOrigins> {
    const readOptions = before === undefined ? options : { ...options, revision: before - 1 };
    const { kv, revision } = await this.#kv.get(key, readOptions);
    const max = limit === 0 ? MAX_VERSIONS : Math.min(limit, MAX_VERSIONS);
    const versions: KeyVersionWithOptionalOrigin[] = [];
    let next: Predecessor =
      kv === null
        ? await this.#deletionOfMissingKey(
            key,
            asRevision(before === undefined ? revision : before - 1),
            options,
          )
        : { version: putOf(kv) };

    while (next.version !== null && versions.length < max) {
      versions.push(next.version);
      next = await this.#before(key, next.version, options);
    }

    const compactedBelow = next.version === null ? next.compactedBelow : asRevision(0);
    return {
      versions,
      more: next.version !== null,
      compactedBelow,
      revision: asRevision(revision),
    };
  }

  async #before(
    key: string,
    version: KeyVersionWithOptionalOrigin,
    options: ReadOptions,
  ): Promise<Predecessor> {
    const name = `${version.revision} ${key}`;
    const known = this.#predecessors.get(name);
    if (known !== undefined) return known;
    const found = await this.#readBefore(key, version, options);
    this.#predecessors.set(name, found);
    const [oldest] = this.#predecessors.keys();
    if (this.#predecessors.size > REMEMBERED_VERSIONS && oldest !== undefined) {
      this.#predecessors.delete(oldest);
    }
    return found;
  }

  async #readBefore(
    key: string,
    version: KeyVersionWithOptionalOrigin,
    options: ReadOptions,
  ): Promise<Predecessor> {
    if (version.type === 'put' && version.kv.version === 1) {
      return this.#lastDeletion(key, version.revision, options);
    }

    try {
      const { kv } = await this.#kv.get(key, { ...options, revision: version.revision - 1 });
      return kv === null
        ? { version: null, compactedBelow: version.revision }
        : { version: putOf(kv) };
    } catch (error) {
      if (!(error instanceof RpcError) || error.kind !== 'COMPACTED') throw error;
      return { version: null, compactedBelow: version.revision };
    }
  }

  async #deletionOfMissingKey(
    key: string,
    last: Revision,
    options: ReadOptions,
  ): Promise<Predecessor> {
    const recent = await this.#lastDeletion(key, last, options);
    const hasSearchedAll = recent.version !== null || recent.compactedBelow === 0;
    return hasSearchedAll ? recent : this.#lastDeletion(key, last, options, 1);
  }

  /**
   * Finds the last deletion of an etcd key up to revision `last`, at which the key was missing or
   * was created.
   */
  async #lastDeletion(
    key: string,
    last: Revision,
    options: ReadOptions,
    from = Math.max(1, last - DELETION_SEARCH_REVISIONS),
  ): Promise<Predecessor> {
    let deletion: Revision | null = null;
    try {
      const isComplete = await this.#kv.replay(
        { keys: { key }, from, last },
        options,
        ({ revision, type }) => {
          if (type === 'delete') deletion = asRevision(revision);
        },
      );
      if (!isComplete) {
        throw new RpcError('NO_QUORUM', {
          detail: "etcd has not sent the key's older versions in time.",
        });
      }
    } catch (error) {
      if (!(error instanceof RpcError) || error.kind !== 'COMPACTED') throw error;
      const { compactedBelow = last + 1 } = error.data;
      if (compactedBelow > from && compactedBelow <= last) {
        return this.#lastDeletion(key, last, options, compactedBelow);
      }
      return { version: null, compactedBelow: asRevision(compactedBelow) };
    }

    if (deletion !== null) {
      return { version: { type: 'delete', revision: deletion, key, origin: null } };
    }

    return { version: null, compactedBelow: asRevision(from === 1 ? 0 : from) };
  }
}

const putOf = (
  kv: NonNullable<Awaited<ReturnType<KvClient['get']>>['kv']>,
): KeyVersionWithOptionalOrigin => ({
  type: 'put',
  revision: kv.modRevision,
  kv,
  origin: null,
});
