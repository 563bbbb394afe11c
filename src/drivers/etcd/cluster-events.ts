/**
 * Derives events from two statuses of an etcd cluster, since etcd reports none: changed roles, lost
 * members, alarms, and the cause of an election.
 */

import type { NodeId } from '../../base/brand.ts';
import { type StatedReason, stateReason } from '../../base/text/election-reason.ts';
import type { ClusterEvent, ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { EventFormatter } from '../../cluster/status/event-formatter.ts';
import type { RaftEvent } from '../../protocol/raft/status.ts';
import type { MemberStatus } from '../../protocol/status/status.ts';

export type UnnumberedClusterEvent = Omit<ClusterEvent, 'seq' | 'time'>;

/**
 * A slower sync of the former leader is reported as an election's cause. etcd's default timeout is
 * 1,000 ms.
 */
const SLOW_SYNC_MS = 250;
/** Share of etcd's database quota above which the database is reported as nearly full. */
export const ETCD_QUOTA_WARNING_RATIO = 0.8;
/**
 * The longest wait for the former leader's status. Then the election is reported without a cause.
 */
const CAUSE_TIMEOUT_MS = 3_000;
/** An older restart of the former leader is not reported as an election's cause. */
const YOUNG_MS = 60_000;
const NO_REASON: StatedReason = { reason: '' };

interface PendingElection {
  readonly leader: NodeId;
  readonly former: NodeId | null;
  /** When the change of etcd's leader was noticed, in monotonic milliseconds. */
  readonly since: number;
  /** When the former leader was first seen leading. */
  readonly formerSince: number;
}

export class EtcdClusterEvents {
  readonly #words = new EventFormatter();
  #leader: NodeId | null = null;
  #leaderSince = 0;
  #pending: PendingElection | null = null;
  #transferredTo: NodeId | null = null;

  /**
   * Notes that this program transfers the leadership of etcd, which is then reported as the cause
   * of the next election.
   */
  noteTransfer(to: NodeId): void {
    this.#transferredTo = to;
  }

  /**
   * The events that explain the differences between two statuses. `now` is monotonic, like the
   * times in them.
   */
  compare(
    before: ClusterStatus,
    after: ClusterStatus,
    now: number,
  ): readonly UnnumberedClusterEvent[] {
    const events: UnnumberedClusterEvent[] = [];
    for (const node of after.nodes) {
      const old = before.nodes.find(({ id }) => id === node.id);
      if (old === undefined) {
        events.push(note(node.id, 'info', 'is a new member'));
      } else {
        events.push(
          ...presenceEvents(old, node),
          ...alarmEvents(old, node),
          ...databaseEvents(old, node),
          ...this.#roleEvents(old, node),
        );
      }
    }

    for (const { id } of before.nodes) {
      if (!after.nodes.some((node) => node.id === id)) {
        events.push(note(null, 'warn', `${id} is no longer a member`));
      }
    }

    return [...events, ...this.#elections(after, now)];
  }

  #elections(after: ClusterStatus, now: number): readonly UnnumberedClusterEvent[] {
    if (after.leader !== null && after.leader !== this.#leader) {
      this.#pending = {
        leader: after.leader,
        former: this.#leader,
        since: now,
        formerSince: this.#leaderSince,
      };
      this.#leaderSince = now;
      this.#leader = after.leader;
    }

    const pending = this.#pending;
    if (pending === null) return [];

    const former = after.nodes.find(({ id }) => id === pending.former);
    const isKnown =
      former === undefined || former.state !== 'up' || (former.seenAt ?? 0) > pending.since;
    if (
      !isKnown &&
      now - pending.since < CAUSE_TIMEOUT_MS &&
      this.#transferredTo !== pending.leader
    ) {
      return [];
    }

    this.#pending = null;
    const node = after.nodes.find(({ id }) => id === pending.leader);
    if (node === undefined) return [];

    // A leader that cannot be asked is known from its followers.
    const status = { role: 'leader', leader: node.id, term: after.term } as const;
    // etcd elected the first leader before this driver connected, so the time of that election is
    // unknown.
    return this.#describe(
      node,
      status,
      pending.former === null ? null : this.#causeOf(pending, former, after.term),
    );
  }

  #causeOf(
    { former, formerSince, leader, since }: PendingElection,
    node: ObservedNode | undefined,
    term: number,
  ): StatedReason {
    const isTransfer = this.#transferredTo === leader;
    this.#transferredTo = null;
    if (isTransfer) return { reason: 'the leadership was transferred to it' };
    if (former === null) return NO_REASON;
    if (node === undefined) return { reason: `${former} has left the cluster` };
    if (node.unknown !== undefined) return stateReason({ kind: 'former-unknown', leader: former });
    if (node.state !== 'up') return stateReason({ kind: 'former-down', leader: former });

    const syncMs = node.status?.sync.p99Ms ?? 0;
    if (syncMs > SLOW_SYNC_MS) {
      return stateReason({ kind: 'former-slow', leader: former, syncMs: Math.round(syncMs) });
    }

    const uptimeMs = node.status?.uptimeMs ?? 0;
    const startedAt = (node.seenAt ?? 0) - uptimeMs;
    if (uptimeMs > 0 && uptimeMs < YOUNG_MS && startedAt > formerSince) {
      return { reason: `${former} was started again` };
    }

    const hasMissedElection = (node.seenAt ?? 0) > since && (node.status?.term ?? term) < term;
    if (hasMissedElection) return stateReason({ kind: 'former-cut-off', leader: former });

    return stateReason({ kind: 'former-running', leader: former });
  }

  #roleEvents(old: ObservedNode, now: ObservedNode): readonly UnnumberedClusterEvent[] {
    const before = old.status;
    const after = now.status;
    if (now.state === 'down') this.#words.forget(now.id);
    if (after === null || now.state !== 'up' || after.role === 'leader') return [];
    const isSame =
      before?.role === after.role && before.term === after.term && before.leader === after.leader;
    return isSame ? [] : this.#describe(now, after, before === null ? null : NO_REASON);
  }

  /**
   * `reason` is null for a role that is older than this program's connection. That is not reported
   * as a Raft event.
   */
  #describe(
    { id }: ObservedNode,
    { leader, role, term }: Pick<MemberStatus, 'leader' | 'role' | 'term'>,
    reason: StatedReason | null,
  ): readonly UnnumberedClusterEvent[] {
    const raft: RaftEvent = { type: 'role', role, term, leader, ...(reason ?? NO_REASON) };
    const base = this.#words.describe(id, 0, raft, null);
    if (base === null) return [];

    const because = role === 'leader' && raft.reason !== '' ? ` (${raft.reason})` : '';
    const event = {
      node: id,
      kind: base.kind,
      severity: base.severity,
      text: `${base.text}${because}`,
      fault: null,
    };

    return [reason === null ? event : { ...event, raft }];
  }
}

function note(
  node: NodeId | null,
  severity: ClusterEvent['severity'],
  text: string,
): UnnumberedClusterEvent {
  return { node, kind: 'note', severity, text, fault: null };
}

function presenceEvents(old: ObservedNode, now: ObservedNode): readonly UnnumberedClusterEvent[] {
  // An etcd member that has not responded yet is unknown, not lost, so no event is reported.
  if (
    old.state === now.state ||
    (old.seenAt === null && now.state === 'up') ||
    now.unknown !== undefined
  ) {
    return [];
  }

  const base = { node: now.id, kind: 'process', fault: null } as const;
  if (now.state === 'up') return [{ ...base, severity: 'info', text: 'answers again' }];

  return [
    {
      ...base,
      severity: 'warn',
      change: 'ended',
      text: `does not answer: ${now.silence ?? (now.state === 'paused' ? 'its process is paused' : 'its process is not running')}`,
    },
  ];
}

function alarmEvents(old: ObservedNode, now: ObservedNode): readonly UnnumberedClusterEvent[] {
  const had = old.alarms ?? [];
  const has = now.alarms ?? [];
  const raised = has.filter((alarm) => !had.includes(alarm));
  const ended = had.filter((alarm) => !has.includes(alarm));
  return [
    ...raised.map((alarm) =>
      note(
        now.id,
        'error',
        alarm === 'no-space'
          ? 'alarm NOSPACE: the cluster refuses writes'
          : 'alarm CORRUPT: its data differ',
      ),
    ),
    ...ended.map((alarm) =>
      note(now.id, 'info', `alarm ${alarm === 'no-space' ? 'NOSPACE' : 'CORRUPT'} disarmed`),
    ),
  ];
}

function databaseEvents(old: ObservedNode, now: ObservedNode): readonly UnnumberedClusterEvent[] {
  const isNear = ({ database }: ObservedNode): boolean =>
    database?.quotaBytes != null &&
    database.allocatedBytes > ETCD_QUOTA_WARNING_RATIO * database.quotaBytes;
  if (old.database === undefined || !isNear(now) || isNear(old)) return [];
  return [
    note(now.id, 'warn', `its database is over ${ETCD_QUOTA_WARNING_RATIO * 100} % of its quota`),
  ];
}
