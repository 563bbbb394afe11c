/** The texts of a line of the Messages view. */

import { alignTextColumns } from '../../../base/text/columns.ts';
import { formatElectionReason } from '../../../base/text/election-reason.ts';
import {
  formatCountWithNoun,
  formatPastTime,
  formatWithCommas,
} from '../../../base/text/wording.ts';
import type { MessageRow } from '../../../cluster/trace/message-log.ts';
import {
  explainLowerAnswer,
  explainOutcome,
  listMessageFields,
  rpcNameOf,
} from '../../../explain/why-message.ts';
import type { TracedMessage } from '../../../protocol/status/trace.ts';
import { keyFor } from '../../input/keymap.ts';
import type { State } from '../../state/state.ts';
import { type TraceLine, traceView } from './lines.ts';

export function formatTraceTime(
  { debug, wall }: Pick<State, 'debug' | 'wall'>,
  time: number,
): string {
  return debug === null ? formatPastTime(Math.floor(time), wall) : `${time.toFixed(1)} ms`;
}

function messageOf(line: TraceLine): TracedMessage | null {
  if (line.type === 'flight') return line.flight.message;
  return line.type === 'row' && line.row.type === 'message' ? line.row.message : null;
}

export function describeFold(rows: readonly MessageRow[]): string {
  const beats = rows.filter(({ message }) => message.kind === 'heartbeat').length;
  const dropped = rows.filter(({ end }) => end?.type === 'dropped').length;
  const counted =
    beats === 0
      ? formatCountWithNoun(rows.length, 'routine message')
      : formatCountWithNoun(beats, 'heartbeat');
  return dropped === 0 ? counted : `${counted}, ${formatWithCommas(dropped)} dropped`;
}

/** One or two sentences about a line. */
export function explainLine(state: State, line: TraceLine): string {
  if (line.type === 'fold') {
    return `Heartbeats, and other messages that changed nothing. ${keyFor(state.keymap, 'heartbeats')} unfolds them.`;
  }
  if (line.type === 'flight') {
    const { arrivesAt, isHeld, isPostponed, message } = line.flight;
    const name = `${rpcNameOf(message)} from ${message.from} to ${message.to}`;
    if (isHeld) return `${name} is held until you deliver or drop it.`;
    if (isPostponed) return `${name} arrives as soon as you let time pass.`;
    if (arrivesAt === null) return `${name} is delayed by a fault on the link.`;
    return `${name} arrives in ${(arrivesAt - (state.debug?.timeMs ?? 0)).toFixed(1)} ms.`;
  }

  const { row } = line;
  if (row.type === 'note') return row.text;
  if (row.type === 'role') {
    return `${row.node} is ${row.role}${row.role === 'down' ? '' : ` in term ${row.term}`}: ${formatElectionReason(row, row.node)}.`;
  }

  const isWaiting = row.end === null && state.debug !== null;
  return `${rpcNameOf(row.message)}: ${isWaiting ? `It waits for ${row.message.to} to handle it.` : explainOutcome(row)}`;
}

/** Null unless the line is an answer with a lower index than an earlier one. */
export function explainLowerLine(state: State, line: TraceLine): string | null {
  if (line.type !== 'row' || line.row.type !== 'message') return null;
  return explainLowerAnswer(line.row, traceView.get(state).trace?.rows ?? []);
}

/** The page that Enter opens. */
export function describeLine(
  state: State,
  line: TraceLine,
): { readonly title: string; readonly lines: readonly string[] } {
  const message = messageOf(line);
  const why = explainLine(state, line);
  if (message === null) return { title: formatTraceTime(state, line.time), lines: [why] };

  const table = (rows: readonly (readonly string[])[]): readonly string[] =>
    alignTextColumns(rows).map((text) => `  ${text}`);
  const lower = explainLowerLine(state, line);
  const lines = [why, ...(lower === null ? [] : [lower]), '', ...table(listMessageFields(message))];
  if (line.type === 'row' && line.row.type === 'message') {
    const { sent, end } = line.row;
    const times = [sent, end].flatMap((record) =>
      record === null ? [] : `${record.type} ${formatTraceTime(state, record.time)}`,
    );
    if (end?.type === 'received') {
      const { role, term, votedFor, lastIndex, lastTerm, commitIndex } = end.receiver;
      lines.push(
        '',
        `${message.to} before: ${role}, currentTerm ${term}, votedFor ${votedFor ?? 'none'}`,
      );
      lines.push(`  last entry ${lastIndex}/T${lastTerm}, commitIndex ${commitIndex}`);
    }
    lines.push(...(end?.type === 'received' ? [] : ['']), times.join(', '));
  }

  return { title: `${rpcNameOf(message)} from ${message.from} to ${message.to}`, lines };
}
