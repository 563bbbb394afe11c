/**
 * A cluster whose nodes keep their data in files with a quota, and show no entries of their logs:
 * as an attached console sees etcd.
 */
import { asLogIndex, asNodeId, asRevision, asTerm } from '../../src/base/brand.ts';
import type { ClusterStatus, DatabaseSize, ObservedNode } from '../../src/cluster/driver.ts';
import type { MemberStatus } from '../../src/protocol/status/status.ts';
import { fakeClusterStatus, fakeIds, fakePeer, withNode } from './fake-picture.ts';

const MIB = 1_024 * 1_024;

export const databaseOfMiB = (
  used: number,
  allocated: number,
  quota: number | null,
): DatabaseSize => ({
  usedBytes: used * MIB,
  allocatedBytes: allocated * MIB,
  quotaBytes: quota === null ? null : quota * MIB,
});

/** n1 leads, and all is well. */
export function statusesOfDatabases(): ClusterStatus {
  const progress: Partial<MemberStatus> = {
    term: asTerm(3),
    commitIndex: asLogIndex(36_118),
    appliedIndex: asLogIndex(36_118),
    lastIndex: asLogIndex(36_118),
    durableIndex: asLogIndex(36_118),
    revision: asRevision(24_700),
    keys: 2_001,
    version: '3.4.23',
    sessions: 0,
    tail: { first: asLogIndex(0), terms: [] },
    election: null,
    configuration: { voters: fakeIds(3), outgoing: [], learners: [] },
  };

  const peers = ['n2', 'n3'].map((id) => fakePeer(id, 36_118));
  let status: ClusterStatus = {
    ...fakeClusterStatus(3),
    name: 'etcd-b2bd2b84',
    dir: null,
    term: asTerm(3),
  };

  for (const id of fakeIds(3)) {
    const node: Partial<ObservedNode> = {
      url: `https://${id}:2379`,
      pid: null,
      database: databaseOfMiB(86, 92, 2_048),
      alarms: [],
    };
    const role: Partial<MemberStatus> = id === 'n1' ? { role: 'leader', peers } : {};
    status = withNode(status, id, node, { ...progress, ...role });
  }

  return {
    ...status,
    leader: asNodeId('n1'),
    polling: { requestsPerSecond: 1.4, isSlowedDown: false },
  };
}

/** n3 accepts connections and is silent, and the database of n2 is full. */
export function statusOfFullDatabase(): ClusterStatus {
  const well = statusesOfDatabases();
  const silence = 'it accepts connections, so its process is paused, or its disk hangs';
  const full = withNode(
    well,
    'n2',
    { database: databaseOfMiB(90, 95, 95), alarms: ['no-space'] },
    {},
  );

  const peers = [fakePeer('n2', 36_118), fakePeer('n3', 3_691)];
  const last = {
    commitIndex: asLogIndex(3_691),
    appliedIndex: asLogIndex(3_691),
    lastIndex: asLogIndex(3_691),
    durableIndex: asLogIndex(3_691),
  };

  return withNode(withNode(full, 'n3', { state: 'paused', silence }, last), 'n1', {}, { peers });
}
