/** Records the progress of an import, so that an interrupted one can be resumed. */
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, realpathSync, rmSync, type Stats, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { renameSync } from '../../base/file-system.ts';

export interface ImportPosition {
  /**
   * Byte offset in the import file up to which all records are stored in the cluster; used for line
   * formats.
   */
  readonly offset: number;
  readonly line: number;
  /**
   * Number of records, from the beginning of the import file without a gap, that are stored in the
   * cluster.
   */
  readonly records: number;
}

/**
 * A key that the import has written. A resumed import checks it to detect that the cluster was
 * replaced.
 */
export interface VerificationKey {
  readonly key: string;
  readonly revision: number;
}

export interface ImportCheckpoint extends ImportPosition {
  /**
   * A key written by the import, by which a resumed import recognizes its cluster; null in
   * checkpoints of the first release.
   */
  readonly witness: VerificationKey | null;
  /**
   * Format, columns and separator, which must be equal to resume. Null for line formats without
   * settings.
   */
  readonly reading: string | null;
}

export const IMPORT_START_POSITION: ImportPosition = { offset: 0, line: 0, records: 0 };

/**
 * Path of the checkpoint of an import. It depends on the import file's size and time: a changed
 * file is imported again.
 */
export function checkpointPath(
  folder: string,
  path: string,
  stats: Stats,
  clusterName: string,
): string {
  const identity = [
    realpathSync(path),
    stats.dev,
    stats.ino,
    stats.size,
    stats.mtimeMs,
    clusterName,
  ].join('\0');

  return join(
    folder,
    `import-${createHash('sha256').update(identity).digest('hex').slice(0, 16)}.json`,
  );
}

export function readImportCheckpoint(file: string): ImportCheckpoint | null {
  try {
    const parsed: Record<string, unknown> = JSON.parse(readFileSync(file, 'utf8'));
    const number = (name: string): number => {
      const value = parsed[name];
      if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 0) {
        throw new RangeError(name);
      }
      return value;
    };
    const { witness, reading } = parsed;
    return {
      offset: number('offset'),
      line: number('line'),
      records: number('records'),
      witness: isWitness(witness) ? witness : null,
      reading: typeof reading === 'string' ? reading : null,
    };
  } catch {
    return null;
  }
}

function isWitness(value: unknown): value is VerificationKey {
  if (typeof value !== 'object' || value === null || !('key' in value) || !('revision' in value)) {
    return false;
  }
  return typeof value.key === 'string' && value.key !== '' && Number.isSafeInteger(value.revision);
}

export function writeImportCheckpoint(file: string, checkpoint: ImportCheckpoint): void {
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  const fresh = `${file}.tmp`;
  writeFileSync(fresh, JSON.stringify(checkpoint), { mode: 0o600 });
  renameSync(fresh, file);
}

export function removeImportCheckpoint(file: string): void {
  rmSync(file, { force: true });
}
