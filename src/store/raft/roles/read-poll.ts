/**
 * Selects the members that a leader asks to confirm that it still leads, for a linearizable read.
 * They are as few as make a majority with the leader, and those that answered the newest rounds
 * first. So a single read costs half the messages. If one of them is slow, all members are asked.
 */
import type { Millis, NodeId } from '../../../base/brand.ts';
import { asMillis } from '../../../base/brand.ts';
import type { MembershipConfiguration } from '../../../protocol/raft/log-entry.ts';

const NEVER = asMillis(Number.POSITIVE_INFINITY);

/** The latest read round that a peer has confirmed. */
interface Asked {
  readonly readRound: number;
}

export class ReadPoll {
  readonly #timeoutMs: number;
  /** Peers by the read rounds that they have confirmed, the quickest first. */
  #order: NodeId[] = [];
  #waitUntil = NEVER;

  /**
   * The leader waits `timeoutMs` for the selected members before it asks all of them. With 0, it
   * asks all at once.
   */
  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Time at which all members are asked to confirm the read round, if the selected few have not
   * done so.
   */
  get deadline(): Millis {
    return this.#waitUntil;
  }

  begun(now: Millis): void {
    if (this.#waitUntil === NEVER) this.#waitUntil = asMillis(now + this.#timeoutMs);
  }

  /** Notes that no read waits for confirmation, so the other members need not be asked. */
  settled(): void {
    this.#waitUntil = NEVER;
  }

  /**
   * Notes that a peer has confirmed a read round. It moves before those that have not confirmed as
   * much.
   */
  answered(peers: ReadonlyMap<NodeId, Asked>): void {
    // Usually the peer that answered was asked because it is the quickest, so the order stays the
    // same.
    if (this.#isInOrder(peers)) return;

    const known = this.#order.filter((id) => peers.has(id));
    const added = [...peers.keys()].filter((id) => !known.includes(id));
    const round = (id: NodeId): number => peers.get(id)?.readRound ?? 0;
    this.#order = [...known, ...added].sort((a, b) => round(b) - round(a));
  }

  #isInOrder(peers: ReadonlyMap<NodeId, Asked>): boolean {
    let before = Number.POSITIVE_INFINITY;
    for (const id of this.#order) {
      const round = peers.get(id)?.readRound;
      if (round === undefined || round > before) return false;
      before = round;
    }
    return this.#order.length === peers.size;
  }

  /** Whether the leader should ask `peer` now to confirm the newest read round. */
  asks(
    peer: NodeId,
    self: NodeId,
    { voters, outgoing }: MembershipConfiguration,
    now: Millis,
  ): boolean {
    // In a joint configuration, or without its own vote, the leader asks all voters to confirm the
    // read round: finding a smallest sufficient set is not worth it.
    if (now >= this.#waitUntil || outgoing.length > 0 || !voters.includes(self)) return true;

    let others = 0;
    let position = -1;
    for (const id of this.#order) {
      if (!voters.includes(id)) continue;
      if (id === peer) position = others;
      others += 1;
    }

    if (others < voters.length - 1) return true;
    return position >= 0 && position < voters.length >> 1;
  }
}
