/**
 * Collects what the nodes know about their clients. Each node knows only those that are connected
 * to it.
 */

import type { NodeId } from '../../base/brand.ts';
import { defined } from '../../base/defined.ts';
import { RpcError } from '../../base/errors.ts';
import { didYouMean } from '../../base/text/suggest.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import type {
  ClientList,
  ClusterStatus,
  KeyStorageUsageByPrefix,
  ListedClient,
  ObservedNode,
  UsageOptions,
} from '../../cluster/driver.ts';
import type { PrefixUsageAnswer } from '../../protocol/calls/answers.ts';
import type { RpcMethodParams } from '../../protocol/calls/methods.ts';

const ASK = { deadlineMs: 2_000, retry: false };

type Writer = KeyStorageUsageByPrefix['rows'][number]['writers'][number];

export async function listClients(
  client: ClusterClient,
  { dir, nodes }: ClusterStatus,
): Promise<ClientList> {
  const ask = async ({ id: node, state }: ObservedNode): Promise<ClientList> => {
    const missing = (reason: string): ClientList => ({ clients: [], unlisted: [{ node, reason }] });
    // Only the processes of a local cluster can be seen without asking.
    if (dir !== null && state !== 'up') return missing(`it is ${state}`);

    try {
      const { clients } = await client.call('node.clients', {}, { ...ASK, node });
      return { clients: clients.map((each) => ({ node, ...each })), unlisted: [] };
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      return missing('it does not answer');
    }
  };

  const lists = await Promise.all(nodes.map(ask));
  const [newest] = nodes
    .flatMap(({ status }) => status ?? [])
    .sort((one, other) => other.appliedIndex - one.appliedIndex);

  return {
    clients: lists.flatMap(({ clients }) => clients).sort(byName),
    unlisted: lists.flatMap(({ unlisted }) => unlisted),
    leases: newest?.leases,
  };
}

/**
 * Warns of a fault for a client that no node knows, since a mistyped name would otherwise go
 * unnoticed.
 */
export function warnOfUnknownClient(name: string, { clients }: ClientList): readonly string[] {
  const names = [...new Set(clients.flatMap((client) => client.name ?? []))];
  if (names.includes(name)) return [];
  const advice = didYouMean(name, names) ?? 'the command clients lists the names';
  return [
    `Warning: no client named ${name} has connected, so the fault has no effect until one does (${advice}).`,
  ];
}

function byName({ name: one }: ListedClient, { name: other }: ListedClient): number {
  return one === null || other === null
    ? Number(one === null) - Number(other === null)
    : one.localeCompare(other, 'en');
}

/** A node of 0.15.0 has no pages, so its report may end with a row for all further keys. */
export async function readUsage(
  client: ClusterClient,
  status: ClusterStatus,
  leader: NodeId,
  prefix: string,
  { isWhole = false, separators, signal }: UsageOptions = {},
): Promise<KeyStorageUsageByPrefix> {
  const read = (start?: string): Promise<PrefixUsageAnswer> =>
    readUsagePage(client, status, leader, { prefix, ...defined({ separators, start }) }, signal);
  const { next, ...report } = await read();
  if (next === undefined || !isWhole) return report;

  const rows: PrefixUsageAnswer['rows'][number][] = [];
  for (let start: string | undefined = prefix; start !== undefined;) {
    const page: PrefixUsageAnswer = await read(start);
    rows.push(...page.rows);
    start = page.next;
  }

  rows.sort((one, other) => other.bytes - one.bytes);
  return { ...report, rows, keys: rows.reduce((sum, { keys }) => sum + keys, 0) };
}

/**
 * Asks the leader. The followers name the clients of etcd's API whose writes they have forwarded.
 */
async function readUsagePage(
  client: ClusterClient,
  { nodes }: ClusterStatus,
  leader: NodeId,
  query: RpcMethodParams<'kv.usage'>,
  signal: AbortSignal | undefined,
): Promise<PrefixUsageAnswer> {
  const report = await client.call('kv.usage', query, { node: leader, ...defined({ signal }) });
  if (!report.rows.some(({ writers }) => writers.some(isUnnamed))) return report;

  const followers = nodes.filter(
    ({ id, state, status }) => id !== leader && state === 'up' && status?.etcdApi !== undefined,
  );

  const answers = await Promise.all(
    followers.map(({ id }) =>
      client.call('kv.usage', query, { ...ASK, node: id }).catch(() => null),
    ),
  );

  const rows = Map.groupBy(
    answers.flatMap((answer) => answer?.rows ?? []),
    (row) => row.prefix,
  );

  const writersOf = (name: string): readonly Writer[] =>
    (rows.get(name) ?? []).flatMap(({ writers }) => writers);
  return {
    ...report,
    rows: report.rows.map((row) => ({
      ...row,
      writers: nameWriters(row.writers, writersOf(row.prefix)),
    })),
  };
}

const isUnnamed = ({ name, session }: Writer): boolean => session === null && name === null;

/** Moves writes from the leader's unnamed writer to the names that the followers know. */
function nameWriters(own: readonly Writer[], others: readonly Writer[]): readonly Writer[] {
  let unnamed = own.find(isUnnamed)?.writes ?? 0;
  const counts = new Map(
    own.filter(({ session }) => session === null).map(({ name, writes }) => [name, writes]),
  );

  for (const { name, session, writes } of others) {
    if (session !== null || name === null) continue;
    // The nodes count at slightly different revisions.
    const moved = Math.min(writes, unnamed);
    counts.set(name, (counts.get(name) ?? 0) + moved);
    unnamed -= moved;
  }

  counts.set(null, unnamed);
  const sessionless = [...counts].flatMap(([name, writes]) =>
    writes === 0 ? [] : { session: null, name, writes },
  );

  return [...own.filter(({ session }) => session !== null), ...sessionless].sort(
    (a, b) => b.writes - a.writes,
  );
}
