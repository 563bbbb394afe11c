/** One event with its causes, and the votes of an election. */

import { escapeForTerminal } from '../../../base/safe.ts';
import { sanitizeUntrustedText, wrapTextByWord } from '../../../base/text/cell-width.ts';
import { formatPastTime } from '../../../base/text/wording.ts';
import type { ClusterEvent } from '../../../cluster/driver.ts';
import { explainClusterEventCause } from '../../../explain/why-event.ts';
import { copy } from '../../actions/keys.ts';
import type { Area } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { type Row, textRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { keyName } from '../../input/key-input.ts';
import type { EventRow } from '../../state/event-runs.ts';
import { visibleEvents } from '../../state/events.ts';
import { UNTESTED } from '../../state/outcome.ts';
import type { Overlay } from '../../state/pane.ts';
import { outcomeOfFault } from '../../state/prediction-reports.ts';
import { closed, type State, withOverlay } from '../../state/state.ts';
import { renderEvent } from '../../widgets/event-row.ts';

const findEvent = (state: State, seq: number): EventRow | undefined =>
  visibleEvents(state).find((each) => each.seq === seq);

export const eventPage: Overlay<{ readonly type: 'event'; readonly seq: number }> = {
  type: 'event',
  kind: 'menu',
  opens: { event: (state, { seq }) => withOverlay(state, { type: 'event', seq }) },
  render: (state, { seq }, area, glyphs) => eventRows(state, seq, area, glyphs),
  onKey: (state, { seq }, key) =>
    keyName(key) === 'y'
      ? copy(state, { name: 'event', text: findEvent(state, seq)?.text })
      : closed(state),
  hints: () => [['any key', 'close']],
};

function eventRows(
  state: State,
  seq: number,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const event = findEvent(state, seq);
  if (event === undefined) {
    return [panelTitle('EVENT', width, glyphs), textRow(' This event is no longer stored.', 'dim')];
  }

  const about = [
    event.node ?? 'cluster',
    event.kind,
    event.severity,
    formatPastTime(event.time, state.wall),
  ]
    .map((part) => escapeForTerminal(part))
    .join('   ');

  const wrapped = (text: string): readonly string[] =>
    wrapTextByWord(sanitizeUntrustedText(text, width * 6), width - 2, glyphs.ellipsis);
  const context = {
    status: state.status,
    events: state.events.items,
    wall: state.wall,
    failure: null,
  };

  const causes = [
    ...describePrediction(state, event.fault),
    ...explainClusterEventCause(context, event),
  ].flatMap(wrapped);

  const rows = [
    panelTitle('EVENT', width, glyphs),
    textRow(` ${about}`, 'dim'),
    ...wrapped(event.text)
      .slice(0, 8)
      .map((line) => textRow(` ${line}`)),
    ...(causes.length === 0
      ? []
      : [
          panelTitle('WHY', width, glyphs),
          ...causes.slice(0, 12).map((line) => textRow(` ${line}`)),
        ]),
  ];
  if (event.steps === undefined) return rows;

  // Where the steps do not fit, the votes matter most.
  const room = Math.max(Math.floor(height / 2), height - rows.length - 1);
  const isVote = ({ raft }: ClusterEvent): boolean =>
    (raft?.type === 'vote-received' || raft?.type === 'election') && !raft.preVote;
  const visible = new Set(
    event.steps.toSorted((a, b) => Number(isVote(b)) - Number(isVote(a))).slice(0, room),
  );

  const remark =
    visible.size < event.steps.length
      ? `${visible.size} of ${event.steps.length} steps; the filter /term lists all`
      : '';

  return [
    ...rows.slice(0, Math.max(0, height - visible.size - 1)),
    panelTitle(event.steps.some(isVote) ? 'VOTES' : 'STEPS', width, glyphs, textRow(remark, 'dim')),
    ...event.steps
      .filter((step) => visible.has(step))
      .flatMap((step) =>
        renderEvent(step, { shown: [...visible], width, wraps: false, today: event.time }, glyphs),
      ),
  ];
}
function describePrediction(state: State, fault: number | null): readonly string[] {
  const outcome = outcomeOfFault(state, fault);
  if (outcome === null) return [];
  const { predicted, observed, wrong, verdict } = outcome;
  const mismatch = wrong.length === 0 ? '' : `Not as predicted: ${wrong.join(', ')}.`;
  const ends: Partial<Record<typeof verdict, string>> = {
    kept: 'As predicted.',
    untested: UNTESTED,
  };
  const end = ends[verdict] ?? mismatch;
  return [`Predicted: ${predicted}.`, observed === '' ? '' : `Observed: ${observed}.`, end].filter(
    (line) => line !== '',
  );
}
