/**
 * HTTP requests to etcd. Node's `fetch` accepts neither a certificate authority nor a client
 * certificate.
 */
import {
  type ClientRequest,
  Agent as HttpAgent,
  type IncomingMessage,
  request as requestHttp,
} from 'node:http';
import { Agent as HttpsAgent, request as requestHttps } from 'node:https';
import { TLSSocket } from 'node:tls';
import { errorMessageOf, systemErrorCodeOf } from '../../../base/cluster-error.ts';
import { onAbort } from '../../../client/waiting/deadline.ts';
import { causeOfCode, describeConnectError } from '../../../protocol/connection/connect-problem.ts';
import { lookup } from '../../../protocol/connection/real-lookup.ts';
import { EtcdCallError, timeoutError } from './call-error.ts';
import { MAX_RESPONSE_BYTES, type Timing, type TlsOptions } from './channel.ts';

export interface Post {
  readonly body: string;
  readonly headers: Readonly<Record<string, string>>;
}

export class HttpClient {
  readonly #http = new HttpAgent({ keepAlive: true, lookup });
  readonly #https: HttpsAgent;

  constructor(tls: TlsOptions) {
    this.#https = new HttpsAgent({ keepAlive: true, lookup, ...tls });
  }

  /**
   * Sends a POST, or a GET for null. Resolves when the headers of the response have arrived. Throws
   * EtcdCallError.
   */
  send(url: string, path: string, post: Post | null, timing: Timing): Promise<IncomingMessage> {
    const settings =
      post === null
        ? {}
        : { method: 'POST', headers: { 'content-type': 'application/json', ...post.headers } };
    const request = url.startsWith('https:')
      ? requestHttps(new URL(path, url), { ...settings, agent: this.#https })
      : requestHttp(new URL(path, url), { ...settings, agent: this.#http });
    return responseTo(request, post?.body, url, timing);
  }

  /** The text of a page such as `/metrics`; null if the server has no such page. */
  async read(url: string, path: string, timing: Timing): Promise<string | null> {
    const response = await this.send(url, path, null, timing);
    const text = await readBody(response, timing);
    return response.statusCode === 200 ? text : null;
  }

  close(): void {
    this.#http.destroy();
    this.#https.destroy();
  }
}

function responseTo(
  request: ClientRequest,
  body: string | undefined,
  url: string,
  timing: Timing,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    // With TLS, the request is sent only after the handshake.
    let isConnected = false;
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      request.destroy();
    }, timing.timeoutMs);

    request.once('socket', (socket) => {
      isConnected = !socket.connecting;
      if (isConnected) return;
      socket.once(socket instanceof TLSSocket ? 'secureConnect' : 'connect', () => {
        isConnected = true;
      });
    });

    request.once('response', (response) => {
      clearTimeout(timer);
      resolve(response);
    });

    request.on('error', (cause) => {
      clearTimeout(timer);
      const wasSent = isConnected && body !== undefined;
      const problem = /CERT|SELF_SIGNED|UNABLE_TO|ERR_SSL|ERR_TLS/.test(
        systemErrorCodeOf(cause) ?? '',
      )
        ? 'final'
        : null;

      if (isLate) {
        reject(timeoutError(url, timing.timeoutMs, wasSent));
      } else {
        reject(
          new EtcdCallError(`${url}: ${describeConnectionFailure(url, cause)}`, {
            wasSent,
            problem,
            failureCause: causeOfCode(systemErrorCodeOf(cause) ?? ''),
          }),
        );
      }
    });

    request.once(
      'close',
      onAbort(timing.signal, () => request.destroy()),
    );

    request.end(body);
  });
}

export function describeConnectionFailure(url: string, error: unknown): string {
  const code = systemErrorCodeOf(error) ?? '';
  if (/ALERT_(?:BAD_CERTIFICATE|CERTIFICATE_REQUIRED|UNKNOWN_CA)/.test(code)) {
    return 'the server requires a client certificate signed by its authority: --cert FILE --key FILE';
  }
  const text = describeConnectError(url.replace(/^http/, 'ws'), error).replace(
    /\bws(s?):\/\//g,
    'http$1://',
  );
  return causeOfCode(code) === 'untrusted' ? `${text} with --cacert FILE` : text;
}

export async function readBody(response: IncomingMessage, { timeoutMs }: Timing): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  const timer = setTimeout(
    () => response.destroy(new Error(`it did not finish within ${Math.round(timeoutMs)} ms`)),
    timeoutMs,
  );

  try {
    for await (const chunk of response) {
      bytes += chunk.length;
      if (bytes > MAX_RESPONSE_BYTES) {
        throw new Error(`it has more than ${MAX_RESPONSE_BYTES} bytes`);
      }
      chunks.push(chunk);
    }
  } catch (error) {
    const problem = bytes > MAX_RESPONSE_BYTES ? 'oversized' : null;
    throw new EtcdCallError(`the response is incomplete: ${errorMessageOf(error)}`, {
      wasSent: true,
      problem,
    });
  } finally {
    clearTimeout(timer);
  }

  return Buffer.concat(chunks).toString('utf8');
}
