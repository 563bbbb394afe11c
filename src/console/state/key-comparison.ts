/**
 * The newest keys of the majority, and their values on the nodes that are cut off or far behind.
 */

import type { KvClient } from '../../client/kv-client.ts';
import { findLeaderNode, lacksMetrics } from '../../explain/log-cells.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import { groupNodes } from './node-groups.ts';
import {
  listKeysChangedAfter,
  loadRecentKeys,
  pauseMsFor,
  REPLAYED_REVISIONS,
  RETRY_MS,
  type RecentKeysPage,
  type RecentKeysRequest,
} from './read-recent-keys.ts';
import {
  type ClusterMoment,
  findStaleNodes,
  isSameNode,
  type NodeKeys,
  readNodeKeys,
  SMALL_STORE_KEYS,
  type StaleNode,
  valueOn,
} from './stale-keys.ts';
import { isTrafficKey } from './traffic-generator.ts';

/** The nodes to read, as their statuses describe them. */
export interface KeySource extends Pick<RecentKeysRequest, 'node' | 'revision' | 'keys'> {
  /** Changes when keys may have changed. */
  readonly progress: number;
  readonly stale: readonly StaleNode[];
}

export interface KeyComparison extends RecentKeysPage {
  readonly copies: readonly NodeKeys[];
}

export interface ListedKey {
  readonly key: string;
  /** Null for a key that only stale nodes have. */
  readonly kv: KeyValue | null;
}

/** In a large store, each compared key takes a call to each stale node. */
export const MAX_COMPARED_KEYS = 32;

/**
 * The leader or, without one, the running node with the newest revision. In a partition it is on
 * the side of the majority.
 */
export function findKeySource(state: ClusterMoment): KeySource | null {
  const { status, moment } = state;
  const side = groupNodes(status).find(({ hasQuorum }) => hasQuorum)?.nodes ?? status.nodes;
  const leader = findLeaderNode(status);
  const [newest] = side
    .filter((node) => node.status !== null && (node.state === 'up' || moment !== null))
    .sort((a, b) => (b.status?.revision ?? 0) - (a.status?.revision ?? 0));

  const node = leader?.status == null || !side.includes(leader) ? newest : leader;
  if (node?.status == null) return null;

  const { revision, appliedIndex, keys } = node.status;
  const source = {
    node: node.id,
    keys: lacksMetrics(node) ? null : keys,
    stale: findStaleNodes(state, node),
  };

  return status.polling === undefined || moment !== null
    ? { ...source, revision, progress: revision }
    : { ...source, revision: null, progress: appliedIndex };
}

export const isSameSource = (a: KeySource, b: KeySource | null): boolean =>
  a.node === b?.node &&
  a.progress === b.progress &&
  a.stale.length === b.stale.length &&
  a.stale.every((node, i) => isSameNode(node, b.stale[i]));

/** Whether a read has failed that may succeed later. */
export const isIncomplete = ({ problem, copies }: KeyComparison): boolean =>
  problem !== null || copies.some((copy) => copy.problem === 'no answer' && !copy.node.isSilent);

/** Never rejects. */
export async function compareKeys(
  kv: KvClient,
  request: RecentKeysRequest & Pick<KeySource, 'stale'>,
  known: readonly NodeKeys[],
): Promise<KeyComparison> {
  const missed = await Promise.all(
    request.stale.map((node) => findMissedKeys(kv, request, node, known)),
  );

  const pinned = [...(request.pinned ?? []), ...missed.flatMap((keys) => keys ?? [])];
  const page = { ...(await loadRecentKeys(kv, { ...request, pinned })), copies: [] };
  if (page.problem !== null || request.stale.length === 0) return page;

  const unread = request.stale.map(
    (node): NodeKeys => ({ node, values: new Map(), isComplete: false, problem: null }),
  );

  const listed = listKeys({ ...page, copies: unread }, pinned).slice(0, MAX_COMPARED_KEYS);
  const keys = [...listed.map(({ key }) => key), ...page.deleted];
  const copies = await Promise.all(
    request.stale.map(async (node, i) => ({
      ...(await readNodeKeys(kv, node, keys, known)),
      missed: missed[i],
    })),
  );

  const cached = new Set(known.flatMap(({ values }) => [...values.values()]));
  const read = copies
    .flatMap(({ values }) => [...values.values()])
    .filter((value) => !cached.has(value));

  const retryMs = isIncomplete({ ...page, copies }) ? RETRY_MS : 0;
  return {
    ...page,
    copies,
    pauseMs: read.reduce((sum, value) => sum + pauseMsFor(value), page.pauseMs + retryMs),
  };
}

/**
 * The newest changes may all be to a few busy keys, so the first changes that a node has missed are
 * read too, and only once.
 */
async function findMissedKeys(
  kv: KvClient,
  { node: source, revision, keys }: RecentKeysRequest,
  node: StaleNode,
  known: readonly NodeKeys[],
): Promise<readonly string[] | undefined> {
  const isSmall = keys !== null && keys <= SMALL_STORE_KEYS;
  if (isSmall || (revision ?? 0) - node.storeRevision <= REPLAYED_REVISIONS) return undefined;
  return (
    known.find((each) => isSameNode(node, each.node))?.missed ??
    listKeysChangedAfter(kv, source, node.storeRevision)
  );
}

/**
 * 0: a stale node has another value. 1: it has another revision of the key. 2: no difference is
 * known.
 */
export function rankDifference({ key, kv }: ListedKey, copies: readonly NodeKeys[]): number {
  const ranks = copies.map((copy) => {
    const own = valueOn(copy, key);
    if (own === undefined) return kv === null || kv.modRevision > copy.node.storeRevision ? 1 : 2;
    if (own?.value !== kv?.value) return 0;
    return own?.modRevision === kv?.modRevision ? 2 : 1;
  });
  return Math.min(2, ...ranks);
}

/**
 * Keys that differ between the nodes come first. Otherwise pinned keys come before the user's other
 * keys, and those of the traffic are last. They are sorted by name, so that they stay in place.
 */
export function listKeys(
  { rows, deleted, count, copies }: KeyComparison,
  pinned: readonly string[] = [],
): readonly ListedKey[] {
  const isDeleted = (key: string): boolean =>
    count === rows.length ? rows.every((row) => row.key !== key) : deleted.includes(key);
  const held = copies.flatMap(({ values }) => [...values.values()].filter((kv) => kv !== null));
  const gone = [...new Set(held.map(({ key }) => key))]
    .filter(isDeleted)
    .map((key) => ({ key, kv: null }));

  // A deletion has no revision to sort by, but it is newer than all that the stale nodes have.
  const newestHeld = Math.max(0, ...held.map(({ modRevision }) => modRevision));
  const newer = rows.filter(({ modRevision }) => modRevision > newestHeld).length;
  const all = rows.map((kv): ListedKey => ({ key: kv.key, kv })).toSpliced(newer, 0, ...gone);
  const {
    first = [],
    own = [],
    traffic = [],
  } = Object.groupBy(all, ({ key }) => {
    if (pinned.includes(key)) return 'first';
    return isTrafficKey(key) ? 'traffic' : 'own';
  });

  const listed = [...first, ...own, ...traffic.sort((a, b) => (a.key < b.key ? -1 : 1))];
  return copies.length === 0
    ? listed
    : listed.sort((a, b) => rankDifference(a, copies) - rankDifference(b, copies));
}
