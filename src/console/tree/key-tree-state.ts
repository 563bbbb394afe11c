/** Navigates the tree of keys in the console. One level is loaded and shown at a time, however many keys are below it. */
import type { KeyStorageUsageByPrefix } from '../../ops/cluster/driver.ts';
import type { ConsoleUpdateResult } from '../state/messages.ts';
import type { ConsoleState } from '../state/state.ts';
import { setKeyListPrefix } from '../update/update-keys.ts';

export type KeyTreeRow = KeyStorageUsageByPrefix['rows'][number];

const SEPARATOR = /[/:.]$/;

const withOverlay = (state: ConsoleState, overlay: ConsoleState['overlay']): ConsoleUpdateResult<ConsoleState> => ({
  state: { ...state, overlay },
  effects: [],
});

/**
 * Opens one level of the key tree. `from`: the row to select once the level is loaded, so that going back returns to
 * the previous row.
 */
export function openConsoleKeyTreeLevel(
  state: ConsoleState,
  prefix: string,
  from: string | null = null,
): ConsoleUpdateResult<ConsoleState> {
  const id = state.nextId;
  const overlay = { type: 'tree', prefix, from, loading: id, report: null, problem: null, cursor: 0 } as const;
  return { state: { ...state, nextId: id + 1, overlay }, effects: [{ type: 'load-tree', id, prefix }] };
}

export function applyLoadedConsoleKeyTreeLevel(
  state: ConsoleState,
  id: number,
  report: KeyStorageUsageByPrefix | null,
  problem: string | null,
): ConsoleState {
  const { overlay } = state;
  if (overlay?.type !== 'tree' || overlay.loading !== id) return state;
  const cursor = Math.max(0, report?.rows.findIndex(({ prefix }) => prefix === overlay.from) ?? 0);
  return { ...state, overlay: { ...overlay, loading: null, report, problem, cursor } };
}

export function handleKeyTreeKeyPress(
  state: ConsoleState,
  overlay: Extract<ConsoleState['overlay'], { readonly type: 'tree' }>,
  name: string | null,
): ConsoleUpdateResult<ConsoleState> {
  const rows = overlay.report?.rows ?? [];
  const chosen = rows[overlay.cursor];
  switch (name) {
    case 'escape':
    case 'q':
      return withOverlay(state, null);
    case 'h':
    case 'left':
    case 'backspace':
      return overlay.prefix === ''
        ? withOverlay(state, overlay)
        : openConsoleKeyTreeLevel(state, parentKeyPrefix(overlay.prefix), overlay.prefix);
    case 'enter':
    case 'l':
    case 'right':
      if (chosen === undefined) return withOverlay(state, overlay);
      return isBranch(chosen, overlay.prefix) ? openConsoleKeyTreeLevel(state, chosen.prefix) : listKeys(state, chosen.prefix);
    case 'space':
      return listKeys(state, chosen?.prefix ?? overlay.prefix);
    default:
      return withOverlay(state, { ...overlay, cursor: moved(overlay.cursor, name, rows.length, state.size.rows) });
  }
}

/**
 * Whether a row of the key tree stands for a prefix with further keys below it. Text after the parent prefix that ends without a
 * separator is a single key.
 */
const isBranch = ({ prefix }: KeyTreeRow, parent: string): boolean => prefix !== parent && SEPARATOR.test(prefix);

/** Returns the prefix one level up in the key tree: `/registry/` for `/registry/pods/`. */
export function parentKeyPrefix(prefix: string): string {
  return /^.*[/:.](?=.)/s.exec(prefix)?.[0] ?? '';
}

function listKeys(state: ConsoleState, prefix: string): ConsoleUpdateResult<ConsoleState> {
  return { state: setKeyListPrefix({ ...state, overlay: null }, prefix), effects: [] };
}

function moved(cursor: number, name: string | null, count: number, page: number): number {
  const steps: Readonly<Record<string, number>> = { j: 1, down: 1, k: -1, up: -1, 'page-down': page, 'page-up': -page };
  if (name === 'g' || name === 'home') return 0;
  if (name === 'G' || name === 'end') return Math.max(0, count - 1);
  return Math.max(0, Math.min(count - 1, cursor + (steps[name ?? ''] ?? 0)));
}
