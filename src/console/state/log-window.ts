import { type ClusterStatusWithLogEntries, findLeaderNode, logMatrixCellAt } from '../../ops/explain/log-cells.ts';
import type { ConsoleState } from './state.ts';

export interface LogIndexWindow {
  readonly first: number;
  readonly count: number;
}

export const selectLoadedRaftLogEntries = ({ status, log }: ConsoleState): ClusterStatusWithLogEntries => ({
  status,
  loaded: log.loaded,
});

/** Finds the next log index, forwards or backwards, whose term differs from the entry before. The keys `{` and `}` move there. */
export function findNextLogTermChange(state: ConsoleState, from: number, step: 1 | -1): number | null {
  const { status } = state;
  const judge = findLeaderNode(status) ?? status.nodes[0] ?? null;
  if (judge?.status == null) return null;
  const termOf = (index: number): number => logMatrixCellAt(judge, index, selectLoadedRaftLogEntries(state)).term;
  for (let index = from + step; index > 1 && index <= judge.status.lastIndex; index += step) {
    const at = termOf(index);
    if (at === 0) return null;
    if (at !== termOf(index - 1)) return index;
  }
  return null;
}
