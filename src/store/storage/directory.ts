/** Reads all files of a node's data directory, and creates those of a new one. */

import { asTerm } from '../../base/brand.ts';
import type { HardState } from '../raft/stored-state.ts';
import type { ErrorFirstCallback } from '../replica/ports.ts';
import type { DataDirectoryOpenContext } from './directory-context.ts';
import { type Disk, type ErrorFirstResultCallback, writeAndSyncFile } from './disk.ts';
import { DURABLE_MARK_FILE, encodeDurableMark } from './durable-mark.ts';
import { checkFormatMark, FORMAT_FILE } from './format-mark.ts';
import { encodeHardStateCopy, FIRST_HARD_STATE_SEQUENCE, HARD_STATE_FILE_NAMES } from './hard-state.ts';
import { loadNamedItemsInParallel, onResult, runInParallel, runInSequence } from './sequence.ts';
import { loadNewestSnapshot, type SnapshotSearchResult } from './snapshots/find-snapshots.ts';
import { readLogSegments } from './wal/read-segments.ts';
import type { LoadedLogSegment, LogSegmentHighestIndex } from './wal/scan-result.ts';
import { FIRST_LOG_SEGMENT_HEADER, parseLogSegmentNumber } from './wal/segment.ts';
import { publishLogSegmentDraft, writeLogSegmentDraft } from './wal/segment-file.ts';

const NO_HARD_STATE: HardState = { term: asTerm(0), votedFor: null, repairFrom: null };

/** Everything that was read from a node's data directory, as bytes. A missing file is empty. */
export interface DataDirectoryFileContents {
  readonly copies: readonly Buffer[];
  readonly mark: Buffer;
  readonly segments: readonly LoadedLogSegment[];
  /** Earlier log segments, of which only the headers were read: the newest snapshot replaces their entries. */
  readonly spared: readonly LogSegmentHighestIndex[];
  readonly snapshots: SnapshotSearchResult;
}

/**
 * Reads all files of a node's data directory. If `spares` is true, only the headers of old log segments are read, since the
 * newest snapshot replaces their entries.
 */
export function readNodeDataDirectory(
  place: DataDirectoryOpenContext,
  spares: boolean,
  done: ErrorFirstResultCallback<DataDirectoryFileContents>,
): void {
  const { disk, dir, walDir } = place;
  const fail = (error: Error): void => done(error, null);
  const list = (path: string, next: ErrorFirstResultCallback<readonly string[]>): void => disk.list(path, next);
  const listed = ([inDir = [], inWal = []]: readonly (readonly string[])[]): void => {
    const numbers = inWal.map(parseLogSegmentNumber).filter((number) => number !== null);
    const single = [...HARD_STATE_FILE_NAMES, DURABLE_MARK_FILE];
    const load = (name: string, next: ErrorFirstResultCallback<Buffer>): void => {
      if (inDir.includes(name)) disk.read(`${dir}/${name}`, next);
      else next(null, Buffer.alloc(0));
    };
    const loaded = (all: readonly Buffer[]): void => {
      const copies = HARD_STATE_FILE_NAMES.map((_, i) => all[i] ?? Buffer.alloc(0));
      const mark = all[HARD_STATE_FILE_NAMES.length] ?? Buffer.alloc(0);
      loadNewestSnapshot(
        place,
        onResult(fail, (snapshots) => {
          const covered = spares ? (snapshots.newest?.snapshot.last.index ?? 0) : 0;
          readLogSegments(
            place,
            numbers,
            covered,
            onResult(fail, (log) => {
              const bytes = log.segments.reduce((sum, segment) => sum + segment.bytes.length, 0);
              place.onProgress({ reading: 'log', segments: log.segments.length, bytes });
              done(null, { copies, mark, snapshots, ...log });
            }),
          );
        }),
      );
    };
    const loadAll = (): void => loadNamedItemsInParallel(single, load, onResult(fail, loaded));
    const checked = (mark: Buffer): void => {
      const refusal = checkFormatMark(mark, `${dir}/${FORMAT_FILE}`);
      if (refusal === null) loadAll();
      else fail(refusal);
    };
    if (inDir.includes(FORMAT_FILE)) load(FORMAT_FILE, onResult(fail, checked));
    else loadAll();
  };
  loadNamedItemsInParallel([dir, walDir], list, onResult(fail, listed));
}

/**
 * Creates the files of a new data directory. The first log segment gets its name last, which completes the directory. All files
 * are written at the same time, since a disk that syncs several together takes hardly longer than for one.
 */
export function initializeNodeDataDirectory(place: DataDirectoryOpenContext, done: ErrorFirstCallback): void {
  const { disk, dir, walDir, identity, sizes, onProgress } = place;
  const copy = encodeHardStateCopy({ sequence: FIRST_HARD_STATE_SEQUENCE, hardState: NO_HARD_STATE, durableBatch: 0 }, identity);
  const files = [
    { name: DURABLE_MARK_FILE, bytes: encodeDurableMark(0, identity) },
    ...HARD_STATE_FILE_NAMES.map((name) => ({ name, bytes: copy })),
  ];
  const segment = (next: ErrorFirstCallback): void =>
    writeLogSegmentDraft(
      disk,
      walDir,
      FIRST_LOG_SEGMENT_HEADER,
      identity,
      sizes.aheadBytes,
      onResult(next, ({ file }) => file.close(next)),
    );
  const drafts = files.map(
    ({ name, bytes }) =>
      (next: ErrorFirstCallback) =>
        writeDraft(disk, `${dir}/${name}`, bytes, next),
  );
  const names = files.map(
    ({ name }) =>
      (next: ErrorFirstCallback) =>
        disk.rename(draftOf(`${dir}/${name}`), `${dir}/${name}`, next),
  );
  const steps = [
    (next: ErrorFirstCallback) => runInParallel([segment, ...drafts], next),
    (next: ErrorFirstCallback) => runInParallel(names, next),
    (next: ErrorFirstCallback) => disk.syncDir(dir, next),
    (next: ErrorFirstCallback) => publishLogSegmentDraft(disk, walDir, FIRST_LOG_SEGMENT_HEADER.segment, next),
  ];
  const reporting = steps.map((step, i) => (next: ErrorFirstCallback) => {
    onProgress({ reading: 'nothing', steps: i, of: steps.length });
    step(next);
  });
  runInSequence(reporting, done);
}

/** Replaces a file atomically and durably: after a crash it has either its old or its new content. */
export function writeFileAtomically(disk: Disk, dir: string, name: string, bytes: Buffer, done: ErrorFirstCallback): void {
  const path = `${dir}/${name}`;
  const steps = [
    (next: ErrorFirstCallback) => writeDraft(disk, path, bytes, next),
    (next: ErrorFirstCallback) => disk.rename(draftOf(path), path, next),
    (next: ErrorFirstCallback) => disk.syncDir(dir, next),
  ];
  runInSequence(steps, done);
}

const draftOf = (path: string): string => `${path}.tmp`;

/** Writes and syncs a file's new content under a temporary name, before the file is replaced. */
function writeDraft(disk: Disk, path: string, bytes: Buffer, done: ErrorFirstCallback): void {
  disk.create(
    draftOf(path),
    onResult(done, (file) => {
      writeAndSyncFile(file, bytes, 0, (error) => file.close((closeError) => done(error ?? closeError)));
    }),
  );
}
