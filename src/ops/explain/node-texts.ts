/**
 * Reads facts that are reported as sentences. Where a field stands beside the sentence, the pattern serves only older nodes and
 * recordings, so it must keep matching their texts. Errors of the system are recognized by the codes that they quote.
 */

import { isClientFaultAction } from '../../store/fault/client-faults.ts';
import type { LoggedCommand, LogRow, MemberStatus } from '../../store/replica/status.ts';
import type { ClusterEvent } from '../cluster/driver.ts';

/** Whether a peer rejected the handshake. */
export const isRefusedFailure = (failure: string): boolean => failure.includes('HTTP 403');

/** Whether the link reaches a process of the peer that has halted. */
export function reachesHaltedPeer({ failure, peer }: MemberStatus['links'][number]): boolean {
  return failure?.startsWith(`${peer} does not serve`) === true;
}

/** Drops the hint about TLS, which does not apply to an address that the cluster itself uses. */
export const withoutTlsHint = (failure: string): string => failure.replace(/: if it speaks (?:no )?TLS.*$/, '');

/** The nodes whose response a node with an empty disk waits for. */
export function listAwaited({ awaitedPeers, waitsFor = '' }: MemberStatus): readonly string[] {
  return awaitedPeers ?? /waits for (.+) to answer$/.exec(waitsFor)?.[1]?.split(', ') ?? [];
}

export function shortageKind({ kind, detail }: NonNullable<MemberStatus['shortage']>): 'quota' | 'memory' {
  return kind ?? (detail.includes('quota') ? 'quota' : 'memory');
}

/** The type of the action behind a fault or a command. From a text alone, only the types that callers ask for are found. */
export function actionTypeOf({ action, text }: ClusterEvent): string | undefined {
  if (action !== undefined) return action;
  const [word] = /^(?:transfer|elect|restart|resume|stop|stall|rot|lose-reply)\b/.exec(text) ?? [];
  if (word !== undefined) return word === 'elect' ? 'campaign' : word;
  return / "?client(?:s\b|:)/.test(text) ? 'client-link' : undefined;
}

export const isClientFaultEvent = (event: ClusterEvent): boolean => isClientFaultAction({ type: actionTypeOf(event) ?? '' });

/** Whether a node has ended because its log is damaged beyond repair. */
export const isDamageExit = (exitReason: string): boolean => exitReason.includes('--accept-data-loss');

/** Whether the connection has reached another member than the one that it was meant for. */
export function reachesOtherMember({ failure = '', refusal = '' }: MemberStatus['links'][number]): boolean {
  return isRefusedFailure(failure) && refusal.includes('meant for a different node');
}

/** Whether a peer has refused the certificate of the node that connected to it. */
export const isCertificateRefusal = (reason: string): boolean => reason.startsWith('no certificate of that member');

export const isOtherClusterRefusal = (reason: string): boolean => reason === 'a peer of another cluster';

/** Whether two nodes disagree about the voters only because one of them has not received the members from a leader yet. */
export const isJoiningRefusal = (reason: string): boolean => reason.includes('waits to join');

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
  return first === undefined ? parseOlderRow(text) : { count: sequences?.length ?? 1, listed: [first, ...others] };
}

/** Nodes up to release 0.5.0 send only the text of a row. */
function parseOlderRow(text: string): LoggedCommands {
  const [, count = 1, list] = /^(\d+) writes: (.*)$/s.exec(text) ?? [];
  const [first = text, ...others] = list?.split(/, (?=(?:put|delete|cas|if) )/) ?? [];
  return { count: Number(count), listed: [parseOlderCommand(first), ...others.map(parseOlderCommand)] };
}

function parseOlderCommand(text: string): LoggedCommand {
  if (text === 'open session') return { type: 'open-session', text };
  const [, key, value, bytes, lease] = /^put (\S+) (?:"(.*)"|\((\d+) bytes\))( with lease \d+)?$/s.exec(text) ?? [];
  if (key !== undefined)
    return {
      type: 'put',
      text,
      key,
      ...(bytes === undefined ? { value } : { valueBytes: Number(bytes) }),
      ...(lease !== undefined && { hasLease: true }),
    };
  const [, cutKey, start] = /^put (\S+) "(.*…)$/s.exec(text) ?? [];
  if (cutKey !== undefined) return { type: 'put', text, key: cutKey, value: start, isCut: true };
  const [, deleted] = /^delete (\S+)$/.exec(text) ?? [];
  if (deleted !== undefined) return { type: 'delete', text, key: deleted };
  const [, swapped, expect, to] = /^cas (\S+) (?:absent|"(.*)") -> "(.*)"$/.exec(text) ?? [];
  return swapped === undefined ? { type: 'other', text } : { type: 'cas', text, key: swapped, expect, value: to };
}
