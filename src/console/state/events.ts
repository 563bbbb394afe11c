/**
 * The list of events: bounded, sorted by time, and without a fault that a listed command already
 * names.
 */

import { LIMITS } from '../../base/limits.ts';
import type { ClusterEvent } from '../../cluster/driver.ts';
import {
  collapsePreVotes,
  type EventRow,
  foldEvents,
  isSetting,
  withoutDuplicateFaults,
} from './event-runs.ts';
import { filtered, filterOf } from './filter.ts';
import { emit } from './messages.ts';
import type { State } from './state.ts';

const CLOSE_MS = 2_000;
const MAX_MOVED = 200;

export function addEvents(
  items: readonly ClusterEvent[],
  fresh: readonly ClusterEvent[],
): readonly ClusterEvent[] {
  const added = fresh.filter(
    (event) =>
      event.kind !== 'fault' ||
      !items.some((each) => each.kind === 'command' && isSetting(event, each.fault)),
  );
  return added.length === 0 ? items : mergeEvents(items, added).slice(-LIMITS.eventRing);
}

/** Each node reports separately, so the events of one election arrive out of order. */
function mergeEvents(
  old: readonly ClusterEvent[],
  fresh: readonly ClusterEvent[],
): readonly ClusterEvent[] {
  const since = Math.min(...fresh.map(({ time }) => time)) - CLOSE_MS;
  let from = old.length;
  while (from > 0 && old.length - from < MAX_MOVED && (old[from - 1]?.time ?? 0) > since) from -= 1;
  return [...old.slice(0, from), ...[...old.slice(from), ...fresh].sort((a, b) => a.time - b.time)];
}

/** The rows of the event list, oldest first. A filter also finds the steps of elections. */
export function visibleEvents(state: Pick<State, 'events' | 'filters'>): readonly EventRow[] {
  const { items } = state.events;
  if (filterOf(state, 'events') === '') return foldEvents(items);
  return filtered(
    state,
    'events',
    collapsePreVotes(items),
    ({ node, kind, severity, text }) => `${node ?? ''} ${kind} ${severity} ${text}`,
  );
}

/**
 * Adds an event of this console to the list and the recording. Such events have negative numbers.
 */
export function addOwnEvent(state: State, fields: Omit<ClusterEvent, 'seq' | 'node'>): State {
  const event: ClusterEvent = { seq: -state.nextId, node: null, ...fields };
  const next = emit({ ...state, nextId: state.nextId + 1 }, { type: 'record', event });
  if (state.live !== null) {
    return { ...next, live: { ...state.live, events: [...state.live.events, event] } };
  }

  return {
    ...next,
    events: {
      ...state.events,
      items: withoutDuplicateFaults(addEvents(state.events.items, [event])),
    },
  };
}
