import { expect, it, onTestFinished, vi } from 'vitest';
import { watchReadiness } from '../../../../bench/overload/readiness.ts';
import { Replica } from '../../../../src/store/replica/replica.ts';
import { EtcdNodes } from '../../net/etcd-api/nodes.ts';

it("counts the benchmark's probes that find a node unready", async () => {
  const nodes = new EtcdNodes();
  onTestFinished(() => nodes[Symbol.asyncDispose]());
  await nodes.start(1);
  await nodes.own(0, 'kv.put', { key: 'k', value: '' });
  const targets = [{ id: 'n0', url: nodes.urlOf(0) }];
  expect(await watchReadiness(targets)()).toEqual({ probes: 1, failures: [] });
  const lag = vi.spyOn(Replica.prototype, 'isCatchingUp', 'get').mockReturnValue(true);
  onTestFinished(() => lag.mockRestore());
  expect(await watchReadiness(targets)()).toEqual({
    probes: 1,
    failures: ['n0: 503 n0 is catching up with the cluster'],
  });
});
