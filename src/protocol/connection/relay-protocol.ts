/**
 * How a client asks a node for a connection to another member: by a handshake at the path
 * `/members/ID`.
 */

/** In the response: the node that has relayed the handshake. */
export const RELAY_HEADER = 'x-raftkv-relay';
/** In a response with status 502: why that node could not connect to the member, as a clause. */
export const RELAY_FAILURE_HEADER = 'x-raftkv-relay-failure';
/** Beside it: the `ConnectFailureCause`, if a connection was tried. */
export const RELAY_CAUSE_HEADER = 'x-raftkv-relay-cause';
/** Present if the member has not answered the relay in time. */
export const RELAY_TIMEOUT_HEADER = 'x-raftkv-relay-timeout';

/** The `reason` of the error if the node could not connect to the member. */
export const RELAY_FAILED = 'relay-failed';

export const relayUrlOf = (nodeUrl: string, member: string): string =>
  `${nodeUrl.replace(/\/$/, '')}/members/${member}`;

/** The member that the path of a handshake names; null for any other path. */
export function parseRelayPath(path: string | undefined): string | null {
  return /^\/members\/([\w-]{1,64})$/.exec(path ?? '')?.[1] ?? null;
}
