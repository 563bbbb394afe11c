/** Takes, receives, sends and removes the snapshots of one node. A file gets its name only when it is complete and durable. */
import type { LogIndex } from '../../../base/brand.ts';
import { asLogIndex } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { ClientSessionLimits } from '../../kv/sessions.ts';
import type { SnapshotChunkSource } from '../../kv/snapshot.ts';
import type { SnapshotContentId, SnapshotMetadata, StoredSnapshot } from '../../raft/stored-state.ts';
import type {
  CancelFunction,
  ErrorFirstCallback,
  SnapshotPiece,
  SnapshotReceiveResult,
  SnapshotStore,
} from '../../replica/ports.ts';
import type { Disk, DiskFile, ErrorFirstResultCallback } from '../disk.ts';
import { onResult, runInSequence } from '../sequence.ts';
import { StorageError } from '../storage-error.ts';
import { readVerifiedSnapshotFile, SNAPSHOT_SYNC_BYTES, SnapshotFileWriter } from './snapshot-file.ts';
import { isSnapshotFileName, snapshotFileName } from './snapshot-format.ts';

const TAKING = 'taking.tmp';
const INCOMING = 'incoming.tmp';
/** For this many milliseconds after a snapshot was read, it is not removed, since it is probably being sent to a follower. */
const IN_USE_MS = 10_000;
/** Maximum number of received snapshot pieces that wait to be written to disk. A leader has fewer in flight. */
const MAX_WAITING = 64;

export interface SnapshotFileStoreOptions {
  readonly disk: Disk;
  /** The directory of the node's snapshots, `data/snap`, which must exist. */
  readonly dir: string;
  readonly clusterId: string;
  /** File names of the complete snapshots in the directory, the oldest first; `newest` describes the last of them. */
  readonly names: readonly string[];
  readonly newest: StoredSnapshot | null;
  /** Limits of the client sessions in received snapshots. Default: base/limits.ts. */
  readonly sessionLimits?: ClientSessionLimits | undefined;
}

interface Incoming {
  readonly snapshot: SnapshotContentId;
  readonly file: DiskFile;
  next: number;
  syncedTo: number;
}

export class SnapshotFileStore implements SnapshotStore {
  readonly #disk: Disk;
  readonly #dir: string;
  readonly #clusterId: string;
  readonly #sessionLimits: ClientSessionLimits | undefined;
  #names: readonly string[];
  #newest: StoredSnapshot | null;
  readonly #readAt = new Map<string, number>();
  #incoming: Incoming | null = null;
  #waiting: (() => void)[] = [];
  #receiving = false;

  constructor({ disk, dir, clusterId, names, newest, sessionLimits }: SnapshotFileStoreOptions) {
    this.#disk = disk;
    this.#dir = dir;
    this.#clusterId = clusterId;
    this.#sessionLimits = sessionLimits;
    this.#names = names;
    this.#newest = newest;
  }

  get newest(): StoredSnapshot | null {
    return this.#newest;
  }

  write(head: SnapshotMetadata, cut: SnapshotChunkSource, done: ErrorFirstResultCallback<StoredSnapshot | null>): CancelFunction {
    const path = `${this.#dir}/${TAKING}`;
    let writing: SnapshotFileWriter | null = null;
    let cancelled = false;
    const fail = (error: Error): void => this.#disk.unlink(path, () => done(error, null));
    this.#disk.create(
      path,
      onResult(fail, (file) => {
        writing = new SnapshotFileWriter(file, head, cut);
        if (cancelled) writing.cancel();
        writing.run(this.#clusterId, (error, snapshot) => {
          file.close((closeError) => {
            if (error !== null || closeError !== null) fail(error ?? closeError ?? new Error('not closed'));
            else if (snapshot === null) this.#disk.unlink(path, () => done(null, null));
            else this.#verify(path, snapshot, done);
          });
        });
      }),
    );
    return () => {
      cancelled = true;
      writing?.cancel();
    };
  }

  read(snapshot: SnapshotContentId, offset: number, count: number, done: ErrorFirstResultCallback<Buffer>): void {
    const name = nameOf(snapshot);
    this.#readAt.set(name, this.#disk.now());
    this.#disk.open(
      `${this.#dir}/${name}`,
      onResult(
        (error) => done(error, null),
        (file) =>
          file.read(offset, count, (error, bytes) => {
            file.close(() => (error === null ? done(null, bytes) : done(error, null)));
          }),
      ),
    );
  }

  receive(piece: SnapshotPiece, done: ErrorFirstResultCallback<SnapshotReceiveResult>): void {
    if (this.#waiting.length >= MAX_WAITING) {
      done(null, { next: this.#expected(piece.snapshot), loaded: null });
      return;
    }
    this.#waiting.push(() =>
      this.#take(piece, (...result) => {
        this.#receiving = false;
        done(...result);
        this.#receiveNext();
      }),
    );
    this.#receiveNext();
  }

  retire(done: ErrorFirstResultCallback<LogIndex>): void {
    const now = this.#disk.now();
    const kept = this.#names.slice(-LIMITS.snapshotsKept);
    const gone = this.#names
      .filter((name) => !kept.includes(name))
      .filter((name) => now - (this.#readAt.get(name) ?? Number.NEGATIVE_INFINITY) > IN_USE_MS);
    this.#names = this.#names.filter((name) => !gone.includes(name));
    for (const name of gone) this.#readAt.delete(name);
    const steps = gone.map((name) => (next: ErrorFirstCallback) => this.#disk.unlink(`${this.#dir}/${name}`, next));
    // Log index up to which the log may be removed: that of the oldest kept snapshot. With only one snapshot the whole log is
    // kept, since it is needed if that snapshot becomes corrupt.
    const oldest = kept.length < LIMITS.snapshotsKept ? 0 : Number((kept[0] ?? '').slice(0, 16));
    runInSequence([...steps, (next) => this.#disk.syncDir(this.#dir, next)], (error) => {
      if (error === null) done(null, asLogIndex(oldest));
      else done(error, null);
    });
  }

  #receiveNext(): void {
    if (this.#receiving) return;
    const next = this.#waiting.shift();
    if (next === undefined) return;
    this.#receiving = true;
    next();
  }

  #expected(snapshot: SnapshotContentId): number {
    const incoming = this.#incoming;
    return incoming !== null && nameOf(incoming.snapshot) === nameOf(snapshot) && incoming.snapshot.hash === snapshot.hash
      ? incoming.next
      : 0;
  }

  #take(piece: SnapshotPiece, done: ErrorFirstResultCallback<SnapshotReceiveResult>): void {
    const { snapshot, offset, data } = piece;
    const expected = this.#expected(snapshot);
    const fits = offset === expected && offset + data.length <= snapshot.sizeBytes && data.length > 0;
    if (!fits) {
      done(null, { next: expected, loaded: null });
      return;
    }
    const failed = (error: Error): void => this.#abandon(() => done(error, null));
    const write = (incoming: Incoming): void =>
      incoming.file.write(data, offset, (error) => {
        if (error !== null) return failed(error);
        incoming.next = offset + data.length;
        if (incoming.next >= snapshot.sizeBytes) return this.#complete(incoming, done);
        const { next } = incoming;
        if (next - incoming.syncedTo < SNAPSHOT_SYNC_BYTES) return done(null, { next, loaded: null });
        incoming.syncedTo = next;
        incoming.file.sync((syncError) => (syncError === null ? done(null, { next, loaded: null }) : failed(syncError)));
      });
    if (offset > 0 && this.#incoming !== null) {
      write(this.#incoming);
      return;
    }
    this.#abandon(() =>
      this.#disk.create(
        `${this.#dir}/${INCOMING}`,
        onResult(failed, (file) => {
          this.#incoming = { snapshot, file, next: 0, syncedTo: 0 };
          write(this.#incoming);
        }),
      ),
    );
  }

  /** Completes a snapshot received from the leader: syncs the file, verifies it and renames it. */
  #complete({ snapshot, file }: Incoming, done: ErrorFirstResultCallback<SnapshotReceiveResult>): void {
    const path = `${this.#dir}/${INCOMING}`;
    const failed = (error: Error): void => this.#abandon(() => done(error, null));
    file.sync((syncError) => {
      if (syncError !== null) return failed(syncError);
      const load = { disk: this.#disk, path, clusterId: this.#clusterId, restores: true, sessionLimits: this.#sessionLimits };
      readVerifiedSnapshotFile(load, (error, loaded) => {
        const isIt =
          loaded?.machine != null && nameOf(loaded.snapshot) === nameOf(snapshot) && loaded.snapshot.hash === snapshot.hash;
        if (error !== null || loaded === null || !isIt || loaded.machine === null) {
          failed(
            error ??
              new StorageError({
                kind: 'corrupt',
                file: path,
                offset: null,
                detail: 'this is not the snapshot that was announced',
              }),
          );
          return;
        }
        const { machine } = loaded;
        this.#incoming = null;
        file.close(() =>
          this.#name(INCOMING, loaded.snapshot, (nameError, named) => {
            if (nameError === null) done(null, { next: 0, loaded: { snapshot: named, machine } });
            else done(nameError, null);
          }),
        );
      });
    });
  }

  #abandon(done: () => void): void {
    const incoming = this.#incoming;
    this.#incoming = null;
    if (incoming === null) done();
    else incoming.file.close(() => this.#disk.unlink(`${this.#dir}/${INCOMING}`, done));
  }

  #verify(path: string, snapshot: StoredSnapshot, done: ErrorFirstResultCallback<StoredSnapshot | null>): void {
    const fail = (error: Error): void => this.#disk.unlink(path, () => done(error, null));
    readVerifiedSnapshotFile({ disk: this.#disk, path, clusterId: this.#clusterId, restores: false }, (error, loaded) => {
      if (error !== null) fail(error);
      else if (loaded.snapshot.hash !== snapshot.hash) fail(new Error(`${path}: another snapshot was read back`));
      else this.#name(TAKING, snapshot, done);
    });
  }

  /** Gives a written snapshot its final file name, which makes it valid. */
  #name(temporary: string, snapshot: StoredSnapshot, done: ErrorFirstResultCallback<StoredSnapshot>): void {
    const name = nameOf(snapshot);
    const steps = [
      (next: ErrorFirstCallback) => this.#disk.rename(`${this.#dir}/${temporary}`, `${this.#dir}/${name}`, next),
      (next: ErrorFirstCallback) => this.#disk.syncDir(this.#dir, next),
    ];
    runInSequence(steps, (error) => {
      if (error !== null) return done(error, null);
      this.#names = [...this.#names.filter((each) => each !== name), name].sort();
      if (this.#newest === null || snapshot.last.index > this.#newest.last.index) this.#newest = snapshot;
      done(null, snapshot);
    });
  }
}

const nameOf = ({ last }: SnapshotContentId): string => snapshotFileName(last.index, last.term);

/** Returns the names of complete snapshots among the file names in `names`, the oldest first. */
export const filterSnapshotFileNames = (names: readonly string[]): readonly string[] => names.filter(isSnapshotFileName).sort();
