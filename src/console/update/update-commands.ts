/** Runs the commands of the console, asks for confirmation before harmful ones, and shows their results. */

import { measureTextWidth, sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import type { ClusterAction, ClusterEvent } from '../../ops/cluster/driver.ts';
import type { CommandResult, ThemeName } from '../../ops/commands/command.ts';
import { extractLastFailedConsoleCommand } from '../../ops/commands/failure.ts';
import { type ActionConsequence, predictActionConsequence } from '../../ops/explain/consequence.ts';
import { clearEditorLine } from '../../ops/shell/line-editor.ts';
import { findImplicitTargetNodes } from '../input/implicit-targets.ts';
import { keyboardKeyLabelForAction } from '../input/keymap.ts';
import { addCommandToConsoleEventList } from '../state/event-list.ts';
import type { ConsoleCommandOrigin, ConsoleEffect, ConsoleUpdateMessage, ConsoleUpdateResult } from '../state/messages.ts';
import { type ConsoleShellTranscriptEntry, type ConsoleState, EMPTY_COMMAND_PROMPT } from '../state/state.ts';
import { showFlashMessage } from './flash.ts';
import { consoleReadOnlyReason } from './update-moment.ts';

const MAX_ENTRIES = 300;
const MAX_TOLD = 500;
const MAX_LINES = 1_000;
/** Milliseconds after a first Ctrl-C within which a second one quits the console. */
const QUIT_ARMED_MS = 1_500;

/** Formats the shell's prompt with the names of the cluster and its leader: `demo n1> `, or `demo (no leader)> `. */
export function formatConsoleShellPrompt({ status }: ConsoleState): string {
  return `${status.name} ${status.leader ?? '(no leader)'}> `;
}

/** Runs a command in the console. A typed command is added to the history; a command that a key runs is not. */
export function runConsoleCommandLine(
  state: ConsoleState,
  line: string,
  where: ConsoleCommandOrigin,
): ConsoleUpdateResult<ConsoleState> {
  const { state: next, id } = opened(state, line);
  const run: ConsoleEffect = { type: 'run-line', id, line, where, marked: state.marked, cursor: state.nodeCursor };
  return { state: next, effects: where === 'key' ? [run] : [{ type: 'remember', line }, run] };
}

/**
 * Runs the action of a key, and records it as the equivalent command. If the action is harmful or `asks` is true, the
 * user must confirm it first.
 */
export function runOrConfirmClusterAction(
  state: ConsoleState,
  line: string,
  action: ClusterAction,
  asks = false,
): ConsoleUpdateResult<ConsoleState> {
  const reason = consoleReadOnlyReason(state);
  if (reason !== null) return { state: showFlashMessage({ ...state, overlay: null }, reason, 'warn'), effects: [] };
  const { state: next, id } = opened(state, line);
  const consequence = predictActionConsequence(state.status, action);
  if (consequence.level > 0 || asks)
    return { state: openConsoleActionConfirmation(next, { id, line, action, consequence, where: 'key' }), effects: [] };
  return { state: showPending({ ...next, overlay: null }, line), effects: [{ type: 'act', id, line, action, where: 'key' }] };
}

const pendingText = (line: string): string => `Running: ${line}`;

/** An action may take seconds on a busy machine. Its result replaces this message. */
function showPending(state: ConsoleState, line: string): ConsoleState {
  return { ...state, flash: { text: pendingText(line), severity: 'info', until: Number.POSITIVE_INFINITY } };
}

function opened(state: ConsoleState, line: string): { readonly state: ConsoleState; readonly id: number } {
  const entry: ConsoleShellTranscriptEntry = {
    id: state.nextId,
    wall: state.wall,
    prompt: formatConsoleShellPrompt(state),
    line,
    result: null,
  };
  const transcript = [...state.transcript, entry].slice(-MAX_ENTRIES);
  return { state: { ...state, transcript, transcriptTop: 0, nextId: state.nextId + 1 }, id: entry.id };
}

interface Asked {
  readonly id: number;
  readonly line: string;
  /** The cluster action of the command; null for a command that changes a key. */
  readonly action: ClusterAction | null;
  readonly consequence: ActionConsequence;
  readonly where: ConsoleCommandOrigin;
}

export function openConsoleActionConfirmation(
  state: ConsoleState,
  { id, line, action, consequence, where }: Asked,
): ConsoleState {
  const nodes = findImplicitTargetNodes(line, action);
  // A question that arrives late must not replace an edit, or another question that the user is about to answer.
  const { overlay } = state;
  if (overlay?.type === 'edit' || (overlay?.type === 'confirm' && !('id' in overlay.yes && overlay.yes.id === id)))
    return withResult(state, id, { lines: ['cancelled'], trailer: '', exit: 1 });
  return {
    ...state,
    overlay: {
      type: 'confirm',
      question: nodes === '' ? line : `${line} (${nodes})`,
      detail: consequence.text,
      expected: consequence.level === 2 ? state.status.name : null,
      typed: '',
      since: state.now,
      yes:
        action === null
          ? { type: 'run-line', id, line, where, marked: state.marked, cursor: state.nodeCursor, isConfirmed: true }
          : { type: 'act', id, line, action, where },
    },
  };
}

/** Runs an action that the user has confirmed. If its predicted harm has changed since the question, the user is asked again. */
export function runConfirmedConsoleEffect(
  state: ConsoleState,
  detail: string,
  yes: ConsoleEffect,
): ConsoleUpdateResult<ConsoleState> {
  if (yes.type === 'act') {
    const now = predictActionConsequence(state.status, yes.action);
    const isAsAsked = now.harm === undefined ? now.text === detail : detail.includes(now.harm);
    if (now.level > 0 && !isAsAsked)
      return { state: openConsoleActionConfirmation(state, { ...yes, consequence: now }), effects: [] };
  }
  const transcript = state.transcript.map((entry) =>
    'id' in yes && entry.id === yes.id ? { ...entry, wall: state.wall } : entry,
  );
  const closed = { ...state, transcript, overlay: null };
  return { state: yes.type === 'act' ? showPending(closed, yes.line) : closed, effects: [yes] };
}

/** Cancels an action that the user was asked to confirm and did not. */
export function declineConfirmation(state: ConsoleState, yes: ConsoleEffect): ConsoleState {
  const closed = { ...state, overlay: null };
  if (yes.type !== 'act' && yes.type !== 'run-line') return closed;
  const result = { lines: ['cancelled'], trailer: '', exit: 1 };
  return showFlashMessage(withResult(closed, yes.id, result), `Cancelled: ${yes.line}`, 'info');
}

function withResult(state: ConsoleState, id: number, result: NonNullable<ConsoleShellTranscriptEntry['result']>): ConsoleState {
  return { ...state, transcript: state.transcript.map((entry) => (entry.id === id ? { ...entry, result } : entry)) };
}

/** Adds output lines of a running command to the shell's transcript, which keeps the newest ones. */
export function appendConsoleCommandOutput(state: ConsoleState, id: number, lines: readonly string[]): ConsoleState {
  const told = (entry: ConsoleShellTranscriptEntry): ConsoleShellTranscriptEntry => ({
    ...entry,
    soFar: [...(entry.soFar ?? []), ...lines].slice(-MAX_TOLD),
  });
  const next = {
    ...state,
    transcript: state.transcript.map((entry) => (entry.id === id ? told(entry) : entry)),
    // Number of rows by which the user has scrolled back. It grows with the new lines, so that they do not move the visible ones.
    transcriptTop: state.transcriptTop === 0 ? 0 : state.transcriptTop + lines.length,
  };
  const newest = lines.at(-1);
  return state.view === 'shell' || newest === undefined ? next : showFlashMessage(next, newest, 'info');
}

/**
 * Shows the result of a command. The shell shows it in its transcript. Other views show one line on the status line, or a longer
 * result in a panel.
 */
export function showConsoleCommandResult(
  state: ConsoleState,
  message: ConsoleUpdateMessage & { type: 'finished' },
): ConsoleUpdateResult<ConsoleState> {
  const { change, result } = message;
  const shown = showResult(state.flash?.text === pendingText(message.line) ? { ...state, flash: null } : state, message);
  if (change === null) return { state: shown, effects: [] };
  const failed = result.exit !== 0 && result.exit !== 3;
  // A command stands before its effects, which may be reported before it ends.
  const time = state.transcript.find(({ id }) => id === message.id)?.wall ?? state.wall;
  const text = failed ? `${change}: ${result.lines[0] ?? 'failed'}` : change;
  return recordConsoleChange(shown, text, { severity: failed ? 'error' : 'info', fault: faultSetBy(result), time });
}

function showResult(state: ConsoleState, message: ConsoleUpdateMessage & { type: 'finished' }): ConsoleState {
  const { result, where, line } = message;
  const cut = result.lines.length > MAX_LINES;
  const lines = cut ? [...result.lines.slice(0, MAX_LINES), `(${result.lines.length - MAX_LINES} more lines)`] : result.lines;
  const prose = result.prose === true;
  const shown = withResult(state, message.id, { lines, trailer: result.trailer ?? '', exit: result.exit, prose });
  const next = { ...shown, lastFailure: extractLastFailedConsoleCommand(line, result, state.wall) ?? state.lastFailure };
  if (where === 'shell') return next;
  const soFar = shown.transcript.find(({ id }) => id === message.id)?.soFar ?? [];
  const told = [...soFar, ...lines];
  if (told.length === 0) return next;
  const severity = result.exit === 0 ? 'info' : result.exit === 3 ? 'warn' : 'error';
  const trailer = result.trailer === undefined ? '' : `   ${result.trailer}`;
  const flash = `${lines.join('  ')}${trailer}`;
  const fits = measureTextWidth(sanitizeUntrustedText(flash, state.size.columns)) <= state.size.columns - 2;
  // Whether the result of a command needs a panel instead of the status line. After a successful key action one line is enough: a
  // panel would block the next key press, and the shell shows the whole result.
  const isLong = told.length > 2 || soFar.length > 0 || !(fits || (where === 'key' && result.exit === 0));
  // In virtual time a request fails while the user steps, and a panel would take the next keys.
  const isLate = state.debug !== null && result.exit !== 0 && result.exit !== 2;
  if ((isLong || (prose && result.exit === 0)) && next.overlay === null && !isLate) {
    const remark = result.trailer === undefined ? [] : ['', `(${result.trailer})`];
    return { ...next, overlay: { type: 'output', title: line, lines: [...told, ...remark], prose, top: 0 } };
  }
  return showFlashMessage(next, isLate ? `${line}: ${flash}` : flash, severity);
}

/** Adds a change that this console has made to the event list and the recording. */
export function recordConsoleChange(
  state: ConsoleState,
  text: string,
  { severity = 'info', fault = null, time = state.wall }: Partial<ClusterEvent> = {},
): ConsoleUpdateResult<ConsoleState> {
  // In virtual time the driver lists the commands, since a step back takes them away.
  if (state.debug !== null) return { state, effects: [] };
  // Events that this console adds have negative numbers; events of the cluster have positive ones.
  const event: ClusterEvent = { seq: -state.nextId, time, node: null, kind: 'command', severity, text, fault };
  return { state: withDone(state, event), effects: [{ type: 'record', event }] };
}

function withDone(state: ConsoleState, event: ClusterEvent): ConsoleState {
  const next = { ...state, nextId: state.nextId + 1 };
  if (state.live === null) return { ...next, events: addCommandToConsoleEventList(state.events, event) };
  return { ...next, live: { ...state.live, events: [...state.live.events, event] } };
}

export function applyConsoleTheme(state: ConsoleState, theme: ThemeName): ConsoleState {
  return showFlashMessage({ ...state, theme }, `Theme ${theme}. To keep it: config set theme ${theme}`, 'info');
}

/** Allows or forbids changes to the cluster from this console. */
export function setConsoleWritable(state: ConsoleState, on: boolean): ConsoleState {
  if (state.torture !== null) return showFlashMessage(state, consoleReadOnlyReason(state) ?? '', 'warn');
  const text = on
    ? `Changes are allowed. Press ${keyboardKeyLabelForAction(state.keymap, 'write')} for read-only.`
    : `Read-only. Press ${keyboardKeyLabelForAction(state.keymap, 'write')} to allow changes.`;
  return showFlashMessage({ ...state, writable: on }, text, on ? 'warn' : 'info');
}

function faultSetBy({ json }: CommandResult): number | null {
  return typeof json === 'object' && json !== null && 'fault' in json && typeof json.fault === 'number' ? json.fault : null;
}

/** Handles Ctrl-C: it clears typed text, else stops running commands, else asks for a second press to quit. */
export function handleInterruptKey(state: ConsoleState): ConsoleUpdateResult<ConsoleState> {
  const { overlay } = state;
  if (overlay?.type === 'command' || overlay?.type === 'filter') return { state: { ...state, overlay: null }, effects: [] };
  if (overlay?.type === 'confirm') return { state: declineConfirmation(state, overlay.yes), effects: [] };
  if (overlay !== null) return { state: { ...state, overlay: null }, effects: [] };
  if (state.view === 'shell' && (state.prompt.line.text !== '' || state.prompt.line.search !== null)) {
    return {
      state: {
        ...state,
        prompt: { ...EMPTY_COMMAND_PROMPT, line: clearEditorLine(state.prompt.line) },
      },
      effects: [],
    };
  }
  if (state.transcript.some((entry) => entry.result === null)) {
    return { state: showFlashMessage(state, stoppedText(state), 'warn'), effects: [{ type: 'cancel' }] };
  }
  if (state.quitArmedUntil !== null) return { state, effects: [{ type: 'quit', detach: false }] };
  const nodes = state.status.nodes.length;
  const stop =
    state.torture !== null
      ? ' and ends the run'
      : state.ownsNodes
        ? ` and stops ${nodes} nodes (${keyboardKeyLabelForAction(state.keymap, 'detach')} leaves them running)`
        : '';
  const armed = { ...state, quitArmedUntil: state.now + QUIT_ARMED_MS };
  return {
    state: { ...showFlashMessage(armed, `Ctrl-C again quits${stop}.`, 'warn'), quitArmedUntil: armed.quitArmedUntil },
    effects: [],
  };
}

/** Returns the message that names the commands which Ctrl-C has stopped: `watch stopped`. */
function stoppedText({ transcript }: ConsoleState): string {
  const running = transcript.filter(({ result }) => result === null).map(({ line }) => line.trim().split(/\s+/)[0] ?? '');
  return `${running.join(', ')} stopped`;
}

/** Handles the key `q`. It asks for confirmation only if quitting would stop nodes or an unfinished torture run. */
export function requestConsoleQuit(state: ConsoleState): ConsoleUpdateResult<ConsoleState> {
  const { torture } = state;
  if (torture === null ? !state.ownsNodes : torture.end !== null) return { state, effects: [{ type: 'quit', detach: false }] };
  const detail = torture === null ? whatStops(state) : 'all faults end, the nodes stop, and the report is printed';
  return {
    state: {
      ...state,
      overlay: {
        type: 'confirm',
        question: torture === null ? 'quit' : 'end the run',
        detail,
        expected: null,
        typed: '',
        since: state.now,
        yes: { type: 'quit', detach: false },
      },
    },
    effects: [],
  };
}

function whatStops({ status, capabilities, lesson, keymap }: ConsoleState): string {
  const count = status.nodes.length;
  if (!capabilities.has('detach'))
    return lesson === null ? 'the nodes stop' : 'the nodes stop; your place in the lesson is saved';
  return `the ${count === 1 ? 'node stops' : `${count} nodes stop`}, the data stays on disk; ${keyboardKeyLabelForAction(keymap, 'detach')} quits and keeps ${count === 1 ? 'it' : 'them'} running`;
}
