import { expect, it, vi } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { trustDisks } from '../../../src/ops/cluster/trust-disks.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';

it('lifts a halt only while the cluster has no leader, and names the nodes that had none', async () => {
  const cluster = withNode(fakeClusterStatus(3), 'n3', {}, { halted: { cause: 'older-disk', detail: '' } });
  const admin = vi.fn().mockResolvedValue({ lifted: true });
  const ids = ['n2', 'n3'].map(asNodeId);
  await expect(trustDisks({ admin }, cluster, ids)).rejects.toThrow('Use refill n3 instead');
  expect(await trustDisks({ admin }, { ...cluster, leader: null }, ids)).toMatchObject({
    text: 'lifted the halt of n3',
    notes: ['n2 has not halted as out of date'],
  });
  expect(admin.mock.calls.map(([node]) => node)).toEqual(['n3']);
});
