/** What trace data and keys change in the Messages view, and the keys that control virtual time. Pure. */
import { DEBUG_SPEEDS, type DebuggerRequest, type DebuggerStatus } from '../../ops/cluster/trace/debugger.ts';
import { visibleListHeight } from '../drawing/layout.ts';
import type { ConsoleAction } from '../input/console-action.ts';
import { EMPTY_LEASE_OVERVIEW_STATE } from '../leases/load-leases.ts';
import type { ConsoleUpdateResult } from '../state/messages.ts';
import { EMPTY_METRICS_HISTORY } from '../state/metrics.ts';
import { type ConsoleState, EMPTY_CONSOLE_KEY_LIST } from '../state/state.ts';
import { EMPTY_FAULT_EXPERIMENT_HISTORY } from '../state/trials.ts';
import { showFlashMessage } from '../update/flash.ts';
import { consoleReadOnlyReason } from '../update/update-moment.ts';
import { openConsoleCommandLine } from '../update/update-prompt.ts';
import { describeDebugStatus } from './debug-chrome.ts';
import { chosenLine, cursorOf, listTraceLines } from './trace-lines.ts';
import type { TraceUpdate, TraceViewState } from './trace-state.ts';
import { describeLine } from './trace-text.ts';

type Result = ConsoleUpdateResult<ConsoleState>;

const still = (state: ConsoleState): Result => ({ state, effects: [] });
const withView = (state: ConsoleState, change: Partial<TraceViewState>): ConsoleState => ({
  ...state,
  traceView: { ...state.traceView, ...change },
});

export function applyTraceUpdate(state: ConsoleState, { trace, debug }: TraceUpdate): ConsoleState {
  const next = withView(state, { trace });
  if (debug === undefined) return next;
  const { status, events } = debug;
  const shown = {
    ...next,
    debug: status,
    narration: describeDebugStatus(status, state.keymap),
    events: { ...next.events, items: events },
  };
  if (status.rewinds === (state.debug?.rewinds ?? 0)) return shown;
  return {
    ...shown,
    events: { ...shown.events, cursor: null },
    metrics: EMPTY_METRICS_HISTORY,
    trials: EMPTY_FAULT_EXPERIMENT_HISTORY,
    rate: { perSecond: 0, samples: [] },
    log: { index: null, loaded: new Map(), loading: null, loadedFor: null },
    keys: { ...EMPTY_CONSOLE_KEY_LIST, prefix: state.keys.prefix },
    leases: EMPTY_LEASE_OVERVIEW_STATE,
    detail: null,
  };
}

/** Returns null for an action that is not about messages or virtual time. */
export function handleTraceAction(state: ConsoleState, action: ConsoleAction): Result | null {
  const controlled = state.debug === null ? null : controlTime(state, state.debug, action);
  return controlled ?? (state.view === 'messages' ? handleViewAction(state, action) : null);
}

const TIME_REQUESTS: Partial<Record<ConsoleAction, DebuggerRequest>> = {
  freeze: { type: 'run-or-pause' },
  'event-back': { type: 'go', unit: 'step', count: -1 },
  'event-on': { type: 'go', unit: 'step', count: 1 },
  'election-back': { type: 'go', unit: 'news', count: -1 },
  'election-on': { type: 'go', unit: 'news', count: 1 },
  'time-back': { type: 'go', unit: 'second', count: -1 },
  'time-on': { type: 'go', unit: 'second', count: 1 },
  'save-recording': { type: 'save', file: null },
};

function controlTime(state: ConsoleState, debug: DebuggerStatus, action: ConsoleAction): Result | null {
  const ask = (request: DebuggerRequest): Result => ({
    state: { ...withView(state, { cursor: null }), flash: null },
    effects: [{ type: 'debug', request }],
  });
  const change = (request: DebuggerRequest | null, missing: string): Result => {
    const refusal = consoleReadOnlyReason(state) ?? (request === null ? missing : null);
    return request === null || refusal !== null ? still(showFlashMessage(state, refusal ?? missing, 'info')) : ask(request);
  };
  switch (action) {
    case 'deliver':
    case 'drop':
    case 'duplicate':
    case 'hold': {
      const line = chosenLine(state);
      const request = line?.type === 'flight' ? ({ type: 'flight', verb: action, id: line.flight.id } as const) : null;
      return change(request, 'No message in flight is under the cursor.');
    }
    case 'time-out':
      return change(state.nodeCursor === null ? null : { type: 'timeout', node: state.nodeCursor }, 'No node is chosen.');
    case 'traffic':
    case 'traffic-faster':
    case 'traffic-slower':
      return still(showFlashMessage(state, 'Virtual time has no background traffic. Type a request: put x 1', 'info'));
    case 'until':
      return openConsoleCommandLine(state, 'until ');
    case 'slower':
      return ask({ type: 'speed', speed: DEBUG_SPEEDS.findLast((speed) => speed < debug.speed) ?? debug.speed });
    case 'faster':
      return ask({ type: 'speed', speed: DEBUG_SPEEDS.find((speed) => speed > debug.speed) ?? debug.speed });
    default: {
      const request = TIME_REQUESTS[action];
      return request === undefined ? null : ask(request);
    }
  }
}

function handleViewAction(state: ConsoleState, action: ConsoleAction): Result | null {
  const lines = listTraceLines(state);
  const at = cursorOf(state, lines);
  const page = Math.max(1, visibleListHeight(state) - 5);
  const moveTo = (to: number): Result => {
    const isFollowing = to >= lines.length && state.debug === null;
    const line = lines[Math.max(0, Math.min(lines.length - 1, to))];
    return still(withView(state, { cursor: isFollowing ? null : (line?.key ?? null) }));
  };
  switch (action) {
    case 'up':
    case 'down':
      return moveTo(at + (action === 'up' ? -1 : 1));
    case 'page-up':
    case 'page-down':
      return moveTo(at + (action === 'page-up' ? -page : page));
    case 'first':
      return moveTo(0);
    case 'last':
      return still(withView(state, { cursor: null }));
    case 'left':
    case 'right': {
      const { nodes } = state.status;
      const lane = nodes.findIndex(({ id }) => id === state.nodeCursor) + (action === 'left' ? -1 : 1);
      return still({ ...state, nodeCursor: nodes[lane]?.id ?? state.nodeCursor });
    }
    case 'heartbeats':
      return still(withView(state, { showsHeartbeats: !state.traceView.showsHeartbeats }));
    case 'open':
      return still(openChosenLine(state));
    default:
      return null;
  }
}

function openChosenLine(state: ConsoleState): ConsoleState {
  const line = chosenLine(state);
  if (line === null) return showFlashMessage(state, 'No message under the cursor.', 'info');
  if (line.type === 'fold') return withView(state, { showsHeartbeats: true, cursor: line.key });
  return { ...state, overlay: { type: 'output', ...describeLine(state, line), prose: true, top: 0 } };
}
