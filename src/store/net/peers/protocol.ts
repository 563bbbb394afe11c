/**
 * The number of the protocol between nodes, which both ends of a connection send in its handshake.
 * A node refuses a peer with an older one, so no other code asks what a member understands.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { LAST_RELEASE } from '../../../base/last-release.ts';
import {
  PENDING_PONGS_HEADER,
  PROTOCOL_HEADER,
} from '../../../protocol/connection/rpc/connection-features.ts';

const PROTOCOL = 1;
export const PROTOCOL_HEADERS = { [PROTOCOL_HEADER]: `${PROTOCOL}` } as const;

export const isSupportedProtocol = (protocol: number | null): boolean =>
  protocol !== null && protocol >= PROTOCOL;

/** The last release sends no number, and is known by the newest header of its request. */
export function protocolOfRequest(headers: IncomingHttpHeaders): number {
  const assumed = headers[PENDING_PONGS_HEADER] === undefined ? 0 : 1;
  return Number(headers[PROTOCOL_HEADER] ?? assumed);
}

export const describeOldPeer = (peer: string): string =>
  `${peer} runs a release before ${LAST_RELEASE}, which cannot work with this one: upgrade ${peer}, which keeps its data`;
