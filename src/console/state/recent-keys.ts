/** Loads the most recently changed keys. */

import type { NodeId } from '../../base/brand.ts';
import { ClusterError } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { atRevision } from '../../ops/cluster/recording/past-keys.ts';
import { findLeaderNode, lacksMetrics } from '../../ops/explain/log-cells.ts';
import type { KeyValue } from '../../store/kv/commands.ts';
import { canReadKeys } from './key-moment.ts';
import { describeReadError, type Loading, load, NOT_LOADED, READ_DEADLINE_MS } from './load.ts';
import { isUnderSteadyLoad } from './rate.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

/** The node whose keys the overview shows, as its status describes it. */
interface KeySource {
  readonly node: NodeId;
  /** Null if the node must be asked: a polled status has an old revision. */
  readonly revision: number | null;
  /** Changes when keys may have changed. */
  readonly progress: number;
  /** Number of keys in the store; null if unknown. */
  readonly keys: number | null;
}

export interface RecentKeysPage {
  readonly revision: number | null;
  /** Newest first. */
  readonly rows: readonly KeyValue[];
  /** Number of keys in the store, if the load has counted them. */
  readonly count: number | null;
  /** The newest changes are compacted, so the rows are chosen from the first keys of the store. */
  readonly isSample: boolean;
  readonly problem: string | null;
  /** Minimum time until the next load. */
  readonly pauseMs: number;
}

export interface RecentKeysRequest extends Omit<KeySource, 'progress'> {
  readonly isPast: boolean;
  readonly known: { readonly revision: number; readonly rows: readonly KeyValue[] } | null;
}

export const recentKeys = slot<RecentKeysPage & Loading & { readonly source: KeySource | null }>({
  ...NOT_LOADED,
  revision: null,
  rows: [],
  count: null,
  isSample: false,
  problem: null,
  pauseMs: 0,
  source: null,
});

const RELOAD_MS = 500;
/** Under steady load the console draws once a second. */
const STEADY_RELOAD_MS = 1_000;
const POLLED_RELOAD_MS = 5_000;
const RETRY_MS = 1_000;
const ANY_KEY = 'revision';
const SMALL_STORE_KEYS = 64;
const REPLAYED_REVISIONS = 64;
const MAX_ROWS = 40;
/** Large values lengthen the pause after a load, which limits the console to about 1 MB/s. */
const UNITS_PER_MS = 1_000;
const UNITS_PER_CHANGE = 200;

/** The leader or, without one, the running node with the newest revision. */
export function findKeySource({ status, moment }: Pick<State, 'status' | 'moment'>): KeySource | null {
  const leader = findLeaderNode(status);
  const [newest] = status.nodes
    .filter((node) => node.status !== null && (node.state === 'up' || moment !== null))
    .sort((a, b) => (b.status?.revision ?? 0) - (a.status?.revision ?? 0));
  const node = leader?.status == null ? newest : leader;
  if (node?.status == null) return null;
  const { revision, appliedIndex, keys } = node.status;
  const source = { node: node.id, keys: lacksMetrics(node) ? null : keys };
  return status.polling === undefined || moment !== null
    ? { ...source, revision, progress: revision }
    : { ...source, revision: null, progress: appliedIndex };
}

/** Milliseconds until the recent keys are read again; null if they are up to date, being read, or not shown. */
export function recentKeysDueInMs(state: State): number | null {
  const { status, traffic } = state;
  const recent = recentKeys.get(state);
  const source = !state.replay && canReadKeys(state) ? findKeySource(state) : null;
  if (source === null) return null;
  // A new leader is asked immediately: the request to the old one may wait until its deadline.
  if (source.node !== recent.source?.node) return 0;
  const isSame = source.progress === recent.source.progress;
  if (recent.loading !== null || (isSame && recent.problem === null)) return null;
  if ((state.moment !== null || state.debug !== null) && !isSame) return 0;
  const pushedMs = isUnderSteadyLoad(state) ? STEADY_RELOAD_MS : RELOAD_MS;
  const watchedMs = status.polling === undefined ? pushedMs : POLLED_RELOAD_MS;
  const reloadMs = traffic.isRunning ? RELOAD_MS : watchedMs;
  return Math.max(0, (recent.loadedAt ?? 0) + Math.max(reloadMs, recent.pauseMs) - state.now);
}

export function requestRecentKeys(state: State): State {
  const source = recentKeysDueInMs(state) === 0 ? findKeySource(state) : null;
  if (source === null) return state;
  const { revision, rows, problem, isSample } = recentKeys.get(state);
  const known = problem === null && revision !== null && !isSample ? { revision, rows } : null;
  return load(recentKeys.set(state, { source }), recentKeys, {
    name: 'recent-keys',
    isBackground: true,
    run: ({ driver }) => loadRecentKeys(driver.kv, { ...source, isPast: state.moment !== null, known }),
    done: (later, page) => recentKeys.set(later, page.problem === null || later.moment !== null ? page : { ...page, rows }),
  });
}

/** Never rejects. */
export async function loadRecentKeys(kv: KvClient, request: RecentKeysRequest): Promise<RecentKeysPage> {
  const { node, keys, isPast } = request;
  const options = { deadlineMs: READ_DEADLINE_MS, ...(!isPast && { consistency: 'stale' as const, node }) };
  let { revision } = request;
  let count: number | null = null;
  let units = 0;
  const page = (rows: readonly KeyValue[], isSample = false): RecentKeysPage => ({
    revision,
    count,
    rows: rows.toSorted((a, b) => b.modRevision - a.modRevision).slice(0, MAX_ROWS),
    isSample,
    problem: null,
    pauseMs: units / UNITS_PER_MS,
  });
  const weigh = (kv: KeyValue | null): void => {
    units += UNITS_PER_CHANGE + (kv?.value.length ?? 0);
  };
  const readFirstKeys = async () => {
    const found = await (isPast ? atRevision(kv, revision ?? 0) : kv).range({ limit: SMALL_STORE_KEYS }, options);
    found.kvs.forEach(weigh);
    ({ count } = found);
    return found;
  };
  try {
    if (revision === 0) return page([]);
    const first = (keys ?? 0) <= SMALL_STORE_KEYS ? await readFirstKeys() : null;
    if (!isPast) revision = first?.revision ?? revision;
    if (first?.more === false) return page(first.kvs);
    revision ??= (await kv.get(ANY_KEY, options)).revision;
    const changed = await replayChanges(kv, { ...request, revision }, weigh);
    if (changed.length > 0) return page(changed);
    const { kvs, more } = first ?? (await readFirstKeys());
    return page(kvs, more);
  } catch (error) {
    const problem = describeReadError(error);
    return { ...page([]), problem, pauseMs: RETRY_MS };
  }
}

async function replayChanges(
  kv: KvClient,
  { node, revision, known }: Pick<RecentKeysRequest, 'node' | 'known'> & { readonly revision: number },
  onChange: (kv: KeyValue | null) => void,
  oldest = Math.max(1, revision - REPLAYED_REVISIONS + 1),
): Promise<readonly KeyValue[]> {
  if (known?.revision === revision) return known.rows;
  // Earlier rows are kept only if no revision is skipped, since their keys may have changed in it.
  const base = known !== null && known.revision < revision && known.revision + 1 >= oldest ? known : null;
  const rows = new Map(base?.rows.map((row) => [row.key, row]));
  const done = new AbortController();
  const signal = AbortSignal.any([done.signal, AbortSignal.timeout(READ_DEADLINE_MS)]);
  const query = { prefix: '', fromRevision: base === null ? oldest : base.revision + 1 };
  let seen = 0;
  try {
    for await (const change of kv.watch(query, { signal, firstNode: node, deadlineMs: READ_DEADLINE_MS })) {
      // The other changes of the last revision have arrived with its first one.
      if (seen < revision && change.revision === revision) setImmediate(() => done.abort());
      seen = change.revision;
      if (seen > revision) break;
      onChange(change.kv);
      if (change.kv === null) rows.delete(change.key);
      else rows.set(change.key, change.kv);
    }
  } catch (error) {
    // The cluster has no watches, as in virtual time.
    if (error instanceof ClusterError) return [];
    if (!(error instanceof RpcError) || error.kind !== 'COMPACTED') throw error;
    const next = Math.max(query.fromRevision, error.data.compactedBelow ?? revision) + 1;
    return next > revision ? [] : replayChanges(kv, { node, revision, known: null }, onChange, next);
  }
  // A watch that has reported nothing in time leaves the earlier rows outdated.
  return seen === 0 ? [] : [...rows.values()];
}
