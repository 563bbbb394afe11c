/** Draws cluster events as rows with time, node, kind and text. */

import { padEndToWidth, sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { shortenName } from '../../base/text/short-names.ts';
import { formatClockTime } from '../../base/text/wording.ts';
import type { ClusterEvent } from '../../ops/cluster/driver.ts';
import { clickable, dim, type Row, type Style, span } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import type { EventRow } from '../state/event-runs.ts';

export const NO_EVENTS = ' No events yet.';

export function renderEventRow(
  event: EventRow,
  shown: readonly ClusterEvent[],
  width: number,
  glyphs: Glyphs,
  withKind = true,
): Row {
  const wide = width >= (withKind ? 60 : 90);
  const names = [...new Set(shown.flatMap((each) => each.node ?? []))];
  const name = shortenName(event.node ?? '', names, 8, glyphs.ellipsis);
  const node = padEndToWidth(sanitizeUntrustedText(name, 8), wide ? 4 : 3);
  const row = [
    dim(` ${formatClockTime(event.time, wide)} `),
    span(`${node} `, event.node === null ? 'dim' : 'bold'),
    ...(wide && withKind ? [dim(padEndToWidth(event.kind, 9))] : []),
    ...(event.kind === 'command' ? [span('> ', 'key')] : []),
    span(sanitizeUntrustedText(event.text, width), severityStyle(event)),
    ...(wide && event.steps !== undefined ? [dim(`  ${glyphs.next} ${event.steps.length} steps`)] : []),
  ];
  return clickable(row, { type: 'event', seq: event.seq });
}

function severityStyle({ severity, kind, raft }: ClusterEvent): Style {
  if (severity === 'error') return 'bad';
  if (severity === 'warn') return 'warn';
  if (kind === 'command') return 'bold';
  return kind === 'role' && (raft?.type !== 'role' || raft.role === 'leader') ? 'good' : 'plain';
}
