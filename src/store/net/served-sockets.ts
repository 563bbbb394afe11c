/**
 * The connections on which a node serves JSON-RPC, and how they end when it stops.
 *
 * After `announceStop`, new calls are refused with SHUTTING_DOWN, so clients turn to other nodes.
 * The port is drained when the earlier calls are answered and no further one has arrived for a
 * moment. `close` then tells each client that the calls which are still on their way have not run.
 * A client that does not understand that relies on the quiet moment.
 */
import type { Clock } from '../../base/clock.ts';
import { LIMITS } from '../../base/limits.ts';
import type { RpcSocket } from '../../protocol/connection/rpc/rpc-socket.ts';

/** Longer than a follower needs to repeat a refused call, apart from the round trip. */
const QUIET_MS = 30;

export class ServedSockets {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #longestRoundTripMs: () => number;
  /** Each with whether another member forwards calls on it. */
  readonly #sockets = new Map<RpcSocket, boolean>();
  #refused: 'none' | 'forwarded' | 'all' = 'none';
  /** When a call was last seen running, and when one was last refused. */
  #busyAt = Number.NEGATIVE_INFINITY;
  #refusedAt = Number.NEGATIVE_INFINITY;
  #announcedAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, 'now'>, longestRoundTripMs: () => number) {
    this.#clock = clock;
    this.#longestRoundTripMs = longestRoundTripMs;
  }

  add(socket: RpcSocket, isForwarder: boolean): void {
    this.#sockets.set(socket, isForwarder);
    socket.whenClosed(() => this.#sockets.delete(socket));
    this.#applyRefusal(socket, isForwarder);
  }

  refuseForwardedCalls(): void {
    this.#refuse('forwarded');
  }

  announceStop(): void {
    this.#announcedAt = this.#clock.now();
    this.#refuse('all');
  }

  get isDrained(): boolean {
    const now = this.#clock.now();
    if ([...this.#sockets.keys()].some((socket) => socket.runningCalls > 0)) {
      this.#busyAt = now;
      return false;
    }
    const isQuiet =
      now - Math.max(this.#busyAt, this.#refusedAt) > QUIET_MS + this.#longestRoundTripMs();
    // A client that knows no other node may keep calling.
    return isQuiet || now - Math.max(this.#busyAt, this.#announcedAt) > LIMITS.stopLingerMs;
  }

  close(): void {
    for (const socket of this.#sockets.keys()) socket.closeIfAnswered();
  }

  #refuse(which: 'forwarded' | 'all'): void {
    this.#refused = which;
    for (const [socket, isForwarder] of this.#sockets) this.#applyRefusal(socket, isForwarder);
  }

  /**
   * Followers of every release repeat a forwarded call after NOT_LEADER, but pass SHUTTING_DOWN on
   * to their client.
   */
  #applyRefusal(socket: RpcSocket, isForwarder: boolean): void {
    if (this.#refused === 'none' || (this.#refused === 'forwarded' && !isForwarder)) return;
    socket.refuseCalls(isForwarder ? 'NOT_LEADER' : 'SHUTTING_DOWN', () => {
      this.#refusedAt = this.#clock.now();
    });
  }
}
