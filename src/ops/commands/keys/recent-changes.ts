/** Lists the recent changes of the keys with a prefix. No store has such a request, so a watch reads them from the history. */

import { RpcError } from '../../../base/errors.ts';
import { formatStoredValue } from '../../../base/text/stored-value.ts';
import type { KvClient, PutOrDeleteEvent, ReadOptions } from '../../../client/kv-client.ts';
import type { Watch } from '../../../client/watch/watch.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import { untilSilent } from '../../cluster/until-silent.ts';

/** A history without a limit is searched only this far back. */
const MAX_SEARCHED_REVISIONS = 10_000;
/** etcd does not say when it has sent all old events, so this long a silence counts as their end. */
const SILENCE_MS = 1_000;
const DEFAULT_DEADLINE_MS = 5_000;
/** Under steady writes, the history may be compacted further while the watch opens. */
const MAX_ATTEMPTS = 8;
/** The time of each revision costs a request. */
const MAX_TIMED_REVISIONS = 50;

export interface ChangeQuery {
  readonly prefix: string;
  /** The oldest revision is listed whole, even if that exceeds the limit. */
  readonly limit: number;
  readonly before: number | null;
}

export interface RecentChanges {
  /** Newest first. The changes of one revision are in the order in which they were made. */
  readonly changes: readonly PutOrDeleteEvent[];
  /** Whether older changes exist, or were not searched for. */
  readonly more: boolean;
  /** All changes from this revision on are listed. */
  readonly since: number;
  readonly revision: number;
}

export async function readRecentChanges(driver: ClusterDriver, query: ChangeQuery, options: ReadOptions): Promise<RecentChanges> {
  const { revision } = await driver.kv.range({ prefix: query.prefix, countOnly: true }, options);
  const last = Math.min(revision, (query.before ?? Number.POSITIVE_INFINITY) - 1);
  const first = driver.dialect?.keepsWholeHistory ? Math.max(1, last - MAX_SEARCHED_REVISIONS + 1) : 1;
  let from = first;
  for (let attempt = 0; ; attempt += 1) {
    try {
      const found = await collect(from > last ? [] : replay(driver.kv, query.prefix, [from, last], options), query.limit);
      options.signal?.throwIfAborted();
      const since = found.isCut ? (found.changes.at(-1)?.revision ?? from) : from;
      return { changes: found.changes, more: found.isCut || (from === first && first > 1), since, revision };
    } catch (error) {
      if (!(error instanceof RpcError) || error.kind !== 'COMPACTED' || attempt === MAX_ATTEMPTS) throw error;
      from = Math.max(from, error.data.compactedBelow ?? from) + 4 ** attempt;
    }
  }
}

/** Keeps the newest revisions that hold `limit` changes. */
async function collect(
  events: AsyncIterable<PutOrDeleteEvent> | Iterable<PutOrDeleteEvent>,
  limit: number,
): Promise<{ readonly changes: readonly PutOrDeleteEvent[]; readonly isCut: boolean }> {
  const revisions: PutOrDeleteEvent[][] = [];
  let [count, isCut] = [0, false];
  for await (const event of events) {
    if (revisions.at(-1)?.[0]?.revision !== event.revision) revisions.push([]);
    revisions.at(-1)?.push(event);
    count += 1;
    if (count - (revisions[0]?.length ?? 0) < limit) continue;
    count -= revisions.shift()?.length ?? 0;
    isCut = true;
  }
  return { changes: revisions.reverse().flat(), isCut };
}

const reportsProgress = (events: AsyncIterable<PutOrDeleteEvent>): events is Watch => 'nextBatch' in events;

async function* replay(
  kv: KvClient,
  prefix: string,
  [from, last]: readonly [number, number],
  { signal, deadlineMs = DEFAULT_DEADLINE_MS }: ReadOptions,
): AsyncGenerator<PutOrDeleteEvent> {
  const ended = new AbortController();
  const watching = {
    deadlineMs,
    maxOutageMs: deadlineMs,
    signal: AbortSignal.any(signal ? [signal, ended.signal] : [ended.signal]),
  };
  try {
    const watch = kv.watch({ prefix, fromRevision: from }, watching);
    for await (const event of reportsProgress(watch) ? untilRevision(watch, last) : untilSilent(watch, SILENCE_MS)) {
      if (event.revision > last) return;
      yield event;
    }
  } finally {
    ended.abort();
  }
}

async function* untilRevision(watch: Watch, last: number): AsyncGenerator<PutOrDeleteEvent> {
  for (let batch = await watch.nextBatch(last - 1); batch !== null; batch = await watch.nextBatch(last - 1)) {
    yield* batch.events;
    if (batch.completeRevision >= last) return;
  }
}

/** The times of the newest revisions among `changes`, in ISO format. Events have none, and etcd records none. */
export async function readTimes(
  { kv, dialect }: ClusterDriver,
  changes: readonly PutOrDeleteEvent[],
  options: ReadOptions,
): Promise<ReadonlyMap<number, string>> {
  if (dialect?.keepsWholeHistory) return new Map();
  const keys = [...new Map(changes.map(({ revision, key }) => [revision, key]))].slice(0, MAX_TIMED_REVISIONS);
  const pages = await Promise.all(keys.map(([revision, key]) => kv.history(key, { before: revision + 1, limit: 1 }, options)));
  const versions = pages.flatMap((page) => page.versions);
  return new Map(
    versions.flatMap(({ revision, origin }) => (origin === null ? [] : [[revision, new Date(origin.time).toISOString()]])),
  );
}

export const formatChangedValue = ({ kv }: PutOrDeleteEvent): string => (kv === null ? '(deleted)' : formatStoredValue(kv.value));
