import { once } from 'node:events';
import { type ClientHttp2Session, connect, constants } from 'node:http2';
import { pause } from '../../src/base/wait.ts';
import { grpcMethod } from '../../src/store/etcd-proto/services.ts';

const PUT = grpcMethod('Put');
const HEADERS = {
  ':method': 'POST',
  ':path': PUT.path,
  'content-type': 'application/grpc',
  te: 'trailers',
  'grpc-timeout': '3S',
};
const WRITERS = 4;
const PAUSE_MS = 10;

/** Puts new keys through one member until it is stopped. It uses HTTP/2 directly, so that no library repeats or hides a failure. */
export class EtcdWriters {
  readonly acknowledged = new Set<string>();
  /** The keys whose streams HTTP/2 has reported as not processed. */
  readonly refused = new Set<string>();
  readonly otherOutcomes: string[] = [];
  readonly #prefix: string;
  readonly #done: Promise<void>;
  #count = 0;
  #isStopped = false;

  constructor(endpoint: string, prefix: string) {
    this.#prefix = prefix;
    this.#done = this.#run(endpoint);
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#done;
  }

  async #run(endpoint: string): Promise<void> {
    for (; !this.#isStopped; await pause(PAUSE_MS)) {
      const session = connect(`http://${endpoint}`).on('error', () => {});
      // Like gRPC's clients, it sends no call before the server's settings have arrived.
      await Promise.race([once(session, 'remoteSettings'), once(session, 'close')]).catch(() => {});
      const write = async (): Promise<void> => {
        for (; !this.#isStopped && !session.closed && !session.destroyed; await pause(PAUSE_MS)) await this.#put(session);
      };
      await Promise.all(Array.from({ length: WRITERS }, write));
      session.destroy();
    }
  }

  async #put(session: ClientHttp2Session): Promise<void> {
    this.#count += 1;
    const key = `${this.#prefix}${this.#count}`;
    const message = PUT.requestSerialize({ key: Buffer.from(key) });
    const stream = session.request(HEADERS);
    let status = '';
    const note = (headers: Record<string, unknown>): void => {
      if ('grpc-status' in headers) status = `${headers['grpc-status']} ${headers['grpc-message'] ?? ''}`.trim();
    };
    stream
      .on('response', note)
      .on('trailers', note)
      .on('error', () => {});
    stream.resume().end(Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]));
    await new Promise((resolve) => stream.on('close', resolve));
    if (status === '0') this.acknowledged.add(key);
    else if (stream.rstCode === constants.NGHTTP2_REFUSED_STREAM) this.refused.add(key);
    else this.otherOutcomes.push(status || `no status, reset with ${stream.rstCode}`);
  }
}
