/**
 * Notices gRPC clients whose calls Node's HTTP/2 refuses, such as etcd's Go client 3.5.0 with its
 * invalid `:authority` (etcd-io/etcd#13192). Node has no option to accept these calls, and no event
 * for them.
 *
 * So the bytes of a connection are counted until its first call arrives. Settings and pings are
 * answered with about as many bytes as they have. A refused call has over 100 bytes and is answered
 * with 13.
 */
import type { Socket } from 'node:net';
import type { NetworkLogger } from '../../../protocol/connection/rpc/rpc-handler.ts';
import type { EtcdApiStatus } from '../../../protocol/status/status.ts';

/** The preface, eight settings and a window update exceed the server's answer by 73 bytes. */
const MAX_IDLE_SURPLUS_BYTES = 84;
const LOG_EVERY_MS = 60_000;
const REMEMBER_MS = 600_000;
const WARNING =
  "HTTP/2 refused the calls of an etcd client, probably for an invalid :authority; update etcd's Go client 3.5.0 to 3.5.1 or newer, and give etcdctl 3.4 its endpoints as host:port";

export class RefusedClients {
  readonly #log: NetworkLogger;
  /** The HTTP/2 connections on which no call has arrived, by remote `address:port`. */
  readonly #silent = new Map<string, Socket>();
  readonly #logged = new WeakSet<Socket>();
  #last: { readonly address: string; readonly at: number } | null = null;
  #loggedAt = Number.NEGATIVE_INFINITY;

  constructor(log: NetworkLogger) {
    this.#log = log;
  }

  observe(peer: string, socket: Socket): void {
    this.#silent.set(peer, socket);
    socket.once('close', () => {
      if (this.#silent.get(peer) !== socket) return;
      this.#check(peer, socket);
      this.#silent.delete(peer);
    });
  }

  noteCall(peer: string): void {
    this.#silent.delete(peer);
  }

  checkAll(): void {
    for (const [peer, socket] of this.#silent) this.#check(peer, socket);
  }

  status(): Pick<EtcdApiStatus, 'refusedClient'> {
    return this.#last === null || performance.now() - this.#last.at > REMEMBER_MS
      ? {}
      : { refusedClient: this.#last.address };
  }

  #check(address: string, socket: Socket): void {
    if (socket.bytesRead - socket.bytesWritten <= MAX_IDLE_SURPLUS_BYTES) return;
    const at = performance.now();
    this.#last = { address, at };
    if (this.#logged.has(socket) || at - this.#loggedAt < LOG_EVERY_MS) return;
    this.#logged.add(socket);
    this.#loggedAt = at;
    this.#log('warn', WARNING, { address });
  }
}
