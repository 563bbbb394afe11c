/**
 * A simulated disk in memory that can crash. Disk operations wait in one queue, so a test can crash
 * before any of them. After a process crash, everything written is kept. After a power loss, synced
 * data is kept, and any part of the sectors and file names that were not synced.
 */
import type { RandomSource } from '../../../base/random.ts';
import type { ErrorFirstCallback } from '../../replica/ports.ts';
import {
  type Disk,
  type DiskFile,
  type ErrorFirstResultCallback,
  writeAndSyncFile,
} from '../disk.ts';
import { FileContents, SIM_DISK_SECTOR_BYTES } from './file-contents.ts';

export interface PendingSimDiskOperation {
  readonly operation: SimDiskOperationKind;
  readonly path: string;
  readonly run: () => void;
  /**
   * Writes only part of the data to the simulated disk, as a crash during the write would; null for
   * other operations.
   */
  readonly tear: ((random: RandomSource) => void) | null;
}

interface NameChange {
  readonly dir: string;
  readonly removed: string | null;
  readonly added: { readonly path: string; readonly contents: FileContents } | null;
}

export type SimDiskOperationKind =
  | 'write'
  | 'sync'
  | 'truncate'
  | 'close'
  | 'makeDir'
  | 'create'
  | 'open'
  | 'read'
  | 'list'
  | 'rename'
  | 'unlink'
  | 'syncDir';

export class CrashableMemoryDisk implements Disk {
  steps = 0;
  /** Number of the operation before which the simulated disk crashes. Default: never. */
  crashAt = Number.POSITIVE_INFINITY;
  /**
   * Returns the error with which an operation of the simulated disk must fail, or null. A failing
   * write still writes part of its data. `grows`: the write would make the file longer.
   */
  fault: (operation: SimDiskOperationKind, path: string, grows: boolean) => Error | null = () =>
    null;
  /**
   * Called for each operation requested from the simulated disk. The listener carries it out later,
   * with `carryOut`. Without a listener, `run` executes all operations.
   */
  onStep: ((step: PendingSimDiskOperation) => void) | null = null;
  /**
   * Number of bytes that a failing write of `count` bytes at offset `at` still writes to the
   * simulated disk.
   */
  shortWrite: (at: number, count: number) => number = (_at, count) => count;
  readonly trace: string[] = [];
  keepsTrace = true;
  #names = new Map<string, FileContents>();
  #durableNames = new Map<string, FileContents>();
  #nameChanges: NameChange[] = [];
  #dirs = new Set<string>(['']);
  #queue: PendingSimDiskOperation[] = [];
  readonly #order: RandomSource | null;

  /** `order` shuffles concurrent operations. With null, they run in the order of their requests. */
  constructor(order: RandomSource | null = null) {
    this.#order = order;
  }

  get crashed(): boolean {
    return this.steps >= this.crashAt;
  }

  /** Executes all queued operations of the simulated disk, or those before its crash. */
  run(): void {
    while (this.#queue.length > 0 && !this.crashed) {
      const position = this.#order === null ? 0 : this.#order.integer(0, this.#queue.length);
      const step = this.#queue[position];
      if (step !== undefined) this.carryOut(step);
    }
  }

  carryOut(step: PendingSimDiskOperation): void {
    const position = this.#queue.indexOf(step);
    if (position < 0) return;
    this.#queue.splice(position, 1);
    this.steps += 1;
    step.run();
  }

  now(): number {
    return this.steps;
  }

  /**
   * The simulated disk after a crash of the process: everything written is kept, and some sectors
   * of a write in progress.
   */
  afterProcessCrash(random: RandomSource | null = null): CrashableMemoryDisk {
    if (random !== null) for (const { tear } of this.#queue) tear?.(random);
    const next = new CrashableMemoryDisk();
    next.#names = new Map(this.#names);
    next.#durableNames = new Map(this.#durableNames);
    next.#nameChanges = [...this.#nameChanges];
    next.#dirs = new Set(this.#dirs);
    return next;
  }

  /**
   * The simulated disk after a power loss. Each change that was not synced is kept with probability
   * `survivalRate`.
   */
  afterPowerLoss(
    random: RandomSource,
    survivalRate = [0, 0.5, 0.9, 1][random.integer(0, 4)] ?? 0,
  ): CrashableMemoryDisk {
    const names = new Map(this.#durableNames);
    for (const change of this.#nameChanges) {
      if (random.next() >= survivalRate) continue;
      rename(names, change);
    }
    const next = new CrashableMemoryDisk();
    next.#dirs = new Set(this.#dirs);
    for (const [path, contents] of names) {
      next.put(path, contents.afterPowerLoss(random, survivalRate));
    }
    return next;
  }

  copy(): CrashableMemoryDisk {
    const next = new CrashableMemoryDisk();
    next.#dirs = new Set(this.#dirs);
    for (const [path, { current }] of this.#names) next.put(path, Buffer.from(current));
    return next;
  }

  /**
   * Creates a file on the simulated disk whose content and name are already durable; `bytes` null
   * removes the file.
   */
  put(path: string, bytes: Buffer | null): void {
    if (bytes === null) {
      this.#names.delete(path);
      this.#durableNames.delete(path);
      return;
    }
    const contents = new FileContents(bytes);
    this.#names.set(path, contents);
    this.#durableNames.set(path, contents);
  }

  peek(path: string): Buffer {
    return this.#contents(path).current;
  }

  /**
   * The durable content of a file; null if a power loss could take its name or some of its data.
   * Zeros are not data.
   */
  peekSynced(path: string): Buffer | null {
    const contents = this.#durableNames.get(path);
    return contents === undefined || contents.hasUnsyncedData ? null : contents.durable;
  }

  exists(path: string): boolean {
    return this.#names.has(path) || this.#dirs.has(path);
  }

  /** Tells a file from another one that has taken its name. */
  inodeOf(path: string): number {
    return this.#contents(path).inode;
  }

  /** Changes both the durable and the current content. Returns false if the file is shorter. */
  flip(path: string, at: number, bit: number): boolean {
    return this.#contents(path).flip(at, bit);
  }

  paths(): readonly string[] {
    return [...this.#names.keys()].sort();
  }

  makeDir(path: string, done: ErrorFirstCallback): void {
    this.#step('makeDir', path, done, () => {
      this.#dirs.add(path);
      done(null);
    });
  }

  create(path: string, done: ErrorFirstResultCallback<DiskFile>): void {
    this.#step(
      'create',
      path,
      (error) => error && done(error, null),
      () => {
        const contents = new FileContents();
        this.#names.set(path, contents);
        this.#nameChanges.push({ dir: dirOf(path), removed: null, added: { path, contents } });
        done(null, this.#file(path, contents));
      },
    );
  }

  open(path: string, done: ErrorFirstResultCallback<DiskFile>): void {
    this.#found('open', path, done, (contents) => this.#file(path, contents));
  }

  read(path: string, done: ErrorFirstResultCallback<Buffer>): void {
    this.#found('read', path, done, (contents) => Buffer.from(contents.current));
  }

  list(path: string, done: ErrorFirstResultCallback<readonly string[]>): void {
    this.#step(
      'list',
      path,
      (error) => error && done(error, null),
      () => {
        const names = [...this.#names.keys(), ...this.#dirs]
          .filter((each) => dirOf(each) === path)
          .map((each) => each.slice(path.length + 1));
        done(null, names.sort());
      },
    );
  }

  rename(from: string, to: string, done: ErrorFirstCallback): void {
    this.#step('rename', from, done, () => {
      if (this.#dirs.has(from)) {
        this.#moveDir(from, to);
        return done(null);
      }
      const contents = this.#names.get(from);
      if (contents === undefined) return done(new MissingFileError(from));
      this.#names.delete(from);
      this.#names.set(to, contents);
      this.#nameChanges.push({ dir: dirOf(to), removed: from, added: { path: to, contents } });
      done(null);
    });
  }

  freeBytes(_path: string, done: ErrorFirstResultCallback<number>): void {
    done(null, Number.POSITIVE_INFINITY);
  }

  unlink(path: string, done: ErrorFirstCallback): void {
    this.#step('unlink', path, done, () => {
      if (!this.#names.delete(path)) return done(new MissingFileError(path));
      this.#nameChanges.push({ dir: dirOf(path), removed: path, added: null });
      done(null);
    });
  }

  syncDir(path: string, done: ErrorFirstCallback): void {
    this.#step('syncDir', path, done, () => {
      const open: NameChange[] = [];
      for (const change of this.#nameChanges) {
        if (change.dir !== path) {
          open.push(change);
          continue;
        }
        // If the renamed file was created in another directory that is not synced yet, that
        // creation is applied first. Otherwise the old name would reappear when that directory is
        // synced.
        const made = open.findIndex(({ added }) => added !== null && added.path === change.removed);
        for (const earlier of made < 0 ? [] : open.splice(made, 1)) {
          rename(this.#durableNames, earlier);
        }
        rename(this.#durableNames, change);
      }

      this.#nameChanges = open;
      done(null);
    });
  }

  /** Like the creation of a directory, its move is durable at once. */
  #moveDir(from: string, to: string): void {
    const moved = (path: string): string =>
      path === from || path.startsWith(`${from}/`) ? to + path.slice(from.length) : path;
    const withMovedNames = (names: ReadonlyMap<string, FileContents>): Map<string, FileContents> =>
      new Map([...names].map(([path, contents]) => [moved(path), contents]));
    this.#names = withMovedNames(this.#names);
    this.#durableNames = withMovedNames(this.#durableNames);
    this.#dirs = new Set([...this.#dirs].map(moved));
    this.#nameChanges = this.#nameChanges.map(({ dir, removed, added }) => ({
      dir: moved(dir),
      removed: removed && moved(removed),
      added: added && { ...added, path: moved(added.path) },
    }));
  }

  #file(path: string, contents: FileContents): DiskFile {
    const file: DiskFile = {
      path,
      write: (bytes, at, done) => {
        const failed = (error: Error | null): void => {
          if (error !== null) {
            contents.apply({
              at,
              bytes: Buffer.from(bytes.subarray(0, this.shortWrite(at, bytes.length >> 1))),
            });
          }
          done(error);
        };

        const carryOut = (): void => {
          contents.apply({ at, bytes: Buffer.from(bytes) });
          done(null);
        };

        const tear = (random: RandomSource): void => {
          const carried = bytesInFullSectors(at, random.integer(0, bytes.length + 1));
          contents.apply({ at, bytes: Buffer.from(bytes.subarray(0, carried)) });
        };

        this.#step('write', path, failed, carryOut, {
          tear,
          grows: () => at + bytes.length > contents.current.length,
        });
      },
      writeDurably: (bytes, at, done) => writeAndSyncFile(file, bytes, at, done),
      read: (at, count, done) =>
        this.#step(
          'read',
          path,
          (error) => error && done(error, null),
          () => done(null, Buffer.from(contents.current.subarray(at, at + count))),
        ),
      sync: (done) =>
        this.#step(
          'sync',
          path,
          (error) => {
            contents.forget();
            done(error);
          },
          () => {
            contents.sync();
            done(null);
          },
        ),
      truncate: (sizeBytes, done) =>
        this.#step('truncate', path, done, () => {
          contents.apply({ sizeBytes });
          done(null);
        }),
      close: (done) => this.#step('close', path, done, () => done(null)),
    };

    return file;
  }

  #found<T>(
    operation: SimDiskOperationKind,
    path: string,
    done: ErrorFirstResultCallback<T>,
    found: (contents: FileContents) => T,
  ): void {
    this.#step(
      operation,
      path,
      (error) => error && done(error, null),
      () => {
        const contents = this.#names.get(path);
        if (contents === undefined) done(new MissingFileError(path), null);
        else done(null, found(contents));
      },
    );
  }

  #step(
    operation: SimDiskOperationKind,
    path: string,
    failed: (error: Error | null) => void,
    carryOut: () => void,
    write: {
      readonly tear: NonNullable<PendingSimDiskOperation['tear']>;
      readonly grows: () => boolean;
    } | null = null,
  ): void {
    const run = (): void => {
      if (this.keepsTrace) this.trace.push(`${operation} ${path}`);
      const error = this.fault(operation, path, write?.grows() ?? false);
      if (error === null) carryOut();
      else failed(error);
    };
    const step = { operation, path, run, tear: write?.tear ?? null };
    this.#queue.push(step);
    this.onStep?.(step);
  }

  #contents(path: string): FileContents {
    const contents = this.#names.get(path);
    if (contents === undefined) throw new MissingFileError(path);
    return contents;
  }
}

/** The bytes of a write before its last sector boundary. A failing write may write only these. */
export function bytesInFullSectors(at: number, count: number): number {
  const end = at + count;
  return Math.max(0, end - (end % SIM_DISK_SECTOR_BYTES) - at);
}

function rename(names: Map<string, FileContents>, { removed, added }: NameChange): void {
  if (removed !== null) names.delete(removed);
  if (added !== null) names.set(added.path, added.contents);
}

const dirOf = (path: string): string => path.slice(0, path.lastIndexOf('/'));

export function createSimFileSystemError(code: string): Error {
  return Object.assign(new Error(`${code}: injected`), { code });
}

export class MissingFileError extends Error {
  constructor(path: string) {
    super(`no file ${path}`);
  }
}
