/**
 * Finds out how an address serves etcd's API, and which member answers there. Never sends a
 * password.
 */

import { onAbort } from '../../../client/waiting/deadline.ts';
import type { ResponseHeader } from '../../../protocol/etcd/generated/messages.ts';
import { parseRaftPage } from '../raft-page.ts';
import { EtcdCallError, GRPC_CODES, isRefusal, nullIfRefused } from './call-error.ts';
import type { Channel, ChannelOptions, Timing, TlsOptions } from './channel.ts';
import { GatewayChannel } from './gateway-channel.ts';
import { GrpcChannel } from './grpc-channel.ts';
import type { HttpClient } from './http-client.ts';

export interface OpenChannel {
  readonly channel: Channel;
  /** Null if the member answers nothing without a login. */
  readonly header: ResponseHeader | null;
}

/**
 * Prefers gRPC, which every etcd serves and which accepts all kinds of certificates. Sends no
 * token. Throws EtcdCallError.
 */
export async function openChannel(
  url: string,
  tls: TlsOptions,
  http: HttpClient,
  timing: Timing,
): Promise<OpenChannel> {
  const first = await tryGrpc(url, tls, timing);
  if (first !== null) return first;

  // If this fails too, its error names the cause. The gRPC library does not report it.
  await http.read(url, '/version', timing);
  // The member may have started between the two attempts.
  const second = await tryGrpc(url, tls, timing);
  if (second !== null) return second;

  const channel = new GatewayChannel(url, http);
  return identify(channel, timing).catch((error: unknown) => {
    if (!isMissing(error)) throw error;
    const message = `${url}: it answers HTTP, but neither gRPC nor the JSON gateway of etcd 3.4 or newer`;
    throw new EtcdCallError(message, { wasSent: false });
  });
}

async function tryGrpc(url: string, tls: TlsOptions, timing: Timing): Promise<OpenChannel | null> {
  const channel = new GrpcChannel(url, tls);
  const stopListening = onAbort(timing.signal, () => channel.close());
  try {
    if (await channel.connect(timing.timeoutMs)) return await identify(channel, timing);
  } catch (error) {
    // Any other error is from a server that speaks HTTP/2 without gRPC.
    if (error instanceof EtcdCallError && error.problem === 'timeout') {
      channel.close();
      throw error;
    }
  } finally {
    stopListening();
  }

  channel.close();
  return null;
}

/** Some releases report their status only after a login, and learners do not list the members. */
export async function identify(channel: Channel, timing: ChannelOptions): Promise<OpenChannel> {
  const response = await channel.call('Status', {}, timing).catch((error: unknown) => {
    if (
      !isRefusal(error) ||
      isMissing(error) ||
      !error.wasSent ||
      !/etcdserver: |auth: /.test(error.message)
    ) {
      throw error;
    }
    return channel.call('MemberList', {}, timing).catch(nullIfRefused);
  });

  return { channel, header: response?.header ?? null };
}

/** The member's id from its pages, which need no login. Null if the port serves neither page. */
export async function readMemberId(
  url: string,
  http: HttpClient,
  timing: Timing,
): Promise<string | null> {
  const read = async (path: string): Promise<string> =>
    (await http.read(url, path, timing).catch(() => null)) ?? '';
  return (
    parseRaftPage(await read('/debug/vars'))?.id ??
    SERVER_ID.exec(await read('/metrics'))?.[1] ??
    null
  );
}

const SERVER_ID = /^etcd_server_id\{server_id="([\da-f]+)"\} 1$/m;

const isMissing = (error: unknown): boolean =>
  isRefusal(error) && error.grpcCode === GRPC_CODES.unimplemented;
