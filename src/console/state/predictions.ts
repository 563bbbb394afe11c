/**
 * Observes the effects of each injected fault, to compare them with the forecast made before it.
 */

import type { ActiveFault, ClusterStatus } from '../../cluster/driver.ts';
import { commitTimeOf } from '../../explain/diagnosis/slow-commits.ts';
import { canForecastWith, type FaultForecast, forecastFault } from '../../explain/forecast.ts';
import { doesClusterReportLogEntries, findLeaderNode } from '../../explain/log-cells.ts';
import { countNewReads, type ReadCounts, readsByNode, readTimeOf } from '../../explain/reads.ts';

/**
 * Milliseconds for which the effects of an injected fault are observed: later events have other
 * causes.
 */
export const FAULT_OBSERVATION_MS = 30_000;
/**
 * A fault is noticed up to half a second late, and its forecast needs the status from before it.
 */
const STATUSES_MS = 3_000;
const SEEN_LATE_MS = 600;
const MAX_PREDICTIONS = 32;

/** A sample is stored when a program reads, the commit index changes, or whether entries wait. */
export interface CommitSample {
  readonly at: number;
  readonly commit: number;
  /**
   * Revision of the store. It grows only with writes; the commit index also grows with elections
   * and sessions.
   */
  readonly revision: number;
  readonly waits: boolean;
  /** The commit time that the leader reported with it. */
  readonly commitMs: number | null;
  /** The reads of programs since the previous status, if there were any, and their time. */
  readonly reads?: ReadCounts & { readonly timeMs: number | null };
}

export type ReportedVerdict = 'kept' | 'broken' | 'untested';

export interface Prediction {
  readonly fault: ActiveFault;
  readonly forecast: FaultForecast;
  /**
   * When and why the observation of the fault ended early: the fault was healed, or another fault
   * began. Null until then.
   */
  readonly over: { readonly at: number; readonly by: 'healed' | 'another fault' } | null;
  /**
   * Samples of the commit index from one second before the fault until the end of its observation.
   */
  readonly samples: readonly CommitSample[];
  /** Whether the cluster is polled, so that its writes are seen some seconds late. */
  readonly isPolled: boolean;
  /** The verdict that the event list last reported. */
  readonly reported: ReportedVerdict | null;
  /** Whether that report said that commits or reads had become slower. */
  readonly isSlowdownReported: boolean;
}

export interface Predictions {
  readonly list: readonly Prediction[];
  readonly samples: readonly CommitSample[];
  readonly statuses: readonly { readonly at: number; readonly status: ClusterStatus }[];
}

export const NO_PREDICTIONS: Predictions = { list: [], samples: [], statuses: [] };

/**
 * A fault older than this console is not observed, because its forecast needs the status from
 * before it.
 */
export function updatePredictions(
  predictions: Predictions,
  status: ClusterStatus,
  wall: number,
): Predictions {
  const last = predictions.statuses.at(-1)?.status ?? null;
  const samples = withSample(predictions.samples, last, status, wall);
  const recent = predictions.statuses.filter(({ at }) => wall - at <= STATUSES_MS);
  const statuses = last === status ? predictions.statuses : [...recent, { at: wall, status }];
  const open = predictions.list.map((prediction) => addSamples(prediction, samples, status, wall));
  const begun =
    last === null || last.faults === status.faults
      ? []
      : begin({ ...predictions, samples }, last, status);

  const changed =
    begun.length > 0 || open.some((prediction, i) => prediction !== predictions.list[i]);
  return {
    list: changed ? [...open, ...begun].slice(-MAX_PREDICTIONS) : predictions.list,
    samples,
    statuses,
  };
}

function withSample(
  samples: readonly CommitSample[],
  last: ClusterStatus | null,
  cluster: ClusterStatus,
  wall: number,
): readonly CommitSample[] {
  const commit = Math.max(0, ...cluster.nodes.map(({ status }) => status?.commitIndex ?? 0));
  const revision = Math.max(0, ...cluster.nodes.map(({ status }) => status?.revision ?? 0));
  const leader = findLeaderNode(cluster)?.status;
  const waits = leader != null && leader.lastIndex > leader.commitIndex;
  const newest = samples.at(-1);
  const counts = countNewReads(last && readsByNode(last), readsByNode(cluster) ?? new Map());
  const hasReads = counts.succeeded + counts.failed > 0;
  if (newest?.commit === commit && newest.waits === waits && !hasReads) return samples;

  const reads = hasReads ? { reads: { ...counts, timeMs: readTimeOf(cluster) } } : {};
  return [
    ...samples.filter(({ at }) => wall - at <= FAULT_OBSERVATION_MS),
    { at: wall, commit, revision, waits, commitMs: commitTimeOf(cluster), ...reads },
  ];
}

function addSamples(
  prediction: Prediction,
  samples: readonly CommitSample[],
  { faults }: ClusterStatus,
  wall: number,
): Prediction {
  const { fault, over } = prediction;
  if (over !== null || wall > fault.since + FAULT_OBSERVATION_MS) return prediction;
  const ended = endOf(fault, faults, wall);
  const seen =
    samples.at(-1) === prediction.samples.at(-1)
      ? prediction.samples
      : samplesSince(samples, fault.since);
  return ended === null && seen === prediction.samples
    ? prediction
    : { ...prediction, over: ended, samples: seen };
}

function endOf(
  fault: ActiveFault,
  faults: readonly ActiveFault[],
  wall: number,
): Prediction['over'] {
  if (!faults.some(({ id, command }) => id === fault.id && command === fault.command)) {
    const due = fault.until !== null && fault.until <= wall;
    return { at: Math.max(fault.since, due ? fault.until : wall - SEEN_LATE_MS), by: 'healed' };
  }
  const later = faults.find(({ id }) => id > fault.id);
  return later === undefined ? null : { at: later.since, by: 'another fault' };
}

const samplesSince = (samples: readonly CommitSample[], since: number): readonly CommitSample[] =>
  samples.filter(
    ({ at }, i) =>
      at >= since - 1_000 || (samples[i + 1]?.at ?? Number.POSITIVE_INFINITY) >= since - 1_000,
  );

/** Starts to observe new faults, each with a forecast from the cluster status before it. */
function begin(
  { list, samples, statuses }: Predictions,
  last: ClusterStatus,
  status: ClusterStatus,
): readonly Prediction[] {
  const fresh = status.faults.filter(
    ({ id }) =>
      !last.faults.some((each) => each.id === id) &&
      !list.some((prediction) => prediction.fault.id === id),
  );

  return fresh.flatMap((fault): readonly Prediction[] => {
    const before = statuses.findLast(({ at }) => at <= fault.since)?.status;
    if (before === undefined || before.faults.some(({ id }) => id === fault.id)) return [];

    const others = status.faults.filter(({ id }) => id < fault.id);
    if (!canForecastWith([...others, fault])) return [];

    const forecast = forecastFault({ ...before, faults: others }, fault);
    return [
      {
        fault,
        forecast,
        over: endOf(fault, status.faults, fault.since),
        samples: samplesSince(samples, fault.since),
        isPolled: !doesClusterReportLogEntries(before),
        reported: null,
        isSlowdownReported: false,
      },
    ];
  });
}
