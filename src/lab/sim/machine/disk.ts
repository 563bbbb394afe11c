/**
 * The disk of a simulated machine, which works in virtual time, with delays and injected errors.
 */

import type { RandomSource } from '../../../base/random.ts';
import type { FileReader } from '../../../store/node/data/file-reader.ts';
import type { Disk } from '../../../store/storage/disk.ts';
import {
  bytesInFullSectors,
  CrashableMemoryDisk,
  createSimFileSystemError,
  type PendingSimDiskOperation,
  type SimDiskOperationKind,
} from '../../../store/storage/memory/memory-disk.ts';
import type { EventQueue } from './event-queue.ts';
import type { SimFolder } from './sim-folder.ts';

export type MillisecondRange = readonly [fromMs: number, toMs: number];

/**
 * A full disk still overwrites its files, unless its file system needs new blocks for that. Votes
 * have a reserve for that case.
 */
export type DiskFullness = 'in-place' | 'copy-on-write';
export type DiskErrorCode = 'EIO' | 'ENOSPC';

export const DATA_DIR = '/data';
/** The folder of node.json. It is on the machine's own disk, which no fault touches. */
export const CONFIG_DIR = '/etc';

const NOT_FOUND = createSimFileSystemError('ENOENT');
const QUICK: MillisecondRange = [0.01, 0.1];

export interface SimDiskOptions {
  readonly queue: EventQueue;
  readonly random: RandomSource;
  readonly syncMs: MillisecondRange;
  readonly now: () => number;
  /**
   * Runs a callback in the simulated process that requested the disk operation; if the process is
   * paused, after the pause.
   */
  readonly enter: (run: () => void) => void;
  /**
   * Called when an operation of the simulated disk reaches the armed crash point. The process must
   * end before that operation.
   */
  readonly onCrashPoint: () => void;
  readonly onStep?: (step: PendingSimDiskOperation) => void;
}

export class SimDisk {
  readonly #options: SimDiskOptions;
  readonly #config = new CrashableMemoryDisk();
  #folder: SimFolder;
  /**
   * The operations that the node has requested since its last start, and that were not carried out.
   */
  readonly unfinished = new Set<PendingSimDiskOperation>();
  #stuck: PendingSimDiskOperation[] = [];
  #slowMs: MillisecondRange | null = null;
  #hung = false;
  #full: DiskFullness | null = null;
  #isDetached = false;
  #failing: {
    readonly operation: SimDiskOperationKind;
    passed: number;
    readonly code: DiskErrorCode;
  } | null = null;
  #crashPoint: { readonly files: RegExp; left: number } | null = null;
  /**
   * Whether an error was injected since the node's last start, so that the process may stop because
   * of it.
   */
  failed = false;

  constructor(options: SimDiskOptions, folder: SimFolder) {
    this.#options = options;
    this.#folder = folder;
    this.#mount(folder.memory);
    this.#config.keepsTrace = false;
    this.#config.onStep = (step) => this.#config.carryOut(step);
  }

  /** Reads at once, also from a disk that hangs. */
  readonly files: FileReader = {
    exists: (path) => !this.#isDetached && this.#memoryOf(path).exists(path),
    read: (path) => Buffer.from(this.#peek(path)),
    stat: async (path) => ({
      sizeBytes: this.#peek(path).length,
      inode: String(this.#memoryOf(path).inodeOf(path)),
    }),
    readAt: async (path, position, count) =>
      Buffer.concat([this.#peek(path).subarray(position, position + count)], count),
  };

  get folder(): SimFolder {
    return this.#folder;
  }

  get #memory(): CrashableMemoryDisk {
    return this.#folder.memory;
  }

  /** Whether a bit was flipped since the node's last start, so that the log may need a repair. */
  get isCorrupted(): boolean {
    return this.#folder.flips > 0;
  }

  get isDetached(): boolean {
    return this.#isDetached;
  }

  get configPort(): Disk {
    return this.#config;
  }

  get port(): Disk {
    return this.#memory;
  }

  /**
   * Whether the process may have been unable to replace this file of the data folder: it has met an
   * error, or is still writing.
   */
  mayNotHaveStored(name: string): boolean {
    return (
      this.failed ||
      [...this.unfinished].some(({ path }) => path.includes(name) || path === DATA_DIR)
    );
  }

  slow(span: MillisecondRange | null): void {
    this.#slowMs = span;
  }

  hang(hung: boolean): void {
    this.#hung = hung;
    if (hung) return;
    const stuck = this.#stuck;
    this.#stuck = [];
    for (const step of stuck) this.#schedule(step);
  }

  fill(isFull: boolean, fullness: DiskFullness = 'in-place'): void {
    this.#full = isFull ? fullness : null;
  }

  /**
   * Makes an operation of the simulated disk fail after `passed` more of its kind succeeded; null:
   * none fails.
   */
  failNext(operation: SimDiskOperationKind | null, passed = 0, code: DiskErrorCode = 'EIO'): void {
    this.#failing = operation === null ? null : { operation, passed, code };
  }

  /** Ends the process just before the operation that follows `steps` more operations on `files`. */
  armCrash(files: RegExp, steps: number): void {
    this.#crashPoint = { files, left: steps };
  }

  disarmCrash(): void {
    this.#crashPoint = null;
  }

  afterProcessCrash(): void {
    this.#replace(this.#memory.afterProcessCrash(this.#options.random));
  }

  afterPowerLoss(): void {
    this.#replace(this.#memory.afterPowerLoss(this.#options.random));
  }

  /** Call it while no process runs. */
  insert(folder: SimFolder): void {
    this.#folder = folder;
    this.#replace(folder.memory);
  }

  /**
   * Hides the folder from the running process, as a lazy unmount does. Its writes still succeed.
   */
  detach(): void {
    this.#isDetached = true;
  }

  /**
   * `index` in [0, 1) is the position in the content of all matching files. Returns a description;
   * null if empty.
   */
  rot(which: RegExp, index: number, bit: number): string | null {
    const paths = this.paths(which);
    const sizes = paths.map((path) => endOfUse(this.#memory.peek(path)));
    let at = Math.floor(index * sizes.reduce((sum, size) => sum + size, 0));
    const found = sizes.findIndex((size) => {
      if (at < size) return true;
      at -= size;
      return false;
    });

    const path = paths[found];
    if (path === undefined || !this.#memory.flip(path, at, bit)) return null;

    this.#folder.flips += 1;
    return `${path} byte ${at} bit ${bit}`;
  }

  paths(which: RegExp): readonly string[] {
    return this.#memory.paths().filter((each) => which.test(each));
  }

  #memoryOf(path: string): CrashableMemoryDisk {
    return path.startsWith(CONFIG_DIR) ? this.#config : this.#memory;
  }

  #peek(path: string): Buffer {
    if (!this.files.exists(path)) throw NOT_FOUND;
    return this.#memoryOf(path).peek(path);
  }

  #replace(memory: CrashableMemoryDisk): void {
    this.#stuck = [];
    this.#crashPoint = null;
    this.#isDetached = false;
    this.#folder.memory = this.#mount(memory);
  }

  #mount(memory: CrashableMemoryDisk): CrashableMemoryDisk {
    memory.keepsTrace = false;
    memory.shortWrite = bytesInFullSectors;
    memory.onStep = (step) => memory === this.#memory && this.#schedule(step);
    memory.now = this.#options.now;
    memory.freeBytes = (_path, done) =>
      done(null, this.#full === null ? Number.POSITIVE_INFINITY : 0);
    memory.fault = (operation, path, grows) => this.#fault(operation, path, grows);
    return memory;
  }

  #schedule(step: PendingSimDiskOperation): void {
    const memory = this.#memory;
    this.unfinished.add(step);
    this.#options.queue.after(this.#duration(step.operation), () => {
      if (memory === this.#memory) this.#options.enter(() => this.#due(memory, step));
    });
  }

  #due(memory: CrashableMemoryDisk, step: PendingSimDiskOperation): void {
    if (memory !== this.#memory) return;
    if (this.#hung) {
      this.#stuck.push(step);
      return;
    }

    const point = this.#crashPoint;
    if (point?.files.test(step.path) === true) {
      if (point.left === 0) {
        this.#options.onCrashPoint();
        return;
      }
      point.left -= 1;
    }

    this.#options.onStep?.(step);
    this.unfinished.delete(step);
    memory.carryOut(step);
  }

  #duration(operation: SimDiskOperationKind): number {
    const span = operation === 'sync' || operation === 'syncDir' ? this.#options.syncMs : QUICK;
    return (
      drawMs(this.#options.random, span) +
      (this.#slowMs === null || operation === 'close'
        ? 0
        : drawMs(this.#options.random, this.#slowMs))
    );
  }

  #fault(operation: SimDiskOperationKind, path: string, grows: boolean): Error | null {
    const copies =
      this.#full === 'copy-on-write' && operation === 'write' && path.includes('/wal/');
    if (this.#full !== null && (grows || copies)) return this.#failure('ENOSPC');
    const failing = this.#failing;
    if (failing?.operation !== operation) return null;
    failing.passed -= 1;
    if (failing.passed >= 0) return null;
    this.#failing = null;
    return this.#failure(failing.code);
  }

  #failure(code: string): Error {
    this.failed = true;
    return createSimFileSystemError(code);
  }
}

/** Length of a simulated file's content without trailing zeros, so that a flipped bit hits data. */
function endOfUse(bytes: Buffer): number {
  let end = bytes.length;
  while (end > 0 && bytes[end - 1] === 0) end -= 1;
  return end;
}

export const drawMs = (random: RandomSource, [from, to]: MillisecondRange): number =>
  from + random.next() * (to - from);
