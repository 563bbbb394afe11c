import { expect, it, vi } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { trustDisks } from '../../../src/drivers/native/trust-disks.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';

it('lifts a halt only while the cluster has no leader, and names the nodes that had none', async () => {
  const cluster = withNode(
    fakeClusterStatus(3),
    'n3',
    {},
    { halted: { cause: 'older-disk', detail: '' } },
  );

  const admin = vi.fn().mockResolvedValue({ lifted: true });
  const ids = ['n2', 'n3'].map(asNodeId);
  await expect(trustDisks({ admin }, cluster, ids)).rejects.toThrow('Use refill n3 instead');
  expect(await trustDisks({ admin }, { ...cluster, leader: null }, ids)).toMatchObject({
    text: 'lifted the halt of n3',
    notes: ['n2 has not halted as out of date'],
  });

  expect(admin.mock.calls.map(([node]) => node)).toEqual(['n3']);
});

it('names the nodes that stay halted', async () => {
  const halted = { cause: 'older-disk', detail: '' } as const;
  const cluster = withNode(
    withNode(fakeClusterStatus(3), 'n2', {}, { halted }),
    'n3',
    {},
    { halted },
  );
  const admin = vi.fn().mockResolvedValue({ lifted: true });
  const { notes } = await trustDisks({ admin }, { ...cluster, leader: null }, [asNodeId('n2')]);
  expect(notes).toEqual([expect.stringMatching(/^n3 is still halted/)]);
});

it('fails if there is no halt to lift', async () => {
  await expect(
    trustDisks({ admin: vi.fn() }, fakeClusterStatus(3), [asNodeId('n2')]),
  ).rejects.toThrow('n2 has not halted');
});
