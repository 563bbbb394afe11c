/** Decides which segments of the log a node must read when it starts. */
import type { LogIndex } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { DirectoryContext } from '../directory-context.ts';
import type { DiskFile } from '../disk.ts';
import { type Procedure, wait } from '../sequence.ts';
import { StorageError } from '../storage-error.ts';
import type { LoadedLogSegment, LogSegmentHighestIndex } from './scan-result.ts';
import { decodeLogSegmentHeader, LOG_SEGMENT_HEADER_BYTES, type LogSegmentHeader, logSegmentFileName } from './segment.ts';

interface Head {
  readonly segment: number;
  /** Null if it is damaged or belongs to another node. */
  readonly header: LogSegmentHeader | null;
}

/**
 * Reads the log segments with these ascending numbers. A snapshot has the entries up to `covered`. Of those, only the tail for
 * lagging followers is read, which is limited in entries and in bytes. Of earlier segments only the headers are read.
 */
export function* readLogSegments(
  context: DirectoryContext,
  numbers: readonly number[],
  covered: number,
): Procedure<{ readonly segments: readonly LoadedLogSegment[]; readonly skipped: readonly LogSegmentHighestIndex[] }> {
  const { disk, walDir, sizes, tailEntries } = context;
  const tailSegments = Math.ceil(LIMITS.logTailKeptBytes / sizes.segmentBytes);
  const heads: Head[] = [];
  if (covered > tailEntries || numbers.length > tailSegments + 1) {
    for (const segment of numbers) heads.push(yield* readHead(context, segment));
  }
  const firstRead = Math.max(positionOf(heads, covered - tailEntries), positionOf(heads, covered) - tailSegments);
  const skipped = segmentsBefore(heads, firstRead);
  const segments: LoadedLogSegment[] = [];
  for (const segment of numbers.slice(skipped.length)) {
    const file = `${walDir}/${logSegmentFileName(segment)}`;
    segments.push({ file, segment, bytes: yield* wait<Buffer>((done) => disk.read(file, done)) });
  }
  return { segments, skipped };
}

/** The last segment that starts at entry `index` or before it; -1 if there is none. */
function positionOf(heads: readonly Head[], index: number): number {
  return heads.findLastIndex(({ header }) => header !== null && header.last.index < index);
}

/** Returns none if a header is damaged or a segment is missing: the recovery then needs all of them. */
function segmentsBefore(heads: readonly Head[], from: number): readonly LogSegmentHighestIndex[] {
  const skipped: { segment: number; highest: LogIndex }[] = [];
  for (let at = 0; at < from; at += 1) {
    const [head, next] = [heads[at], heads[at + 1]];
    if (head?.header == null || next?.header == null || next.segment !== head.segment + 1) return [];
    skipped.push({ segment: head.segment, highest: next.header.last.index });
  }
  return skipped;
}

function* readHead({ disk, walDir, identity }: DirectoryContext, segment: number): Procedure<Head> {
  const name = logSegmentFileName(segment);
  const file = yield* wait<DiskFile>((done) => disk.open(`${walDir}/${name}`, done));
  const bytes = yield* wait<Buffer>((done) =>
    file.read(0, LOG_SEGMENT_HEADER_BYTES, (error, read) => file.close(() => done(error, read))),
  );
  const header = decodeLogSegmentHeader(bytes, name, identity);
  return { segment, header: header instanceof StorageError ? null : header };
}
