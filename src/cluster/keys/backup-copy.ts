/** Encodes the keys and leases of a running cluster, or of one of its nodes, as a backup. */
import { asRevision, asWallClockTime, type NodeId } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { isDeadlineId } from '../../protocol/keys/deadline.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import { BackupEncoder } from '../../store/storage/snapshots/backup-format.ts';
import type { ClusterDriver } from '../driver.ts';
import { copyRevision, PAGE_DEADLINE_MS, type Pages } from './copy-revision.ts';
import { readClock } from './read-clock.ts';

export interface BackupSummary {
  readonly keys: number;
  readonly revision: number;
  /** Wall-clock time of the backup, in milliseconds since 1970. */
  readonly time: number;
  readonly keysHash: string;
  readonly mayBeStale: boolean;
}

export interface BackupCopy {
  readonly kv: KvClient;
  readonly dialect?: ClusterDriver['dialect'];
  readonly target: {
    write(bytes: Uint8Array): Promise<unknown>;
    readonly restart: (() => Promise<void>) | null;
  };
  /** The store revision to back up; null for the newest. */
  readonly revision: number | null;
  /** The node whose own data are saved; null for the cluster's. */
  readonly from: NodeId | null;
  readonly signal: AbortSignal;
}

type OnProgress = (keys: number, total: number) => void;

export function copyIntoBackup(
  work: BackupCopy,
  onProgress: OnProgress = () => {},
): Promise<BackupSummary> {
  return copyRevision(work.kv, { ...work, prefix: null }, work.target, (pages) =>
    writePages(work, pages, onProgress),
  );
}

async function readQuota({ kv, from, signal }: BackupCopy): Promise<number | undefined> {
  try {
    return (
      await kv.call(
        'node.status',
        {},
        { deadlineMs: PAGE_DEADLINE_MS, signal, ...(from !== null && { node: from }) },
      )
    ).quotaBytes;
  } catch (error) {
    // etcd's quota measures something else.
    if (error instanceof RpcError && error.kind === 'METHOD_NOT_FOUND') return undefined;
    throw error;
  }
}

async function writePages(
  work: BackupCopy,
  pages: Pages,
  onProgress: OnProgress,
): Promise<BackupSummary> {
  const { dialect, target } = work;
  const mayBeStale = work.from !== null;
  const quotaBytes = await readQuota(work);
  const time = asWallClockTime(Date.now());
  let encoder: BackupEncoder | null = null;
  let at = 0;
  let keys = 0;
  let hasDeadlines = false;

  /** The id in the backup of each lease. Hexadecimal ids do not fit, so they are numbered. */
  const leaseIds = new Map<number, number>();
  const withSavedLease = (each: KeyValue): KeyValue => {
    if (each.lease === undefined) return each;
    if (!dialect?.hasHexLeaseIds && isDeadlineId(each.lease)) {
      hasDeadlines = true;
      return each;
    }
    const lease =
      leaseIds.get(each.lease) ?? (dialect?.hasHexLeaseIds ? leaseIds.size + 1 : each.lease);
    leaseIds.set(each.lease, lease);
    return lease === each.lease ? each : { ...each, lease };
  };

  for await (const page of pages()) {
    if (encoder === null) {
      at = page.revision;
      encoder = new BackupEncoder(asRevision(at), time);
      await target.write(encoder.begin(quotaBytes, mayBeStale));
    }
    const bytes = encoder.add(page.kvs.map(withSavedLease));
    if (bytes.length > 0) await target.write(bytes);
    keys += page.kvs.length;
    onProgress(keys, page.count);
  }

  if (encoder === null) throw new Error('the nodes answered without a page');
  const options = { signal: work.signal, deadlineMs: PAGE_DEADLINE_MS };
  const clock = hasDeadlines ? await readClock(work.kv, options, work.from) : undefined;
  const { bytes, keysHash } = encoder.end(await readLeaseTtls(work, leaseIds), clock);
  await target.write(bytes);
  return { keys, revision: at, time, keysHash, mayBeStale };
}

/**
 * Reads the leases of the store, to save them in the backup: the time to live in milliseconds of
 * each one, by id.
 */
async function readLeaseTtls(
  { kv, from, signal }: BackupCopy,
  savedIds: ReadonlyMap<number, number>,
): Promise<ReadonlyMap<number, number>> {
  const options = { signal, deadlineMs: PAGE_DEADLINE_MS };
  const ttlsMs = new Map<number, number>();
  for (let after = 0, more = savedIds.size > 0; more;) {
    const page = await (from === null
      ? kv.listLeases({ after, ...options })
      : kv.call('view.leases', { after }, { ...options, node: from }));
    for (const { id, ttlMs } of page.leases) {
      const saved = savedIds.get(id);
      if (saved !== undefined) ttlsMs.set(saved, Math.min(ttlMs, LIMITS.maxLeaseTtlMs));
      after = id;
    }
    more = page.more && page.leases.length > 0;
  }

  return ttlsMs;
}
