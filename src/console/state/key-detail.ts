/** The history of one key and its value on each node, loaded while a pane shows them. */

import type { NodeId } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import { keepRecentResults } from '../../base/text/recent-results.ts';
import type {
  KeyHistoryWithOptionalOrigins,
  KvClient,
  ReadOptions,
} from '../../client/kv-client.ts';
import type { ClusterDriver, NodeProcessState } from '../../cluster/driver.ts';
import { readWriterNames, type WriterNames } from '../../commands/keys/writer-names.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import { canReadKeys, type Revisions, shownRevisions } from './key-moment.ts';
import { isStoreNewer, type Loading, load, NOT_LOADED, readOrStale, reloadMs } from './load.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

/** One node's local version of a key, or the reason why the node did not return it. */
export type ReplicaAnswer =
  | { readonly kv: KeyValue | null; readonly revision: number }
  /** Why the node did not return its version of the key: `down`, `paused` or `no answer`. */
  | { readonly problem: string };

interface LoadedKeyDetail {
  readonly history: KeyHistoryWithOptionalOrigins | null;
  readonly writers?: WriterNames;
  readonly problem: string | null;
  readonly answers: ReadonlyMap<NodeId, ReplicaAnswer>;
}

export interface KeyDetail extends Loading, LoadedKeyDetail {
  readonly key: string | null;
  /** The past moment that is loaded; null for the present. */
  readonly at: Revisions | null;
}

export const keyDetail = slot<KeyDetail>({
  ...NOT_LOADED,
  key: null,
  at: null,
  history: null,
  problem: null,
  answers: new Map(),
});

export function loadDetail(state: State, key: string): State {
  if (!canReadKeys(state) || keyDetail.get(state).loading !== null) return state;
  const at = shownRevisions(state);
  const known = findDetail(state, key);
  if (known !== null && !isOld(known, state)) return state;
  return load(known === null ? keyDetail.reset(state, { key, at }) : state, keyDetail, {
    name: 'key',
    run: ({ driver }) => readDetail(driver, key, at),
    done: (later, loaded) => keyDetail.set(later, loaded),
  });
}

/** The details of a key at the shown moment; null if none are loaded. */
export function findDetail(state: State, key: string): KeyDetail | null {
  const detail = keyDetail.get(state);
  return detail.key === key && JSON.stringify(detail.at) === JSON.stringify(shownRevisions(state))
    ? detail
    : null;
}

/**
 * Details are old if the store has changed, or if a node has not answered or lags. Those of a past
 * moment never are.
 */
function isOld({ at, loadedAt, history, answers }: KeyDetail, state: State): boolean {
  if (at !== null || loadedAt === null || state.now - loadedAt < reloadMs(state)) {
    return loadedAt === null;
  }
  const seen = history?.revision ?? 0;
  return (
    isStoreNewer(state, seen) ||
    [...answers.values()].some((answer) => 'problem' in answer || answer.revision < seen)
  );
}

export interface QueriedNode {
  readonly id: NodeId;
  readonly state: NodeProcessState;
  /** Absent for the newest revision; null if the revision at the past moment is unknown. */
  readonly revision?: number | null;
}

export const REPLICA_DEADLINE_MS = 800;
/**
 * Maximum number of versions of a key that the console loads; the command `history KEY` lists all.
 */
export const MAX_VERSIONS = 200;
/** One response may hold only one large version, but a diff and a restore need the older ones. */
export const MIN_VERSIONS = 4;

async function readVersions(
  kv: KvClient,
  key: string,
  options: ReadOptions,
): Promise<KeyHistoryWithOptionalOrigins> {
  let history = await kv.history(key, { limit: MAX_VERSIONS }, options);
  let oldest = history.versions.at(-1);
  while (history.more && oldest !== undefined && history.versions.length < MIN_VERSIONS) {
    const { versions, revision } = history;
    const page = { limit: MAX_VERSIONS - versions.length, before: oldest.revision };
    const older = await kv.history(key, page, options);
    history = { ...older, revision, versions: [...versions, ...older.versions] };
    oldest = older.versions.at(-1);
  }

  return history;
}

export async function readDetail(
  driver: ClusterDriver,
  key: string,
  at: Revisions | null,
): Promise<LoadedKeyDetail> {
  const nodes = at?.nodes ?? driver.status().nodes.map(({ id, state }) => ({ id, state }));
  const answers = nodes.map(
    async (node) => [node.id, await readReplica(driver, node, key)] as const,
  );

  const read = await readOrStale(driver.kv, at?.revision ?? null, (kv, options) =>
    readVersions(kv, key, options),
  );

  const history =
    'problem' in read
      ? { history: null, problem: read.problem }
      : { history: read.result, problem: null };

  // Only the leader is asked for the names.
  const origins =
    driver.status().leader === null
      ? []
      : (history.history?.versions.map(({ origin }) => origin) ?? []);

  return {
    ...history,
    writers: await readWriterNames(driver, key, origins),
    answers: new Map(await Promise.all(answers)),
  };
}

export async function readReplica(
  { kv }: Pick<ClusterDriver, 'kv'>,
  { id, state, revision: past }: QueriedNode,
  key: string,
): Promise<ReplicaAnswer> {
  if (state !== 'up') return { problem: state };
  if (past === null) return { problem: 'not known' };

  const asOf = past === undefined ? {} : { revision: past };
  try {
    const answer = await kv.get(key, {
      consistency: 'stale',
      node: id,
      deadlineMs: REPLICA_DEADLINE_MS,
      ...asOf,
    });
    return { ...answer, ...asOf };
  } catch (error) {
    return {
      problem: error instanceof RpcError && error.kind === 'COMPACTED' ? 'compacted' : 'no answer',
    };
  }
}

export type ReplicaVerdict = 'same' | 'behind' | 'ahead' | 'differs' | 'silent';

export interface ReplicaComparison {
  readonly node: NodeId;
  readonly verdict: ReplicaVerdict;
  readonly text: string;
  readonly other: KeyValue | null;
}

/** Each frame of an open key needs the result, and the values may be large. */
export const compareReplicas: (detail: KeyDetail) => readonly ReplicaComparison[] =
  keepRecentResults(1, compareAnswers);

function compareAnswers({ history, answers }: KeyDetail): readonly ReplicaComparison[] {
  const newest = newestOf(history, answers);
  return [...answers].map(([node, answer]): ReplicaComparison => {
    if ('problem' in answer) return { node, verdict: 'silent', text: answer.problem, other: null };
    const { kv, revision } = answer;
    const has = kv === null ? 'not there' : `rev ${kv.modRevision}  v${kv.version}`;
    if (isSame(kv, newest.kv)) return { node, verdict: 'same', text: has, other: null };
    if (revision < newest.changedAt) {
      return {
        node,
        verdict: 'behind',
        text: `${has}  has applied up to rev ${revision}`,
        other: kv,
      };
    }

    const ahead = revision > newest.seenAt;
    return { node, verdict: ahead ? 'ahead' : 'differs', text: has, other: kv };
  });
}

interface Newest {
  readonly kv: KeyValue | null;
  /** The revision of the last change, or the oldest readable one if that change is compacted. */
  readonly changedAt: number;
  readonly seenAt: number;
}

function newestOf(
  history: KeyHistoryWithOptionalOrigins | null,
  answers: KeyDetail['answers'],
): Newest {
  if (history !== null) {
    const version = history.versions[0];
    return {
      kv: version?.type === 'put' ? version.kv : null,
      changedAt: version?.revision ?? history.compactedBelow,
      seenAt: history.revision,
    };
  }

  let newest: Newest = { kv: null, changedAt: 0, seenAt: 0 };
  for (const answer of answers.values()) {
    if ('problem' in answer || answer.revision < newest.seenAt) continue;
    newest = {
      kv: answer.kv,
      changedAt: answer.kv?.modRevision ?? answer.revision,
      seenAt: answer.revision,
    };
  }

  return newest;
}

function isSame(a: KeyValue | null, b: KeyValue | null): boolean {
  return a === null || b === null
    ? a === b
    : a.modRevision === b.modRevision && a.version === b.version && a.value === b.value;
}
