/** The header and footer in virtual time. */

import { formatWithCommas } from '../../base/text/wording.ts';
import type { ClusterEvent } from '../../cluster/driver.ts';
import type { DebuggerStatus } from '../../cluster/trace/debugger.ts';
import { type Row, textRow } from '../drawing/rows.ts';
import { type KeyBinding, type Keymap, keyFor } from '../input/keymap.ts';
import { keyDetail } from '../state/key-detail.ts';
import { leaseData } from '../state/leases.ts';
import { forgetLogs } from '../state/logs.ts';
import { NO_METRICS } from '../state/metrics.ts';
import { NO_PREDICTIONS } from '../state/predictions.ts';
import { isRewound, type State } from '../state/state.ts';

export function applyDebugStatus(
  before: State,
  debug: DebuggerStatus,
  items: readonly ClusterEvent[],
): State {
  const state = {
    ...before,
    debug,
    narration: debug.narration,
    events: { ...before.events, items },
  };
  if (!isRewound(state, before)) return state;

  const cleared: State = {
    ...state,
    metrics: NO_METRICS,
    predictions: NO_PREDICTIONS,
    rate: { perSecond: 0, samples: [] },
  };

  return forgetLogs(leaseData.reset(keyDetail.reset(cleared)));
}

/** Nodes in virtual time are never late, and their timers do not run with the real clock. */
export function withFreshNodes(state: State): State {
  if (state.debug === null) return state;
  return {
    ...state,
    status: {
      ...state.status,
      nodes: state.status.nodes.map((node) => ({ ...node, seenAt: state.now })),
    },
  };
}

export function renderDebugLabel({ isRunning, speed, step, lastStep }: DebuggerStatus): Row {
  const position = `step ${formatWithCommas(step)}${lastStep > step ? `/${formatWithCommas(lastStep)}` : ''}`;
  return textRow(
    `${position} ${isRunning ? `RUNS ${speed}x` : 'PAUSED'} `,
    isRunning ? 'good' : 'warn',
  );
}

export function debugHints(keymap: Keymap): readonly (readonly [string, string])[] {
  const key = (action: string): string => keyFor(keymap, action);
  return [
    [`${key('event-back')} ${key('event-on')}`, 'step'],
    [key('freeze'), 'run'],
  ];
}

export function inVirtualTime(keymap: readonly KeyBinding[]): readonly KeyBinding[] {
  return keymap.map((binding) => {
    const summary = binding.inVirtualTime?.summary;
    return summary === undefined ? binding : { ...binding, summary, hint: null };
  });
}
