/** Creates the files of log segments: first as a draft, then under their name. */
import type { Disk, DiskFile } from '../disk.ts';
import { type Procedure, run, runInSequence, type Step, wait } from '../sequence.ts';
import {
  encodeLogSegmentHeader,
  LOG_SEGMENT_HEADER_BYTES,
  type LogSegmentHeader,
  logSegmentChecksumSeed,
  logSegmentFileName,
  type StorageOwner,
} from './segment.ts';

interface SegmentContext {
  readonly disk: Disk;
  readonly walDir: string;
  readonly identity: StorageOwner;
  readonly sizes: { readonly aheadBytes: number };
}

export interface NewSegment {
  readonly file: DiskFile;
  readonly seed: number;
  readonly allocatedBytes: number;
}

/** Writes and syncs a segment under a temporary name: its header, followed by zeros. */
export function* writeSegmentDraft(
  { disk, walDir, identity, sizes }: SegmentContext,
  header: LogSegmentHeader,
): Procedure<NewSegment> {
  const file = yield* wait<DiskFile>((done) =>
    disk.create(`${walDir}/${logSegmentFileName(header.segment)}.tmp`, done),
  );
  const head = encodeLogSegmentHeader(header, identity);
  const bytes = Buffer.concat([head], LOG_SEGMENT_HEADER_BYTES + sizes.aheadBytes);
  yield closeOnError(file, (done) =>
    runInSequence([(next) => file.write(bytes, 0, next), (next) => file.sync(next)], done),
  );
  return { file, seed: logSegmentChecksumSeed(head), allocatedBytes: bytes.length };
}

/**
 * Gives a draft its final name, which makes it a part of the log. After `onNamed`, a start may find
 * it even if this fails.
 */
export function* publishSegment(
  disk: Disk,
  walDir: string,
  segment: number,
  onNamed?: () => void,
): Procedure {
  const path = `${walDir}/${logSegmentFileName(segment)}`;
  yield (done) => disk.rename(`${path}.tmp`, path, done);
  onNamed?.();
  yield (done) => disk.syncDir(walDir, done);
}

export function* createSegment(
  context: SegmentContext,
  header: LogSegmentHeader,
  onNamed?: () => void,
): Procedure<NewSegment> {
  const created = yield* writeSegmentDraft(context, header);
  yield closeOnError(created.file, (done) =>
    run(publishSegment(context.disk, context.walDir, header.segment, onNamed), done),
  );
  return created;
}

function closeOnError(file: DiskFile, step: Step): Step {
  return (done) => step((error) => (error === null ? done(null) : file.close(() => done(error))));
}
