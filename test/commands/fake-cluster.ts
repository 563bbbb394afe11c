/**
 * A cluster in memory for tests of commands: the real state machine, a scripted picture, and a list
 * of the actions asked for.
 */

import { asNodeId, asTerm } from '../../src/base/brand.ts';
import type { RpcError } from '../../src/base/errors.ts';
import { KvClient } from '../../src/client/kv-client.ts';
import type { ClusterAction } from '../../src/cluster/actions.ts';
import type {
  ActiveFault,
  ClusterDriver,
  ClusterStatus,
  DriverCapability,
  NodeProcessState,
} from '../../src/cluster/driver.ts';
import { parseStoredFault } from '../../src/cluster/faults/active-fault.ts';
import type { CommandContext } from '../../src/commands/command.ts';
import type { KeyValue } from '../../src/protocol/keys/key-value.ts';
import { partsFor } from '../support/fake-driver.ts';
import { FakeStore, fakeBackend } from '../support/fake-kv.ts';

export interface FakeCluster extends ClusterDriver {
  status: ClusterDriver['status'];
  act: ClusterDriver['act'];
  readonly kv: KvClient;
  readonly actions: ClusterAction[];
  readonly store: ReadonlyMap<string, KeyValue>;
  /** The next call of the store fails with this. */
  failWith: RpcError | null;
  closed: boolean;
}

const ALL: readonly DriverCapability[] = [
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
  options: {
    leader?: string | null;
    states?: Readonly<Record<string, NodeProcessState>>;
    faults?: readonly ActiveFault[];
  } = {},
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

export function faultOf(
  id: number,
  kind: ActiveFault['kind'],
  command: string,
  nodes: readonly string[] = [],
): ActiveFault {
  return parseStoredFault({
    id,
    kind,
    command,
    nodes: nodes.map(asNodeId),
    since: 0,
    until: null,
    owner: 'cli',
  });
}

export function fakeCluster(
  status: ClusterStatus = clusterStatusOf(5),
  capabilities: readonly DriverCapability[] = ALL,
  store: FakeStore = new FakeStore(),
): FakeCluster {
  store.term = asTerm(3);
  const actions: ClusterAction[] = [];
  const cluster: FakeCluster = {
    actions,
    store: store.rows,
    failWith: null,
    closed: false,
    ...partsFor(capabilities),
    kv: new KvClient(
      fakeBackend(store, () => {
        const error = cluster.failWith;
        cluster.failWith = null;
        if (error !== null) throw error;
      }),
    ),
    status: () => status,
    refresh: async () => {},
    onEvent: () => () => {},
    act: async (action) => {
      actions.push(action);
      return { text: `did ${action.type}`, fault: 'forMs' in action ? 1 : null };
    },
    close: async () => {
      cluster.closed = true;
    },
  };

  return cluster;
}

export function contextOf(
  driver: ClusterDriver,
  overrides: Partial<CommandContext> = {},
): CommandContext {
  return { driver, marked: [], cursor: null, signal: new AbortController().signal, ...overrides };
}
