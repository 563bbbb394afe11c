/**
 * The metrics of one node in the Prometheus format. Names are etcd's where the meaning is the same, so that existing dashboards and alerts
 * work; all others begin with `raftkv_`.
 */
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from 'prom-client';
import type { RaftEvent } from '../raft/messages.ts';
import type { MemberStatus } from '../replica/status.ts';

/** Histogram buckets for the duration of disk syncs, in seconds: 1 ms to 8 s, as in etcd. */
const SYNC_BUCKETS = Array.from({ length: 14 }, (_, power) => 0.001 * 2 ** power);

interface StatusGauge {
  readonly name: string;
  readonly help: string;
  readonly read: (status: MemberStatus) => number;
}

const STATUS_GAUGES: readonly StatusGauge[] = [
  { name: 'etcd_server_has_leader', help: '1 if the node knows a leader.', read: ({ leader }) => Number(leader !== null) },
  { name: 'etcd_server_is_leader', help: '1 if the node leads.', read: ({ role }) => Number(role === 'leader') },
  { name: 'etcd_server_is_learner', help: '1 if the node has no vote.', read: ({ role }) => Number(role === 'learner') },
  {
    name: 'etcd_server_proposals_committed_total',
    help: 'Index of the last committed log entry.',
    read: ({ commitIndex }) => commitIndex,
  },
  {
    name: 'etcd_server_proposals_applied_total',
    help: 'Index of the last applied log entry.',
    read: ({ appliedIndex }) => appliedIndex,
  },
  { name: 'etcd_server_proposals_pending', help: 'Writes that wait in the node.', read: ({ queues }) => queues.proposals },
  { name: 'etcd_debugging_mvcc_keys_total', help: 'Number of keys.', read: ({ keys }) => keys },
  { name: 'etcd_debugging_mvcc_current_revision', help: 'Revision of the store.', read: ({ revision }) => revision },
  {
    name: 'etcd_mvcc_db_total_size_in_use_in_bytes',
    help: 'What the keys and values take in memory, about.',
    read: ({ dataBytes = 0 }) => dataBytes,
  },
  {
    name: 'etcd_server_quota_backend_bytes',
    help: 'What they may take; 0 without a quota.',
    read: ({ quotaBytes = 0 }) => quotaBytes,
  },
  { name: 'raftkv_leases', help: 'Number of leases.', read: ({ leases = 0 }) => leases },
  { name: 'raftkv_term', help: 'Term of the node.', read: ({ term }) => term },
  { name: 'raftkv_log_last_index', help: 'Index of the last log entry.', read: ({ lastIndex }) => lastIndex },
  {
    name: 'raftkv_disk_full',
    help: '1 while the disk has no room for writes.',
    read: ({ fullDisk }) => Number(fullDisk !== undefined),
  },
  {
    name: 'raftkv_diverged',
    help: '1 while the data of the node differ from those of a majority.',
    read: ({ divergence }) => Number(divergence?.stopped === true),
  },
  {
    name: 'raftkv_repairing',
    help: '1 while the node takes lost log entries from the leader.',
    read: ({ repairing }) => Number(repairing),
  },
  { name: 'raftkv_reads_pending', help: 'Linearizable reads that wait in the node.', read: ({ queues }) => queues.reads },
  {
    name: 'raftkv_event_loop_delay_seconds',
    help: '99th percentile of the event loop delay, over the last 10 to 20 seconds.',
    read: ({ loopDelay }) => loopDelay.p99Ms / 1_000,
  },
];

export class NodePrometheusMetrics {
  readonly #registry = new Registry();
  readonly #readStatus: () => MemberStatus;
  readonly #gauges: readonly (readonly [Gauge, StatusGauge])[];
  readonly #syncs: Histogram;
  readonly #leaderChanges: Counter;
  readonly #roundTrips: Gauge<'To'>;
  readonly #followerLag: Gauge<'To'>;
  #collectsProcess = false;

  constructor(readStatus: () => MemberStatus) {
    this.#readStatus = readStatus;
    const registers = [this.#registry];
    this.#gauges = STATUS_GAUGES.map((gauge) => [new Gauge({ name: gauge.name, help: gauge.help, registers }), gauge]);
    this.#syncs = new Histogram({
      name: 'etcd_disk_wal_fsync_duration_seconds',
      help: 'Duration of the syncs of the log.',
      buckets: SYNC_BUCKETS,
      registers,
    });
    this.#leaderChanges = new Counter({
      name: 'etcd_server_leader_changes_seen_total',
      help: 'Changes of the leader that the node has seen.',
      registers,
    });
    this.#roundTrips = new Gauge({
      name: 'raftkv_peer_round_trip_seconds',
      help: 'Newest round trip to a peer.',
      labelNames: ['To'],
      registers,
    });
    this.#followerLag = new Gauge({
      name: 'raftkv_follower_lag_entries',
      help: 'Log entries that a follower lacks, as its leader knows it.',
      labelNames: ['To'],
      registers,
    });
  }

  get contentType(): string {
    return this.#registry.contentType;
  }

  observeSync(milliseconds: number): void {
    this.#syncs.observe(milliseconds / 1_000);
  }

  observeRaftEvent(event: RaftEvent): void {
    if (event.type === 'role' && event.leader !== null) this.#leaderChanges.inc();
  }

  /** All metrics in the Prometheus text format. Process metrics start with the first call, since collecting them costs time. */
  text(): Promise<string> {
    if (!this.#collectsProcess) collectDefaultMetrics({ register: this.#registry });
    this.#collectsProcess = true;
    const status = this.#readStatus();
    for (const [gauge, { read }] of this.#gauges) gauge.set(read(status));
    this.#roundTrips.reset();
    for (const { peer, rttMs } of status.links) if (rttMs !== null) this.#roundTrips.set({ To: peer }, rttMs / 1_000);
    this.#followerLag.reset();
    for (const { id, matchIndex } of status.peers) this.#followerLag.set({ To: id }, Math.max(0, status.lastIndex - matchIndex));
    return this.#registry.metrics();
  }
}
