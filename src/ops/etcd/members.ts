/** Assigns names and URLs to the members of an etcd cluster, from the member list that one of them returns. */
import { asNodeId, type NodeId } from '../../base/brand.ts';
import { isSafeTokenDestination } from '../../client/leader-finder.ts';
import type { EtcdMemberListEntry } from './replies.ts';

export interface EtcdMember {
  /** Id by which this program names the etcd member: its name in etcd if that is a valid node id; otherwise a generated one. */
  readonly id: NodeId;
  /** The member's id in etcd, as a decimal number; empty until a member list has been read. */
  readonly memberId: string;
  /** URL at which this program reaches the etcd member; empty if there is none. */
  readonly url: string;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
  /** False for an etcd member that was added but never started. etcd has no name for such a member. */
  readonly hasStarted: boolean;
}

const MAX_ID_LENGTH = 32;

/**
 * Converts the id of an etcd member from decimal, as in the gateway's replies, to hexadecimal, as on the pages `/debug/vars` and
 * `/metrics`.
 */
export const etcdMemberIdToHex = (decimal: string): string =>
  decimal === '' ? '' : BigInt.asUintN(64, BigInt(decimal)).toString(16);

/**
 * Assigns a name and a URL to each etcd member. `known` has the URLs that the user gave, by member id; they take precedence over
 * advertised URLs. `origin` is any URL that the user gave.
 *
 * An advertised URL is used only if a password may be sent there too: not if that leads from TLS to plain text, or from this
 * machine to another.
 */
export function assignEtcdMemberNamesAndUrls(
  listed: readonly EtcdMemberListEntry[],
  known: ReadonlyMap<string, string>,
  origin: string,
): readonly EtcdMember[] {
  const taken = new Set<string>();
  const members = listed.map(({ ID, clientURLs, isLearner, name, peerURLs }): EtcdMember => {
    const plain = name.replace(/[^A-Za-z0-9_-]+/g, '-').replace(/^[-_]+/, '');
    const short = (plain === '' ? etcdMemberIdToHex(ID) : plain).slice(0, MAX_ID_LENGTH);
    const id = taken.has(short) ? `${short.slice(0, MAX_ID_LENGTH - 5)}-${etcdMemberIdToHex(ID).slice(0, 4)}` : short;
    taken.add(id);
    const advertised = clientURLs.find((url) => isSafeTokenDestination(secureWebSocketUrl(url), secureWebSocketUrl(origin)));
    const url = known.get(ID) ?? advertised ?? '';
    return { id: asNodeId(id), memberId: ID, url: trimSlash(url), peerUrls: peerURLs, isLearner, hasStarted: name !== '' };
  });
  return members.sort((one, other) => one.id.localeCompare(other.id, 'en', { numeric: true }));
}

const secureWebSocketUrl = (url: string): string => url.replace(/^http/, 'ws');

const trimSlash = (url: string): string => url.replace(/\/+$/, '');
