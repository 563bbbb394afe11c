import { expect, it } from 'vitest';
import { asLogIndex, asMillis } from '../../../src/base/brand.ts';
import { DATA_DIR } from '../../../src/lab/sim/machine/disk.ts';
import type { SimNode } from '../../../src/lab/sim/machine/node.ts';
import { needsAnyKeysFeature } from '../../../src/store/kv/command-text.ts';
import { ANY_KEYS_FEATURE } from '../../../src/store/raft/members/features.ts';
import { toProposal } from '../../../src/store/replica/proposal.ts';
import { inCluster } from '../../support/in-cluster.ts';

const OLDER = { lacks: ANY_KEYS_FEATURE };
const isMarked = ({ disk }: SimNode): boolean => disk.files.exists(`${DATA_DIR}/format.json`);
const hasNewEntry = ({ replica }: SimNode) =>
  replica?.entries(asLogIndex(1), 1_000).some(({ data }) => needsAnyKeysFeature(data));

function deleteUnbounded({ replica }: SimNode): Promise<unknown> {
  const success = [{ type: 'delete', start: '', end: null }] as const;
  const proposal = toProposal({
    type: 'etcd-transaction',
    isUnbounded: true,
    compares: [],
    success,
    failure: [],
    request: null,
  });

  return new Promise((resolve) =>
    replica?.propose(proposal.data, asMillis(1e9), resolve, proposal),
  );
}

it('refuses binary keys and unbounded deletes beside an older member, but not binary bounds', () =>
  inCluster(async ({ kv, downgrade, follower, leader }) => {
    await downgrade(follower, OLDER);
    await expect(kv.put('\udcff', 'v')).rejects.toMatchObject({ kind: 'UPGRADE_NEEDED' });
    expect(await deleteUnbounded(leader)).toMatchObject({ error: 'UPGRADE_NEEDED' });
    for (const key of ['¿a', 'À']) await kv.put(key, 'v');
    expect(await kv.deleteRange({ prefix: '¿' })).toMatchObject({ deleted: 1 });
    expect([isMarked(leader), hasNewEntry(leader)]).toEqual([false, false]);
  }));

it('keeps a binary bound exact while the first binary key is not applied yet', () =>
  inCluster(async ({ kv }) => {
    const [, { deleted }] = await Promise.all([
      kv.transaction({ success: [{ put: '\udcc3', value: '' }] }),
      kv.deleteRange({ prefix: '¿' }),
    ]);
    expect(deleted).toBe(0);
  }));

it('gives a member that went back to an older release a snapshot instead of an unbounded delete', () =>
  inCluster(async ({ kv, downgrade, follower, leader }) => {
    await kv.put('a', 'v');
    follower.crash();
    await deleteUnbounded(leader);
    await downgrade(follower, OLDER);
    expect([isMarked(leader), isMarked(follower), hasNewEntry(follower)]).toEqual([
      true,
      false,
      false,
    ]);
    expect(follower.replica?.machine.hash()).toBe(leader.replica?.machine.hash());
  }));

it('marks the folder of a node that gets binary keys in a snapshot', () =>
  inCluster(
    async ({ kv, cluster, follower, pause }) => {
      await kv.put('\udcff', 'v');
      cluster.replaceDisk(follower);
      for (let count = 0; count < 60; count += 1) await kv.put('a', 'v');
      follower.start();
      await pause(3_000);
      expect([isMarked(follower), hasNewEntry(follower), follower.replica?.machine.size]).toEqual([
        true,
        false,
        2,
      ]);
    },
    { snapshotPolicy: { entries: 10, share: 0, tailEntries: 0 } },
  ));
