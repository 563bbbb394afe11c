/**
 * The metrics of one node in the Prometheus format. Names are etcd's where the meaning is the same,
 * and all others begin with `raftkv_`. docs/reference/monitoring.md lists them.
 */
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from 'prom-client';
import { RpcError } from '../../../base/errors.ts';
import { OVERLOAD_CAUSES, OVERLOADS, type OverloadCause } from '../../../base/overloads.ts';
import type { RaftEvent } from '../../../protocol/raft/status.ts';
import { describeNodeUnreadiness } from '../../../protocol/status/readiness.ts';
import { isPeerSilent, type MemberStatus } from '../../../protocol/status/status.ts';

/** Histogram buckets for the duration of disk syncs, in seconds: 1 ms to 8 s, as in etcd. */
const SYNC_BUCKETS = Array.from({ length: 14 }, (_, power) => 0.001 * 2 ** power);

/** For requests and round trips: 0.1 ms to 13 s. */
const LATENCY_BUCKETS = Array.from({ length: 18 }, (_, power) => 0.0001 * 2 ** power);

/**
 * A call that is refused before its handler runs has no duration, and often is not even decoded.
 * The alerts know this label.
 */
const SHED_LABELS = { method: 'shed', kind: 'OVERLOADED' } as const;

interface StatusGauge {
  readonly name: string;
  readonly help: string;
  /** Undefined leaves the series out. */
  readonly read: (status: MemberStatus) => number | undefined;
}

const STATUS_GAUGES: readonly StatusGauge[] = [
  {
    name: 'etcd_server_has_leader',
    help: '1 if the node knows a leader.',
    read: ({ leader }) => Number(leader !== null),
  },
  {
    name: 'etcd_server_is_leader',
    help: '1 if the node leads.',
    read: ({ role }) => Number(role === 'leader'),
  },
  {
    name: 'etcd_server_is_learner',
    help: '1 if the node has no vote.',
    read: ({ role }) => Number(role === 'learner'),
  },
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
  {
    name: 'etcd_server_proposals_pending',
    help: 'Writes queued in the node.',
    read: ({ queues }) => queues.proposals,
  },
  { name: 'etcd_debugging_mvcc_keys_total', help: 'Number of keys.', read: ({ keys }) => keys },
  {
    name: 'etcd_debugging_mvcc_current_revision',
    help: 'Revision of the store.',
    read: ({ revision }) => revision,
  },
  {
    name: 'etcd_mvcc_db_total_size_in_use_in_bytes',
    help: 'Approximate memory used by keys and values.',
    read: ({ dataBytes = 0 }) => dataBytes,
  },
  {
    name: 'etcd_server_quota_backend_bytes',
    help: 'The quota for keys and values; 0 if there is none.',
    read: ({ quotaBytes = 0 }) => quotaBytes,
  },
  {
    name: 'etcd_mvcc_db_total_size_in_bytes',
    help: 'What counts against the quota. Only with a quota, since alerts divide by it.',
    read: ({ dataBytes, quotaBytes }) => (quotaBytes === undefined ? undefined : dataBytes),
  },
  {
    name: 'raftkv_writes_refused',
    help: '1 while the node refuses writes for its quota, its memory or its disk.',
    read: ({ fullDisk, shortage }) =>
      Number(fullDisk !== undefined || shortage?.refusesWrites === true),
  },
  {
    name: 'raftkv_commit_wait_seconds',
    help: 'How long log entries have waited without any commit; 0 if under a second.',
    read: ({ commitWaitMs = 0 }) => commitWaitMs / 1_000,
  },
  {
    name: 'raftkv_commit_time_seconds',
    help: 'Median time from append to commit in the last 4 seconds. Only on a leader with writes.',
    read: ({ commitTimeMs }) => (commitTimeMs == null ? undefined : commitTimeMs / 1_000),
  },
  {
    name: 'raftkv_snapshot_failing',
    help: '1 from a failed snapshot until one succeeds.',
    read: ({ snapshotFailure }) => Number(snapshotFailure !== undefined),
  },
  {
    name: 'raftkv_certificate_expiry_timestamp_seconds',
    help: 'When the certificate of the node expires. Only with TLS.',
    read: ({ certificateEndsAt }) =>
      certificateEndsAt === undefined ? undefined : certificateEndsAt / 1_000,
  },
  {
    name: 'raftkv_connections',
    help: 'Connections of clients and admins.',
    read: ({ connections }) => connections?.used,
  },
  {
    name: 'raftkv_connections_limit',
    help: 'The maximum number of client connections.',
    read: ({ connections }) => connections?.limit,
  },
  {
    name: 'raftkv_connections_refused_total',
    help: 'Connections that were refused at the limit.',
    read: ({ connections }) => connections?.refused,
  },
  { name: 'raftkv_watches', help: 'Number of watches.', read: ({ watches }) => watches?.used },
  {
    name: 'raftkv_watches_limit',
    help: 'The maximum number of watches.',
    read: ({ watches }) => watches?.limit,
  },
  {
    name: 'raftkv_watches_refused_total',
    help: 'Watches that were refused at the limit.',
    read: ({ watches }) => watches?.refused,
  },
  { name: 'raftkv_leases', help: 'Number of leases.', read: ({ leases = 0 }) => leases },
  { name: 'raftkv_term', help: 'Term of the node.', read: ({ term }) => term },
  {
    name: 'raftkv_log_last_index',
    help: 'Index of the last log entry.',
    read: ({ lastIndex }) => lastIndex,
  },
  {
    name: 'raftkv_disk_full',
    help: '1 while the disk is full.',
    read: ({ fullDisk }) => Number(fullDisk !== undefined),
  },
  {
    name: 'raftkv_diverged',
    help: '1 while the data of the node differ from those of a majority.',
    read: ({ divergence }) => Number(divergence?.stopped === true),
  },
  {
    name: 'raftkv_halted',
    help: '1 once the node has stopped serving because its files are gone, or its disk is outdated or conflicts with the leader.',
    read: ({ halted }) => Number(halted !== undefined),
  },
  {
    name: 'raftkv_ready',
    help: '1 while the node passes /readyz.',
    read: (status) => Number(describeNodeUnreadiness(status) === null),
  },
  {
    name: 'raftkv_disk_wait_seconds',
    help: 'How long a write to the log has waited for the disk; 0 if under a second.',
    read: ({ diskWaitMs = 0 }) => diskWaitMs / 1_000,
  },
  {
    name: 'raftkv_repairing',
    help: '1 while the node is restoring lost log entries from the leader.',
    read: ({ repairing }) => Number(repairing),
  },
  {
    name: 'raftkv_reads_pending',
    help: 'Linearizable reads queued in the node.',
    read: ({ queues }) => queues.reads,
  },
  {
    name: 'raftkv_event_loop_delay_seconds',
    help: '99th percentile of the event loop delay, over the last 10 to 20 seconds.',
    read: ({ loopDelay }) => loopDelay.p99Ms / 1_000,
  },
];

export class NodeMetrics {
  readonly #registry = new Registry();
  readonly #readStatus: () => MemberStatus;
  readonly #gauges: readonly (readonly [Gauge, StatusGauge])[];
  readonly #syncs = new Histogram({
    name: 'etcd_disk_wal_fsync_duration_seconds',
    help: 'Duration of the syncs of the log.',
    buckets: SYNC_BUCKETS,
    registers: [this.#registry],
  });
  readonly #leaderChanges = new Counter({
    name: 'etcd_server_leader_changes_seen_total',
    help: 'Leader changes that the node has seen.',
    registers: [this.#registry],
  });
  readonly #roundTrips = new Gauge({
    name: 'raftkv_peer_round_trip_seconds',
    help: 'Latest round-trip time to a peer.',
    labelNames: ['To'],
    registers: [this.#registry],
  });
  readonly #followerLag = new Gauge({
    name: 'raftkv_follower_lag_entries',
    help: 'Log entries that a follower lacks, as seen by its leader.',
    labelNames: ['To'],
    registers: [this.#registry],
  });
  readonly #peerUp = new Gauge({
    name: 'raftkv_peer_up',
    help: '1 while the node is connected to a peer and hears it.',
    labelNames: ['To'],
    registers: [this.#registry],
  });
  readonly #peerTimes = new Histogram({
    name: 'etcd_network_peer_round_trip_time_seconds',
    help: 'Round trips to a peer.',
    labelNames: ['To'],
    buckets: LATENCY_BUCKETS,
    registers: [this.#registry],
  });
  readonly #peerFailures = new Counter({
    name: 'etcd_network_peer_sent_failures_total',
    help: 'Failed attempts to connect to a peer.',
    labelNames: ['To'],
    registers: [this.#registry],
  });
  readonly #requests = new Histogram({
    name: 'raftkv_request_duration_seconds',
    help: 'Duration of requests, failed ones included.',
    labelNames: ['method'],
    buckets: LATENCY_BUCKETS,
    registers: [this.#registry],
  });
  readonly #requestErrors = new Counter({
    name: 'raftkv_request_errors_total',
    help: 'Failed requests, by the kind of their error.',
    labelNames: ['method', 'kind'],
    registers: [this.#registry],
  });
  readonly #overloads = new Counter({
    name: 'raftkv_overload_refusals_total',
    help: 'Refusals with OVERLOADED, by their cause.',
    labelNames: ['cause'],
    registers: [this.#registry],
  });
  /** The refusals that the counters already include. */
  readonly #countedRefusals = new Map<OverloadCause, number>();
  readonly #snapshotFailures = new Counter({
    name: 'raftkv_snapshot_failures_total',
    help: 'Snapshots that could not be written, read or received.',
    registers: [this.#registry],
  });
  #collectsProcess = false;

  constructor(readStatus: () => MemberStatus) {
    this.#readStatus = readStatus;
    const registers = [this.#registry];
    this.#gauges = STATUS_GAUGES.map((gauge) => [
      new Gauge({ name: gauge.name, help: gauge.help, registers }),
      gauge,
    ]);
  }

  get contentType(): string {
    return this.#registry.contentType;
  }

  observeSync(milliseconds: number): void {
    this.#syncs.observe(milliseconds / 1_000);
  }

  observeRequest(method: string, milliseconds: number): void {
    this.#requests.observe({ method }, milliseconds / 1_000);
  }

  countRequestError(method: string, error: unknown): void {
    // Refusals in etcd's own terms have no kind.
    const other = method.startsWith('etcd.') ? 'OTHER' : 'INTERNAL';
    this.#requestErrors.inc({ method, kind: error instanceof RpcError ? error.kind : other });
  }

  observeRoundTrip(peer: string, milliseconds: number): void {
    this.#peerTimes.observe({ To: peer }, milliseconds / 1_000);
  }

  countPeerFailure(peer: string): void {
    this.#peerFailures.inc({ To: peer });
  }

  countSnapshotFailure(): void {
    this.#snapshotFailures.inc();
  }

  observeRaftEvent(event: RaftEvent): void {
    if (event.type === 'role' && event.leader !== null) this.#leaderChanges.inc();
  }

  /**
   * All metrics in the Prometheus text format. Process metrics start with the first call, since
   * collecting them costs time.
   */
  text(): Promise<string> {
    if (!this.#collectsProcess) collectDefaultMetrics({ register: this.#registry });
    this.#collectsProcess = true;
    const status = this.#readStatus();
    for (const [gauge, { read }] of this.#gauges) {
      const value = read(status);
      if (value === undefined) gauge.remove();
      else gauge.set(value);
    }

    this.#peerUp.reset();
    for (const link of status.links) {
      this.#peerUp.set({ To: link.peer }, Number(link.connected && !isPeerSilent(link)));
    }

    this.#roundTrips.reset();
    for (const { peer, rttMs } of status.links) {
      if (rttMs !== null) this.#roundTrips.set({ To: peer }, rttMs / 1_000);
    }

    this.#followerLag.reset();
    for (const { id, matchIndex } of status.peers) {
      this.#followerLag.set({ To: id }, Math.max(0, status.lastIndex - matchIndex));
    }

    this.#countRefusals(status);
    return this.#registry.metrics();
  }

  #countRefusals({ overloads }: MemberStatus): void {
    for (const cause of OVERLOAD_CAUSES) {
      const refused = overloads?.[cause]?.refused ?? 0;
      const added = refused - (this.#countedRefusals.get(cause) ?? 0);
      this.#countedRefusals.set(cause, refused);
      this.#overloads.inc({ cause }, added);
      if (OVERLOADS[cause].precedesHandlers) this.#requestErrors.inc(SHED_LABELS, added);
    }
  }
}
