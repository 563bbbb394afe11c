/** A store in a Map that tests can edit, behind the real client. It keeps no old revisions, and no time passes. */
import { asLogIndex, asMillis, asRevision, asTerm } from '../../src/base/brand.ts';
import { RpcError } from '../../src/base/errors.ts';
import { type Backend, type CallTable, dispatch } from '../../src/client/call.ts';
import { KvClient, type PutOrDeleteEvent, type RetriedWrite } from '../../src/client/kv-client.ts';
import type { KeyValue } from '../../src/store/kv/commands.ts';
import type { KeyVersion } from '../../src/store/kv/history.ts';
import { compareKeys } from '../../src/store/kv/key-order.ts';
import { decodeRequestValue } from '../../src/store/net/api/byte-values.ts';
import type { RpcMethodParamsInput, RpcMethodResult } from '../../src/store/wire/methods.ts';

type Query = RpcMethodParamsInput<'kv.range'> & { readonly key?: string | undefined };
type Transaction = RpcMethodParamsInput<'kv.txn'>;
const FIELDS = {
  version: 'version',
  'create-revision': 'createRevision',
  'mod-revision': 'modRevision',
  lease: 'lease',
} as const;

export class FakeStore {
  readonly rows: Map<string, KeyValue>;
  /** By key, the newest first. */
  readonly versions = new Map<string, readonly KeyVersion[]>();
  readonly #leases = new Map<number, number>();
  readonly #term: number;
  #revision = asRevision(0);

  constructor(rows = new Map<string, KeyValue>(), term = 3) {
    this.rows = rows;
    this.#term = term;
  }

  restore(kv: KeyValue): void {
    this.rows.set(kv.key, kv);
    this.#revision = asRevision(Math.max(this.#revision, kv.modRevision));
  }

  readonly table: CallTable = {
    'kv.put': async (params) => {
      this.put(params);
      return { revision: this.#revision, index: asLogIndex(this.#revision + 1), term: asTerm(this.#term) };
    },
    'kv.get': async ({ key, revision }) => ({ kv: this.rows.get(key) ?? null, revision: asRevision(revision ?? this.#revision) }),
    'kv.delete': async ({ key }) => {
      const deleted = this.rows.delete(key);
      if (deleted) this.#revision = asRevision(this.#revision + 1);
      return { deleted, revision: this.#revision };
    },
    'kv.cas': async ({ key, expect, value }) => {
      const swapped = (this.rows.get(key)?.value ?? null) === expect;
      if (swapped) this.put({ key, value });
      return { swapped, current: this.rows.get(key)?.value ?? null, revision: this.#revision };
    },
    'kv.range': async (query) => ({ ...this.#range(query), revision: this.#revision }),
    'kv.history': async ({ key }) => {
      const now = this.#select({ key }).map((kv): KeyVersion => ({ type: 'put', revision: kv.modRevision, kv, origin: null }));
      return {
        versions: [...(this.versions.get(key) ?? now)],
        more: false,
        compactedBelow: asRevision(0),
        revision: this.#revision,
      };
    },
    'kv.txn': async (params) => this.#transact(params),
    'kv.compact': async ({ revision }) => {
      if (revision > this.#revision) throw new RpcError('INVALID_PARAMS', { detail: `revision ${revision} is in the future` });
      return { compactedBelow: asRevision(revision), revision: this.#revision };
    },
    'lease.grant': async ({ ttlMs }) => {
      const lease = 100 + this.#leases.size;
      this.#leases.set(lease, ttlMs);
      return { lease, ttlMs: asMillis(ttlMs) };
    },
    'lease.revoke': async ({ lease }) => {
      const deleted = this.#keysOf(lease).filter((key) => this.rows.delete(key)).length;
      return { revoked: this.#leases.delete(lease), deleted, revision: this.#revision };
    },
    'lease.keepAlive': async ({ leases }) => ({
      leases: leases.map((lease) => ({ lease, ttlMs: this.#leases.has(lease) ? this.#lease(lease).ttlMs : null })),
    }),
    'lease.timeToLive': async ({ lease, keys }) => ({
      ...this.#lease(lease),
      ...(keys === true && { keys: this.#keysOf(lease) }),
    }),
    'lease.list': async ({ after = 0, limit = 1_000 }) => {
      const rest = [...this.#leases.keys()].filter((id) => id > after).sort((a, b) => a - b);
      return { leases: rest.slice(0, limit).map((id) => this.#lease(id)), more: rest.length > limit, count: this.#leases.size };
    },
  };

  put(params: RpcMethodParamsInput<'kv.put'>, at = asRevision(this.#revision + 1)): void {
    const { key, lease } = params;
    if (key === '') throw new RpcError('INVALID_PARAMS', { detail: 'the key is empty' });
    if (lease !== undefined && !this.#leases.has(lease)) throw new RpcError('LEASE_NOT_FOUND');
    const { createRevision = at, version = 0 } = this.rows.get(key) ?? {};
    const kv = { key, value: decodeRequestValue(params).toString(), createRevision, modRevision: at, version: version + 1 };
    this.rows.set(key, lease === undefined ? kv : { ...kv, lease });
    this.#revision = at;
  }

  #select({ key: only, prefix = '', start = '', end }: Query): KeyValue[] {
    if (only !== undefined) return [this.rows.get(only)].filter((kv) => kv !== undefined);
    return [...this.rows.values()]
      .filter(
        ({ key }) => key.startsWith(prefix) && compareKeys(key, start) >= 0 && (end === undefined || compareKeys(key, end) < 0),
      )
      .sort((a, b) => compareKeys(a.key, b.key));
  }

  #range(query: Query): Omit<RpcMethodResult<'kv.range'>, 'revision'> {
    const all = query.reverse === true ? this.#select(query).reverse() : this.#select(query);
    const kvs = query.countOnly === true ? [] : all.slice(0, Math.min(query.limit || 1_000, 1_000));
    return {
      kvs: query.keysOnly === true ? kvs.map((kv) => ({ ...kv, value: '' })) : kvs,
      count: all.length,
      more: kvs.length < all.length,
    };
  }

  #holds(comparison: NonNullable<Transaction['compare']>[number]): boolean {
    const kv = this.rows.get(comparison.key);
    const order =
      comparison.target === 'value'
        ? kv && compareKeys(kv.value, decodeRequestValue(comparison).toString())
        : (kv?.[FIELDS[comparison.target]] ?? 0) - comparison.operand;
    if (order === undefined) return false;
    return { equal: order === 0, 'not-equal': order !== 0, greater: order > 0, less: order < 0 }[comparison.result ?? 'equal'];
  }

  #transact({ compare = [], failure = [], success = [] }: Transaction): RpcMethodResult<'kv.txn'> {
    const succeeded = compare.every((comparison) => this.#holds(comparison));
    const at = asRevision(this.#revision + 1);
    const results = (succeeded ? success : failure).map((step) => {
      if (step.type === 'range') return { type: step.type, ...this.#range(step) };
      if (step.type === 'put') {
        this.put(step, at);
        return { type: step.type };
      }
      const doomed = this.#select(step);
      if (doomed.length > 10_000) throw new RpcError('TOO_LARGE');
      for (const { key } of doomed) this.rows.delete(key);
      this.#revision = at;
      return { type: step.type, deleted: doomed.length };
    });
    return { succeeded, revision: this.#revision, results };
  }

  #keysOf(lease: number): string[] {
    return [...this.rows.values()].filter((kv) => kv.lease === lease).map(({ key }) => key);
  }

  #lease(lease: number): RpcMethodResult<'lease.timeToLive'> {
    const ttlMs = this.#leases.get(lease);
    if (ttlMs === undefined) throw new RpcError('LEASE_NOT_FOUND');
    return { lease, ttlMs: asMillis(ttlMs), remainingMs: asMillis(ttlMs - 399.5), keyCount: this.#keysOf(lease).length };
  }
}

/** `enter` runs before each call, and may throw. A watch reports the present keys and ends. */
export function fakeBackend(store: FakeStore, enter: (method: string, key: string) => void): Backend {
  const call = dispatch(store.table, () => Promise.reject(new RpcError('METHOD_NOT_FOUND')));
  return {
    call: async (method, params, options) => {
      const { key, prefix, start } = params as Query;
      enter(method.replace('kv.', ''), key ?? prefix ?? start ?? '');
      return call(method, params, options);
    },
    watch: async function* ({ key }) {
      enter('watch', '');
      for (const kv of store.rows.values())
        if (key === undefined || kv.key === key) yield { type: 'put', key: kv.key, revision: kv.modRevision, kv };
    },
    hasTransactions: true,
  };
}

/** A store without transactions that lists its calls. While `fail` is set, they end with that error. */
export class FakeKv extends KvClient {
  readonly calls: { readonly method: string; readonly key: string }[] = [];
  /** What a watch reports before it ends. */
  readonly events: PutOrDeleteEvent[] = [];
  readonly versions: FakeStore['versions'];
  fail: RpcError | null = null;
  retried: RetriedWrite | null = null;
  readonly #store: FakeStore;

  constructor(store = new FakeStore(new Map(), 1)) {
    super({
      call: fakeBackend(store, (method, key) => this.#enter(method, key)).call,
      watch: () => this.#watch(),
      retryUnknown: async () => {
        this.#enter('retry', '');
        return this.retried;
      },
      hasTransactions: false,
    });
    this.#store = store;
    this.versions = store.versions;
  }

  /** Without counting as a call. */
  set(key: string, value: string): void {
    this.#store.put({ key, value });
  }

  /** Adds a key of a recorded store, with its revisions. */
  restore(kv: KeyValue): void {
    this.#store.restore(kv);
  }

  async *#watch(): AsyncGenerator<PutOrDeleteEvent> {
    this.#enter('watch', '');
    yield* this.events;
  }

  #enter(method: string, key: string): void {
    this.calls.push({ method, key });
    if (this.fail !== null) throw new RpcError(this.fail.kind, this.fail.data);
  }
}

/** A client of the same store with some methods replaced. */
export function withMethods(kv: KvClient, methods: Partial<KvClient>): KvClient {
  return Object.assign(
    kv.wrap((call) => call),
    kv,
    methods,
  );
}
