/**
 * Shares a node's file descriptors among the connections of both ports. A socket is pending until
 * it logs in. Pending sockets may use all places that clients leave free, and a few of their own.
 * When these run out, the oldest one is closed, so sockets that never log in cannot keep others
 * out. Admins have places beyond the limit, and members are never refused.
 */
import type { Duplex } from 'node:stream';
import { realClock } from '../../base/clock.ts';
import type { RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { noteClientWork } from '../../protocol/connection/long-turn.ts';
import type { NetworkLogger } from '../../protocol/connection/rpc/rpc-handler.ts';
import { ClientLimit } from './client-limit.ts';
import type { AccessToken } from './handshake-authenticator.ts';

export class ConnectionTable {
  readonly limit: ClientLimit;
  readonly #pendingPlaces: number;
  readonly #log: NetworkLogger;
  /** Oldest first, each with the timer that closes it. */
  readonly #pending = new Map<Duplex, NodeJS.Timeout>();
  readonly #counted = new Set<Duplex>();

  constructor(
    limit: ClientLimit = new ClientLimit(
      'connections',
      { limit: LIMITS.minConnections, source: 'memory' },
      realClock,
    ),
    pendingPlaces: number = LIMITS.pendingConnections,
    log: NetworkLogger = () => {},
  ) {
    this.limit = limit;
    this.#pendingPlaces = pendingPlaces;
    this.#log = log;
  }

  /**
   * The least time between the pings and background calls of an idle connection. It bounds their
   * total rate.
   */
  readonly pollMs = (): number =>
    Math.min(this.limit.used * LIMITS.pollPerConnectionMs, LIMITS.maxPollMs);

  /**
   * Adds a socket that was just accepted. It is closed unless it is admitted within `loginMs`,
   * which begin again if `isInUse`.
   */
  add(socket: Duplex, loginMs: number, isInUse?: () => boolean): void {
    const timer: NodeJS.Timeout = setTimeout(
      () => (isInUse?.() ? timer.refresh() : socket.destroy()),
      loginMs,
    );

    this.#pending.set(socket, timer);
    socket.on('end', noteClientWork);
    socket.once('close', () => {
      noteClientWork();
      this.#removePending(socket);
      if (this.#counted.delete(socket)) this.limit.used -= 1;
    });

    if (
      this.#pending.size <=
      this.#pendingPlaces + Math.max(0, this.limit.limit - this.limit.used)
    ) {
      return;
    }

    const [oldest = socket] = this.#pending.keys();
    this.#removePending(oldest);
    oldest.destroy();
    this.#log('warn', 'too many connections have not logged in: the oldest one is closed');
  }

  /**
   * Gives a place to a socket that has logged in. Returns the error for the caller if there is
   * none: the socket stays pending.
   */
  admit(socket: Duplex, role: AccessToken['role']): RpcError | null {
    if (!this.#pending.has(socket)) return null;
    if (role !== 'peer') {
      if (this.limit.used >= this.limit.limit + (role === 'admin' ? LIMITS.adminConnections : 0)) {
        return this.limit.refuse();
      }
      this.#counted.add(socket);
      this.limit.used += 1;
    }
    this.#removePending(socket);
    return null;
  }

  #removePending(socket: Duplex): void {
    clearTimeout(this.#pending.get(socket));
    this.#pending.delete(socket);
  }
}
