/** Combines node reports, process states and the fault ledger into cluster statuses and events. */

import type { NodeId } from '../../base/brand.ts';
import { type ConnectFailureCause, NO_ANSWER, RpcError } from '../../base/errors.ts';
import { findLeaderLoss } from '../../base/text/election-reason.ts';
import { describeMemberChange } from '../../base/text/member-text.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import type { LiveChecks } from '../../cluster/checks/live-checks.ts';
import type {
  ActiveFault,
  ClusterEvent,
  EndedFault,
  NodeRoute,
  ObservedNode,
} from '../../cluster/driver.ts';
import { isClientFaultAction } from '../../cluster/faults/client-faults.ts';
import { haveSameLinks } from '../../cluster/faults/link-faults.ts';
import { addRaftEventFacts } from '../../cluster/status/add-reason-facts.ts';
import { dateHeal, describeRunChange } from '../../cluster/status/change-events.ts';
import { EventFormatter } from '../../cluster/status/event-formatter.ts';
import { describeExpiries } from '../../cluster/status/expiry-event.ts';
import { describeSilence, judgeSilentNode } from '../../cluster/status/silent-nodes.ts';
import type { ClusterStatusStore } from '../../cluster/status/status-store.ts';
import { readActiveFaults, readEndedFaults } from '../../hosting/local/folder/ledger-file.ts';
import { hasMemoryList } from '../../hosting/local/folder/memory-list.ts';
import {
  findNodeExitError,
  hasNodeStoppedInOrder,
} from '../../hosting/local/processes/node-log-file.ts';
import { findNodeProcess } from '../../hosting/local/processes/processes.ts';
import { AddressProbes } from '../../protocol/connection/address-probes.ts';
import { describeStateDivergence, type StateDivergence } from '../../protocol/status/divergence.ts';
import type { MemberStatus, NodeEvent } from '../../protocol/status/status.ts';
import { FolderWatch } from './folder-watch.ts';
import type { MemberTracker } from './member-tracker.ts';
import { NodeWatch } from './node-watch.ts';

/** Used if the system has no file notifications, or if a fault expires by itself. */
const POLL_MS = 500;
/** Used while file notifications, closed connections and missing heartbeats report the changes. */
const SLOW_POLL_MS = 10_000;
/**
 * Nodes send their status every second. After this time without one, the node's process is checked.
 */
const SILENT_MS = 1_400;

const REMEMBERED_EVENTS = 512;
const PROCESS_FAULTS: readonly ActiveFault['kind'][] = ['kill', 'pause', 'power-loss'];

export interface ClusterMonitorOptions {
  readonly client: ClusterClient;
  readonly statuses: ClusterStatusStore;
  readonly members: Pick<MemberTracker, 'poll' | 'onStatus'>;
  /**
   * Folder of the cluster. Null if it is known only by URLs: a node then counts as up while it is
   * connected.
   */
  readonly dir: string | null;
  readonly checks: Pick<LiveChecks, 'observe' | 'event' | 'lost'>;
  readonly routeOf?: ((id: NodeId) => NodeRoute | undefined) | undefined;
  /**
   * Called after each periodic check of the node processes, and when a pause has ended, to end the
   * faults that are over.
   */
  readonly onPoll: () => void;
}

export class ClusterWatch {
  readonly #options: ClusterMonitorOptions;
  readonly #words = new EventFormatter();
  readonly #listeners = new Set<(event: ClusterEvent) => void>();
  readonly #nodes = new Map<NodeId, NodeWatch>();
  readonly #probes = new AddressProbes((id) => this.#noteAnswer(id));
  /** When the connection to a node closed, which dates the end of its process. */
  readonly #closedAt = new Map<NodeId, number>();
  readonly #seenMembers = new Set<NodeId>();
  #folder: FolderWatch | null = null;
  #timer: NodeJS.Timeout | null = null;
  #polling: Promise<void> | null = null;
  #lookedAt = Number.NEGATIVE_INFINITY;
  #started = false;
  #stopped = false;
  #lookedOnce = false;
  #seq = 0;
  #configuration: MemberStatus['configuration'] | null = null;
  #past: ClusterEvent[] = [];

  constructor(options: ClusterMonitorOptions) {
    this.#options = options;
    if (options.dir === null) {
      for (const { id } of options.statuses.status.nodes) {
        options.statuses.updateNode(id, { unknown: 'it has not been asked yet' });
      }
    }
  }

  start(): void {
    this.#started = true;
    this.#followNodes();
    if (this.#options.dir !== null) this.#schedulePoll();
  }

  #followNodes(): void {
    if (!this.#started || this.#stopped) return;
    const { client, statuses, dir } = this.#options;
    const ids = statuses.status.nodes.map(({ id }) => id);
    for (const [id, node] of this.#nodes) {
      if (ids.includes(id)) continue;
      node.stop();
      this.#nodes.delete(id);
    }

    // A local cluster is replaced when its folder says so.
    const onOtherCluster = (): void => {
      if (dir === null) {
        statuses.updateReplaced([...this.#nodes.values()].every(({ connected }) => !connected));
      }
    };

    for (const id of ids) {
      if (this.#nodes.has(id)) continue;
      const onConnected = (connected: boolean): void => this.#onConnection(id, connected);
      const onEvent = (event: NodeEvent): void => this.#onEvent(event);
      const onFailure = (error: unknown): void => this.noteFailure(id, error);
      const onLate = (): void => this.#noteSilence(id, NO_ANSWER.silence, 'silent');
      this.#nodes.set(
        id,
        new NodeWatch({
          client,
          node: id,
          onEvent,
          onConnected,
          onFailure,
          onLate,
          onOtherCluster,
        }),
      );
    }

    this.#folder?.stop();
    if (dir !== null) this.#folder = new FolderWatch(dir, ids, () => void this.#pollAgain());
  }

  stop(): void {
    this.#stopped = true;
    this.#probes.stop();
    this.#folder?.stop();
    if (this.#timer !== null) clearTimeout(this.#timer);
    for (const node of this.#nodes.values()) node.stop();
    this.#listeners.clear();
  }

  /** Replays the past events, sorted by time and not by arrival, then reports each new one. */
  onEvent(listener: (event: ClusterEvent) => void): () => void {
    for (const event of this.#past.toSorted((a, b) => a.time - b.time || a.seq - b.seq)) {
      listener(event);
    }
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  noteStatus(id: NodeId, status: MemberStatus): void {
    const { dir, routeOf, statuses } = this.#options;
    const state = dir === null ? ({ state: 'up', route: routeOf?.(id) } as const) : {};
    statuses.updateNode(id, {
      ...state,
      status,
      seenAt: performance.now(),
      silence: undefined,
      unknown: undefined,
      answer: undefined,
    });
    this.#judgeSilentNodes();
  }

  noteFailure(id: NodeId, error: unknown): void {
    const { dir, statuses } = this.#options;
    const silence = describeSilence(statuses.node(id)?.url ?? '', error);
    const stated = error instanceof RpcError ? error.data.failureCause : undefined;
    // A process on this machine that does not listen is starting or has ended.
    if (dir !== null && stated === 'not-listening') return;

    this.#noteSilence(id, silence, stated);
    // The peers probe an address that only they reach.
    const node = statuses.node(id);
    const cause = node?.failureCause ?? 'other';
    if (
      dir === null &&
      node?.silence !== undefined &&
      node.route === undefined &&
      cause !== 'untried'
    ) {
      this.#probes.noteFailure(id, node.url, node.silence, cause);
    }
  }

  /**
   * Waits until it is known what answers at the failing addresses. For a silent one, that takes
   * over a second.
   */
  awaitAnswers(which: 'all' | 'prompt'): Promise<void> {
    return this.#probes.settle((cause) => which === 'all' || cause !== 'silent');
  }

  #noteAnswer(id: NodeId): void {
    const { statuses } = this.#options;
    statuses.updateNode(id, {
      answer: this.#probes.answerOf(id, statuses.node(id)?.silence ?? ''),
    });
  }

  #noteSilence(id: NodeId, silence: string, failureCause: ConnectFailureCause | undefined): void {
    this.#options.statuses.updateNode(id, {
      silence,
      failureCause,
      route: this.#options.routeOf?.(id),
    });
    this.#noteAnswer(id);
    this.#judgeSilentNodes();
  }

  #judgeSilentNodes(): void {
    const { dir, statuses } = this.#options;
    const { nodes } = statuses.status;
    for (const node of nodes) {
      statuses.updateNode(node.id, judgeSilentNode(node, nodes, dir !== null));
    }
  }

  breach(text: string): void {
    this.#emit(null, 'note', 'error', text);
  }

  /**
   * Reads the node processes and the active faults. Never rejects: after an error, the next call
   * tries again.
   */
  poll(): Promise<void> {
    this.#polling ??= this.#pollAll()
      .catch((error: unknown) =>
        this.#emit(null, 'note', 'warn', `cannot read the cluster's status: ${String(error)}`),
      )
      .finally(() => {
        this.#polling = null;
      });
    return this.#polling;
  }

  /**
   * Reads the node processes and active faults again, after a read that is still running has ended.
   */
  async #pollAgain(): Promise<void> {
    await this.#polling;
    await this.poll();
  }

  #schedulePoll(): void {
    if (this.#stopped) return;
    const isWatched =
      this.#folder?.works === true &&
      this.#options.statuses.status.faults.every(({ until }) => until === null);
    const due = async (): Promise<void> => {
      await this.poll();
      this.#options.onPoll();
      this.#schedulePoll();
    };
    this.#timer = setTimeout(() => void due(), isWatched ? SLOW_POLL_MS : POLL_MS);
  }

  /**
   * Checks the processes if a message from `id` contradicts the status: that node runs, and others
   * may be silent.
   */
  #notice(id: NodeId): void {
    const now = performance.now();
    if (now - this.#lookedAt < POLL_MS) return;
    const isStrange = ({ id: other, state, seenAt }: ObservedNode): boolean =>
      other === id ? state !== 'up' : state === 'up' && seenAt !== null && now - seenAt > SILENT_MS;
    if (this.#options.statuses.status.nodes.some(isStrange)) void this.poll();
  }

  /** Reports an event for a fault that ends immediately, and so is not in the fault ledger. */
  reportFault(text: string, facts: Pick<ClusterEvent, 'action' | 'nodes' | 'lengthMs'>): void {
    this.#emit(null, 'fault', 'warn', text, facts);
  }

  async #pollAll(): Promise<void> {
    const { dir, statuses } = this.#options;
    if (dir === null) return;

    this.#lookedAt = performance.now();
    // A new member is known to be starting before it is listed.
    const readStarts = async (): Promise<void> => {
      const ended = await readEndedFaults(dir);
      statuses.updateFaults(statuses.status.faults, ended);
    };

    if (await this.#options.members.poll(readStarts)) this.#followNodes();
    const first = !this.#lookedOnce;
    const [active, ...found] = await Promise.all([
      readActiveFaults(dir),
      ...statuses.status.nodes.map(async ({ id }) => ({ id, ...(await findNodeProcess(dir, id)) })),
    ]);

    const ended = await readEndedFaults(dir);
    this.#lookedOnce = true;
    if (!first) this.#reportFaults(statuses.status.faults, active, ended);

    // The cluster status is updated with faults before processes: faults explain why a process has
    // ended.
    statuses.updateFaults(active, ended);
    statuses.updateRecoveryNeed(found.every(({ state }) => state === 'down') && hasMemoryList(dir));
    for (const { id, state, pid, isStopped = false } of found) {
      const old = statuses.node(id);
      if (old === null) continue;
      statuses.updateProcess(
        id,
        { state, pid, isStopped },
        this.#nodes.get(id)?.connected ?? false,
      );
      if (state !== 'down') {
        statuses.updateNode(id, { exitReason: undefined, exitCause: undefined });
      } else if (!isStopped) {
        const exit = await findNodeExitError(dir, id);
        statuses.updateNode(id, {
          exitReason: exit?.reason.slice(0, 1_000),
          exitCause: exit?.cause,
        });
      }
      if (!first) await this.#reportProcess(old, { state, pid });
      if (state === 'up') this.#nodes.get(id)?.retryNow();
    }

    this.#judgeSilentNodes();
  }

  #reportFaults(
    old: readonly ActiveFault[],
    now: readonly ActiveFault[],
    ended: readonly EndedFault[],
  ): void {
    for (const { id, kind, label, nodes, since } of now) {
      // The event for a new fault has the time of injection: effects of the fault may be reported
      // before the ledger is read.
      if (!old.some((each) => each.id === id)) {
        this.#emit(null, 'fault', 'warn', label, { fault: id, time: since, action: kind, nodes });
      }
    }

    for (const fault of old) {
      if (now.some(({ id }) => id === fault.id)) continue;
      const word = now.some((each) => replaces(each, fault)) ? 'replaced' : 'healed';
      const isOfClients = isClientFaultAction({ type: fault.kind });
      const isOfProcess = PROCESS_FAULTS.includes(fault.kind);
      this.#emit(null, 'fault', 'info', `${word}: ${fault.label}`, {
        ...(isOfClients && { action: fault.kind }),
        fault: fault.id,
        ...(word === 'healed' && { change: word }),
        ...(word === 'healed' && !isOfClients && !isOfProcess && { healedFault: fault.label }),
        time: dateHeal(fault, ended, Date.now()),
      });
    }
  }

  async #reportProcess(
    old: ObservedNode,
    { state, pid }: Pick<ObservedNode, 'state' | 'pid'>,
  ): Promise<void> {
    const { id } = old;
    if (state === old.state && pid === old.pid) return;

    if (state === 'down' || (old.pid !== null && pid !== old.pid)) {
      this.#words.forget(id);
      await this.#reportExit(old);
    }

    const { statuses } = this.#options;
    const context = {
      cluster: statuses.status,
      events: this.#past,
      wall: Date.now(),
      now: performance.now(),
    };

    const { events, outsidePause } = describeRunChange(old, { state, pid }, context);
    if (outsidePause !== undefined) statuses.addOutsidePause(outsidePause);
    for (const { severity, text, ...details } of events) {
      this.#emit(id, 'process', severity, text, details);
    }

    if (old.state === 'paused') this.#options.onPoll();
  }

  async #reportExit({ id, pid, status }: ObservedNode): Promise<void> {
    const { dir, statuses } = this.#options;
    const time = this.#closedAt.get(id) ?? Date.now();
    this.#closedAt.delete(id);
    const killed = statuses.status.faults.findLast(
      ({ kind, nodes }) => (kind === 'kill' || kind === 'power-loss') && nodes.includes(id),
    );
    if (killed !== undefined || dir === null) {
      return this.#emit(id, 'process', 'warn', `killed (pid ${pid})`, {
        time: killed?.since ?? time,
        change: 'killed',
      });
    }

    const isRemoved =
      this.#configuration !== null && !listMembers(this.#configuration).includes(id);
    if (isRemoved) {
      return this.#emit(id, 'process', 'info', `stopped after its removal (pid ${pid})`, { time });
    }

    const startedAt = (status?.wallTime ?? Date.now()) - (status?.uptimeMs ?? 0);
    const isOrderly =
      statuses.node(id)?.isStopped === true || (await hasNodeStoppedInOrder(dir, id, startedAt));
    const details = { time, change: 'ended' } as const;
    if (isOrderly) return this.#emit(id, 'process', 'warn', `stopped (pid ${pid})`, details);

    const last = await findNodeExitError(dir, id);
    const cause = last === undefined ? '' : `; its log says: ${last.reason.slice(0, 200)}`;
    this.#emit(id, 'process', 'error', `ended (pid ${pid})${cause}`, details);
  }

  #onConnection(id: NodeId, connected: boolean): void {
    if (!connected) this.#options.checks.lost(id);
    if (connected) this.#closedAt.delete(id);
    else this.#closedAt.set(id, Date.now());
    if (this.#options.dir !== null) {
      if (!connected) void this.poll();
      return;
    }

    if (connected) {
      this.#options.statuses.updateReplaced(false);
    } else {
      const node = this.#options.statuses.node(id);
      if (node?.silence === undefined) this.#noteSilence(id, 'its connection was closed', 'other');
      else this.#noteSilence(id, node.silence, node.failureCause ?? 'other');
    }

    const via = this.#options.routeOf?.(id)?.via;
    if (connected) {
      this.#emit(
        id,
        'process',
        'info',
        via === undefined ? 'connected' : `connected through ${via}`,
        { change: 'connected' },
      );
    } else {
      this.#emit(id, 'process', 'warn', 'not reachable', { change: 'unreachable' });
    }
  }

  #followMembers(status: MemberStatus): void {
    void this.#options.members.onStatus(status).then((isOther) => {
      if (isOther) this.#followNodes();
    });
  }

  #onEvent(event: NodeEvent): void {
    const { statuses, dir } = this.#options;
    switch (event.topic) {
      case 'status':
        this.#reportDivergence(
          event.node,
          statuses.node(event.node)?.status?.divergence,
          event.status.divergence,
        );
        this.noteStatus(event.node, event.status);
        this.#reportMembers(event.status, event.time);
        if (dir !== null) this.#notice(event.node);
        else this.#followMembers(event.status);
        this.#options.checks.observe(event.status);
        return;
      case 'raft': {
        const raft = addRaftEventFacts(event.event);
        this.#options.checks.event(event.node, raft);
        const lists = statuses.node(event.node)?.status?.configuration;
        const voters =
          lists === undefined
            ? statuses.status.nodes.length
            : new Set([...lists.voters, ...lists.outgoing]).size;
        const words = this.#words.describe(
          event.node,
          event.time,
          raft,
          voters,
          this.#isRemoved(event.node),
        );
        if (words !== null) {
          this.#emit(event.node, words.kind, words.severity, words.text, {
            time: event.time,
            raft,
          });
        }
        // The election may be over before the silence of a frozen leader is noticed.
        const lost = findLeaderLoss({ node: event.node, raft })?.leader;
        if (dir !== null && this.#lookedOnce && lost === statuses.status.leader) void this.poll();
        return;
      }
      case 'lease': {
        const { kind, severity, text } = describeExpiries(event);
        this.#emit(event.node, kind, severity, text, { time: event.time });
        return;
      }
      case 'fault':
        // A node reports that a fault affects it. For a local cluster this is ignored: the fault
        // ledger reports the fault once, with its command.
        if (dir === null) this.#emit(event.node, 'fault', 'info', event.text, { time: event.time });
    }
  }

  #reportMembers({ id, configuration, term }: MemberStatus, time: number): void {
    const { status } = this.#options.statuses;
    if (id !== status.leader || term < status.term) return;
    const text =
      this.#configuration === null
        ? null
        : describeMemberChange(this.#configuration, configuration);
    this.#configuration = configuration;
    for (const member of listMembers(configuration)) this.#seenMembers.add(member);
    if (text !== null) this.#emit(id, 'log', 'info', text, { time });
  }

  /** A node that waits to be added is not a member either, but has never been one. */
  #isRemoved(id: NodeId): boolean {
    return (
      this.#seenMembers.has(id) &&
      this.#configuration !== null &&
      !listMembers(this.#configuration).includes(id)
    );
  }

  #reportDivergence(
    node: NodeId,
    before: StateDivergence | undefined,
    now: StateDivergence | undefined,
  ): void {
    if (now?.stopped === before?.stopped) return;
    if (now === undefined) {
      this.#emit(node, 'note', 'info', 'has the same data as the others again');
    }
    // An event is shown after the name of its node.
    else {
      this.#emit(node, 'note', 'error', describeStateDivergence(node, now).replace(`${node} `, ''));
    }
  }

  #emit(
    node: NodeId | null,
    kind: ClusterEvent['kind'],
    severity: ClusterEvent['severity'],
    text: string,
    details: Partial<Omit<ClusterEvent, 'seq' | 'node' | 'kind' | 'severity' | 'text'>> = {},
  ): void {
    this.#seq += 1;
    const event: ClusterEvent = {
      seq: this.#seq,
      time: Date.now(),
      node,
      kind,
      severity,
      text,
      fault: null,
      ...details,
    };

    this.#past.push(event);
    if (this.#past.length > 2 * REMEMBERED_EVENTS) {
      this.#past = this.#past.slice(-REMEMBERED_EVENTS);
    }

    for (const listener of [...this.#listeners]) listener(event);
  }
}

function listMembers({
  voters,
  outgoing,
  learners,
}: MemberStatus['configuration']): readonly NodeId[] {
  return [...voters, ...outgoing, ...learners];
}

function replaces(
  { id, action: fresh }: ActiveFault,
  { id: oldId, action: old }: ActiveFault,
): boolean {
  return id > oldId && fresh.type === 'link' && old.type === 'link' && haveSameLinks(fresh, old);
}
