/** Draws an edit: the text that is typed, or the stored value against the new one. */

import { escapeForTerminal } from '../../../base/safe.ts';
import { sanitizeUntrustedText, wrapTextByWord } from '../../../base/text/cell-width.ts';
import { findJsonSyntaxError } from '../../../base/text/json-layout.ts';
import { hasMixedLineEnds, lineEndOf } from '../../../ops/shell/line-editor.ts';
import type { Area } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { dim, type Row, span, textRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { renderValueChange } from '../../widgets/key-parts.ts';
import { entersNewLine, isChanged, isEditable, type KeyEdit, valueOfEdit } from './edit-state.ts';
import { renderTextRows } from './text-rows.ts';

export function renderEditPanel(
  edit: KeyEdit,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const { key, purpose, base, line, stage, notice } = edit;
  const about =
    base === null
      ? 'does not exist'
      : `rev ${base.modRevision}${base.lease === undefined ? '' : `  keeps lease ${base.lease}`}`;

  const title = panelTitle(
    `${stage === 'conflict' ? 'CONFLICT' : purpose.toUpperCase()} ${sanitizeUntrustedText(key, width)}`,
    width,
    glyphs,
    [dim(about)],
  );

  const unlessFailed = stage === 'busy' ? 'dim' : 'warn';
  const style = stage === 'failed' ? 'bad' : unlessFailed;
  const words = (
    notice === '' ? [] : wrapTextByWord(escapeForTerminal(notice), width - 2, glyphs.ellipsis)
  ).map((text) => textRow(` ${text}`, style));

  const takesText = isEditable(edit) && !edit.isLeaving;
  if (stage === 'typing') {
    return [
      title,
      ...words,
      ...renderTextRows(line, { width, height: height - 1 - words.length }, glyphs, takesText),
    ];
  }
  if (stage === 'busy') return [title, ...words];

  const change = renderValueChange(base?.value ?? null, valueOfEdit(edit), 'yours', {
    width,
    height: height - words.length - 1,
  });

  return [title, ...words, ...change];
}

export function renderEditLine(edit: KeyEdit, glyphs: Glyphs): Row {
  const { line, base, layout } = edit;
  if (edit.isLeaving) return [span(' Save your changes? ', 'warn'), span(' y/n ', 'active')];
  if (!isEditable(edit)) return textRow(' This value cannot be edited here.', 'dim');

  const facts = [isChanged(edit) ? 'changed' : 'unchanged'];
  if (layout === null) {
    facts.push(...describeLineEnds(line.text, base?.value ?? ''));
  } else {
    facts.push(
      findJsonSyntaxError(line.text) === null
        ? 'will be stored on one line, as it was'
        : 'not valid JSON',
    );
  }

  return textRow(` ${facts.join(` ${glyphs.dot} `)}`, 'dim');
}

function describeLineEnds(text: string, stored: string): readonly string[] {
  const name = lineEndOf(text, stored) === '\n' ? 'LF' : 'CRLF';
  if (hasMixedLineEnds(text)) return [`LF and CRLF are mixed; new lines end with ${name}`];
  return name === 'LF' ? [] : ['lines end with CRLF'];
}

export function listEditHints(edit: KeyEdit): readonly (readonly [string, string])[] {
  const { stage, base, origin } = edit;
  if (stage === 'busy') return [];

  const resolveConflict = base === null ? 'create it again' : 'overwrite';
  const save = base === origin ? 'save' : resolveConflict;
  if (edit.isLeaving) {
    return [
      ['y', save],
      ['n', 'discard'],
      ['Esc', 'continue editing'],
    ];
  }

  return [
    [entersNewLine(edit) ? 'Ctrl-S' : 'Enter', save],
    ['Esc', isChanged(edit) && edit.purpose === 'edit' ? 'keep draft' : 'close'],
    ['Ctrl-X', 'exit'],
    ['Ctrl-O', 'editor'],
    [entersNewLine(edit) ? 'Enter' : 'Ctrl-N', 'new line'],
  ];
}
