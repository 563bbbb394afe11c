/** Says what a command that has no result yet is doing, and whether Ctrl-C stops it. */

import { formatCountWithNoun, joinWithConjunction } from '../../base/text/wording.ts';
import { shownAnswer } from '../state/answer.ts';
import { countWaitingCommands, enteredLines } from '../state/entered-lines.ts';
import type { Message } from '../state/messages.ts';
import { viewOf } from '../state/pane.ts';
import { slot } from '../state/slot.ts';
import type { State, TranscriptEntry } from '../state/state.ts';
import { changeEntry } from './commands.ts';

/** The notice of a wait on the status line, which must go when that wait ends. */
const waitNotice = slot<{ readonly id: number | null; readonly flash: State['flash'] }>({
  id: null,
  flash: null,
});

export const canStop = ({ result, stage }: TranscriptEntry): boolean =>
  result === null && stage?.type !== 'injecting';

const describeWait = (faults: readonly string[]): string =>
  `waiting for the ${faults.length === 1 ? 'fault' : 'faults'} ${joinWithConjunction(faults)}`;

export function describeProgress(state: State, entry: TranscriptEntry): string {
  const activity = entry.stage?.type === 'waiting' ? describeWait(entry.stage.faults) : 'running';
  // Ctrl-C first closes whatever is open.
  const own = canStop(entry) && state.overlay === null ? `${activity}, Ctrl-C stops it` : activity;

  const count = enteredLines.get(state).running === entry.id ? countWaitingCommands(state) : 0;
  return count === 0 ? own : `${own}; ${formatCountWithNoun(count, 'more command')} will follow`;
}

/** The status line names the wait of a command that is not shown below the view or in the shell. */
export function showStage(before: State, { id, stage }: Message & { type: 'stage' }): State {
  const state = id === null ? before : changeEntry(before, id, { stage });
  if (stage?.type !== 'waiting') return dropWaitNotice(state, id);

  const entry = state.transcript.find((each) => each.id === id);
  const isShown =
    entry !== undefined &&
    (shownAnswer(state) === entry || viewOf(state).shows?.(state) === 'output');
  if (isShown) return state;

  const text =
    entry === undefined
      ? `The write is ${describeWait(stage.faults)}.`
      : `${entry.line}: ${describeProgress(state, entry)}`;
  const flash = { text, severity: 'info', until: Number.POSITIVE_INFINITY } as const;
  return waitNotice.set({ ...state, flash }, { id, flash });
}

function dropWaitNotice(state: State, id: number | null): State {
  const notice = waitNotice.get(state);
  return notice.id === id && notice.flash === state.flash ? { ...state, flash: null } : state;
}
