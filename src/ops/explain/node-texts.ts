/**
 * Reads facts that are reported as sentences. Where a field stands beside the sentence, the pattern serves only older nodes and
 * recordings, so it must keep matching their texts. Errors of the system are recognized by the codes that they quote.
 */

import { isClientFaultAction } from '../../store/fault/client-faults.ts';
import type { MemberStatus } from '../../store/replica/status.ts';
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

export function exitCause(exitReason: string): 'read-only' | 'disk-full' | 'port-in-use' | 'damaged' | null {
  if (exitReason.includes('--accept-data-loss')) return 'damaged';
  if (/\b(?:EROFS|EACCES|EPERM)\b/.test(exitReason)) return 'read-only';
  if (/\b(?:ENOSPC|EDQUOT)\b/.test(exitReason)) return 'disk-full';
  return /\bEADDRINUSE\b/.test(exitReason) ? 'port-in-use' : null;
}

/** A command in the log. `from` is null if the key must be absent. */
export type LoggedCommand =
  | { readonly type: 'open-session' | 'other' }
  | { readonly type: 'put'; readonly key: string; readonly value: string }
  | { readonly type: 'delete'; readonly key: string }
  | { readonly type: 'cas'; readonly key: string; readonly from: string | null; readonly value: string };

/** Parses the text of `describeKvCommand`. A text that was cut is `other`. */
export function parseLoggedCommand(text: string): LoggedCommand {
  if (text === 'open session') return { type: 'open-session' };
  const [, put, value = ''] = /^put (\S+) "(.*)"$/.exec(text) ?? [];
  if (put !== undefined) return { type: 'put', key: put, value };
  const [, deleted] = /^delete (\S+)$/.exec(text) ?? [];
  if (deleted !== undefined) return { type: 'delete', key: deleted };
  const [, key, from = null, to = ''] = /^cas (\S+) (?:absent|"(.*)") -> "(.*)"$/.exec(text) ?? [];
  return key === undefined ? { type: 'other' } : { type: 'cas', key, from, value: to };
}

interface LoggedWrite {
  readonly text: string;
  /** The value is as it was logged: in quotes, and perhaps cut. */
  readonly put: { readonly key: string; readonly value: string } | null;
}

/** Splits the text of `describeBatch`, which may list only the first of its `count` writes. Any other command is one write. */
export function listLoggedWrites(text: string): {
  readonly count: number;
  readonly writes: readonly [LoggedWrite, ...LoggedWrite[]];
} {
  const [, count = 1, list] = /^(\d+) writes: (.*)$/s.exec(text) ?? [];
  const [first = text, ...others] = list?.split(/, (?=(?:put|delete|cas|if) )/) ?? [];
  const parse = (write: string): LoggedWrite => {
    const [, key, value = ''] = /^put (\S+) (["(].*?)(?: with lease \d+)?$/s.exec(write) ?? [];
    return { text: write, put: key === undefined ? null : { key, value } };
  };
  return { count: Number(count), writes: [parse(first), ...others.map(parse)] };
}
