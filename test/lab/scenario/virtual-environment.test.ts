import { expect, it } from 'vitest';
import { VirtualEnvironment } from '../../../src/lab/scenario/virtual-environment.ts';

it('lets a lease that is renewed outlive its time to live', async () => {
  const env = await VirtualEnvironment.open({ nodes: 1, snapshotEntries: null });
  const { kv } = env.driver;
  const { id } = await env.run(kv.grantLease(1_000));
  for (let renewal = 0; renewal < 10; renewal += 1) {
    await env.pass(500);
    expect(await env.run(kv.keepLeasesAlive([id]))).toEqual([1_000]);
  }
});
