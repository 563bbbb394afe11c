/**
 * Members that change while the cluster runs, with real processes: what consoles, files and nodes
 * without a disk make of it.
 */

import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import type { ClusterAction } from '../../src/cluster/actions.ts';
import { openLocalCluster } from '../../src/drivers/native/open-driver.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { freshHome, ids, until } from './in-home.ts';
import { Machines } from './machines.ts';

const home = freshHome();
const ADD: ClusterAction = {
  type: 'add-member',
  node: null,
  address: null,
  out: null,
  staysLearner: false,
  force: false,
};
const N2 = asNodeId('n2');
const N3 = asNodeId('n3');

describe('a cluster of this machine', () => {
  it('updates an open console, and its limits on faults, when another program adds a member', async () => {
    const cluster = await embeddedCluster({ nodes: 2 });
    const console = await openLocalCluster('default', { home: cluster.home });
    onTestFinished(() => console.close());
    const other = await openLocalCluster('default', { home: cluster.home, watch: false });
    onTestFinished(() => other.close());
    await other.act(ADD);
    await until(() => (console.status().nodes.length === 3 ? true : null));
    await console.act({ type: 'isolate', nodes: [N3], forMs: null });
    await until(() =>
      console.status().nodes.find(({ id }) => id === N3)?.status?.leader === null ? true : null,
    );

    await console.act({ type: 'heal', fault: null });
    // One node is a minority of three, but not of the two that there were when the console was
    // opened.
    const rot = (node: typeof N2): ClusterAction => ({
      type: 'rot',
      nodes: [node],
      seed: 1,
      force: false,
    });

    await console.act(rot(N3));
    // The fault would kill the process of a running node, which for n2 is this one.
    await cluster.stopNode(N2);
    await expect(console.act(rot(N2))).rejects.toThrow('would damage 2 of 3 voters');
  });
});

it.runIf(RUNS_FULL_SEARCHES)(
  'refills an empty disk after the other first members have left',
  async () => {
    const machines = await Machines.create(join(home.path, '.machines'), 6);
    home.atEnd(() => machines.stopAll());
    await machines.init();
    for (const id of ['n1', 'n2', 'n3']) machines.start(id);
    await machines.untilVoters('n1', 'n2', 'n3');
    await machines.run('put user:42 ann');
    for (const id of ['n4', 'n5']) {
      await machines.run(`member add ${id}=host${id.slice(1)}:7000`);
      machines.start(id);
      await machines.untilVoters(...ids(Number(id.slice(1))));
    }

    for (const id of ['n1', 'n2']) {
      await machines.run(`member remove ${id}`);
      await machines.stop(id);
    }

    await machines.untilVoters('n3', 'n4', 'n5');
    await machines.kill('n3');
    machines.loseDisk('n3');
    machines.start('n3');
    await machines.untilVoters('n3', 'n4', 'n5');
    await machines.stop('n4');

    // A majority only with the vote of n3. It has another name for the same machine now.
    const address = machines.addressed('host6:7000').replace('127.0.0.1', 'localhost');
    expect(await machines.run('get user:42')).toBe('ann');
    machines.start('n4');
    await machines.run(`member update n3=${address}`);
    await machines.stop('n3');
    machines.start('n3');
    await machines.untilVoters('n3', 'n4', 'n5');
    expect(await machines.run('member')).toContain(`wss://${address}/`);
  },
  120_000,
);
