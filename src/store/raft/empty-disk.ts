/**
 * Decides when a node with an empty or damaged disk gets its vote back. Other members may still
 * count the votes and acknowledgements of its former disk, so the node asks them first.
 * docs/decisions/0005-repair.md has the rules and their proof.
 *
 * A node with an empty disk starts out held back (`isHeldBack`). `RaftCore` passes each hello to
 * `onHello`. Once all members have answered, the node takes part at once if the cluster is new. It
 * begins a repair if no member has entries, or if the voters with whole disks meet every majority.
 * Otherwise it keeps waiting.
 *
 * A repairing node stays held back until `onPersisted` reports that this decision is on disk. It
 * then copies the leader's log, and votes only for a candidate whose log `isCovered`. log-repair.ts
 * decides when the repair ends.
 */
import {
  asLogIndex,
  asTerm,
  type LogIndex,
  type Millis,
  type NodeId,
  type Term,
} from '../../base/brand.ts';
import { type EmptyDiskReason, stringifyElectionReason } from '../../base/text/election-reason.ts';
import type { LogEntryId, MembershipConfiguration } from '../../protocol/raft/log-entry.ts';
import type { MemberHello } from '../../protocol/raft/messages.ts';
import { containsVoterMajority, isVoter, listMemberIds } from '../../protocol/raft/quorum.ts';
import {
  coveredBy,
  listLeaving,
  meetsEveryMajority,
  newestConfiguration,
  sortByLog,
} from './answers.ts';
import type { Durability } from './durability.ts';
import type { ElectionTimer } from './election-timer.ts';
import type { HelloExchange } from './hello-exchange.ts';
import type { RaftLog } from './log/log.ts';
import type { MembershipHistory } from './log/membership-history.ts';

export interface EmptyDiskMemberState {
  readonly id: NodeId;
  readonly now: Millis;
  readonly term: Term;
  readonly commitIndex: LogIndex;
  readonly repairing: boolean;
  /**
   * The first term in which the former disk cannot have voted or acknowledged entries; null unless
   * the node repairs.
   */
  readonly repairFrom: Term | null;
  readonly durability: Durability;
  readonly hellos: HelloExchange;
  readonly log: RaftLog;
  /**
   * The entry after which the cluster's log begins. Its index is 0 unless the cluster was restored
   * from a backup.
   */
  readonly origin: LogEntryId;
  readonly membership: MembershipHistory;
  readonly timer: ElectionTimer;
  adoptTerm(newer: Term): void;
  sendTerm(to: NodeId): void;
  beginRepair(highest: Term): void;
  emitRole(role: 'follower', reason: EmptyDiskReason): void;
}

/**
 * Nodes that the answers name, with their URLs. The node's own configuration may be too old to have
 * them.
 */
export interface Contacts {
  readonly ids: readonly NodeId[];
  readonly addresses: Readonly<Record<string, string>>;
}

export const NO_CONTACTS: Contacts = { ids: [], addresses: {} };

export class EmptyDisk {
  readonly #state: EmptyDiskMemberState;
  /**
   * Whether the node knows why its disk is empty: it is new, or has lost its data. Always true for
   * a disk with data.
   */
  #isConfirmed: boolean;
  /**
   * Whether the decision to repair is not on disk yet. After a restart the node could decide
   * differently.
   */
  #isRepairUnwritten = false;
  /**
   * The first hello round of the repair. Members answer it, and later ones, only once their term is
   * on disk.
   */
  #repairRound = 0;
  /**
   * The processes that answered the last hello round, if none of them had a log entry; null if one
   * had.
   */
  #processesWithoutEntries: string | null = null;
  /** Whether no member had a log entry at some moment since this process started. */
  #hasSeenNoEntries = false;
  /**
   * The first answer of the leader of each term. What it proves stays true when that node stops
   * leading.
   */
  readonly #leaderAnswers = new Map<Term, MemberHello>();
  #contacts = NO_CONTACTS;
  #lastReportedSentence: string | null = null;

  /**
   * `isConfirmed`: the node need not ask the other members, for example because its disk has data.
   */
  constructor(state: EmptyDiskMemberState, isConfirmed: boolean) {
    this.#state = state;
    this.#isConfirmed = isConfirmed;
    this.#reportReason();
  }

  /**
   * Whether the node must not take part in Raft yet. It answers only hellos, and stores a term only
   * to begin a repair.
   */
  get isHeldBack(): boolean {
    return !this.#isConfirmed || this.#isRepairUnwritten;
  }

  /**
   * Whether this node still needs answers from the other members, since its disk is empty or has
   * lost entries.
   */
  get needsAnswers(): boolean {
    return !this.#isConfirmed || this.#state.repairing;
  }

  /**
   * The nodes to ask beyond the configured members. A change replaces the object, so callers can
   * compare by identity.
   */
  get contacts(): Contacts {
    return this.needsAnswers ? this.#contacts : NO_CONTACTS;
  }

  /**
   * The index up to which the committed log must be on disk to hold every entry that the former
   * disk acknowledged: the last index that a leader has reported, or 0 if no member had an entry.
   * Null while it is unknown.
   */
  get wholeFrom(): LogIndex | null {
    if (this.#hasSeenNoEntries) return asLogIndex(0);
    const leaders = this.#recentLeaderAnswers;
    return leaders.length === 0
      ? null
      : asLogIndex(Math.min(...leaders.map(({ lastIndex }) => lastIndex)));
  }

  /**
   * Whether a log that ends in `last` has every entry that the former disk may have helped to
   * commit. It has if it is as up to date as a leader's log, or as the logs of witnesses that meet
   * every majority. A witness has a whole disk and a term of at least `repairFrom`, so it can
   * acknowledge nothing more in the terms of the former disk.
   */
  isCovered(last: LogEntryId): boolean {
    if (coveredBy(last, this.#recentLeaderAnswers).length > 0) return true;
    const { hellos, repairFrom } = this.#state;
    const witnesses = coveredBy(last, hellos.answers).filter(
      ({ answers, disk, term }) =>
        disk === 'whole' && term >= (repairFrom ?? 0) && (answers?.round ?? 0) >= this.#repairRound,
    );
    return meetsEveryMajority(this.#configurationOf(witnesses), witnesses);
  }

  /**
   * Moves this node and the others to the term of the repair, so that their next answers make them
   * witnesses.
   */
  seekWitnesses(): void {
    const state = this.#state;
    const { hellos, repairFrom } = state;
    if (repairFrom === null) return;
    if (state.term < repairFrom) state.adoptTerm(repairFrom);
    for (const { from, term } of hellos.answers) if (term < repairFrom) state.sendTerm(from);
    hellos.requestAgain();
  }

  get awaitedPeers(): readonly NodeId[] {
    if (this.#isConfirmed) return [];
    const configuration = this.#configurationOf(this.#state.hellos.answers);
    return isVoter(configuration, this.#state.id) ? this.#unanswered(configuration) : [];
  }

  /** Explains in a sentence why the node does not take part in the cluster yet; null if it does. */
  get waitsFor(): string | null {
    return this.#isConfirmed ? null : stringifyElectionReason(this.#findReason());
  }

  #findReason(): EmptyDiskReason {
    const { hellos, id } = this.#state;
    const configuration = this.#configurationOf(hellos.answers);
    if (!isVoter(configuration, id)) {
      if (newestConfiguration(hellos.answers) === null) {
        return { kind: 'awaits-addition', node: id };
      }
      return {
        kind: configuration.learners.includes(id) ? 'awaits-leader' : 'not-a-member',
        node: id,
      };
    }

    const unanswered = this.#unanswered(configuration);
    if (unanswered.length > 0) return { kind: 'awaits-answers', node: id, peers: unanswered };

    const mayDecideSoon =
      this.#processesWithoutEntries !== null ||
      meetsEveryMajority(configuration, this.#wholeDiskAnswers);
    if (mayDecideSoon) return { kind: 'asks-again', node: id };

    const members = listMemberIds(configuration);
    const empty = members.filter(
      (member) => member === id || hellos.lastAnswerFrom(member)?.disk === 'empty',
    );
    if (!containsVoterMajority(configuration, new Set(empty))) {
      const repairing = members.filter(
        (member) => hellos.lastAnswerFrom(member)?.disk === 'repairing',
      );
      return { kind: 'awaits-repair', node: id, peers: repairing };
    }
    return { kind: 'majority-empty', empty, memberCount: members.length };
  }

  /** Processes a hello from another member, which may decide whether this node may take part. */
  onHello(hello: MemberHello): void {
    if (!this.needsAnswers) return;
    const { hellos, id, now, origin, timer } = this.#state;
    const configuration = this.#configurationOf(hellos.answers);
    const isAnswer = hellos.lastAnswerFrom(hello.from) === hello;
    if (isAnswer && hello.leads && !this.#leaderAnswers.has(hello.term)) {
      this.#leaderAnswers.set(hello.term, hello);
    }

    this.#noteContacts();
    if (!this.#isConfirmed && !isVoter(configuration, id)) {
      // A learner that never had a vote gave no promise with a former disk, so it need not ask the
      // other members.
      if (isAnswer && hello.isFirstStart) this.#isConfirmed = true;
      else this.#reportReason();
      return;
    }
    if (this.#isConfirmed) return;

    this.#lookForEntries();
    if (hellos.answers.length > 0 && this.#unanswered(configuration).length === 0) {
      const highest = Math.max(...hellos.answers.map(({ term }) => term));
      if (this.#hasSeenNoEntries && highest <= origin.term) {
        this.#isConfirmed = true;
      } else if (
        this.#hasSeenNoEntries ||
        (this.#processesWithoutEntries === null &&
          meetsEveryMajority(configuration, this.#wholeDiskAnswers))
      ) {
        this.#beginRepair(highest);
      }
    }

    if (this.#isConfirmed) timer.restart(now);
    else this.#reportReason();
  }

  onPersisted(): void {
    // A node that is held back stores a term only to begin a repair, so a stored term shows that
    // the decision is on disk.
    if (this.#state.durability.hardState.term > this.#state.origin.term) {
      this.#isRepairUnwritten = false;
    }
  }

  /**
   * The nodes that have not answered, and may still count a vote or an acknowledgement of the
   * former disk.
   */
  #unanswered(configuration: MembershipConfiguration): readonly NodeId[] {
    const { hellos, id } = this.#state;
    const recipients = [
      ...listMemberIds(configuration),
      ...listLeaving(configuration, hellos.answers),
    ];
    return recipients.filter((member) => member !== id && hellos.lastAnswerFrom(member) === null);
  }

  /**
   * If the most up-to-date log has no configuration, the members are those that the node was
   * started with.
   */
  #configurationOf(answers: readonly MemberHello[]): MembershipConfiguration {
    const { commitIndex, membership } = this.#state;
    return newestConfiguration(answers) ?? membership.at(commitIndex).configuration;
  }

  get #wholeDiskAnswers(): readonly MemberHello[] {
    return this.#state.hellos.answers.filter(({ disk }) => disk === 'whole');
  }

  /** The answers of leaders that were elected no earlier than any leader of the former disk. */
  get #recentLeaderAnswers(): readonly MemberHello[] {
    const { repairFrom } = this.#state;
    // The former disk can have taken part in the terms up to `repairFrom - 1`.
    return repairFrom === null
      ? []
      : [...this.#leaderAnswers.values()].filter(({ term }) => term >= repairFrom - 1);
  }

  #noteContacts(): void {
    const { hellos, membership, origin } = this.#state;
    const { answers } = hellos;
    const newest = newestConfiguration(answers);

    // The newest configuration has no address of a leaving member, but an older one has.
    const addresses = Object.assign(
      {},
      ...sortByLog(answers).map(({ members }) => members?.configuration.addresses),
    );

    // A sole voter omits its configuration from hellos while a change is uncommitted. This node may
    // not know that voter, so it also asks unknown senders that have entries.
    const unlistedAnswers = answers.filter(
      ({ from, lastIndex }) => lastIndex > origin.index && !membership.members.includes(from),
    );

    const ids =
      newest === null
        ? unlistedAnswers.map(({ from }) => from)
        : [...listMemberIds(newest), ...listLeaving(newest, answers)];

    const contacts = ids.length === 0 ? NO_CONTACTS : { ids, addresses };
    if (JSON.stringify(contacts) === JSON.stringify(this.#contacts)) return;

    this.#contacts = contacts;
    hellos.requestSoon();
  }

  /**
   * Finds out whether the whole cluster has no log entries. Entries may have moved from one member
   * to another between their answers. But if the same processes had none in two successive hello
   * rounds, none of them had any when the second one began.
   */
  #lookForEntries(): void {
    const { hellos, origin } = this.#state;
    const { answers } = hellos;
    // A change of the members needed a log entry. A log under repair may have had entries, even if
    // the damage has left none.
    if (
      answers.some(
        ({ disk, lastIndex, members }) =>
          lastIndex > origin.index || members !== null || disk === 'repairing',
      )
    ) {
      this.#processesWithoutEntries = null;
      return;
    }
    if (!hellos.isRoundComplete) return;

    const processes = answers
      .map(({ from, incarnation }) => `${from}/${incarnation}`)
      .toSorted()
      .join();

    if (processes === this.#processesWithoutEntries) this.#hasSeenNoEntries = true;
    else hellos.requestAgain();
    this.#processesWithoutEntries = processes;
  }

  #beginRepair(highest: number): void {
    this.#isConfirmed = true;
    this.#isRepairUnwritten = true;
    this.#repairRound = this.#state.hellos.round + 1;
    this.#state.beginRepair(asTerm(highest));
    if (this.wholeFrom === null) this.seekWitnesses();
  }

  #reportReason(): void {
    if (this.#isConfirmed) return;
    const reason = this.#findReason();
    const sentence = stringifyElectionReason(reason);
    if (sentence === this.#lastReportedSentence) return;

    this.#lastReportedSentence = sentence;
    this.#state.emitRole('follower', reason);
  }
}
