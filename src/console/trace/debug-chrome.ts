/** What the rows around every view show in virtual time. */
import { measureTextWidth } from '../../base/text/cell-width.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import type { DebuggerStatus } from '../../ops/cluster/trace/debugger.ts';
import { createTextRow, type TerminalRow } from '../drawing/rows.ts';
import type { ConsoleAction } from '../input/console-action.ts';
import { type Keymap, keyboardKeyLabelForAction } from '../input/keymap.ts';
import type { ConsoleState } from '../state/state.ts';

/** Nodes in virtual time are never late, and their timers do not run with the real clock. */
export function withFreshNodes(state: ConsoleState): ConsoleState {
  if (state.debug === null) return state;
  const narration = longNarrationOf(state) === null ? state.narration : null;
  return {
    ...state,
    narration,
    status: { ...state.status, nodes: state.status.nodes.map((node) => ({ ...node, seenAt: state.now })) },
  };
}

/** A scenario's text that is too long for the status line. The Messages view shows it whole. */
export function longNarrationOf({ debug, size, view }: ConsoleState): string | null {
  const text = view === 'messages' && debug?.violation === null ? debug.narration : null;
  return text !== null && measureTextWidth(text) >= size.columns ? text : null;
}

export function renderDebugLabel({ isRunning, speed, step, lastStep }: DebuggerStatus): TerminalRow {
  const place = `step ${formatWithCommas(step)}${lastStep > step ? `/${formatWithCommas(lastStep)}` : ''}`;
  return createTextRow(`${place} ${isRunning ? `RUNS ${speed}x` : 'PAUSED'} `, isRunning ? 'good' : 'warn');
}

/** The text for the status line; null leaves it to the cluster's health. */
export function describeDebugStatus(
  { violation, narration, step, lastStep, isRunning }: DebuggerStatus,
  keymap: Keymap,
): string | null {
  if (violation !== null) return `INVARIANT VIOLATED: ${violation}`;
  if (narration !== null || step > 0 || isRunning) return narration;
  const key = (action: ConsoleAction): string => keyboardKeyLabelForAction(keymap, action);
  if (lastStep > 0)
    return `${formatCountWithNoun(lastStep, 'step')} ahead: ${key('freeze')} plays, ${key('election-on')} steps. An action of yours takes another way.`;
  return `Time stands still: ${key('freeze')} runs, ${key('event-on')} steps, ${key('election-on')} skips heartbeats. Try ${key('command')}kill leader`;
}

export function debugHints(keymap: Keymap): readonly (readonly [string, string])[] {
  const key = (action: ConsoleAction): string => keyboardKeyLabelForAction(keymap, action);
  return [
    [`${key('event-back')} ${key('event-on')}`, 'step'],
    [key('freeze'), 'run'],
  ];
}
