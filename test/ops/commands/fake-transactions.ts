/** Transactions and leases for the store of `fakeCluster`. Time passes only by `expire`. */
import { asRevision } from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import type { CallOptions, Written } from '../../../src/client/kv-client.ts';
import { convertRangeQueryToKeyBounds } from '../../../src/client/range-pages.ts';
import type { ExpectedOperand, TransactionStep, TransactionStepResult } from '../../../src/client/transaction.ts';
import type { PutOptions, TransactionalKvClient } from '../../../src/client/transactional-client.ts';
import { convertKvValueToText, type KvValueInput } from '../../../src/client/values.ts';
import type { KeyValue } from '../../../src/store/kv/commands.ts';
import { compareKeys } from '../../../src/store/kv/key-order.ts';

export interface FakeStoreState {
  readonly store: Map<string, KeyValue>;
  readonly leases: Map<number, number>;
  revision: number;
  /** Throws the error that a test asked for. */
  readonly check: () => void;
}

type Calls = Omit<TransactionalKvClient, 'get' | 'cas' | 'range' | 'history' | 'watch' | 'retryUnknown'>;

export function fakeTransactions(state: FakeStoreState): Calls {
  const { check, leases, store } = state;

  const inRange = (range: {
    readonly prefix?: string | null;
    readonly start?: string;
    readonly end?: string | null;
  }): KeyValue[] => {
    const { end, start } = convertRangeQueryToKeyBounds(range);
    return [...store.values()]
      .filter(({ key }) => compareKeys(key, start) >= 0 && (end === null || compareKeys(key, end) < 0))
      .sort((a, b) => compareKeys(a.key, b.key));
  };
  const put = (key: string, value: KvValueInput, lease: PutOptions['lease'], at: number): void => {
    const id = typeof lease === 'object' ? lease.id : lease;
    if (id !== undefined && !leases.has(id)) throw new RpcError('LEASE_NOT_FOUND');
    const old = store.get(key);
    const modRevision = asRevision(at);
    const kv = {
      key,
      value: convertKvValueToText(value),
      createRevision: old?.createRevision ?? modRevision,
      modRevision,
      version: (old?.version ?? 0) + 1,
    };
    store.set(key, id === undefined ? kv : { ...kv, lease: id });
  };
  const runStep = (step: TransactionStep, at: number): TransactionStepResult => {
    if ('put' in step) put(step.put, step.value, step.lease, at);
    else if ('get' in step) return { kv: store.get(step.get) ?? null };
    else if ('range' in step) {
      const kvs = inRange(step.range);
      return { kvs: step.range.countOnly === true ? [] : kvs, count: kvs.length, more: false };
    } else {
      const doomed =
        typeof step.delete === 'string' ? [store.get(step.delete)].filter((kv) => kv !== undefined) : inRange(step.delete);
      if (doomed.length > 10_000) throw new RpcError('TOO_LARGE');
      for (const { key } of doomed) store.delete(key);
      return { deleted: doomed.length };
    }
    return {};
  };
  const calls: Calls = {
    put: async (key: string, value: KvValueInput, options: PutOptions = {}): Promise<Written> => {
      check();
      if (key === '') throw new RpcError('INVALID_PARAMS', { detail: 'the key is empty' });
      put(key, value, options.lease, state.revision + 1);
      state.revision += 1;
      return { revision: state.revision, index: state.revision + 1, term: 3 } as Written;
    },
    delete: async (key: string) => {
      check();
      const deleted = store.delete(key);
      if (deleted) state.revision += 1;
      return { deleted, revision: state.revision };
    },
    transaction: async ({ compare = [], failure = [], success = [] }) => {
      check();
      const succeeded = compare.every(({ key, ...condition }) => {
        const kv = store.get(key);
        const { exists, value, ...numbers } = condition;
        if (exists !== undefined && exists !== (kv !== undefined)) return false;
        if (value !== undefined && (kv === undefined || !holds(kv.value, mapOperand(value)))) return false;
        return Object.entries(numbers).every(([name, wanted]) => holds(kv?.[name as keyof typeof numbers] ?? 0, wanted));
      });
      const steps = succeeded ? success : failure;
      const writes = steps.some((step) => 'put' in step || 'delete' in step);
      const results = steps.map((step) => runStep(step, state.revision + 1));
      if (writes) state.revision += 1;
      return { succeeded, revision: state.revision, results };
    },
    deleteRange: async (range) => {
      const { results, revision } = await calls.transaction({ success: [{ delete: range }] });
      return { deleted: results[0]?.deleted ?? 0, revision };
    },
    compact: async (revision) => {
      check();
      if (revision > state.revision) throw new RpcError('INVALID_PARAMS', { detail: `revision ${revision} is yet to come` });
      return { compactedBelow: revision };
    },
    grantLease: async (ttlMs) => {
      check();
      const id = 100 + leases.size;
      leases.set(id, ttlMs);
      return { id, ttlMs };
    },
    revokeLease: async (id) => {
      check();
      const revoked = leases.delete(id);
      const doomed = [...store.values()].filter(({ lease }) => lease === id);
      for (const { key } of doomed) store.delete(key);
      return { revoked, deleted: doomed.length };
    },
    keepLeasesAlive: async (ids) => {
      check();
      return ids.map((id) => leases.get(id) ?? null);
    },
    leaseTimeToLive: async (id, options: CallOptions & { readonly keys?: boolean } = {}) => {
      check();
      const ttlMs = leases.get(id);
      if (ttlMs === undefined) throw new RpcError('LEASE_NOT_FOUND');
      const keys = [...store.values()].filter(({ lease }) => lease === id).map(({ key }) => key);
      return { id, ttlMs, remainingMs: ttlMs - 399.5, keyCount: keys.length, ...(options.keys === true ? { keys } : {}) };
    },
    listLeases: async ({ after = 0, limit = 1_000 } = {}) => {
      const rest = [...leases.keys()].filter((id) => id > after).sort((a, b) => a - b);
      const page = await Promise.all(rest.slice(0, limit).map((id) => calls.leaseTimeToLive(id)));
      return { leases: page, more: rest.length > limit, count: leases.size };
    },
  };
  return calls;
}

function mapOperand(wanted: ExpectedOperand<KvValueInput>): ExpectedOperand<string> {
  if (typeof wanted === 'string' || wanted instanceof Uint8Array) return convertKvValueToText(wanted);
  return Object.fromEntries(
    Object.entries(wanted).map(([name, value]) => [name, convertKvValueToText(value)]),
  ) as ExpectedOperand<string>;
}

function holds<Operand extends string | number>(found: Operand, wanted: ExpectedOperand<Operand>): boolean {
  if (typeof wanted !== 'object') return found === wanted;
  if ('not' in wanted) return found !== wanted.not;
  return 'above' in wanted ? found > wanted.above : found < wanted.below;
}
