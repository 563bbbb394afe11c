/**
 * The page with the journey of the last typed write. A slow follower's answer may still arrive
 * while it is open.
 */

import { clamp } from '../../../base/numbers.ts';
import { sanitizeUntrustedText, wrapTextByWord } from '../../../base/text/cell-width.ts';
import { isJourney, type NoJourney } from '../../../explain/journey/journey.ts';
import { describeJourney, NO_JOURNEY_TEXTS } from '../../../explain/journey/sentences.ts';
import { doesClusterReportLogEntries } from '../../../explain/log-cells.ts';
import { bind } from '../../actions/keys.ts';
import { pageKey, scrollHints, scrolling } from '../../actions/list.ts';
import type { Area } from '../../drawing/layout.ts';
import { panelTitle, paragraph } from '../../drawing/panel.ts';
import { dim, EMPTY_ROW, plainText, type Row, textRow } from '../../drawing/rows.ts';
import { type Glyphs, UTF8_GLYPHS } from '../../drawing/theme.ts';
import { shownAnswer } from '../../state/answer.ts';
import { findJourneyKey, lastWrite } from '../../state/last-write.ts';
import type { Message } from '../../state/messages.ts';
import { type Binding, isInField, type List, type Overlay, viewArea } from '../../state/pane.ts';
import { notify, type State, withOverlay } from '../../state/state.ts';
import { drawBars } from './bars.ts';

interface JourneyPage {
  readonly type: 'journey';
  readonly top: number;
}

const JOURNEY: Binding = {
  ...bind(
    'journey',
    'J',
    'follow a write',
    'Show how the last typed write reached each node, and was committed.',
    open,
  ),
  group: 'time',
  isAvailable: (state) => findLastingReason(state) === null,
  leavesPage: true,
};

export const journeyPage: Overlay<JourneyPage> = {
  type: 'journey',
  kind: 'page',
  globalKeys: [JOURNEY],
  update,
  render,
  list,
  copy: (state) => ({
    name: 'journey',
    text: drawBody(state, viewArea(state), UTF8_GLYPHS).map(plainText).join('\n'),
  }),
  onKey: (state, own, key) => pageKey(state, list(state, own), key),
  hints: scrollHints,
};

/** Why no write of this console can have a journey. */
function findLastingReason({ replay, capabilities, status }: State): NoJourney | null {
  if (replay) return 'recording';
  if (capabilities.has('virtual-time')) return 'debugger';
  return doesClusterReportLogEntries(status) ? null : 'no-trace';
}

function open(state: State): State {
  const found = findLastingReason(state) ?? lastWrite.get(state).journey;
  if (isJourney(found) || found === 'pending') {
    return withOverlay<JourneyPage>(state, { type: 'journey', top: 0 });
  }
  return notify(state, NO_JOURNEY_TEXTS[found]);
}

function update(state: State, message: Message): State {
  if (message.type !== 'journey') return state;
  const next = lastWrite.set(state, message.write);
  return isJourney(lastWrite.get(state).journey) ? next : offerOnStatusLine(next);
}

/**
 * For an answer that is not shown below the view: a long one, one of the editor, or any in a low
 * terminal.
 */
function offerOnStatusLine(state: State): State {
  const { id } = lastWrite.get(state);
  const key = findJourneyKey(state, id);
  if (key === null || isInField(state)) return state;
  const offer = `${key} shows its journey.`;
  if (state.overlay?.type === 'output' && shownAnswer(state)?.id === id) {
    return notify(state, `The write is committed. ${offer}`);
  }
  const isOnStatusLine = state.overlay === null && shownAnswer(state)?.id !== id;
  return isOnStatusLine && state.flash?.severity === 'info'
    ? notify(state, `${state.flash.text}  ${offer}`)
    : state;
}

function list(state: State, own: JourneyPage): List {
  const area = viewArea(state);
  return scrolling(
    state,
    own,
    Math.max(0, drawBody(state, area, UTF8_GLYPHS).length - rowsBelowTitle(area)),
  );
}

const rowsBelowTitle = ({ height }: Area): number => height - 1;

function render(state: State, own: JourneyPage, area: Area, glyphs: Glyphs): readonly Row[] {
  const { label, journey } = lastWrite.get(state);
  const body = drawBody(state, area, glyphs);
  const room = Math.min(body.length, rowsBelowTitle(area));
  const top = clamp(own.top, 0, body.length - room);
  const title = `JOURNEY of ${sanitizeUntrustedText(label, Math.floor(area.width / 3))}`;
  const clock =
    isJourney(journey) && journey.legs.length > 0
      ? `time until ${journey.leader} has each answer`
      : '';
  const remark = body.length > room ? `${top + 1}..${top + room} of ${body.length}` : clock;
  return [panelTitle(title, area.width, glyphs, [dim(remark)]), ...body.slice(top, top + room)];
}

function drawBody(state: State, { width }: Area, glyphs: Glyphs): readonly Row[] {
  const { journey } = lastWrite.get(state);
  if (!isJourney(journey)) return paragraph(NO_JOURNEY_TEXTS[journey], width, 'plain', glyphs);
  const sentences = describeJourney(journey).flatMap((text, i) =>
    drawNumbered(i + 1, text, width, glyphs),
  );
  return [...drawBars(journey, width, glyphs), EMPTY_ROW, ...sentences];
}

function drawNumbered(number: number, text: string, width: number, glyphs: Glyphs): readonly Row[] {
  const mark = ` ${number}. `;
  const lines = wrapTextByWord(text, width - mark.length, glyphs.ellipsis);
  return lines.map((line, i) => textRow((i === 0 ? mark : ' '.repeat(mark.length)) + line));
}
