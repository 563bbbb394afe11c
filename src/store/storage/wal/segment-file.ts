/** Creates the files of log segments: first as a draft, then under their name. */
import type { ErrorFirstCallback } from '../../replica/ports.ts';
import type { Disk, DiskFile, ErrorFirstResultCallback } from '../disk.ts';
import { onResult, runInSequence } from '../sequence.ts';
import {
  encodeLogSegmentHeader,
  LOG_SEGMENT_HEADER_BYTES,
  type LogSegmentHeader,
  logSegmentChecksumSeed,
  logSegmentFileName,
  type StorageOwner,
} from './segment.ts';

export interface NewLogSegmentFile {
  readonly file: DiskFile;
  readonly seed: number;
  readonly allocatedBytes: number;
}

/** Writes a new log segment, its header followed by zeros, under a temporary name. The file is durable when `done` is called. */
export function writeLogSegmentDraft(
  disk: Disk,
  walDir: string,
  header: LogSegmentHeader,
  identity: StorageOwner,
  aheadBytes: number,
  done: ErrorFirstResultCallback<NewLogSegmentFile>,
): void {
  disk.create(
    `${walDir}/${logSegmentFileName(header.segment)}.tmp`,
    onResult(
      (error) => done(error, null),
      (file) => {
        const head = encodeLogSegmentHeader(header, identity);
        const bytes = Buffer.concat([head], LOG_SEGMENT_HEADER_BYTES + aheadBytes);
        runInSequence([(next) => file.write(bytes, 0, next), (next) => file.sync(next)], (error) => {
          if (error === null) done(null, { file, seed: logSegmentChecksumSeed(head), allocatedBytes: bytes.length });
          else file.close(() => done(error, null));
        });
      },
    ),
  );
}

/** Gives a written log segment its own file name, which makes it a part of the log. */
export function publishLogSegmentDraft(disk: Disk, walDir: string, segment: number, done: ErrorFirstCallback): void {
  const name = `${walDir}/${logSegmentFileName(segment)}`;
  const steps = [
    (next: ErrorFirstCallback) => disk.rename(`${name}.tmp`, name, next),
    (next: ErrorFirstCallback) => disk.syncDir(walDir, next),
  ];
  runInSequence(steps, done);
}

export function createLogSegmentFile(
  disk: Disk,
  walDir: string,
  header: LogSegmentHeader,
  identity: StorageOwner,
  aheadBytes: number,
  done: ErrorFirstResultCallback<NewLogSegmentFile>,
): void {
  writeLogSegmentDraft(disk, walDir, header, identity, aheadBytes, (error, created) => {
    if (error !== null) return done(error, null);
    publishLogSegmentDraft(disk, walDir, header.segment, (failed) => {
      if (failed === null) done(null, created);
      else created.file.close(() => done(failed, null));
    });
  });
}
