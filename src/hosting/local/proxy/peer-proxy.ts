/**
 * The proxy in front of the peer port of one etcd member. It applies link faults to three kinds of
 * HTTP request from A to B:
 * - A stream (GET /raft/stream/…) carries Raft messages in its response, from B to A.
 * - A post (POST /raft or /raft/snapshot) carries one Raft message from A to B. Its response is
 *   only a receipt.
 * - Any other request, such as a probe or a forwarded lease renewal, is a call. It needs both
 *   directions.
 *
 * A cut closes the connection, since a stream with missing bytes would be corrupt. etcd dials again
 * until the link is healed.
 */
import {
  createServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  request,
  type ServerResponse,
} from 'node:http';
import { pipeline } from 'node:stream/promises';
import { asWallClockTime, type NodeId } from '../../../base/brand.ts';
import { createSeededRandom } from '../../../base/random.ts';
import { pause } from '../../../base/wait.ts';
import { LinkFilter } from '../../../protocol/fault/link-filter.ts';
import { findConnectionOwner } from '../../system/process-table.ts';
import type { ProxiedMember, ProxySettings } from '../processes/proxy-settings.ts';
import { DelayLine } from './delay-line.ts';

const HOST = '127.0.0.1';

type Direction = 'in' | 'out';

interface Exchange {
  /**
   * Null if the sender is not known. It then gets the worst treatment that any member would get.
   */
  readonly sender: NodeId | null;
  /** The direction that carries data at present: to the proxy's member, or from it. */
  direction: Direction;
  readonly abort: AbortController;
}

export class PeerProxy {
  readonly #self: ProxiedMember;
  readonly #faults: LinkFilter;
  readonly #exchanges = new Set<Exchange>();
  // etcd ends its idle connections and slow transfers itself.
  readonly #server = createServer(
    { keepAliveTimeout: 0, requestTimeout: 0 },
    (incoming, response) => {
      this.#serve(incoming, response).catch(() => response.destroy());
    },
  );
  #members: readonly ProxiedMember[] = [];

  constructor(self: ProxiedMember, settings: ProxySettings) {
    this.#self = self;
    this.#faults = new LinkFilter(
      self.id,
      { wallTime: () => asWallClockTime(Date.now()) },
      createSeededRandom(self.peerPort),
    );
    this.update(settings);
  }

  /** Resolves with false if the port is in use. */
  listen(): Promise<boolean> {
    return new Promise((resolve) => {
      this.#server.on('error', () => resolve(false));
      this.#server.listen({ host: HOST, port: this.#self.peerPort, exclusive: true }, () =>
        resolve(true),
      );
    });
  }

  /** When this returns, nothing more is forwarded over a link that is cut. */
  update({ links, members }: ProxySettings): void {
    this.#members = members.filter(({ id }) => id !== this.#self.id);
    this.#faults.setPlan({ links });
    for (const exchange of this.#exchanges) this.#delayOrAbort(exchange);
  }

  close(): Promise<void> {
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
      this.#server.closeAllConnections();
    });
  }

  async #serve(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, url: path = '' } = incoming;
    const isStream = path.startsWith('/raft/stream/');
    const isPost = method === 'POST' && (path === '/raft' || path === '/raft/snapshot');
    const abort = new AbortController();
    const { signal } = abort;
    response.on('close', () => response.writableFinished || abort.abort());
    signal.addEventListener('abort', () => response.destroy());
    const exchange: Exchange = {
      sender: await this.#findSender(incoming),
      direction: isStream ? 'out' : 'in',
      abort,
    };

    const delayMs = (): number => this.#delayOrAbort(exchange);
    const noDelay = (): number => 0;
    this.#exchanges.add(exchange);
    try {
      const requestDelayMs = delayMs();
      if (!isStream) await pause(requestDelayMs, signal);
      signal.throwIfAborted();
      const headers = endToEndHeaders(incoming.headers);
      const outgoing = request({
        host: HOST,
        port: this.#self.listenPort,
        method,
        path,
        headers,
        agent: false,
        signal,
      });
      // The body travels with the head, which has waited already.
      pipeline(incoming, outgoing).catch(() => abort.abort());
      const reply = await new Promise<IncomingMessage>((resolve, reject) =>
        outgoing.on('response', resolve).on('error', reject),
      );
      if (!isPost) exchange.direction = 'out';
      if (!isPost && !isStream) await pause(delayMs(), signal);
      signal.throwIfAborted();
      response.writeHead(reply.statusCode ?? 502, endToEndHeaders(reply.headers)).flushHeaders();
      await pipeline(reply, new DelayLine(isStream ? delayMs : noDelay), response, { signal });
    } finally {
      this.#exchanges.delete(exchange);
    }
  }

  /** Aborts the exchange if its link is cut. Otherwise returns the delay for its next data. */
  #delayOrAbort({ sender, direction, abort }: Exchange): number {
    const self = this.#self.id;
    let delayMs = 0;
    for (const peer of sender === null ? this.#members.map(({ id }) => id) : [sender]) {
      const fate =
        direction === 'in' ? this.#faults.fate(peer, self) : this.#faults.fate(self, peer);
      if (fate === 'drop') abort.abort();
      else delayMs = Math.max(delayMs, ...fate.delaysMs);
    }
    return delayMs;
  }

  /**
   * Streams and posts name their sender. Calls do not, so the operating system is asked which
   * process made the connection.
   */
  async #findSender({ headers, socket }: IncomingMessage): Promise<NodeId | null> {
    const urls = String(headers['x-peerurls']).split(',');
    const named = this.#members.find(({ peerPort }) => urls.includes(`http://${HOST}:${peerPort}`));
    if (named !== undefined) return named.id;
    if (this.#faults.active().length === 0) return null;
    const pids = this.#members.flatMap(({ pid }) => pid ?? []);
    const owner = await findConnectionOwner(pids, socket.remotePort ?? 0, this.#self.peerPort);
    return this.#members.find(({ pid }) => pid !== null && pid === owner)?.id ?? null;
  }
}

function endToEndHeaders({
  connection: _,
  'keep-alive': _keepAlive,
  ...headers
}: IncomingHttpHeaders): IncomingHttpHeaders {
  return headers;
}
