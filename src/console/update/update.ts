/**
 * The console's reducer: computes the next state and the requested effects from a state and a message. Pure: messages
 * carry the time.
 */

import { assertUnreachable } from '../../base/assert.ts';
import { classifyTerminalSize } from '../drawing/layout.ts';
import { applyEditorOutcome, applySaveOutcome } from '../edit/update-edit.ts';
import { handleClick } from '../input/click.ts';
import { keyPressName } from '../input/key-input.ts';
import { findConsoleActionForKeyPress, keyboardKeyLabelForAction } from '../input/keymap.ts';
import { explainUnboundKeyPress } from '../input/unbound-key.ts';
import { applyRecentKeys, requestRecentKeys } from '../keys/recent-keys.ts';
import { applyLeaseOverviewToConsoleState, requestConsoleLeaseOverview } from '../leases/lease-state.ts';
import { addEventsToConsoleEventList } from '../state/event-list.ts';
import { applyStoredKeyDetailToConsole, requestConsoleStoredKeyDetail } from '../state/key-detail.ts';
import { moveCursorsToVisibleRows } from '../state/list-filter.ts';
import type { ConsoleEffect, ConsoleUpdateMessage, ConsoleUpdateResult } from '../state/messages.ts';
import { addMetricsSample } from '../state/metrics.ts';
import { updateConsoleCommitRate } from '../state/rate.ts';
import { DISPLAYED_RTT_REFRESH_INTERVAL_MS, RTT_JITTER_TOLERANCE_MS, suppressRoundTripJitter } from '../state/round-trips.ts';
import type { ConsoleState } from '../state/state.ts';
import { updateFaultExperiments } from '../state/trials.ts';
import { applyTraceUpdate } from '../trace/update-trace.ts';
import { applyLoadedConsoleKeyTreeLevel } from '../tree/key-tree-state.ts';
import { clearExpiredFlashMessage, showFlashMessage } from './flash.ts';
import { handleConsoleAction } from './update-actions.ts';
import {
  appendConsoleCommandOutput,
  applyConsoleTheme,
  handleInterruptKey,
  openConsoleActionConfirmation,
  setConsoleWritable,
  showConsoleCommandResult,
} from './update-commands.ts';
import { applyKeyPageToConsoleState, requestNeededKeyListPage } from './update-keys.ts';
import { applyLessonPageToConsoleState, handleLessonKey } from './update-lesson.ts';
import { submitDueLinkFaultEdit } from './update-links.ts';
import { requestVisibleLogEntries } from './update-log.ts';
import { bufferUpdateWhileShowingPast, showRecordedMoment } from './update-moment.ts';
import { handleConsoleOverlayKey } from './update-overlay.ts';
import { applyCommandCompletion, handleShellKey, showConsoleCommandPreview } from './update-prompt.ts';
import { handleTinyScreenKey } from './update-tiny.ts';
import { reportFaultExperimentOutcomes } from './update-trials.ts';
import { handleConsoleMouseWheel } from './update-wheel.ts';

export function updateConsoleState(state: ConsoleState, message: ConsoleUpdateMessage): ConsoleUpdateResult<ConsoleState> {
  const step = apply(state, message);
  // The recent keys follow the cluster and the view, not each key press.
  const isNews =
    ['data', 'clock', 'moment', 'recent-keys'].includes(message.type) ||
    step.state.view !== state.view ||
    step.state.moment !== state.moment;
  const recent = isNews ? requestRecentKeys(step.state) : still(step.state);
  return withLoads({ state: recent.state, effects: [...step.effects, ...recent.effects] });
}

function afterClockTick(state: ConsoleState, message: Extract<ConsoleUpdateMessage, { type: 'clock' }>): ConsoleState {
  const current = atTime(state, message);
  return state.live === null ? updateConsoleCommitRate(current) : current;
}

function apply(state: ConsoleState, message: ConsoleUpdateMessage): ConsoleUpdateResult<ConsoleState> {
  switch (message.type) {
    case 'data':
      return reportFaultExperimentOutcomes(still(takeData(state, message)));
    case 'clock':
      return reportFaultExperimentOutcomes(still(clearExpiredFlashMessage(afterClockTick(state, message))));
    case 'key':
      return takeKey(clearExpiredFlashMessage({ ...state, now: message.now, wall: message.wall }), message);
    case 'trace':
      return still(applyTraceUpdate(state, message));
    case 'click':
      return handleClick(atTime(state, message), message.x, message.y);
    case 'resize':
      return still({ ...state, size: message.size });
    case 'link-edit-due':
      return submitDueLinkFaultEdit(state, message.id);
    case 'flash':
      return still(showFlashMessage(state, message.text, message.severity));
    case 'narration':
      return still({ ...state, narration: message.text });
    case 'lesson':
      return still(applyLessonPageToConsoleState(state, message.shown));
    case 'torture':
      return still({ ...state, torture: message.told });
    case 'ask':
      return still(openConsoleActionConfirmation(state, message));
    case 'told':
      return still(appendConsoleCommandOutput(state, message.id, message.lines));
    case 'finished':
      return showConsoleCommandResult(state, message);
    case 'editor-closed':
      return applyEditorOutcome(atTime(state, message), message.outcome);
    case 'value-saved':
      return applySaveOutcome(atTime(state, message), message);
    case 'moment':
      return still(showRecordedMoment(state, message));
    case 'theme':
      return still(applyConsoleTheme(state, message.theme));
    case 'writable':
      return still(setConsoleWritable(state, message.on));
    case 'history':
      return still({ ...state, history: message.lines });
    case 'completed':
      return applyCommandCompletion(state, message.line, message.completion);
    case 'previewed':
      return still(showConsoleCommandPreview(state, message.line, message.text, message.severity));
    default:
      return still(applyLoadedData(state, message));
  }
}

/** Stores data that the console has requested, such as a page of keys or log entries, in its state. */
function applyLoadedData(
  state: ConsoleState,
  message: Extract<
    ConsoleUpdateMessage,
    { readonly type: 'recent-keys' | 'traffic' | 'key-detail' | 'keys-page' | 'leases' | 'log-page' | 'tree-level' }
  >,
): ConsoleState {
  switch (message.type) {
    case 'key-detail':
      return applyStoredKeyDetailToConsole(state, message);
    case 'recent-keys':
      return applyRecentKeys(state, message.id, message.page);
    case 'traffic':
      return { ...state, traffic: message.report };
    case 'keys-page':
      return applyKeyPageToConsoleState(state, message.request, message.page);
    case 'tree-level':
      return applyLoadedConsoleKeyTreeLevel(state, message.id, message.report, message.problem);
    case 'leases':
      return applyLeaseOverviewToConsoleState(state, message);
    case 'log-page':
      if (state.log.loading !== message.window) return state;
      return { ...state, log: { ...state.log, loaded: message.loaded, loading: null, loadedFor: message.window } };
    default:
      return assertUnreachable(message);
  }
}

const atTime = (state: ConsoleState, { now, wall }: { readonly now: number; readonly wall: number }): ConsoleState => ({
  ...state,
  now,
  wall,
});

const still = (state: ConsoleState): ConsoleUpdateResult<ConsoleState> => ({ state, effects: [] });

/** Requests the data that the console's screen needs and that are not loaded yet, each only once. */
function withLoads({ state, effects }: ConsoleUpdateResult<ConsoleState>): ConsoleUpdateResult<ConsoleState> {
  const keys = requestNeededKeyListPage(state);
  const detail = requestConsoleStoredKeyDetail(keys.state);
  const leases = requestConsoleLeaseOverview(detail.state);
  const log = requestVisibleLogEntries(leases.state);
  const more: readonly ConsoleEffect[] = [...keys.effects, ...detail.effects, ...leases.effects, ...log.effects];
  return more.length === 0 ? { state, effects } : { state: log.state, effects: [...effects, ...more] };
}

function takeData(state: ConsoleState, message: ConsoleUpdateMessage & { type: 'data' }): ConsoleState {
  if (state.live !== null) return clearExpiredFlashMessage(bufferUpdateWhileShowingPast(state, message));
  const { status } = message;
  const known = (id: string | null): boolean => status.nodes.some((node) => node.id === id);
  const settles = message.now - state.settledAt >= DISPLAYED_RTT_REFRESH_INTERVAL_MS;
  const next = {
    ...state,
    status,
    checks: message.checks ?? state.checks,
    metrics: addMetricsSample(state.metrics, status, message.wall),
    trials: updateFaultExperiments(state.trials, status, message.wall),
    ownsNodes: message.ownsNodes,
    now: message.now,
    wall: message.wall,
    nodeCursor: known(state.nodeCursor) ? state.nodeCursor : (status.nodes[0]?.id ?? null),
    linkCursor: known(state.linkCursor) ? state.linkCursor : (status.nodes[1]?.id ?? null),
    roundTrips: suppressRoundTripJitter(state.roundTrips, status, settles ? undefined : RTT_JITTER_TOLERANCE_MS),
    settledAt: settles ? message.now : state.settledAt,
    marked: state.marked.every(known) ? state.marked : state.marked.filter(known),
    faultCursor: Math.max(0, Math.min(state.faultCursor, status.faults.length - 1)),
    events: addEventsToConsoleEventList(state.events, message.events, message.dropped),
  };
  return clearExpiredFlashMessage(updateConsoleCommitRate(moveCursorsToVisibleRows(next)));
}

function takeKey(state: ConsoleState, message: ConsoleUpdateMessage & { type: 'key' }): ConsoleUpdateResult<ConsoleState> {
  // Removes an error message from the status line at the first key press after it; until then it stays.
  const seen = state.flash?.severity === 'error' ? { ...state, flash: null } : state;
  const name = keyPressName(message.key);
  if (classifyTerminalSize(seen.size) === 'tiny') return handleTinyScreenKey(seen, message.key);
  if (name === 'ctrl-c') return handleInterruptKey(seen);
  if (name === 'ctrl-z') return { state: seen, effects: [{ type: 'suspend' }] };
  if (name === 'wheel-up' || name === 'wheel-down') return handleConsoleMouseWheel(seen, name === 'wheel-up' ? 'up' : 'down');
  if (seen.overlay !== null) return handleConsoleOverlayKey(seen, seen.overlay, message.key);
  const lesson = handleLessonKey(seen, name);
  if (lesson !== null) return lesson;
  if (seen.view === 'shell') return handleShellKey(seen, message.key);
  const action = name === null ? null : findConsoleActionForKeyPress(seen.keymap, name, seen.view, seen.capabilities);
  if (action !== null) return handleConsoleAction(seen, action);
  if (name === 'focus-in' || name === 'focus-out') return still(seen);
  return still(
    showFlashMessage(seen, explainUnboundKeyPress(message.key, keyboardKeyLabelForAction(seen.keymap, 'help')), 'info'),
  );
}
