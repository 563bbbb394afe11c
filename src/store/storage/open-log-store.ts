/** Opens a node's data directory: creates a new one, or reads and checks an existing one. */
import { asLogIndex, type NodeId } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import type { ClientSessionLimits } from '../kv/sessions.ts';
import type { ErrorFirstCallback, RaftLogStore, RecoveredNodeState, SnapshotStore } from '../replica/ports.ts';
import {
  type DataDirectoryFileContents,
  initializeNodeDataDirectory,
  readNodeDataDirectory,
  writeFileAtomically,
} from './directory.ts';
import type { DataDirectoryOpenContext, StorageOpenProgress } from './directory-context.ts';
import type { Disk, DiskFile, ErrorFirstResultCallback } from './disk.ts';
import { DiskFullRetry, type RetryDelayScheduler } from './disk-full-retry.ts';
import { DURABLE_MARK_FILE, DurableMark, encodeDurableMark } from './durable-mark.ts';
import { encodeHardStateCopy, HARD_STATE_FILE_NAMES, HardStateWriter } from './hard-state.ts';
import {
  isNewDataDirectory,
  type LogDamagePolicy,
  planStorageRecovery,
  repairLogEnd,
  type StorageRecoveryPlan,
} from './recovery.ts';
import { createLogDamageReport, mergeSalvagedLogBatch, repairDataDirectory } from './repair.ts';
import { DiskSpaceReserve } from './reserve.ts';
import { loadNamedItemsInParallel, onResult, runInParallel, runInSequence } from './sequence.ts';
import { cleanUpSnapshotFiles, type SnapshotSearchResult } from './snapshots/find-snapshots.ts';
import { snapshotFileName } from './snapshots/snapshot-format.ts';
import { SnapshotFileStore } from './snapshots/snapshot-store.ts';
import { StorageError, toStorageError } from './storage-error.ts';
import { lastScannedLogEntryId } from './wal/scan-result.ts';
import { assertValidStorageOwner, logSegmentFileName } from './wal/segment.ts';
import { type LogSegmentSizeLimits, LogSegmentWriter } from './wal/segment-writer.ts';
import { DiskSyncDurationStats, withSyncDurationRecording } from './wal/sync-times.ts';
import { WriteAheadLog } from './wal/wal.ts';

export interface RaftLogStoreOptions {
  readonly disk: Disk;
  /** The node's data directory. The caller must hold its lock (lock.ts). */
  readonly dir: string;
  /** Id of the cluster: 32 hexadecimal digits. */
  readonly clusterId: string;
  readonly nodeId: NodeId;
  readonly limits?: Partial<LogSegmentSizeLimits>;
  /**
   * Whether this node is the only voter. If its log is damaged, the node then refuses to start, since no other node has the lost
   * entries. Default: true.
   */
  readonly alone?: boolean;
  /**
   * Whether an operator accepts that log entries are lost, so that the node starts with the rest of a damaged log. Default:
   * false.
   */
  readonly acceptLoss?: boolean;
  /** Delays the next attempt to write to a full disk. Default: no retries; a full disk is an error. */
  readonly pause?: RetryDelayScheduler;
  /** Delays the next check whether the disk is full. Default: no checks. */
  readonly watchPause?: RetryDelayScheduler;
  /** Whether a full disk is tested for `takesDeletes`. Default: false. */
  readonly probesRoom?: boolean;
  /** Bytes of disk space reserved for storing votes, which copy-on-write file systems need. Default: none. */
  readonly reserveBytes?: number;
  /**
   * Delay from a sync of the log to the write of the durable mark, a small file with the number of the last synced batch.
   * Default: none.
   */
  readonly markPause?: RetryDelayScheduler;
  readonly onProgress?: (progress: StorageOpenProgress) => void;
  /** Called after each sync of the log, with the sync's duration. */
  readonly onSync?: (milliseconds: number) => void;
  /** Limits of the client sessions that a snapshot contains. Default: base/limits.ts. */
  readonly sessionLimits?: ClientSessionLimits;
  /**
   * Number of log entries before the newest snapshot that are read, for followers that lag a little. Default: LIMITS.logTailKept.
   */
  readonly tailEntries?: number;
}

export interface OpenedRaftLogStore {
  readonly store: RaftLogStore;
  readonly snapshots: SnapshotStore;
  readonly recovered: RecoveredNodeState;
  /** Lists the files without which the next start would lack something. */
  readonly neededFiles: () => readonly NeededFile[];
}

export interface NeededFile {
  readonly path: string;
  /** Whether the store keeps the file open to write to it. */
  readonly isOpen: boolean;
  /** The bytes before this offset exist and never change. */
  readonly endBytes?: number;
}

/** Default number of zero bytes that are written ahead of the log's end, so that most writes need not extend the file. */
export const LOG_PREALLOCATION_BYTES = 1_024 * 1_024;

/**
 * Opens the storage of a node. A damaged log is repaired if other nodes have the lost entries (see HardState.repairFrom), or if
 * the loss is accepted. Otherwise the call fails with a StorageError and changes nothing.
 */
export function openRaftLogStore(options: RaftLogStoreOptions, done: ErrorFirstResultCallback<OpenedRaftLogStore>): void {
  const { disk, dir, clusterId, nodeId, limits, alone = true, acceptLoss = false } = options;
  const { pause = null, watchPause = null, markPause = null, reserveBytes = 0, onProgress = () => {} } = options;
  const { onSync, sessionLimits, tailEntries = LIMITS.logTailKept } = options;
  assertValidStorageOwner({ clusterId, nodeId });
  const sizes = { segmentBytes: LIMITS.segmentBytes, aheadBytes: LOG_PREALLOCATION_BYTES, ...limits };
  const identity = { clusterId, nodeId };
  const place = {
    disk,
    dir,
    walDir: `${dir}/wal`,
    snapDir: `${dir}/snap`,
    identity,
    sizes,
    room: new DiskFullRetry(pause, watchPause),
    reserve: new DiskSpaceReserve(disk, dir, reserveBytes),
    probesRoom: options.probesRoom === true,
    markPause,
    onProgress,
    onSync,
    sessionLimits,
    tailEntries,
  };
  const dirs = [dir, place.walDir, place.snapDir];
  const fail = (error: Error): void => done(toStorageError(error, dir), null);
  const opened = onResult<OpenedRaftLogStore>(fail, (log) => done(null, log));
  runInParallel(
    dirs.map((path) => (next: ErrorFirstCallback) => disk.makeDir(path, next)),
    (error) => {
      if (error !== null) return fail(error);
      readNodeDataDirectory(
        place,
        true,
        onResult(fail, (found) => {
          const policy = { alone, acceptLoss };
          if (found.segments.length > 0 || !isNewDataDirectory(place, found)) return examine(place, found, policy, opened);
          initializeNodeDataDirectory(place, (failed) => {
            if (failed === null) reread(place, policy, opened);
            else fail(failed);
          });
        }),
      );
    },
  );
}

function reread(
  place: DataDirectoryOpenContext,
  policy: LogDamagePolicy,
  done: ErrorFirstResultCallback<OpenedRaftLogStore>,
): void {
  const fail = (error: Error): void => done(error, null);
  readNodeDataDirectory(
    place,
    false,
    onResult(fail, (found) => {
      const verdict = planStorageRecovery(place, found, policy);
      if (verdict instanceof StorageError) fail(verdict);
      else if (verdict.damage !== null) fail(verdict.damage);
      else trust(place, found.snapshots, verdict, done);
    }),
  );
}

function examine(
  place: DataDirectoryOpenContext,
  found: DataDirectoryFileContents,
  policy: LogDamagePolicy,
  done: ErrorFirstResultCallback<OpenedRaftLogStore>,
): void {
  const verdict = planStorageRecovery(place, found, policy);
  const isSound = !(verdict instanceof StorageError) && verdict.damage === null && !verdict.resetsLog;
  if (!isSound && found.spared.length > 0) readAll(place, policy, done);
  else if (verdict instanceof StorageError) done(verdict, null);
  else if (verdict.damage === null) trust(place, found.snapshots, verdict, done);
  else repair(place, verdict, verdict.damage, policy, done);
}

/** Reads the whole data directory with all log segments, since the repair of a damaged log needs them. */
function readAll(
  place: DataDirectoryOpenContext,
  policy: LogDamagePolicy,
  done: ErrorFirstResultCallback<OpenedRaftLogStore>,
): void {
  readNodeDataDirectory(
    place,
    false,
    onResult(
      (error) => done(error, null),
      (found) => examine(place, found, policy, done),
    ),
  );
}

function repair(
  place: DataDirectoryOpenContext,
  verdict: StorageRecoveryPlan,
  damage: StorageError,
  policy: LogDamagePolicy,
  done: ErrorFirstResultCallback<OpenedRaftLogStore>,
): void {
  const fail = (error: Error): void => done(error, null);
  const { salvaged } = verdict.scanned;
  repairDataDirectory(place, verdict, (error) => {
    if (error !== null) return fail(error);
    // After the repair of a damaged log, opens the data directory again with all checks.
    reread(
      place,
      policy,
      onResult(fail, ({ recovered, ...opened }) => {
        const { entries, offset } = recovered;
        const known = { ...recovered, damage: createLogDamageReport(place, damage, verdict) };
        const first = salvaged[0]?.index ?? 0;
        const fits = first > offset.index && first <= offset.index + entries.length + 1;
        if (!fits) return done(null, { ...opened, recovered: known });
        const whole = { ...known, entries: mergeSalvagedLogBatch(entries, salvaged) };
        opened.store.append({ hardState: null, entries: salvaged, commit: recovered.commitHint }, (failed) => {
          if (failed === null) done(null, { ...opened, recovered: whole });
          else fail(failed);
        });
      }),
    );
  });
}

function trust(
  place: DataDirectoryOpenContext,
  found: SnapshotSearchResult,
  verdict: StorageRecoveryPlan,
  done: ErrorFirstResultCallback<OpenedRaftLogStore>,
): void {
  const { disk, dir, walDir, identity } = place;
  const { newest, scanned } = verdict;
  const copy = encodeHardStateCopy(newest, identity);
  const steps = [
    (next: ErrorFirstCallback) => repairLogEnd(place, verdict, next),
    ...(verdict.repairCopies
      ? HARD_STATE_FILE_NAMES.map((name) => (next: ErrorFirstCallback) => writeFileAtomically(disk, dir, name, copy, next))
      : []),
    ...(verdict.repairMark
      ? [(next: ErrorFirstCallback) => writeFileAtomically(disk, dir, DURABLE_MARK_FILE, encodeDurableMark(0, identity), next)]
      : []),
    (next: ErrorFirstCallback) => cleanUpSnapshotFiles(place, found, next),
    ...verdict.staleSegments.map(
      ({ file }) =>
        (next: ErrorFirstCallback) =>
          disk.unlink(file, next),
    ),
    // Makes the names of the log's files durable, which they may not be after a crash.
    (next: ErrorFirstCallback) => disk.syncDir(walDir, next),
  ];
  runInSequence(steps, (error) => {
    if (error !== null) return done(error, null);
    const last = `${walDir}/${logSegmentFileName(scanned.segment)}`;
    const paths = [...HARD_STATE_FILE_NAMES.map((name) => `${dir}/${name}`), `${dir}/${DURABLE_MARK_FILE}`, last];
    const fail = (failed: Error): void => done(failed, null);
    loadNamedItemsInParallel<DiskFile>(
      paths,
      (path, next) => disk.open(path, next),
      onResult(fail, ([a, b, mark, segment]: readonly DiskFile[]) => {
        if (a === undefined || b === undefined || mark === undefined || segment === undefined)
          return fail(new Error('a file was not opened'));
        const { store, writer } = assemble(place, verdict, { copies: [a, b], mark, segment });
        const snapshots = new SnapshotFileStore({
          disk,
          dir: place.snapDir,
          clusterId: identity.clusterId,
          names: found.names,
          newest: verdict.snapshot,
          sessionLimits: place.sessionLimits,
        });
        // A closure would keep the recovered log in memory.
        const neededFiles = listNeededFiles.bind(null, place, writer, snapshots);
        const opened = { store, snapshots, recovered: recoveredOf(found, verdict), neededFiles };
        if (!verdict.resetsLog || verdict.snapshot === null) return done(null, opened);
        const { snapshot: reset } = verdict;
        store.append({ hardState: null, reset, entries: [], commit: reset.last.index }, (failed) => {
          if (failed === null) done(null, opened);
          else fail(failed);
        });
      }),
    );
  });
}

function listNeededFiles(
  { dir, snapDir }: DataDirectoryOpenContext,
  writer: LogSegmentWriter,
  { newest }: SnapshotStore,
): readonly NeededFile[] {
  const snapshots = (newest === null ? [] : [newest]).map(({ last, sizeBytes }) => ({
    path: `${snapDir}/${snapshotFileName(last.index, last.term)}`,
    isOpen: false,
    endBytes: sizeBytes,
  }));
  return [
    { path: writer.lastSegmentPath, isOpen: true, endBytes: writer.endBytes },
    ...HARD_STATE_FILE_NAMES.map((name) => ({ path: `${dir}/${name}`, isOpen: true })),
    ...writer.closedSegmentsAfter(newest?.last.index ?? 0).map((path) => ({ path, isOpen: false })),
    ...snapshots,
  ];
}

function recoveredOf(
  found: SnapshotSearchResult,
  { newest, scanned, snapshot, resetsLog }: StorageRecoveryPlan,
): RecoveredNodeState {
  const { torn, commitHint } = scanned;
  const { offset, entries } = resetsLog && snapshot !== null ? { offset: snapshot.last, entries: [] } : scanned;
  return {
    hardState: newest.hardState,
    snapshot: found.newest,
    offset,
    entries,
    commitHint: asLogIndex(Math.max(commitHint, snapshot?.last.index ?? 0)),
    tornBytes: torn === null ? 0 : torn.to - torn.from,
    damage: null,
  };
}

interface OpenFiles {
  readonly copies: readonly DiskFile[];
  readonly mark: DiskFile;
  readonly segment: DiskFile;
}

function assemble(
  place: DataDirectoryOpenContext,
  verdict: StorageRecoveryPlan,
  files: OpenFiles,
): { readonly store: RaftLogStore; readonly writer: LogSegmentWriter } {
  const { disk, dir, walDir, identity, sizes, room, reserve } = place;
  const { scanned, newest, lastSegment } = verdict;
  const syncTimes = new DiskSyncDurationStats(place.onSync);
  const allocatedBytes = scanned.torn === null ? (lastSegment?.bytes.length ?? 0) : scanned.endBytes;
  const segment = new LogSegmentWriter({
    disk,
    walDir,
    identity,
    sizes,
    syncTimes,
    room,
    reserve,
    probesRoom: place.probesRoom === true,
    segment: scanned.segment,
    opened: { file: files.segment, seed: scanned.seed, allocatedBytes },
    endBytes: scanned.endBytes,
    chain: scanned.chain,
    extents: verdict.extents,
  });
  const hardState = new HardStateWriter(files.copies, identity, newest, (file, next) =>
    withSyncDurationRecording(disk, syncTimes, (synced) => file.sync(synced))(next),
  );
  // Handles a failed write of the durable mark, the file with the number of the last synced batch. The mark starts with -1 as the
  // last written number, so that it is written at once: the one on the disk may be outdated.
  const onError = (error: Error): void => {
    // Any other error than a full disk stops the log. On a full disk the durable mark stays outdated, which is acceptable: the
    // next start then cannot prove that the newest entries were durable, but does not misjudge them.
    if (!room.isLacking(error)) wal.fail(error);
  };
  const mark = new DurableMark(files.mark, identity, -1, { onError, pause: place.markPause });
  const { lastBatch, commitHint } = scanned;
  const { index, term } = lastScannedLogEntryId(scanned);
  const parts = { disk, dir, segment, hardState, mark, syncTimes, room, reserve };
  const wal = new WriteAheadLog({ ...parts, lastBatch, last: { index, term }, commitHint });
  mark.set(lastBatch);
  reserve.open();
  return { store: wal, writer: segment };
}
