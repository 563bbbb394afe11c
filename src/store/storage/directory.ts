/** Reads all files of a node's data directory, and creates those of a new one. */

import { asTerm } from '../../base/brand.ts';
import { HARD_STATE_FILE_NAMES } from '../../protocol/process/file-names.ts';
import type { HardState } from '../raft/stored-state.ts';
import type { ErrorFirstCallback } from '../replica/ports.ts';
import type { DirectoryContext } from './directory-context.ts';
import { type Disk, type DiskFile, writeAndSyncFile } from './disk.ts';
import { DURABLE_MARK_FILE, encodeDurableMark } from './durable-mark.ts';
import { checkFormatMark, FORMAT_FILE } from './format-mark.ts';
import { encodeHardStateCopy, FIRST_HARD_STATE_SEQUENCE } from './hard-state.ts';
import { type Procedure, run, thenClose, wait, waitForAll } from './sequence.ts';
import { loadNewestSnapshot, type SnapshotSearchResult } from './snapshots/find-snapshots.ts';
import { type LoadedLog, readLogSegments } from './wal/read-segments.ts';
import { FIRST_LOG_SEGMENT_HEADER, parseLogSegmentNumber } from './wal/segment.ts';
import { publishSegment, writeSegmentDraft } from './wal/segment-file.ts';

const NO_HARD_STATE: HardState = { term: asTerm(0), votedFor: null, repairFrom: null };
const EMPTY = Buffer.alloc(0);
export const SMALL_FILES = [...HARD_STATE_FILE_NAMES, DURABLE_MARK_FILE];

/** Everything that was read from a node's data directory, as bytes. A missing file is empty. */
export interface DirectoryContents extends LoadedLog {
  readonly copies: readonly Buffer[];
  readonly mark: Buffer;
  readonly formatMark: Buffer;
  readonly snapshots: SnapshotSearchResult;
}

/**
 * With `skipCompacted`, reads only the headers of the log segments whose entries the newest
 * snapshot replaces.
 */
export function* readDirectory(
  context: DirectoryContext,
  { skipCompacted = false } = {},
): Procedure<DirectoryContents> {
  const { disk, dir, walDir } = context;
  const [inDir = [], inWal = []] = yield* waitForAll<string, readonly string[]>(
    [dir, walDir],
    (path, done) => disk.list(path, done),
  );

  let formatMark: Buffer = EMPTY;
  if (inDir.includes(FORMAT_FILE)) {
    const path = `${dir}/${FORMAT_FILE}`;
    formatMark = yield* wait<Buffer>((done) => disk.read(path, done));
    const refusal = checkFormatMark(formatMark, path);
    if (refusal !== null) throw refusal;
  }

  const [a = EMPTY, b = EMPTY, mark = EMPTY] = yield* waitForAll<string, Buffer>(
    SMALL_FILES,
    (name, done) => (inDir.includes(name) ? disk.read(`${dir}/${name}`, done) : done(null, EMPTY)),
  );

  const snapshots = yield* loadNewestSnapshot(context);
  const covered = skipCompacted ? (snapshots.newest?.snapshot.last.index ?? 0) : 0;
  const numbers = inWal.map(parseLogSegmentNumber).filter((number) => number !== null);
  const log = yield* readLogSegments(context, numbers, covered);
  const { segments } = log;
  const bytes = segments.reduce((sum, segment) => sum + segment.bytes.length, 0);
  context.onProgress({ reading: 'log', segments: segments.length, bytes });
  return { copies: [a, b], mark, formatMark, snapshots, ...log };
}

/**
 * The first segment gets its name last, which completes the directory. Files are synced together,
 * which is faster.
 */
export function* createDirectory(context: DirectoryContext): Procedure {
  const { disk, dir, walDir, identity, onProgress } = context;
  const copy = encodeHardStateCopy(
    { sequence: FIRST_HARD_STATE_SEQUENCE, hardState: NO_HARD_STATE, durableBatch: 0 },
    identity,
  );

  const files = [
    { path: `${dir}/${DURABLE_MARK_FILE}`, bytes: encodeDurableMark(0, identity) },
    ...HARD_STATE_FILE_NAMES.map((name) => ({ path: `${dir}/${name}`, bytes: copy })),
  ];

  const report = (steps: number): void => onProgress({ reading: 'nothing', steps, of: 4 });
  report(0);
  yield* waitForAll(
    [writeFirstSegment(context), ...files.map(({ path, bytes }) => writeDraft(disk, path, bytes))],
    run<void>,
  );

  report(1);
  yield* waitForAll(files, ({ path }, done) => disk.rename(`${path}.tmp`, path, done));
  report(2);
  yield (done) => disk.syncDir(dir, done);
  report(3);
  yield* publishSegment(disk, walDir, FIRST_LOG_SEGMENT_HEADER.segment);
}

function* writeFirstSegment(context: DirectoryContext): Procedure {
  const { file } = yield* writeSegmentDraft(context, FIRST_LOG_SEGMENT_HEADER);
  yield (done) => file.close(done);
}

/**
 * Replaces a file atomically and durably: after a crash it has either its old or its new content.
 */
export function* replaceFile(disk: Disk, dir: string, name: string, bytes: Buffer): Procedure {
  const path = `${dir}/${name}`;
  yield* writeDraft(disk, path, bytes);
  yield (done) => disk.rename(`${path}.tmp`, path, done);
  yield (done) => disk.syncDir(dir, done);
}

/** `replaceFile` with a callback. */
export function writeFileAtomically(
  disk: Disk,
  dir: string,
  name: string,
  bytes: Buffer,
  done: ErrorFirstCallback,
): void {
  run(replaceFile(disk, dir, name, bytes), done);
}

function* writeDraft(disk: Disk, path: string, bytes: Buffer): Procedure {
  const file = yield* wait<DiskFile>((done) => disk.create(`${path}.tmp`, done));
  yield thenClose(file, (done) => writeAndSyncFile(file, bytes, 0, done));
}
