/**
 * Raises the cluster's level once every member understands the newest one
 * (docs/decisions/0029-levels.md). Only the leader does so. It first raises its own format mark,
 * which ends its connections with older releases, and then appends the entry.
 *
 * The replica asks `holdsWrites` before it proposes the waiting writes, and calls `afterTurn` when
 * it has applied what it can. A command of a newer format must pass `refusalOf`.
 */
import { asMillis, type Millis, type NodeId, type Term } from '../../base/brand.ts';
import { joinWithConjunction } from '../../base/text/wording.ts';
import { type ClusterLevel, NEWEST_LEVEL } from '../../protocol/raft/level.ts';
import { listMemberIds } from '../../protocol/raft/quorum.ts';
import { encodeKvCommand } from '../kv/command-text.ts';
import type { KvReader } from '../kv/reader.ts';
import type { RaftCore } from '../raft/core.ts';
import type { ReplicaOptions } from './options.ts';
import type { CallFailure } from './pending-replies.ts';

/** The pause after the mark could not be written. */
const RETRY_MS = 1_000;
/** A new cluster waits for its last members for this many election timeouts. */
const HOLD_TIMEOUTS = 2;
const NEVER = asMillis(Number.POSITIVE_INFINITY);

type Options = Pick<
  ReplicaOptions,
  'clock' | 'electionMs' | 'formatMark' | 'id' | 'levelOfPeer' | 'newestLevel'
>;

export interface LevelKeeperParts {
  readonly core: Pick<RaftCore, 'configuration' | 'isLeader' | 'propose' | 'term'>;
  readonly machine: () => Pick<KvReader, 'level' | 'revision' | 'sessionCount'>;
  /** Whether this member leads, and has applied all entries of earlier leaders. */
  readonly isEstablished: () => boolean;
  /** The members whose disks are full. The entry would block the deletes after it there. */
  readonly fullMembers: () => readonly NodeId[];
  readonly schedule: () => void;
}

export class LevelKeeper {
  readonly #options: Options;
  readonly #parts: LevelKeeperParts;
  readonly #newest: ClusterLevel;
  #hold: { readonly term: Term; readonly endsAt: Millis } | null = null;
  #isHolding = false;
  #proposedIn: Term | null = null;
  /** No mark is written before this time. It is NEVER while one is being written. */
  #markAt = asMillis(0);

  constructor(options: Options, parts: LevelKeeperParts) {
    this.#options = options;
    this.#parts = parts;
    this.#newest = options.newestLevel ?? NEWEST_LEVEL;
  }

  /** When the held writes must be proposed at the latest. */
  get deadline(): Millis {
    return (this.#isHolding ? this.#hold?.endsAt : null) ?? NEVER;
  }

  /** On a leader below the newest level, the members that keep the cluster there. */
  get awaitedMembers(): readonly NodeId[] {
    if (this.#isNewest || !this.#parts.isEstablished()) return [];
    const full = this.#parts.fullMembers();
    return listMemberIds(this.#parts.core.configuration).filter(
      (id) => (this.#levelOf(id) ?? 0) < this.#newest || full.includes(id),
    );
  }

  /** Whether writes wait, so that a new cluster reaches the newest level before its first one. */
  holdsWrites(now: Millis): boolean {
    this.#isHolding = !this.#isNewest && this.#isNewCluster && now < this.#endOfHold(now);
    return this.#isHolding;
  }

  /** Returns why a command of this level must not be proposed now; null if it may. */
  refusalOf(level: ClusterLevel): CallFailure | null {
    if (level <= this.#parts.machine().level) return null;

    const awaited = this.awaitedMembers;
    const isSoonOver = awaited.length === 0 && !this.#isNewest;
    if (isSoonOver || this.#isHolding) return { ok: false, error: 'NOT_LEADER' };

    const names = joinWithConjunction(awaited.length === 0 ? [this.#options.id] : awaited);
    const detail = `This call needs format ${level}, which the cluster uses once all members understand it. It waits for ${names}.`;
    return { ok: false, error: 'UPGRADE_NEEDED', detail };
  }

  afterTurn(now: Millis): void {
    if (this.#isHolding && !this.holdsWrites(now)) this.#parts.schedule();

    const { core, isEstablished } = this.#parts;
    if (this.#isNewest || !isEstablished() || this.#proposedIn === core.term) return;
    if (this.awaitedMembers.length > 0) return;

    if (this.#options.formatMark.storedLevel >= this.#newest) this.#propose(now);
    else if (now >= this.#markAt) this.#mark();
  }

  #mark(): void {
    const { clock, formatMark } = this.#options;
    this.#markAt = NEVER;
    formatMark.raise(this.#newest, (error) => {
      this.#markAt = asMillis(clock.now() + RETRY_MS);
      if (error === null) this.#parts.schedule();
      else clock.after(asMillis(RETRY_MS), this.#parts.schedule);
    });
  }

  #propose(now: Millis): void {
    const { core } = this.#parts;
    const data = encodeKvCommand({ type: 'raise-level', level: this.#newest, request: null });
    if (core.propose(now, this.#options.clock.wallTime(), data).ok) this.#proposedIn = core.term;
  }

  get #isNewest(): boolean {
    return this.#parts.machine().level >= this.#newest;
  }

  /** Whether this member leads a cluster that has had no write, and knows of no old member. */
  get #isNewCluster(): boolean {
    const { core, machine } = this.#parts;
    if (!core.isLeader || machine().revision > 0 || machine().sessionCount > 0) return false;
    return listMemberIds(core.configuration).every(
      (id) => (this.#levelOf(id) ?? this.#newest) >= this.#newest,
    );
  }

  #endOfHold(now: Millis): Millis {
    const { term } = this.#parts.core;
    if (this.#hold?.term !== term) {
      this.#hold = { term, endsAt: asMillis(now + HOLD_TIMEOUTS * this.#options.electionMs) };
    }
    return this.#hold.endsAt;
  }

  #levelOf(id: NodeId): number | null {
    return id === this.#options.id ? this.#newest : this.#options.levelOfPeer(id);
  }
}
