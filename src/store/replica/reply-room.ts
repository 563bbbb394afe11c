/**
 * Lets the oldest kept replies make room for new ones (docs/decisions/0025-age.md). A client that
 * has ended never acknowledges its last replies, so the leader does that for it, just before it
 * appends a write whose reply would not fit.
 *
 * `CallQueue` has one `ReplyRoom` for each term that it leads, and appends its entries through
 * `append`.
 */
import type { LogIndex } from '../../base/brand.ts';
import { decodeKvCommand, encodeKvCommand, mayHaveLargeReply } from '../kv/command-text.ts';
import type { KvReader } from '../kv/reader.ts';
import { MAX_SHORT_COUNT } from '../kv/snapshot-records.ts';
import type { QueuedProposal } from './pending-replies.ts';

/**
 * The entry acknowledges its own number, so no release executes its delete. The key only explains
 * the entry in the log.
 */
const KEY = 'freed-replies/';
/**
 * This share of the room stays free, since earlier writes in flight can make a reply larger than
 * its estimate.
 */
const SPARE_SHARE = 1 / 16;
/**
 * The clients of the newest sessions may well be running. They lose replies only to one that would
 * not fit at all.
 */
const RECENT_SESSIONS = 64;

export interface AppliedReplies {
  readonly machine: Pick<KvReader, 'estimateReplyUnits' | 'keptReplies'>;
  readonly index: LogIndex;
}

/** What an entry will do to the room when it is applied. */
interface Claim {
  readonly session: number;
  readonly acknowledged: number;
  /** The size of its replies, less the size of those that it acknowledges. */
  readonly units: number;
}

type Write = Pick<QueuedProposal, 'data' | 'request'>;
type Appended =
  { readonly ok: true; readonly at: { readonly index: LogIndex } } | { readonly ok: false };

export class ReplyRoom {
  readonly term: number;
  readonly #applied: AppliedReplies;
  /** The claims of the entries that are not applied yet, by index. */
  readonly #claims = new Map<LogIndex, Claim>();
  readonly #newestOfSession = new Map<number, Claim>();
  #claimedUnits = 0;

  constructor(term: number, applied: AppliedReplies) {
    this.term = term;
    this.#applied = applied;
  }

  /**
   * Proposes the entry `data`, which has these writes of one session, after the entries that make
   * room for their replies.
   */
  append<Result extends Appended>(
    data: string,
    writes: readonly Write[],
    propose: (data: string) => Result,
  ): Result {
    this.#dropAppliedClaims();
    const claim = this.#claimOf(writes);
    if (claim === null) return propose(data);

    for (const freed of this.#chooseFreed(claim)) {
      const { acknowledged, session } = freed;
      const result = propose(
        encodeKvCommand({
          type: 'delete',
          key: KEY,
          request: { session, sequence: acknowledged, acknowledged },
        }),
      );
      if (!result.ok) return result;
      this.#record(result, freed);
    }

    const result = propose(data);
    this.#record(result, claim);
    return result;
  }

  /** Null if the entry has no session, or if too little is kept to be worth an estimate. */
  #claimOf(writes: readonly Write[]): Claim | null {
    const { machine } = this.#applied;
    const kept = machine.keptReplies;
    const session = writes[0]?.request?.session;
    if (
      session === undefined ||
      kept.holderCount === 0 ||
      kept.units < SPARE_SHARE * kept.maxUnits
    ) {
      return null;
    }

    const before = this.#newestOfSession.get(session)?.acknowledged ?? 0;
    let acknowledged = before;
    let units = 0;
    for (const { data, request } of writes) {
      acknowledged = Math.max(acknowledged, request?.acknowledged ?? 0);
      const command = mayHaveLargeReply(data) ? decodeKvCommand(data) : null;
      if (command !== null) units += machine.estimateReplyUnits(command);
    }

    return {
      session,
      acknowledged,
      units: units - kept.unitsBetween(session, before, acknowledged),
    };
  }

  /**
   * Chooses the least recently used sessions without a write in flight, or none if the reply would
   * still not fit.
   */
  #chooseFreed(claim: Claim): readonly Claim[] {
    if (claim.units <= 0) return [];
    const kept = this.#applied.machine.keptReplies;
    const chosen: Claim[] = [];
    let freeUnits = kept.maxUnits - kept.units - this.#claimedUnits - claim.units;
    let newerCount = kept.holderCount;
    for (const session of kept.holders()) {
      newerCount -= 1;
      const isRecent = newerCount < RECENT_SESSIONS;
      if (freeUnits >= (isRecent ? 0 : SPARE_SHARE * kept.maxUnits)) break;
      if (session === claim.session || this.#newestOfSession.has(session)) continue;
      const { hasGap, upTo } = kept.appliedSequences(session);
      // The write in a gap may still arrive. If only its number expired, a later write could
      // overtake it, so all numbers expire.
      const acknowledged = hasGap ? Math.max(upTo, MAX_SHORT_COUNT) : upTo;
      const units = kept.unitsBetween(session, 0, acknowledged);
      // All recent replies of this size together are smaller than the new one, so running clients
      // would lose them for little room.
      if (isRecent && units * RECENT_SESSIONS < claim.units) continue;
      if (units > 0) chosen.push({ session, acknowledged, units: -units });
      freeUnits += units;
    }

    return freeUnits >= 0 ? chosen : [];
  }

  #record(result: Appended, claim: Claim): void {
    if (!result.ok) return;
    this.#claims.set(result.at.index, claim);
    this.#newestOfSession.set(claim.session, claim);
    this.#claimedUnits += claim.units;
  }

  #dropAppliedClaims(): void {
    for (const [index, claim] of this.#claims) {
      if (index > this.#applied.index) return;
      this.#claims.delete(index);
      if (this.#newestOfSession.get(claim.session) === claim) {
        this.#newestOfSession.delete(claim.session);
      }
      this.#claimedUnits -= claim.units;
    }
  }
}
