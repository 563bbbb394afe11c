/**
 * How a node with an empty disk gets its vote. Votes given with the former disk may still count, so the node first asks every
 * other member for its state. docs/decisions/0005-repair.md has the rules and their proof.
 */
import { asLogIndex, asTerm, type LogIndex, type Millis, type NodeId, type Term } from '../../base/brand.ts';
import type { RaftDiskDurabilityTracker } from './durability.ts';
import type { ElectionTimer } from './election-timer.ts';
import type { MemberHelloExchange } from './hello.ts';
import { BEFORE_FIRST_LOG_ENTRY, isLogAtLeastAsUpToDate, type RaftLog } from './log/log.ts';
import type { MembershipHistory, ReportedConfiguration } from './log/membership.ts';
import type { MemberHello } from './messages.ts';
import { containsVoterMajority, isVoter, listMemberIds, minMajorityOverlap, tallyVotes } from './quorum.ts';
import type { LogEntryId, MembershipConfiguration } from './stored-state.ts';

const NONE: ReadonlySet<NodeId> = new Set();

/** State of a member with an empty disk that determines whether it may vote. */
export interface EmptyDiskMemberState {
  readonly id: NodeId;
  readonly now: Millis;
  readonly isVoter: boolean;
  readonly repairing: boolean;
  readonly repairFrom: Term | null;
  readonly durability: RaftDiskDurabilityTracker;
  readonly hellos: MemberHelloExchange;
  readonly log: RaftLog;
  readonly origin: LogEntryId;
  readonly membership: MembershipHistory;
  readonly timer: ElectionTimer;
  assumeMembers(reported: ReportedConfiguration): void;
  beginRepair(highest: Term): void;
  tellRole(role: 'follower', reason: string): void;
}

export class EmptyDiskVoteRecovery {
  readonly #state: EmptyDiskMemberState;
  /** Whether the node knows why its disk is empty: it is new, or has lost its data. Always true for a disk with data. */
  #isConfirmed: boolean;
  /**
   * Whether the node has decided to repair its log, but this decision is not on disk yet. After a restart it could decide
   * differently.
   */
  #isUnwritten = false;
  /** Processes of the other members in the last hello round, if no member had a log entry in it; null if one had. */
  #withoutEntries: string | null = null;
  /** Whether no member of the cluster had a log entry at some time since this process started. */
  #hasSeenNoEntries = false;
  #toldReason: string | null = null;
  /** Last entry of the most up-to-date log among the other voters; null while it is not known. */
  #newestLog: LogEntryId | null = null;
  #comparedRound = 0;
  /** Processes of the voters that answered in the hello round in which their logs were last compared. */
  #comparedProcesses = '';
  /** The member configuration in the most up-to-date log of the members that have sent one. */
  #told: ReportedConfiguration | null = null;

  /**
   * Begins the decision whether this node may vote. `isConfirmed`: it need not ask the other members, for example because its
   * disk has data.
   */
  constructor(state: EmptyDiskMemberState, isConfirmed: boolean) {
    this.#state = state;
    this.#isConfirmed = isConfirmed;
    this.#tellReason();
  }

  /** Whether the node must not take part in Raft yet: it answers only hellos, adopts no term and writes nothing. */
  get isSilent(): boolean {
    return !this.#isConfirmed || this.#isUnwritten;
  }

  /** Whether this node still needs answers from the other members, since its disk is empty or has lost entries. */
  get hasQuestions(): boolean {
    return !this.#isConfirmed || this.#state.repairing;
  }

  /**
   * Index up to which the committed log must be on disk to contain every entry acknowledged with the former disk. It is the last
   * index of a leader, received after this process started, or 0 if no member had an entry. Null while unknown.
   */
  get wholeFrom(): LogIndex | null {
    const { repairFrom } = this.#state;
    if (repairFrom === null) return null;
    if (this.#hasSeenNoEntries) return asLogIndex(0);
    const leaders = this.#answers.filter(({ leads, term: told }) => leads && told >= repairFrom - 1);
    return leaders.length === 0 ? null : asLogIndex(Math.min(...leaders.map(({ lastIndex }) => lastIndex)));
  }

  /**
   * Whether a node may vote and lead although it has lost log entries: so few disks have lost entries that any two majorities
   * share a disk that has not. This holds for one such disk in a cluster with an even number of voters that has never changed its
   * members.
   */
  get isSpare(): boolean {
    const { membership } = this.#state;
    // After a change of the members, a candidate may still have the older configuration, whose majorities share fewer voters.
    if (membership.since > 0 || this.#told !== null) return false;
    const { voters } = membership.current;
    const whole = this.#answers.filter(({ disk, from }) => disk === 'whole' && voters.includes(from));
    return voters.length - whole.length < minMajorityOverlap(membership.current);
  }

  /**
   * Whether a node that has lost log entries may vote for a candidate whose log ends in `last`, or campaign with such a log. The
   * log must be as up to date as all complete logs of other voters were at a moment after this process had started. It then
   * contains all entries that the former disk helped to commit.
   */
  isCovered(last: LogEntryId): boolean {
    return this.#newestLog !== null && isLogAtLeastAsUpToDate(last, this.#newestLog);
  }

  /** Explains in a sentence why the node does not take part in the cluster yet; null if it does. */
  get reason(): string | null {
    if (this.#isConfirmed) return null;
    const { hellos, id, isVoter, membership } = this.#state;
    if (!isVoter && membership.since === 0) return `${id} waits until it is added to the cluster`;
    if (!isVoter && !membership.members.includes(id)) return `${id} is no member of the cluster`;
    if (!isVoter) return `${id} waits for a leader`;
    const silent = this.#others.filter((other) => hellos.of(other) === null);
    if (silent.length > 0) return `${id} has an empty disk and waits for ${silent.join(', ')} to answer`;
    if (!this.#mayBeLost || this.#withoutEntries !== null) return `${id} has an empty disk and asks the others once more`;
    const empty = this.#emptyDisks;
    return (
      `${empty.length} of ${membership.members.length} disks are empty (${empty.join(', ')}): they may have held the only copies of ` +
      'acknowledged writes. Stop all nodes, then continue from the remaining data with raftkv-tui recover, or restore a backup'
    );
  }

  /** Processes a hello from another member, which may decide whether this node with an empty disk may vote. */
  decide(hello: MemberHello): void {
    if (!this.hasQuestions) return;
    const { hellos, timer, now } = this.#state;
    this.#noteMembers(hello);
    if (!this.#isConfirmed && !this.#state.isVoter) {
      // A learner that never had a vote gave no promise with a former disk, so it need not ask the other members.
      if (hello.isFirstStart && hellos.of(hello.from) === hello) this.#isConfirmed = true;
      else this.#tellReason();
      return;
    }
    if (hellos.isRoundComplete) {
      this.#compareLogs();
      this.#lookForEntries();
    }
    if (this.#isConfirmed) return;
    const answers = this.#answers;
    if (answers.length > 0 && answers.length === this.#others.length) {
      const highest = asTerm(Math.max(...answers.map((hello) => hello.term)));
      if (this.#hasSeenNoEntries && highest <= this.#state.origin.term) this.#isConfirmed = true;
      else if (this.#hasSeenNoEntries || (this.#withoutEntries === null && !this.#mayBeLost)) this.#repair(highest);
    }
    if (this.#isConfirmed) timer.restart(now);
    else this.#tellReason();
  }

  /** An index alone does not order configurations: an abandoned one of an older term may have the higher one. */
  #noteMembers({ lastTerm, members }: MemberHello): void {
    if (members === null) return;
    const told = this.#told;
    if (told !== null && (lastTerm - told.lastTerm || members.since - told.since) <= 0) return;
    this.#told = { ...members, lastTerm };
    this.#state.assumeMembers(this.#told);
  }

  onPersisted(): void {
    if (this.#state.durability.hardState.term > this.#state.origin.term) this.#isUnwritten = false;
  }

  /**
   * Finds out whether the whole cluster has no log entries. Entries may have moved from one member to another between their
   * answers. But if the same processes had none in two successive hello rounds, none of them had any when the second one began.
   */
  #lookForEntries(): void {
    const { hellos, log, origin } = this.#state;
    const answers = this.#answers;
    const hadNone = this.#withoutEntries;
    // If the cluster has changed its members, there was a log entry for it.
    const hasNone = this.#told === null && [log, ...answers].every(({ lastIndex }) => lastIndex <= origin.index);
    this.#withoutEntries = hasNone ? answers.map(({ from, incarnation }) => `${from}/${incarnation}`).join() : null;
    if (!hasNone) return;
    if (hadNone === this.#withoutEntries) this.#hasSeenNoEntries = true;
    else hellos.askAgain();
  }

  /**
   * Finds the most up-to-date log of the other voters. An entry may be on its way from one member to another while they answer.
   * If the same processes have answered in two successive hello rounds, each entry that the former disk acknowledged is in one of
   * the logs reported in the second one.
   */
  #compareLogs(): void {
    const { hellos, id } = this.#state;
    if (hellos.round === this.#comparedRound) return;
    const configuration = this.#newestConfiguration;
    const voters = this.#answers.filter(({ from }) => isVoter(configuration, from));
    const whole = voters.filter(({ disk }) => disk === 'whole');
    const lost = new Set([id, ...voters.filter((hello) => !whole.includes(hello)).map(({ from }) => from)]);
    const processes = voters.map(({ from, incarnation }) => `${from}/${incarnation}`).join();
    if (processes === this.#comparedProcesses && !containsVoterMajority(configuration, lost)) {
      // The most up-to-date log is determined anew in each round: entries that were on no disk may be lost since.
      this.#newestLog = BEFORE_FIRST_LOG_ENTRY;
      for (const { lastIndex: index, lastTerm: term } of whole) {
        if (this.isCovered({ index, term })) this.#newestLog = { index, term };
      }
    }
    this.#comparedRound = hellos.round;
    this.#comparedProcesses = processes;
  }

  /** Whether so many disks are empty that they may have had the only copies of a committed entry. */
  get #mayBeLost(): boolean {
    return tallyVotes(this.#state.membership.current, new Set(this.#emptyDisks), NONE) === 'won';
  }

  /** All nodes that may have seen entries or votes of this node's former disk. */
  get members(): readonly NodeId[] {
    return listMemberIds(this.#newestConfiguration);
  }

  get #newestConfiguration(): MembershipConfiguration {
    const { log, membership } = this.#state;
    const told = this.#told;
    const isNewer = told !== null && (told.lastTerm - log.last.term || told.since - membership.since) > 0;
    return isNewer ? told.configuration : membership.current;
  }

  get #others(): readonly NodeId[] {
    return this.members.filter((member) => member !== this.#state.id);
  }

  get #answers(): readonly MemberHello[] {
    return this.#others.map((id) => this.#state.hellos.of(id)).filter((hello) => hello !== null);
  }

  get #emptyDisks(): readonly NodeId[] {
    const { hellos, id, membership } = this.#state;
    return membership.members.filter((member) => member === id || hellos.of(member)?.disk === 'empty');
  }

  #repair(highest: Term): void {
    this.#isConfirmed = true;
    this.#isUnwritten = true;
    this.#state.beginRepair(highest);
  }

  #tellReason(): void {
    const { reason } = this;
    if (reason === null || reason === this.#toldReason) return;
    this.#toldReason = reason;
    this.#state.tellRole('follower', reason);
  }
}
