import { expect, it, onTestFinished, vi } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { realClock } from '../../../../src/base/clock.ts';
import { pause } from '../../../../src/base/wait.ts';
import { EtcdCluster } from '../../../../src/store/net/etcd-api/cluster.ts';
import { fakeClusterStatus } from '../../../support/fake-picture.ts';

it('has the URL of a member that is slow to reach in its first list of members', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const etcdApi = { url: 'https://n2:2379', connections: 0, watches: 0, calls: {} };
  const call = async (
    _member: unknown,
    _method: string,
    _params: object,
    timeoutMs: number,
  ): Promise<unknown> => {
    await pause(Math.min(timeoutMs, 900));
    if (timeoutMs < 900) throw new Error('timed out');
    return { ...fakeClusterStatus(1).nodes[0]?.status, etcdApi };
  };

  const members = () => [{ id: asNodeId('n2'), url: 'wss://n2:7000', role: 'voter' } as const];
  const service = { members, leader: () => null, status: () => expect.unreachable() };
  const cluster = new EtcdCluster({
    clock: realClock,
    self: asNodeId('n1'),
    clusterId: 'c',
    service,
    admin: { transfer: () => {} },
    forwarder: { call },
  });

  const stopped = new AbortController();
  const learning = cluster.learn(stopped.signal);
  await vi.advanceTimersByTimeAsync(2_000);
  const listed = cluster.members(false);
  stopped.abort();
  await vi.advanceTimersByTimeAsync(1_000);
  expect((await listed).members?.[0]?.clientURLs).toEqual([etcdApi.url]);
  await learning;
});
