/** A simulated cluster behind the contract of real ones, so that every command works on it. */
import { assertUnreachable } from '../../base/assert.ts';
import { asLogIndex, asTerm, type LogIndex, type NodeId } from '../../base/brand.ts';
import { ClusterError } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import type { MembershipRpcMethod } from '../../client/admin-results.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type {
  ClusterAction,
  ClusterActionResult,
  ClusterDriver,
  ClusterEvent,
  ClusterEventKind,
  ClusterStatus,
  DriverCapability,
  KeyStorageUsageByPrefix,
  ObservedNode,
} from '../../ops/cluster/driver.ts';
import { FaultController } from '../../ops/cluster/faults/fault-controller.ts';
import { toActiveFault } from '../../ops/cluster/faults/ledger.ts';
import { isLastingFaultAction, type LastingFaultAction } from '../../store/fault/cluster-faults.ts';
import type { RaftEvent, RaftStatus } from '../../store/raft/messages.ts';
import { formatRaftLogRow } from '../../store/replica/log-row.ts';
import type { KvReplica } from '../../store/replica/replica.ts';
import type { LogRow, MemberStatus } from '../../store/replica/status.ts';
import type { RpcMethodParamsInput } from '../../store/wire/methods.ts';
import type { SimCluster } from '../sim/machine/cluster.ts';
import type { SimNode } from '../sim/machine/node.ts';
import { VirtualFaultHost } from './virtual-fault-host.ts';
import { VIRTUAL_CLUSTER, virtualStatus } from './virtual-server.ts';

const CAPABILITIES: readonly DriverCapability[] = [
  'process-faults',
  'link-faults',
  'node-faults',
  'power-loss',
  'transfer-leadership',
  'elections',
  'member-changes',
];
const CHANGE_TIMEOUT_MS = 5_000;
const KINDS: Readonly<Record<RaftEvent['type'], ClusterEventKind>> = {
  role: 'role',
  election: 'election',
  'vote-cast': 'vote',
  'vote-received': 'vote',
  truncated: 'log',
  snapshot: 'log',
  transfer: 'role',
  repair: 'log',
};

export class SimulatedClusterDriver implements ClusterDriver {
  readonly capabilities: ReadonlySet<DriverCapability> = new Set(CAPABILITIES);
  readonly kv: KvClient;
  readonly ownsNodes = true;
  readonly #cluster: SimCluster;
  readonly #host: VirtualFaultHost;
  readonly #faults: FaultController;
  readonly #listeners = new Set<(event: ClusterEvent) => void>();
  readonly #onChange: () => void;
  /** The newest process of each node. After its end it still shows what is on the node's disk. */
  readonly #replicas = new Map<NodeId, KvReplica>();
  /** For each term, the virtual times at which its leader appended entries, by index. */
  readonly #appendedAt = new Map<number, Map<number, number>>();
  #seq = 0;

  /** `onChange` is called at each event that a running action may be waiting for. */
  constructor(cluster: SimCluster, kv: KvClient, onChange: () => void = () => {}, cutsInFlight = false) {
    this.#onChange = onChange;
    this.kv = kv;
    this.#cluster = cluster;
    this.#host = new VirtualFaultHost(cluster);
    this.#host.cutsInFlight = cutsInFlight;
    this.#faults = new FaultController(this.#host, 'scenario');
  }

  status(): ClusterStatus {
    const nodes = [...this.#cluster.nodes.values()].map((node) => this.#viewOf(node));
    const leaders = nodes.filter(({ state, status }) => state === 'up' && status?.role === 'leader');
    const newest = Math.max(...nodes.map(({ status }) => status?.term ?? 0));
    const leader = leaders.reduce<ObservedNode | null>(
      (best, node) => ((node.status?.term ?? 0) > (best?.status?.term ?? -1) ? node : best),
      null,
    );
    return {
      name: VIRTUAL_CLUSTER,
      dir: null,
      nodes,
      leader: leader?.id ?? null,
      term: asTerm(newest),
      faults: this.#host.ledger.faults.map(toActiveFault),
    };
  }

  observe({ id, replica }: SimNode, { role, term, lastIndex }: RaftStatus): void {
    if (replica !== null) this.#replicas.set(id, replica);
    if (role !== 'leader') return;
    const times = this.#appendedAt.get(term) ?? new Map<number, number>();
    this.#appendedAt.set(term, times);
    for (
      let index: number = lastIndex;
      !times.has(index) && replica?.terms(asLogIndex(index), asLogIndex(index))[0] === term;
      index -= 1
    )
      times.set(index, this.#cluster.queue.now);
  }

  /** The virtual time of an entry. The time in the entry itself comes from a node's wall clock. */
  appendedAt({ index, term }: LogRow): number {
    return this.#appendedAt.get(term)?.get(index) ?? 0;
  }

  /** What a node that does not run has on its disk: its term, its vote and its log. */
  storedStatus(id: NodeId): MemberStatus | null {
    const [node, replica] = [this.#cluster.nodes.get(id), this.#replicas.get(id)];
    if (node === undefined || replica === undefined) return null;
    const status = virtualStatus(node, replica);
    const { commitIndex, tail, role } = status;
    const lastIndex = this.#storedIndex(id, status);
    const terms = tail.terms.slice(0, Math.max(0, lastIndex - tail.first + 1));
    return {
      ...status,
      role: role === 'learner' ? role : 'follower',
      leader: null,
      votes: null,
      election: null,
      peers: [],
      lastIndex,
      lastTerm: terms.at(-1) ?? status.lastTerm,
      commitIndex: asLogIndex(Math.min(commitIndex, lastIndex)),
      tail: { first: tail.first, terms },
    };
  }

  /** What a killed process has written reaches the disk. After a power loss only what was synced is certain. */
  #storedIndex(id: NodeId, { durableIndex, lastIndex }: RaftStatus): LogIndex {
    return this.#host.ledger.faults.some(({ kind, nodes }) => kind === 'power-loss' && nodes.includes(id))
      ? durableIndex
      : lastIndex;
  }

  refresh(): Promise<void> {
    return Promise.resolve();
  }

  /** Never calls a listener for changes of the simulated cluster's status: `status()` always returns the current one. */
  onStatus(): () => void {
    return () => {};
  }

  onEvent(listener: (event: ClusterEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  emit(node: NodeId, raft: RaftEvent, time: number): void {
    this.#seq += 1;
    const event: ClusterEvent = {
      seq: this.#seq,
      time,
      node,
      kind: KINDS[raft.type],
      severity: 'info',
      text: raft.type,
      fault: null,
      raft,
    };
    for (const listener of this.#listeners) listener(event);
  }

  /** Returns null, since the simulator itself checks all Raft invariants after every step, and throws on a violation. */
  checks(): null {
    return null;
  }

  onChecks(): () => void {
    return () => {};
  }

  noteAcknowledged(): void {}

  async logRows(node: NodeId, from: LogIndex, limit: number): Promise<readonly LogRow[]> {
    return this.readLog(node, from, limit);
  }

  /** For a node that does not run, the entries on its disk. */
  readLog(id: NodeId, from: LogIndex, limit: number): readonly LogRow[] {
    const running = this.#cluster.nodes.get(id)?.replica ?? null;
    const replica = running ?? this.#replicas.get(id);
    if (replica === undefined) return [];
    const last = running === null ? this.#storedIndex(id, replica.coreStatus()) : Number.POSITIVE_INFINITY;
    return replica.entries(from, limit).flatMap((entry) => (entry.index <= last ? formatRaftLogRow(entry) : []));
  }

  usage(prefix: string): Promise<KeyStorageUsageByPrefix> {
    return this.usageThrough(this.kv, prefix);
  }

  async usageThrough(kv: KvClient, prefix: string): Promise<KeyStorageUsageByPrefix> {
    const { since, ...usage } = await kv.call('kv.usage', { prefix });
    // Callers compare `since` with the scenario's clock.
    const now = this.#cluster.leader()?.clock.wallTime();
    return { ...usage, since: since === null || now === undefined ? null : this.#host.now() - (now - since) };
  }

  detach(): void {}

  close(): Promise<void> {
    return Promise.resolve();
  }

  async act(action: ClusterAction): Promise<ClusterActionResult> {
    if (isLastingFaultAction(action)) return this.#inject(action);
    switch (action.type) {
      case 'stall':
        return this.#stall(action.nodes, action.stallMs);
      case 'restart':
        return this.#faults.restart(action.nodes);
      case 'resume':
        return this.#faults.resume(action.nodes);
      case 'heal':
        return this.#faults.heal(action.fault);
      case 'undo':
        return this.#faults.undo();
      case 'transfer':
        return this.#transfer(action.to);
      case 'campaign':
        this.#cluster.nodes.get(action.node)?.replica?.campaign();
        return { text: `asked ${action.node} to start an election`, fault: null };
      case 'rot':
        return this.#faults.rot(action);
      case 'refill':
        throw new Error('A simulated node has no data folder, so it cannot be refilled.');
      case 'add-member':
        return this.#addMember(action.node ?? this.#cluster.unusedNodeId, action.staysLearner, action.force);
      case 'remove-member':
        await this.#change('cluster.removeMember', { id: action.node, force: action.force });
        this.#cluster.removeNode(action.node);
        return { text: `${action.node} is not a member and has stopped`, fault: null };
      case 'promote-member':
        await this.#change('cluster.promoteMember', { id: action.node, force: action.force });
        return { text: `${action.node} has a vote`, fault: null };
      case 'update-member':
        throw new Error('Simulated nodes have no addresses.');
      case 'compact':
      case 'defragment':
      case 'disarm':
        throw new Error('A simulated node has no database file.');
      case 'stop':
        throw new Error('A simulated cluster stops when its scenario ends.');
      default:
        return assertUnreachable(action);
    }
  }

  async #inject(action: LastingFaultAction): Promise<ClusterActionResult> {
    const result = await this.#faults.set(action);
    if (action.forMs === null) return result;
    this.#cluster.queue.after(action.forMs, () => {
      this.#onChange();
      void this.#faults.expire(this.#host.now());
    });
    return result;
  }

  #stall(nodes: readonly NodeId[], ms: number): ClusterActionResult {
    for (const node of nodes.flatMap((id) => this.#cluster.nodes.get(id) ?? [])) {
      node.pause();
      this.#cluster.queue.after(ms, () => node.resume());
    }
    return { text: `stalled ${nodes.join(', ')}`, fault: null };
  }

  async #addMember(id: NodeId, learner: boolean, force: boolean): Promise<ClusterActionResult> {
    this.#cluster.addNode(id).start();
    await this.#change('cluster.addMember', { id, url: `ws://${id}`, learner, force });
    if (learner) return { text: `${id} is running as a learner, without a vote`, fault: null };
    for (;;) {
      const { outgoing, voters } = (await this.kv.call('node.status', {})).configuration;
      if (voters.includes(id) && outgoing.length === 0) return { text: `${id} has caught up and is a voter`, fault: null };
    }
  }

  /** Asks the leader for a member change, and again while another one is in progress. */
  async #change<M extends MembershipRpcMethod>(method: M, params: RpcMethodParamsInput<M>): Promise<unknown> {
    for (const end = this.#host.now() + CHANGE_TIMEOUT_MS; ; ) {
      try {
        return await this.kv.call(method, params);
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
        if (error.data.reason !== 'change-under-way' || this.#host.now() >= end) throw new ClusterError(error.message);
      }
    }
  }

  #transfer(to: NodeId): ClusterActionResult {
    const { leader } = this.status();
    if (leader === null) throw new Error('There is no leader now.');
    if (leader === to) throw new Error(`${to} is already the leader.`);
    if (this.#cluster.nodes.get(to)?.state !== 'up') throw new Error(`${to} is not running: it cannot become leader.`);
    this.#cluster.nodes.get(leader)?.replica?.transferLeadership(to);
    return { text: `asked ${leader} to transfer leadership to ${to}`, fault: null };
  }

  #viewOf(node: SimNode): ObservedNode {
    const { id, state, replica } = node;
    const runs = state === 'up' || state === 'opening';
    return {
      id,
      url: `virtual:${id}`,
      pid: null,
      state: state === 'paused' ? 'paused' : runs ? 'up' : 'down',
      status: replica === null ? null : virtualStatus(node, replica),
      seenAt: this.#cluster.queue.now,
    };
  }
}
