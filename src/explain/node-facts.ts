/** Reads the typed facts of links, shortages, events and log rows. */

import type { ClusterEvent, ProcessReturn, ProcessStop } from '../cluster/driver.ts';
import { isClientFaultAction } from '../cluster/faults/client-faults.ts';
import type { RefusalKind } from '../protocol/connection/handshake.ts';
import type {
  LoggedCommand,
  LogRow,
  MemberStatus,
  PeerConnectionStatus,
} from '../protocol/status/status.ts';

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

export interface LoggedCommands {
  /** The number of commands in the entry. `listed` may have only the first of a batch. */
  readonly count: number;
  readonly listed: readonly [LoggedCommand, ...LoggedCommand[]];
}

/** A row that is not a command, or that a limited token may not read, has only its text. */
export function listLoggedCommands({
  commands = [],
  sequences,
  text,
}: Pick<LogRow, 'commands' | 'sequences' | 'text'>): LoggedCommands {
  const [first, ...others] = commands;
  return first === undefined
    ? { count: 1, listed: [{ type: 'other', text }] }
    : { count: sequences?.length ?? 1, listed: [first, ...others] };
}
