/**
 * What the network tells a replica about its peers, and what it asks for their handshakes. Most of
 * it waits for the next turn.
 */

import type { NodeId } from '../../base/brand.ts';
import type { RaftMessage } from '../../protocol/raft/messages.ts';
import type { RaftStatus } from '../../protocol/raft/status.ts';
import type { RaftCore } from '../raft/core.ts';
import type { RaftCoreInput } from '../raft/effects.ts';
import type { VoterList } from '../raft/member-list.ts';
import type { PeerView } from '../raft/members/admission.ts';
import type { CatchUp } from './catch-up.ts';
import type { ExpiryClock } from './expiry-clock.ts';
import type { MessageObserver } from './message-observer.ts';
import type { StateExchange } from './state-exchange.ts';

export interface PeerParts {
  readonly core: RaftCore;
  readonly stateExchange: StateExchange;
  readonly progress: CatchUp;
  readonly expiry: Pick<ExpiryClock, 'requestReading'>;
  readonly tracer: MessageObserver | undefined;
  readonly status: () => RaftStatus;
  readonly accept: (input: RaftCoreInput) => void;
}

export class ReplicaPeers {
  readonly #parts: PeerParts;

  constructor(parts: PeerParts) {
    this.#parts = parts;
  }

  /** Handles a Raft message from a peer. Its format was already validated. */
  receive(message: RaftMessage): void {
    if (message.type === 'append-request') this.#parts.progress.leaderCommitted(message.commit);
    if (message.type === 'hello') this.#parts.stateExchange.onHello(message);
    if (message.type === 'state-hash') {
      this.#parts.tracer?.receiving(message, this.#parts.status)?.('accepted');
      this.#parts.stateExchange.received(message);
    } else {
      this.#parts.accept({ type: 'message', message });
    }
  }

  onOpened(peer: NodeId): void {
    this.#parts.expiry.requestReading();
    this.#parts.accept({ type: 'peer-opened', peer });
  }

  /** Called with the voter list that `peer` has sent in its handshake, before its first message. */
  onMembers(peer: NodeId, list: VoterList | null): void {
    if (list !== null && this.#parts.core.isOutgrownBy(peer, list)) {
      this.#parts.stateExchange.forkedFrom(peer);
    }
    this.#parts.accept({ type: 'peer-members', peer, list });
  }

  /** Called while a large message of `peer` is arriving. */
  onSending(peer: NodeId): void {
    this.#parts.accept({ type: 'peer-sending', peer });
  }

  /**
   * Called when the connection with `peer` has closed unexpectedly, so the peer may have stopped.
   */
  onClosed(peer: NodeId): void {
    this.#parts.accept({ type: 'peer-closed', peer });
  }

  /**
   * Returns this member's voter list, which is sent to the other members so that they can detect a
   * conflict with theirs.
   */
  get memberList(): VoterList {
    return this.#parts.core.memberList;
  }

  get view(): PeerView {
    return this.#parts.core.peerView;
  }

  /**
   * What a member with an empty disk must hear from its peers before it takes part in Raft; null if
   * it does take part.
   */
  get waitsFor(): string | null {
    return this.#parts.core.waitsFor;
  }
}
