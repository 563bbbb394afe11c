/**
 * Draws the sentence of the current step of an election, and says what the cluster does meanwhile.
 */

import { sanitizeUntrustedText } from '../../../base/text/cell-width.ts';
import { drawOffer } from '../../actions/offers.ts';
import { paragraph } from '../../drawing/panel.ts';
import { dim, fitRows, type Row, span, textRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { findOpenOutage } from '../../state/phases.ts';
import { findPlayKey, hasNextStep, playback } from '../../state/playback.ts';
import type { Moment } from '../../state/recording-navigator.ts';
import type { State } from '../../state/state.ts';
import { drawBox, solid } from '../../widgets/box.ts';

/** From this width on, every sentence fits into one row. */
const ONE_ROW_COLUMNS = 140;

export function drawElectionDock(
  state: State,
  { steps, of }: NonNullable<Moment['election']>,
  glyphs: Glyphs,
): readonly Row[] {
  const { columns, rows } = state.size;
  const text = paragraph(steps.at(-1)?.text ?? '', columns - 2, 'bold', glyphs);
  const height = Math.min(
    Math.max(columns < ONE_ROW_COLUMNS ? 2 : 1, text.length),
    Math.floor(rows / 4),
  );

  const title = [
    solid(' PAST ', 'warn'),
    span(` ELECTION, STEP ${steps.length} OF ${of}`, 'title'),
  ];

  const box = {
    width: columns,
    height: height + 2,
    title,
    remark: describeKeys(state),
    note: describePresent(state),
  };

  return drawBox(box, fitRows(text, height), glyphs);
}

function describeKeys(state: State): Row {
  if (!hasNextStep(state.moment)) {
    return state.replay
      ? drawOffer(state, 'freeze', 'goes to the end of the recording')
      : drawOffer(state, 'back', 'returns to the present');
  }
  if (playback.get(state).isPlaying) return [dim(state.overlay === null ? 'playing' : 'waiting')];
  return findPlayKey(state) === null
    ? drawOffer(state, 'event-on', 'goes to the next step')
    : drawOffer(state, 'play-election', 'plays from here');
}

function describePresent({ live, replay, metrics, size }: State): Row {
  if (replay || live === null) return [];
  const outage = findOpenOutage(metrics.phases);
  if (outage === null) return [dim('in the present, writes work')];
  return textRow(
    `in the present, WRITES ARE STOPPED: ${sanitizeUntrustedText(outage.reason, size.columns)}`,
    'bad',
  );
}
