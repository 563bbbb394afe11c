/** The console's list of cluster events: limited in size, filtered, with a cursor that stays on its event. */
import { LIMITS } from '../../base/limits.ts';
import type { ClusterEvent } from '../../ops/cluster/driver.ts';
import { collapsePreVoteEvents, type EventRow, foldEvents } from './event-runs.ts';

const CLOSE_MS = 2_000;
const MAX_MOVED = 200;

export function addEventsToConsoleEventList(
  list: ConsoleEventListState,
  fresh: readonly ClusterEvent[],
  dropped: number,
): ConsoleEventListState {
  const untold = fresh.filter(
    (event) => event.kind !== 'fault' || !list.items.some((each) => each.kind === 'command' && isSetting(event, each.fault)),
  );
  if (untold.length === 0 && dropped === 0) return list;
  const items = merged(list.items, untold).slice(-LIMITS.eventRing);
  const next = { ...list, items, dropped: list.dropped + dropped };
  const held = list.cursor === null ? null : eventAtCursor(list);
  if (held === null) return next;
  const visible = filterVisibleEvents(next);
  const at = visible.findIndex(({ seq, steps }) => seq === held.seq || steps?.some((step) => step.seq === held.seq));
  return { ...next, cursor: at < 0 ? visible.length - 1 : visible.length - 1 - at };
}

/**
 * Appends new events to the list and sorts the latest ones by time: each node reports separately, so events of one election
 * arrive out of order.
 */
function merged(old: readonly ClusterEvent[], fresh: readonly ClusterEvent[]): readonly ClusterEvent[] {
  const since = Math.min(...fresh.map(({ time }) => time)) - CLOSE_MS;
  let from = old.length;
  while (from > 0 && old.length - from < MAX_MOVED && (old[from - 1]?.time ?? 0) > since) from -= 1;
  return [...old.slice(0, from), ...[...old.slice(from), ...fresh].sort((a, b) => a.time - b.time)];
}

/**
 * Whether all words of the filter appear in the event's node, kind, severity or text. A word written as `!word` must not appear.
 */
const matchesFilter = ({ node, kind, severity, text }: ClusterEvent, filter: string): boolean =>
  matchesFilterWords(`${node ?? ''} ${kind} ${severity} ${text}`, filter);

/** Returns the events that the console displays, oldest first: those that match the filter. A filter also finds the steps of elections. */
export function filterVisibleEvents(list: ConsoleEventListState): readonly EventRow[] {
  if (list.filter === '') return foldEvents(list.items);
  return collapsePreVoteEvents(list.items).filter((event) => matchesFilter(event, list.filter));
}

/**
 * Adds a command that was typed in this console to its event list, so that it appears beside its effects. If the cluster has
 * reported the same fault as an event, that event is removed.
 */
export function addCommandToConsoleEventList(list: ConsoleEventListState, event: ClusterEvent): ConsoleEventListState {
  const items = event.fault === null ? list.items : list.items.filter((each) => !isSetting(each, event.fault));
  return addEventsToConsoleEventList({ ...list, items }, [event], 0);
}

/** Drops an event that reports a fault if the list also contains the command that injected it. */
export function removeDuplicateFaultEvents(events: readonly ClusterEvent[]): readonly ClusterEvent[] {
  const set = new Set(events.filter(({ kind }) => kind === 'command').map(({ fault }) => fault));
  set.delete(null);
  return set.size === 0 ? events : events.filter((event) => !set.has(event.fault) || !isSetting(event, event.fault));
}

function isSetting({ kind, severity, fault }: ClusterEvent, id: number | null): boolean {
  return kind === 'fault' && severity === 'warn' && fault === id;
}

/** Returns the event under the cursor of the event list, or the newest event if the list follows new events. */
export function eventAtCursor(list: ConsoleEventListState): ClusterEvent | null {
  return filterVisibleEvents(list).at(-1 - (list.cursor ?? 0)) ?? null;
}

export interface ConsoleEventListState {
  readonly items: readonly ClusterEvent[];
  readonly filter: string;
  /** Position of the cursor in the filtered event list, counted from the end; null: the cursor stays on the newest event. */
  readonly cursor: number | null;
  readonly dropped: number;
}

/** Whether `text` contains all words of the filter, and none of the words that the filter prefixes with `!`. */
export function matchesFilterWords(text: string, filter: string): boolean {
  const lower = text.toLowerCase();
  const words = filter.toLowerCase().split(/\s+/);
  return words.every((word) => (word.startsWith('!') && word.length > 1 ? !lower.includes(word.slice(1)) : lower.includes(word)));
}
