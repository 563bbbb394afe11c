/** Draws an action on keys: what it will touch, how far it is, and why it stopped. */

import { escapeForTerminal } from '../../../base/safe.ts';
import { sanitizeUntrustedText, wrapTextByWord } from '../../../base/text/cell-width.ts';
import { summarizeValue } from '../../../base/text/value-text.ts';
import { formatCountWithNoun, formatWithCommas } from '../../../base/text/wording.ts';
import { countDone, revertsOf } from '../../../ops/commands/keys/change/executor.ts';
import {
  countKeys,
  type KeptKey,
  type PastWrite,
  type PlannedChange,
} from '../../../ops/commands/keys/change/plan.ts';
import type { KeySelection } from '../../../ops/commands/keys/change/selection.ts';
import {
  describeKept,
  describeLeases,
  describePassed,
  describeReverts,
  REVERT_PHRASES,
  revertEffectOf,
} from '../../../ops/commands/keys/change/wording.ts';
import { moveHint } from '../../actions/list.ts';
import { listStepHints, withSearchHints } from '../../actions/pager.ts';
import { type Area, innerArea, type Size } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { dim, type Row, type Style, span, textRow, truncateRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import type { Reading } from '../../state/pager.ts';
import type { Hint } from '../../state/pane.ts';
import type { State } from '../../state/state.ts';
import { readValueChange, renderValueChange } from '../../widgets/key-parts.ts';
import { renderPromptLine } from '../../widgets/prompt.ts';
import {
  canDropLeases,
  countOverwrites,
  type KeyAction,
  needsOverride,
  soleSourceOf,
  unseenChangesOf,
} from './action-state.ts';

type PlanItem = PlannedChange | PastWrite | KeptKey;

/** What the user may not expect comes first. */
export function listPlanItems(action: KeyAction): readonly PlanItem[] {
  const { plan, kept } = action.run;
  if (action.verb === 'undo') return [...kept, ...revertsOf(plan.changes)];
  const isUsual = ({ unseenRevision, overwrites }: PlannedChange): boolean =>
    unseenRevision === undefined && !overwrites;
  return [...plan.changes.filter((change) => !isUsual(change)), ...plan.changes.filter(isUsual)];
}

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
    ...rows('bold', ...(hasSeveral ? describeReverts(run.plan) : [])),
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

export const planRowCount = (size: Size, action: KeyAction): number =>
  roomBelow(size, remarkRows(action, innerArea(size).width));

export function renderActionPanel(
  state: State,
  action: KeyAction,
  { width }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const { verb, stage, undo, target, run, selections, top } = action;
  const remarks = remarkRows(action, width);
  const room = roomBelow(state.size, remarks);
  const items = stage === 'review' ? listPlanItems(action) : [];
  const count = run.plan.changes.length;
  const change = target === null ? undo?.entry.label : `back to revision ${target.to}`;
  const subject = change ?? (count === 0 ? '' : formatCountWithNoun(count, 'key'));
  const position =
    items.length > room
      ? [dim(`${top + 1} to ${top + room} of ${formatWithCommas(items.length)}`)]
      : [];

  const title = panelTitle(
    `${verb.toUpperCase()} ${sanitizeUntrustedText(subject, width)}`.trim(),
    width,
    glyphs,
    position,
  );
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

  const reading = readRevertedValue(state.size, action);
  if (reading !== null) {
    const name = [
      span(` ${sanitizeUntrustedText(run.plan.changes[0]?.key ?? '', width)}`),
      dim(`  ${REVERT_PHRASES.replace[0]}`),
    ];
    return [title, ...remarks, name, ...renderValueChange(reading, 'after the undo', glyphs)];
  }

  return [
    title,
    ...remarks,
    ...items
      .slice(top, top + room)
      .map((item) => truncateRow(itemRow(item, width, glyphs), width, glyphs.ellipsis)),
  ];
}

/** Null unless the preview gives one key an earlier value. Its name takes the row above. */
export function readRevertedValue(size: Size, action: KeyAction): Reading | null {
  const [only] = action.run.plan.changes;
  const stored = only?.replacedValue;
  const restored = only?.reverts?.[0]?.before?.value;
  if (action.stage !== 'review' || stored === undefined || restored === undefined) return null;

  const area = { width: innerArea(size).width, height: planRowCount(size, action) - 1 };
  return readValueChange(stored, restored, action.pager, area);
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

function itemRow(item: PlanItem, width: number, glyphs: Glyphs): Row {
  const name = span(` ${sanitizeUntrustedText(item.key, width)}`);
  if ('reason' in item) return [name, span(`  ${REVERT_PHRASES[item.reason][0]}`, 'warn')];
  if (!('steps' in item)) {
    return [
      name,
      dim(`  ${REVERT_PHRASES[revertEffectOf(item)][0]}  `),
      span(summarizeValue(item.before?.value ?? '', width)),
    ];
  }

  const { target, overwrites, unseenRevision } = item;
  const unseen = span(
    unseenRevision === undefined ? '' : `  changed at rev ${unseenRevision}`,
    'bad',
  );
  if (target === undefined) return [name, unseen];

  return [
    name,
    dim(` ${glyphs.arrow} `),
    span(sanitizeUntrustedText(target, width)),
    span(overwrites ? '  exists' : '', 'bad'),
    unseen,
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
  return [...(action.run.pending.length === 0 ? [] : [accept]), ...exportFirst, ...leases];
}

export function listActionHints(state: State, action: KeyAction): readonly Hint[] {
  const cancel: Hint = ['Esc', 'cancel'];
  const finish: readonly Hint[] = action.run.stop === null ? [] : [['Enter', 'preview the rest']];
  const choices = listChoices(action);
  const scroll: Hint = ['Up Down', 'scroll'];
  const reading = readRevertedValue(state.size, action);
  if (reading !== null) {
    const usual = [...choices, ...listStepHints(state, reading), moveHint(state, 'scroll')];
    return withSearchHints(state, action.pager, usual, cancel);
  }

  const hints: Readonly<Record<KeyAction['stage'], readonly Hint[]>> = {
    naming: [
      ['Enter', action.verb === 'export' ? 'export' : 'preview'],
      ['Ctrl-U', 'clear'],
      cancel,
    ],
    reading: [cancel],
    review: [...choices, cancel, scroll],
    running: [['Esc', 'stop']],
    stopping: [],
    report: [...finish, ['Esc', 'close']],
  };

  return hints[action.stage];
}
