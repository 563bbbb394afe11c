import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { resolvePlannedFault } from '../../../src/lab/torture/fault-actions.ts';
import {
  ETCD_TORTURE_KINDS,
  EXCLUSIVE_FAULTS,
  parseTortureFaultKinds,
  TORTURE_FAULT_KINDS,
  type TortureFaultKind,
} from '../../../src/lab/torture/kinds.ts';
import {
  generateTortureEpochs,
  type TortureEpochFaultPlan,
} from '../../../src/lab/torture/schedule.ts';
import { clusterStatusOf } from '../../commands/fake-cluster.ts';

function epochs(
  seed: number,
  count: number,
  kinds: readonly TortureFaultKind[] = TORTURE_FAULT_KINDS,
): TortureEpochFaultPlan[] {
  const drawn = generateTortureEpochs(seed, kinds);
  return Array.from({ length: count }, () => drawn.next().value);
}

describe('the schedule', () => {
  it('is the same for the same seed, and another for another', () => {
    expect(epochs(7, 50)).toEqual(epochs(7, 50));
    expect(epochs(7, 50)).not.toEqual(epochs(8, 50));
  });

  it('has every kind before any repeats', () => {
    const kinds = epochs(3, 200).flatMap(({ faults }) => faults.map(({ kind }) => kind));
    for (
      let round = 0;
      round + TORTURE_FAULT_KINDS.length <= kinds.length;
      round += TORTURE_FAULT_KINDS.length
    ) {
      expect(new Set(kinds.slice(round, round + TORTURE_FAULT_KINDS.length)).size).toBe(
        TORTURE_FAULT_KINDS.length,
      );
    }
  });

  it('combines some kinds, but never the exclusive ones', () => {
    const drawn = epochs(5, 300);
    expect(drawn.filter(({ faults }) => faults.length === 2).length).toBeGreaterThan(30);
    for (const { faults } of drawn) {
      if (faults.length > 1) {
        expect(faults.some(({ kind }) => EXCLUSIVE_FAULTS.includes(kind))).toBe(false);
      }
    }
  });
});

describe('the kinds', () => {
  it('are selected by name, by group and by prefix', () => {
    expect(parseTortureFaultKinds('rot, kill-leader')).toEqual({ kinds: ['kill-leader', 'rot'] });
    expect(parseTortureFaultKinds('clock')).toEqual({ kinds: ['clock-rate', 'clock-jump'] });
    expect(parseTortureFaultKinds('partition')).toEqual({
      kinds: ['partition-leader', 'partition-follower'],
    });
    expect(parseTortureFaultKinds('pause,disk', ETCD_TORTURE_KINDS)).toEqual({ unknown: 'disk' });
    expect(parseTortureFaultKinds('power,nonsense')).toEqual({ unknown: 'nonsense' });
  });
});

describe('a planned fault', () => {
  const actions = (kind: TortureFaultKind, nodes: number, rotten: readonly string[] = []) =>
    Array.from({ length: 40 }, (_, seed) =>
      resolvePlannedFault({ kind, seed }, clusterStatusOf(nodes), new Set(rotten.map(asNodeId))),
    );

  it.each(TORTURE_FAULT_KINDS)(
    '%s can be carried out on five nodes, each time the same way',
    (kind) => {
      expect(actions(kind, 5)).not.toContain(null);
      expect(actions(kind, 5)).toEqual(actions(kind, 5));
    },
  );

  it.each(TORTURE_FAULT_KINDS)('names only existing nodes, for any cluster size', (kind) => {
    for (let nodes = 1; nodes <= 9; nodes += 1) {
      const known = new Set(clusterStatusOf(nodes).nodes.map(({ id }) => String(id)));
      const named = JSON.stringify(actions(kind, nodes)).match(/n\d\b/g) ?? [];
      expect(named.filter((id) => !known.has(id))).toEqual([]);
    }
  });

  it('damages no more than a minority in the life of a cluster', () => {
    for (const action of actions('rot', 5, ['n2', 'n4'])) {
      expect(
        action?.type === 'rot' &&
          action.nodes.every((id) => id === 'n2' || id === 'n4') &&
          !action.force,
      ).toBe(true);
    }
    expect(new Set(actions('rot', 2))).toEqual(new Set([null]));
  });

  it('hits the nodes that its name says', () => {
    for (const action of actions('kill-leader', 5)) expect(action).toMatchObject({ nodes: ['n1'] });
    for (const action of actions('kill-minority', 5)) {
      expect(action).toMatchObject({ nodes: { length: 2 } });
    }

    for (const action of actions('partition-follower', 5)) {
      expect(action?.type === 'partition' && action.groups[0]?.includes(asNodeId('n1'))).toBe(
        false,
      );
    }

    for (const action of actions('ring', 5)) {
      expect(action?.type === 'partition' && action.groups.length).toBe(5);
    }

    for (const action of actions('bridge', 5)) {
      const [left = [], right = []] = action?.type === 'partition' ? action.groups : [];
      expect(left.filter((id) => right.includes(id))).toHaveLength(1);
    }
  });
});
