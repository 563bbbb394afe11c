/** The client's side of a view: a revision that one node keeps for one connection. */
import { asRevision } from '../../base/brand.ts';
import { defined } from '../../base/defined.ts';
import { type ErrorKind, RpcError } from '../../base/errors.ts';
import type { RpcMethodResult } from '../../protocol/calls/methods.ts';
import { compareKeys } from '../../protocol/keys/key-order.ts';
import { isInRange, type KeyRangeBounds, resolveKeyRange } from '../../protocol/keys/key-range.ts';
import type { KeyValue, RangeQuery } from '../../protocol/keys/key-value.ts';
import type { CallOptions, KvClient, ReadOptions } from '../kv-client.ts';
import { decodeWireKeyValues } from '../values.ts';

type Store = Pick<KvClient, 'call'>;

/** The answers of etcd and of a node with too many views. */
const NO_VIEW: readonly ErrorKind[] = ['METHOD_NOT_FOUND', 'OVERLOADED'];

export class View {
  readonly revision: number;
  readonly count: number;
  readonly #kv: Store;
  readonly #route: Pick<ReadOptions, 'node'> & { readonly retry: false };
  readonly #options: CallOptions;

  private constructor(kv: Store, opened: RpcMethodResult<'view.open'>, options: CallOptions) {
    this.revision = opened.revision;
    this.count = opened.count;
    this.#kv = kv;
    this.#route = { node: opened.node, retry: false };
    this.#options = options;
  }

  /** Null if the store has no view to give. A stale view is one of the node's own data. */
  static async open(
    kv: Store,
    { prefix, revision }: { readonly prefix: string; readonly revision: number | undefined },
    yields: boolean,
    { consistency, deadlineMs, node, signal }: ReadOptions,
  ): Promise<View | null> {
    const selection = { prefix, ...(revision !== undefined && { revision: asRevision(revision) }) };
    const options = defined({ deadlineMs, signal });
    try {
      const opened = await (consistency === 'stale'
        ? kv.call('view.openStale', selection, { ...options, ...defined({ node }), retry: false })
        : kv.call('view.open', { ...selection, ...(yields && { yields }) }, options));
      return new View(kv, opened, options);
    } catch (error) {
      if (error instanceof RpcError && (yields || NO_VIEW.includes(error.kind))) return null;
      throw error;
    }
  }

  /** Ignores `query.limit`. Throws COMPACTED if the view is lost, as it is with its connection. */
  async *read(query: Partial<RangeQuery>): AsyncGenerator<{ readonly kvs: readonly KeyValue[] }> {
    const bounds = resolveKeyRange(query);
    try {
      for await (const kvs of query.reverse ? this.#backwards(bounds) : this.#forwards(bounds)) {
        yield { kvs: query.keysOnly ? kvs.map((each) => ({ ...each, value: '' })) : kvs };
      }
    } catch (error) {
      if (!(error instanceof RpcError) || this.#options.signal?.aborted) throw error;
      throw new RpcError('COMPACTED', error.data, { cause: error });
    }
  }

  /** Never rejects, since a view also ends with its connection. */
  async close(): Promise<void> {
    await this.#kv.call('view.close', {}, this.#route).catch(() => null);
  }

  async *#forwards(bounds: KeyRangeBounds): AsyncGenerator<readonly KeyValue[]> {
    const revision = asRevision(this.revision);
    const options = { ...this.#options, ...this.#route };
    let start: string | null = bounds.start;
    while (start !== null && (bounds.end === null || compareKeys(start, bounds.end) < 0)) {
      const page: RpcMethodResult<'view.read'> = await this.#kv.call(
        'view.read',
        { revision, start },
        options,
      );
      yield decodeWireKeyValues(page.kvs).filter(({ key }) => isInRange(key, bounds));
      start = page.next;
    }
  }

  /** A node reads a view only forwards, so a first pass notes where its pages begin. */
  async *#backwards(bounds: KeyRangeBounds): AsyncGenerator<readonly KeyValue[]> {
    const starts: string[] = [];
    for await (const [first] of this.#forwards(bounds)) {
      if (first !== undefined) starts.push(first.key);
    }

    let { end } = bounds;
    for (const start of starts.toReversed()) {
      const pages = await Array.fromAsync(this.#forwards({ start, end }));
      yield pages.flat().reverse();
      end = start;
    }
  }
}
