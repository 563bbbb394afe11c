/** Polls the members of an etcd cluster, keeps the cluster status up to date, and reports changes as events. */
import type { NodeId } from '../../base/brand.ts';
import type { ClusterEvent, ClusterStatus, NodeProcessState, ObservedNode } from '../cluster/driver.ts';
import { ClusterStatusStore } from '../cluster/watch/status-store.ts';
import { EtcdClusterEventDetector } from './cluster-events.ts';
import type { EtcdGatewayCaller } from './gateway-caller.ts';
import { EtcdCallError } from './gateway-errors.ts';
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
  parseEtcdMemberAlarms,
} from './member-status.ts';
import { assignEtcdMemberNamesAndUrls, type EtcdMember } from './members.ts';
import { parseEtcdMetrics } from './metrics-page.ts';
import { parseEtcdReply } from './replies.ts';

const REMEMBERED_EVENTS = 512;
/** Polling interval in milliseconds for the member list of an etcd cluster, which rarely changes. */
const MEMBERS_EVERY_MS = 10_000;
const FIRST_MEMBERS_MS = 2_000;
const RATE_EVERY_MS = 2_000;

/** Finds the local process of an etcd member; null if the member was not started on this machine by this program. */
export type EtcdMemberProcessFinder = (
  node: NodeId,
) => Promise<{ readonly state: NodeProcessState; readonly pid: number | null } | null>;

export interface EtcdClusterObserverOptions {
  readonly name: string;
  readonly dir: string | null;
  readonly caller: EtcdGatewayCaller;
  /** The URLs that the user gave for the etcd cluster, by the id of the member that responds there. */
  readonly known: ReadonlyMap<string, string>;
  readonly findProcess: EtcdMemberProcessFinder | null;
  readonly timers?: EtcdMonitorTimers;
}

export class EtcdClusterObserver {
  readonly store: ClusterStatusStore;
  readonly events: EtcdClusterEventDetector = new EtcdClusterEventDetector();
  readonly #options: EtcdClusterObserverOptions;
  readonly #timers: EtcdMonitorTimers;
  /** One of the URLs that the user gave for this etcd cluster. Addresses that members report are judged by it. */
  readonly #origin: string;
  readonly #monitors = new Map<NodeId, EtcdMemberMonitor>();
  readonly #reports = new Map<NodeId, EtcdMemberNewestReplies>();
  readonly #listeners = new Set<(event: ClusterEvent) => void>();
  readonly #cancels: (() => void)[] = [];
  #past: ClusterEvent[] = [];
  #seq = 0;
  #compared: ClusterStatus;
  #watches = false;

  constructor(options: EtcdClusterObserverOptions) {
    this.#options = options;
    this.#timers = options.timers ?? ETCD_MONITOR_SYSTEM_TIMERS;
    const { caller, dir, name } = options;
    this.#origin = caller.members.find(({ url }) => url !== '')?.url ?? '';
    this.store = new ClusterStatusStore({ name, dir, nodes: caller.members });
    this.store.updatePolling({ requestsPerSecond: 0, isSlowedDown: false });
    this.#compared = this.store.status;
    this.store.onChange(() => this.#compare());
  }

  /** Polls the status of all etcd members until `stop` is called. */
  start(): void {
    this.#watches = true;
    // etcd members refer to each other by id. While their ids are unknown, the list of members is read before polling starts.
    const isNamed = this.#options.caller.members.every(({ memberId }) => memberId !== '');
    if (isNamed) this.#followMembers();
    else void this.readMembers(FIRST_MEMBERS_MS).catch(() => this.#followMembers());
    this.#every(MEMBERS_EVERY_MS, () => this.readMembers().catch(() => undefined));
    this.#every(RATE_EVERY_MS, async () => this.#updateLoad());
  }

  stop(): void {
    this.#watches = false;
    for (const cancel of this.#cancels) cancel();
    for (const monitor of this.#monitors.values()) monitor.stop();
    this.#listeners.clear();
  }

  /** Calls `listener` with the recorded events of the etcd cluster, then with each new one. */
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
    this.#updateLoad();
  }

  async readMembers(deadlineMs: number = MEMBERS_EVERY_MS): Promise<void> {
    const { caller, known } = this.#options;
    // With `linearizable: false`, etcd lists its members even without a quorum. It supports this since 3.5.
    const call = { path: 'cluster/member/list', body: { linearizable: false }, reply: 'members', changes: false } as const;
    const { members } = await caller.call({ ...call, deadlineMs });
    caller.replaceMembers(assignEtcdMemberNamesAndUrls(members, known, this.#origin));
    this.store.replaceNodes(caller.members);
    if (this.#watches) this.#followMembers();
  }

  emit(event: Omit<ClusterEvent, 'seq' | 'time'>): void {
    this.#seq += 1;
    const whole = { ...event, seq: this.#seq, time: Date.now() };
    this.#past = [...this.#past, whole].slice(-REMEMBERED_EVENTS);
    for (const listener of [...this.#listeners]) listener(whole);
  }

  #every(delayMs: number, work: () => Promise<void>): void {
    const place = this.#cancels.length;
    const again = (): void => {
      if (!this.#watches) return;
      this.#cancels[place] = this.#timers.after(delayMs, () => void work().then(again));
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
    }
    for (const { id } of members) {
      if (this.#monitors.has(id)) continue;
      const monitor = new EtcdMemberMonitor({
        timers: this.#timers,
        ask: (question, timeoutMs) => this.#ask(id, question, timeoutMs),
        onSilence: (error) => void this.#noteSilence(id, error),
      });
      this.#monitors.set(id, monitor);
      if (this.#watches) monitor.start();
    }
  }

  async #ask(id: NodeId, question: EtcdMemberPollKind, timeoutMs: number): Promise<void> {
    const member = this.#member(id);
    if (member === null) return;
    if (member.url === '') throw new EtcdCallError(unusableAddress(member), { wasSent: false });
    const { transport } = this.#options.caller;
    const old = this.#reports.get(id) ?? NO_ETCD_MEMBER_REPLIES;
    const answer = await this.#answerOf(member, question, timeoutMs, old);
    this.#reports.set(id, { ...old, ...answer, certificateEndsAt: transport.certificateEndsAt(member.url) });
    this.#options.caller.noteAnswer(member.url);
    await this.#update(member);
  }

  async #answerOf(
    { memberId, url }: EtcdMember,
    question: EtcdMemberPollKind,
    timeoutMs: number,
    old: EtcdMemberNewestReplies,
  ): Promise<Partial<EtcdMemberNewestReplies>> {
    const { transport } = this.#options.caller;
    if (question === 'metrics') {
      const page = await transport.read(url, '/metrics', { timeoutMs }).catch(optional);
      return page === null ? {} : { metrics: parseEtcdMetrics(page), earlierMetrics: old.metrics };
    }
    if (question === 'raft') {
      const page = await transport.read(url, '/debug/vars', { timeoutMs }).catch(optional);
      if (page !== null) return { raft: parseEtcdReply('variables', JSON.parse(page))['raft.status'] };
    }
    // Since etcd 3.5, only an administrator may request a member's status, so a refusal is ignored.
    const reply = await transport.call(url, 'maintenance/status', {}, { timeoutMs }).catch(optional);
    if (reply === null) return {};
    const status = parseEtcdReply('status', reply);
    if (memberId !== '' && status.header.member_id !== memberId)
      throw new EtcdCallError(`${url} is the address of another member: correct --advertise-client-urls`, { wasSent: false });
    return { status };
  }

  async #update(member: EtcdMember): Promise<void> {
    const { caller, findProcess, name } = this.#options;
    const report = this.#reports.get(member.id) ?? NO_ETCD_MEMBER_REPLIES;
    const status = convertEtcdMemberStatus(member, caller.members, report, { cluster: name, wall: Date.now() });
    const found = (await findProcess?.(member.id)) ?? { pid: null };
    this.store.updateNode(member.id, {
      ...found,
      state: 'up',
      status,
      seenAt: performance.now(),
      silence: undefined,
      database: getEtcdMemberDatabaseSize(report),
      alarms: this.#alarmsOf(member),
    });
  }

  /**
   * Returns the alarms of one etcd member. Each member reports the alarms of all members; the report with the highest Raft index
   * counts.
   */
  #alarmsOf({ memberId }: EtcdMember): ObservedNode['alarms'] {
    const [newest] = [...this.#reports.values()]
      .flatMap(({ status }) => (status === null ? [] : [status]))
      .sort((one, other) => other.raftIndex - one.raftIndex);
    return newest === undefined ? undefined : (parseEtcdMemberAlarms(newest).get(memberId) ?? []);
  }

  async #noteSilence(id: NodeId, error: unknown): Promise<void> {
    const member = this.#member(id);
    if (member === null) return;
    this.#options.caller.noteFailure(member.url);
    const found = (await this.#options.findProcess?.(member.id)) ?? null;
    if (found !== null) return this.store.updateNode(member.id, found);
    const isSilent = error instanceof EtcdCallError && error.isTimeout;
    const text = error instanceof Error ? error.message.replace(`${member.url}: `, '') : String(error);
    this.store.updateNode(member.id, {
      state: isSilent ? 'paused' : 'down',
      silence: isSilent ? 'it accepts connections, so its process is paused, or its disk hangs' : text,
    });
  }

  #member(id: NodeId): EtcdMember | null {
    return this.#options.caller.members.find((member) => member.id === id) ?? null;
  }

  #updateLoad(): void {
    const { members, transport } = this.#options.caller;
    const rates = members.map(({ url }) => transport.meter.perSecond(url, performance.now()));
    const isSlowedDown = [...this.#monitors].some(([id, monitor]) => monitor.isSlowedDown && this.store.node(id)?.state === 'up');
    this.store.updatePolling({ requestsPerSecond: Math.round(10 * Math.max(0, ...rates)) / 10, isSlowedDown });
  }

  #compare(): void {
    const before = this.#compared;
    this.#compared = this.store.status;
    for (const event of this.events.compare(before, this.#compared, performance.now())) this.emit(event);
  }
}

/**
 * Ignores the error if an etcd member refused a status request, since a proxy or `--listen-metrics-urls` may hide some pages.
 * Throws all other errors.
 */
function optional(error: unknown): null {
  if (error instanceof EtcdCallError && error.grpcCode !== null) return null;
  throw error;
}

function unusableAddress({ hasStarted }: EtcdMember): string {
  return hasStarted
    ? 'its advertised address cannot be used from here: attach by its own url, too'
    : 'it was added to the cluster and has not started yet';
}
