/** Parses the `/metrics` page of an etcd member. Pure functions. */

/** As in Prometheus: upper bounds in seconds, each with the number of values up to it. */
export interface EtcdDurationHistogram {
  readonly buckets: readonly (readonly [upToSeconds: number, count: number])[];
  readonly count: number;
}

export interface EtcdMetrics {
  readonly keys: number;
  readonly revision: number;
  readonly databaseBytes: number;
  readonly databaseUsedBytes: number;
  readonly pendingProposals: number;
  readonly quotaBytes: number | null;
  readonly memoryBytes: number;
  /** When the process of the etcd member started, in seconds since 1970. */
  readonly startedAt: number;
  readonly fsync: EtcdDurationHistogram;
  /** The mean since the member's start, by the other member's hexadecimal id. */
  readonly roundTripMs: ReadonlyMap<string, number>;
  /**
   * The etcd members that are connected to this one; null if this release of etcd does not report
   * them.
   */
  readonly activePeers: ReadonlySet<string> | null;
}

const SAMPLE = /^([a-z_]+)(?:\{([^}]*)\})? (\S+)/;
const FSYNC = 'etcd_disk_wal_fsync_duration_seconds';
const ROUND_TRIP = 'etcd_network_peer_round_trip_time_seconds';

export function parseEtcdMetrics(page: string): EtcdMetrics {
  const single = new Map<string, number>();
  const buckets: (readonly [number, number])[] = [];
  const sums = new Map<string, number>();
  const counts = new Map<string, number>();
  const active = new Set<string>();
  for (const line of page.split('\n')) {
    const [, name, labels = '', text = ''] = SAMPLE.exec(line) ?? [];
    if (name === undefined) continue;
    const value = Number(text);
    const label = (key: string): string =>
      new RegExp(`(?:^|,)${key}="([^"]*)"`).exec(labels)?.[1] ?? '';
    if (name === `${FSYNC}_bucket`) {
      buckets.push([
        label('le') === '+Inf' ? Number.POSITIVE_INFINITY : Number(label('le')),
        value,
      ]);
    } else if (name === `${ROUND_TRIP}_sum`) {
      sums.set(label('To'), value);
    } else if (name === `${ROUND_TRIP}_count`) {
      counts.set(label('To'), value);
    } else if (name === 'etcd_network_active_peers' && value > 0) {
      active.add(label('Remote'));
    } else if (labels === '') {
      single.set(name, value);
    }
  }

  const number = (name: string): number => single.get(name) ?? 0;
  const means = [...sums].map(
    ([to, sum]) => [to, (1_000 * sum) / Math.max(1, counts.get(to) ?? 0)] as const,
  );

  return {
    keys: number('etcd_debugging_mvcc_keys_total'),
    revision: number('etcd_debugging_mvcc_current_revision'),
    databaseBytes: number('etcd_mvcc_db_total_size_in_bytes'),
    databaseUsedBytes: number('etcd_mvcc_db_total_size_in_use_in_bytes'),
    pendingProposals: number('etcd_server_proposals_pending'),
    quotaBytes: single.get('etcd_server_quota_backend_bytes') ?? null,
    memoryBytes: number('process_resident_memory_bytes'),
    startedAt: number('process_start_time_seconds'),
    fsync: { buckets, count: number(`${FSYNC}_count`) },
    roundTripMs: new Map(means),
    activePeers: page.includes('etcd_network_active_peers') ? active : null,
  };
}

/**
 * Subtracts an earlier histogram of the same process, which leaves the durations recorded since
 * then.
 */
export function subtractHistogram(
  now: EtcdDurationHistogram,
  before: EtcdDurationHistogram,
): EtcdDurationHistogram {
  const old = new Map(before.buckets);
  return {
    count: now.count - before.count,
    buckets: now.buckets.map(([bound, count]) => [bound, count - (old.get(bound) ?? 0)]),
  };
}

/** As in Prometheus, values count as spread evenly within a bucket. 0 without values. */
export function estimateHistogramQuantileMs(
  { buckets, count }: EtcdDurationHistogram,
  share: number,
): number {
  const wanted = count * share;
  let from = 0;
  let below = 0;
  for (const [bound, upTo] of buckets) {
    if (upTo >= wanted && upTo > below) {
      if (!Number.isFinite(bound)) return 1_000 * from;
      return 1_000 * (from + ((bound - from) * (wanted - below)) / (upTo - below));
    }
    from = bound;
    below = upTo;
  }

  return 0;
}
