/**
 * Keeps each member to one process and one disk: remembers how far each peer's disk has come, and
 * refuses second and older copies (docs/decisions/0017-one-disk.md).
 */
import type { NodeId } from '../../../base/brand.ts';
import type { RaftMessage } from '../../../protocol/raft/messages.ts';
import type { ProcessAddress, RefusedCopy } from '../../../protocol/status/status.ts';
import { MAX_SILENT_MS } from '../../../protocol/status/status.ts';
import {
  type Applicant,
  adoptDisk,
  type DiskVerdict,
  type Evidence,
  type Holder,
  judgeApplicant,
  type KnownDisk,
  processOf,
} from './disk-judge.ts';
import { type DiskPosition, type DiskReport, isAtLeast } from './disk-messages.ts';
import type { Lineage } from './lineage.ts';

/**
 * Two processes are copies once both were heard for this long. A process that has ended may leave
 * unread messages.
 */
const OVERLAP_MS = 2_000;
/**
 * The most that counts between two handshakes, because this node may have been paused with those
 * messages still unread.
 */
const MAX_OVERLAP_STEP_MS = 1_000;
/** A refused copy dials about once a second. */
const COPY_SHOWN_MS = 10_000;

export interface PeerDisksOptions {
  readonly known: ReadonlyMap<NodeId, KnownDisk>;
  readonly now: () => number;
  readonly lineage: () => Lineage;
  /** The member's address in the log, or else in node.json. */
  readonly memberUrl: (peer: NodeId) => string;
  /**
   * Called when `known` should be saved immediately: a peer has begun a new run, or its connection
   * has ended.
   */
  readonly onMilestone: () => void;
  /** Called with each report of a peer, and with null when its connection has ended. */
  readonly onReport: (peer: NodeId, report: DiskReport | null) => void;
}

/** The process from which this node accepts a member's messages. */
export interface AdmittedProcess extends Holder {
  heardAt: number;
}

interface Refusal {
  readonly process: string;
  readonly lastAt: number;
  /** How long the admitted process has been heard since this one was first refused. */
  readonly overlapMs: number;
  readonly copy: RefusedCopy | null;
}

export class PeerDisks {
  readonly #options: PeerDisksOptions;
  readonly #known: Map<NodeId, KnownDisk>;
  readonly #admitted = new Map<NodeId, AdmittedProcess>();
  readonly #refused = new Map<NodeId, readonly Refusal[]>();

  constructor(options: PeerDisksOptions) {
    this.#options = options;
    this.#known = new Map(options.known);
  }

  get known(): ReadonlyMap<NodeId, KnownDisk> {
    return this.#known;
  }

  get admitted(): ReadonlyMap<NodeId, AdmittedProcess> {
    return this.#admitted;
  }

  /** Returns why a process may not connect as `peer`; null if it may. */
  judge(peer: NodeId, applicant: Applicant): DiskVerdict | null {
    const evidence = this.evidenceOn(peer);
    const earlier = this.#recent(peer).find(({ process }) => process === processOf(applicant));
    const overlapMs = measureOverlap(this.holderOf(peer), earlier);
    const hasOverlap = overlapMs > OVERLAP_MS;
    const judged = judgeApplicant(evidence, applicant, hasOverlap);
    if (judged?.copy === undefined) return judged;

    const { copy: kind, ...verdict } = judged;
    const copy = {
      kind,
      copy: addressOf(applicant),
      member: addressOf(evidence.holder?.applicant ?? evidence.known ?? applicant),
    };

    const isProven = hasOverlap || (verdict.isOlder === true && earlier !== undefined);
    this.#noteRefusal(peer, earlier, {
      process: processOf(applicant),
      overlapMs,
      copy: isProven ? copy : null,
    });

    return verdict;
  }

  evidenceOn(peer: NodeId): Evidence {
    const { lineage, memberUrl } = this.#options;
    return {
      peer,
      known: this.#known.get(peer),
      memberUrl: memberUrl(peer),
      holder: this.holderOf(peer),
      lineage: lineage(),
    };
  }

  /** Called for an accepted connection. It replaces the member's earlier one. */
  admit(peer: NodeId, applicant: Applicant): AdmittedProcess {
    const before = this.#admitted.get(peer);
    if (before !== undefined) this.closed(peer, before);
    const admitted = { applicant, heardAt: this.#options.now(), report: null, disk: null };
    this.#admitted.set(peer, admitted);
    this.#refused.set(
      peer,
      this.#recent(peer).filter(({ process }) => process !== processOf(applicant)),
    );
    if (applicant.claim === null) this.#onReached(peer, admitted, { term: 0, index: 0 });
    return admitted;
  }

  /** Notes what a message promises about the sender's disk. */
  received(admitted: AdmittedProcess, message: RaftMessage): void {
    if (message.type === 'append-reply' && message.matched !== null) {
      this.#onReached(message.from, admitted, { term: message.term, index: message.matched });
    } else if (message.type === 'vote-reply' && message.granted && !message.preVote) {
      this.#onReached(message.from, admitted, { term: message.term, index: 0 });
    }
  }

  reported(peer: NodeId, admitted: AdmittedProcess, report: DiskReport): void {
    admitted.report = report;
    if (report.state !== 'empty') this.#onReached(peer, admitted, report);
    this.#options.onReport(peer, report);
  }

  closed(peer: NodeId, admitted: AdmittedProcess): void {
    if (this.#admitted.get(peer) !== admitted) return;
    this.#admitted.delete(peer);
    this.#options.onReport(peer, null);
    this.#options.onMilestone();
  }

  forget(peer: NodeId): void {
    this.#known.delete(peer);
    this.#refused.delete(peer);
  }

  /**
   * The process of a peer that is connected and was heard lately. A process reports only while this
   * node is connected to it, so a clone that cannot be reached never holds the name.
   */
  holderOf(peer: NodeId): AdmittedProcess | null {
    const admitted = this.#admitted.get(peer);
    if (admitted === undefined || (admitted.report === null && admitted.disk === null)) return null;
    return this.#options.now() - admitted.heardAt > MAX_SILENT_MS ? null : admitted;
  }

  status(peer: NodeId): { readonly refusedCopy?: RefusedCopy; readonly isFull?: boolean } {
    const refusedCopy = this.#recent(peer).find(({ copy }) => copy !== null)?.copy;
    const { room = 'free' } = this.#admitted.get(peer)?.report ?? {};
    return { ...(refusedCopy && { refusedCopy }), ...(room !== 'free' && { isFull: true }) };
  }

  #onReached(peer: NodeId, admitted: AdmittedProcess, position: DiskPosition): void {
    const { applicant, disk } = admitted;
    if (disk === null) {
      const before = this.#known.get(peer);
      const adopted = adoptDisk(before, applicant, position);
      // A new connection of the same run may report less than the run has acknowledged.
      const isSameRun =
        before?.run != null && before.run.id === adopted.run?.id && isAtLeast(before, position);
      admitted.disk = isSameRun ? { ...adopted, term: before.term, index: before.index } : adopted;
      this.#known.set(peer, admitted.disk);
      this.#options.onMilestone();
    } else if (!isAtLeast(disk, position)) {
      disk.term = position.term;
      disk.index = position.index;
    }
  }

  #recent(peer: NodeId): readonly Refusal[] {
    return (this.#refused.get(peer) ?? []).filter(
      ({ lastAt }) => this.#options.now() - lastAt < COPY_SHOWN_MS,
    );
  }

  #noteRefusal(peer: NodeId, earlier: Refusal | undefined, refusal: Omit<Refusal, 'lastAt'>): void {
    const noted = { ...refusal, lastAt: this.#options.now() };
    const recent = this.#recent(peer);
    this.#refused.set(
      peer,
      earlier === undefined
        ? [...recent, noted]
        : recent.map((each) => (each === earlier ? noted : each)),
    );
  }
}

function measureOverlap(holder: AdmittedProcess | null, earlier: Refusal | undefined): number {
  if (holder === null || earlier === undefined) return 0;
  const stepMs = Math.max(0, holder.heardAt - earlier.lastAt);
  return earlier.overlapMs + Math.min(stepMs, MAX_OVERLAP_STEP_MS);
}

const addressOf = ({ url, ip }: ProcessAddress): ProcessAddress => ({ url, ip });
