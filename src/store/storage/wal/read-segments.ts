/** Decides which segments of the log a node must read when it starts. */
import type { LogIndex } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { DirectoryContext } from '../directory-context.ts';
import type { DiskFile } from '../disk.ts';
import { type Procedure, wait } from '../sequence.ts';
import { StorageError } from '../storage-error.ts';
import type { LoadedLogSegment, LogSegmentHighestIndex } from './scan-result.ts';
import {
  decodeLogSegmentHeader,
  LOG_SEGMENT_HEADER_BYTES,
  type LogSegmentHeader,
  logSegmentFileName,
} from './segment.ts';

interface Head {
  readonly segment: number;
  /** Null if it is damaged or belongs to another node. */
  readonly header: LogSegmentHeader | null;
}

export interface LoadedLog {
  readonly segments: readonly LoadedLogSegment[];
  /**
   * Earlier log segments, of which only the headers were read: the newest snapshot replaces their
   * entries.
   */
  readonly skipped: readonly LogSegmentHighestIndex[];
  /** How many entries before the end of that snapshot to keep. */
  readonly tailEntries: number;
}

/** During a start, an entry is in memory as a part of its file, in the log, and in the keys. */
const COPIES_AT_START = 3;

/**
 * Reads the log segments with these ascending numbers. A snapshot has the entries up to `covered`.
 * Of those, only the tail for lagging followers is read, which is limited in entries and in bytes,
 * and left out if the memory is short. Of earlier segments only the headers are read.
 */
export function* readLogSegments(
  context: DirectoryContext,
  numbers: readonly number[],
  covered: number,
): Procedure<LoadedLog> {
  const { disk, walDir } = context;
  const { skipped, tailEntries } = yield* chooseSegments(context, numbers, covered);
  const segments: LoadedLogSegment[] = [];
  for (const segment of numbers.slice(skipped.length)) {
    const file = `${walDir}/${logSegmentFileName(segment)}`;
    segments.push({ file, segment, bytes: yield* wait<Buffer>((done) => disk.read(file, done)) });
  }
  return { segments, skipped, tailEntries };
}

/** Makes the choice of `readLogSegments`, and reads only headers for that. */
export function* chooseSegments(
  context: DirectoryContext,
  numbers: readonly number[],
  covered: number,
): Procedure<Omit<LoadedLog, 'segments'>> {
  const { sizes } = context;
  const tailSegments = Math.ceil(LIMITS.logTailKeptBytes / sizes.segmentBytes);
  const fitsFrom = (position: number): boolean =>
    covered === 0 ||
    COPIES_AT_START * (numbers.length - Math.max(0, position)) * sizes.segmentBytes <=
      context.freeMemoryBytes();

  const heads: Head[] = [];
  if (covered > context.tailEntries || numbers.length > tailSegments + 1 || !fitsFrom(0)) {
    for (const segment of numbers) heads.push(yield* readHead(context, segment));
  }

  const firstFor = (tail: number): number =>
    Math.max(positionOf(heads, covered - tail), positionOf(heads, covered) - tailSegments);
  const tailEntries = fitsFrom(firstFor(context.tailEntries)) ? context.tailEntries : 0;
  const firstRead = firstFor(tailEntries);
  return { skipped: segmentsBefore(heads, firstRead), tailEntries };
}

/** The last segment that starts at entry `index` or before it; -1 if there is none. */
function positionOf(heads: readonly Head[], index: number): number {
  return heads.findLastIndex(({ header }) => header !== null && header.last.index < index);
}

/**
 * Returns none if a header is damaged or a segment is missing: the recovery then needs all of them.
 */
function segmentsBefore(heads: readonly Head[], from: number): readonly LogSegmentHighestIndex[] {
  const skipped: { segment: number; highest: LogIndex }[] = [];
  for (let at = 0; at < from; at += 1) {
    const head = heads[at];
    const next = heads[at + 1];
    if (head?.header == null || next?.header == null || next.segment !== head.segment + 1) {
      return [];
    }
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
