/**
 * Loads the details of one key that the console displays: its history from the cluster, and its value from each node separately.
 * Never rejects.
 */

import type { NodeId } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import type { ClusterDriver, NodeProcessState } from '../../ops/cluster/driver.ts';
import { atRevision } from '../../ops/cluster/recording/past-keys.ts';
import { commandResultFromError } from '../../ops/commands/failure.ts';
import type { LoadedKeyDetail, RecordedNodeRevisions, ReplicaKeyResponse } from '../state/loaded-key.ts';

interface AskedNode {
  readonly id: NodeId;
  readonly state: NodeProcessState;
  /**
   * Past revision at which the key is read from this node. Absent: the newest revision. Null: the node's revision at that moment
   * is not known.
   */
  readonly revision?: number | null;
}

const HISTORY_DEADLINE_MS = 1_500;
const REPLICA_DEADLINE_MS = 800;
/** Maximum number of versions of a key that the console loads; the command `history KEY` lists all. */
const MAX_VERSIONS = 200;

/**
 * Loads the history of a key and its value on each node, as they are in the present or, with `at`, as they were at that past
 * moment.
 */
export async function loadKeyDetail(
  driver: ClusterDriver,
  key: string,
  at: RecordedNodeRevisions | null,
): Promise<LoadedKeyDetail> {
  const nodes = at?.nodes ?? driver.status().nodes.map(({ id, state }) => ({ id, state }));
  const answers = nodes.map(async (node) => [node.id, await askReplica(driver, node, key)] as const);
  const [history, replicas] = await Promise.all([askHistory(driver, key, at), Promise.all(answers)]);
  return { ...history, answers: new Map(replicas) };
}

/**
 * Requests a key's history with a quorum; if that fails, from any node. The history at a past revision can be read from any node.
 */
async function askHistory(
  { kv }: ClusterDriver,
  key: string,
  at: RecordedNodeRevisions | null,
): Promise<Pick<LoadedKeyDetail, 'history' | 'problem'>> {
  const page = { limit: MAX_VERSIONS };
  const options = { deadlineMs: HISTORY_DEADLINE_MS };
  try {
    if (at !== null) return { history: await atRevision(kv, at.revision).history(key, page, options), problem: null };
    return { history: await kv.history(key, page, options), problem: null };
  } catch (first) {
    if (at !== null) return { history: null, problem: whyUnread(first) };
    try {
      return { history: await kv.history(key, page, { ...options, consistency: 'stale' }), problem: null };
    } catch (error) {
      return { history: null, problem: whyUnread(error) };
    }
  }
}

function whyUnread(error: unknown): string {
  return commandResultFromError(error, false).lines[0] ?? 'The history cannot be read.';
}

/**
 * Reads a key from one node. For a past moment, reads the newest revision that the node had applied then, unless it is compacted.
 */
async function askReplica(
  { kv }: ClusterDriver,
  { id, state, revision: past }: AskedNode,
  key: string,
): Promise<ReplicaKeyResponse> {
  if (state !== 'up') return { problem: state };
  if (past === null) return { problem: 'not known' };
  const asOf = past === undefined ? {} : { revision: past };
  try {
    const answer = await kv.get(key, { consistency: 'stale', node: id, deadlineMs: REPLICA_DEADLINE_MS, ...asOf });
    return { ...answer, ...asOf };
  } catch (error) {
    return { problem: error instanceof RpcError && error.kind === 'COMPACTED' ? 'forgotten' : 'no answer' };
  }
}
