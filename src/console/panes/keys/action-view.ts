/** Draws an action on keys: what it will touch, how far it is, and why it stopped. */

import { escapeForTerminal } from '../../../base/safe.ts';
import {
  measureTextWidth,
  sanitizeUntrustedText,
  wrapTextByWord,
} from '../../../base/text/cell-width.ts';
import { isAtEnd, START } from '../../../base/text/paged-text.ts';
import { formatCountWithNoun, formatWithCommas } from '../../../base/text/wording.ts';
import { countDone } from '../../../commands/keys/change/executor.ts';
import { countKeys } from '../../../commands/keys/change/plan.ts';
import type { KeySelection } from '../../../commands/keys/change/selection.ts';
import {
  describeKept,
  describeLeases,
  describePassed,
  describeReverts,
  describeUnchanged,
  REVERT_PHRASES,
} from '../../../commands/keys/change/wording.ts';
import { moveHint } from '../../actions/list.ts';
import { listStepHints, withSearchHints } from '../../actions/pager.ts';
import { type Area, innerArea, type Size } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import {
  dim,
  fitRows,
  type Row,
  rowWidth,
  type Style,
  span,
  textRow,
  truncateRow,
} from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { NEW_PAGER, pageOf, type Reading } from '../../state/pager.ts';
import type { Hint } from '../../state/pane.ts';
import type { State } from '../../state/state.ts';
import { readValueChange, renderValueChange } from '../../widgets/key-parts.ts';
import { drawPage, fitRemarks } from '../../widgets/pager.ts';
import { renderPromptLine } from '../../widgets/prompt.ts';
import {
  canDropLeases,
  countOverwrites,
  type KeyAction,
  needsOverride,
  shownPlanOf,
  soleSourceOf,
  unseenChangesOf,
} from './action-state.ts';
import { addCheckboxes, CHECKBOX_CELLS, withMatchAtCursor } from './plan-cursor.ts';
import { layOutPlan } from './plan-text.ts';

/** The rules and spaces of a title with a remark. */
const TITLE_MARGIN_CELLS = 7;
/** The margin and the longest verb. */
const TITLE_FRAME_CELLS = 12;
const MIN_SUBJECT_CELLS = 16;

function remarkRows(action: KeyAction, width: number): readonly Row[] {
  const { stage, notes, run, undo, revertProblem } = action;
  const rows = (style: Style, ...texts: readonly (string | false)[]): readonly Row[] =>
    texts
      .flatMap((text) =>
        text === false ? [] : wrapTextByWord(escapeForTerminal(text), width - 2, '...'),
      )
      .map((line) => textRow(` ${line}`, style));
  if (stage !== 'review') return rows(run.stop === null ? 'warn' : 'bad', ...notes);

  const overwrites = countOverwrites(action);
  const unseen = unseenChangesOf(action).length;
  const transactions = run.pending.length;
  const hasSeveral = countKeys(run.plan.changes) + run.kept.length > 1;
  return [
    ...rows('warn', ...notes, ...describePassed(undo?.passed ?? [])),
    ...rows(
      'bad',
      revertProblem !== null && `${revertProblem} X exports the keys first.`,
      unseen > 0 &&
        `${formatCountWithNoun(unseen, 'key')} changed after being listed or marked. O continues anyway.`,
      overwrites > 0 && `This would overwrite ${formatCountWithNoun(overwrites, 'existing key')}.`,
    ),
    ...rows(
      'bold',
      ...(hasSeveral ? describeReverts(run.plan) : []),
      // The title counts the keys that are left out.
      ...describeUnchanged({ ...run.plan, leftOut: 0 }),
    ),
    ...rows(
      'warn',
      ...(hasSeveral || run.plan.hasLostKeys ? describeKept(run) : []),
      ...describeLeases(run.plan, run.plan.changes),
      transactions > 1 &&
        `This takes ${formatWithCommas(transactions)} transactions, so other clients may see it half done.`,
    ),
  ];
}

const roomBelow = (size: Size, remarks: readonly Row[]): number =>
  Math.max(1, Math.floor(innerArea(size).height * 0.7) - 2 - remarks.length);

/** The plan of a copy takes the whole height. Any other leaves a part of the view in sight. */
function planRowCount(size: Size, action: KeyAction): number {
  const { width, height } = innerArea(size);
  const remarks = remarkRows(action, width);
  return action.verb === 'copy'
    ? Math.max(1, height - 1 - remarks.length)
    : roomBelow(size, remarks);
}

/** A question names its cluster, since the console may have shown another one a moment ago. */
function nameAction({ status }: State, action: KeyAction, width: number): string {
  const { verb, stage, undo, target, run, typedCopy } = action;
  const source = typedCopy?.request.fromCluster;
  const cluster = source == null ? `in ${status.name}` : `from ${source} to ${status.name}`;
  const place = stage === 'review' ? sanitizeUntrustedText(cluster, width) : '';

  const count = run.plan.changes.length;
  const change = target === null ? undo?.entry.label : `back to revision ${target.to}`;
  const keys = shownPlanOf(action).changes.length === 0 ? '' : formatCountWithNoun(count, 'key');
  const subject = sanitizeUntrustedText(
    change ?? keys,
    Math.max(MIN_SUBJECT_CELLS, width - place.length - TITLE_FRAME_CELLS),
  );
  return [verb.toUpperCase(), subject, place].filter((part) => part !== '').join(' ');
}

function renderCopyPlan(
  state: State,
  action: KeyAction,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const reading = readPlanText(state.size, action);
  const page = drawPage(withMatchAtCursor(action, reading), glyphs);
  const { leftOut = 0, targetOnly = 0 } = action.run.plan;
  const counts = [
    span(leftOut === 0 ? '' : `${formatWithCommas(leftOut)} left out`, 'warn'),
    span(targetOnly === 0 ? '' : `${formatWithCommas(targetOnly)} only in the target`),
  ];

  // The counts come first, then the name, and then the place in the plan.
  const position = page.isWhole ? [] : page.remarks.toReversed();
  const room = width - TITLE_MARGIN_CELLS;
  const name = sanitizeUntrustedText(
    nameAction(state, action, width),
    Math.max(width >> 1, room - rowWidth(fitRemarks(counts, width))),
  );
  const remark = fitRemarks([...position, ...counts], room - measureTextWidth(name));

  const rows = [
    panelTitle(name, width, glyphs, remark),
    ...remarkRows(action, width),
    ...addCheckboxes(action, reading, page.rows, glyphs),
  ];
  return fitRows(rows, height);
}

export function renderActionPanel(
  state: State,
  action: KeyAction,
  area: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const { verb, stage, run, selections } = action;
  if (verb === 'copy' && stage === 'review') return renderCopyPlan(state, action, area, glyphs);

  const { width } = area;
  const remarks = remarkRows(action, width);
  const room = roomBelow(state.size, remarks);
  const name = nameAction(state, action, width);
  const title = panelTitle(name, width, glyphs);
  if (stage === 'naming') {
    const more =
      selections.length > room
        ? [textRow(` and ${formatWithCommas(selections.length - room)} more`, 'dim')]
        : [];
    return [
      title,
      ...remarks,
      ...selections.slice(0, room).map((each) => selectionRow(each, width)),
      ...more,
    ];
  }

  if (stage !== 'review') return [title, ...remarks];

  const reading = readPlanText(state.size, action);
  if (findRevertedValue(action) !== null) {
    const key = [
      span(` ${sanitizeUntrustedText(run.plan.changes[0]?.key ?? '', width)}`),
      dim(`  ${REVERT_PHRASES.replace[0]}`),
    ];
    return [title, ...remarks, key, ...renderValueChange(reading, 'after the undo', glyphs)];
  }

  const page = drawPage(reading, glyphs);
  const position = page.isWhole ? [] : fitRemarks(page.remarks, Math.floor(width * 0.6));
  return [
    panelTitle(name, width, glyphs, position),
    ...remarks,
    ...page.rows.map((row) => truncateRow(row, width, glyphs.ellipsis)),
  ];
}

/** Null unless the plan only gives one key an earlier value, which is then shown as an open key. */
function findRevertedValue({ run }: KeyAction): readonly [stored: string, restored: string] | null {
  const [only] = run.plan.changes;
  const stored = only?.replaced?.[0]?.value;
  const restored = only?.reverts?.[0]?.before?.value;
  const isAlone = run.plan.changes.length + run.kept.length === 1 && only?.keyCount === 1;
  return isAlone && stored !== undefined && restored !== undefined ? [stored, restored] : null;
}

export function readPlanText(size: Size, action: KeyAction): Reading {
  const { pager, verb } = action;
  const width = innerArea(size).width - (verb === 'copy' ? CHECKBOX_CELLS : 0);
  const area = { width, height: planRowCount(size, action) };
  const values = findRevertedValue(action);
  // The name of a single key takes the row above its value.
  return values === null
    ? {
        text: layOutPlan(shownPlanOf(action)).text,
        pager: { ...pager, top: pager.top ?? START },
        area,
      }
    : readValueChange(...values, pager, { ...area, height: area.height - 1 });
}

/**
 * The preview of an undo, and a plan that must be scrolled, are read with the keys of less, in which
 * `y` goes up a line and `n` to the next change. Any other plan is a short question.
 */
export function isPlanPage(size: Size, action: KeyAction): boolean {
  if (action.verb === 'undo') return true;
  const { wrapped, rows } = pageOf({
    ...readPlanText(size, action),
    pager: { ...NEW_PAGER, top: START },
  });
  return !isAtEnd(wrapped.text, rows.at(-1));
}

function selectionRow(
  { name, isPrefix, search = '', except = [] }: KeySelection,
  width: number,
): Row {
  const shown = span(` ${sanitizeUntrustedText(name, width)}`);
  if (!isPrefix) return [shown];
  const all =
    search === ''
      ? [dim(' all keys')]
      : [dim(' all matches of '), span(sanitizeUntrustedText(search, width))];
  return [
    ...all,
    ...(name === '' ? [] : [dim(' in'), shown]),
    dim(except.length === 0 ? '' : `, except for ${except.length}`),
  ];
}

export function renderActionLine(action: KeyAction, width: number, glyphs: Glyphs): Row {
  const { verb, stage, selections, line, run } = action;
  if (stage === 'naming') {
    const label = soleSourceOf(selections) !== null ? 'new name' : 'into the folder';
    return renderPromptLine(` ${verb === 'export' ? 'to the file' : label}: `, line, width, glyphs);
  }

  const texts = {
    reading: 'Reading the keys.',
    review: `Nothing is changed yet.${run.pending.length === 1 ? ' This is one transaction.' : ''}`,
    running:
      verb === 'export'
        ? 'Writing the file.'
        : `${formatWithCommas(countDone(run))} of ${formatWithCommas(countKeys(run.plan.changes))} done.`,
    stopping: 'Stopping after this step.',
    report: '',
  };

  return textRow(` ${texts[stage]}`, 'dim');
}

/** The keys that answer a plan. */
export function listChoices(action: KeyAction): readonly Hint[] {
  const override = countOverwrites(action) > 0 ? 'and overwrite' : 'anyway';
  const accept: Hint = needsOverride(action)
    ? ['O', `${action.verb} ${override}`]
    : ['Enter', action.verb];

  const leases: readonly Hint[] = canDropLeases(action)
    ? [
        [
          'L',
          `${action.verb === 'undo' ? 'restore' : 'copy'} ${action.dropsLeases ? 'with' : 'without'} leases`,
        ],
      ]
    : [];

  const exportFirst: readonly Hint[] = action.revertProblem === null ? [] : [['X', 'export first']];
  const leaveOut: readonly Hint[] = action.verb === 'copy' ? [['Space', 'leave out']] : [];
  return [
    ...(action.run.pending.length === 0 ? [] : [accept]),
    ...leaveOut,
    ...exportFirst,
    ...leases,
  ];
}

export function listActionHints(state: State, action: KeyAction): readonly Hint[] {
  const cancel: Hint = ['Esc', 'cancel'];
  const finish: readonly Hint[] = action.run.stop === null ? [] : [['Enter', 'preview the rest']];
  const choices = listChoices(action);
  if (action.stage === 'review' && isPlanPage(state.size, action)) {
    const steps = listStepHints(state, readPlanText(state.size, action));
    const usual = [...choices, ...steps, moveHint(state, 'scroll')];
    return withSearchHints(state, action.pager, usual, cancel);
  }

  const hints: Readonly<Record<KeyAction['stage'], readonly Hint[]>> = {
    naming: [
      ['Enter', action.verb === 'export' ? 'export' : 'preview'],
      ['Ctrl-U', 'clear'],
      cancel,
    ],
    reading: [cancel],
    review: [...choices, cancel],
    running: [['Esc', 'stop']],
    stopping: [],
    report: [...finish, ['Esc', 'close']],
  };

  return hints[action.stage];
}
