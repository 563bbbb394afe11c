/**
 * Exchange of hellos, in which members of the cluster describe themselves. Each process repeats its hello to every member until
 * it is answered, so lost messages, restarts and late connections have the same result.
 */

import { asMillis, asTerm, type Millis, type NodeId, type Term } from '../../base/brand.ts';
import type { Durability } from './durability.ts';
import type { RaftLog } from './log/log.ts';
import type { MembershipHistory } from './log/membership-history.ts';
import { type KnownFeatures, SUPPORTED_RAFT_FEATURES } from './members/features.ts';
import type { MemberHello, RaftDiskDataState, RaftHelloRoundId } from './messages.ts';
import type { RaftCoreOptions } from './options.ts';
import type { Outbox } from './outbox.ts';

/** Factor by which the interval between repeated hellos to other members grows. */
const BACKOFF_FACTOR = 2;
const NEVER = asMillis(Number.POSITIVE_INFINITY);

export interface RaftHelloSenderState {
  readonly id: NodeId;
  readonly now: Millis;
  readonly term: Term;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly disk: RaftDiskDataState;
  readonly isAlone: boolean;
  readonly commitIndex: number;
  readonly leaderHint: NodeId | null;
  readonly log: RaftLog;
  readonly membership: MembershipHistory;
  readonly emptyDisk: { readonly hasQuestions: boolean; readonly contacts: { readonly ids: readonly NodeId[] } };
  readonly durability: Durability;
  readonly outbox: Outbox;
}

export class HelloExchange {
  readonly #state: RaftHelloSenderState;
  /** Number that identifies this process in its hellos; null if it sends and answers none. */
  readonly #incarnation: number | null;
  readonly #version: string;
  readonly #features: readonly string[];
  #known: KnownFeatures;
  #round = 1;
  /** The newest hello of each member that answered a hello of this process. */
  readonly #answered = new Map<NodeId, MemberHello>();
  /** Round and disk state from the latest hello of each node, members and others. */
  readonly #questions = new Map<NodeId, RaftHelloRoundId & Pick<MemberHello, 'disk'>>();
  /** Members that run release 0.1.0: they have opened a connection without the facts that newer releases send. */
  readonly #silent = new Set<NodeId>();
  /** Time at which the hello is repeated to the members that have not answered; Infinity once all have. */
  #nextAt: Millis;
  #waitMs: number;
  #members: readonly NodeId[];

  constructor(
    state: RaftHelloSenderState,
    options: Pick<RaftCoreOptions, 'incarnation' | 'version' | 'features' | 'knownFeatures'>,
  ) {
    const { incarnation = null, version = '0.0.0' } = options;
    this.#features = options.features ?? SUPPORTED_RAFT_FEATURES;
    this.#known = options.knownFeatures ?? new Map();
    this.#state = state;
    this.#incarnation = incarnation;
    this.#version = version;
    this.#members = state.membership.members;
    this.#nextAt = incarnation === null ? NEVER : state.now;
    this.#waitMs = state.heartbeatMs;
  }

  get deadline(): Millis {
    return this.#nextAt;
  }

  /** The latest hello with which `member` answered this process; null if it has not answered or runs release 0.1.0. */
  of(member: NodeId): MemberHello | null {
    return this.#answered.get(member) ?? null;
  }

  /** The latest answer of each node that has answered this process. */
  get answers(): readonly MemberHello[] {
    return [...this.#answered.values()];
  }

  /** The members, and the nodes that this one has heard of while its log is incomplete. */
  get peers(): readonly NodeId[] {
    const { emptyDisk, membership } = this.#state;
    const { ids } = emptyDisk.contacts;
    return ids.length === 0 ? membership.members : [...new Set([...membership.members, ...ids])];
  }

  /** Features that `member` supports beyond release 0.1.0; null if it has not reported any. */
  featuresOf(member: NodeId): readonly string[] | null {
    return member === this.#state.id ? this.#features : (this.#known.get(member) ?? null);
  }

  /** A change replaces the object. */
  get knownFeatures(): KnownFeatures {
    return this.#known;
  }

  /** Whether `member` last reported that its disk is empty or has lost entries. It may have recovered them since. */
  lacksEntries(member: NodeId): boolean {
    return (this.#questions.get(member)?.disk ?? 'whole') !== 'whole';
  }

  /** Whether `member` runs release 0.1.0, which sends no hello with facts about itself. */
  isSilent(member: NodeId): boolean {
    return this.#silent.has(member);
  }

  /** Notes that `member` runs release 0.1.0, which sends no hello. */
  onSilentMember(member: NodeId): void {
    this.#silent.add(member);
    this.#questions.delete(member);
    if (this.#known.has(member)) this.#known = new Map([...this.#known].filter(([id]) => id !== member));
    this.#forget(member);
  }

  /** Number of the current hello round. A new round asks all members again. */
  get round(): number {
    return this.#round;
  }

  /** Whether all other members have answered the latest hello round. */
  get isRoundComplete(): boolean {
    return this.#unanswered.length === 0;
  }

  /** Whether every other node among `members` has answered a hello of this process. */
  haveAll(members: readonly NodeId[]): boolean {
    return members.every((member) => member === this.#state.id || this.#answered.has(member));
  }

  tick(): void {
    const { electionMs, emptyDisk, now } = this.#state;
    if (now < this.#nextAt) return;
    const recipients = emptyDisk.hasQuestions ? this.#others : this.#unanswered;
    if (emptyDisk.hasQuestions && this.isRoundComplete) this.#round += 1;
    for (const member of recipients) this.#send(member, true);
    this.#nextAt = recipients.length === 0 ? NEVER : asMillis(now + this.#waitMs);
    this.#waitMs = Math.min(2 * electionMs, BACKOFF_FACTOR * this.#waitMs);
  }

  /** Starts a new hello round: asks all other members again, even those that have answered. */
  requestAgain(): void {
    this.#round += 1;
    for (const member of this.#others) this.#send(member);
  }

  /** Adapts to a possible change of the members: new ones are sent a hello at the next tick. */
  followMembers(): void {
    const { members } = this.#state.membership;
    if (members === this.#members) return;
    this.#members = members;
    this.requestSoon();
  }

  /** Asks the nodes that have not answered at the next tick. */
  requestSoon(): void {
    if (this.#incarnation === null || this.isRoundComplete) return;
    this.#waitMs = this.#state.heartbeatMs;
    this.#nextAt = this.#state.now;
  }

  /**
   * Tells a learner with an empty disk that it never had a vote. A majority has confirmed this node as leader since the learner
   * asked. That says nothing to a later process of the learner, which may have had a vote since.
   */
  confirmFirstStart(learner: NodeId, incarnation: number): void {
    if (this.#questions.get(learner)?.incarnation === incarnation) this.#send(learner, false, true);
  }

  /** Forgets that `peer` sends no hello, since its next process may run another release. */
  onPeerClosed(peer: NodeId): void {
    this.#silent.delete(peer);
  }

  onPeerOpened(peer: NodeId): void {
    if (this.#lacks(peer)) this.#send(peer);
  }

  onHello(hello: MemberHello): void {
    if (this.#incarnation === null) return;
    const { answers, asks, disk, features, from, incarnation, round } = hello;
    this.#questions.set(from, { incarnation, round, disk });
    this.#noteFeatures(from, features);
    this.#silent.delete(from);
    if (answers?.incarnation === this.#incarnation) this.#answered.set(from, hello);
    // The hello comes from a new process of the member, so the answers of its former process are invalid.
    else if (this.#answered.get(from)?.incarnation !== incarnation) this.#forget(from);
    if (asks) this.#send(from);
  }

  /** A changed report may be a late one of a former process. The answer to a new round comes from the process that runs. */
  #noteFeatures(member: NodeId, features: readonly string[]): void {
    const known = this.#known.get(member);
    if (known?.join() === features.join()) return;
    this.#known = new Map(this.#known).set(member, features);
    if (known === undefined) return;
    this.#round += 1;
    this.#waitMs = this.#state.heartbeatMs;
    this.#nextAt = this.#state.now;
  }

  #lacks(member: NodeId): boolean {
    return this.#answered.get(member)?.answers?.round !== this.#round;
  }

  get #others(): readonly NodeId[] {
    return this.peers.filter((member) => member !== this.#state.id);
  }

  get #unanswered(): readonly NodeId[] {
    return this.#others.filter((member) => this.#lacks(member));
  }

  #forget(member: NodeId): void {
    if (!this.#answered.delete(member)) return;
    this.#waitMs = this.#state.heartbeatMs;
    this.#nextAt = asMillis(this.#state.now + this.#waitMs);
  }

  #send(to: NodeId, asks = this.#lacks(to), isFirstStart = false): void {
    if (this.#incarnation === null) return;
    const { disk, durability, electionMs, id: from, leaderHint, log, membership, outbox, term } = this.#state;
    const question = this.#questions.get(to) ?? null;
    // The only voter reports no change that a crash could undo: it would later take that change for proof of a lost disk.
    const isTentative = this.#state.isAlone && membership.since > this.#state.commitIndex;
    // The receiver's log misses entries, perhaps also the one that names the members. The hello therefore includes them.
    const sendsMembers = question !== null && question.disk !== 'whole' && membership.since > 0 && !isTentative;
    const hello: MemberHello = {
      type: 'hello',
      from,
      to,
      term: disk === 'empty' ? asTerm(0) : term,
      incarnation: this.#incarnation,
      round: this.#round,
      answers: question === null ? null : { incarnation: question.incarnation, round: question.round },
      asks,
      electionMs: asMillis(electionMs),
      disk,
      lastIndex: log.lastIndex,
      lastTerm: log.last.term,
      leads: leaderHint === from,
      features: this.#features,
      version: this.#version,
      members: sendsMembers ? { since: membership.since, configuration: membership.current } : null,
      isFirstStart,
    };
    // A node that repairs its log takes the term for a promise: this member acknowledges no more entries of earlier terms.
    if (question?.disk === 'repairing' && durability.hardState.term < term) outbox.promise(hello);
    else outbox.send(hello);
  }
}
