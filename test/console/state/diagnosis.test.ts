import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId } from '../../../src/base/brand.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import { healthOf } from '../../../src/console/state/diagnosis.ts';
import { roleName } from '../../../src/console/widgets/nodes.ts';
import {
  fakeClusterStatus,
  fakeFault,
  fakeIds,
  fakeLog,
  fakePeer,
  withNode,
} from '../../support/fake-picture.ts';
import { sceneStatus } from '../../support/fake-scene.ts';
import { examine } from '../../support/findings.ts';

function summarize(status: ClusterStatus) {
  const { severity, texts } = healthOf({ status }, examine(status));
  return { severity, text: texts[0] };
}

const down = (status: ClusterStatus, ...ids: string[]): ClusterStatus =>
  ids.reduce(
    (changed, id) => ({
      ...withNode(changed, id, { state: 'down' }),
      leader: changed.leader === id ? null : changed.leader,
    }),
    status,
  );

describe('the diagnosis on the status line', () => {
  it('says how many nodes may fail in a healthy cluster', () => {
    expect(summarize(fakeClusterStatus(5))).toEqual({
      severity: 'info',
      text: 'All nodes follow n1. Writes survive 2 more failures.',
    });
  });

  it('does not say that all nodes follow while one knows no leader', () => {
    const { text } = summarize(withNode(fakeClusterStatus(5), 'n3', {}, { leader: null }));
    expect(text).toMatch(/^n1 leads; n3 has no leader\. /);
  });

  it('names the nodes without which writes stop', () => {
    expect(summarize(down(fakeClusterStatus(5), 'n4', 'n5'))).toEqual({
      severity: 'warn',
      text: 'n4 is down. n5 is down. If n1, n2 or n3 fails, writes stop.',
    });
  });

  it('counts an isolated node as lost', () => {
    expect(summarize(sceneStatus()).text).toMatch(
      /^n5 is cut off from n1, n2 and n3 \(fault 3: isolate n5\).* If n1, n2 or n3 fails, writes stop.$/,
    );
  });

  it('reports stopped writes and their remedy', () => {
    expect(summarize(down(fakeClusterStatus(5), 'n3', 'n4', 'n5'))).toEqual({
      severity: 'error',
      text: 'Writes are stopped: 2 of 5 nodes connected, 3 needed. Next: restart n3,n4,n5',
    });
  });

  it('names the faults that cause a problem', () => {
    const status = { ...fakeClusterStatus(3), faults: [fakeFault(1, 'isolate n1,n2,n3')] };
    expect(summarize(status).text).toContain('Next: heal 1');
  });

  it('names the candidates', () => {
    const status = {
      ...withNode(fakeClusterStatus(5), 'n2', {}, { role: 'candidate' }),
      leader: null,
    };
    expect(summarize(status)).toEqual({
      severity: 'error',
      text: 'No leader. Election in progress: n2 for T1. Next: why leader',
    });
  });

  it('detects a leader in the minority', () => {
    const status = { ...fakeClusterStatus(5), faults: [fakeFault(1, 'isolate n1')] };
    expect(summarize(status)).toEqual({
      severity: 'error',
      text: 'n1 leads but reaches only 1 of 5 nodes: a new leader will be elected (fault 1: isolate n1). Next: heal 1',
    });
  });

  it('names a diverged node first, with the command that fixes it', () => {
    const divergence = { index: asLogIndex(5), from: ['n1', 'n3'].map(asNodeId), stopped: true };
    const status = withNode(fakeClusterStatus(3), 'n2', {}, { divergence });
    expect(summarize(status)).toEqual({
      severity: 'error',
      text: "n2 does not serve: its data differ from the majority's. Next: refill n2",
    });

    const [, row] = status.nodes;
    expect(row === undefined ? '' : roleName(row)).toBe('diverged');
    const undecided = withNode(
      fakeClusterStatus(2),
      'n2',
      {},
      { divergence: { ...divergence, from: [asNodeId('n1')], stopped: false } },
    );

    expect(summarize(undecided).text).toBe(
      'The data of n2 differs from that of n1, and no majority agrees. Next: refill n2',
    );
  });

  it('reports entries that will be truncated', () => {
    const status = withNode(fakeClusterStatus(5, [1, 1, 3], 3), 'n2', {}, fakeLog([1, 1, 2, 2], 2));
    expect(summarize(status).text).toBe(
      'n2 holds 2 entries of T2 that will be deleted once n1 reaches it. Writes survive 2 more failures.',
    );
  });

  it('names repairing nodes, and reports that too many damaged logs stop the cluster', () => {
    const one = withNode(fakeClusterStatus(5), 'n2', {}, { repairing: true });
    expect(summarize(one)).toEqual({
      severity: 'warn',
      text: 'n2 is repairing its log: no vote until n1 has restored the lost entries. Writes survive 1 more failure.',
    });

    const two = withNode(one, 'n3', {}, { repairing: true });
    expect(summarize(two).text).toBe(
      'n2 and n3 are repairing their logs: no votes until n1 has restored the lost entries. If n1, n4 or n5 fails, writes stop.',
    );

    const three = {
      ...withNode(two, 'n1', {}, { role: 'follower', repairing: true }),
      leader: null,
    };

    expect(summarize(three)).toEqual({
      severity: 'error',
      text: expect.stringMatching(
        /^Writes are stopped: n1, n2 and n3 lost entries, and 2 undamaged logs cannot elect a leader. Next: stop; raftkv-tui recover --cluster demo/,
      ),
    });
  });

  it('says that no log is undamaged if all are under repair', () => {
    const alone = withNode(fakeClusterStatus(1), 'n1', {}, { role: 'follower', repairing: true });
    expect(summarize({ ...alone, leader: null }).text).toContain(
      'n1 lost entries, and no voter has an undamaged log.',
    );
  });

  it('does not call a log undamaged whose files were removed', () => {
    const repairing = { role: 'follower', repairing: true } as const;
    const halted = { cause: 'files-removed', file: 'wal/00000001.log', detail: 'removed' } as never;
    const two = withNode(withNode(fakeClusterStatus(3), 'n1', {}, repairing), 'n2', {}, repairing);
    const three = withNode(two, 'n3', {}, { role: 'follower', halted });

    expect(summarize({ ...three, leader: null }).text).toContain('no voter has an undamaged log');
  });

  it('describes a cluster of one node', () => {
    expect(summarize(fakeClusterStatus(1)).text).toBe(
      'A single node: while it is down, there are no reads and no writes.',
    );
  });

  it('names the lagging node and its fault', () => {
    const terms = Array.from({ length: 400 }, () => 1);
    const peers = [fakePeer('n2', 400), fakePeer('n3', 100)];
    const configuration = { voters: fakeIds(5), outgoing: [], learners: [] };
    const led = withNode(fakeClusterStatus(3, terms), 'n1', {}, { configuration, peers });
    const status = withNode(led, 'n3', {}, { durableIndex: asLogIndex(100) });
    const nearby = {
      ...status,
      nodes: [...status.nodes, ...fakeClusterStatus(5, terms).nodes.slice(3)],
    };

    expect(summarize(nearby).text).toBe(
      'n3 is 300 entries behind. Writes survive 2 more failures.',
    );

    const faults = [fakeFault(4, 'disk n3 --slow 300ms', { kind: 'disk' })];
    expect(summarize({ ...nearby, faults }).text).toBe(
      'n3 is 300 entries behind (fault 4: disk n3 --slow 300ms). Writes survive 2 more failures.',
    );
  });

  it('names the node that does not hear the leader, and its fault', () => {
    const alone = withNode(fakeClusterStatus(5), 'n4', {}, { leader: null, role: 'pre-candidate' });
    const cut = { ...alone, faults: [fakeFault(7, 'link n1 n4 --drop 1')] };
    expect(summarize(cut)).toEqual({
      severity: 'warn',
      text: 'n4 gets no messages from n1 (fault 7: cut n1 n4). Writes survive 2 more failures.',
    });
    expect(summarize(withNode(alone, 'n5', { state: 'down' })).text).toBe(
      'n4 gets no messages from n1. n5 is down. Writes survive 1 more failure.',
    );
  });

  it('names stopped nodes and the cause', () => {
    const lost = down(fakeClusterStatus(5), 'n2');
    expect(
      summarize({
        ...lost,
        faults: [fakeFault(24, 'kill n2', { kind: 'kill', nodes: [asNodeId('n2')] })],
      }),
    ).toEqual({
      severity: 'warn',
      text: 'n2 is down (fault 24: kill n2). Writes survive 1 more failure.',
    });

    expect(summarize(withNode(fakeClusterStatus(5), 'n3', {}, null)).text).toContain(
      'n3 is starting.',
    );
  });

  it('reports a cluster that does not run', () => {
    expect(summarize({ ...fakeClusterStatus(3), nodes: [] }).text).toBe('No node is known yet.');
    expect(summarize(down(fakeClusterStatus(3), 'n1', 'n2', 'n3')).severity).toBe('error');
  });

  it('never throws for any combination of stopped, paused and leading nodes', () => {
    for (const count of [1, 2, 3, 5, 9]) {
      for (let mask = 0; mask < 3 ** Math.min(count, 5); mask += 1) {
        const nodes = fakeClusterStatus(count).nodes.map((node, i) => ({
          ...node,
          state: (['up', 'down', 'paused'] as const)[Math.floor(mask / 3 ** i) % 3] ?? 'up',
        }));
        for (const leader of [null, asNodeId('n1')]) {
          expect(summarize({ ...fakeClusterStatus(count), nodes, leader }).text).not.toBe('');
        }
      }
    }
  });
});
