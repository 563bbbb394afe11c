/**
 * Decides what a member does when disks are full. A leader refuses writes that grow the store while
 * its own disk is full, or while it needs a full disk to commit. It gives way only to a leader that
 * would accept more than it does: a voter with more room, or one that a majority elects in order to
 * drop a write that blocks their logs. Otherwise it stays and answers reads.
 *
 * `Persister` reports this member's own writes with `onNoRoom` and `onStored`, and the node passes
 * the reports of peers to `setPeer`. `ClientCalls` asks `refuses` before each write, and the
 * replica calls `watchLeadership` when it becomes the leader.
 */
import { asMillis, type Millis, type NodeId } from '../../base/brand.ts';
import { isVoter, tallyVotes } from '../../protocol/raft/quorum.ts';
import type { RaftStatus } from '../../protocol/raft/status.ts';
import type { RaftCoreInput } from '../raft/effects.ts';
import { type HasCaughtUp, rankSuccessors } from '../raft/successors.ts';
import type { CancelFunction, RaftLogStore, ReplicaClock } from './ports.ts';

/**
 * Interval in milliseconds at which log entries that did not fit on the full disk are written
 * again.
 */
const TRY_ROOM_EVERY_MS = asMillis(200);
const NO_PEERS: readonly NodeId[] = [];

/**
 * `full`: the log's file cannot grow, but deletes may still fit into the space that it has.
 * `deletes-only`: the disk is full and a large write waits for it. Small ones would still fit, but
 * are refused until that write is stored or dropped.
 */
export const DISK_ROOMS = ['free', 'full', 'deletes-only'] as const;
export type DiskRoom = (typeof DISK_ROOMS)[number];

interface FullDiskOptions {
  readonly clock: Pick<ReplicaClock, 'after'>;
  readonly electionMs: number;
  readonly logStore: Pick<RaftLogStore, 'isFull' | 'takesDeletes'>;
  readonly status: () => RaftStatus;
  readonly hasCaughtUp: HasCaughtUp;
  readonly accept: (input: RaftCoreInput) => void;
}

export class FullDiskHandler {
  readonly #options: FullDiskOptions;
  /**
   * True while this member's newest log entries do not fit on its disk. Later entries would have to
   * wait for them.
   */
  #lacksRoom = false;
  /** The voters that were offered the leadership in the current round of attempts. */
  readonly #triedSuccessors = new Set<NodeId>();
  readonly #fullPeers = new Map<NodeId, DiskRoom>();
  /** The commit index at the last poll, if later entries were waiting then. */
  #commitIndexAtLastPoll: number | null = null;
  #cancelRetry: CancelFunction | null = null;
  #cancelPoll: CancelFunction | null = null;

  constructor(options: FullDiskOptions) {
    this.#options = options;
  }

  /**
   * Whether a write must be refused because of full disks. Deletes are refused only while earlier
   * entries wait for room.
   */
  refuses(growsStore: boolean): boolean {
    return (
      this.#lacksRoom ||
      (growsStore && (this.#options.logStore.isFull || this.neededFullPeers.length > 0))
    );
  }

  get room(): DiskRoom {
    const { isFull, takesDeletes } = this.#options.logStore;
    if (!isFull) return 'free';
    return this.#lacksRoom && takesDeletes === true ? 'deletes-only' : 'full';
  }

  /** The peers that have reported a full disk. */
  get fullPeers(): readonly NodeId[] {
    return [...this.#fullPeers.keys()];
  }

  setPeer(peer: NodeId, room: DiskRoom): void {
    if (room === 'free') this.#fullPeers.delete(peer);
    else this.#fullPeers.set(peer, room);
  }

  /**
   * On a leader, the voters with full disks, if the others that it hears are not a majority.
   * Otherwise none.
   */
  get neededFullPeers(): readonly NodeId[] {
    if (this.#fullPeers.size === 0) return NO_PEERS;
    const { configuration, id, peers, role } = this.#options.status();
    const heard = peers
      .filter(({ heardAgoMs }) => (heardAgoMs ?? 0) < this.#options.electionMs)
      .map((peer) => peer.id);
    const withRoom = new Set([id, ...heard.filter((peer) => !this.#fullPeers.has(peer))]);
    if (role !== 'leader' || tallyVotes(configuration, withRoom, new Set()) === 'won') {
      return NO_PEERS;
    }
    return [...this.#fullPeers.keys()].filter((peer) => isVoter(configuration, peer)).toSorted();
  }

  /** Called when log entries were written to the disk, so it has room again. */
  onStored(): void {
    this.#lacksRoom = false;
  }

  /**
   * Called when the log entries of the Raft core's output (Ready) number `seq` did not fit on the
   * disk. The core keeps them in memory and continues: it can vote, lead and answer reads without
   * them.
   */
  onNoRoom(seq: number): void {
    const { accept, clock } = this.#options;
    this.#lacksRoom = true;
    accept({ type: 'no-room', seq });
    this.#cancelRetry ??= clock.after(TRY_ROOM_EVERY_MS, () => {
      this.#cancelRetry = null;
      accept({ type: 'room' });
    });
  }

  /**
   * Called when this node becomes the leader. From then on, it asks regularly whether another
   * leader would do better.
   */
  watchLeadership(): void {
    this.#cancelPoll ??= this.#options.clock.after(this.#pauseMs, () => this.#poll());
  }

  stop(): void {
    this.#cancelRetry?.();
    this.#cancelPoll?.();
  }

  /**
   * The wait before a leader gives way: long enough for each node to notice and report that its
   * disk is full.
   */
  get #pauseMs(): Millis {
    return asMillis(2 * this.#options.electionMs);
  }

  #poll(): void {
    this.#cancelPoll = null;
    const status = this.#options.status();
    const { commitIndex, lastIndex, role } = status;
    const isStalled = this.#commitIndexAtLastPoll === commitIndex;
    this.#commitIndexAtLastPoll = role === 'leader' && lastIndex > commitIndex ? commitIndex : null;
    if (role !== 'leader') return;

    this.watchLeadership();
    if (this.#canDropWaitingWrite(status)) {
      if (isStalled) this.#options.accept({ type: 'step-aside' });
      return;
    }

    const successor = this.#findSuccessor(status);
    if (successor !== undefined) {
      this.#options.accept({ type: 'transfer-leadership', to: successor });
    }
  }

  /**
   * Whether a majority has no room for the write that blocks the log, but could elect a leader
   * without it and take deletes.
   */
  #canDropWaitingWrite({ configuration, id }: RaftStatus): boolean {
    const rooms = [...this.#fullPeers, [id, this.room] as const];
    const blocked = rooms.filter(([, room]) => room === 'deletes-only').map(([member]) => member);
    return tallyVotes(configuration, new Set(blocked), new Set()) === 'won';
  }

  /**
   * A voter whose disk takes more than this leader's. They are tried in turn, since one of them may
   * be unfit to lead.
   */
  #findSuccessor({ configuration, lastIndex, peers }: RaftStatus): NodeId | undefined {
    if (!this.#options.logStore.isFull && !this.#lacksRoom) return undefined;
    const responding = peers.filter(
      ({ heardAgoMs, id }) =>
        configuration.voters.includes(id) && (heardAgoMs ?? 0) < this.#options.electionMs,
    );
    const voters = rankSuccessors(responding, this.#options.hasCaughtUp);

    const withRoom = voters.filter(({ id }) => !this.#fullPeers.has(id));
    // A full voter that has stored the whole log still takes deletes, which a leader that could not
    // store it refuses.
    const withWholeLog = this.#lacksRoom
      ? voters.filter(({ matchIndex }) => matchIndex === lastIndex)
      : [];

    const candidates = withRoom.length > 0 ? withRoom : withWholeLog;
    if (candidates.every(({ id }) => this.#triedSuccessors.has(id))) this.#triedSuccessors.clear();
    const successor = candidates.find(({ id }) => !this.#triedSuccessors.has(id))?.id;
    if (successor !== undefined) this.#triedSuccessors.add(successor);
    return successor;
  }
}
