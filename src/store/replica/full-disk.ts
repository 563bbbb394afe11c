/** Behaviour of a member with a full disk: it refuses writes that grow the store, and looks for a leader with space. */
import { asMillis, type Millis, type NodeId } from '../../base/brand.ts';
import type { RaftCoreInput, RaftStatus } from '../raft/messages.ts';
import type { CancelFunction, RaftLogStore, ReplicaClock } from './ports.ts';

/** Interval in milliseconds at which log entries that did not fit on the full disk are written again. */
const TRY_ROOM_EVERY_MS = asMillis(200);

interface FullDiskParts {
  readonly clock: Pick<ReplicaClock, 'after'>;
  readonly electionMs: number;
  readonly logStore: Pick<RaftLogStore, 'isFull'>;
  readonly status: () => RaftStatus;
  readonly accept: (input: RaftCoreInput) => void;
}

export class FullDiskHandler {
  readonly #parts: FullDiskParts;
  /** True while this member's newest log entries do not fit on its disk. Later entries would have to wait for them. */
  #lacksRoom = false;
  /** Nodes to which this leader has transferred the leadership since its disk became full, so that each is tried once. */
  readonly #tried = new Set<NodeId>();
  #cancelRetry: CancelFunction | null = null;
  #cancelPoll: CancelFunction | null = null;

  constructor(parts: FullDiskParts) {
    this.#parts = parts;
  }

  /** Whether a write must be refused because this member's disk is full. Deletes are accepted as long as the log has any room. */
  refuses(growsStore: boolean): boolean {
    return this.#lacksRoom || (growsStore && this.#parts.logStore.isFull);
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
    const { accept, clock } = this.#parts;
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
    this.#cancelPoll ??= this.#parts.clock.after(this.#pauseMs, () => this.#poll());
  }

  stop(): void {
    this.#cancelRetry?.();
    this.#cancelPoll?.();
  }

  /**
   * Delay in milliseconds before a leader with a full disk transfers the leadership. It is long enough for a new leader to notice
   * that its own disk is full.
   */
  get #pauseMs(): Millis {
    return asMillis(2 * this.#parts.electionMs);
  }

  #poll(): void {
    const { accept, electionMs, logStore, status } = this.#parts;
    this.#cancelPoll = null;
    if (!logStore.isFull) this.#tried.clear();
    const { configuration, peers, role } = status();
    if (role !== 'leader') return;
    this.lead();
    if (!logStore.isFull) return;
    const [best] = peers
      .filter(({ heardAgoMs, id }) => !this.#tried.has(id) && configuration.voters.includes(id) && (heardAgoMs ?? 0) < electionMs)
      .sort((a, b) => b.matchIndex - a.matchIndex);
    if (best === undefined) return;
    this.#tried.add(best.id);
    accept({ type: 'transfer-leadership', to: best.id });
  }
}
