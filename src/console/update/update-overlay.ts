/** Handles key presses while a menu, question, prompt or page covers the console's view. */

import { assertUnreachable } from '../../base/assert.ts';
import { formatRemedy, promptLineOf } from '../../ops/commands/remedy.ts';
import { applyLineEditorInput, type LineEditorInputEvent } from '../../ops/shell/line-editor.ts';
import { computeViewArea } from '../drawing/area.ts';
import { UTF8_GLYPHS } from '../drawing/theme.ts';
import { beginEdit, beginRestore, handleEditKey } from '../edit/update-edit.ts';
import { buildFaultMenu, type FaultMenuItem, faultMenuCursor } from '../input/fault-menu.ts';
import { listConsoleHelpEntries } from '../input/help-entries.ts';
import { keyPressName, QUESTION_DEAD_MS } from '../input/key-input.ts';
import { findConsoleActionForKeyPress } from '../input/keymap.ts';
import { consoleRemedyTarget, listConsoleProblems } from '../state/diagnosis.ts';
import { findConsoleStoredKeyDetail } from '../state/key-detail.ts';
import type { ConsoleUpdateResult } from '../state/messages.ts';
import type { ConsoleOverlay, ConsoleState } from '../state/state.ts';
import { handleKeyTreeKeyPress } from '../tree/key-tree-state.ts';
import { maxValueScrollOffset } from '../views/key-detail-view.ts';
import { renderNodeDetailView } from '../views/node-detail.ts';
import { maxOutputPanelScrollOffset } from '../views/output-panel.ts';
import { copyTextUnderCursor } from './copy-text.ts';
import { showFlashMessage } from './flash.ts';
import { handleConsoleAction } from './update-actions.ts';
import {
  declineConfirmation,
  runConfirmedConsoleEffect,
  runConsoleCommandLine,
  runOrConfirmClusterAction,
} from './update-commands.ts';
import { setConsoleListFilter } from './update-filter.ts';

import { handleLessonKey } from './update-lesson.ts';
import { handleConsoleCommandLineKey, openConsoleCommandLine } from './update-prompt.ts';

type Of<Type extends ConsoleOverlay['type']> = ConsoleOverlay & { readonly type: Type };

export function handleConsoleOverlayKey(
  state: ConsoleState,
  overlay: ConsoleOverlay,
  key: LineEditorInputEvent,
): ConsoleUpdateResult<ConsoleState> {
  switch (overlay.type) {
    case 'command':
      return handleConsoleCommandLineKey(state, overlay.prompt, key);
    case 'filter':
      return filterKey(state, overlay, key);
    case 'menu':
      return menuKey(state, overlay, keyPressName(key));
    case 'edit':
      return handleEditKey(state, overlay, key);
    case 'findings':
      return leads(state, key) ?? findingsKey(state, overlay, keyPressName(key));
    case 'confirm':
      return confirmKey(state, overlay, key);
    case 'help':
      return helpKey(state, overlay, key);
    case 'output':
      return (
        leads(state, key) ??
        still(
          scrolled(state, overlay, keyPressName(key), maxOutputPanelScrollOffset(overlay, computeViewArea(state), UTF8_GLYPHS)),
        )
      );
    case 'value':
      return editOpenKey(state, overlay, key) ?? leads(state, key) ?? still(versionKey(state, overlay, keyPressName(key)));
    case 'node':
      return leads(state, key) ?? still(scrolled(state, overlay, keyPressName(key), lastRowOfNode(state, overlay)));
    case 'tree':
      return handleKeyTreeKeyPress(state, overlay, keyPressName(key));
    case 'event':
      return keyPressName(key) === 'y' ? copyTextUnderCursor(state) : still({ ...state, overlay: null });
    default:
      return assertUnreachable(overlay);
  }
}

const still = (state: ConsoleState): ConsoleUpdateResult<ConsoleState> => ({ state, effects: [] });
const closed = (state: ConsoleState): ConsoleState => ({ ...state, overlay: null });

/**
 * Handles the keys that leave an open page for another view, the command line or the help, or that copy its text; returns null
 * for other keys.
 */
function leads(state: ConsoleState, key: LineEditorInputEvent): ConsoleUpdateResult<ConsoleState> | null {
  const name = keyPressName(key);
  const action = name === null ? null : findConsoleActionForKeyPress(state.keymap, name, state.view, state.capabilities);
  if (action === 'copy') return copyTextUnderCursor(state);
  const away = action !== null && (action.startsWith('view-') || action === 'command' || action === 'help');
  return away ? handleConsoleAction(closed(state), action) : null;
}

/** Handles a key press while the filter of a list is typed. The list is filtered at once; Esc restores the previous filter. */
function filterKey(state: ConsoleState, overlay: Of<'filter'>, key: LineEditorInputEvent): ConsoleUpdateResult<ConsoleState> {
  const name = keyPressName(key);
  if (name === 'escape') return still(closed(setConsoleListFilter(state, overlay.target, overlay.before)));
  const { state: line, effect } = applyLineEditorInput(overlay.line, key, []);
  if (effect === 'submit') return still(closed(state));
  if (effect !== null) return still(state);
  return still({ ...setConsoleListFilter(state, overlay.target, line.text), overlay: { ...overlay, line } });
}

function menuKey(state: ConsoleState, overlay: Of<'menu'>, name: string | null): ConsoleUpdateResult<ConsoleState> {
  const items = buildFaultMenu(state, overlay.nodes);
  if (name === 'escape' || name === 'q') return still(closed(state));
  if (items.length === 0) return still(showFlashMessage(closed(state), 'The members have changed. Nothing was done.', 'warn'));
  // The item of the fault menu that the pressed key selects. The items' letters take precedence: `k` kills a node in this menu
  // and does not move the cursor.
  const chosen = items.find((item) => item.key === (name === 'enter' ? overlay.selected : name));
  if (chosen !== undefined) {
    if (chosen.action === null) return openConsoleCommandLine(closed(state), chosen.line);
    return runOrConfirmClusterAction(closed(state), chosen.line, chosen.action);
  }
  const at = faultMenuCursor(items, overlay.selected);
  const firsts = items.filter(({ group }, i) => group !== items[i - 1]?.group);
  const group = firsts.findIndex((first) => first.group === items[at]?.group);
  const moves: Readonly<Record<string, FaultMenuItem | undefined>> = {
    down: items[at + 1],
    j: items[at + 1],
    tab: items[at + 1],
    up: items[at - 1],
    'shift-tab': items[at - 1],
    right: firsts[group + 1],
    left: firsts[group - 1],
  };
  // If the menu stayed open, the user's next key would inject a fault.
  if (name?.length === 1 && !(name in moves))
    return still(showFlashMessage(closed(state), `The menu does not offer ${name} now. Nothing was done.`, 'warn'));
  return still({ ...state, overlay: { ...overlay, selected: moves[name ?? '']?.key ?? overlay.selected } });
}

function findingsKey(state: ConsoleState, overlay: Of<'findings'>, name: string | null): ConsoleUpdateResult<ConsoleState> {
  if (name === 'escape' || name === 'q' || name === '!') return still(closed(state));
  const problems = listConsoleProblems(state);
  const cursor = moved(Math.min(overlay.cursor, problems.length - 1), name, 1, problems.length - 1);
  if (name !== 'enter') return still({ ...state, overlay: { ...overlay, cursor } });
  const target = consoleRemedyTarget(state);
  const steps = problems[cursor]?.remedy.filter(({ when }) => when === undefined) ?? [];
  const [line] = steps.flatMap((step) => promptLineOf(step, target) ?? []);
  if (line !== undefined) return openConsoleCommandLine(closed(state), line);
  const text = steps.length === 0 ? 'There is nothing to do.' : `Do this outside the console: ${formatRemedy(steps, target)}`;
  return still(showFlashMessage(state, text, 'info'));
}

function confirmKey(state: ConsoleState, overlay: Of<'confirm'>, key: LineEditorInputEvent): ConsoleUpdateResult<ConsoleState> {
  const name = keyPressName(key);
  if (state.now - overlay.since < QUESTION_DEAD_MS) return still(state);
  if (overlay.expected === null) {
    if (name === 'y' || name === 'Y') return runConfirmedConsoleEffect(state, overlay.detail, overlay.yes);
    const no = name === 'n' || name === 'N' || name === 'enter' || name === 'escape' || name === 'q';
    return still(no ? declineConfirmation(state, overlay.yes) : state);
  }
  if (name === 'escape') return still(declineConfirmation(state, overlay.yes));
  if (name === 'enter') {
    return overlay.typed === overlay.expected
      ? runConfirmedConsoleEffect(state, overlay.detail, overlay.yes)
      : still(declineConfirmation(state, overlay.yes));
  }
  const typed =
    name === 'backspace' ? overlay.typed.slice(0, -1) : key.type === 'text' ? overlay.typed + key.text : overlay.typed;
  return still({ ...state, overlay: { ...overlay, typed } });
}

function helpKey(state: ConsoleState, overlay: Of<'help'>, key: LineEditorInputEvent): ConsoleUpdateResult<ConsoleState> {
  const name = keyPressName(key);
  const entries = listConsoleHelpEntries(state, overlay.filter, overlay.palette);
  if (name === 'enter') {
    const chosen = entries[overlay.cursor];
    if (chosen === undefined) return still(closed(state));
    if (chosen.type === 'command')
      return chosen.runs === true
        ? runConsoleCommandLine(closed(state), chosen.line, 'key')
        : openConsoleCommandLine(closed(state), chosen.line);
    // Closes the help before it passes the chosen key to the lesson, so that the learner sees the question that the key answers.
    if (chosen.type === 'lesson') return handleLessonKey(closed(state), chosen.key) ?? still(closed(state));
    return handleConsoleAction(closed(state), chosen.action);
  }
  if (name === 'escape' || (!overlay.filtering && (name === 'q' || name === '?'))) {
    return still(
      overlay.filter === '' || overlay.palette
        ? closed(state)
        : { ...state, overlay: { ...overlay, filter: '', filtering: false, cursor: 0 } },
    );
  }
  if (!overlay.filtering && name === '/') return still({ ...state, overlay: { ...overlay, filtering: true } });
  if (overlay.filtering && (key.type === 'text' || name === 'backspace')) {
    const filter = key.type === 'text' ? overlay.filter + key.text : overlay.filter.slice(0, -1);
    return still({ ...state, overlay: { ...overlay, filter, cursor: 0 } });
  }
  const page = Math.max(1, state.size.rows - 8);
  const cursor = moved(overlay.cursor, name, page, entries.length - 1);
  return still({ ...state, overlay: { ...overlay, cursor } });
}

function moved(at: number, name: string | null, page: number, last: number): number {
  const steps: Readonly<Record<string, number>> = {
    j: 1,
    down: 1,
    k: -1,
    up: -1,
    'page-down': page,
    'ctrl-d': page,
    'page-up': -page,
    'ctrl-u': -page,
    space: page,
  };
  if (name === 'g' || name === 'home') return 0;
  if (name === 'G' || name === 'end') return Math.max(0, last);
  return Math.max(0, Math.min(last, at + (steps[name ?? ''] ?? 0)));
}

function lastRowOfNode(state: ConsoleState, { node }: Of<'node'>): number {
  const { width, height } = computeViewArea(state);
  return renderNodeDetailView(state, node, width, UTF8_GLYPHS).length - height;
}

/** Handles the keys that edit the open key or restore the selected version; null for other keys. */
function editOpenKey(
  state: ConsoleState,
  overlay: Of<'value'>,
  key: LineEditorInputEvent,
): ConsoleUpdateResult<ConsoleState> | null {
  const action = findConsoleActionForKeyPress(state.keymap, keyPressName(key) ?? '', 'keys', state.capabilities);
  if (action !== 'restore-version' && action !== 'edit-key' && action !== 'edit-in-editor') return null;
  const versions = findConsoleStoredKeyDetail(state, overlay.key)?.history?.versions ?? [];
  const [newest, chosen] = [versions[0], versions[overlay.version]];
  const current = newest?.type === 'put' ? newest.kv : null;
  const refuse = (text: string): ConsoleUpdateResult<ConsoleState> => still(showFlashMessage(state, text, 'info'));
  if (chosen === undefined) return refuse('The versions of this key are not loaded.');
  if (action !== 'restore-version')
    return current === null ? refuse('This key is deleted.') : beginEdit(state, current, action === 'edit-in-editor');
  if (chosen.type === 'delete') return refuse('This is a deletion. Select a version with a value.');
  return chosen === newest
    ? refuse('This is the current version. Select an older one.')
    : beginRestore(state, current, chosen.kv);
}

/** Handles keys in the displayed details of a key-value pair: arrow keys select a version, page keys scroll its value. */
function versionKey(state: ConsoleState, overlay: Of<'value'>, name: string | null): ConsoleState {
  const last = (state.detail?.key === overlay.key ? (state.detail.history?.versions.length ?? 1) : 1) - 1;
  const isPage = name !== null && ['page-down', 'page-up', 'ctrl-d', 'ctrl-u', 'space'].includes(name);
  if (isPage || name === 'escape' || name === 'q' || name === 'enter')
    return scrolled(state, overlay, name, maxValueScrollOffset(state, overlay, computeViewArea(state), UTF8_GLYPHS));
  const version = moved(Math.min(overlay.version, Math.max(0, last)), name, 1, Math.max(0, last));
  return version === overlay.version ? state : { ...state, overlay: { ...overlay, version, top: 0 } };
}

/** Handles keys on a page of text: movement keys scroll it; Esc, `q` and Enter close it. */
function scrolled(
  state: ConsoleState,
  overlay: Of<'output'> | Of<'node'> | Of<'value'>,
  name: string | null,
  last: number,
): ConsoleState {
  if (name === 'escape' || name === 'q' || name === 'enter') return closed(state);
  const top = moved(overlay.top, name, Math.max(1, state.size.rows - 8), Math.max(0, last));
  return { ...state, overlay: { ...overlay, top } };
}
