/** Handles the actions of all keys in the console's views. */

import type { NodeId } from '../../base/brand.ts';
import { quoteWordIfNeeded } from '../../base/text/quote.ts';
import { renderOperationTimelineText } from '../../check/timeline.ts';
import type { ClusterSafetyCheckResults, ObservedNode } from '../../ops/cluster/driver.ts';
import { THEME_NAMES } from '../../ops/commands/command.ts';
import { newestVisibleLogIndex } from '../../ops/explain/log-cells.ts';
import { EMPTY_LINE_EDITOR_STATE, replaceEditorText } from '../../ops/shell/line-editor.ts';
import type { KeyValue } from '../../store/kv/commands.ts';
import { visibleListHeight } from '../drawing/layout.ts';
import { beginEdit } from '../edit/update-edit.ts';
import type { ConsoleAction } from '../input/console-action.ts';
import { buildFaultMenu } from '../input/fault-menu.ts';
import { handleLeaseAction } from '../leases/update-leases.ts';
import { formatInvariantReport } from '../state/checks-report.ts';
import { eventAtCursor, filterVisibleEvents } from '../state/event-list.ts';
import {
  activeListFilterText,
  filterableConsoleListOfView,
  filterConsoleFaults,
  filterConsoleNodes,
} from '../state/list-filter.ts';
import type { ConsoleUpdateResult } from '../state/messages.ts';
import { CONSOLE_VIEWS, type ConsoleViewId } from '../state/screen.ts';
import { type ConsoleState, selectedConsoleNodeIds } from '../state/state.ts';
import { handleTraceAction } from '../trace/update-trace.ts';
import { handleTrafficAction } from '../traffic/update-traffic.ts';
import { openConsoleKeyTreeLevel } from '../tree/key-tree-state.ts';
import { copyTextUnderCursor } from './copy-text.ts';
import { showFlashMessage } from './flash.ts';
import {
  applyConsoleTheme,
  handleInterruptKey,
  requestConsoleQuit,
  runConsoleCommandLine,
  runOrConfirmClusterAction,
  setConsoleWritable,
} from './update-commands.ts';
import { setConsoleListFilter } from './update-filter.ts';
import { moveConsoleCursorToFirstKey, moveConsoleCursorToLastKey, moveKeyListCursor } from './update-keys.ts';
import { handleLinkEditAction, submitLinkFaultEditBeforeAction } from './update-links.ts';
import { logCursorIndex, moveConsoleLogCursor, moveCursorToTermChange, toggleLogFollowing } from './update-log.ts';
import { consoleReadOnlyReason, handleTimeTravelAction, returnToLiveView } from './update-moment.ts';
import { openConsoleCommandLine } from './update-prompt.ts';

/**
 * Number of rows by which the cursor moves to reach the first or last row of a list: more than any list of nodes or faults has.
 */
const MAX_ROWS = 10_000;

const still = (state: ConsoleState): ConsoleUpdateResult<ConsoleState> => ({ state, effects: [] });

export function handleConsoleAction(state: ConsoleState, action: ConsoleAction): ConsoleUpdateResult<ConsoleState> {
  return handleLinkEditAction(state, action) ?? submitLinkFaultEditBeforeAction(state, (settled) => runOther(settled, action));
}

function runOther(state: ConsoleState, action: ConsoleAction): ConsoleUpdateResult<ConsoleState> {
  const view = CONSOLE_VIEWS.find(({ id }) => action === `view-${id}`);
  if (view !== undefined) return still(goTo(state, view.id));
  return (
    handleTraceAction(state, action) ??
    handleTimeTravelAction(state, action) ??
    handleTrafficAction(state, action) ??
    handleLeaseAction(state, action) ??
    keysAction(state, action) ??
    changeAction(state, action) ??
    moveAction(state, action) ??
    generalAction(state, action)
  );
}

function goTo(state: ConsoleState, view: ConsoleViewId): ConsoleState {
  return state.view === view ? state : { ...state, view, previous: state.view };
}

function neighbour(state: ConsoleState, step: 1 | -1): ConsoleState {
  const at = CONSOLE_VIEWS.findIndex(({ id }) => id === state.view);
  return goTo(state, CONSOLE_VIEWS[(at + step + CONSOLE_VIEWS.length) % CONSOLE_VIEWS.length]?.id ?? 'overview');
}

function generalAction(state: ConsoleState, action: ConsoleAction): ConsoleUpdateResult<ConsoleState> {
  switch (action) {
    case 'view-next':
      return still(neighbour(state, 1));
    case 'view-before':
      return still(neighbour(state, -1));
    case 'view-last':
      return still(goTo(state, state.previous));
    case 'command':
      return openConsoleCommandLine(state, '');
    case 'findings':
      return still({ ...state, overlay: { type: 'findings', cursor: 0 } });
    case 'help':
      return still({ ...state, overlay: { type: 'help', palette: false, filter: '', filtering: false, cursor: 0 } });
    case 'back':
      return goesBackToNow(state) ? returnToLiveView(state) : still(goBack(state));
    case 'theme':
      return still(applyConsoleTheme(state, THEME_NAMES[(THEME_NAMES.indexOf(state.theme) + 1) % THEME_NAMES.length] ?? 'auto'));
    case 'palette':
      return still({ ...state, overlay: { type: 'help', palette: true, filter: '', filtering: true, cursor: 0 } });
    case 'write':
      return toggleWritable(state);
    case 'detach':
      return { state, effects: [{ type: 'quit', detach: true }] };
    case 'quit':
      return requestConsoleQuit(state);
    case 'interrupt':
      return handleInterruptKey(state);
    case 'suspend':
      return { state, effects: [{ type: 'suspend' }] };
    case 'redraw':
      return { state, effects: [{ type: 'redraw' }] };
    default:
      return still(state);
  }
}

/** Whether Esc returns from a past moment of the recording to live data, before it does anything else. */
function goesBackToNow(state: ConsoleState): boolean {
  const list = filterableConsoleListOfView(state);
  const isFiltered = list !== null && list !== 'keys' && activeListFilterText(state, list) !== '';
  return state.moment !== null && !state.replay && !isFiltered && state.marked.length === 0;
}

function toggleWritable(state: ConsoleState): ConsoleUpdateResult<ConsoleState> {
  if (state.replay || state.torture !== null) return still(showFlashMessage(state, consoleReadOnlyReason(state) ?? '', 'warn'));
  if (state.pinned !== null) return still(showFlashMessage(state, state.pinned, 'warn'));
  return { state: setConsoleWritable(state, !state.writable), effects: [{ type: 'open-gate', on: !state.writable }] };
}

/**
 * Handles Esc: it clears the filter of the view, else the marked nodes, else the message on the status line, else it returns to
 * the overview.
 */
function goBack(state: ConsoleState): ConsoleState {
  const list = filterableConsoleListOfView(state);
  if (list === 'keys' && state.keys.search !== '') return setConsoleListFilter(state, 'names', '');
  if (list !== null && activeListFilterText(state, list) !== '') return setConsoleListFilter(state, list, '');
  if (state.marked.length > 0) return { ...state, marked: [] };
  return state.flash === null ? goTo(state, 'overview') : { ...state, flash: null };
}

function changeAction(state: ConsoleState, action: ConsoleAction): ConsoleUpdateResult<ConsoleState> | null {
  const nodes = selectedConsoleNodeIds(state);
  switch (action) {
    case 'fault-menu':
      return readOnly(state) ?? still(openMenu(state));
    case 'restart':
      return nodes.length === 0
        ? nothing(state, NO_NODE)
        : runOrConfirmClusterAction(
            state,
            `restart ${nodes.join(',')}`,
            { type: 'restart', nodes },
            state.status.leader !== null && nodes.includes(state.status.leader),
          );
    case 'undo':
      return noFaults(state) ?? runOrConfirmClusterAction(state, 'undo', { type: 'undo' });
    case 'heal-all':
      return noFaults(state) ?? runOrConfirmClusterAction(state, 'heal', { type: 'heal', fault: null });
    case 'heal-one':
      return healOne(state);
    case 'why':
      return askWhy(state);
    case 'mark':
      return still(toggleMark(state));
    case 'mark-all': {
      const all = state.status.nodes.map(({ id }) => id);
      return still({ ...state, marked: state.marked.length === all.length ? [] : all });
    }
    case 'filter':
      return still(openFilter(state));
    case 'copy':
      return copyTextUnderCursor(state);
    case 'open':
      return still(openDetail(state));
    default:
      return null;
  }
}

function keysAction(state: ConsoleState, action: ConsoleAction): ConsoleUpdateResult<ConsoleState> | null {
  switch (action) {
    case 'new-key':
      return (
        readOnly(state) ??
        openConsoleCommandLine(state, `put ${state.keys.prefix === '' ? '' : quoteWordIfNeeded(state.keys.prefix)}`)
      );
    case 'edit-key':
    case 'edit-in-editor':
      return onKey(state, (kv) => beginEdit(state, kv, action === 'edit-in-editor'));
    case 'restore-version':
      return onKey(state, () => nothing(openDetail(state), 'Select the version to restore, then press the key again.'));
    case 'delete-key':
      return onKey(state, ({ key }) => openConsoleCommandLine(state, `del ${quoteWordIfNeeded(key)}`));
    case 'search-keys':
      return still(openFilter(state, 'names'));
    case 'key-usage':
      return openConsoleKeyTreeLevel(state, state.keys.prefix);
    default:
      return null;
  }
}

/** Runs the command `why` for the node or log entry under the cursor. In the events view, opens the event instead. */
function askWhy(state: ConsoleState): ConsoleUpdateResult<ConsoleState> {
  if (state.view === 'events') return still(openDetail(state));
  const about = state.view === 'log' && state.log.index !== null ? String(state.log.index) : (state.nodeCursor ?? 'leader');
  return runConsoleCommandLine(state, `why ${about}`, 'key');
}

function readOnly(state: ConsoleState): ConsoleUpdateResult<ConsoleState> | null {
  const reason = consoleReadOnlyReason(state);
  return reason === null ? null : still(showFlashMessage(state, reason, 'warn'));
}

/** Shows on the status line why a key did nothing, such as a missing row under the cursor. */
function nothing(state: ConsoleState, why: string): ConsoleUpdateResult<ConsoleState> {
  return still(showFlashMessage(state, why, 'info'));
}

const NO_FAULT = 'No active faults.';
const NO_NODE = 'No node is known yet.';
const NO_KEY = 'No key under the cursor.';

function noFaults(state: ConsoleState): ConsoleUpdateResult<ConsoleState> | null {
  // A command that still runs may be about to inject one.
  return state.status.faults.length === 0 && state.transcript.every(({ result }) => result !== null)
    ? nothing(state, NO_FAULT)
    : null;
}

function healOne(state: ConsoleState): ConsoleUpdateResult<ConsoleState> {
  const fault = filterConsoleFaults(state)[state.faultCursor];
  return fault === undefined
    ? nothing(state, NO_FAULT)
    : runOrConfirmClusterAction(state, `heal ${fault.id}`, { type: 'heal', fault: fault.id });
}

function onKey(state: ConsoleState, run: (kv: KeyValue) => ConsoleUpdateResult<ConsoleState>): ConsoleUpdateResult<ConsoleState> {
  const kv = state.keys.rows[state.keys.cursor - state.keys.first];
  return readOnly(state) ?? (kv === undefined ? nothing(state, NO_KEY) : run(kv));
}

function openMenu(state: ConsoleState): ConsoleState {
  const nodes = selectedConsoleNodeIds(state);
  if (nodes.length === 0) return showFlashMessage(state, NO_NODE, 'info');
  const [first] = buildFaultMenu(state, nodes);
  return first === undefined
    ? showFlashMessage(state, 'No faults can be injected: this cluster does not run on this machine.', 'info')
    : { ...state, overlay: { type: 'menu', nodes, selected: first.key } };
}

function toggleMark(state: ConsoleState): ConsoleState {
  const id = state.nodeCursor;
  if (id === null) return showFlashMessage(state, NO_NODE, 'info');
  const marked = state.marked.includes(id) ? state.marked.filter((other) => other !== id) : [...state.marked, id];
  return { ...state, marked };
}

function openFilter(state: ConsoleState, target = filterableConsoleListOfView(state)): ConsoleState {
  if (target === null) return state;
  const before = activeListFilterText(state, target);
  return { ...state, overlay: { type: 'filter', target, line: replaceEditorText(EMPTY_LINE_EDITOR_STATE, before), before } };
}

function openDetail(state: ConsoleState): ConsoleState {
  if (state.view === 'keys') {
    const kv = state.keys.rows[state.keys.cursor - state.keys.first];
    return kv === undefined
      ? showFlashMessage(state, NO_KEY, 'info')
      : { ...state, overlay: { type: 'value', key: kv.key, version: 0, top: 0 } };
  }
  if (state.view === 'events') {
    const event = eventAtCursor(state.events);
    return event === null
      ? showFlashMessage(state, 'No event under the cursor.', 'info')
      : { ...state, overlay: { type: 'event', seq: event.seq } };
  }
  if (state.view === 'checks')
    return state.checks === null
      ? showFlashMessage(state, 'This cluster is not checked.', 'info')
      : openReport(state, state.checks);
  return state.nodeCursor === null
    ? showFlashMessage(state, NO_NODE, 'info')
    : { ...state, overlay: { type: 'node', node: state.nodeCursor, top: 0 } };
}

function openReport(state: ConsoleState, checks: ClusterSafetyCheckResults): ConsoleState {
  const { culprit, drawn = [] } = checks.traffic;
  const status =
    culprit === null ? drawn : renderOperationTimelineText(culprit, { width: Math.max(40, state.size.columns - 8), ascii: true });
  return {
    ...state,
    overlay: { type: 'output', title: 'checks', lines: formatInvariantReport(checks, status), prose: false, top: 0 },
  };
}

function moveAction(state: ConsoleState, action: ConsoleAction): ConsoleUpdateResult<ConsoleState> | null {
  if (state.view === 'log') {
    if (action === 'term-before') return still(moveCursorToTermChange(state, -1));
    if (action === 'term-after') return still(moveCursorToTermChange(state, 1));
  }
  if (action === 'follow') return still(state.view === 'log' ? toggleLogFollowing(state) : toggleEvents(state));
  if (action === 'first' || action === 'last') return toEnd(state, action);
  const page = Math.max(1, visibleListHeight(state) - 1);
  const steps: Partial<Record<ConsoleAction, number>> = { up: -1, down: 1, 'page-up': -page, 'page-down': page };
  const step = steps[action];
  if (step !== undefined) return still(moveBy(state, step, action.startsWith('page')));
  if (action === 'left' || action === 'right') return still(moveSideways(state, action === 'right' ? 1 : -1));
  return null;
}

function toEnd(state: ConsoleState, action: 'first' | 'last'): ConsoleUpdateResult<ConsoleState> {
  if (state.view === 'keys')
    return action === 'first' ? still(moveConsoleCursorToFirstKey(state)) : moveConsoleCursorToLastKey(state);
  if (state.view === 'log')
    return still(moveConsoleLogCursor(state, action === 'first' ? 1 : newestVisibleLogIndex(state.status)));
  if (state.view === 'events') {
    const last = filterVisibleEvents(state.events).length - 1;
    return still({ ...state, events: { ...state.events, cursor: action === 'first' ? Math.max(0, last) : null } });
  }
  return still(moveBy(state, action === 'first' ? -MAX_ROWS : MAX_ROWS, false));
}

function toggleEvents(state: ConsoleState): ConsoleState {
  return { ...state, events: { ...state.events, cursor: state.events.cursor === null ? 0 : null } };
}

function moveBy(state: ConsoleState, step: number, page: boolean): ConsoleState {
  switch (state.view) {
    case 'keys':
      return moveKeyListCursor(state, (state.keys.wish ?? state.keys.cursor) + step);
    case 'events':
      return moveInEvents(state, step);
    case 'faults':
      return { ...state, faultCursor: Math.max(0, Math.min(filterConsoleFaults(state).length - 1, state.faultCursor + step)) };
    case 'log':
      return page
        ? moveConsoleLogCursor(state, logCursorIndex(state) + step)
        : { ...state, nodeCursor: shifted(filterConsoleNodes(state), state.nodeCursor, step) };
    case 'overview':
    case 'links':
      return { ...state, nodeCursor: shifted(filterConsoleNodes(state), state.nodeCursor, step) };
    default:
      return state;
  }
}

/** Moves the cursor in the event list. When it is moved beyond the newest event, the list follows new events again. */
function moveInEvents(state: ConsoleState, step: number): ConsoleState {
  const last = filterVisibleEvents(state.events).length - 1;
  const at = (state.events.cursor ?? 0) - step;
  const cursor = at < 0 || last < 0 ? null : Math.min(last, at);
  return { ...state, events: { ...state.events, cursor } };
}

function moveSideways(state: ConsoleState, step: 1 | -1): ConsoleState {
  if (state.view === 'log') return moveConsoleLogCursor(state, logCursorIndex(state) + step);
  return { ...state, linkCursor: shifted(state.status.nodes, state.linkCursor, step) };
}

function shifted(nodes: readonly ObservedNode[], from: NodeId | null, step: number): NodeId | null {
  const ids = nodes.map(({ id }) => id);
  const at = from === null ? 0 : ids.indexOf(from);
  return ids[Math.max(0, Math.min(ids.length - 1, at + step))] ?? null;
}
