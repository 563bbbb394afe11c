/**
 * Behaviour with full disks. A member whose own disk is full refuses writes that grow the store, and looks for a leader with
 * space. A leader with space refuses them while it needs a full disk to commit.
 */
import { asMillis, type Millis, type NodeId } from '../../base/brand.ts';
import type { RaftCoreInput, RaftStatus } from '../raft/messages.ts';
import { isVoter, tallyVotes } from '../raft/quorum.ts';
import type { CancelFunction, RaftLogStore, ReplicaClock } from './ports.ts';

/** Interval in milliseconds at which log entries that did not fit on the full disk are written again. */
const TRY_ROOM_EVERY_MS = asMillis(200);
const NO_PEERS: readonly NodeId[] = [];

/** `deletes-only`: the disk is full, a large write waits for it, and small ones would still fit. */
export const DISK_ROOMS = ['free', 'full', 'deletes-only'] as const;
export type DiskRoom = (typeof DISK_ROOMS)[number];

interface FullDiskOptions {
  readonly clock: Pick<ReplicaClock, 'after'>;
  readonly electionMs: number;
  readonly logStore: Pick<RaftLogStore, 'isFull' | 'takesDeletes'>;
  readonly status: () => RaftStatus;
  readonly accept: (input: RaftCoreInput) => void;
}

export class FullDiskHandler {
  readonly #options: FullDiskOptions;
  /** True while this member's newest log entries do not fit on its disk. Later entries would have to wait for them. */
  #lacksRoom = false;
  /** Nodes to which this leader has transferred the leadership since its disk became full, so that each is tried once. */
  readonly #tried = new Set<NodeId>();
  readonly #fullPeers = new Map<NodeId, DiskRoom>();
  /** The commit index at the last poll, if later entries were waiting then. */
  #waitingAt: number | null = null;
  #cancelRetry: CancelFunction | null = null;
  #cancelPoll: CancelFunction | null = null;

  constructor(options: FullDiskOptions) {
    this.#options = options;
  }

  /** Whether a write must be refused because of full disks. Deletes are accepted as long as the log has any room. */
  refuses(growsStore: boolean): boolean {
    return this.#lacksRoom || (growsStore && (this.#options.logStore.isFull || this.neededFullPeers.length > 0));
  }

  get room(): DiskRoom {
    const { isFull, takesDeletes } = this.#options.logStore;
    if (!isFull) return 'free';
    return this.#lacksRoom && takesDeletes === true ? 'deletes-only' : 'full';
  }

  setPeer(peer: NodeId, room: DiskRoom): void {
    if (room === 'free') this.#fullPeers.delete(peer);
    else this.#fullPeers.set(peer, room);
  }

  /** On a leader, the voters with full disks, if the others that it hears are not a majority. Otherwise none. */
  get neededFullPeers(): readonly NodeId[] {
    if (this.#fullPeers.size === 0) return NO_PEERS;
    const { configuration, id, peers, role } = this.#options.status();
    const heard = peers.filter(({ heardAgoMs }) => (heardAgoMs ?? 0) < this.#options.electionMs).map((peer) => peer.id);
    const withRoom = new Set([id, ...heard.filter((peer) => !this.#fullPeers.has(peer))]);
    if (role !== 'leader' || tallyVotes(configuration, withRoom, new Set()) === 'won') return NO_PEERS;
    return [...this.#fullPeers.keys()].filter((peer) => isVoter(configuration, peer)).toSorted();
  }

  /** Called when log entries were written to the disk, so it has room again. */
  stored(): void {
    this.#lacksRoom = false;
  }

  /**
   * Called when the log entries of the Raft core's output (Ready) number `seq` did not fit on the disk. The core keeps them in
   * memory and continues: it can vote, lead and answer reads without them.
   */
  foundNoRoom(seq: number): void {
    const { accept, clock } = this.#options;
    this.#lacksRoom = true;
    accept({ type: 'no-room', seq });
    this.#cancelRetry ??= clock.after(TRY_ROOM_EVERY_MS, () => {
      this.#cancelRetry = null;
      accept({ type: 'room' });
    });
  }

  /**
   * Called when this node becomes the leader. While its disk is full, it transfers the leadership to each other node once, the one with the
   * longest log first. A node with room keeps the leadership and takes writes. If no node has room, the last leader keeps it, for reads and
   * deletes.
   */
  lead(): void {
    this.#cancelPoll ??= this.#options.clock.after(this.#pauseMs, () => this.#poll());
  }

  stop(): void {
    this.#cancelRetry?.();
    this.#cancelPoll?.();
  }

  /** The wait before a transfer of leadership: long enough for a new leader to notice that its own disk is full. */
  get #pauseMs(): Millis {
    return asMillis(2 * this.#options.electionMs);
  }

  #poll(): void {
    const { accept, electionMs, logStore, status } = this.#options;
    this.#cancelPoll = null;
    if (!logStore.isFull) this.#tried.clear();
    const { commitIndex, configuration, lastIndex, peers, role } = status();
    const isStalled = this.#waitingAt === commitIndex;
    this.#waitingAt = role === 'leader' && lastIndex > commitIndex ? commitIndex : null;
    if (role !== 'leader') return;
    this.lead();
    // A write that was accepted before the disks were known to be full blocks all later deletes. A majority that
    // could not even store the first entry of a new leader keeps this one, which still answers reads.
    const blocked = new Set([...this.#fullPeers].filter(([, room]) => room === 'deletes-only').map(([id]) => id));
    if (isStalled && tallyVotes(configuration, blocked, new Set()) === 'won') {
      accept({ type: 'step-aside' });
      return;
    }
    if (!logStore.isFull) return;
    const [best] = peers
      .filter(({ heardAgoMs, id }) => !this.#tried.has(id) && configuration.voters.includes(id) && (heardAgoMs ?? 0) < electionMs)
      .sort((a, b) => b.matchIndex - a.matchIndex);
    if (best === undefined) return;
    this.#tried.add(best.id);
    accept({ type: 'transfer-leadership', to: best.id });
  }
}
