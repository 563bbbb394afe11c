/** A simulated cluster behind the contract of real ones, so that every command works on it. */

import { assertUnreachable } from '../../base/assert.ts';
import {
  asLogIndex,
  asTerm,
  asWallClockTime,
  type LogIndex,
  type NodeId,
} from '../../base/brand.ts';
import { sleep } from '../../base/clock.ts';
import { ClusterError } from '../../base/cluster-error.ts';
import { isTransient, RpcError } from '../../base/errors.ts';
import type { MembershipRpcMethod } from '../../client/admin-results.ts';
import type { RouteOptions } from '../../client/call.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { type ActionHandlers, groupsOf, runHandler } from '../../cluster/action-handlers.ts';
import type {
  ActionGroup,
  ClusterAction,
  ClusterActionResult,
  MembershipChangeAction,
  RepairAction,
} from '../../cluster/actions.ts';
import type {
  ClusterDriver,
  ClusterEvent,
  ClusterEventKind,
  ClusterStatus,
  KeyStorageUsageByPrefix,
  ObservedNode,
} from '../../cluster/driver.ts';
import {
  type FaultAction,
  isLastingFaultAction,
  type LastingFaultAction,
} from '../../cluster/faults/cluster-faults.ts';
import { createBriefFault } from '../../cluster/faults/ended-faults.ts';
import { FaultController } from '../../cluster/faults/fault-controller.ts';
import { toActiveFault } from '../../cluster/faults/ledger.ts';
import { describeExpiries } from '../../cluster/status/expiry-event.ts';
import { listVoters } from '../../cluster/voters.ts';
import type { RpcMethodParamsInput } from '../../protocol/calls/methods.ts';
import type { RaftEvent, RaftStatus } from '../../protocol/raft/status.ts';
import type { LeaseExpiry } from '../../protocol/status/lease-expiry.ts';
import type { LogRow, MemberStatus } from '../../protocol/status/status.ts';
import { ExpiryBatcher } from '../../store/replica/expiry-batcher.ts';
import { formatServedLogRow } from '../../store/replica/log-row.ts';
import type { Replica } from '../../store/replica/replica.ts';
import type { SimCluster } from '../sim/machine/cluster.ts';
import type { SimNode } from '../sim/machine/node.ts';
import { VirtualFaultHost } from './virtual-fault-host.ts';
import { VIRTUAL_CLUSTER, virtualStatus } from './virtual-server.ts';

const REFUSALS: Partial<Record<ClusterAction['type'], string>> = {
  refill: 'A simulated node has no data folder, so it cannot be refilled.',
  stop: 'A simulated cluster stops when its scenario ends.',
};
const CHANGE_TIMEOUT_MS = 5_000;
const CHANGE_PAUSE_MS = 10;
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

interface VirtualDriverOptions {
  readonly cutsInFlight: boolean;
  readonly hasClientFaults: boolean;
}

export class VirtualDriver implements ClusterDriver {
  readonly kv: KvClient;
  readonly #expiries = new Map<NodeId, ExpiryBatcher>();
  readonly #handlers: ActionHandlers = {
    'process-faults': (action) => this.#runFault(action),
    'link-faults': (action) => this.#runFault(action),
    'node-faults': (action) => this.#runFault(action),
    'power-loss': (action) => this.#runFault(action),
    'transfer-leadership': ({ to }) => this.#transfer(to),
    elections: ({ node }) => this.#campaign(node),
    'member-changes': (action) => this.#changeMembers(action),
  };
  readonly actionGroups: readonly ActionGroup[];
  readonly #cluster: SimCluster;
  readonly #host: VirtualFaultHost;
  readonly #faults: FaultController;
  readonly #listeners = new Set<(event: ClusterEvent) => void>();
  readonly #onChange: () => void;
  /** The newest process of each node. After its end it still shows what is on the node's disk. */
  readonly #replicas = new Map<NodeId, Replica>();
  /** For each term, the virtual times at which its leader appended entries, by index. */
  readonly #appendedAt = new Map<number, Map<number, number>>();
  #seq = 0;

  /** `onChange` is called at each event that a running action may be waiting for. */
  constructor(
    cluster: SimCluster,
    kv: KvClient,
    onChange: () => void,
    { cutsInFlight, hasClientFaults }: VirtualDriverOptions,
  ) {
    if (hasClientFaults) {
      this.#handlers = { ...this.#handlers, 'client-faults': (action) => this.#runFault(action) };
    }

    this.actionGroups = groupsOf(this.#handlers);
    this.#onChange = onChange;
    this.kv = kv;
    this.#cluster = cluster;
    this.#host = new VirtualFaultHost(cluster);
    this.#host.cutsInFlight = cutsInFlight;
    this.#faults = new FaultController(this.#host, 'scenario');
  }

  readonly status = (): ClusterStatus => {
    const nodes = [...this.#cluster.nodes.values()].map((node) => this.#viewOf(node));
    const newest = Math.max(...nodes.map(({ status }) => status?.term ?? 0));
    return {
      name: VIRTUAL_CLUSTER,
      dir: null,
      nodes,
      leader: this.leader(),
      term: asTerm(newest),
      faults: this.#host.ledger.faults.map(toActiveFault),
      endedFaults: this.#host.endedFaults,
    };
  };

  /** The running leader with the highest term. It costs far less than `status`. */
  leader(): NodeId | null {
    let newest: { readonly id: NodeId; readonly term: number } | null = null;
    for (const { id, state, replica } of this.#cluster.nodes.values()) {
      if (
        (state === 'up' || state === 'opening') &&
        replica?.isLeader &&
        replica.term > (newest?.term ?? -1)
      ) {
        newest = { id, term: replica.term };
      }
    }
    return newest?.id ?? null;
  }

  observe({ id, replica }: SimNode, { role, term, lastIndex }: RaftStatus): void {
    if (replica !== null) this.#replicas.set(id, replica);
    const expired = this.#expiries.get(id)?.takeDue(this.#host.now());
    if (expired) this.#publish({ time: expired.time, node: id, ...describeExpiries(expired) });

    if (role !== 'leader') return;
    const times = this.#appendedAt.get(term) ?? new Map<number, number>();
    this.#appendedAt.set(term, times);
    for (
      let index: number = lastIndex;
      !times.has(index) && replica?.terms(asLogIndex(index), asLogIndex(index))[0] === term;
      index -= 1
    ) {
      times.set(index, this.#cluster.queue.now);
    }
  }

  /** The virtual time of an entry. The time in the entry itself comes from a node's wall clock. */
  appendedAt({ index, term }: LogRow): number {
    return this.#appendedAt.get(term)?.get(index) ?? 0;
  }

  /** The status that a running node sends to a console, with its links and sync times. */
  reportedStatus(id: NodeId): MemberStatus | null {
    const node = this.#cluster.nodes.get(id);
    return node?.state === 'up' ? (node.parts?.status() ?? null) : null;
  }

  /** What a node that does not run has on its disk: its term, its vote and its log. */
  storedStatus(id: NodeId): MemberStatus | null {
    const node = this.#cluster.nodes.get(id);
    const replica = this.#replicas.get(id);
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

  /**
   * What a killed process has written reaches the disk. After a power loss only what was synced is
   * certain.
   */
  #storedIndex(id: NodeId, { durableIndex, lastIndex }: RaftStatus): LogIndex {
    return this.#host.ledger.faults.some(
      ({ kind, nodes }) => kind === 'power-loss' && nodes.includes(id),
    )
      ? durableIndex
      : lastIndex;
  }

  readonly refresh = async (): Promise<void> => {};

  readonly ownsNodes = (): boolean => true;

  readonly onEvent = (listener: (event: ClusterEvent) => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  emit(node: NodeId, raft: RaftEvent, time: number): void {
    this.#publish({ time, node, kind: KINDS[raft.type], severity: 'info', text: raft.type, raft });
  }

  noteExpiry(node: NodeId, expiry: LeaseExpiry): void {
    const now = this.#host.now();
    this.#expiries.getOrInsert(node, new ExpiryBatcher()).add(expiry, now, asWallClockTime(now));
  }

  #publish(fields: Omit<ClusterEvent, 'seq' | 'fault'>): void {
    this.#seq += 1;
    const event: ClusterEvent = { seq: this.#seq, fault: null, ...fields };
    for (const listener of this.#listeners) listener(event);
  }

  readonly logRows = async (
    node: NodeId,
    from: LogIndex,
    limit: number,
  ): Promise<readonly LogRow[]> => this.readLog(node, from, limit);

  /** For a node that does not run, the entries on its disk. */
  readLog(id: NodeId, from: LogIndex, limit: number): readonly LogRow[] {
    const running = this.#cluster.nodes.get(id)?.replica ?? null;
    const replica = running ?? this.#replicas.get(id);
    if (replica === undefined) return [];
    const last =
      running === null ? this.#storedIndex(id, replica.coreStatus()) : Number.POSITIVE_INFINITY;
    return replica
      .entries(from, limit)
      .flatMap((entry) => (entry.index <= last ? formatServedLogRow(entry, replica) : []));
  }

  readonly usage = (prefix: string): Promise<KeyStorageUsageByPrefix> =>
    this.usageThrough(this.kv, prefix);

  async usageThrough(kv: KvClient, prefix: string): Promise<KeyStorageUsageByPrefix> {
    const { since, ...usage } = await kv.call('kv.usage', { prefix });
    // Callers compare `since` with the scenario's clock.
    const now = this.#cluster.leader()?.clock.wallTime();
    return {
      ...usage,
      since: since === null || now === undefined ? null : this.#host.now() - (now - since),
    };
  }

  readonly close = async (): Promise<void> => {};

  readonly act = async (action: ClusterAction): Promise<ClusterActionResult> => {
    const result = runHandler(this.#handlers, action);
    if (result === undefined) {
      throw new Error(REFUSALS[action.type] ?? `${action.type} does not work on simulated nodes.`);
    }
    return result;
  };

  #runFault(
    action: FaultAction | RepairAction,
  ): Promise<ClusterActionResult> | ClusterActionResult {
    if (isLastingFaultAction(action)) return this.#inject(action);
    if (action.type === 'rot') return this.#faults.rot(action, listVoters(this.status()));
    if (action.type === 'stall') return this.#stall(action.nodes, action.stallMs);
    return this.#faults.repair(action);
  }

  #campaign(node: NodeId): ClusterActionResult {
    this.#cluster.nodes.get(node)?.replica?.campaign();
    return { text: `asked ${node} to start an election`, fault: null };
  }

  async #changeMembers(action: MembershipChangeAction): Promise<ClusterActionResult> {
    switch (action.type) {
      case 'add-member':
        return this.#addMember(
          action.node ?? this.#cluster.unusedNodeId,
          action.staysLearner,
          action.force,
        );
      case 'remove-member':
        await this.#change('cluster.removeMember', { id: action.node, force: action.force });
        this.#cluster.removeNode(action.node);
        return { text: `${action.node} is not a member and has stopped`, fault: null };
      case 'promote-member':
        await this.#change('cluster.promoteMember', { id: action.node, force: action.force });
        return { text: `${action.node} has a vote`, fault: null };
      case 'update-member':
        throw new Error('Simulated nodes have no addresses.');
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

  async #stall(nodes: readonly NodeId[], ms: number): Promise<ClusterActionResult> {
    for (const node of nodes.flatMap((id) => this.#cluster.nodes.get(id) ?? [])) {
      node.pause();
      this.#cluster.queue.after(ms, () => node.resume());
    }
    await this.#faults.recordStall(nodes, ms);
    return { text: `stalled ${nodes.join(', ')}`, fault: null };
  }

  async #addMember(id: NodeId, learner: boolean, force: boolean): Promise<ClusterActionResult> {
    void this.#host.recordEnded([createBriefFault('start', [id], this.#host.now())]);
    this.#cluster.addNode(id).start();
    await this.#change('cluster.addMember', { id, url: `ws://${id}`, learner, force });
    if (learner) return { text: `${id} is running as a learner, without a vote`, fault: null };

    for (;;) {
      const { outgoing, voters } = (await this.kv.call('node.status', {}, this.#atLeader))
        .configuration;
      if (voters.includes(id) && outgoing.length === 0) {
        return { text: `${id} has caught up and is a voter`, fault: null };
      }
      await sleep(this.kv.runtime.clock, CHANGE_PAUSE_MS);
    }
  }

  /** Asks the leader for a member change, and again while another one is in progress. */
  async #change<M extends MembershipRpcMethod>(
    method: M,
    params: RpcMethodParamsInput<M>,
  ): Promise<unknown> {
    for (const end = this.#host.now() + CHANGE_TIMEOUT_MS; ;) {
      try {
        return await this.kv.call(method, params, { ...this.#atLeader, retry: false });
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
        const mayPass =
          error.data.reason === 'change-under-way' ||
          (isTransient(error) && error.outcome === 'definite');
        if (!mayPass || this.#host.now() >= end) throw new ClusterError(error.message);
        await sleep(this.kv.runtime.clock, CHANGE_PAUSE_MS);
      }
    }
  }

  get #atLeader(): RouteOptions {
    const leader = this.leader();
    return leader === null ? {} : { node: leader };
  }

  #transfer(to: NodeId): ClusterActionResult {
    const leader = this.leader();
    if (leader === null) throw new Error('There is no leader now.');
    if (leader === to) throw new Error(`${to} is already the leader.`);
    if (this.#cluster.nodes.get(to)?.state !== 'up') {
      throw new Error(`${to} is not running: it cannot become leader.`);
    }
    this.#cluster.nodes.get(leader)?.replica?.transferLeadership(to);
    return { text: `asked ${leader} to transfer leadership to ${to}`, fault: null };
  }

  #viewOf(node: SimNode): ObservedNode {
    const { id, state, replica } = node;
    const unlessPaused = state === 'up' || state === 'opening' ? 'up' : 'down';
    return {
      id,
      url: `virtual:${id}`,
      pid: null,
      state: state === 'paused' ? 'paused' : unlessPaused,
      status: replica === null ? null : virtualStatus(node, replica),
      seenAt: this.#cluster.queue.now,
    };
  }
}
