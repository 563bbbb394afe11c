/** What the plots show: figures of the whole cluster, and figures of each node. */

import { formatByteSize } from '../../base/text/byte-size.ts';
import { formatAge, formatCompactTime } from '../../base/text/measured-time.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import type { Style } from '../drawing/rows.ts';
import type { MetricsHistory, MetricsSample } from '../state/metrics.ts';
import { MIB, type NodeReadings, type Reading } from '../state/node-readings.ts';
import { SLOW_SYNC_MS } from '../state/slow-disks.ts';

interface PlotBase {
  readonly title: string;
  readonly text: (value: number) => string;
  /**
   * Lower limit for the value at the plot's upper edge, so that small fluctuations do not look
   * large.
   */
  readonly least: number;
  /**
   * A delay from this value on is remarkable. On the dashboard the scale reaches it, so a healthy
   * value looks low.
   */
  readonly high?: number;
  /** Rates of work have the colour of the timeline's writes. */
  readonly style?: Style;
  /** Why the plot may have no values. */
  readonly none?: string;
}

interface ClusterPlot extends PlotBase {
  readonly pick: (sample: MetricsSample) => number | null;
  readonly isEstimate?: true;
}

export interface NodePlot extends PlotBase {
  readonly figure: keyof NodeReadings;
  readonly about: string;
}

export type Plot = ClusterPlot | NodePlot;

export const REACTION_TIME: NodePlot = {
  title: 'REACTION TIME',
  figure: 'loopMs',
  about: 'event loop delay',
  text: formatCompactTime,
  least: 100,
  high: 100,
};

export const NODE_PLOTS: readonly NodePlot[] = [
  {
    title: 'DISK SYNC TIME',
    figure: 'syncMs',
    about: 'longest sync',
    text: formatCompactTime,
    least: SLOW_SYNC_MS,
    high: SLOW_SYNC_MS,
    none: 'no recent syncs',
  },
  REACTION_TIME,
  {
    title: 'LAG',
    figure: 'lag',
    about: 'missing entries',
    text: formatWithCommas,
    least: 10,
    none: 'no leader',
  },
  {
    title: 'MEMORY',
    figure: 'memoryMiB',
    about: 'resident',
    text: (value) => formatByteSize(value * MIB),
    least: 1,
  },
];

const RATE = { text: formatWithCommas, least: 10, style: 'good' } as const;
const COMMITS: Plot = {
  ...RATE,
  title: 'COMMITS PER SECOND',
  pick: ({ commitsPerSecond }) => commitsPerSecond,
};
const ETCD_CALLS: Plot = {
  ...RATE,
  title: 'ETCD CALLS PER SECOND',
  pick: ({ etcdCallsPerSecond = null }) => etcdCallsPerSecond,
};
const COMMIT_TIME: Plot = {
  title: 'COMMIT TIME',
  pick: ({ commitMs, isCommitTimeMeasured }) => (isCommitTimeMeasured ? commitMs : null),
  text: formatCompactTime,
  least: 10,
  high: 100,
  none: 'no recent writes',
};
const ESTIMATED_COMMIT_TIME: Plot = {
  ...COMMIT_TIME,
  isEstimate: true,
  pick: ({ commitMs }) => commitMs,
  none: 'needs steady writes',
};
export const UNCOMMITTED: Plot = {
  title: 'NOT YET COMMITTED',
  pick: ({ waiting }) => waiting,
  text: formatWithCommas,
  least: 10,
};

/**
 * The main plots of the whole cluster. The first is left out where room is short, since the header
 * shows its figure.
 */
export function listClusterPlots({ samples }: MetricsHistory): readonly Plot[] {
  const newest = samples.findLast(({ nodes }) => nodes.size > 0);
  const time = newest?.isCommitTimeMeasured === false ? ESTIMATED_COMMIT_TIME : COMMIT_TIME;
  return samples.some(({ etcdCallsPerSecond }) => etcdCallsPerSecond != null)
    ? [COMMITS, ETCD_CALLS, time]
    : [COMMITS, time];
}

export interface PlotPoint {
  readonly value: number;
  readonly note?: Reading['note'];
  readonly node?: string;
}

/** The value of a plot in one second. For a figure of each node, it is that of the worst node. */
export function pointOf(plot: Plot, sample: MetricsSample): PlotPoint | null {
  if ('pick' in plot) {
    const value = plot.pick(sample);
    return value === null ? null : { value };
  }
  let worst: PlotPoint | null = null;
  for (const [node, { [plot.figure]: reading }] of sample.nodes) {
    if (reading.value !== null && reading.value > (worst?.value ?? -1)) {
      worst = { ...reading, node };
    }
  }
  return worst;
}

/** Whether the nodes run, but none of them measures the figure. */
export function isUnreported({ figure }: NodePlot, { samples }: MetricsHistory): boolean {
  const readings = [...(samples.findLast(({ nodes }) => nodes.size > 0)?.nodes.values() ?? [])];
  return readings.length > 0 && readings.every((each) => each[figure].note === 'not reported');
}

export const isHigh = (
  { high = Number.POSITIVE_INFINITY }: Plot,
  value: number | null = null,
): boolean => value !== null && value >= high;

export function formatPoint(plot: Plot, { value, note }: PlotPoint): string {
  if (note === 'waits') return `waits ${formatAge(value)}`;
  return note === undefined ? plot.text(value) : `${note} ${plot.text(value)}`;
}
