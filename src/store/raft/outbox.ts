/**
 * Collects the effects of the Raft core since the last Ready. The roles add to it while they handle
 * inputs, and `ReadyAssembler` empties it with `take`. The choice between `send` and
 * `sendAfterPersist` is a matter of safety: a message that the receiver relies on, such as a vote,
 * must not leave before the disk has what it reports.
 */
import type { LogIndex } from '../../base/brand.ts';
import type { LogEntryId } from '../../protocol/raft/log-entry.ts';
import type { InstallSnapshot, RaftMessage } from '../../protocol/raft/messages.ts';
import type { RaftEvent } from '../../protocol/raft/status.ts';
import type { ReadIndexTicket, SnapshotPieceToSend } from './effects.ts';

interface Contents {
  readonly messages: RaftMessage[];
  messagesAfterPersist: RaftMessage[];
  readonly piecesToSend: SnapshotPieceToSend[];
  readonly piecesReceived: InstallSnapshot[];
  readonly grantedReads: { readonly ticket: ReadIndexTicket; readonly index: LogIndex }[];
  readonly failedReads: ReadIndexTicket[];
  readonly truncated: LogEntryId[];
  readonly events: RaftEvent[];
}

const emptyContents = (): Contents => ({
  messages: [],
  messagesAfterPersist: [],
  piecesToSend: [],
  piecesReceived: [],
  grantedReads: [],
  failedReads: [],
  truncated: [],
  events: [],
});

export class Outbox {
  #contents = emptyContents();

  /**
   * Sends a message that does not depend on the disk. It may leave before the Raft state is
   * durable.
   */
  send(message: RaftMessage): void {
    this.#contents.messages.push(message);
  }

  /**
   * Sends a message, such as a vote, only when everything that the core has decided so far is
   * durable.
   */
  sendAfterPersist(message: RaftMessage): void {
    this.#contents.messagesAfterPersist.push(message);
  }

  /**
   * Drops the queued acknowledgements of entries after `index`. The next Ready does not write the
   * entries that a full disk holds back, so their acknowledgements would leave at once.
   */
  dropAcknowledgementsAfter(index: LogIndex): void {
    this.#contents.messagesAfterPersist = this.#contents.messagesAfterPersist.filter(
      (message) => message.type !== 'append-reply' || (message.matched ?? 0) <= index,
    );
  }

  sendPiece(piece: SnapshotPieceToSend): void {
    this.#contents.piecesToSend.push(piece);
  }

  storePiece(piece: InstallSnapshot): void {
    this.#contents.piecesReceived.push(piece);
  }

  grantReads(tickets: readonly ReadIndexTicket[], index: LogIndex): void {
    for (const ticket of tickets) this.#contents.grantedReads.push({ ticket, index });
  }

  failReads(tickets: readonly ReadIndexTicket[]): void {
    this.#contents.failedReads.push(...tickets);
  }

  proposalDropped(id: LogEntryId): void {
    this.#contents.truncated.push(id);
  }

  emit(event: RaftEvent): void {
    this.#contents.events.push(event);
  }

  get isEmpty(): boolean {
    const { messages, messagesAfterPersist, piecesToSend, piecesReceived } = this.#contents;
    const { grantedReads, failedReads, truncated, events } = this.#contents;
    const transferCount =
      messages.length + messagesAfterPersist.length + piecesToSend.length + piecesReceived.length;
    return (
      transferCount +
        grantedReads.length +
        failedReads.length +
        truncated.length +
        events.length ===
      0
    );
  }

  take(): Contents {
    const contents = this.#contents;
    this.#contents = emptyContents();
    return contents;
  }
}
