/**
 * Polls the members of an etcd cluster, keeps the cluster status up to date, and reports changes as
 * events.
 */

import { isDeepStrictEqual } from 'node:util';
import type { NodeId } from '../../base/brand.ts';
import type { ConnectFailureCause } from '../../base/errors.ts';
import { joinWithConjunction } from '../../base/text/wording.ts';
import type {
  ClusterEvent,
  ClusterStatus,
  EtcdAlarm,
  NodeProcessState,
  ObservedNode,
} from '../../cluster/driver.ts';
import { ClusterStatusStore } from '../../cluster/status/status-store.ts';
import {
  describeTcpReachability,
  parseUrlHostAndPort,
} from '../../hosting/system/connection-steps.ts';
import type { Member, StatusResponse } from '../../protocol/etcd/generated/messages.ts';
import { alarmsInStatus, listAlarms } from './alarms.ts';
import type { EtcdCaller } from './caller.ts';
import { EtcdClusterEvents } from './cluster-events.ts';
import {
  ETCD_MONITOR_SYSTEM_TIMERS,
  EtcdMemberMonitor,
  type EtcdMemberPollKind,
  type EtcdMonitorTimers,
} from './member-monitor.ts';
import {
  convertEtcdMemberStatus,
  type EtcdMemberNewestReplies,
  getEtcdMemberDatabaseSize,
  NO_ETCD_MEMBER_REPLIES,
} from './member-status.ts';
import { describeMembers, type EtcdMember, namesOf } from './members.ts';
import { parseEtcdMetrics } from './metrics-page.ts';
import { parseRaftPage } from './raft-page.ts';
import {
  causeOfEtcdFailure,
  EtcdCallError,
  nullIfRefused,
  reasonOf,
} from './transport/call-error.ts';
import { type EtcdTransport, toHex } from './transport/transport.ts';

const REMEMBERED_EVENTS = 512;
/**
 * Polling interval in milliseconds for the member list of an etcd cluster, which rarely changes.
 */
const MEMBERS_EVERY_MS = 10_000;
const FIRST_MEMBERS_MS = 2_000;
const RATE_EVERY_MS = 2_000;
const TCP_CHECK_MS = 300;
/** A first connection takes several round trips, with TLS and the check of the member's id. */
const FIRST_CONNECTION_MS = 2_000;
const NOT_POLLED = 'it has not been asked yet';

/**
 * Finds the local process of an etcd member; null if the member was not started on this machine by
 * this program.
 */
export type EtcdMemberProcessFinder = (
  node: NodeId,
) => Promise<Pick<ObservedNode, 'state' | 'pid' | 'exitReason' | 'exitCause'> | null>;

export interface EtcdClusterObserverOptions {
  readonly name: string;
  readonly dir: string | null;
  readonly electionMs?: number | undefined;
  readonly caller: EtcdCaller;
  readonly findProcess: EtcdMemberProcessFinder | null;
  readonly timers?: EtcdMonitorTimers;
}

interface Silence {
  readonly state: NodeProcessState;
  readonly reason: string;
  readonly failureCause?: ConnectFailureCause;
}

export function describeListedMembers(
  transport: EtcdTransport,
  listed: readonly Member[],
): Promise<readonly EtcdMember[]> {
  const endpoints = new Map(
    transport.endpoints.map((url) => [url, transport.describe(url)?.memberId ?? null]),
  );
  return describeMembers(listed, { endpoints, hasLogin: transport.hasLogin });
}

export class EtcdClusterObserver {
  readonly store: ClusterStatusStore;
  readonly events: EtcdClusterEvents = new EtcdClusterEvents();
  readonly #options: EtcdClusterObserverOptions;
  readonly #timers: EtcdMonitorTimers;
  readonly #monitors = new Map<NodeId, EtcdMemberMonitor>();
  readonly #reports = new Map<NodeId, EtcdMemberNewestReplies>();
  /** Why members do not answer, as far as this program can see. */
  readonly #silences = new Map<NodeId, Silence>();
  readonly #listeners = new Set<(event: ClusterEvent) => void>();
  /** Silences whose cause is being checked. */
  readonly #notes = new Set<Promise<void>>();
  readonly #cancels: (() => void)[] = [];
  #past: ClusterEvent[] = [];
  #seq = 0;
  #compared: ClusterStatus;
  #watches = false;
  #alarms: readonly EtcdAlarm[] = [];

  constructor(options: EtcdClusterObserverOptions) {
    this.#options = options;
    this.#timers = options.timers ?? ETCD_MONITOR_SYSTEM_TIMERS;
    const { caller, dir, electionMs, name } = options;
    this.store = new ClusterStatusStore({ name, dir, electionMs, nodes: caller.members });
    this.store.updatePolling({ requestsPerSecond: 0, isSlowedDown: false });
    if (!caller.transport.tls.rejectUnauthorized) this.store.markUnverified();
    if (options.findProcess === null) {
      for (const { id } of caller.members) {
        this.store.updateNode(id, { unknown: NOT_POLLED, failureCause: 'other' });
      }
    }

    this.#showMembers();
    this.#compared = this.store.status;
    this.store.onChange(() => this.#compare());
  }

  start(): void {
    this.#watches = true;
    // etcd members refer to each other by id. While their ids are unknown, the list of members is
    // read before polling starts.
    const isNamed = this.#options.caller.members.every(({ memberId }) => memberId !== '');
    if (isNamed) this.#followMembers();
    else void this.readMembers(FIRST_MEMBERS_MS).catch(() => this.#followMembers());
    this.#every(MEMBERS_EVERY_MS, () => this.readMembers().catch(() => undefined));
    this.#every(MEMBERS_EVERY_MS, () => this.#readHiddenAlarms(FIRST_MEMBERS_MS));
    this.#every(RATE_EVERY_MS, async () => this.#updateLoad());
  }

  stop(): void {
    this.#watches = false;
    for (const cancel of this.#cancels) cancel();
    for (const monitor of this.#monitors.values()) monitor.stop();
    this.#listeners.clear();
  }

  onEvent(listener: (event: ClusterEvent) => void): () => void {
    for (const event of this.#past) listener(event);
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Requests the status of all etcd members. Resolves when each member has responded or failed. */
  async refresh(timeoutMs: number): Promise<void> {
    await this.readMembers(timeoutMs).catch(() => undefined);
    this.#followMembers();
    await Promise.all([...this.#monitors.values()].map((monitor) => monitor.refresh(timeoutMs)));
    await Promise.all([...this.#notes, this.#readHiddenAlarms(timeoutMs)]);
    this.#updateLoad();
  }

  /** Requests the status of one member. Resolves with whether it answered. */
  async refreshMember(id: NodeId, timeoutMs: number): Promise<boolean> {
    this.#followMembers();
    const hasAnswered = await this.#monitors.get(id)?.refresh(timeoutMs);
    await Promise.all(this.#notes);
    return hasAnswered === true;
  }

  describeSilence(id: NodeId): string {
    const node = this.store.node(id);
    return node?.unknown || node?.silence || 'it does not answer';
  }

  async readMembers(deadlineMs: number = MEMBERS_EVERY_MS): Promise<void> {
    const { caller } = this.#options;
    const { members } = await caller.call('MemberList', {}, { deadlineMs });
    caller.members = await describeListedMembers(caller.transport, members);
    const added = caller.members.filter(({ id }) => this.store.node(id) === null);
    this.store.replaceNodes(caller.members);
    for (const { id } of added) this.store.updateNode(id, { unknown: NOT_POLLED });
    this.#showMembers();
    if (this.#watches) this.#followMembers();
  }

  emit(event: Omit<ClusterEvent, 'seq' | 'time'>): void {
    this.#seq += 1;
    const stamped = { ...event, seq: this.#seq, time: Date.now() };
    this.#past = [...this.#past, stamped].slice(-REMEMBERED_EVENTS);
    for (const listener of [...this.#listeners]) listener(stamped);
  }

  #every(delayMs: number, work: () => Promise<void>): void {
    const index = this.#cancels.length;
    const again = (): void => {
      if (!this.#watches) return;
      this.#cancels[index] = this.#timers.after(delayMs, () => void work().then(again));
    };
    this.#cancels.push(() => {});
    again();
  }

  #followMembers(): void {
    const { members } = this.#options.caller;
    for (const [id, monitor] of this.#monitors) {
      if (members.some((member) => member.id === id)) continue;
      monitor.stop();
      this.#monitors.delete(id);
      this.#reports.delete(id);
      this.#silences.delete(id);
    }

    for (const { id } of members) {
      if (this.#monitors.has(id)) continue;
      const monitor = new EtcdMemberMonitor({
        timers: this.#timers,
        query: (question, timeoutMs) => this.#pollMember(id, question, timeoutMs),
        onSilence: (error) => {
          const note = this.#noteSilence(id, error).finally(() => this.#notes.delete(note));
          this.#notes.add(note);
        },
      });
      this.#monitors.set(id, monitor);
      if (this.#watches) monitor.start();
    }
  }

  async #pollMember(id: NodeId, question: EtcdMemberPollKind, timeoutMs: number): Promise<void> {
    const member = this.#member(id);
    if (member === null) return;
    if (member.url === '') throw new EtcdCallError(member.unusable ?? '', { wasSent: false });

    const { caller } = this.#options;
    if (caller.transport.describe(member.url) === null) {
      await caller.transport.connect(member, {
        timeoutMs: Math.max(timeoutMs, FIRST_CONNECTION_MS),
      });
    }

    const response = await this.#query(member, question, timeoutMs);
    const certificateEndsAt = caller.transport.describe(member.url)?.certificateEndsAt ?? null;
    this.#reports.set(id, {
      ...NO_ETCD_MEMBER_REPLIES,
      ...this.#reports.get(id),
      ...response,
      certificateEndsAt,
    });

    caller.noteAnswer(member.url);
    await this.#update(member);
  }

  async #query(
    member: EtcdMember,
    question: EtcdMemberPollKind,
    timeoutMs: number,
  ): Promise<Partial<EtcdMemberNewestReplies>> {
    const { transport } = this.#options.caller;
    const old = this.#reports.get(member.id);
    if (question === 'metrics') {
      // A busy member may be slow with this large page. Its status then shows whether it answers.
      const page = await transport.read(member, '/metrics', { timeoutMs }).catch(() => null);
      if (page !== null) {
        return { metrics: parseEtcdMetrics(page), earlierMetrics: old?.metrics ?? null };
      }
    }

    // Where the page is missing, the status replaces it until the member has been away.
    if (question === 'raft' && (old?.raft !== null || this.#silences.has(member.id))) {
      const raft = parseRaftPage(
        (await transport.read(member, '/debug/vars', { timeoutMs })) ?? '',
      );
      if (raft?.id === member.memberId) return { raft };
    }

    // Some releases report their status only to administrators.
    const status = await transport.call(member, 'Status', {}, { timeoutMs }).catch(nullIfRefused);
    if (
      status?.header !== undefined &&
      member.memberId !== '' &&
      toHex(status.header.member_id) !== member.memberId
    ) {
      throw new EtcdCallError('another member answers there', { wasSent: false });
    }

    return { status, ...(question === 'raft' && { raft: null }) };
  }

  async #update(member: EtcdMember): Promise<void> {
    const { caller, findProcess, name } = this.#options;
    const found = (await findProcess?.(member.id)) ?? { pid: null };
    const report = this.#reports.get(member.id) ?? NO_ETCD_MEMBER_REPLIES;
    const status = convertEtcdMemberStatus(member, caller.members, report, {
      cluster: name,
      wall: Date.now(),
    });

    this.#silences.delete(member.id);
    this.store.updateNode(member.id, {
      ...found,
      state: 'up',
      status,
      seenAt: performance.now(),
      silence: undefined,
      unknown: status === null ? 'it reports its status only to administrators' : undefined,
      database: getEtcdMemberDatabaseSize(report),
    });

    // Each member reports the alarms of all. The report with the highest index counts.
    const [newest] = this.#statuses().sort(
      (one, other) => Number(other.raftIndex) - Number(one.raftIndex),
    );

    if (newest !== undefined) this.#alarms = alarmsInStatus(newest);
    this.#showMembers();
  }

  #statuses(): StatusResponse[] {
    return [...this.#reports].flatMap(([id, { status }]) =>
      status === null || this.#silences.has(id) ? [] : [status],
    );
  }

  /**
   * Lists the alarms if no member reports its status. Otherwise it is avoided, since it adds an
   * entry to the log.
   */
  async #readHiddenAlarms(deadlineMs: number): Promise<void> {
    if (
      this.#statuses().length > 0 ||
      this.store.status.nodes.every(({ state }) => state !== 'up')
    ) {
      return;
    }
    this.#alarms = await listAlarms(this.#options.caller, deadlineMs).catch(() => this.#alarms);
    this.#showMembers();
  }

  async #noteSilence(id: NodeId, error: unknown): Promise<void> {
    const member = this.#member(id);
    if (member === null) return;
    this.#options.caller.noteFailure(member.url);
    const seenAt = this.store.node(id)?.seenAt;
    const found = (await this.#options.findProcess?.(id)) ?? null;
    const silence =
      found === null ? await explainSilence(member.url, error) : { ...found, reason: '' };
    if (this.store.node(id)?.seenAt !== seenAt) return;
    this.#silences.set(id, silence);
    if (found !== null) this.store.updateNode(id, { ...found, unknown: undefined });
    else this.store.updateNode(id, this.#silentState(member, silence));
  }

  /**
   * Silence at an address that has never answered says nothing about the member: the address may
   * not work from here.
   */
  #silentState(
    { id, memberId, name, url }: EtcdMember,
    { state, reason, failureCause = 'other' }: Silence,
  ): Partial<ObservedNode> {
    const wasReached =
      this.#options.caller.transport.endpoints.includes(url) || this.store.node(id)?.seenAt != null;
    const silent = { state, silence: reason, unknown: undefined, failureCause };
    if (wasReached || name === '') return silent;

    const links = [...this.#reports].flatMap(([other, { metrics }]) =>
      metrics?.activePeers == null || this.#silences.has(other)
        ? []
        : [{ other, isActive: metrics.activePeers.has(memberId) }],
    );
    if (links.length === 0 || links.some(({ isActive }) => isActive)) {
      const what = state === 'paused' ? 'connections are accepted, but nothing answers' : reason;
      return {
        state: 'down',
        silence: undefined,
        unknown: url === '' ? what : `at ${url}, ${what}`,
        failureCause,
      };
    }
    if (state === 'paused') return silent;

    const witnesses = joinWithConjunction(links.map(({ other }) => other));
    const silence = `it is not connected to ${witnesses}`;
    return { state: 'down', silence, unknown: undefined, failureCause: 'other' };
  }

  /** Shows what is known of members without their own answer. */
  #showMembers(): void {
    const { members } = this.#options.caller;
    for (const member of members) {
      const node = this.store.node(member.id);
      const silence = this.#silences.get(member.id);
      const alarms = this.#alarms
        .filter(({ memberId }) => memberId === member.memberId)
        .map(({ alarm }) => alarm);
      const names = namesOf(member);
      this.store.updateNode(member.id, {
        ...(!isDeepStrictEqual(alarms, node?.alarms) && { alarms }),
        ...(!isDeepStrictEqual(names, node?.names) && { names }),
        ...(silence !== undefined && silence.reason !== '' && this.#silentState(member, silence)),
      });
    }

    const formerAlarms = this.#alarms.filter(
      (alarm) => !members.some(({ memberId }) => memberId === alarm.memberId),
    );

    this.store.updateDatabases({ formerAlarms });
  }

  #member(id: NodeId): EtcdMember | null {
    return this.#options.caller.members.find((member) => member.id === id) ?? null;
  }

  #updateLoad(): void {
    const { members, transport } = this.#options.caller;
    const rates = members.map(({ url }) => transport.meter.perSecond(url, performance.now()));
    const isSlowedDown = [...this.#monitors].some(
      ([id, monitor]) => monitor.isSlowedDown && this.store.node(id)?.state === 'up',
    );
    this.store.updatePolling({
      requestsPerSecond: Math.round(10 * Math.max(0, ...rates)) / 10,
      isSlowedDown,
    });
  }

  #compare(): void {
    const before = this.#compared;
    this.#compared = this.store.status;
    for (const event of this.events.compare(before, this.#compared, performance.now())) {
      this.emit(event);
    }
  }
}

async function explainSilence(url: string, error: unknown): Promise<Silence> {
  const reason = reasonOf(error, url);
  if (!(error instanceof EtcdCallError) || error.problem !== 'timeout') {
    return { state: 'down', reason, failureCause: causeOfEtcdFailure(error) };
  }
  return describeTcpReachability(parseUrlHostAndPort(url, TCP_CHECK_MS)).then(
    () => ({
      state: 'paused',
      reason: 'it accepts connections, so its process is paused, or its disk hangs',
    }),
    () => ({ state: 'down', reason: 'connections time out', failureCause: 'silent' }),
  );
}
