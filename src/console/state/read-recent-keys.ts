/** Reads the most recently changed keys from one node. */

import type { NodeId } from '../../base/brand.ts';
import { ClusterError } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { atRevision } from '../../cluster/recording/past-keys.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import { describeReadError, READ_DEADLINE_MS } from './load.ts';
import { SMALL_STORE_KEYS } from './stale-keys.ts';
import { isTrafficKey } from './traffic-generator.ts';

export interface RecentKeysPage {
  readonly revision: number | null;
  /** Newest first. */
  readonly rows: readonly KeyValue[];
  /** The keys that the replayed revisions have deleted. */
  readonly deleted: readonly string[];
  /** Number of keys in the store, if the load has counted them. */
  readonly count: number | null;
  /** The newest changes are compacted, so the rows are chosen from the first keys of the store. */
  readonly isSample: boolean;
  /**
   * The rows from this revision on are the newest of the store. Older rows are a sample of the
   * rest.
   */
  readonly sampleBelow: number;
  readonly problem: string | null;
  /** Minimum time until the next load. */
  readonly pauseMs: number;
}

interface KnownKeys
  extends Pick<RecentKeysPage, 'rows'>,
    Partial<Pick<RecentKeysPage, 'deleted' | 'sampleBelow'>> {
  readonly revision: number;
}

export interface RecentKeysRequest {
  readonly node: NodeId;
  /** Null if the node must be asked: a polled status has an old revision. */
  readonly revision: number | null;
  /** Number of keys in the store; null if unknown. */
  readonly keys: number | null;
  readonly isPast: boolean;
  readonly known: KnownKeys | null;
  /** Keys to include however many others have changed since. */
  readonly pinned?: readonly string[];
}

export const RETRY_MS = 1_000;
const ANY_KEY = 'revision';
export const REPLAYED_REVISIONS = 64;
/** If fewer keys have changed lately, older ones fill the list. */
const MIN_ROWS = 24;
const MAX_SINGLE_READS = 8;
/** Large values lengthen the pause after a load, which limits the console to about 1 MB/s. */
const UNITS_PER_MS = 1_000;
const UNITS_PER_CHANGE = 200;

export const pauseMsFor = (kv: KeyValue | null): number =>
  (UNITS_PER_CHANGE + (kv?.value.length ?? 0)) / UNITS_PER_MS;

/** Null for a deleted key. */
type Values = Map<string, KeyValue | null>;

interface Replay {
  readonly values: Values;
  readonly sampleBelow: number;
}

interface ReplayStart {
  readonly replay: Replay;
  readonly fromRevision: number;
  /** True if `replay` already has the newest revision. */
  readonly isCurrent: boolean;
}

const byKey = (rows: readonly KeyValue[]): Values => new Map(rows.map((row) => [row.key, row]));

/** Never rejects. */
export async function loadRecentKeys(
  kv: KvClient,
  request: RecentKeysRequest,
): Promise<RecentKeysPage> {
  const { node, keys, isPast, known, pinned = [] } = request;
  const options = {
    deadlineMs: READ_DEADLINE_MS,
    ...(!isPast && { consistency: 'stale' as const, node }),
  };

  let { revision } = request;
  const reader = isPast ? atRevision(kv, revision ?? 0) : kv;
  let count: number | null = null;
  let pauseMs = 0;
  const page = (values: Values, sampleBelow = 0, isSample = false): RecentKeysPage => ({
    ...listNewest({ values, sampleBelow }, pinned),
    revision,
    count,
    isSample,
    problem: null,
    pauseMs,
  });

  const weigh = (kv: KeyValue | null): void => {
    pauseMs += pauseMsFor(kv);
  };

  const readFirstKeys = async () => {
    const found = await reader.range({ limit: SMALL_STORE_KEYS }, options);
    found.kvs.forEach(weigh);
    ({ count } = found);
    return found;
  };

  try {
    if (revision === 0) return page(new Map());
    const first = (keys ?? 0) <= SMALL_STORE_KEYS ? await readFirstKeys() : null;
    if (!isPast) revision = first?.revision ?? revision;
    if (first?.more === false) return page(byKey(first.kvs));
    revision ??= (await kv.get(ANY_KEY, options)).revision;
    const { values, sampleBelow } = await replayChanges(kv, { ...request, revision }, weigh);
    const live = [...values.values()].filter((row) => row !== null).length;
    // A few busy keys can take all replayed revisions. The keys that were listed before them are
    // then read again.
    const earlier = live < MIN_ROWS ? (known?.rows ?? []).map(({ key }) => key) : [];
    const missing = [...new Set([...pinned, ...earlier])].filter(
      (key) => !values.has(key) && !isTrafficKey(key),
    );
    const readAgain = async (key: string): Promise<void> => {
      const { kv: found } = await reader.get(key, options);
      weigh(found);
      values.set(key, found);
    };
    await Promise.all(missing.slice(0, MAX_SINGLE_READS).map(readAgain));
    // etcd counts all its keys for a range, so a polled member is not asked for them again and
    // again.
    const isRangeCostly = request.revision === null && known !== null && live > 0;
    if (live >= MIN_ROWS || isRangeCostly) return page(values, sampleBelow);
    const { kvs, more } = first ?? (await readFirstKeys());
    return page(new Map([...values, ...byKey(kvs)]), more ? sampleBelow : 0, more && live === 0);
  } catch (error) {
    return { ...page(new Map()), problem: describeReadError(error), pauseMs: RETRY_MS };
  }
}

function listNewest(
  { values, sampleBelow }: Replay,
  pinned: readonly string[],
): Pick<RecentKeysPage, 'rows' | 'deleted' | 'sampleBelow'> {
  const rows = [...values.values()]
    .filter((row) => row !== null)
    .sort((a, b) => b.modRevision - a.modRevision);
  return {
    rows: rows.filter(({ key }, i) => i < SMALL_STORE_KEYS || pinned.includes(key)),
    deleted: [...values.keys()].filter((key) => values.get(key) === null).slice(-MAX_SINGLE_READS),
    sampleBelow: Math.max(sampleBelow, rows[SMALL_STORE_KEYS]?.modRevision ?? 0),
  };
}

async function replayChanges(
  kv: KvClient,
  {
    node,
    revision,
    known,
  }: Pick<RecentKeysRequest, 'node' | 'known'> & { readonly revision: number },
  onChange: (kv: KeyValue | null) => void,
  oldest = Math.max(1, revision - REPLAYED_REVISIONS + 1),
): Promise<Replay> {
  const nothing: Replay = { values: new Map(), sampleBelow: revision };
  const { replay, fromRevision, isCurrent } = beginReplay(known, oldest, revision);
  if (isCurrent) return replay;

  const done = new AbortController();
  const signal = AbortSignal.any([done.signal, AbortSignal.timeout(READ_DEADLINE_MS)]);
  const query = { prefix: '', fromRevision };
  let seen = 0;
  try {
    for await (const change of kv.watch(query, {
      signal,
      firstNode: node,
      deadlineMs: READ_DEADLINE_MS,
    })) {
      // The other changes of the last revision have arrived with its first one.
      if (seen < revision && change.revision === revision) setImmediate(() => done.abort());
      seen = change.revision;
      if (seen > revision) break;
      onChange(change.kv);
      replay.values.set(change.key, change.kv);
    }
  } catch (error) {
    if (isWatchUnavailable(error)) return nothing;
    if (!(error instanceof RpcError) || error.kind !== 'COMPACTED') throw error;
    const next = Math.max(fromRevision, error.data.compactedBelow ?? revision) + 1;
    return next > revision
      ? nothing
      : replayChanges(kv, { node, revision, known: null }, onChange, next);
  }

  // A watch that has reported nothing in time leaves the earlier rows outdated.
  return seen === 0 ? nothing : replay;
}

/**
 * Continues from the known rows only if no revision is skipped, since their keys may have changed
 * in it.
 */
function beginReplay(known: KnownKeys | null, oldest: number, newest: number): ReplayStart {
  const canContinue = known !== null && known.revision <= newest && known.revision + 1 >= oldest;
  if (!canContinue) {
    return {
      replay: { values: new Map(), sampleBelow: oldest - 1 },
      fromRevision: oldest,
      isCurrent: false,
    };
  }

  const { rows, revision, deleted = [], sampleBelow = 0 } = known;
  const values = byKey(rows);
  for (const key of deleted) values.set(key, null);
  return {
    replay: { values, sampleBelow },
    fromRevision: revision + 1,
    isCurrent: revision === newest,
  };
}

/** A cluster in virtual time has no watches, and a limited token may not watch all keys. */
function isWatchUnavailable(error: unknown): boolean {
  return error instanceof ClusterError || (error instanceof RpcError && error.kind === 'FORBIDDEN');
}

/**
 * Some keys that changed in the first revisions after `revision`, which must all exist. Never
 * rejects.
 */
export async function listKeysChangedAfter(
  kv: KvClient,
  node: NodeId,
  revision: number,
): Promise<readonly string[]> {
  const request = { node, revision: revision + REPLAYED_REVISIONS, known: null };
  const replay = await replayChanges(kv, request, () => {}).catch(() => null);
  return [...(replay?.values.keys() ?? [])]
    .filter((key) => !isTrafficKey(key))
    .slice(0, MAX_SINGLE_READS / 2);
}
