/**
 * Builds the filtered lines of the Messages view, and folds heartbeats. In virtual time, messages
 * in flight come last.
 */

import { type InFlightMessage, isAuxiliary } from '../../../cluster/trace/debugger.ts';
import {
  EMPTY_MESSAGE_TRACE,
  type MessageRow,
  type MessageTrace,
  type TraceRow,
} from '../../../cluster/trace/message-log.ts';
import { changesLog, outcomeOf, rpcNameOf } from '../../../explain/why-message.ts';
import { filterOf, matchesWords } from '../../state/filter.ts';
import { memoize } from '../../state/memoize.ts';
import { listRowsAt } from '../../state/past-messages.ts';
import { slot } from '../../state/slot.ts';
import type { State } from '../../state/state.ts';

interface TraceViewState {
  /** Null if the cluster has no trace. */
  readonly trace: MessageTrace | null;
  /** The key of the selected line; null follows the newest. */
  readonly cursor: string | null;
  readonly showsHeartbeats: boolean;
  /** In virtual time the cursor keys choose a node, until the user moves them to the messages. */
  readonly hasFocus: boolean;
}

export const traceView = slot<TraceViewState>({
  trace: EMPTY_MESSAGE_TRACE,
  cursor: null,
  showsHeartbeats: false,
  hasFocus: false,
});

export const hasMessageFocus = (state: State): boolean =>
  state.debug === null || traceView.get(state).hasFocus;

export type TraceLine = { readonly key: string; readonly time: number } & (
  | { readonly type: 'row'; readonly row: TraceRow }
  | { readonly type: 'fold'; readonly rows: readonly MessageRow[] }
  | { readonly type: 'flight'; readonly flight: InFlightMessage }
);

const buildLines = memoize(
  ['moment', 'debug'],
  (
    { moment, debug },
    all: readonly TraceRow[],
    filter: string,
    showsHeartbeats: boolean,
  ): readonly TraceLine[] => {
    const flights = debug?.flights ?? [];
    const flying = new Set<number | undefined>(flights.map(({ id }) => id));
    const lines: TraceLine[] = [];
    let fold: MessageRow[] | null = null;
    for (const row of moment === null ? all : listRowsAt(all, moment)) {
      if (row.type === 'message' && flying.has(row.message.id)) continue;
      if (filter !== '' && !matchesWords(searchText(row), filter)) continue;
      const line = { key: `row ${row.id}`, time: row.time };
      if (row.type !== 'message' || !isFolded(row, debug !== null) || showsHeartbeats) {
        lines.push({ ...line, type: 'row', row });
        fold = null;
      } else if (fold === null) {
        fold = [row];
        lines.push({ ...line, type: 'fold', rows: fold });
      } else {
        fold.push(row);
        lines[lines.length - 1] = {
          key: `row ${fold[0]?.id}`,
          time: row.time,
          type: 'fold',
          rows: fold,
        };
      }
    }

    for (const flight of [
      ...flights.filter(({ isHeld }) => !isHeld),
      ...flights.filter(({ isHeld }) => isHeld),
    ]) {
      const { from, to, kind } = flight.message;
      if (
        (showsHeartbeats || !isAuxiliary(flight.message)) &&
        matchesWords(`${from}>${to} ${kind} ${flight.isHeld ? 'held' : 'in flight'}`, filter)
      ) {
        lines.push({ type: 'flight', key: `flight ${flight.id}`, time: flight.sentAt, flight });
      }
    }

    return lines;
  },
);

/**
 * In virtual time a lost vote or append is worth a line. On real nodes a partition would flood the
 * view with them.
 */
function isFolded({ message, isRoutine, end }: MessageRow, isVirtual: boolean): boolean {
  return (
    isAuxiliary(message) ||
    (isRoutine && !(isVirtual && end?.type === 'dropped' && /vote|^append$/.test(message.kind)))
  );
}

function isDecisive(row: TraceRow): boolean {
  if (row.type !== 'message') {
    return row.type === 'role' && (row.role === 'leader' || row.role === 'down');
  }
  return (
    row.end?.type === 'received' && (row.message.kind === 'vote' || changesLog(row.end.verdict))
  );
}

const isAppend = (row: TraceRow): boolean =>
  row.type === 'message' && row.message.kind === 'append';

const acknowledgesEntries = (row: TraceRow): boolean =>
  row.type === 'message' &&
  !row.isRoutine &&
  row.end?.type === 'received' &&
  row.end.verdict === 'matched';

/**
 * The faults of a lesson cause a stream of retries. It would bury the messages that changed a log
 * or decided an election.
 */
const listDecisiveRows = memoize(
  [],
  (_, rows: readonly TraceRow[], since: number): readonly TraceRow[] => {
    const recent = rows.filter(({ time }) => time >= since);
    const decisive = recent.filter(isDecisive);
    // No reply is decisive if the leader's own disk completes the majority. The requests would then
    // look unanswered.
    return decisive.every(isAppend)
      ? recent.filter((row) => isDecisive(row) || acknowledgesEntries(row))
      : decisive;
  },
);

const NO_ROWS: readonly TraceRow[] = [];

export function listTraceLines(state: State): readonly TraceLine[] {
  const { trace, showsHeartbeats } = traceView.get(state);
  const all = trace?.rows ?? NO_ROWS;
  const since = showsHeartbeats ? undefined : state.lesson?.shown.log?.since;
  return buildLines(
    state,
    since === undefined ? all : listDecisiveRows(state, all, since),
    filterOf(state, 'messages'),
    showsHeartbeats,
  );
}

function searchText(row: TraceRow): string {
  if (row.type === 'note') return row.text;
  if (row.type === 'role') return `${row.node} role ${row.role} election`;
  const { from, to, kind } = row.message;
  const election = /vote|timeout-now/.test(kind) ? ' election' : '';
  const stage = row.end?.type === 'received' ? ' delivered' : '';
  return `${from}>${to} ${kind} ${rpcNameOf(row.message)}${row.isRoutine ? ' heartbeat' : ''} ${outcomeOf(row).word}${stage}${election}`;
}

/**
 * The position of the selected line. It defaults to the oldest message in flight, or to the last
 * line.
 */
export function cursorOf(state: State, lines: readonly TraceLine[]): number {
  const { cursor } = traceView.get(state);
  const selected = cursor === null ? -1 : lines.findIndex(({ key }) => key === cursor);
  if (selected >= 0) return selected;
  const flight = lines.findIndex(({ type }) => type === 'flight');
  return flight >= 0 ? flight : lines.length - 1;
}

export function selectedLine(state: State): TraceLine | null {
  const lines = listTraceLines(state);
  return lines[cursorOf(state, lines)] ?? null;
}
