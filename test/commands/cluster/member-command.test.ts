import { describe, expect, it } from 'vitest';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';
import { fakeStatus } from '../../support/fake-status.ts';
import { clusterStatusOf, contextOf, fakeCluster } from '../fake-cluster.ts';

function clusterOfThree() {
  const status = clusterStatusOf(3);
  const voters = status.nodes.slice(0, 2).map(({ id }) => id);
  const learners = status.nodes.slice(2).map(({ id }) => id);
  const configuration = { voters, outgoing: [], learners };
  const nodes = status.nodes.map((node) => ({
    ...node,
    status: fakeStatus(node.id, { configuration, version: '0.2.0' }),
  }));
  return fakeCluster({ ...status, nodes }, ['member-changes']);
}

describe('member', () => {
  it('lists who votes, the versions, and how many may fail', async () => {
    const { lines, json } = await runShellLine('member', contextOf(clusterOfThree()));
    expect(lines).toEqual([
      'MEMBER  ROLE     STATE  VERSION  URL',
      'n1      voter    up     0.2.0    ws://127.0.0.1:7001/',
      'n2      voter    up     0.2.0    ws://127.0.0.1:7002/',
      'n3      learner  up     0.2.0    ws://127.0.0.1:7003/',
      '2 voters, quorum 2: tolerates no failure',
    ]);

    expect(json).toMatchObject({
      quorum: 2,
      mayFail: 0,
      nodes: [{ id: 'n1', role: 'voter' }, {}, { role: 'learner' }],
    });
  });

  it('counts only the nodes that answer', async () => {
    const cluster = fakeCluster(withNode(fakeClusterStatus(3), 'n3', { state: 'down' }, null), [
      'member-changes',
    ]);
    const { lines, json } = await runShellLine('member', contextOf(cluster));
    expect(lines.at(-1)).toBe(
      '3 voters, quorum 2: tolerates no failure, since n3 is not available',
    );
    expect(json).toMatchObject({ mayFail: 0 });
  });

  it('lists also where nothing may be changed, and changes nothing there', async () => {
    const cluster = clusterOfThree();
    const context = contextOf(cluster, { readOnlyReason: 'this console only looks' });
    expect((await runShellLine('member ls', context)).exit).toBe(0);
    expect((await runShellLine('member remove n2', context)).lines.join()).toContain('only looks');
    expect(cluster.actions).toEqual([]);
  });

  it.each([
    [
      'member add',
      {
        type: 'add-member',
        node: null,
        address: null,
        out: null,
        staysLearner: false,
        force: false,
      },
    ],
    [
      'member add n4 --learner',
      { type: 'add-member', node: 'n4', address: null, staysLearner: true },
    ],
    [
      'member add n4=host4:7000 --out prod',
      { type: 'add-member', node: 'n4', address: { host: 'host4', port: 7_000 }, out: 'prod' },
    ],
    ['member remove 2 --force', { type: 'remove-member', node: 'n2', force: true }],
    ['member promote n3', { type: 'promote-member', node: 'n3' }],
    [
      'member update n2=host9:7001',
      { type: 'update-member', node: 'n2', address: { host: 'host9', port: 7_001 } },
    ],
  ])('%s asks for that change', async (line, action) => {
    const cluster = clusterOfThree();
    expect((await runShellLine(line, contextOf(cluster))).exit).toBe(0);
    expect(cluster.actions).toMatchObject([action]);
  });

  it.each([
    ['member remve n2', 'did you mean remove?'],
    ['member remove', 'member remove n2'],
    ['member remove n9', 'the nodes are n1, n2, n3'],
    ['member remove m2', 'the nodes are n1, n2, n3'],
    ['member remove leadr', 'did you mean leader?'],
    ['member remove n12', 'the nodes are n1, n2, n3'],
    ['member promote n3=host3:7000', 'member promote n3'],
    ['member add n4=host4', 'NAME=HOST:PORT'],
  ])('%s is refused with what to type', async (line, next) => {
    const cluster = clusterOfThree();
    const result = await runShellLine(line, contextOf(cluster));
    expect(result.exit).toBe(2);
    expect(result.lines.join('\n')).toContain(next);
    expect(cluster.actions).toEqual([]);
  });
});
