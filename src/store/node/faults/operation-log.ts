/**
 * Writes a log of all disk operations of a node, in a file beside its data directory, to simulate a
 * power loss later. The log continues after a restart: data that an earlier process did not sync is
 * still not synced.
 */
import * as fs from 'node:fs';
import { join, sep } from 'node:path';
import { isLockedAgainstReaders, renameSync } from '../../../base/file-system.ts';
import {
  type DiskOperation,
  decodeDiskOperations,
  encodeDiskOperation,
} from './operation-records.ts';

/** A starting node replaces a larger operation log by a copy of the data directory. */
const RESTART_BYTES = 32 * 1_024 * 1_024;
/** Maximum size of an operation log in bytes. Beyond, a running node stops recording. */
export const MAX_BYTES = 512 * 1_024 * 1_024;
const FILE_MODE = 0o600;

export class OperationLog {
  readonly #path: string;
  readonly #maxBytes: number;
  #descriptor: number | null;
  #size: number;
  #syncs = 0;
  #files = 0;

  private constructor(path: string, descriptor: number | null, size: number, maxBytes: number) {
    this.#path = path;
    this.#descriptor = descriptor;
    this.#size = size;
    this.#maxBytes = maxBytes;
  }

  /**
   * Continues the log of disk operations at `path`, or starts a new one with a copy of `dataDir`.
   * Nothing else may change the directory meanwhile. If the log cannot be created, for instance on
   * a full disk, the node runs without it.
   */
  static open(
    path: string,
    dataDir: string,
    limits: { readonly restartBytes?: number; readonly maxBytes?: number } = {},
  ): OperationLog {
    const { restartBytes = RESTART_BYTES, maxBytes = MAX_BYTES } = limits;
    let log: OperationLog;
    try {
      const isReused = fs.existsSync(path) && fs.statSync(path).size <= restartBytes;
      const size = isReused
        ? decodeDiskOperations(fs.readFileSync(path)).endBytes
        : begin(path, dataDir);
      fs.truncateSync(path, size);
      log = new OperationLog(path, fs.openSync(path, 'a', FILE_MODE), size, maxBytes);
    } catch {
      log = new OperationLog(path, null, 0, maxBytes);
      log.#giveUp();
    }

    log.note({ op: 'start' });
    return log;
  }

  /**
   * Later records refer to a newly opened file by this number, which is unique within one process.
   */
  nextFile(): number {
    this.#files += 1;
    return this.#files;
  }

  nextSync(): number {
    this.#syncs += 1;
    return this.#syncs;
  }

  /**
   * Records a disk operation synchronously, so that it is in the log before it is acknowledged. If
   * the log cannot be written or grows too long, it is deleted: an incomplete log would simulate a
   * power loss wrongly.
   */
  note(operation: DiskOperation, bytes?: Buffer): void {
    if (this.#descriptor === null) return;
    const parts = encodeDiskOperation(operation, bytes);
    const length = parts.reduce((sum, part) => sum + part.length, 0);
    try {
      const fits = this.#size + length <= this.#maxBytes;
      if (fits && fs.writevSync(this.#descriptor, parts.slice()) === length) this.#size += length;
      else this.#giveUp();
    } catch {
      this.#giveUp();
    }
  }

  close(): void {
    if (this.#descriptor !== null) fs.closeSync(this.#descriptor);
    this.#descriptor = null;
  }

  #giveUp(): void {
    this.close();
    for (const path of [this.#path, draftOf(this.#path)]) fs.rmSync(path, { force: true });
  }
}

const draftOf = (path: string): string => `${path}.tmp`;

/**
 * Starts with copies of all files. If one fails, no log is kept: a partial copy would simulate a
 * power loss wrongly.
 */
function begin(path: string, dataDir: string): number {
  const draft = draftOf(path);
  const descriptor = fs.openSync(draft, 'w', FILE_MODE);
  let size = 0;
  const note = (operation: DiskOperation, bytes?: Buffer): void => {
    const parts = encodeDiskOperation(operation, bytes);
    const length = parts.reduce((sum, part) => sum + part.length, 0);
    if (fs.writevSync(descriptor, parts.slice()) !== length) {
      throw new Error(`${draft}: the write was incomplete`);
    }
    size += length;
  };

  try {
    for (const entry of fs.readdirSync(dataDir, { recursive: true, withFileTypes: true })) {
      const name = join(entry.parentPath, entry.name);
      const path = name.slice(dataDir.length + 1).replaceAll(sep, '/');
      if (entry.isDirectory()) note({ op: 'makeDir', path });
      if (!entry.isFile() || (entry.name.endsWith('.lock') && isLockedAgainstReaders(name))) {
        continue;
      }
      const bytes = fs.readFileSync(name);
      note({ op: 'found', path, size: bytes.length }, bytes);
    }
  } finally {
    fs.closeSync(descriptor);
  }

  renameSync(draft, path);
  return size;
}
