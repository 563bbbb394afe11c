/**
 * Reads the segments of a stopped node's log one at a time, including those that a start has moved
 * to quarantine.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessageOf, systemErrorCodeOf } from '../../../../base/cluster-error.ts';
import { parseQuarantineName, type QuarantinedSegment } from '../../../storage/repair.ts';
import type { LoadedLogSegment } from '../../../storage/wal/scan-result.ts';
import { logSegmentFileName, parseLogSegmentNumber } from '../../../storage/wal/segment.ts';

/**
 * A start cuts the zeros off the end of what it moves to quarantine, and with them the padding of
 * the last record.
 */
const PADDING = Buffer.alloc(8);

export type UnusedFile =
  | { readonly kind: 'read-error'; readonly path: string; readonly error: string }
  | { readonly kind: 'earlier-repair'; readonly path: string };

export class LogFiles {
  /** Complete once all versions have been read. A file that cannot be read counts as a hole. */
  readonly unused: UnusedFile[] = [];
  readonly #dir: string;
  readonly #segments: readonly number[];

  constructor(dir: string) {
    this.#dir = dir;
    this.#segments = this.#list('wal').flatMap((name) => parseLogSegmentNumber(name) ?? []);
  }

  /**
   * The log as it is, and with the files put back that the unfinished repair of the term
   * `repairFrom` has moved. Those of an earlier repair may be from another life of the cluster.
   */
  versions(repairFrom: number | null): readonly Iterable<LoadedLogSegment>[] {
    const present = this.#readWith([]);
    if (repairFrom === null) return [present];
    const quarantined = this.#list('quarantine').flatMap((name) => parseQuarantineName(name) ?? []);
    const moved = quarantined.filter(({ term }) => term === repairFrom);
    if (moved.length < quarantined.length) {
      this.unused.push({ kind: 'earlier-repair', path: join(this.#dir, 'quarantine') });
    }
    return moved.length === 0 ? [present] : [present, this.#readWith(moved)];
  }

  *#readWith(moved: readonly QuarantinedSegment[]): Generator<LoadedLogSegment> {
    const firstMoved = moved[0]?.segment ?? Number.POSITIVE_INFINITY;
    for (const segment of this.#segments.filter((number) => number < firstMoved)) {
      const file = this.#pathOf(segment);
      yield { file, segment, bytes: this.#read(file) };
    }
    for (const each of moved) yield this.#putBack(each);
  }

  #putBack({ name, segment, offset }: QuarantinedSegment): LoadedLogSegment {
    const file = this.#pathOf(segment);
    // The start has deleted the segment's beginning if a snapshot replaces it.
    const beginning = Buffer.alloc(offset);
    if (offset > 0 && this.#segments.includes(segment)) this.#read(file).copy(beginning);
    return {
      file,
      segment,
      bytes: Buffer.concat([beginning, this.#read(join(this.#dir, 'quarantine', name)), PADDING]),
    };
  }

  #pathOf(segment: number): string {
    return join(this.#dir, 'wal', logSegmentFileName(segment));
  }

  #list(folder: string): readonly string[] {
    const path = join(this.#dir, folder);
    try {
      return readdirSync(path).sort();
    } catch (error) {
      if (systemErrorCodeOf(error) !== 'ENOENT') this.#noteError(path, error);
      return [];
    }
  }

  #read(path: string): Buffer {
    try {
      return readFileSync(path);
    } catch (error) {
      this.#noteError(path, error);
      return Buffer.alloc(0);
    }
  }

  #noteError(path: string, error: unknown): void {
    this.unused.push({
      kind: 'read-error',
      path,
      error: systemErrorCodeOf(error) ?? errorMessageOf(error),
    });
  }
}
