/** Filters for the lists of the console: keys, events, faults, invariants and nodes. */
import type { ActiveFault, InvariantCheckResult, ObservedNode } from '../../ops/cluster/driver.ts';
import { matchesFilterWords } from './event-list.ts';
import type { ConsoleViewId, FilterableConsoleList } from './screen.ts';
import type { ConsoleState } from './state.ts';

/** The list that the key `/` filters, by view of the console. */
const LIST_OF_VIEW: Partial<Record<ConsoleViewId, FilterableConsoleList>> = {
  overview: 'nodes',
  log: 'nodes',
  links: 'nodes',
  keys: 'keys',
  events: 'events',
  faults: 'faults',
  checks: 'checks',
  messages: 'messages',
};

export function filterableConsoleListOfView({ view, leases }: ConsoleState): FilterableConsoleList | null {
  if (view === 'keys' && leases.isOpen) return 'leases';
  return LIST_OF_VIEW[view] ?? null;
}

export function activeListFilterText({ keys, events, filters }: ConsoleState, list: FilterableConsoleList): string {
  if (list === 'keys') return keys.prefix;
  if (list === 'names') return keys.search;
  return list === 'events' ? events.filter : filters[list];
}

type Filtered = Pick<ConsoleState, 'status' | 'filters'>;

/** Returns the nodes whose name, state, role or kinds of faults match the filter. */
export function filterConsoleNodes({ status: cluster, filters }: Filtered): readonly ObservedNode[] {
  if (filters.nodes === '') return cluster.nodes;
  return cluster.nodes.filter(({ id, state, status }) => {
    const faults = cluster.faults.filter(({ nodes }) => nodes.includes(id)).map(({ kind }) => kind);
    return matchesFilterWords(
      `${id} ${state} ${state === 'up' ? (status?.role ?? 'starting') : ''} ${faults.join(' ')}`,
      filters.nodes,
    );
  });
}

export function filterConsoleFaults({ status, filters }: Filtered): readonly ActiveFault[] {
  if (filters.faults === '') return status.faults;
  return status.faults.filter(({ id, command, owner }) => matchesFilterWords(`${id} ${command} ${owner}`, filters.faults));
}

export function filterConsoleInvariantChecks(
  checks: readonly InvariantCheckResult[],
  { filters }: Pick<ConsoleState, 'filters'>,
): readonly InvariantCheckResult[] {
  if (filters.checks === '') return checks;
  return checks.filter(({ id, promise, state, source }) =>
    matchesFilterWords(`${id.replaceAll('-', ' ')} ${promise} ${state} ${source}`, filters.checks),
  );
}

/**
 * Moves the cursor of a filtered list from a hidden row to the first visible one, so that a key never acts on what is not on the
 * screen.
 */
export function moveCursorsToVisibleRows(state: ConsoleState): ConsoleState {
  const nodes = filterConsoleNodes(state);
  const isVisible = state.nodeCursor !== null && nodes.some(({ id }) => id === state.nodeCursor);
  const nodeCursor = isVisible ? state.nodeCursor : (nodes[0]?.id ?? null);
  const faultCursor = Math.max(0, Math.min(state.faultCursor, filterConsoleFaults(state).length - 1));
  return nodeCursor === state.nodeCursor && faultCursor === state.faultCursor ? state : { ...state, nodeCursor, faultCursor };
}
