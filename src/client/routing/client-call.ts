/** Describes one call that `Caller` sends: which nodes may answer it, and how it is retried. */

import type { RpcError } from '../../base/errors.ts';
import type { ClientDeadline } from '../waiting/deadline.ts';

export interface ClientCall {
  readonly method: string;
  readonly params: object;
  readonly deadline: ClientDeadline;
  /**
   * True for writes: an attempt without a response may have changed the store, so its outcome is
   * unknown.
   */
  readonly changes: boolean;
  /**
   * Nodes that may answer the client's call: the leader, any node, each in turn, or the node with
   * this id.
   */
  readonly to: 'leader' | 'anyone' | 'each-in-turn' | { readonly node: string };
  /**
   * Whether a follower may forward the call. Default: only if this client uses the follower as a
   * relay.
   */
  readonly forward?: boolean;
  /** True if an earlier attempt of this write was sent and its outcome is unknown. */
  readonly again?: boolean;
  /** True if the method accepts neither `forward` nor `deadlineMs`. */
  readonly bare?: boolean;
  /**
   * True if the call is not retried when the node cannot be reached, or when the outcome of a
   * change is unknown.
   */
  readonly once?: boolean;
  /** True for a write without a session, which a second attempt could apply again. */
  readonly isUnrepeatable?: boolean;
  /** Called when an attempt is refused for lack of room. The call continues until its deadline. */
  readonly onFull?: (() => void) | undefined;
  /** Called when an attempt leaves the client. */
  readonly onSent?: (() => void) | undefined;
  /** Called with the error of each failed attempt. */
  readonly onFailure?: (error: RpcError) => void;
  /** Keeps a write after the earlier writes to its keys. */
  readonly gate?: AttemptGate;
}

/** Decides when an attempt of a write may be sent. */
export interface AttemptGate {
  /**
   * Returns the sequence numbers that the attempt must name in `after`, or null if it must `wait`.
   */
  begin(): readonly number[] | null;
  /** Resolves with a refusal if that keeps an earlier write from ending. */
  wait(): Promise<RpcError | undefined>;
  /** Called when an attempt has failed. */
  fail(): void;
}
