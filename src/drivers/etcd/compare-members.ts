/**
 * Compares the data of etcd's members. Each member reads its whole database for this, so it runs on
 * request only.
 *
 * Hashes are compared at one revision. They miss a member that lacks the newest revisions
 * altogether, so the revisions are compared too: a linearizable read never returns a lower revision
 * than an earlier one, on whichever member.
 */
import type { NodeId } from '../../base/brand.ts';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import type { DataComparison } from '../../cluster/driver.ts';
import type { EtcdCaller } from './caller.ts';

const READ_MS = 2_000;
const HASH_MS = 60_000;
/** A compaction or a write between the calls can make hashes incomparable. */
const MAX_ATTEMPTS = 3;

type Caller = Pick<EtcdCaller, 'call'>;

/**
 * The `silent` ones among the voters are not asked; each comes with its reason. Each voter that is
 * compared with no other is among the skipped.
 */
export async function compareMembers(
  caller: Caller,
  voters: readonly NodeId[],
  silent: ReadonlyMap<NodeId, string>,
  signal: AbortSignal,
): Promise<DataComparison> {
  if (voters.length < 2) return { groups: [], skipped: [] };
  const queried = voters.filter((node) => !silent.has(node));
  const { groups, skipped } =
    queried.length < 2
      ? { groups: [], skipped: [] }
      : await compareWithRetries(caller, queried, signal);

  const answered = queried.filter((node) => !skipped.some((each) => each.node === node));
  const alone =
    answered.length === 1
      ? answered.map((node) => ({ node, reason: 'no other member could be asked' }))
      : [];

  return {
    groups,
    skipped: [...[...silent].map(([node, reason]) => ({ node, reason })), ...skipped, ...alone],
  };
}

async function compareWithRetries(
  caller: Caller,
  nodes: readonly NodeId[],
  signal: AbortSignal,
): Promise<DataComparison> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
    const comparison = await compareOnce(caller, nodes, signal);
    if (comparison !== null) return comparison;
  }
  return {
    groups: [],
    skipped: nodes.map((node) => ({
      node,
      reason: 'the members have compacted different revisions',
    })),
  };
}

async function compareOnce(
  caller: Caller,
  nodes: readonly NodeId[],
  signal: AbortSignal,
): Promise<DataComparison | null> {
  const failures = new Map<NodeId, unknown>();
  async function queryAll<T>(query: (node: NodeId) => Promise<T>): Promise<ReadonlyMap<NodeId, T>> {
    const responses = new Map<NodeId, T>();
    const queried = nodes.filter((node) => !failures.has(node));
    await Promise.all(
      queried.map((node) =>
        query(node).then(
          (answer) => responses.set(node, answer),
          (error) => failures.set(node, error),
        ),
      ),
    );
    return responses;
  }

  const revisionOf = async (node: NodeId): Promise<number> => {
    const options = { node, signal, deadlineMs: READ_MS, needsLeader: true };
    return Number(
      (await caller.call('Range', { key: Buffer.of(0), count_only: true }, options)).header
        ?.revision,
    );
  };

  const first = await queryAll(revisionOf);
  const second = await queryAll(revisionOf);
  const newest = Math.max(...first.values());
  const hashes = await queryAll(async (node) => {
    const own = second.get(node) ?? 0;
    return own < newest
      ? { revision: own, hash: null, compacted: null }
      : hashAt(caller, node, newest, signal);
  });

  const bases = [...hashes.values()].flatMap(({ revision, compacted }) =>
    compacted === null ? [] : `${revision} ${compacted}`,
  );
  if (new Set(bases).size > 1) return null;

  const groups = Map.groupBy(
    nodes.filter((node) => hashes.has(node)),
    (node) => {
      const { revision, hash } = hashes.get(node) ?? {};
      return hash === null
        ? `revision ${revision}, after others had ${newest}`
        : `hash ${hash} at revision ${revision}`;
    },
  );

  return {
    groups: [...groups]
      .map(([data, same]) => ({ nodes: same, data }))
      .sort((a, b) => b.nodes.length - a.nodes.length),
    skipped: nodes
      .filter((node) => failures.has(node))
      .map((node) => ({ node, reason: reasonOf(failures.get(node)) })),
  };
}

async function hashAt(
  caller: Caller,
  node: NodeId,
  revision: number,
  signal: AbortSignal,
): Promise<{ readonly revision: number; readonly hash: number; readonly compacted: number }> {
  try {
    const { hash, compact_revision, header } = await caller.call(
      'HashKV',
      { revision },
      { node, signal, deadlineMs: HASH_MS },
    );
    return {
      revision: revision || Number(header?.revision),
      hash,
      compacted: Number(compact_revision),
    };
  } catch (error) {
    // Some releases hash the revision of the last compaction only as "the newest".
    if (revision === 0 || !(error instanceof RpcError) || error.kind !== 'COMPACTED') throw error;
    return hashAt(caller, node, 0, signal);
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof RpcError && error.kind === 'METHOD_NOT_FOUND') {
    return 'this port does not serve HashKV';
  }
  const isDenied =
    error instanceof RpcError &&
    ['etcd-login', 'etcd-permission'].includes(error.data.reason ?? '');
  return isDenied ? 'this needs a user with the role root' : errorMessageOf(error);
}
