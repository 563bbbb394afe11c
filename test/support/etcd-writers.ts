import { once } from 'node:events';
import { type ClientHttp2Session, connect, constants } from 'node:http2';
import { pause } from '../../src/base/wait.ts';
import { grpcMethod } from '../../src/protocol/etcd/services.ts';

const PUT = grpcMethod('Put');
const HEADERS = {
  ':method': 'POST',
  ':path': PUT.path,
  'content-type': 'application/grpc',
  te: 'trailers',
};
const REFUSED = 'refused';
const WRITERS = 4;
const PAUSE_MS = 10;

/**
 * Like gRPC's clients, it lets no call go out before the server's settings have arrived. The
 * session may have failed.
 */
async function openSession(endpoint: string): Promise<ClientHttp2Session> {
  const session = connect(`http://${endpoint}`, { maxSessionMemory: 1_000 }).on('error', () => {});
  await Promise.race([once(session, 'remoteSettings'), once(session, 'close')]).catch(() => {});
  return session;
}

function encodePut(key: string, value = Buffer.alloc(0)): Buffer {
  const message = PUT.requestSerialize({ key: Buffer.from(key), value });
  const frame = Buffer.concat([Buffer.alloc(5), message]);
  frame.writeUInt32BE(message.length, 1);
  return frame;
}

/**
 * Resolves with `ok`, with `refused` if HTTP/2 reports the stream as not processed, or else with
 * the failure.
 */
async function sendPut(
  session: ClientHttp2Session,
  frame: Buffer,
  timeoutSeconds: number,
): Promise<string> {
  const stream = session.request({ ...HEADERS, 'grpc-timeout': `${timeoutSeconds}S` });
  let status = '';
  const note = (headers: Record<string, unknown>): void => {
    if ('grpc-status' in headers) {
      status = `${headers['grpc-status']} ${headers['grpc-message'] ?? ''}`.trim();
    }
  };

  stream
    .on('response', note)
    .on('trailers', note)
    .on('error', () => {});

  stream.resume().end(frame);
  await new Promise((resolve) => stream.on('close', resolve));
  if (status === '0') return 'ok';
  if (stream.rstCode === constants.NGHTTP2_REFUSED_STREAM) return REFUSED;

  return status || `no status, reset with ${stream.rstCode}`;
}

/**
 * Sends all puts at once on a new connection, and resolves with their distinct outcomes. A call has
 * 20 s.
 */
export async function putInBurst(
  endpoint: string,
  count: number,
  valueBytes: number,
): Promise<ReadonlySet<string>> {
  const session = await openSession(endpoint);
  const frame = encodePut('burst', Buffer.alloc(valueBytes, 'x'));
  const deadline = setTimeout(() => session.destroy(), 20_000);
  const outcomes = await Promise.all(
    Array.from({ length: count }, () => sendPut(session, frame, 20)),
  );
  clearTimeout(deadline);
  session.destroy();
  return new Set(outcomes);
}

/**
 * Puts new keys through one member until it is stopped. It uses HTTP/2 directly, so that no library
 * repeats or hides a failure.
 */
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
      const session = await openSession(endpoint);
      const write = async (): Promise<void> => {
        for (; !this.#isStopped && !session.closed && !session.destroyed; await pause(PAUSE_MS)) {
          await this.#put(session);
        }
      };
      await Promise.all(Array.from({ length: WRITERS }, write));
      session.destroy();
    }
  }

  async #put(session: ClientHttp2Session): Promise<void> {
    this.#count += 1;
    const key = `${this.#prefix}${this.#count}`;
    const outcome = await sendPut(session, encodePut(key), 3);
    if (outcome === 'ok') this.acknowledged.add(key);
    else if (outcome === REFUSED) this.refused.add(key);
    else this.otherOutcomes.push(outcome);
  }
}
