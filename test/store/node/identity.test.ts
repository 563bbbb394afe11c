/** Real nodes in this process, through the cases of docs/decisions/0015-identity.md. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { connectByUrls } from '../../../src/drivers/native/open-driver.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { createSeed } from '../../../src/store/node/recovery/seed.ts';
import { writeInitialNodeData } from '../../../src/store/offline/seed-data.ts';
import {
  add,
  CLUSTER,
  call,
  callLeader,
  configure,
  create,
  eventually,
  has,
  lead,
  ports,
  put,
  reaches,
  root,
  settled,
  setUpRealNodes,
  start,
  stop,
  THREE,
  urlOf,
} from './real-nodes.ts';

setUpRealNodes();

/** Replaces the folder of a node by the one that `restore` wrote for `voters`. */
async function restore(id: string, voters: readonly string[], members = voters): Promise<void> {
  rmSync(join(root, id), { recursive: true, force: true });
  configure(id, members);
  const seed = createSeed({ machine: new KvMachine(), index: 0, time: 0 }, Date.UTC(2025, 0));
  await writeInitialNodeData({ id, dataDir: join(root, id, 'data') }, CLUSTER, voters, seed);
}

it('guards a restored folder that is copied again like an empty disk', async () => {
  for (const id of THREE) await restore(id, THREE);
  await create(THREE);
  await stop('n3');
  await put('n1', 'precious');
  await stop('n1', 'n2');
  await restore('n2', THREE);
  await start('n2', 'n3');
  await reaches('n2', { waitsFor: expect.stringContaining('waits for n1 to answer') });
  await expect(
    call('n2', 'kv.get', { key: 'precious', consistency: 'stale' }),
  ).rejects.toMatchObject({ kind: 'NO_QUORUM' });

  await start('n1');
  await settled();
  await has('n2', 'precious');
});

it('stops the outdated folder of a first node permanently, and fills the current one', async () => {
  await restore('n1', ['n1']);
  await create(['n1']);
  await add('n2', ['n1', 'n2']);
  await add('n3', THREE);
  await put('n1', 'kept');
  await stop('n1');
  await restore('n1', ['n1']);
  await start('n1');
  await reaches('n1', { role: 'follower', divergence: { stopped: true } });
  await put('n2', 'meanwhile');
  await stop(...THREE);
  await start('n1');
  await expect(call('n1', 'kv.get', { key: 'kept', consistency: 'stale' })).rejects.toThrow(
    /outdated folder/,
  );

  await expect(
    call('n1', 'kv.put', { key: 'alone', value: '', forward: false }),
  ).rejects.toMatchObject({ outcome: 'definite' });

  await stop('n1');
  await restore('n1', ['n1'], THREE);
  await start(...THREE);
  await has('n1', 'kept');
});

it('refuses commands while two clusters answer, and names the way out', async () => {
  configure('n1', ['n1']);
  configure('n2', ['n2'], { clusterId: 'b'.repeat(32) });
  await start('n1', 'n2');
  const opening = connectByUrls(['n1', 'n2'].map(urlOf), join(root, 'client'), {
    watch: false,
    operatorDir: './prod',
  });
  await expect(opening).rejects.toThrow(
    /a{32} at n1 .*b{32} at n2 .*sync NODE --cluster \.\/prod/s,
  );
});

it('follows a leader that joined while the node was down', async () => {
  await create(THREE);
  await stop('n3');
  await add('n4', [...THREE, 'n4']);
  await lead('n4');
  await start('n3');
  await reaches('n3', { leader: 'n4', configuration: { voters: [...THREE, 'n4'] } });
});

it('hands over when the leader gets a new address, and forwards to it until it has moved', async () => {
  await create(THREE);
  await lead('n1');
  await eventually(() => callLeader('cluster.updateMember', { id: 'n1', url: urlOf('elsewhere') }));
  await reaches('n1', { role: 'follower' });
  await lead('n1');
  await put('n2', 'forwarded');
});

it('moves a stopped cluster to the addresses in node.json, for every later start', async () => {
  await create(['n1']);
  await add('n2', ['n1', 'n2']);
  await stop('n1', 'n2');
  ports.clear();
  for (const id of ['n1', 'n2']) {
    configure(id, ['n1', 'n2']);
    await start(id);
    await stop(id);
  }

  await start('n1', 'n2');
  const members = ['n1', 'n2'].map((id) => ({ id, url: urlOf(id) }));
  await eventually(async () =>
    expect(await call('n1', 'cluster.members')).toMatchObject({ members }),
  );

  await put('n2', 'moved');
});

it('grants the first lease with one node down and the others restarted', async () => {
  await create(THREE);
  await stop(...THREE);
  await start('n1', 'n2');
  expect(await eventually(() => call('n1', 'lease.grant', { ttlMs: 60_000 }))).toHaveProperty(
    'lease',
  );
});
