/**
 * Parses the names by which commands select nodes: `n2`, `2`, `n1,n3`, `leader`, `followers`,
 * `random`, `selected`, `all`, `minority`, `!leader`.
 */

import type { NodeId } from '../base/brand.ts';
import { didYouMean } from '../base/text/suggest.ts';
import { UsageError } from '../base/usage-error.ts';
import type { ClusterStatus, ObservedNode } from '../cluster/driver.ts';
import { parseClientEnd } from '../cluster/faults/client-faults.ts';
import { bridgePartitionGroups, ringPartitionGroups } from '../cluster/faults/presets.ts';
import { listVoters } from '../explain/connectivity.ts';
import { isReporting } from '../explain/diagnosis/reports.ts';

export interface NodeSelectionContext {
  readonly status: ClusterStatus;
  readonly marked: readonly NodeId[];
  readonly cursor: NodeId | null;
  /** Returns a random number, uniformly distributed in [0, 1), to select the nodes of `random`. */
  readonly random: () => number;
  /**
   * Whether the nodes get a new fault. `followers` then spares a leader that is down or has just
   * lost its role.
   */
  readonly isForFault?: boolean;
}

export const NODE_SELECTOR_KEYWORDS: ReadonlyMap<string, string> = new Map([
  ['leader', 'the current leader'],
  ['followers', 'all nodes except the leader'],
  ['random', 'one of the running nodes'],
  ['minority', 'as many followers as a minority can have'],
  ['majority', 'all nodes except the minority'],
  ['selected', 'the nodes selected in the console, else the one under the cursor'],
  ['all', 'every node'],
]);

/** Whether the nodes that `text` selects depend on the leader, the voters or the running nodes. */
export const namesRole = (text: string): boolean =>
  /\b(?:leader|followers|minority|majority|random)\b/.test(text);

/**
 * Parses `n1,n3` or `!leader`. The result is in cluster order, distinct and never empty. Throws
 * UsageError.
 */
export function parseNodeSet(text: string, scope: NodeSelectionContext): readonly NodeId[] {
  const selected = new Set<NodeId>();
  // npm's launcher for PowerShell passes `n1,n3` on as `n1 n3`.
  for (const name of text.trim().split(/\s*,\s*|\s+/)) {
    if (name === '') {
      throw new UsageError(`"${text}" has an empty name`, {
        next: 'write n1,n3 without a comma at the ends',
      });
    }
    for (const id of evaluate(name, scope)) selected.add(id);
  }

  const ordered = idsOf(scope).filter((id) => selected.has(id));
  if (ordered.length === 0) {
    throw new UsageError(`"${text}" matches no node`, {
      next: `the nodes are ${idsOf(scope).join(', ')}`,
    });
  }

  return ordered;
}

/** Parses text that must select exactly one node, such as `n2` or `leader`. Throws UsageError. */
export function parseSingleNodeId(text: string, scope: NodeSelectionContext): NodeId {
  const [first, ...others] = parseNodeSet(text, scope);
  if (first === undefined || others.length > 0) {
    throw new UsageError(`"${text}" names several nodes`, { next: 'name one node' });
  }
  return first;
}

export const PARTITION_LAYOUT_KEYWORDS: ReadonlyMap<string, string> = new Map([
  ['ring', 'each node reaches only the two beside it'],
  ['bridge', 'two halves that see each other only through one node: bridge n3'],
]);

/**
 * Parses the groups of a network partition, such as `n1,n2 / n3,n4,n5`; `|` also separates groups.
 * A single group is cut off from all other nodes. Nodes in no group form one more group. A node in
 * two groups can reach both. `ring` and `bridge n3` are named layouts. Throws a UsageError.
 */
export function parsePartitionGroups(
  text: string,
  scope: NodeSelectionContext,
): readonly (readonly NodeId[])[] {
  const [name = '', bridge, ...others] = text.trim().split(/\s+/);
  if (PARTITION_LAYOUT_KEYWORDS.has(name) && others.length === 0) {
    return name === 'ring' ? ringGroups(bridge, scope) : bridgeGroups(bridge, scope);
  }
  return listedGroups(text, scope);
}

function ringGroups(
  after: string | undefined,
  scope: NodeSelectionContext,
): readonly (readonly NodeId[])[] {
  const ids = idsOf(scope);
  if (after !== undefined) {
    throw new UsageError('a ring takes all nodes', { next: 'write partition ring' });
  }
  if (ids.length < 4) {
    throw new UsageError('a ring needs at least 4 nodes', { next: 'cut a link: cut n1 n2 --both' });
  }
  return ringPartitionGroups(ids);
}

function bridgeGroups(
  name: string | undefined,
  scope: NodeSelectionContext,
): readonly (readonly NodeId[])[] {
  const ids = idsOf(scope);
  if (ids.length < 3) {
    throw new UsageError('a bridge needs at least 3 nodes', {
      next: 'cut a link: cut n1 n2 --both',
    });
  }
  const middle =
    name === undefined ? ids[Math.floor(ids.length / 2)] : parseSingleNodeId(name, scope);
  return middle === undefined ? [] : bridgePartitionGroups(ids, middle);
}

function listedGroups(text: string, scope: NodeSelectionContext): readonly (readonly NodeId[])[] {
  const groups = text.split(/[/|]/).map((group) => parseNodeSet(group.trim(), scope));
  const placed = new Set(groups.flat());
  for (const [i, group] of groups.entries()) {
    const holder = groups.find((other, k) => k !== i && group.every((id) => other.includes(id)));
    if (holder !== undefined) {
      throw new UsageError(`${group.join(',')} is also part of ${holder.join(',')}`, {
        next: 'name each node once, n1,n2 / n3,n4,n5, or use one node as a bridge: n1,n2,n3 / n3,n4,n5',
      });
    }
  }

  const left = idsOf(scope).filter((id) => !placed.has(id));
  const all = left.length > 0 ? [...groups, left] : groups;
  if (all.length < 2) {
    throw new UsageError('a partition needs two sides', {
      next: 'write partition n1,n2 / n3,n4,n5',
    });
  }

  return all;
}

function idsOf(scope: NodeSelectionContext): readonly NodeId[] {
  return scope.status.nodes.map((node) => node.id);
}

function evaluate(name: string, scope: NodeSelectionContext): readonly NodeId[] {
  const ids = idsOf(scope);
  if (name.startsWith('!')) {
    const excluded = new Set(evaluate(name.slice(1), scope));
    return ids.filter((id) => !excluded.has(id));
  }

  const byName = ids.find((id) => id === name) ?? ids.find((id) => id === `n${name}`);
  if (byName !== undefined) return [byName];

  const named = scope.status.nodes.filter((node) => isCalled(node, name));
  if (named.length > 1) {
    throw new UsageError(`"${name}" matches several nodes`, {
      next: `name one: ${named.map(({ id }) => id).join(', ')}`,
    });
  }
  if (named.length === 1) return named.map(({ id }) => id);

  return evaluateWord(name, scope, ids);
}

/**
 * Members of etcd also go by their other names, and by the cut form that a table shows: `…plane-2`.
 */
function isCalled({ id, names }: ObservedNode, name: string): boolean {
  if (names === undefined) return false;
  const end = /^(?:…|\.\.\.)(.+)/.exec(name)?.[1];
  if (end !== undefined) return id.endsWith(end);
  // etcdctl prints some ids with leading zeros.
  return names.includes(name) || names[1]?.padStart(16, '0') === name;
}

function evaluateWord(
  name: string,
  scope: NodeSelectionContext,
  ids: readonly NodeId[],
): readonly NodeId[] {
  switch (name) {
    case 'all':
      return ids;
    case 'leader':
      return [leaderOf(scope)];
    case 'followers':
      return scope.isForFault
        ? followersOfLastLeader(scope.status)
        : ids.filter((id) => id !== scope.status.leader);
    case 'minority':
      return minority(scope);
    case 'majority': {
      const few = new Set(minority(scope));
      return ids.filter((id) => !few.has(id));
    }
    case 'random':
      return [randomNode(scope)];
    case 'selected':
    case 'marked':
      return markedNodes(scope);
    default:
      if (parseClientEnd(name) !== null) {
        throw new UsageError(`"${name}" is not a node`, {
          next: `to cut it off from all nodes: cut ${name} all --both`,
        });
      }
      throw new UsageError(`there is no node "${name}"`, { next: suggestNode(name, ids) });
  }
}

/**
 * Nodes have similar names, so they are only listed. Suggesting one after a repeated
 * `member remove` would cost a node.
 */
function suggestNode(name: string, ids: readonly NodeId[]): string {
  return didYouMean(name, [...NODE_SELECTOR_KEYWORDS.keys()]) ?? `the nodes are ${ids.join(', ')}`;
}

function leaderOf({ status }: NodeSelectionContext): NodeId {
  if (status.leader === null) {
    throw new UsageError('there is no leader now', {
      next: 'name a node, or wait for an election',
    });
  }
  return status.leader;
}

/**
 * If the last leader is unknown, it is most likely a node that does not answer. If none answers,
 * none is spared.
 */
function followersOfLastLeader(cluster: ClusterStatus): readonly NodeId[] {
  const last = findLastLeader(cluster);
  const sparesSilent = last === null && cluster.nodes.some(isReporting);
  return cluster.nodes
    .filter((node) => (sparesSilent ? isReporting(node) : node.id !== last))
    .map(({ id }) => id);
}

function findLastLeader({ leader, nodes, term }: ClusterStatus): NodeId | null {
  const statuses = nodes
    .flatMap(({ status }) => status ?? [])
    .sort((one, other) => other.term - one.term);
  // A leader that is cut off keeps its role for a while after it has been replaced.
  if (leader !== null && !statuses.some((status) => status.id === leader && status.term < term)) {
    return leader;
  }

  // An entry of a later term shows that another node has led since.
  const ledTerm = Math.max(...statuses.map(({ lastTerm }) => lastTerm));
  const named = statuses.find((status) => status.leader !== null && status.term >= ledTerm)?.leader;

  // A leader that has lost its followers steps down and names no leader, but the votes of its term
  // remain.
  const [elected, rival] = new Set(
    statuses.flatMap((status) => (status.term === ledTerm ? (status.votedFor ?? []) : [])),
  );

  // If only one node answers, it may be that leader.
  const [only, second] = nodes.filter(isReporting);
  return (
    named ??
    (rival === undefined ? elected : null) ??
    (second === undefined ? only?.id : null) ??
    null
  );
}

function minority({ status: cluster }: NodeSelectionContext): readonly NodeId[] {
  const voters = listVoters(cluster);
  const count = Math.floor((voters.length - 1) / 2);
  if (count <= 0) {
    throw new UsageError('a cluster this small has no minority', { next: 'name a node' });
  }
  const others = voters.filter((id) => id !== cluster.leader);
  return others.slice(-count);
}

function randomNode({ status, random }: NodeSelectionContext): NodeId {
  const up = status.nodes.filter((node) => node.state === 'up');
  const pool = up.length > 0 ? up : status.nodes;
  const node = pool[Math.min(pool.length - 1, Math.floor(random() * pool.length))];
  if (node === undefined) {
    throw new UsageError('the cluster has no nodes', { next: 'start one: raftkv-tui start 5' });
  }
  return node.id;
}

function markedNodes({ marked: selected, cursor }: NodeSelectionContext): readonly NodeId[] {
  if (selected.length > 0) return selected;
  if (cursor === null) {
    throw new UsageError('no node is selected', {
      next: 'select nodes with Space in the console, or name them',
    });
  }
  return [cursor];
}
