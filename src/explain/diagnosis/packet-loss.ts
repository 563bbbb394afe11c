/**
 * Finds links that lose packets. TCP hides the loss, so two observations must agree. The counters
 * of the machines show that packets are lost, and late pings show where. A busy process also makes
 * pings late, so a link is named only if it has clearly more late pings than its ends explain.
 */
import type { NodeId } from '../../base/brand.ts';
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import type { Finding } from '../finding.ts';
import { blameNodes } from './blame.ts';
import { addressOf, isLocal, onMachines } from './remedies.ts';
import { isReporting, type ReportingNode, reportOn } from './reports.ts';

const MIN_LATE_PINGS = 3;
const MIN_LOST_SEGMENTS = 5;
const MIN_RESENT_SHARE = 0.02;
/**
 * The number of pings that busy processes delay is random, so it may be this many times as high as
 * expected.
 */
const NOISE_FACTOR = 2;

export interface LossyLink {
  readonly ends: readonly [NodeId, NodeId];
  readonly pings: number;
  readonly late: number;
  /** False if busy processes may have caused the late pings. */
  readonly isCertain: boolean;
}

function resendsOften({ status: { tcp } }: ReportingNode): boolean {
  return (
    tcp !== undefined && tcp.resent >= Math.max(MIN_LOST_SEGMENTS, MIN_RESENT_SHARE * tcp.sent)
  );
}

const seesGaps = ({ status }: ReportingNode): boolean =>
  (status.tcp?.outOfOrder ?? 0) >= MIN_LOST_SEGMENTS;

function measureLink(one: ReportingNode, other: ReportingNode): LossyLink {
  const there = reportOn(one, other.id)?.pings;
  const back = reportOn(other, one.id)?.pings;
  const pings = (there?.count ?? 0) + (back?.count ?? 0);
  const late = (there?.late ?? 0) + (back?.late ?? 0);
  const expected = pings * ((one.status.stalledShare ?? 0) + (other.status.stalledShare ?? 0));
  return {
    ends: [one.id, other.id],
    pings,
    late,
    isCertain: late >= MIN_LATE_PINGS + NOISE_FACTOR * expected,
  };
}

/** Returns the certain links, or if there are none, the possible ones. */
export function listLossyLinks(cluster: ClusterStatus): readonly LossyLink[] {
  const nodes = cluster.nodes.filter(isReporting);
  if (!nodes.some(resendsOften) || !nodes.some(seesGaps)) return [];

  const isAffected = (node: ReportingNode): boolean => resendsOften(node) || seesGaps(node);
  const pairs = nodes.flatMap((one, at) =>
    nodes.slice(at + 1).map((other) => [one, other] as const),
  );

  const measure = (wanted: typeof pairs): readonly LossyLink[] =>
    wanted.map(([one, other]) => measureLink(one, other));
  const certain = measure(pairs.filter((pair) => pair.some(isAffected))).filter(
    ({ isCertain }) => isCertain,
  );
  // The nodes of a local cluster share their counters with all other programs.
  if (certain.length > 0 || isLocal(cluster)) return certain;

  return measure(pairs.filter((pair) => pair.every(isAffected))).filter(
    ({ late }) => late >= MIN_LATE_PINGS,
  );
}

export function findPacketLoss(cluster: ClusterStatus): readonly Finding[] {
  const links = listLossyLinks(cluster);
  if (links.length === 0) return [];

  const nodes = cluster.nodes.filter(isReporting);
  const ends = nodes
    .map(({ id }) => id)
    .filter((id) => links.some((link) => link.ends.includes(id)));

  const pairs = links.map((link) => link.ends);
  const [first, second] = blameNodes(pairs, ends, [cluster.leader]);
  const isOneSided =
    first?.nodes.length === 1 &&
    first.peers.length > 1 &&
    second === undefined &&
    links[0]?.isCertain === true;

  const suspects = isOneSided ? first.nodes : ends;
  const where = isOneSided ? `${list(first.nodes)} and its peers ${list(first.peers)}` : list(ends);
  const evidence = [
    ...links.map(
      ({ ends, late, pings }) =>
        `${late} of the last ${pings} pings between ${list(ends)} were late.`,
    ),
    ...nodes.filter((node) => ends.includes(node.id)).flatMap(describeCounters),
  ];

  const addresses = list(suspects.map((id) => addressOf(cluster, id)));
  const remedy = [
    onMachines(
      cluster,
      suspects,
      `check the network of ${addresses} for lost packets (ping, ip -s link, tc qdisc, the firewall)`,
    ),
  ];

  return [
    {
      kind: 'packet-loss',
      severity: 'warn',
      nodes: suspects,
      text: `The network loses packets between ${where}.`,
      evidence,
      remedy,
    },
  ];
}

function describeCounters({ id, status: { tcp } }: ReportingNode): readonly string[] {
  if (tcp === undefined || tcp.resent + tcp.outOfOrder === 0) return [];
  return [
    `In 10 s, the machine of ${id} repeated ${tcp.resent} of ${tcp.sent} TCP segments, and received ${tcp.outOfOrder} after a gap.`,
  ];
}
