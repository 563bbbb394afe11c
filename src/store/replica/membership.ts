/**
 * Passes membership changes to the Raft core, and answers their callers when they are complete.
 *
 * `change` queues a call. The replica calls `turn` in each turn, which proposes the queued calls as
 * soon as the core accepts them. `applied` follows a proposed change through its joint
 * configuration to the final one, and then answers the caller. `truncated`, `leadershipLost` and
 * the deadline end a call earlier.
 */
import type { Millis, NodeId } from '../../base/brand.ts';
import type { ErrorKind } from '../../base/errors.ts';
import type {
  LogEntry,
  LogEntryId,
  MembershipConfiguration,
} from '../../protocol/raft/log-entry.ts';
import type { RaftCore } from '../raft/core.ts';
import { decodeConfiguration } from '../raft/log/membership-history.ts';
import type { MembershipChange, MembershipRefusal } from '../raft/members/change.ts';

export type MembershipChangeOutcome =
  | { readonly ok: true; readonly configuration: MembershipConfiguration; readonly at: LogEntryId }
  | { readonly ok: false; readonly error: ErrorKind; readonly refusal: MembershipRefusal | null };

export interface QueuedChange {
  readonly change: MembershipChange;
  /** True allows a membership change after which the cluster may be unable to commit writes. */
  readonly isForced: boolean;
  readonly deadline: Millis;
  readonly done: (outcome: MembershipChangeOutcome) => void;
}

interface ProposedChange extends QueuedChange {
  readonly at: LogEntryId;
  /**
   * The joint configuration, or null until it is committed. Any leader then completes the change.
   */
  committed: MembershipConfiguration | null;
}

export interface MembershipOptions {
  /** Why membership changes are refused at present; null if they are accepted. */
  readonly refusal: () => ErrorKind | null;
  /** Requests a turn of the replica's loop, which proposes the queued membership changes. */
  readonly schedule: () => void;
  readonly isOnlyLifeHolder: (member: NodeId) => boolean;
  readonly onMembers: (members: ReadonlyMap<NodeId, string>, isCommitted: boolean) => void;
}

export class ReplicaMembership {
  readonly #core: RaftCore;
  readonly #ports: MembershipOptions;
  /** What the last call of `onMembers` was based on. */
  #reported:
    | (Pick<RaftCore, 'configuration' | 'contacts'> & { readonly isCommitted: boolean })
    | null = null;
  #addresses: ReadonlyMap<NodeId, string>;
  #queued: QueuedChange[] = [];
  #proposed: ProposedChange[] = [];

  constructor(core: RaftCore, ports: MembershipOptions) {
    this.#core = core;
    this.#ports = ports;
    this.#addresses = core.addresses;
  }

  get addresses(): ReadonlyMap<NodeId, string> {
    return this.#addresses;
  }

  recordedUrl(id: NodeId): string | undefined {
    return this.#core.recordedUrl(id);
  }

  /**
   * Queues a membership change. `done` is called exactly once, when the change is complete or has
   * failed.
   */
  change(call: QueuedChange): void {
    const error = this.#ports.refusal();
    if (error !== null) {
      call.done(refusal(error));
      return;
    }
    this.#queued.push(call);
    this.#ports.schedule();
  }

  /**
   * Reports a new configuration to `onMembers` before messages are sent, since some may be for new
   * members.
   */
  reportConfiguration(): void {
    const { areMembersCommitted: isCommitted, configuration, contacts } = this.#core;
    const last = this.#reported;
    if (
      configuration === last?.configuration &&
      contacts === last.contacts &&
      isCommitted === last.isCommitted
    ) {
      return;
    }

    this.#reported = { configuration, contacts, isCommitted };
    this.#addresses = this.#core.addresses;
    this.#ports.onMembers(this.#addresses, isCommitted);
  }

  /**
   * Proposes the queued membership changes. Called in each turn, since a new leader accepts them
   * only after its first commit.
   */
  turn(now: Millis): void {
    if (this.#queued.length + this.#proposed.length === 0) return;
    const queued = this.#queued;
    this.#queued = [];
    for (const call of queued) this.#propose(call, now);
    this.#expire(now);
  }

  /**
   * Called after a log entry was applied. An entry of kind 'config' may complete a membership
   * change.
   */
  applied(entry: LogEntry): void {
    if (entry.kind !== 'config') return;
    const configuration = decodeConfiguration(entry.data);
    if (configuration === null) return;

    const isComplete = configuration.outgoing.length === 0;
    this.#settle((call) => {
      if (call.at.index === entry.index && call.at.term !== entry.term) {
        return refusal('NOT_LEADER');
      }
      if (call.at.index === entry.index) call.committed = configuration;
      return call.committed !== null && isComplete
        ? { ok: true, configuration, at: call.at }
        : null;
    });
  }

  /**
   * Called when another entry was committed at the index `at`. The membership change that was
   * proposed there did not happen.
   */
  truncated(at: LogEntryId): void {
    this.#settle((call) =>
      call.at.index === at.index && call.at.term === at.term ? refusal('NOT_LEADER') : null,
    );
  }

  /** Changes whose joint configuration is committed succeed, since any leader completes them. */
  leadershipLost(): void {
    this.#settle(
      ({ at, committed }) =>
        committed && { ok: true, configuration: { ...committed, outgoing: [] }, at },
    );
  }

  failPendingCalls(error: ErrorKind): void {
    for (const { done } of this.#queued.splice(0)) done(refusal(error));
    this.#settle(() => refusal('UNKNOWN_OUTCOME'));
  }

  #propose(call: QueuedChange, now: Millis): void {
    if (
      call.change.type === 'remove' &&
      !call.isForced &&
      this.#ports.isOnlyLifeHolder(call.change.id)
    ) {
      if (now >= call.deadline) call.done(refuseToLoseLife(call.change.id));
      else this.#queued.push(call);
      return;
    }

    const result = this.#core.changeMembers(now, call.change, call.isForced);
    if (result.ok) {
      this.#proposed.push({ ...call, at: result.at, committed: null });
    } else if (result.reason === 'not-leader') {
      call.done(refusal('NOT_LEADER'));
    } else if ('detail' in result) {
      call.done({ ok: false, error: 'MEMBERSHIP_REFUSED', refusal: result });
    } else if (now >= call.deadline) {
      call.done(refusal('NO_QUORUM'));
    } else {
      this.#queued.push(call);
    }
  }

  #expire(now: Millis): void {
    this.#settle(({ deadline }) => (now >= deadline ? refusal('UNKNOWN_OUTCOME') : null));
  }

  /** Answers the callers of those membership changes for which `outcomeOf` returns an outcome. */
  #settle(outcomeOf: (call: ProposedChange) => MembershipChangeOutcome | null): void {
    const unsettled: ProposedChange[] = [];
    const answers: (() => void)[] = [];
    for (const call of this.#proposed) {
      const outcome = outcomeOf(call);
      if (outcome === null) unsettled.push(call);
      else answers.push(() => call.done(outcome));
    }
    this.#proposed = unsettled;
    for (const answer of answers) answer();
  }
}

const refusal = (error: ErrorKind): MembershipChangeOutcome => ({
  ok: false,
  error,
  refusal: null,
});

function refuseToLoseLife(holder: NodeId): MembershipChangeOutcome {
  const detail =
    `Only ${holder} has stored the id by which clients recognise this cluster's data. ` +
    'Check that the other members run and have room on their disks, and try again.';
  return { ok: false, error: 'MEMBERSHIP_REFUSED', refusal: { reason: 'not-caught-up', detail } };
}
