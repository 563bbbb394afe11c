/** Draws the four rows around every view of the console: the cluster summary, the tabs, the status line and the key hints. */

import { majority } from '../../base/majority.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { measureTextWidth, sanitizeUntrustedText, textPrefixOfWidth } from '../../base/text/cell-width.ts';
import { formatAge } from '../../base/text/duration.ts';
import { formatClockTime, formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import { formatLeader, formatUnknownCount } from '../../ops/commands/status-report.ts';
import { isServing, listVoters } from '../../ops/explain/connectivity.ts';
import { findNamedLeader } from '../../ops/explain/diagnosis/reports.ts';
import { countSpareNodes, type HealthSummary } from '../../ops/explain/diagnosis/summary.ts';
import type { FindingKind } from '../../ops/explain/finding.ts';
import { suggestLineFromCommandHistory } from '../../ops/shell/completion.ts';
import {
  alignLeftAndRight,
  createStyledRow,
  createTextSpan,
  EMPTY_TERMINAL_ROW,
  measureRowWidth,
  replaceSpanText,
  type StyledTextSpan,
  type TerminalRow,
  type TerminalTextStyle,
  truncateRowToWidth,
} from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { renderEditLine } from '../edit/edit-view.ts';
import { buildFaultMenu } from '../input/fault-menu.ts';
import { formatKeyboardKeyLabel, keyboardKeyLabelForAction } from '../input/keymap.ts';
import { statusResponseLateAfterMs } from '../state/clock.ts';
import { listConsoleFindings, listConsoleProblems, summarizeClusterHealth } from '../state/diagnosis.ts';
import { memoizeRenderingByStateFields } from '../state/memoize.ts';
import { findClusterCommitIndex } from '../state/rate.ts';
import type { RecordedClusterMoment } from '../state/recording-navigator.ts';
import type { ConsoleViewId, NoticeSeverity } from '../state/screen.ts';
import { CONSOLE_VIEWS } from '../state/screen.ts';
import type { ConsoleOverlay, ConsoleState } from '../state/state.ts';
import { renderDebugLabel } from '../trace/debug-chrome.ts';
import { formatConsoleShellPrompt } from '../update/update-commands.ts';
import { nodeLabel } from './parts.ts';
import { renderPromptLine } from './shell-view.ts';
import { renderTortureTestLine } from './torture-block.ts';

/** Draws the cluster summary at the top. On a narrow screen, the least important parts are omitted. */
export function renderConsoleHeader(state: ConsoleState, width: number, glyphs: TerminalGlyphs): TerminalRow {
  const { status } = state;
  const count = status.nodes.length;
  const up = status.nodes.filter(isServing).length;
  const name = [createTextSpan(` ${sanitizeUntrustedText(status.name, 20)}`, 'bold')];
  if (status.isReplaced) return alignLeftAndRight(name, [createTextSpan('REPLACED ', 'bad')], width, glyphs.ellipsis);
  const right = state.debug === null ? liveness(state) : renderDebugLabel(state.debug);
  const commit = [createTextSpan('commit ', 'dim'), createTextSpan(String(findClusterCommitIndex(state)))];
  const parts: readonly TerminalRow[] = [
    name,
    ...(isBroken(state) ? [[createTextSpan(`${glyphs.broken} INVARIANT VIOLATED`, 'bad')]] : []),
    ...alarmPart(state),
    [createTextSpan(`${up}/${count} up${formatUnknownCount(status)}`, up === count ? 'good' : 'warn')],
    [
      createTextSpan(status.term === 0 && status.nodes.every((node) => node.status === null) ? '' : `T${status.term} `),
      status.leader === null
        ? createTextSpan(formatLeader(status), findNamedLeader(status) === null ? 'bad' : 'leader')
        : createTextSpan(`${glyphs.leader} ${nodeLabel(state, status.leader, glyphs)} leads`, 'leader'),
    ],
    quorumPart(state),
    commit,
    // The number of commits per second describes the present, so it is hidden while a past moment is displayed.
    ...(state.moment === null
      ? [
          [
            createTextSpan(`${formatWithCommas(state.rate.perSecond)}/s`, state.rate.perSecond > 0 ? 'plain' : 'dim'),
          ] as TerminalRow,
        ]
      : []),
    ...(status.faults.length === 0 ? [] : [[createTextSpan(formatCountWithNoun(status.faults.length, 'fault'), 'warn')]]),
  ];
  let line: TerminalRow = EMPTY_TERMINAL_ROW;
  for (const part of parts) {
    const next = line.length === 0 ? part : [...line, createTextSpan('  '), ...part];
    if (measureRowWidth(next) + measureRowWidth(right) + 2 <= width) line = next;
    else if (part !== commit) break;
  }
  return alignLeftAndRight(line, right, width, glyphs.ellipsis);
}

/** Whether any invariant is violated, so that the header must show an alarm; view 9 shows which. */
function isBroken({ checks }: ConsoleState): boolean {
  if (checks === null) return false;
  return checks.traffic.verdict === 'not-linearizable' || checks.promises.some(({ state }) => state === 'broken');
}

/** Names of the errors that the other parts of the header do not show. */
const ALARMS: Partial<Record<FindingKind, string>> = {
  'no-commit': 'WRITES STALLED',
  alarm: 'ALARM',
  diverged: 'DATA DIFFER',
  'disk-full': 'DISK FULL',
  shortage: 'STORE FULL',
  certificate: 'CERTIFICATE',
  refused: 'NODE REFUSED',
};

/** The header keeps an error in sight while a prompt or a message takes the status line. */
function alarmPart(state: ConsoleState): readonly TerminalRow[] {
  const [label] = listConsoleFindings(state).flatMap(({ kind, severity }) => (severity === 'error' ? (ALARMS[kind] ?? []) : []));
  return label === undefined ? [] : [[createTextSpan(label, 'bad')]];
}

function quorumPart({ status }: ConsoleState): TerminalRow {
  if (status.nodes.length === 0) return EMPTY_TERMINAL_ROW;
  const quorum = majority(listVoters(status).length);
  const spare = countSpareNodes(status);
  if (spare === null) return [createTextSpan('quorum ', 'dim'), createTextSpan(String(quorum))];
  const style: TerminalTextStyle = spare < 0 ? 'bad' : spare === 0 && status.nodes.length > 1 ? 'warn' : 'plain';
  const words = spare < 0 ? 'not reached' : `${spare === 0 ? 'none' : String(spare)} to spare`;
  return [createTextSpan('quorum ', 'dim'), createTextSpan(`${quorum}, `), createTextSpan(words, style)];
}

/** Returns the label in the console's header that says whether the displayed data are live, outdated or from the past. */
function liveness({ status, now, moment, replay, writable }: ConsoleState): TerminalRow {
  if (moment !== null) return [createTextSpan(replay ? 'REPLAY ' : 'PAST ', 'warn')];
  const only: TerminalRow = writable ? [] : [createTextSpan('read-only  ', 'warn')];
  const newest = Math.max(...status.nodes.map(({ seenAt }) => seenAt ?? Number.NEGATIVE_INFINITY));
  if (status.nodes.some(({ unknown }) => unknown !== undefined) && !status.nodes.some(isServing))
    return [...only, createTextSpan('NO CONTACT ', 'bad')];
  if (status.nodes.every((node) => node.state !== 'up')) return [...only, createTextSpan('ALL DOWN ', 'bad')];
  if (newest === Number.NEGATIVE_INFINITY) return [...only, createTextSpan('CONNECTING ', 'warn')];
  const age = now - newest;
  const isSilent = age > statusResponseLateAfterMs(status);
  return [...only, isSilent ? createTextSpan(`NO CONTACT ${formatAge(age)} `, 'bad') : createTextSpan('LIVE ', 'good')];
}

/** Tabs are shortened in this order until they fit. */
const SHORT_TITLES = Object.entries({ Messages: 'Msgs', Overview: 'Over', Metrics: 'Metr', Checks: 'Chk', Events: 'Ev' });

const drawTabs = memoizeRenderingByStateFields(
  ['keymap', 'view'],
  (state, hasFaults: boolean, width: number, glyphs: TerminalGlyphs): TerminalRow => {
    const keyOf = (id: ConsoleViewId, key: string): string =>
      formatKeyboardKeyLabel(state.keymap.find(({ action }) => action === `view-${id}`)?.keys[0] ?? key);
    const tab = (view: ConsoleViewId, text: string): StyledTextSpan => ({
      ...createTextSpan(` ${text} `, view === state.view ? 'active' : view === 'faults' && hasFaults ? 'warn' : 'dim'),
      target: { type: 'view', view },
    });
    const full = CONSOLE_VIEWS.map(({ id, key, title }) => tab(id, `${keyOf(id, key)} ${title}`));
    if (measureRowWidth(full) <= width) return full;
    let tight = full.map((each) => replaceSpanText(each, each.text.trimEnd()));
    for (const [title, shorter] of SHORT_TITLES) {
      if (measureRowWidth(tight) <= width) break;
      tight = tight.map((each) => (each.style === 'active' ? each : replaceSpanText(each, each.text.replace(title, shorter))));
    }
    if (measureRowWidth(tight) <= width) return tight;
    const short = CONSOLE_VIEWS.map(({ id, key, title }) =>
      tab(id, id === state.view ? `${keyOf(id, key)} ${title}` : keyOf(id, key)),
    );
    return truncateRowToWidth(short, width, glyphs.ellipsis);
  },
);

export const renderViewTabs = (state: ConsoleState, width: number, glyphs: TerminalGlyphs): TerminalRow =>
  drawTabs(state, state.status.faults.length > 0, width, glyphs);

export const NOTICE_STYLES: Readonly<Record<NoticeSeverity, TerminalTextStyle>> = { info: 'plain', warn: 'warn', error: 'bad' };

export interface RenderedStatusLine {
  readonly row: TerminalRow;
  /** Column of the text cursor in the status line; null if no text is entered there. */
  readonly x: number | null;
}

/**
 * Draws the status line: an open prompt or question, else the latest message, else the diagnosis of the cluster. `wall`
 * is the present time, even if a past moment is shown.
 */
export function renderConsoleStatusLine(
  state: ConsoleState,
  width: number,
  glyphs: TerminalGlyphs,
  wall: number,
): RenderedStatusLine {
  const { overlay, flash } = state;
  const noticeLine = (row: TerminalRow): RenderedStatusLine => ({
    row: truncateRowToWidth(row, width, glyphs.ellipsis),
    x: null,
  });
  if (overlay?.type === 'command')
    return written(
      renderPromptLine(
        `:${escapeForTerminal(formatConsoleShellPrompt(state)).replace(/> $/, '')}> `,
        overlay.prompt.line,
        width,
        glyphs,
        suggestLineFromCommandHistory(overlay.prompt.line.text, state.history),
      ),
    );
  if (overlay?.type === 'filter')
    return written(
      renderPromptLine(
        overlay.target === 'keys' ? ' prefix: ' : overlay.target === 'names' ? ' search: ' : ` filter ${overlay.target}: `,
        overlay.line,
        width,
        glyphs,
      ),
    );
  if (overlay?.type === 'confirm') return question(overlay, width, glyphs);
  if (overlay?.type === 'menu') return chosenLine(state, overlay, width, glyphs);
  if (overlay?.type === 'edit') return renderEditLine(overlay, width, glyphs);
  const health = summarizeClusterHealth(state, listConsoleFindings(state));
  const shortest = health.texts.at(-1) ?? '';
  const alarm = health.severity === 'error' ? [createTextSpan(`  ${sanitizeUntrustedText(shortest, width)}`, 'bad')] : [];
  const withAlarm = (row: TerminalRow): RenderedStatusLine =>
    noticeLine(measureRowWidth([...row, ...alarm]) <= width ? [...row, ...alarm] : row);
  if (flash !== null)
    return withAlarm([
      createTextSpan(' '),
      createTextSpan(sanitizeUntrustedText(flash.text, width), NOTICE_STYLES[flash.severity]),
    ]);
  if (state.moment !== null) return noticeLine([createTextSpan(` ${momentText(state, state.moment, wall)}`, 'warn')]);
  if (state.narration !== null)
    return withAlarm([createTextSpan(' '), createTextSpan(sanitizeUntrustedText(state.narration, width), 'bold')]);
  if (state.torture !== null && state.view !== 'checks')
    return noticeLine([
      createTextSpan(' '),
      ...renderTortureTestLine(state.torture, width, glyphs, keyboardKeyLabelForAction(state.keymap, 'quit')),
    ]);
  return noticeLine(healthRow(state, health, width, glyphs));
}

/** The longest form of the cluster's health that fits, and the key that lists the problems if there is room. */
function healthRow(state: ConsoleState, health: HealthSummary, width: number, glyphs: TerminalGlyphs): TerminalRow {
  const problems = listConsoleProblems(state);
  // The header already counts faults that have no other effect.
  const count = problems.every(({ kind }) => kind === 'faults') ? 0 : problems.length;
  const key =
    count === 0
      ? []
      : [
          createTextSpan(`${keyboardKeyLabelForAction(state.keymap, 'findings')} `, 'key'),
          createTextSpan(`${formatCountWithNoun(count, 'problem')} `, 'dim'),
        ];
  const said = health.texts.find((text) => measureTextWidth(text) < width) ?? health.texts.at(-1) ?? '';
  const row = [createTextSpan(` ${sanitizeUntrustedText(said, width)}`, NOTICE_STYLES[health.severity])];
  const hasRoom = count > 0 && measureRowWidth([...row, ...key]) + 2 <= width;
  return hasRoom ? alignLeftAndRight(row, key, width, glyphs.ellipsis) : row;
}

/** Describes the displayed past moment for the status line, and names the key that returns to the present. */
function momentText({ replay }: ConsoleState, moment: RecordedClusterMoment, wall: number): string {
  const { count, of } = moment.place;
  const where = `Showing ${formatClockTime(moment.wall)}`;
  const place = `${formatWithCommas(count)} of ${formatCountWithNoun(of, 'event')}`;
  return replay ? `${where}, ${place}` : `${where}, ${formatAge(wall - moment.wall)} ago, ${place}; Esc returns to live`;
}

/** Draws the whole command of the selected item of the fault menu on the status line, because a narrow menu may truncate it. */
function chosenLine(
  state: ConsoleState,
  menu: ConsoleOverlay & { type: 'menu' },
  width: number,
  glyphs: TerminalGlyphs,
): RenderedStatusLine {
  const item = buildFaultMenu(state, menu.nodes).find(({ key }) => key === menu.selected);
  if (item === undefined) return { row: EMPTY_TERMINAL_ROW, x: null };
  const style: TerminalTextStyle = item.level > 0 ? 'warn' : 'plain';
  return {
    row: truncateRowToWidth(
      [createTextSpan(` ${item.line}: `, 'bold'), createTextSpan(item.preview, style)],
      width,
      glyphs.ellipsis,
    ),
    x: null,
  };
}

const written = ({ row, x }: { row: TerminalRow; x: number }): RenderedStatusLine => ({ row, x });

const YES_NO = ' y/N ';

/**
 * Whether a question fits on the console's status line. If not, the view shows the question, and the status line only takes the
 * answer.
 */
export function canStatusLineFitQuestion(
  { question: asked, detail, expected }: ConsoleOverlay & { type: 'confirm' },
  width: number,
): boolean {
  return expected === null && measureTextWidth(escapeForTerminal(`${asked}: ${detail}`)) + YES_NO.length + 3 <= width;
}

function question(overlay: ConsoleOverlay & { type: 'confirm' }, width: number, glyphs: TerminalGlyphs): RenderedStatusLine {
  const { question: asked, detail, expected, typed } = overlay;
  if (expected === null) {
    const told = canStatusLineFitQuestion(overlay, width)
      ? createStyledRow([` ${asked}: `, 'bold'], [detail, 'warn'])
      : createStyledRow([` ${asked}?`, 'bold']);
    const row = alignLeftAndRight(told, [createTextSpan(YES_NO, 'active')], width, glyphs.ellipsis);
    return { row, x: null };
  }
  const lead = ` Type ${sanitizeUntrustedText(expected, 20)} to confirm: `;
  const text = textPrefixOfWidth(sanitizeUntrustedText(typed, width), Math.max(1, width - lead.length - 1));
  return { row: [createTextSpan(lead, 'warn'), createTextSpan(text, 'bold')], x: lead.length + text.length };
}
