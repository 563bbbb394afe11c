/** The commands that wait for an earlier one. actions/entered-lines.ts runs them. */

import { isComment } from '../../shell/command-reader.ts';
import type { Origin } from './messages.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

export interface EnteredLine {
  readonly line: string;
  readonly where: Origin;
  /** Whether it belongs to the same pasted list as the line before it. */
  readonly continuesList: boolean;
}

/** The lines that wait for the transcript entry `running`, and the time of the last Enter. */
export const enteredLines = slot<{
  readonly waiting: readonly EnteredLine[];
  readonly running: number | null;
  readonly enteredAt: number;
}>({ waiting: [], running: null, enteredAt: -Infinity });

export const countCommands = (lines: readonly EnteredLine[]): number =>
  lines.filter(({ line }) => !isComment(line)).length;

export const countWaitingCommands = (state: State): number =>
  countCommands(enteredLines.get(state).waiting);
