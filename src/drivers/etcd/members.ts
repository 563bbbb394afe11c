/** Gives each member of an etcd cluster a short name, and an address at which it may be asked. */

import { asNodeId, type NodeId } from '../../base/brand.ts';
import { ClientDeadline, TIMED_OUT } from '../../client/waiting/deadline.ts';
import { parseUrlHostAndPort } from '../../hosting/system/connection-steps.ts';
import { resolveHost } from '../../protocol/connection/real-lookup.ts';
import type { Member } from '../../protocol/etcd/generated/messages.ts';
import { toHex } from './transport/transport.ts';

export interface EtcdMember {
  readonly id: NodeId;
  /** The name in etcd; empty for a member that was added and has not started. */
  readonly name: string;
  /** Hexadecimal; empty until a member list has been read. */
  readonly memberId: string;
  /** Empty if the member cannot be asked; `unusable` then says why. */
  readonly url: string;
  readonly unusable?: string;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
}

export interface Attachment {
  /** The user's endpoints, each with the id of the member that answered there; null if none has. */
  readonly endpoints: ReadonlyMap<string, string | null>;
  readonly hasLogin: boolean;
  /** Whether a host is this machine, wherever it is used. */
  readonly isLoopback?: (host: string) => Promise<boolean>;
}

const MAX_ID_LENGTH = 32;

export async function describeMembers(
  listed: readonly Member[],
  attachment: Attachment,
): Promise<readonly EtcdMember[]> {
  const ids = shortNames(listed);
  const { endpoints, isLoopback = resolvesToLoopback } = attachment;
  const urls = [
    ...endpoints.keys(),
    ...listed.flatMap(({ clientURLs, peerURLs }) => [...clientURLs, ...peerURLs]),
  ];

  const hosts = [...new Set(urls.map(hostOf))];
  const verdicts = await Promise.all(hosts.map(isLoopback));
  const isLocal = (url: string): boolean => verdicts[hosts.indexOf(hostOf(url))] === true;
  const members = listed.map(
    (member, at): EtcdMember => ({
      id: asNodeId(ids[at] ?? ''),
      name: member.name,
      memberId: toHex(member.ID),
      ...addressOf(member, listed, attachment, isLocal),
      peerUrls: member.peerURLs,
      isLearner: member.isLearner,
    }),
  );

  return members.sort((one, other) => one.id.localeCompare(other.id, 'en', { numeric: true }));
}

/**
 * The names that commands accept for a member: its name in etcd, its id, its host, and the name
 * that release 0.2.0 showed.
 */
export function namesOf({ name, memberId }: EtcdMember): readonly string[] {
  return [name, memberId, hostPart(name), plainName(name).slice(0, MAX_ID_LENGTH)];
}

const plainName = (name: string): string =>
  name.replace(/[^A-Za-z0-9_-]+/g, '-').replace(/^[-_]+/, '');

const hostPart = (name: string): string =>
  /^[\d.]+$/.test(name) ? name : (name.split('.')[0] ?? '');

/**
 * Host names lose their domain if that leaves them distinct. Of a name that is too long, the last
 * or first words remain.
 */
function shortNames(listed: readonly Member[]): readonly string[] {
  const whole = listed.map(({ ID, name }) => {
    const isDistinct = listed.every(
      (other) => other.ID === ID || hostPart(other.name) !== hostPart(name),
    );
    return plainName(isDistinct ? hostPart(name) : name) || toHex(ID);
  });

  const lastWords = (length: number) => (name: string) =>
    name.slice(-length - 1).replace(/^(?:.*?[-_]+(?=[^-_])|.)/, '');
  const firstWords = (name: string): string =>
    name.slice(0, MAX_ID_LENGTH).replace(/[-_][^-_]*$/, '');
  const attempts = [lastWords(MAX_ID_LENGTH / 2), lastWords(MAX_ID_LENGTH), firstWords].map((cut) =>
    whole.map((name) => (name.length <= MAX_ID_LENGTH ? name : cut(name))),
  );

  const names = attempts.find((each) => new Set(each).size === each.length) ?? attempts[0] ?? [];
  return names.map((name, at) =>
    names.indexOf(name) === names.lastIndexOf(name)
      ? name
      : `${name.slice(0, MAX_ID_LENGTH - 9)}-${toHex(listed[at]?.ID ?? 0).slice(0, 8)}`,
  );
}

function addressOf(
  member: Member,
  listed: readonly Member[],
  { endpoints, hasLogin }: Attachment,
  isLocal: (url: string) => boolean,
): Pick<EtcdMember, 'url' | 'unusable'> {
  const given = [...endpoints.keys()];
  const isSame = (one: string, other: string): boolean =>
    isLocal(one) && isLocal(other)
      ? portOf(one) === portOf(other)
      : originOf(one) === originOf(other);
  const endpoint =
    given.find((url) => endpoints.get(url) === toHex(member.ID)) ??
    given.find(
      (url) => endpoints.get(url) === null && member.clientURLs.some((own) => isSame(own, url)),
    );
  if (endpoint !== undefined) return { url: endpoint };

  // A loopback address is ours only if the member shares a machine with one that we reach at its
  // own loopback address.
  const isOnThisMachine = listed.some(
    ({ ID, clientURLs, peerURLs }) =>
      given.some(
        (url) =>
          endpoints.get(url) === toHex(ID) &&
          isLocal(url) &&
          clientURLs.some((own) => isSame(own, url)),
      ) &&
      peerURLs.some((one) =>
        member.peerURLs.some(
          (other) => hostOf(one) === hostOf(other) || (isLocal(one) && isLocal(other)),
        ),
      ),
  );
  const problemOf = (url: string): string | null => {
    if (!/^https?:\/\//.test(url) || !URL.canParse(url)) {
      return `it advertises ${url}, which is not a TCP address`;
    }
    if (given.some((each) => isSame(each, url))) {
      return `it advertises ${url}, where another member answers`;
    }
    if (isLocal(url) && !isOnThisMachine) {
      return `it advertises ${url}, which may be another machine's loopback address`;
    }
    if (url.startsWith('https:')) return null;

    const leavesTunnel = hasLogin && !isLocal(url) && given.every(isLocal);
    return leavesTunnel || given.some((each) => each.startsWith('https:'))
      ? `it advertises ${url}, without TLS`
      : null;
  };
  const usable = member.clientURLs.find((url) => problemOf(url) === null);
  if (usable !== undefined) return { url: originOf(usable) };
  const [first] = member.clientURLs;
  return {
    url: '',
    unusable:
      (first === undefined ? null : problemOf(first)) ??
      'it was added to the cluster and has not started',
  };
}

const originOf = (url: string): string => URL.parse(url)?.origin ?? url;
const hostOf = (url: string): string => (URL.canParse(url) ? parseUrlHostAndPort(url, 0).host : '');
const portOf = (url: string): number => parseUrlHostAndPort(url, 0).port;

const LOOPBACK = /^(?:localhost|::1?|0\.0\.0\.0|(?:::ffff:)?127(?:\.\d+){3})$/;
const LOOKUP_MS = 1_000;

async function resolvesToLoopback(host: string): Promise<boolean> {
  if (host === '' || LOOPBACK.test(host)) return host !== '';
  const found = await new ClientDeadline(LOOKUP_MS).within(resolveHost(host).catch(() => null));
  return found !== TIMED_OUT && LOOPBACK.test(found?.[0]?.address ?? '');
}
