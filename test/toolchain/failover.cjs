/** The test that each runner runs, with the libraries as it has loaded them. */
const assert = require('node:assert/strict');

module.exports = async function failover(
  { ClusterError, RaftKvClient, RpcError },
  { explore, startCluster },
) {
  const writesOnce = async (world) => {
    await world.spawn('app', async (client) => {
      assert.ok(client instanceof RaftKvClient);
      await new Promise((resolve) => setTimeout(resolve, 1_000));
      await client.put('k', Uint8Array.of(0xff)).catch(() => client.put('k', 'again'));
    });
    assert.equal((await world.client().get('k')).kv.version, 1);
  };
  const { setTimeout: before } = globalThis;
  await assert.rejects(
    explore(writesOnce, { file: false, replay: 'lose-reply at app#1' }),
    /the reply is lost +failover\.cjs:\d+/,
  );
  assert.equal(globalThis.setTimeout, before);

  const cluster = await startCluster({ nodes: 3, etcdApi: true });
  try {
    const kv = await cluster.client({ defaultDeadlineMs: 30_000 });
    assert.ok(kv instanceof RaftKvClient);
    await kv.put('before', Uint8Array.of(0xff, 0));
    const leader = await cluster.leader();
    await cluster.fault('kill leader');
    await kv.put('after', 'failover');
    assert.notEqual(await cluster.leader(), leader);
    await cluster.heal();
    assert.equal(
      (await kv.get('after', { node: leader, consistency: 'stale' })).kv.value,
      'failover',
    );
    assert.deepEqual([...(await kv.getBytes('before'))], [0xff, 0]);
    await assert.rejects(
      kv.put('', ''),
      (error) => error instanceof RpcError && error instanceof Error,
    );
    await assert.rejects(
      RaftKvClient.local({ home: cluster.home, cluster: 'missing' }),
      ClusterError,
    );
    await cluster.stop();
    await assert.rejects(kv.get('after', { deadlineMs: 100 }), { kind: 'NO_QUORUM' });
  } finally {
    await cluster.close();
  }
};
