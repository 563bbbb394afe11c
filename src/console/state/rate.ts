/** Computes the cluster's commits per second from the commit indexes in the received statuses. */

import { findLeaderNode } from '../../explain/log-cells.ts';
import type { State } from './state.ts';

/**
 * Milliseconds over which the commit rate is averaged. For polled nodes it spans several polls,
 * also slowed ones.
 */
const WINDOW_MS = { subscribed: 2_000, polled: 10_000 };

const STEADY_PER_SECOND = 10;

/**
 * Whether commits are so frequent that frames follow each other anyway, and other updates can wait
 * for the next one.
 */
export const isUnderSteadyLoad = ({ rate, moment }: State): boolean =>
  rate.perSecond >= STEADY_PER_SECOND && moment === null;

/**
 * The number of entries by which the statuses of healthy nodes differ under steady load; otherwise
 * 0.
 */
export const normalLagOf = (state: State): number =>
  isUnderSteadyLoad(state) ? Math.ceil(state.rate.perSecond) : 0;

export function updateRate(state: State): State {
  const commit = highestCommit(state);
  const { samples } = state.rate;
  const newest = samples.at(-1);
  if (newest !== undefined && newest.commit === commit && samples.length === 1) return state;

  const windowMs = state.status.polling === undefined ? WINDOW_MS.subscribed : WINDOW_MS.polled;
  // A console that has just woken up cannot tell when the entries were committed.
  const known = state.wall < (state.metrics.missedUntil ?? 0) ? [] : samples;

  // 0 means that no node had reported: the step from there is the whole log.
  const recent = known.filter((sample) => sample.commit > 0 && state.now - sample.at <= windowMs);
  const all =
    newest !== undefined && state.now - newest.at < 50
      ? recent
      : [...recent, { at: state.now, commit }];

  const first = all[0];
  const last = all.at(-1);
  if (first === undefined || last === undefined || last.commit <= first.commit) {
    return { ...state, rate: { perSecond: 0, samples: [{ at: state.now, commit }] } };
  }

  const perSecond = ((last.commit - first.commit) * 1_000) / Math.max(500, last.at - first.at);
  return { ...state, rate: { perSecond, samples: all } };
}

/** The leader's commit index or, without a leader, the highest of all nodes. */
export function clusterCommit({ status }: Pick<State, 'status'>): number {
  return findLeaderNode(status)?.status?.commitIndex ?? highestCommit({ status });
}

function highestCommit({ status }: Pick<State, 'status'>): number {
  return Math.max(0, ...status.nodes.map((node) => node.status?.commitIndex ?? 0));
}
