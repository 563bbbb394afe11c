/**
 * The most recently changed keys, for the overview. They are read when the revision has changed, at a limited rate, so the cost does
 * not grow with the load. A small store is read whole; of a large one, the newest revisions are replayed by a short watch.
 */
import type { NodeId } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { atRevision } from '../../ops/cluster/recording/past-keys.ts';
import { commandResultFromError } from '../../ops/commands/failure.ts';
import { findLeaderNode, lacksMetrics } from '../../ops/explain/log-cells.ts';
import type { KeyValue } from '../../store/kv/commands.ts';
import { canReadKeysAtShownMoment } from '../state/key-moment.ts';
import type { ConsoleUpdateResult } from '../state/messages.ts';
import type { ConsoleState } from '../state/state.ts';
import type { RecentKeys, RecentKeysPage, RecentKeysRequest } from './recent-keys-state.ts';

const RELOAD_MS = 500;
const POLLED_RELOAD_MS = 5_000;
const RETRY_MS = 2_000;
const DEADLINE_MS = 1_500;
const SMALL_STORE_KEYS = 64;
const REPLAYED_REVISIONS = 64;
const MAX_ROWS = 40;
/** Large values lengthen the pause after a load, which limits the console to about 1 MB/s. */
const UNITS_PER_MS = 1_000;
const UNITS_PER_CHANGE = 200;

/** The node whose keys the overview shows: the leader, else the running node with the newest revision. */
export function findKeySource({
  status,
  moment,
}: Pick<ConsoleState, 'status' | 'moment'>): { node: NodeId; revision: number; keys: number | null } | null {
  const leader = findLeaderNode(status);
  const [newest] = status.nodes
    .filter((node) => node.status !== null && (node.state === 'up' || moment !== null))
    .sort((a, b) => (b.status?.revision ?? 0) - (a.status?.revision ?? 0));
  const node = leader?.status == null ? newest : leader;
  return node?.status == null
    ? null
    : { node: node.id, revision: node.status.revision, keys: lacksMetrics(node) ? null : node.status.keys };
}

/** Milliseconds until the recent keys are read again; null if they are up to date, being read, or not shown. */
export function recentKeysDueInMs(state: ConsoleState): number | null {
  const { recent, status, traffic } = state;
  if (state.view !== 'overview' || recent.loading !== null || !canReadKeysAtShownMoment(state) || state.replay) return null;
  const source = findKeySource(state);
  if (source === null || (source.revision === recent.revision && recent.problem === null)) return null;
  if (recent.loadedAt === null || (state.moment !== null && source.revision !== recent.revision)) return 0;
  const reloadMs = status.polling !== undefined && !traffic.isRunning ? POLLED_RELOAD_MS : RELOAD_MS;
  return Math.max(0, recent.loadedAt + Math.max(reloadMs, recent.pauseMs) - state.now);
}

export function requestRecentKeys(state: ConsoleState): ConsoleUpdateResult<ConsoleState> {
  const source = recentKeysDueInMs(state) === 0 ? findKeySource(state) : null;
  if (source === null) return { state, effects: [] };
  const { recent, nextId: id } = state;
  const known =
    recent.problem === null && recent.revision !== null && !recent.isSample
      ? { revision: recent.revision, rows: recent.rows }
      : null;
  return {
    state: { ...state, nextId: id + 1, recent: { ...recent, loading: id } },
    effects: [{ type: 'load-recent', id, request: { ...source, isPast: state.moment !== null, known } }],
  };
}

export function applyRecentKeys(state: ConsoleState, id: number, page: RecentKeysPage): ConsoleState {
  if (state.recent.loading !== id) return state;
  const rows = page.problem === null || state.moment !== null ? page.rows : state.recent.rows;
  const recent: RecentKeys = { ...page, rows, loading: null, loadedAt: state.now };
  return { ...state, recent };
}

/** Never rejects. */
export async function loadRecentKeys(kv: KvClient, request: RecentKeysRequest): Promise<RecentKeysPage> {
  const { node, revision, keys, isPast } = request;
  let units = 0;
  const page = (rows: readonly KeyValue[], isSample = false): RecentKeysPage => ({
    revision,
    rows: rows.toSorted((a, b) => b.modRevision - a.modRevision).slice(0, MAX_ROWS),
    isSample,
    problem: null,
    pauseMs: units / UNITS_PER_MS,
  });
  const count = (kv: KeyValue | null): void => {
    units += UNITS_PER_CHANGE + (kv?.value.length ?? 0);
  };
  const readFirstKeys = async () => {
    const options = { deadlineMs: DEADLINE_MS, ...(!isPast && { consistency: 'stale' as const, node }) };
    const found = await (isPast ? atRevision(kv, revision) : kv).range({ limit: SMALL_STORE_KEYS }, options);
    found.kvs.forEach(count);
    return found;
  };
  try {
    if (revision === 0) return page([]);
    const first = (keys ?? 0) <= SMALL_STORE_KEYS ? await readFirstKeys() : null;
    if (first?.more === false) return page(first.kvs);
    const changed = await replayChanges(kv, request, count);
    if (changed.length > 0) return page(changed);
    const { kvs, more } = first ?? (await readFirstKeys());
    return page(kvs, more);
  } catch (error) {
    return {
      ...page([]),
      problem: commandResultFromError(error, false).lines[0] ?? 'The keys cannot be read.',
      pauseMs: RETRY_MS,
    };
  }
}

async function replayChanges(
  kv: KvClient,
  { node, revision, known }: RecentKeysRequest,
  onChange: (kv: KeyValue | null) => void,
  oldest = Math.max(1, revision - REPLAYED_REVISIONS + 1),
): Promise<readonly KeyValue[]> {
  // Earlier rows are kept only if no revision is skipped, since their keys may have changed in it.
  const base = known !== null && known.revision < revision && known.revision + 1 >= oldest ? known : null;
  const rows = new Map(base?.rows.map((row) => [row.key, row]));
  const done = new AbortController();
  const signal = AbortSignal.any([done.signal, AbortSignal.timeout(DEADLINE_MS)]);
  const query = { prefix: '', fromRevision: base === null ? oldest : base.revision + 1 };
  let seen = 0;
  try {
    for await (const change of kv.watch(query, { signal, firstNode: node, deadlineMs: DEADLINE_MS })) {
      // The other changes of the last revision have arrived with its first one.
      if (seen < revision && change.revision === revision) setImmediate(() => done.abort());
      seen = change.revision;
      if (seen > revision) break;
      onChange(change.kv);
      if (change.kv === null) rows.delete(change.key);
      else rows.set(change.key, change.kv);
    }
  } catch (error) {
    if (!(error instanceof RpcError) || error.kind !== 'COMPACTED') throw error;
    const next = Math.max(query.fromRevision, error.data.compactedBelow ?? revision) + 1;
    return next > revision ? [] : replayChanges(kv, { node, revision, known: null, keys: 0, isPast: false }, onChange, next);
  }
  // A watch that has reported nothing in time leaves the earlier rows outdated.
  return seen === 0 ? [] : [...rows.values()];
}
