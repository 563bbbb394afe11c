/**
 * Writes to the log, and then sends the messages that depend on the write. A message that
 * acknowledges an entry or a vote is sent only when that is durable, and never before such messages
 * of an earlier Ready.
 *
 * The replica calls `persist` for each Ready. One that writes nothing waits for the newest
 * unfinished write, if there is any. When the log store calls back, the persister sends the waiting
 * messages and confirms each Ready through `onPersisted`.
 */
import { asMillis, type Millis } from '../../base/brand.ts';
import { toError } from '../../base/cluster-error.ts';
import type { RaftReady } from '../raft/effects.ts';
import type { AcknowledgementGuard } from './acknowledgement-guard.ts';
import type { FullDiskHandler } from './full-disk-handler.ts';
import type { RaftLogStore, RaftTransport, ReplicaClock } from './ports.ts';
import type { Snapshotter } from './snapshotter.ts';

export interface PersisterOptions {
  readonly clock: Pick<ReplicaClock, 'now'>;
  readonly logStore: Pick<RaftLogStore, 'append' | 'isFull'>;
  readonly countDiskOperations?: (() => number) | undefined;
  readonly transport: RaftTransport;
  readonly acknowledgements: AcknowledgementGuard;
  readonly fullDisk: Pick<FullDiskHandler, 'onNoRoom' | 'onStored'>;
  readonly snapshotter: Pick<Snapshotter, 'receivePiece'>;
  /** Called when Ready number `seq` is durable. The Raft core learns it in its next turn. */
  readonly onPersisted: (seq: number) => void;
  readonly onFatal: (error: Error) => void;
}

/**
 * A batch of log entries that is being written to the disk, and the Readys whose messages wait for
 * it.
 */
interface PendingBatch {
  readonly readys: RaftReady[];
  readonly startedAt: Millis;
  /**
   * The waiting messages must not be sent, because entries of this batch or an earlier one did not
   * fit on the disk.
   */
  dropsMessages: boolean;
}

export class Persister {
  readonly #options: PersisterOptions;
  readonly #batches: PendingBatch[] = [];
  #completedAt = Number.NEGATIVE_INFINITY;
  #diskOperations = 0;
  #stopped = false;

  constructor(options: PersisterOptions) {
    this.#options = options;
  }

  get batches(): number {
    return this.#batches.length;
  }

  /** When the disk began with the oldest unfinished write; null if there is none. */
  get waitingSince(): Millis | null {
    const [oldest] = this.#batches;
    return oldest === undefined ? null : asMillis(Math.max(oldest.startedAt, this.#completedAt));
  }

  /**
   * Returns whether the disk has completed an operation since the last call. Attempts to write to a
   * full disk do not count.
   */
  takeProgress(): boolean {
    const { countDiskOperations, logStore } = this.#options;
    const before = this.#diskOperations;
    this.#diskOperations = countDiskOperations?.() ?? 0;
    return this.#diskOperations > before && !logStore.isFull;
  }

  /**
   * Stops sending the messages that wait for the disk. Batches that are being written are still
   * completed.
   */
  stop(): void {
    this.#stopped = true;
  }

  persist(ready: RaftReady, now: Millis): void {
    const newest = this.#batches.at(-1);
    if (ready.persist !== null) {
      this.#batches.push({ readys: [ready], startedAt: now, dropsMessages: false });
      this.#options.logStore.append(ready.persist, (error, lacksRoom = false) =>
        this.#onWritten(ready, error, lacksRoom),
      );
    } else if (newest !== undefined) {
      newest.readys.push(ready);
    } else {
      this.#send(ready);
      this.#confirm(ready);
    }
  }

  /**
   * Called when the log store has written a batch of entries. It calls back in the order of the
   * batches.
   */
  #onWritten(ready: RaftReady, error: Error | null, lacksRoom: boolean): void {
    const { acknowledgements, clock, fullDisk, onFatal } = this.#options;
    this.#completedAt = clock.now();
    if (lacksRoom) for (const batch of this.#batches) batch.dropsMessages = true;
    const { readys, dropsMessages } = this.#batches.shift() ?? { readys: [], dropsMessages: true };
    if (error !== null) onFatal(error);
    if (error !== null || this.#stopped) return;

    if (ready.persist !== null) acknowledgements.onWritten(ready.persist, lacksRoom);
    if (lacksRoom && ready.seq !== null) fullDisk.onNoRoom(ready.seq);
    else if ((ready.persist?.entries.length ?? 0) > 0) fullDisk.onStored();
    try {
      for (const each of readys) {
        if (!dropsMessages) this.#send(each);
        if (!lacksRoom || each !== ready) this.#confirm(each);
      }
    } catch (failure) {
      onFatal(toError(failure));
    }
  }

  #send({ messagesAfterPersist, piecesReceived }: RaftReady): void {
    const { acknowledgements, snapshotter, transport } = this.#options;
    acknowledgements.check(messagesAfterPersist);
    // These messages are not flushed one by one. A sync often stores the batches of several turns,
    // whose messages are then sent together.
    for (const message of messagesAfterPersist) transport.send(message);
    for (const piece of piecesReceived) snapshotter.receivePiece(piece);
  }

  #confirm({ seq }: RaftReady): void {
    if (seq !== null) this.#options.onPersisted(seq);
  }
}
