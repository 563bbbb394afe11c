import { expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import {
  convertEtcdMemberStatus,
  getEtcdMemberDatabaseSize,
  NO_ETCD_MEMBER_REPLIES,
} from '../../../src/drivers/etcd/member-status.ts';
import {
  estimateHistogramQuantileMs,
  parseEtcdMetrics,
  subtractHistogram,
} from '../../../src/drivers/etcd/metrics-page.ts';
import { parseRaftPage } from '../../../src/drivers/etcd/raft-page.ts';
import { messageFromJson } from '../../../src/protocol/etcd/json.ts';

const member = (name: string, memberId: string) => ({
  id: asNodeId(name),
  name,
  memberId,
  url: '',
  peerUrls: [],
  isLearner: false,
});
const LEADER = member('n3', '3760a4ec3b84f7fa');
const MEMBERS = [member('n1', 'bdae9bbc11dd390d'), member('n2', '2943212f5e2cf73'), LEADER];
/** As etcd 3.4.23 answers. */
const LEADER_VARIABLES = {
  'raft.status': {
    id: '3760a4ec3b84f7fa',
    term: 2,
    vote: '3760a4ec3b84f7fa',
    commit: 13,
    lead: '3760a4ec3b84f7fa',
    raftState: 'StateLeader',
    applied: 13,
    leadtransferee: '0',
    progress: {
      '2943212f5e2cf73': { match: 8, next: 14, state: 'StateReplicate' },
      '3760a4ec3b84f7fa': { match: 13, next: 14, state: 'StateReplicate' },
      bdae9bbc11dd390d: { match: 13, next: 14, state: 'StateProbe' },
    },
  },
};
const METRICS = `# TYPE etcd_disk_wal_fsync_duration_seconds histogram
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"} 50
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.002"} 90
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.004"} 100
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 100
etcd_disk_wal_fsync_duration_seconds_count 100
etcd_network_active_peers{Local="3760a4ec3b84f7fa",Remote="2943212f5e2cf73"} 0
etcd_network_active_peers{Local="3760a4ec3b84f7fa",Remote="bdae9bbc11dd390d"} 1
etcd_network_peer_round_trip_time_seconds_sum{To="bdae9bbc11dd390d"} 0.01
etcd_network_peer_round_trip_time_seconds_count{To="bdae9bbc11dd390d"} 5
etcd_server_quota_backend_bytes 2.147483648e+09
etcd_debugging_mvcc_keys_total 7
process_start_time_seconds 1.79802925454e+09
`;

it('reads the raft state of a leader with the progress of each follower', () => {
  const report = {
    ...NO_ETCD_MEMBER_REPLIES,
    raft: parseRaftPage(JSON.stringify(LEADER_VARIABLES)),
    metrics: parseEtcdMetrics(METRICS),
  };

  const status = convertEtcdMemberStatus(LEADER, MEMBERS, report, { cluster: 'etcd', wall: 0 });
  expect(status).toMatchObject({
    id: 'n3',
    role: 'leader',
    term: 2,
    leader: 'n3',
    commitIndex: 13,
    lastIndex: 13,
    keys: 7,
  });

  expect(
    status?.peers.map(({ id, matchIndex, nextIndex, state }) => [id, matchIndex, nextIndex, state]),
  ).toEqual([
    ['n2', 8, 14, 'replicate'],
    ['n1', 13, 14, 'probe'],
  ]);

  expect(status?.links.map(({ connected, peer, rttMs }) => [peer, connected, rttMs])).toEqual([
    ['n1', true, 2],
    ['n2', false, null],
  ]);
});

it('shows entries as applied only when the database has them', () => {
  const status = messageFromJson('StatusResponse', { raftIndex: 13, raftAppliedIndex: 4 });
  const report = {
    ...NO_ETCD_MEMBER_REPLIES,
    status,
    raft: parseRaftPage(JSON.stringify(LEADER_VARIABLES)),
  };
  expect(
    convertEtcdMemberStatus(LEADER, MEMBERS, report, { cluster: 'etcd', wall: 0 })?.appliedIndex,
  ).toBe(4);
});

it('finds the quota in the metrics', () => {
  const status = messageFromJson('StatusResponse', { dbSize: '20480', dbSizeInUse: '16384' });
  const report = { ...NO_ETCD_MEMBER_REPLIES, status, metrics: parseEtcdMetrics(METRICS) };
  expect(getEtcdMemberDatabaseSize(report)).toEqual({
    usedBytes: 16_384,
    allocatedBytes: 20_480,
    quotaBytes: 2_147_483_648,
  });
});

it('estimates quantiles as Prometheus does, of the syncs between two pages', () => {
  const { fsync } = parseEtcdMetrics(METRICS);
  expect(estimateHistogramQuantileMs(fsync, 0.5)).toBe(1);
  expect(estimateHistogramQuantileMs(fsync, 0.95)).toBeCloseTo(3);
  const later = {
    count: 200,
    buckets: fsync.buckets.map(
      ([bound, count]) => [bound, bound < 0.004 ? count : count + 100] as const,
    ),
  };
  expect(estimateHistogramQuantileMs(subtractHistogram(later, fsync), 0.5)).toBeCloseTo(3);
});

it.each([
  ['StateReplicate', 13],
  ['StateProbe', 0],
  ['StateSnapshot', 0],
])('counts entries as in flight only while the leader replicates (%s)', (state, inflight) => {
  const progress = { bdae9bbc11dd390d: { match: 0, next: 14, state } };
  const raft = parseRaftPage(
    JSON.stringify({ 'raft.status': { ...LEADER_VARIABLES['raft.status'], progress } }),
  );
  const status = convertEtcdMemberStatus(
    LEADER,
    MEMBERS,
    { ...NO_ETCD_MEMBER_REPLIES, raft },
    { cluster: 'etcd', wall: 0 },
  );
  expect(status?.peers).toMatchObject([{ inflight }]);
});
