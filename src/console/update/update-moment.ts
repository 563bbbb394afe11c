/** Shows a past moment in every view of the console, while live data are collected in the background. */

import { formatClockTime } from '../../base/text/wording.ts';
import { newestVisibleLogIndex } from '../../ops/explain/log-cells.ts';
import type { ConsoleAction } from '../input/console-action.ts';
import { keyboardKeyLabelForAction } from '../input/keymap.ts';
import { addEventsToConsoleEventList, removeDuplicateFaultEvents } from '../state/event-list.ts';
import type { ConsoleUpdateMessage, ConsoleUpdateResult } from '../state/messages.ts';
import { addMetricsSample } from '../state/metrics.ts';
import type { RecordingNavigationStep } from '../state/recording-navigator.ts';
import { suppressRoundTripJitter } from '../state/round-trips.ts';
import type { ConsoleState } from '../state/state.ts';
import { updateFaultExperiments } from '../state/trials.ts';
import { showFlashMessage } from './flash.ts';

const MOVES: Partial<Record<ConsoleAction, RecordingNavigationStep>> = {
  'event-back': 'event-back',
  'event-on': 'event-on',
  'election-back': 'election-back',
  'election-on': 'election-on',
  'time-back': 'time-back',
  'time-on': 'time-on',
};

/** Handles the keys that move the console to another moment of the recording; returns null for other keys. */
export function handleTimeTravelAction(state: ConsoleState, action: ConsoleAction): ConsoleUpdateResult<ConsoleState> | null {
  if (action === 'freeze') {
    if (state.moment !== null && !state.replay) return returnToLiveView(state);
    return { state, effects: [{ type: 'travel', move: state.replay ? 'end' : 'here' }] };
  }
  if (action === 'save-recording') return { state, effects: [{ type: 'save-recording', file: null }] };
  const move = MOVES[action];
  return move === undefined ? null : { state, effects: [{ type: 'travel', move }] };
}

export function showRecordedMoment(
  state: ConsoleState,
  { moment, move, begins = null }: ConsoleUpdateMessage & { type: 'moment' },
): ConsoleState {
  if (moment === null) {
    const back = move.endsWith('back');
    const since = back && begins !== null ? `: the recording starts at ${formatClockTime(begins, false)}` : '';
    const what = move.startsWith('election') ? 'election' : 'event';
    return showFlashMessage(state, `No ${back ? 'earlier' : 'later'} ${what} is recorded${since}.`, 'info');
  }
  const { status, events, checks } = moment;
  const known = (id: string | null): boolean => status.nodes.some((node) => node.id === id);
  const live = state.live ?? { status: state.status, events: state.events.items, checks: state.checks };
  const index = state.log.index !== null && state.log.index <= newestVisibleLogIndex(status) ? state.log.index : null;
  return {
    ...state,
    live,
    moment,
    status,
    checks,
    roundTrips: suppressRoundTripJitter(new Map(), status),
    events: { ...state.events, items: events, cursor: null },
    nodeCursor: known(state.nodeCursor) ? state.nodeCursor : (status.nodes[0]?.id ?? null),
    linkCursor: known(state.linkCursor) ? state.linkCursor : (status.nodes[1]?.id ?? null),
    log: { index, loaded: new Map(), loading: null, loadedFor: null },
    faultCursor: Math.max(0, Math.min(state.faultCursor, status.faults.length - 1)),
    flash: null,
  };
}

export function returnToLiveView(state: ConsoleState): ConsoleUpdateResult<ConsoleState> {
  const { live } = state;
  if (live === null) return { state, effects: [] };
  const next: ConsoleState = {
    ...state,
    moment: null,
    live: null,
    status: live.status,
    checks: live.checks,
    roundTrips: suppressRoundTripJitter(new Map(), live.status),
    events: { ...state.events, items: removeDuplicateFaultEvents(live.events), cursor: null },
    log: { index: null, loaded: new Map(), loading: null, loadedFor: null },
  };
  return { state: next, effects: [{ type: 'present' }] };
}

/** Keeps new live data in the background while the console displays a past moment. */
export function bufferUpdateWhileShowingPast(
  state: ConsoleState,
  message: ConsoleUpdateMessage & { type: 'data' },
): ConsoleState {
  if (state.live === null) return state;
  const { items } = addEventsToConsoleEventList(
    { items: state.live.events, filter: '', cursor: null, dropped: 0 },
    message.events,
    message.dropped,
  );
  return {
    ...state,
    metrics: addMetricsSample(state.metrics, message.status, message.wall),
    trials: updateFaultExperiments(state.trials, message.status, message.wall),
    now: message.now,
    wall: message.wall,
    ownsNodes: message.ownsNodes,
    live: { status: message.status, events: items, checks: message.checks ?? state.live.checks },
    events: { ...state.events, dropped: state.events.dropped + message.dropped },
  };
}

/** Returns why this console cannot change the cluster; null if it can. */
export function consoleReadOnlyReason(
  state: Pick<ConsoleState, 'moment' | 'replay' | 'writable' | 'pinned' | 'torture' | 'keymap'>,
): string | null {
  if (state.torture !== null) return 'Read-only: a torture run is in progress.';
  if (state.replay) return 'Read-only: this is a recording.';
  if (state.moment !== null) return 'Read-only: this is a past moment. Press Esc to return to live.';
  if (state.pinned !== null) return state.pinned;
  return state.writable ? null : `Read-only. Press ${keyboardKeyLabelForAction(state.keymap, 'write')} to allow changes.`;
}
