/** Clusters whose members are not simply n1 to n5. */
import { asNodeId } from '../../src/base/brand.ts';
import type { ClusterStatus } from '../../src/cluster/driver.ts';
import { fakeClusterStatus } from './fake-picture.ts';

/**
 * The first `voters` nodes vote and the others learn. `outgoing`: the last voters of a joint
 * configuration. Names begin at `from`.
 */
export function withMembers(
  status: ClusterStatus,
  voters: number,
  { outgoing = 0, from = 1 } = {},
): ClusterStatus {
  const renamed: ClusterStatus = JSON.parse(
    JSON.stringify(status).replace(/"n(\d)"/g, (_, n) => `"n${Number(n) + from - 1}"`),
  );

  const ids = renamed.nodes.map(({ id }) => asNodeId(id));
  const configuration = {
    voters: ids.slice(0, voters),
    outgoing: outgoing === 0 ? [] : ids.slice(-outgoing),
    learners: ids.slice(voters, ids.length - outgoing),
  };

  const nodes = renamed.nodes.map((node) => {
    if (node.status === null) return node;
    const role = configuration.learners.includes(node.id) ? 'learner' : node.status.role;
    return { ...node, status: { ...node.status, role, configuration } };
  });

  return { ...renamed, nodes };
}

export const UNUSUAL_CLUSTERS: Readonly<Record<string, ClusterStatus>> = {
  'one node': fakeClusterStatus(1),
  'nine nodes': fakeClusterStatus(9),
  'two voters and a learner': withMembers(fakeClusterStatus(3), 2),
  'one voter and three learners': withMembers(fakeClusterStatus(4), 1),
  'a joint configuration': withMembers(fakeClusterStatus(4), 2, { outgoing: 3 }),
  'no n1': withMembers(fakeClusterStatus(5), 5, { from: 8 }),
};
