import type { NodeId, Term } from '../../../base/brand.ts';
import type { CancelTimer, Clock } from '../../../base/clock.ts';
import type { RaftEvent } from '../../../protocol/raft/status.ts';
import type { LeaseExpiry } from '../../../protocol/status/lease-expiry.ts';
import {
  type MemberStatus,
  type NodeEvent,
  type NodeEventTopic,
  problemSignature,
} from '../../../protocol/status/status.ts';
import { ExpiryBatcher } from '../../replica/expiry-batcher.ts';

const STATUS_EVERY_MS = 100;
/** The minimum interval between statuses if only indexes and counters change, as under load. */
const RUNNING_EVERY_MS = 200;
/**
 * The same under heavy load. The status is then sent when the wall clock passes a multiple of this
 * interval, so that the statuses of all nodes describe nearly the same moment.
 */
const BUSY_EVERY_MS = 500;
/**
 * Entries applied since the last status that mean heavy load. At `most`, the status does not wait
 * for the clock: it holds only the newest hashes of the state, and watchers compare all of them.
 */
const BUSY_ENTRIES = { least: 100, most: 768 };
/**
 * For this long after an event, the status is sent at the shortest interval, so that consoles show
 * its effects.
 */
const ACTIVE_MS = 5_000;
/** An unchanged status is sent again, so that a watcher can tell an idle node from a lost one. */
const REPEAT_EVERY_MS = 1_000;
const REPLAYED_EVENTS = 128;
/** After this long without a heartbeat, a follower's status also includes the election timer. */
const ELECTION_IS_NEAR_MS = 160;

type Listener = (event: NodeEvent) => void;
type LeaderListener = (leader: NodeId, term: Term) => void;

/**
 * Sends events to watchers immediately, and the status at every change of role and up to ten times
 * a second.
 */
export class NodePublisher {
  readonly #node: NodeId;
  readonly #status: () => MemberStatus;
  readonly #watchers = new Map<Listener, ReadonlySet<NodeEventTopic>>();
  readonly #changeListeners = new Set<() => void>();
  readonly #leaderListeners = new Set<LeaderListener>();
  #past: NodeEvent[] = [];
  #seq = 0;
  readonly #expiries = new ExpiryBatcher();
  /**
   * Kept and numbered apart from the other events, so that they neither displace an election nor
   * leave gaps in the numbers for a watcher without this topic.
   */
  #pastExpiries: NodeEvent[] = [];
  #expirySeq = 0;
  readonly #clock: Clock;
  #cancelStatuses: CancelTimer | null = null;
  #lastPrint: Fingerprint = { standing: '', positions: '' };
  #lastSent = 0;
  #sent = { appliedIndex: 0, period: 0 };
  #happened = Number.NEGATIVE_INFINITY;

  constructor(node: NodeId, status: () => MemberStatus, clock: Clock) {
    this.#clock = clock;
    this.#node = node;
    this.#status = status;
  }

  subscribe(topics: readonly NodeEventTopic[], listener: Listener): () => void {
    this.#publishExpiries();
    this.#watchers.set(listener, new Set(topics));
    for (const event of [...this.#past, ...this.#pastExpiries]) {
      if (topics.includes(event.topic)) listener(event);
    }
    if (topics.includes('status')) listener(this.#statusEvent(this.#status()));

    // Changes from the time without a watcher are not sent.
    if (this.#cancelStatuses === null) this.#lastPrint = fingerprintOf(this.#status());
    this.#cancelStatuses ??= this.#clock.every(STATUS_EVERY_MS, () => {
      this.#publishExpiries();
      this.#publishStatus();
    });
    return () => {
      this.#watchers.delete(listener);
      if (this.#watchers.size > 0 || this.#cancelStatuses === null) return;
      this.#cancelStatuses();
      this.#cancelStatuses = null;
    };
  }

  raft(event: RaftEvent): void {
    // Sends the status at once after a role change, so that consoles see the result of an election
    // immediately.
    if (event.type === 'role' && this.#watchers.size > 0) this.#publishStatus();
    if (event.type === 'role' && event.leader !== null) {
      for (const listener of this.#leaderListeners) listener(event.leader, event.term);
    }

    this.#seq += 1;
    this.#publish({
      topic: 'raft',
      seq: this.#seq,
      node: this.#node,
      time: this.#clock.wallTime(),
      event,
    });
  }

  fault(text: string): void {
    this.#seq += 1;
    this.#publish({
      topic: 'fault',
      seq: this.#seq,
      node: this.#node,
      time: this.#clock.wallTime(),
      text,
    });
  }

  leaseExpired(expiry: LeaseExpiry): void {
    this.#publishExpiries();
    this.#expiries.add(expiry, this.#clock.now(), this.#clock.wallTime());
  }

  onChange(listener: () => void): () => void {
    this.#changeListeners.add(listener);
    return () => this.#changeListeners.delete(listener);
  }

  onLeader(listener: LeaderListener): void {
    this.#leaderListeners.add(listener);
  }

  changed(): void {
    for (const listener of this.#changeListeners) listener();
  }

  stop(): void {
    this.#changeListeners.clear();
    this.#leaderListeners.clear();
    this.#watchers.clear();
    this.#cancelStatuses?.();
    this.#cancelStatuses = null;
  }

  #publish(event: NodeEvent): void {
    this.#happened = this.#clock.now();
    this.#past.push(event);
    if (this.#past.length > 2 * REPLAYED_EVENTS) this.#past = this.#past.slice(-REPLAYED_EVENTS);
    this.#send(event);
  }

  #publishExpiries(): void {
    const batch = this.#expiries.takeDue(this.#clock.now());
    if (batch === null) return;

    this.#expirySeq += 1;
    const event: NodeEvent = { topic: 'lease', seq: this.#expirySeq, node: this.#node, ...batch };
    this.#pastExpiries = [...this.#pastExpiries, event].slice(-REPLAYED_EVENTS);
    this.#send(event);
  }

  #send(event: NodeEvent): void {
    for (const [listener, topics] of this.#watchers) if (topics.has(event.topic)) listener(event);
  }

  #publishStatus(): void {
    const status = this.#status();
    const print = fingerprintOf(status);
    const now = this.#clock.now();
    const { standing, positions } = this.#lastPrint;
    if (print.standing !== standing) this.#happened = now;
    const isActive = now - this.#happened < ACTIVE_MS;
    const pauseAfterProgress = isActive ? 0 : RUNNING_EVERY_MS;
    const pause = print.positions === positions ? REPEAT_EVERY_MS : pauseAfterProgress;
    // Skips a status that is sent too early. Half an interval is tolerated, since a timer may fire
    // early.
    if (print.standing === standing && now - this.#lastSent + STATUS_EVERY_MS / 2 < pause) return;

    const period = Math.floor(this.#clock.wallTime() / BUSY_EVERY_MS);
    const applied = status.appliedIndex - this.#sent.appliedIndex;
    const isBusy = !isActive && applied >= BUSY_ENTRIES.least && applied < BUSY_ENTRIES.most;
    if (isBusy && period === this.#sent.period) return;

    this.#sent = { appliedIndex: status.appliedIndex, period };
    this.#lastPrint = print;
    this.#lastSent = now;
    this.#send(this.#statusEvent(status));
  }

  #statusEvent(status: MemberStatus): NodeEvent {
    return { topic: 'status', node: this.#node, time: this.#clock.wallTime(), status };
  }
}

/**
 * The parts of a status whose change makes the node send it: all except clocks, memory and idle
 * timers.
 */
interface Fingerprint {
  /** Status fields that do not change while the cluster is healthy, as JSON. */
  readonly standing: string;
  readonly positions: string;
}

function fingerprintOf(status: MemberStatus): Fingerprint {
  const {
    role,
    term,
    votedFor,
    leader,
    votes,
    transferTo,
    repairing,
    waitsFor,
    divergence,
    peers,
    queues,
  } = status;

  const { lastIndex, commitIndex, appliedIndex, durableIndex, keys, revision } = status;
  const waited = status.election?.elapsedMs ?? 0;
  return {
    standing: JSON.stringify([
      [role, term, votedFor, leader, votes, transferTo, repairing, waitsFor, divergence],
      waited > ELECTION_IS_NEAR_MS ? Math.round(waited) : 0,
      peers.map((peer) => [peer.id, peer.state]),
      problemSignature(status),
    ]),
    positions: JSON.stringify([
      [lastIndex, commitIndex, appliedIndex, durableIndex, keys, revision],
      peers.map((peer) => [peer.matchIndex, peer.nextIndex]),
      queues,
      status.reads?.count,
    ]),
  };
}
