import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { asNodeId, asRevision, asTerm } from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import { ClusterStatusStore } from '../../../src/cluster/status/status-store.ts';
import { COMMAND_REGISTRY } from '../../../src/commands/registry.ts';
import { diagnoseFailure } from '../../../src/commands/remedy.ts';
import { judgeStop } from '../../../src/explain/can-stop.ts';
import { rememberLife } from '../../../src/hosting/deploy/life-file.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';
import { examine } from '../../support/findings.ts';

const OLD = 'a'.repeat(16);
const NEW = 'b'.repeat(16);

function clusterWith(lives: readonly (string | undefined)[], expectedLife?: string): ClusterStatus {
  const remote = {
    ...fakeClusterStatus(3),
    dir: null,
    operatorDir: './prod',
    ...(expectedLife && { expectedLife }),
  };
  return lives.reduce<ClusterStatus>(
    (cluster, life, at) => withNode(cluster, `n${at + 1}`, {}, { life }),
    remote,
  );
}

it.each([
  [
    'all nodes, by the folder',
    [NEW, NEW, NEW],
    OLD,
    ['n1', 'n2', 'n3'],
    /mount its data volume.*delete \.\/prod\/life\.json/,
  ],
  [
    'some nodes, by the folder',
    [OLD, NEW, NEW],
    OLD,
    ['n2', 'n3'],
    /mount its data volume.*move its data folder aside/,
  ],
  [
    'nodes that differ, without a folder',
    [OLD, NEW, NEW],
    undefined,
    ['n1', 'n2', 'n3'],
    /with the wrong store/,
  ],
])('finds another life of %s, and lets no node stop', (_, lives, expected, nodes, fix) => {
  const cluster = clusterWith(lives, expected);
  expect(examine(cluster)).toMatchObject([
    { kind: 'other-life', severity: 'error', nodes, fix: expect.stringMatching(fix) },
  ]);
  expect(judgeStop(cluster, [asNodeId('n2')]).canStop).toBe(false);
});

it('lets only the node of the wrong life stop while the real store serves', () => {
  const cluster = withNode(clusterWith([OLD, OLD, NEW], OLD), 'n3', {}, { leader: null });
  expect(['n1', 'n2', 'n3'].map((id) => judgeStop(cluster, [asNodeId(id)]).canStop)).toEqual([
    false,
    false,
    true,
  ]);
});

it('explains a refused command by the wrong life', async () => {
  const driver = {
    status: () => clusterWith([NEW, NEW, NEW], OLD),
    refresh: async () => {},
    onEvent: () => () => {},
  };
  const context = { driver, commands: COMMAND_REGISTRY, signal: new AbortController().signal };
  const hint = await diagnoseFailure(new RpcError('NO_QUORUM'), context as never);
  expect(hint).toMatch(/began from empty disks.*mount its data volume/);
});

it("shows the term of the leader's life", () => {
  const { nodes, term, ...cluster } = withNode(
    clusterWith([OLD, OLD, NEW], OLD),
    'n3',
    {},
    { leader: null, term: asTerm(99) },
  );
  const store = new ClusterStatusStore({ ...cluster, nodes });
  for (const node of nodes) store.updateNode(node.id, node);
  expect(store.status).toMatchObject({ leader: 'n1', term });
});

it('saves what was written to the empty store before it is left', () => {
  const written = withNode(
    clusterWith([NEW, NEW, NEW], OLD),
    'n2',
    {},
    { keys: 80, revision: asRevision(1_000_000) },
  );
  expect(examine(written)[0]?.fix).toMatch(
    /^if you need what was written.*backup n2.backup --from n2.*mount its data volume/,
  );
});

it('finds nothing on a node that has no life yet', () => {
  expect(examine(clusterWith([OLD, undefined, OLD], OLD))).toEqual([]);
});

it('remembers the first life that a majority reports, until the cluster gets another id', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'raftkv-life-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  expect(await rememberLife(dir, 'first', [NEW, undefined], 3)).toBeUndefined();
  expect(await rememberLife(dir, 'first', [NEW, OLD, OLD], 3)).toBe(OLD);
  expect(await rememberLife(dir, 'first', [NEW, NEW, NEW], 3)).toBe(OLD);
  expect(await rememberLife(dir, 'recovered', [NEW], 1, 'first')).toBe(NEW);
  // Nodes that lose all volumes fall back to the id in node.json.
  expect(await rememberLife(dir, 'first', [OLD], 1)).toBe(NEW);
});
