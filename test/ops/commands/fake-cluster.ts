/** A cluster in memory for tests of commands: an ordered map, a scripted picture, and a list of the actions asked for. */
import { asNodeId, asRevision, asTerm } from '../../../src/base/brand.ts';
import type { RpcError } from '../../../src/base/errors.ts';
import type { TransactionalKvClient } from '../../../src/client/transactional-client.ts';
import type {
  ActiveFault,
  ClusterAction,
  ClusterDriver,
  ClusterDriverCapability,
  ClusterStatus,
  NodeProcessState,
} from '../../../src/ops/cluster/driver.ts';
import type { CommandContext } from '../../../src/ops/commands/command.ts';
import type { KeyValue } from '../../../src/store/kv/commands.ts';
import { fakeTransactions } from './fake-transactions.ts';

export interface FakeCluster extends ClusterDriver {
  readonly kv: TransactionalKvClient;
  readonly actions: ClusterAction[];
  readonly store: Map<string, KeyValue>;
  /** The next call of the store fails with this. */
  failWith: RpcError | null;
  closed: boolean;
}

const ALL: readonly ClusterDriverCapability[] = [
  'process-faults',
  'link-faults',
  'node-faults',
  'power-loss',
  'transfer-leadership',
  'elections',
  'stop-cluster',
  'detach',
];

export function clusterStatusOf(
  count: number,
  options: { leader?: string | null; states?: Readonly<Record<string, NodeProcessState>>; faults?: readonly ActiveFault[] } = {},
): ClusterStatus {
  const leader = options.leader === undefined ? 'n1' : options.leader;
  return {
    name: 'test',
    dir: null,
    nodes: Array.from({ length: count }, (_, i) => ({
      id: asNodeId(`n${i + 1}`),
      url: `ws://127.0.0.1:${7001 + i}/`,
      pid: 4_000 + i,
      state: options.states?.[`n${i + 1}`] ?? 'up',
      status: null,
      seenAt: null,
    })),
    leader: leader === null ? null : asNodeId(leader),
    term: asTerm(3),
    faults: options.faults ?? [],
  };
}

export function faultOf(id: number, kind: ActiveFault['kind'], command: string, nodes: readonly string[] = []): ActiveFault {
  return { id, kind, command, nodes: nodes.map(asNodeId), since: 0, until: null, owner: 'cli' };
}

export function fakeCluster(
  status: ClusterStatus = clusterStatusOf(5),
  capabilities: readonly ClusterDriverCapability[] = ALL,
): FakeCluster {
  const store = new Map<string, KeyValue>();
  const actions: ClusterAction[] = [];
  const cluster: FakeCluster = {
    actions,
    store,
    failWith: null,
    closed: false,
    capabilities: new Set(capabilities),
    ownsNodes: false,
    kv: fakeKv(store, () => {
      const error = cluster.failWith;
      cluster.failWith = null;
      if (error !== null) throw error;
    }),
    status: () => status,
    refresh: async () => {},
    onStatus: () => () => {},
    onEvent: () => () => {},
    logRows: async () => [],
    checks: () => null,
    onChecks: () => () => {},
    noteAcknowledged: () => {},
    act: async (action) => {
      actions.push(action);
      return { text: `did ${action.type}`, fault: 'forMs' in action ? 1 : null };
    },
    detach: () => {},
    close: async () => {
      cluster.closed = true;
    },
  };
  return cluster;
}

export function contextOf(driver: ClusterDriver, overrides: Partial<CommandContext> = {}): CommandContext {
  return { driver, marked: [], cursor: null, signal: new AbortController().signal, ...overrides };
}

function fakeKv(store: Map<string, KeyValue>, check: () => void): TransactionalKvClient {
  const state = { store, leases: new Map<number, number>(), revision: 0, check };
  const calls = fakeTransactions(state);
  return {
    ...calls,
    get: async (key) => {
      check();
      return { kv: store.get(key) ?? null, revision: state.revision };
    },
    cas: async (key, expect, value) => {
      check();
      const current = store.get(key)?.value ?? null;
      if (current !== expect) return { swapped: false, current, revision: state.revision };
      return { swapped: true, current: value, revision: (await calls.put(key, value)).revision };
    },
    retryUnknown: async () => null,
    watch: async function* ({ key }) {
      check();
      for (const kv of store.values())
        if (key === undefined || kv.key === key) yield { type: 'put', key: kv.key, revision: kv.modRevision, kv };
    },
    history: async (key) => {
      check();
      const kv = store.get(key);
      const versions = kv === undefined ? [] : [{ type: 'put' as const, revision: kv.modRevision, kv, origin: null }];
      return { versions, more: false, compactedBelow: asRevision(0), revision: asRevision(state.revision) };
    },
    range: async (query) => {
      check();
      const bytes = (text: string): Buffer => Buffer.from(text);
      const prefix = query.prefix ?? '';
      const end = query.end ?? null;
      const all = [...store.values()]
        .filter(({ key }) => key.startsWith(prefix) && Buffer.compare(bytes(key), bytes(query.start ?? '')) >= 0)
        .filter(({ key }) => end === null || Buffer.compare(bytes(key), bytes(end)) < 0)
        .sort((a, b) => Buffer.compare(bytes(a.key), bytes(b.key)));
      if (query.reverse === true) all.reverse();
      const limit = query.limit === undefined || query.limit === 0 ? 1_000 : Math.min(query.limit, 1_000);
      const kvs = query.countOnly === true ? [] : all.slice(0, limit);
      const shown = query.keysOnly === true ? kvs.map((kv) => ({ ...kv, value: '' })) : kvs;
      return { kvs: shown, count: all.length, more: kvs.length < all.length, revision: asRevision(state.revision) };
    },
  };
}
