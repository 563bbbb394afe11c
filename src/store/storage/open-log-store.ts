/** Opens a node's data directory: creates a new one, or reads and checks an existing one. */

import { assert } from '../../base/assert.ts';
import { asLogIndex, type NodeId } from '../../base/brand.ts';
import { HARD_STATE_FILE_NAMES } from '../../protocol/process/file-names.ts';
import { FIRST_LEVEL } from '../../protocol/raft/level.ts';
import type {
  FormatMark,
  RaftLogStore,
  RecoveredNodeState,
  SnapshotStore,
} from '../replica/ports.ts';
import {
  createDirectory,
  type DirectoryContents,
  readDirectory,
  SMALL_FILES,
  writeFileAtomically,
} from './directory.ts';
import {
  createContext,
  type DirectoryContext,
  type DirectoryOptions,
} from './directory-context.ts';
import type { Disk, DiskFile, ErrorFirstResultCallback } from './disk.ts';
import { isDiskFullError } from './disk-full-retry.ts';
import { DurableMark } from './durable-mark.ts';
import { encodeFormatMark, FORMAT_FILE, levelOfMark } from './format-mark.ts';
import { FormatMarker, levelAfterEntries } from './format-marker.ts';
import { HardStateWriter } from './hard-state.ts';
import {
  isNewDataDirectory,
  type LogDamagePolicy,
  needsAllSegments,
  planStorageRecovery,
  type StorageRecoveryPlan,
} from './recovery.ts';
import {
  createLogDamageReport,
  mergeSalvaged,
  repairDirectory,
  repairLogEnd,
  resetMark,
  rewriteHardState,
} from './repair.ts';
import { type Procedure, run, waitForAll } from './sequence.ts';
import { cleanUpSnapshots, type SnapshotSearchResult } from './snapshots/find-snapshots.ts';
import { stateBytesOf } from './snapshots/history-file.ts';
import { SnapshotFileStore } from './snapshots/snapshot-file-store.ts';
import { snapshotFileName } from './snapshots/snapshot-format.ts';
import { StorageError, toStorageError } from './storage-error.ts';
import { lastScannedLogEntryId } from './wal/scan-result.ts';
import { assertValidStorageOwner, logSegmentFileName } from './wal/segment.ts';
import { SegmentWriter } from './wal/segment-writer.ts';
import { SyncTimes, withSyncDurationRecording } from './wal/sync-times.ts';
import { WriteAheadLog } from './wal/write-ahead-log.ts';

export interface RaftLogStoreOptions extends DirectoryOptions {
  readonly disk: Disk;
  /** The node's data directory. The caller must hold its lock (lock.ts). */
  readonly dir: string;
  /** Id of the cluster: 32 hexadecimal digits. */
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /**
   * The only voter refuses to start with a damaged log, since no other node has the lost entries.
   * Default: true.
   */
  readonly alone?: boolean;
  /** Whether an operator lets the node start with the rest of a damaged log. Default: false. */
  readonly acceptLoss?: boolean;
}

export interface OpenedRaftLogStore {
  readonly store: RaftLogStore;
  readonly snapshots: SnapshotStore;
  readonly formatMark: FormatMark;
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

/**
 * Opens the storage of a node. A damaged log is repaired if other nodes have the lost entries (see
 * HardState.repairFrom), or if the loss is accepted. Otherwise the call fails with a StorageError
 * and changes nothing.
 */
export function openRaftLogStore(
  options: RaftLogStoreOptions,
  done: ErrorFirstResultCallback<OpenedRaftLogStore>,
): void {
  const { disk, dir, clusterId, nodeId, alone = true, acceptLoss = false } = options;
  const identity = { clusterId, nodeId };
  assertValidStorageOwner(identity);
  const finish: typeof done = (...[error, opened]) =>
    error === null ? done(null, opened) : done(toStorageError(error, dir), null);
  run(open(createContext(disk, dir, identity, options), { alone, acceptLoss }), finish);
}

function* open(
  context: DirectoryContext,
  policy: LogDamagePolicy,
  mayStartOver = true,
): Procedure<OpenedRaftLogStore> {
  const { disk, dir, walDir, snapDir } = context;
  yield* waitForAll([dir, walDir, snapDir], (path, done) => disk.makeDir(path, done));
  let found = yield* readDirectory(context, { skipCompacted: true });
  if (found.segments.length === 0 && isNewDataDirectory(context, found)) {
    yield* createDirectory(context);
    found = yield* readDirectory(context);
  }
  let plan = planStorageRecovery(context, found, policy);
  if (needsAllSegments(plan) && found.skipped.length > 0) {
    found = yield* readDirectory(context);
    plan = planStorageRecovery(context, found, policy);
  }
  if (plan instanceof StorageError) throw plan;
  if (plan.damage === null) return yield* cleanUpAndOpen(context, found, plan);

  yield* repairDirectory(context, plan);
  const repaired = yield* readDirectory(context);
  const nextPlan = planStorageRecovery(context, repaired, policy);
  if (nextPlan instanceof StorageError) throw nextPlan;
  // The files were damaged again meanwhile. Starting over is as safe as a restart at this point.
  if (nextPlan.damage !== null && mayStartOver) return yield* open(context, policy, false);
  if (nextPlan.damage !== null) throw nextPlan.damage;
  const opened = yield* cleanUpAndOpen(context, repaired, nextPlan);
  const recovered = {
    ...opened.recovered,
    damage: createLogDamageReport(context, plan.damage, plan),
  };
  const { salvaged } = plan.scanned;
  const entries = mergeSalvaged(recovered, salvaged);
  if (entries !== null) {
    yield (done) =>
      opened.store.append(
        { hardState: null, entries: salvaged, commit: recovered.commitHint },
        done,
      );
  }
  return { ...opened, recovered: { ...recovered, entries: entries ?? recovered.entries } };
}

/** Repairs what a crash can leave behind, such as a torn write, and opens the files for writing. */
function* cleanUpAndOpen(
  context: DirectoryContext,
  { formatMark: foundMark, snapshots: found }: DirectoryContents,
  plan: StorageRecoveryPlan,
): Procedure<OpenedRaftLogStore> {
  const { disk, dir, walDir, snapDir, identity, sessionLimits } = context;
  const recovered = recoveredOf(found, plan);
  const marker = yield* markFormat(context, foundMark, recovered);
  yield* repairLogEnd(context, plan);
  if (plan.repairCopies) yield* rewriteHardState(context, plan.newest);
  if (plan.repairMark) yield* resetMark(context);
  yield* cleanUpSnapshots(context, found);
  for (const { file } of plan.staleSegments) yield (done) => disk.unlink(file, done);

  // After a crash the names of the segments may not be durable yet.
  yield (done) => disk.syncDir(walDir, done);
  const paths = [
    ...SMALL_FILES.map((name) => `${dir}/${name}`),
    `${walDir}/${logSegmentFileName(plan.scanned.segment)}`,
  ];

  const [a, b, mark, segment] = yield* waitForAll<string, DiskFile>(paths, (path, done) =>
    disk.open(path, done),
  );

  assert(
    a !== undefined && b !== undefined && mark !== undefined && segment !== undefined,
    'all files are open',
  );

  const { store, writer } = assemble(context, plan, { copies: [a, b], mark, segment }, marker);
  const { snapshot: newest } = plan;
  const { clusterId } = identity;
  const snapshots = new SnapshotFileStore({
    disk,
    dir: snapDir,
    clusterId,
    names: found.names,
    newest,
    sessionLimits,
    marker,
  });

  if (plan.resetsLog && newest !== null) {
    yield (done) =>
      store.append(
        { hardState: null, reset: newest, entries: [], commit: newest.last.index },
        done,
      );
  }

  // A closure would keep the recovered log in memory.
  return {
    store,
    snapshots,
    formatMark: marker,
    recovered,
    neededFiles: listNeededFiles.bind(null, context, writer, snapshots),
  };
}

/**
 * The data decide the level if the mark is missing. A node must start on a full disk, so it then
 * leaves the mark to its next start.
 */
function* markFormat(
  context: DirectoryContext,
  found: Buffer,
  { entries, snapshot }: RecoveredNodeState,
): Procedure<FormatMarker> {
  const markedLevel = levelOfMark(found);
  const snapshotLevel = snapshot?.machine.level ?? FIRST_LEVEL;
  const level =
    markedLevel !== null && markedLevel >= snapshotLevel
      ? markedLevel
      : levelAfterEntries(snapshotLevel, entries);

  const mark = encodeFormatMark(level);
  let storedLevel = level;
  if (!found.equals(mark)) {
    yield (done) =>
      writeFileAtomically(context.disk, context.dir, FORMAT_FILE, mark, (error) => {
        if (error !== null) storedLevel = markedLevel ?? FIRST_LEVEL;
        done(isDiskFullError(error) ? null : error);
      });
  }

  return new FormatMarker(context, storedLevel, level);
}

function listNeededFiles(
  { dir, snapDir }: DirectoryContext,
  writer: SegmentWriter,
  { newest }: SnapshotFileStore,
): readonly NeededFile[] {
  const snapshots = (newest === null ? [] : [newest]).map((snapshot) => ({
    path: `${snapDir}/${snapshotFileName(snapshot.last.index, snapshot.last.term)}`,
    isOpen: false,
    endBytes: stateBytesOf(snapshot),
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
  const { offset, entries } =
    resetsLog && snapshot !== null ? { offset: snapshot.last, entries: [] } : scanned;
  return {
    hardState: newest.hardState,
    snapshot: found.newest,
    offset,
    entries,
    commitHint: asLogIndex(Math.max(commitHint, snapshot?.last.index ?? 0)),
    tornBytes: torn === null ? 0 : torn.to - torn.from,
    ...(found.damaged.length > 0 && { damagedSnapshots: found.damaged }),
    damage: null,
  };
}

interface OpenFiles {
  readonly copies: readonly DiskFile[];
  readonly mark: DiskFile;
  readonly segment: DiskFile;
}

function assemble(
  context: DirectoryContext,
  plan: StorageRecoveryPlan,
  files: OpenFiles,
  marker: FormatMarker,
): { readonly store: RaftLogStore; readonly writer: SegmentWriter } {
  const { disk, dir, walDir, identity, sizes, room, reserve } = context;
  const { scanned, newest, lastSegment } = plan;
  const syncTimes = new SyncTimes(context.onSync);
  const allocatedBytes =
    scanned.torn === null ? (lastSegment?.bytes.length ?? 0) : scanned.endBytes;
  const segment = new SegmentWriter({
    disk,
    walDir,
    identity,
    sizes,
    syncTimes,
    room,
    reserve,
    probesRoom: context.probesRoom,
    segment: scanned.segment,
    opened: { file: files.segment, seed: scanned.seed, allocatedBytes },
    endBytes: scanned.endBytes,
    chain: scanned.chain,
    extents: plan.extents,
  });

  const hardState = new HardStateWriter(files.copies, identity, newest, (file, next) =>
    withSyncDurationRecording(disk, syncTimes, (synced) => file.sync(synced))(next),
  );

  // On a full disk the mark may stay outdated: the next start then cannot prove that the newest
  // entries were durable, but does not misjudge them.
  const onError = (error: Error): void => {
    if (!room.shouldRetry(error)) wal.fail(error);
  };

  // With -1 the mark is written immediately, since the one on the disk may be outdated.
  const mark = new DurableMark(files.mark, identity, -1, { onError, pause: context.markPause });
  const { lastBatch, commitHint } = scanned;
  const { index, term } = lastScannedLogEntryId(scanned);
  const parts = { disk, dir, segment, hardState, mark, marker, syncTimes, room, reserve };
  const wal = new WriteAheadLog({ ...parts, lastBatch, last: { index, term }, commitHint });
  mark.set(lastBatch);
  reserve.open();
  return { store: wal, writer: segment };
}
