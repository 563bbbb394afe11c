/**
 * The real client, handlers and state machine in one process, with hooks that let a test watch a
 * call or make it fail.
 */

import { assert } from '../../src/base/assert.ts';
import { asRevision } from '../../src/base/brand.ts';
import { realClock } from '../../src/base/clock.ts';
import { RpcError } from '../../src/base/errors.ts';
import type { Backend, Call } from '../../src/client/call.ts';
import { KvClient, type PutOrDeleteEvent, type RetriedWrite } from '../../src/client/kv-client.ts';
import type { RpcMethodParamsInput } from '../../src/protocol/calls/methods.ts';
import type { RpcCallContext } from '../../src/protocol/connection/rpc/rpc-handler.ts';
import type { KeyVersion } from '../../src/protocol/keys/history.ts';
import type { KeyValue } from '../../src/protocol/keys/key-value.ts';
import type { KvCommand } from '../../src/store/kv/commands.ts';
import { type AppliedCommandResult, KvMachine } from '../../src/store/kv/machine.ts';
import { createEmptyParts } from '../../src/store/kv/machine-parts.ts';
import { isBinary } from '../../src/store/kv/memory/value-bytes.ts';
import { createPublicRpcHandlers } from '../../src/store/net/api/client-api.ts';
import { copyAsJson } from './copy-as-json.ts';
import { FakeService } from './fake-service.ts';

type Query = RpcMethodParamsInput<'kv.range'> & { readonly key?: string | undefined };

/** The other methods describe a node, and there is none. */
const SERVED_METHODS = /^(?:kv\.(?!usage)|lease\.|session\.)/;
const CONTEXT = { role: 'client', connection: { callerName: null } } as unknown as RpcCallContext;

export class FakeStore extends FakeService {
  /** Scripted answers to `kv.history`, by key, the newest first. */
  readonly versions = new Map<string, readonly KeyVersion[]>();
  /** The stores of nodes that are cut off. They answer the calls that name their node. */
  readonly #staleStores = new Map<string, FakeStore>();
  override leaseAgeMs = 399.5;
  readonly #rows = new Map<string, KeyValue>();
  readonly #handlers = createPublicRpcHandlers({
    self: this.id,
    clusterId: 'c',
    service: this,
    admin: this,
    forwarder: null,
    clock: realClock,
  });

  /**
   * A copy of the present keys for assertions, in the order of their creation. It follows the
   * store.
   */
  get rows(): ReadonlyMap<string, KeyValue> {
    return this.#rows;
  }

  readonly call: Call = async (method, params, options) => {
    const stale = this.#staleStores.get(options.node ?? '');
    if (stale !== undefined) return stale.call(method, params, options);
    const handler = SERVED_METHODS.test(method) ? this.#handlers.get(method) : undefined;
    if (handler === undefined) throw new RpcError('METHOD_NOT_FOUND');
    const result = copyAsJson(await handler(copyAsJson(params), CONTEXT)) as object;
    const versions =
      method === 'kv.history' ? this.versions.get((params as Query).key ?? '') : undefined;
    return (versions === undefined ? result : { ...result, versions, compactedBelow: 0 }) as never;
  };

  override apply(command: KvCommand): AppliedCommandResult {
    const result = super.apply(command);
    for (const change of result.changes) {
      if (change.type === 'delete') this.#rows.delete(change.key);
      else this.#rows.set(change.kv.key, { ...change.kv, value: change.kv.value.toString() });
    }
    return result;
  }

  put({ key, value }: Pick<KeyValue, 'key' | 'value'>): void {
    const { reply } = this.apply(
      isBinary(value)
        ? {
            type: 'transaction',
            compares: [],
            success: [{ type: 'put', key, value, lease: null }],
            failure: [],
            request: null,
          }
        : { type: 'put', key, value, request: null },
    );

    assert(
      reply.type === 'put' || reply.type === 'transaction',
      'the store accepts what a test puts',
      () => ({ key, value }),
    );
  }

  delete(key: string): void {
    this.apply({ type: 'delete', key, request: null });
  }

  /** Starts from the keys of a recorded store, with their revisions and without a history. */
  restore(
    kvs: readonly KeyValue[],
    staleKeys: Readonly<Record<string, readonly KeyValue[]>> = {},
  ): void {
    for (const [node, own] of Object.entries(staleKeys)) {
      const store = new FakeStore();
      store.restore(own);
      this.#staleStores.set(node, store);
    }

    const parts = createEmptyParts();
    this.#rows.clear();
    for (const kv of kvs) {
      for (let version = 1; version <= kv.version; version += 1) {
        parts.versions.put(
          kv.key,
          kv.value,
          version === 1 ? kv.createRevision : kv.modRevision,
          kv.lease,
        );
      }
      this.#rows.set(kv.key, kv);
    }

    this.machine = new KvMachine({
      ...parts,
      revision: asRevision(Math.max(0, ...kvs.map(({ modRevision }) => modRevision))),
    });

    this.index = this.machine.revision + 1;
  }
}

/** `enter` runs before each call, and may throw. A watch reports the present keys and ends. */
export function fakeBackend(
  store: FakeStore,
  enter: (method: string, key: string) => void,
): Backend {
  return {
    call: async (method, params, options) => {
      const { key, prefix, start } = params as Query;
      enter(method.replace('kv.', ''), key ?? prefix ?? start ?? '');
      return store.call(method, params, options);
    },
    watch: async function* ({ key }) {
      enter('watch', '');
      for (const kv of store.rows.values()) {
        if (key === undefined || kv.key === key) {
          yield { type: 'put', key: kv.key, revision: kv.modRevision, kv };
        }
      }
    },
    hasTransactions: true,
  };
}

/**
 * A store without transactions that lists its calls. While `fail` is set, they end with that error.
 */
export class FakeKv extends KvClient {
  readonly calls: { readonly method: string; readonly key: string }[] = [];
  /** What a watch reports before it ends. */
  readonly events: PutOrDeleteEvent[] = [];
  readonly versions: FakeStore['versions'];
  fail: RpcError | null = null;
  retried: RetriedWrite | null = null;
  readonly #store: FakeStore;

  constructor(store = new FakeStore()) {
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

  restore(...recorded: Parameters<FakeStore['restore']>): void {
    this.#store.restore(...recorded);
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
