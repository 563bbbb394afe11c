/**
 * Recordings and the nodes of the last release state some facts only in a sentence. This loader adds
 * the fields for them where a status, a log line or an event comes in. It adds none that the sentence
 * does not prove, and every pattern must keep matching the stored texts.
 */

import { asNodeId } from '../../base/brand.ts';
import { defined } from '../../base/defined.ts';
import { causeOfLinkFailure } from '../../store/net/connect-problem.ts';
import type {
  LoggedError,
  MemberStatus,
  PeerConnectionStatus,
} from '../../store/replica/status.ts';
import type { ClusterEvent } from './driver.ts';

const REFUSALS = Object.entries({
  'other-cluster': /^a peer of another cluster$/,
  'other-member': /meant for a different node/,
  'lease-reads': /leaseReads/,
  certificate: /^no certificate of that member/,
  joining: /waits to join/,
});

export function addStatusFacts(status: MemberStatus): MemberStatus {
  const { links, shortage, snapshotFailure, waitsFor = '' } = status;
  return {
    ...defined({ awaitedPeers: listAwaited(waitsFor) }),
    ...status,
    links: links.map(addLinkFacts),
    ...(shortage && { shortage: addShortageFacts(shortage) }),
    ...(snapshotFailure && {
      snapshotFailure: { isDiskFull: snapshotFailure.error.includes('ENOSPC'), ...snapshotFailure },
    }),
  };
}

const listAwaited = (waitsFor: string): MemberStatus['awaitedPeers'] =>
  /waits for (.+) to answer$/.exec(waitsFor)?.[1]?.split(', ').map(asNodeId);

type Shortage = NonNullable<MemberStatus['shortage']>;

function addShortageFacts(shortage: Shortage): Shortage {
  const { detail, kind = detail.includes('quota') ? 'quota' : 'memory' } = shortage;
  return { ...shortage, kind, ...(detail.includes('ulimit -f') && { isFileSize: true }) };
}

function addLinkFacts(link: PeerConnectionStatus): PeerConnectionStatus {
  const { failure, peer, refusal = '' } = link;
  const refusalKind = REFUSALS.find(([, pattern]) => pattern.test(refusal))?.[0];
  const ofFailure = failure !== undefined && {
    failureKind: kindOfFailure(peer, failure),
    failureCause: causeOfLinkFailure(failure),
  };
  return { ...link, ...defined({ refusalKind }), ...ofFailure, ...defined(link) };
}

function kindOfFailure(peer: string, failure: string): PeerConnectionStatus['failureKind'] {
  if (failure.startsWith(`${peer} does not serve`)) return 'halted';
  return failure.includes('HTTP 403') ? 'refused' : 'other';
}

export const addLogLineFacts = (line: LoggedError): LoggedError => ({
  ...defined({ peer: /peer: ([^,)]+)/.exec(line.text)?.[1] }),
  ...line,
});

export function addEventFacts(event: ClusterEvent): ClusterEvent {
  const { action = actionOf(event.text), change = changeOf(event) } = event;
  return { ...event, ...defined({ action, change }) };
}

/** Finds only the types of action that explanations ask for. */
function actionOf(text: string): string | undefined {
  const [word] = /^(?:transfer|elect|restart|resume|stop|stall|rot|lose-reply)\b/.exec(text) ?? [];
  if (word !== undefined) return word === 'elect' ? 'campaign' : word;
  return / "?client(?:s\b|:)/.test(text) ? 'client-link' : undefined;
}

function changeOf({ kind, severity, text }: ClusterEvent): ClusterEvent['change'] {
  if (kind === 'fault') return text.startsWith('healed: ') ? 'healed' : undefined;
  if (kind !== 'process') return undefined;

  const words = ['started', 'resumed', 'connected', 'killed', 'paused'] as const;
  const word = words.find((each) => text.startsWith(each));
  if (word !== undefined || severity === 'info') return word;
  return text === 'not reachable' ? 'unreachable' : 'ended';
}
