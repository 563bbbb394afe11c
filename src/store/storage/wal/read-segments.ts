/** Decides which segments of the log a node must read when it starts. */
import type { LogIndex } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { DataDirectoryOpenContext } from '../directory-context.ts';
import type { ErrorFirstResultCallback } from '../disk.ts';
import { loadNamedItemsInSequence, onResult } from '../sequence.ts';
import { StorageError } from '../storage-error.ts';
import type { LoadedLogSegment, LogSegmentHighestIndex } from './scan-result.ts';
import { decodeLogSegmentHeader, LOG_SEGMENT_HEADER_BYTES, type LogSegmentHeader, logSegmentFileName } from './segment.ts';

interface Head {
  readonly segment: number;
  /** Header of the log segment; null if it is damaged or belongs to another node. */
  readonly header: LogSegmentHeader | null;
}

/**
 * Reads the log segments with these ascending numbers. A snapshot has the entries up to `covered`. Of those, only the tail for
 * lagging followers is read, which is limited in entries and in bytes. Of earlier segments only the headers are read.
 */
export function readLogSegments(
  place: DataDirectoryOpenContext,
  numbers: readonly number[],
  covered: number,
  done: ErrorFirstResultCallback<{
    readonly segments: readonly LoadedLogSegment[];
    readonly spared: readonly LogSegmentHighestIndex[];
  }>,
): void {
  const { disk, walDir } = place;
  const fail = (error: Error): void => done(error, null);
  const readFrom = (spared: readonly LogSegmentHighestIndex[]): void => {
    const files = numbers.slice(spared.length).map((segment) => ({ file: `${walDir}/${logSegmentFileName(segment)}`, segment }));
    loadNamedItemsInSequence<Buffer>(
      files.map(({ file }) => file),
      (file, next) => disk.read(file, next),
      onResult(fail, (all) => {
        const segments = files.map((each, i) => ({ ...each, bytes: all[i] ?? Buffer.alloc(0) }));
        done(null, { segments, spared });
      }),
    );
  };
  const tailSegments = Math.ceil(LIMITS.logTailKeptBytes / place.sizes.segmentBytes);
  const firstRead = (heads: readonly Head[]): number =>
    Math.max(placeOf(heads, covered - place.tailEntries), placeOf(heads, covered) - tailSegments);
  if (covered <= place.tailEntries && numbers.length <= tailSegments + 1) readFrom([]);
  else
    readHeads(
      place,
      numbers,
      onResult(fail, (heads) => readFrom(sparedOf(heads, firstRead(heads)))),
    );
}

/** The last segment that starts at entry `index` or before it; -1 if there is none. */
function placeOf(heads: readonly Head[], index: number): number {
  return heads.findLastIndex(({ header }) => header !== null && header.last.index < index);
}

function sparedOf(heads: readonly Head[], from: number): readonly LogSegmentHighestIndex[] {
  const spared: { segment: number; highest: LogIndex }[] = [];
  for (let at = 0; at < from; at += 1) {
    const [head, next] = [heads[at], heads[at + 1]];
    if (head?.header == null || next?.header == null || next.segment !== head.segment + 1) return [];
    spared.push({ segment: head.segment, highest: next.header.last.index });
  }
  return spared;
}

function readHeads(
  { disk, walDir, identity }: DataDirectoryOpenContext,
  numbers: readonly number[],
  done: ErrorFirstResultCallback<readonly Head[]>,
): void {
  loadNamedItemsInSequence<Buffer>(
    numbers.map((segment) => `${walDir}/${logSegmentFileName(segment)}`),
    (path, next) =>
      disk.open(
        path,
        onResult(
          (error) => next(error, null),
          (file) => file.read(0, LOG_SEGMENT_HEADER_BYTES, (...read) => file.close(() => next(...read))),
        ),
      ),
    onResult(
      (error) => done(error, null),
      (all) => {
        const heads = all.map((bytes, i) => {
          const segment = numbers[i] ?? 0;
          const header = decodeLogSegmentHeader(bytes, logSegmentFileName(segment), identity);
          return { segment, header: header instanceof StorageError ? null : header };
        });
        done(null, heads);
      },
    ),
  );
}
