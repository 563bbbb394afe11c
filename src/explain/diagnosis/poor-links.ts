/**
 * Finds links that work at this moment, but keep breaking or are slow. Neither fact tells whether
 * the network or an end is at fault.
 */
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import type { MemberStatus, PeerConnectionStatus } from '../../protocol/status/status.ts';
import type { Finding } from '../finding.ts';
import { blameNodes } from './blame.ts';
import { describeBreaks, describeTiming } from './member-report.ts';
import { isLocal, onMachines } from './remedies.ts';
import { electionTimeoutMsOf, isReporting } from './reports.ts';

const MIN_BREAKS = 3;
const RECENT_MS = 120_000;

interface Symptom {
  readonly verb: string;
  readonly advice: string;
  /**
   * Null if the link does not have the symptom. `stalledMs` is the longest recent stall of either
   * end.
   */
  readonly describe: (
    link: PeerConnectionStatus,
    status: MemberStatus,
    stalledMs: number,
  ) => string | null;
}

const SYMPTOMS: readonly Symptom[] = [
  {
    verb: 'keep breaking',
    advice:
      'unless a node stalls, check what lies between them: timeouts of proxies, firewalls and NAT, lost packets, and the MTU',
    describe: ({ breaks }) =>
      breaks !== undefined && breaks.count >= MIN_BREAKS && breaks.last.agoMs < RECENT_MS
        ? describeBreaks(breaks)
        : null,
  },
  {
    verb: 'are slow',
    advice:
      'unless a node stalls, check the latency and the bandwidth between them; if that delay is normal, raise electionMs',
    describe: ({ rttMs }, status, stalledMs) =>
      rttMs !== null && rttMs > Math.max(stalledMs, electionTimeoutMsOf(status) / 2)
        ? `has a round trip of ${Math.round(rttMs)} ms, at an election timeout of ${Math.round(electionTimeoutMsOf(status))} ms`
        : null,
  },
];

export function findPoorLinks(cluster: ClusterStatus): readonly Finding[] {
  // On one machine, only injected faults and stalls do this, and they have their own findings.
  if (isLocal(cluster)) return [];
  const nodes = cluster.nodes.filter(isReporting);
  return SYMPTOMS.flatMap(({ advice, describe, verb }) => {
    const links = nodes.flatMap(({ id, status }) =>
      status.links.flatMap((link) => {
        const ends = nodes.filter((node) => node.id === id || node.id === link.peer);
        const text = describe(
          link,
          status,
          Math.max(...ends.map((node) => node.status.loopDelay.maxMs)),
        );

        return text === null
          ? []
          : [
              {
                ends: [id, link.peer] as const,
                text: `The connection from ${id} to ${link.peer} ${text}.`,
              },
            ];
      }),
    );

    return blameNodes(
      links.map(({ ends }) => ends),
      cluster.nodes.map(({ id }) => id),
      [cluster.leader],
    ).map((blamed): Finding => {
      const ids = blamed.peers.length === 1 ? [...blamed.nodes, ...blamed.peers] : blamed.nodes;
      const between =
        blamed.peers.length > 1
          ? `of ${list(ids)} with ${list(blamed.peers)}`
          : `between ${list(ids)}`;

      const evidence = [
        ...links
          .filter(({ ends }) => ends.some((id) => blamed.nodes.includes(id)))
          .map(({ text }) => text),
        ...nodes
          .filter(({ id }) => ids.includes(id))
          .map(({ id, status }) => `On ${id}, ${describeTiming(status)}.`),
      ];

      return {
        kind: 'poor-link',
        severity: 'warn',
        nodes: ids,
        text: `The connections ${between} ${verb}.`,
        evidence,
        remedy: [onMachines(cluster, ids, advice)],
      };
    });
  });
}
