/**
 * Recordings and logs of earlier releases state some facts only in a sentence. This loader adds
 * the fields for them where a status, a log line, a log row or an event comes in. It adds none that
 * the sentence does not prove, and every pattern must keep matching the stored texts. It also
 * removes advice that does not apply to a member of a running cluster.
 */

import { asNodeId } from '../../base/brand.ts';
import { defined } from '../../base/defined.ts';
import { type ConnectFailureCause, NO_ANSWER } from '../../base/errors.ts';
import { nodeIdSchema } from '../../base/field-schemas.ts';
import { parseDuration } from '../../base/text/duration.ts';
import { causeOfCode, chooseMainCause } from '../../protocol/connection/connect-problem.ts';
import type { ExitCause } from '../../protocol/process/exit-causes.ts';
import type {
  LoggedCommand,
  LoggedError,
  LogRow,
  MemberStatus,
  PeerConnectionStatus,
} from '../../protocol/status/status.ts';
import { withoutLossAdvice } from '../../store/storage/storage-error.ts';
import type { ClusterEvent, NodeRoute, ObservedNode } from '../driver.ts';
import { addRaftEventFacts } from './add-reason-facts.ts';

const REFUSALS = Object.entries({
  'other-cluster': /^a peer of another cluster$/,
  'other-member': /meant for a different node/,
  'lease-reads': /leaseReads/,
  certificate: /^no certificate of that member/,
  joining: /waits to join/,
});

export function addStatusFacts(status: MemberStatus): MemberStatus {
  const { links, restarts, shortage, snapshotFailure, waitsFor = '' } = status;
  return {
    ...defined({ awaitedPeers: listAwaited(waitsFor) }),
    ...status,
    links: links.map(addLinkFacts),
    ...(shortage && { shortage: addShortageFacts(shortage) }),
    ...(snapshotFailure && {
      snapshotFailure: {
        isDiskFull: snapshotFailure.error.includes('ENOSPC'),
        ...snapshotFailure,
        error: withoutLossAdvice(snapshotFailure.error),
      },
    }),
    ...(restarts?.lastFatal && {
      restarts: {
        ...restarts,
        lastFatal: { ...restarts.lastFatal, error: withoutLossAdvice(restarts.lastFatal.error) },
      },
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
    failureCause: causeOfFailure(failure),
  };
  return {
    ...link,
    ...defined({ refusalKind }),
    ...ofFailure,
    ...defined(link),
    ...(failure !== undefined && { failure: withoutTlsHint(failure) }),
  };
}

const RELAY_TIMEOUT = /^no answer within \d+ ms$/;

export function addNodeFacts(node: ObservedNode): ObservedNode {
  const { exitCause, failureCause, ...others } = node;
  const { exitReason, route, silence, unknown } = node;
  const failure = silence ?? unknown;
  return {
    ...others,
    ...defined({
      silence:
        silence && (RELAY_TIMEOUT.test(silence) ? NO_ANSWER.silence : withoutTlsHint(silence)),
      unknown: unknown && withoutTlsHint(unknown),
      failureCause: failure === undefined ? undefined : (failureCause ?? causeOfFailure(failure)),
      exitCause: exitReason === undefined ? undefined : (exitCause ?? causeOfExit(exitReason)),
      route: route && addRouteFacts(route),
    }),
  };
}

function addRouteFacts(route: NodeRoute): NodeRoute {
  if (route.directFailure === undefined) return route;
  const { directCause = causeOfFailure(route.directFailure) } = route;
  const directFailure = withoutTlsHint(route.directFailure);
  const isComplete = directCause === route.directCause && directFailure === route.directFailure;
  return isComplete ? route : { ...route, directFailure, directCause };
}

/** The scheme of an address that the cluster itself uses is right. */
const withoutTlsHint = (failure: string): string =>
  failure.replace(/: if it speaks (?:no )?TLS, write wss?:.*$/, '');

const FAILURES: readonly (readonly [RegExp, ConnectFailureCause])[] = [
  [/no certificate of that member/, 'untrusted'],
  [/\bHTTP 401\b/, 'token'],
  [/which a restore or a recovery has replaced/, 'replaced'],
  [/its address is not tried from here/, 'untried'],
  [/does not answer|no answer|in time|no sign of life|timed? ?out/i, 'silent'],
];

function causeOfFailure(text: string): ConnectFailureCause {
  const codes = text.match(/\b[A-Z][A-Z_]{4,}\b/g) ?? [];
  const stated = FAILURES.filter(([pattern]) => pattern.test(text)).map(([, cause]) => cause);
  return chooseMainCause([...codes.map(causeOfCode), ...stated]);
}

function kindOfFailure(peer: string, failure: string): PeerConnectionStatus['failureKind'] {
  if (failure.startsWith(`${peer} does not serve`)) return 'halted';
  return failure.includes('HTTP 403') ? 'refused' : 'other';
}

function causeOfExit(reason: string): ExitCause | undefined {
  if (reason.includes('--accept-data-loss')) return 'refused-data';
  if (reason.startsWith('its data is missing, and a member of etcd')) return 'etcd-data-lost';
  return reason.includes('EIO') ? 'disk-error' : undefined;
}

/** For a line of `node.log`. */
export function addLogFileFacts<Line extends { message: string; error?: string | undefined }>(
  line: Line,
): Line {
  const progress = /^starting: (.+)/.exec(line.message)?.[1];
  return { ...defined({ progress, cause: causeOfExit(line.error ?? '') }), ...line };
}

export const addLogLineFacts = (line: LoggedError): LoggedError => ({
  ...defined({ peer: /peer: ([^,)]+)/.exec(line.text)?.[1] }),
  ...line,
  text: withoutLossAdvice(line.text),
});

export function addLogRowFacts(row: LogRow): LogRow {
  const [first, ...others] = row.commands ?? [];
  if (first?.firstWrite === undefined || first.firstWriteFields !== undefined) return row;
  return {
    ...row,
    commands: [{ ...first, firstWriteFields: parseWrite(first.firstWrite) }, ...others],
  };
}

function parseWrite(text: string): LoggedCommand['firstWriteFields'] {
  const [, key, value, bytes] =
    /^put (\S+) (?:"(.*)"|\((\d+) bytes\))(?: with lease \d+)?$/s.exec(text) ?? [];
  if (key !== undefined) {
    return bytes === undefined ? { key, value } : { key, valueBytes: Number(bytes) };
  }

  const [, cutKey, start] = /^put (\S+) "(.*…)$/s.exec(text) ?? [];
  return cutKey === undefined ? undefined : { key: cutKey, value: start, isCut: true };
}

export function addEventFacts(event: ClusterEvent): ClusterEvent {
  const { action = actionOf(event.text), change = changeOf(event), raft } = event;
  return {
    ...(event.kind === 'fault' && parseFaultText(event, action)),
    ...event,
    ...defined({ action, change, raft: raft && addRaftEventFacts(raft) }),
  };
}

function parseFaultText(
  { severity, text }: ClusterEvent,
  action: string | undefined,
): Pick<ClusterEvent, 'healedFault' | 'lengthMs' | 'nodes'> {
  const isInjected = severity === 'warn' || action === 'stall' || action === 'rot';
  if (!isInjected) {
    const healedFault = /^healed: (?!kill|pause|power-loss|lose-reply)(.+)$/.exec(text)?.[1];
    return action === 'client-link' ? {} : defined({ healedFault });
  }

  const [, ...words] = text.replace(/ --.*| [\d.]+(?:ms|s|m)$/, '').split(/[^\w.-]+/);
  const length = /^stall \S+ (\d{1,6}(?:ms|s|m))$/.exec(text)?.[1];
  return {
    nodes: words.filter((word) => nodeIdSchema.safeParse(word).success).map(asNodeId),
    ...(length !== undefined && { lengthMs: parseDuration(length, Number.POSITIVE_INFINITY) }),
  };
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
