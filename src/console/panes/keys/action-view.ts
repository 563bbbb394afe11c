/** Draws an action on keys: what it will touch, how far it is, and why it stopped. */

import { escapeForTerminal } from '../../../base/safe.ts';
import { sanitizeUntrustedText, wrapTextByWord } from '../../../base/text/cell-width.ts';
import { formatCountWithNoun, formatWithCommas } from '../../../base/text/wording.ts';
import type { PlannedChange } from '../../../ops/commands/keys/change-plan.ts';
import { describeKeys } from '../../../ops/commands/keys/key-preview.ts';
import { type Area, innerArea } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { dim, type Row, type Style, span, textRow, truncateRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import type { Hint, StatusLine } from '../../state/pane.ts';
import type { State } from '../../state/state.ts';
import { renderPromptLine } from '../../widgets/prompt.ts';
import { countDone, countOverwrites, type KeyAction, needsOverride, soleSourceOf, unseenChangesOf } from './action-state.ts';

const PARTIAL_WARNING = 'The search has not listed all of its matches. Only the listed ones are included.';

/** Leaves room for the title and the warnings. */
export const planRowCount = ({ size }: State): number => Math.max(1, Math.floor((innerArea(size).height - 6) * 0.7));

export function renderActionPanel(state: State, action: KeyAction, { width }: Area, glyphs: Glyphs): readonly Row[] {
  const { verb, stage, undo, plan, batches, selections, problem, top } = action;
  const room = planRowCount(state);
  const paragraph = (text: string, style: Style): readonly Row[] =>
    text === ''
      ? []
      : wrapTextByWord(escapeForTerminal(text), width - 2, glyphs.ellipsis).map((line) => textRow(` ${line}`, style));
  const subject = undo?.entry.label ?? (plan.length === 0 ? '' : formatCountWithNoun(plan.length, 'key'));
  const position =
    stage === 'review' && plan.length > room ? [dim(`${top + 1} to ${top + room} of ${formatWithCommas(plan.length)}`)] : [];
  const title = panelTitle(`${verb.toUpperCase()} ${sanitizeUntrustedText(subject, width)}`.trim(), width, glyphs, position);
  const partial = paragraph(action.isPartial ? PARTIAL_WARNING : '', 'warn');
  if (stage === 'naming') {
    const names = selections
      .slice(0, room)
      .map(
        ({ name, isPrefix }): Row => [
          span(` ${sanitizeUntrustedText(name, width)}`),
          dim(isPrefix ? '  and all keys in it' : ''),
        ],
      );
    const more = selections.length > room ? [textRow(` and ${formatWithCommas(selections.length - room)} more`, 'dim')] : [];
    return [title, ...paragraph(problem, 'bad'), ...partial, ...names, ...more];
  }
  if (stage !== 'review') return [title, ...paragraph(problem, 'bad')];
  const overwrites = countOverwrites(action);
  const unseen = unseenChangesOf(action);
  const changed = `${formatCountWithNoun(unseen.length, 'key')} changed after being listed or marked. O continues anyway.`;
  const listed = unseen.length === 0 ? plan : [...unseen, ...plan.filter(({ unseenRevision }) => unseenRevision === undefined)];
  const skipped = undo?.skipped ?? [];
  const skips = `Because of newer changes, this skips ${describeKeys(skipped.length, skipped)}.`;
  const split = `This does not fit into one transaction: it takes ${formatWithCommas(batches.length)}. Other clients may see it half done.`;
  return [
    title,
    ...partial,
    ...paragraph(unseen.length === 0 ? '' : changed, 'bad'),
    ...paragraph(skipped.length === 0 ? '' : skips, 'warn'),
    ...paragraph(overwrites === 0 ? '' : `This would overwrite ${formatCountWithNoun(overwrites, 'existing key')}.`, 'bad'),
    ...paragraph(batches.length > 1 ? split : '', 'warn'),
    ...listed
      .slice(top, top + room)
      .map((change) => truncateRow(changeRow(action, change, width, glyphs), width, glyphs.ellipsis)),
  ];
}

function changeRow(
  { undo }: KeyAction,
  { key, target, overwrites, unseenRevision }: PlannedChange,
  width: number,
  glyphs: Glyphs,
): Row {
  const name = span(` ${sanitizeUntrustedText(key, width)}`);
  const restored = undo?.restored.get(key);
  if (restored !== undefined) return [name, dim(restored === 0 ? '  is deleted' : `  gets its value of rev ${restored}`)];
  const unseen = span(unseenRevision === undefined ? '' : `  changed at rev ${unseenRevision}`, 'bad');
  if (target === undefined) return [name, unseen];
  return [
    name,
    dim(` ${glyphs.arrow} `),
    span(sanitizeUntrustedText(target, width)),
    span(overwrites ? '  exists' : '', 'bad'),
    unseen,
  ];
}

export function renderActionLine(action: KeyAction, width: number, glyphs: Glyphs): StatusLine {
  const { verb, stage, selections, line, plan, batches } = action;
  if (stage === 'naming') {
    const label = soleSourceOf(selections) !== null ? 'new name' : 'into the folder';
    return renderPromptLine(` ${verb === 'export' ? 'to the file' : label}: `, line, width, glyphs);
  }
  const texts = {
    reading: 'Reading the keys.',
    review: `Nothing is changed yet.${batches.length === 1 ? ' This is one transaction.' : ''}`,
    running:
      verb === 'export'
        ? 'Writing the file.'
        : `${formatWithCommas(countDone(action))} of ${formatWithCommas(plan.length)} done.`,
    stopping: 'Stopping after this step.',
    failed: '',
  };
  return { row: textRow(` ${texts[stage]}`, 'dim'), x: null };
}

export function listActionHints(action: KeyAction): readonly Hint[] {
  const cancel: Hint = ['Esc', 'cancel'];
  const override = countOverwrites(action) > 0 ? 'and overwrite' : 'anyway';
  const accept: Hint = needsOverride(action) ? ['O', `${action.verb} ${override}`] : ['Enter', action.verb];
  const hints: Readonly<Record<KeyAction['stage'], readonly Hint[]>> = {
    naming: [['Enter', action.verb === 'export' ? 'export' : 'preview'], ['Ctrl-U', 'clear'], cancel],
    reading: [cancel],
    review: [accept, cancel, ['Up Down', 'scroll']],
    running: [['Esc', 'stop']],
    stopping: [],
    failed: [['Esc', 'close']],
  };
  return hints[action.stage];
}
