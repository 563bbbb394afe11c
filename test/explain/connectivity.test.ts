import { expect, it } from 'vitest';
import { asLogIndex, asMillis, asNodeId } from '../../src/base/brand.ts';
import {
  computeConnectivity,
  maxVotersReachableByLeader,
  withoutUnready,
} from '../../src/explain/connectivity.ts';
import type { PeerReplicationStatus } from '../../src/protocol/raft/status.ts';
import { fakeClusterStatus, fakeFault, withNode, withoutStatus } from '../support/fake-picture.ts';

it('is cached until the state of a node or the faults change', () => {
  const status = fakeClusterStatus(3);
  const first = computeConnectivity(status);
  expect(
    computeConnectivity({ ...status, nodes: status.nodes.map((node) => ({ ...node, seenAt: 7 })) }),
  ).toBe(first);

  expect(maxVotersReachableByLeader(first)).toBe(3);
  const down = withNode(status, 'n2', { state: 'down' });
  expect(maxVotersReachableByLeader(computeConnectivity(down))).toBe(2);
  expect(
    maxVotersReachableByLeader(
      computeConnectivity({ ...down, faults: [fakeFault(1, 'isolate n3')] }),
    ),
  ).toBe(1);

  expect(maxVotersReachableByLeader(computeConnectivity(status))).toBe(3);
});

it('leaves out nodes that run and could not replace another yet', () => {
  const peer = (
    id: string,
    changes: Partial<PeerReplicationStatus> = {},
  ): PeerReplicationStatus => ({
    id: asNodeId(id),
    state: 'replicate',
    matchIndex: asLogIndex(100_000),
    nextIndex: asLogIndex(100_001),
    inflight: 0,
    heardAgoMs: asMillis(5),
    ...changes,
  });

  const led = (...peers: readonly PeerReplicationStatus[]) =>
    withNode(
      fakeClusterStatus(3),
      'n1',
      {},
      { role: 'leader', lastIndex: asLogIndex(100_000), peers },
    );

  const ready = (status: ReturnType<typeof fakeClusterStatus>): number =>
    maxVotersReachableByLeader(withoutUnready(computeConnectivity(status), status));
  const whole = led(peer('n2'), peer('n3'));
  expect(ready(whole)).toBe(3);
  expect(ready(withoutStatus(whole, 'n3'))).toBe(2);
  expect(ready(withNode(whole, 'n3', {}, { repairing: true }))).toBe(2);
  expect(ready(led(peer('n2'), peer('n3', { state: 'snapshot' })))).toBe(2);
  const behind = led(peer('n2'), peer('n3', { matchIndex: asLogIndex(10) }));
  expect(ready(behind)).toBe(2);
  expect(ready(withNode(behind, 'n3', {}, { durableIndex: asLogIndex(99_990) }))).toBe(3);
});
