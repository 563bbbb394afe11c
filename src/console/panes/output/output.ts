/** Longer output of a command, in a panel over the lower part of the view. */

import { clamp } from '../../../base/numbers.ts';
import {
  sanitizeUntrustedText,
  wrapTextByGrapheme,
  wrapTextByWord,
  wrapWithHangingIndent,
} from '../../../base/text/cell-width.ts';
import { pageKey, scrollHints, scrolling } from '../../actions/list.ts';
import type { Area } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { dim, type Row, textRow } from '../../drawing/rows.ts';
import { type Glyphs, UTF8_GLYPHS } from '../../drawing/theme.ts';
import { type List, type Overlay, type Requests, viewArea } from '../../state/pane.ts';
import { type State, withOverlay } from '../../state/state.ts';

type Output = Requests['output'] & { readonly type: 'output'; readonly top: number };

function list(state: State, own: Output): List {
  const { width, height } = viewArea(state);
  const all = brokenLines(own, width, UTF8_GLYPHS);
  return scrolling(state, own, all.length - roomFor(all, height));
}

export const outputPage: Overlay<Output> = {
  type: 'output',
  kind: 'page',
  opens: {
    output: (state, output) => withOverlay<Output>(state, { ...output, type: 'output', top: 0 }),
  },
  render: (_, own, area, glyphs) => renderOutputPanel(own, area, glyphs),
  list,
  copy: (_, { lines }) => ({ name: 'answer', text: lines.join('\n') }),
  onKey: (state, own, key) => pageKey(state, list(state, own), key),
  hints: scrollHints,
};

/** Output of at most this many lines is wrapped. In longer output each line takes one row. */
const WHOLE_LINES = 3;

function renderOutputPanel(
  overlay: Output,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const all = brokenLines(overlay, width, glyphs);
  const room = roomFor(all, height);
  const top = clamp(overlay.top, 0, all.length - room);
  const part: Row = all.length > room ? [dim(`${top + 1}..${top + room} of ${all.length}`)] : [];
  const lines = all
    .slice(top, top + room)
    .map((line) => textRow(` ${sanitizeUntrustedText(line, width)}`));
  return [
    panelTitle(sanitizeUntrustedText(overlay.title, Math.floor(width / 2)), width, glyphs, part),
    ...lines,
  ];
}

function roomFor(lines: readonly string[], height: number): number {
  return clamp(lines.length, 1, height - 2);
}

function brokenLines({ lines, prose }: Output, width: number, glyphs: Glyphs): readonly string[] {
  if (prose) {
    return lines.flatMap((line) =>
      wrapWithHangingIndent(sanitizeUntrustedText(line, width * 8), width - 2, glyphs.ellipsis),
    );
  }
  if (lines.length > WHOLE_LINES) return lines;

  return lines.flatMap((line) => {
    const text = sanitizeUntrustedText(line, width * 200);
    const byWord = wrapTextByWord(text, width - 2, glyphs.ellipsis);
    // A value must appear as it is, so it is wrapped between words only if that loses nothing.
    if (byWord.length > 0 && byWord.join(' ') === text) return byWord;
    return text === '' ? [''] : wrapTextByGrapheme(text, width - 2, 200);
  });
}
