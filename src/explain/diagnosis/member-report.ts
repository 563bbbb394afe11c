/**
 * What each member sees, without any conclusion: its connections in each direction, its machine,
 * and its last errors.
 */

import { formatByteSize } from '../../base/text/byte-size.ts';
import { formatAge } from '../../base/text/measured-time.ts';
import { formatCountWithNoun, joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterAudit } from '../../cluster/audit-report.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import {
  isPeerSilent,
  type MemberStatus,
  type PeerConnectionStatus,
} from '../../protocol/status/status.ts';
import { reachesHaltedPeer } from '../node-facts.ts';
import { describeName } from './names.ts';
import { addressOf } from './remedies.ts';
import { isReporting } from './reports.ts';

const NOTED_QUEUE_BYTES = 4_096;

export interface MemberReport {
  readonly id: string;
  readonly summary: string;
  readonly observations: readonly string[];
}

export function reportOnMembers(
  cluster: ClusterStatus,
  audit: ClusterAudit | undefined,
): readonly MemberReport[] {
  return cluster.nodes.map((node) => {
    const { errors = [], names = [], problems = [] } = audit?.checks?.get(node.id) ?? {};
    const observations = [
      ...(isReporting(node) ? node.status.links.map(describeLink) : []),
      ...(isReporting(node) && audit !== undefined
        ? [`timing: ${describeTiming(node.status)}`]
        : []),
      ...(names.length === 0 ? [] : [`names: ${names.map(describeName).join('; ')}`]),
      ...problems.filter(({ level }) => level === 'note').map(({ text }) => `note: ${text}`),
      ...errors.map(({ agoMs, text }) => `logged ${formatAge(agoMs)} ago: ${text}`),
    ];

    return {
      id: node.id,
      summary: `${node.id} at ${addressOf(cluster, node.id)} ${describeState(node)}`,
      observations,
    };
  });
}

function describeState(node: ObservedNode): string {
  if (!isReporting(node)) {
    return `cannot be asked: ${node.silence ?? node.unknown ?? `its process is ${node.state}`}`;
  }
  const { halted, lastIndex, role, term, uptimeMs } = node.status;
  const via = node.route === undefined ? '' : ` (asked through ${node.route.via})`;
  return `is ${halted === undefined ? role : 'halted'} in term ${term} at entry ${lastIndex}, up for ${formatAge(uptimeMs)}${via}`;
}

/** Each member opens its own connection to each peer. */
function describeLink(link: PeerConnectionStatus): string {
  const {
    answer,
    breaks,
    connected,
    failure,
    incomingIp,
    peer,
    queuedBytes,
    refusal,
    rttMs,
    silentMs,
  } = link;
  if (reachesHaltedPeer(link)) return `to ${peer}: refused, because that node has halted`;

  const outgoing = [
    connected
      ? `connected${rttMs === null ? '' : `, ${rttMs.toFixed(1)} ms`}`
      : `fails: ${failure ?? 'no answer yet'}`,
    ...(refusal === undefined ? [] : [`last refused with "${refusal}"`]),
    ...(answer === undefined ? [] : [answer.text]),
    ...(queuedBytes < NOTED_QUEUE_BYTES ? [] : [`${formatByteSize(queuedBytes)} unsent`]),
    ...(breaks === undefined ? [] : [describeBreaks(breaks)]),
  ];

  const heard = isPeerSilent(link) ? `nothing for ${formatAge(silentMs ?? 0)}` : 'heard';
  const incoming =
    silentMs === undefined
      ? ''
      : `; from ${peer}: ${heard}${incomingIp === undefined ? '' : ` (${incomingIp})`}`;

  return `to ${peer}: ${outgoing.join(', ')}${incoming}`;
}

export const describeBreaks = ({
  count,
  last,
}: NonNullable<PeerConnectionStatus['breaks']>): string =>
  `broke ${formatCountWithNoun(count, 'time')} in ten minutes, last ${formatAge(last.agoMs)} ago (${last.text})`;

export const describeScheduling = ({
  runningShare,
  waitingShare,
}: NonNullable<MemberStatus['scheduling']>): string =>
  `ran ${Math.round(100 * runningShare)} % of the time, and waited for a processor ${Math.round(100 * waitingShare)} %`;

export function describeTiming({ loopDelay, scheduling, sync }: MemberStatus): string {
  const times = list([
    `syncs take ${sync.p99Ms.toFixed(1)} ms (p99)`,
    `it stalled for up to ${Math.round(loopDelay.maxMs)} ms`,
  ]);
  return scheduling === undefined ? times : `${times}; it ${describeScheduling(scheduling)}`;
}

const RECENT_MS = 120_000;

/** A cluster without findings may still refuse a client, and only the log of a node tells why. */
export function listRecentErrors(
  cluster: ClusterStatus,
  audit: ClusterAudit | undefined,
): readonly string[] {
  return cluster.nodes.flatMap(({ id }) => {
    // The links to the members work, so what was logged about them is over.
    const isCurrent = (peer?: string): boolean => !cluster.nodes.some((node) => node.id === peer);
    // The last line is often only the consequence of an earlier one.
    const recent =
      audit?.checks
        ?.get(id)
        ?.errors.filter(({ agoMs, peer }) => agoMs < RECENT_MS && isCurrent(peer)) ?? [];
    return recent.map(({ agoMs, text }) => `${id} logged ${formatAge(agoMs)} ago: ${text}`);
  });
}
