/** Draws the calls that a lesson has sent to single nodes, and their replies, as JSON-RPC text. */

import { padEndToWidth } from '../../base/text/cell-width.ts';
import type { TappedFrame } from '../../store/net/frame-tap.ts';
import { type DrawingSpan, type DrawingStyle, drawingSpan, type LessonDrawing } from './figure.ts';
import { type BilingualText, bilingual, type LessonLanguage } from './text.ts';

const LABEL_CELLS = 9;
/** With its label, a row fits a screen of 80 columns. */
const TEXT_CELLS = 68;

const LABELS = {
  sent: bilingual('sent', '发出'),
  received: bilingual('received', '收到'),
} as const;
const NOTHING = bilingual('(nothing)', '（没有答复）');

/** Each call has a connection of its own, so a reply follows directly after its request. */
export function drawFrames(frames: readonly TappedFrame[], caption: BilingualText): LessonDrawing {
  const rowsIn = (language: LessonLanguage): LessonDrawing['rows'] =>
    frames.flatMap(({ direction, text }, i) => {
      const isSent = direction === 'sent';
      const rows = labelRows(LABELS[direction][language], text, isSent ? 'path' : 'found');
      const isUnanswered = isSent && frames[i + 1]?.direction !== 'received';
      return isUnanswered
        ? [...rows, ...labelRows(LABELS.received[language], NOTHING[language], 'here')]
        : rows;
    });

  return { rows: rowsIn('en'), zh: rowsIn('zh'), caption };
}

function labelRows(label: string, text: string, style: DrawingStyle): readonly DrawingSpan[][] {
  return wrapJson(text).map((line, row) => [
    drawingSpan(padEndToWidth(row === 0 ? label : '', LABEL_CELLS), 'head'),
    drawingSpan(line, style),
  ]);
}

/** Breaks lines after commas and spaces. It adds no character, and drops none. */
function wrapJson(text: string): readonly string[] {
  const line = new RegExp(`.{1,${TEXT_CELLS}}(?:(?<=[, ])|$)|.{${TEXT_CELLS}}`, 'gs');
  return text.match(line) ?? [];
}
