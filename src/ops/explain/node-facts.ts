/** Reads the typed facts of links, shortages, events and log rows. */

import { isClientFaultAction } from '../../store/fault/client-faults.ts';
import type { RefusalKind } from '../../store/net/handshake-authenticator.ts';
import type {
  LoggedCommand,
  LogRow,
  MemberStatus,
  PeerConnectionStatus,
} from '../../store/replica/status.ts';
import type { ClusterEvent, ProcessReturn, ProcessStop } from '../cluster/driver.ts';

/** Whether the peer has rejected the last handshake. */
export const isHandshakeRefused = (link: PeerConnectionStatus): boolean =>
  link.failureKind === 'refused';

/** Whether the link reaches a process of the peer that has halted. */
export const reachesHaltedPeer = (link: PeerConnectionStatus): boolean =>
  link.failureKind === 'halted';

export type Refusal = Pick<PeerConnectionStatus, 'refusal' | 'refusalKind'>;

export const hasRefusal = ({ refusalKind }: Refusal, kind: RefusalKind): boolean =>
  refusalKind === kind;

/** Whether the connection has reached another member than the one that it was meant for. */
export const reachesOtherMember = (link: PeerConnectionStatus): boolean =>
  isHandshakeRefused(link) && hasRefusal(link, 'other-member');

/** The nodes whose response a node with an empty disk waits for. */
export const listAwaited = ({ awaitedPeers = [] }: MemberStatus): readonly string[] => awaitedPeers;

export type ShortageKind = 'quota' | 'memory' | 'file-size';

export function shortageKind({
  kind = 'memory',
  isFileSize,
}: NonNullable<MemberStatus['shortage']>): ShortageKind {
  return isFileSize === true ? 'file-size' : kind;
}

const STOPS: readonly ProcessStop[] = ['killed', 'paused', 'unreachable', 'ended'];
const RETURNS: readonly ProcessReturn[] = ['started', 'resumed', 'connected'];

/** How a node has stopped, according to an event of its process; null for any other event. */
export const processStopOf = ({ change }: ClusterEvent): ProcessStop | null =>
  STOPS.find((each) => each === change) ?? null;

/** How a node has come back, according to an event of its process; null for any other event. */
export const processReturnOf = ({ change }: ClusterEvent): ProcessReturn | null =>
  RETURNS.find((each) => each === change) ?? null;

export const isClientFaultEvent = (event: ClusterEvent): boolean =>
  isClientFaultAction({ type: event.action ?? '' });

/**
 * The command of the fault that an event heals. Null for the faults of clients, and of processes,
 * which report their own return.
 */
export function parseHealedFault(event: ClusterEvent): string | null {
  if (event.change !== 'healed' || isClientFaultEvent(event)) return null;
  return /^healed: (?!kill|pause|power-loss|lose-reply)(.+)$/.exec(event.text)?.[1] ?? null;
}

export interface LoggedCommands {
  /** The number of commands in the entry. `listed` may have only the first of a batch. */
  readonly count: number;
  readonly listed: readonly [LoggedCommand, ...LoggedCommand[]];
}

export function listLoggedCommands({
  commands = [],
  sequences,
  text,
}: Pick<LogRow, 'commands' | 'sequences' | 'text'>): LoggedCommands {
  const [first, ...others] = commands;
  return first === undefined
    ? parseOlderRow(text)
    : { count: sequences?.length ?? 1, listed: [first, ...others] };
}

/** For a row without its commands, and for the first write of a transaction, which is only a text. */
function parseOlderRow(text: string): LoggedCommands {
  const [, count = 1, list] = /^(\d+) writes: (.*)$/s.exec(text) ?? [];
  const [first = text, ...others] = list?.split(/, (?=(?:put|delete|cas|if) )/) ?? [];
  return {
    count: Number(count),
    listed: [parseOlderCommand(first), ...others.map(parseOlderCommand)],
  };
}

function parseOlderCommand(text: string): LoggedCommand {
  if (text === 'open session') return { type: 'open-session', text };
  const [, key, value, bytes, lease] =
    /^put (\S+) (?:"(.*)"|\((\d+) bytes\))( with lease \d+)?$/s.exec(text) ?? [];
  if (key !== undefined) {
    return {
      type: 'put',
      text,
      key,
      ...(bytes === undefined ? { value } : { valueBytes: Number(bytes) }),
      ...(lease !== undefined && { hasLease: true }),
    };
  }

  const [, cutKey, start] = /^put (\S+) "(.*…)$/s.exec(text) ?? [];
  if (cutKey !== undefined) return { type: 'put', text, key: cutKey, value: start, isCut: true };

  const [, deleted] = /^delete (\S+)$/.exec(text) ?? [];
  if (deleted !== undefined) return { type: 'delete', text, key: deleted };

  const [, swapped, expect, to] = /^cas (\S+) (?:absent|"(.*)") -> "(.*)"$/.exec(text) ?? [];
  return swapped === undefined
    ? { type: 'other', text }
    : { type: 'cas', text, key: swapped, expect, value: to };
}
