/**
 * Encodes a node's voter list as a header of the peer handshake
 * (docs/decisions/0011-member-lists.md).
 */
import { asLogIndex, asNodeId } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { VoterList } from '../../raft/member-list.ts';

export const MEMBER_LIST_HTTP_HEADER = 'x-raftkv-members';

/** The log index and the percent-encoded names of the voters, for example `0 n1,n2,n3`. */
const TEXT = /^(\d{1,15}) ([!-+\--~]+(?:,[!-+\--~]+)*)$/;

export function encodeMemberListHttpHeader({ since, voters }: VoterList): string {
  return `${since} ${voters.map(encodeURIComponent).join(',')}`;
}

/**
 * Decodes the handshake header with a peer's voter list. Returns null if it is missing or
 * invalid.
 */
export function decodeMemberListHttpHeader(header: unknown): VoterList | null {
  const [, since, names] = TEXT.exec(typeof header === 'string' ? header : '') ?? [];
  if (since === undefined || names === undefined) return null;

  const voters = names.split(',');
  if (voters.length > LIMITS.maxNodes) return null;

  try {
    return {
      since: asLogIndex(Number(since)),
      voters: voters.map((name) => asNodeId(decodeURIComponent(name))),
    };
  } catch {
    return null;
  }
}
