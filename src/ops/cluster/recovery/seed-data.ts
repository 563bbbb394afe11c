/** Writes the initial data of a cluster's nodes: each node gets the same snapshot, and a log that starts after it. */
import { asLogIndex, asNodeId, asRevision, asTerm, asWallClockTime, type WallClockTime } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import { KvStateMachine } from '../../../store/kv/machine.ts';
import { createSnapshotChunkSource } from '../../../store/kv/snapshot.ts';
import { acquireDataDirLock } from '../../../store/node/data/data-lock.ts';
import type { LogEntryId, SnapshotMetadata, StoredSnapshot } from '../../../store/raft/stored-state.ts';
import type { ErrorFirstResultCallback, RaftLogStore } from '../../../store/replica/ports.ts';
import { nodeFsDisk } from '../../../store/storage/node-disk.ts';
import { type OpenedRaftLogStore, openRaftLogStore } from '../../../store/storage/open-log-store.ts';

/**
 * Minimum increase of the store's revision when a new cluster starts from the data of another one, so that no old revision number
 * is used twice.
 */
const MIN_REVISION_RISE = 1_000_000_000;
/**
 * Upper bound for the changes that a cluster makes in a millisecond. It limits how far the original cluster's revision can have
 * grown since a backup.
 */
const MAX_CHANGES_PER_MS = 100;

/** The initial state of a new cluster that starts from the data of another one, such as a backup. */
export interface RestoredClusterInitialData {
  readonly machine: KvStateMachine;
  /** Last log entry that the initial state covers; the new cluster's log continues after it. */
  readonly last: LogEntryId;
  /** Raft term in which the new cluster starts: at least the term of `last`. */
  readonly term: number;
  readonly time: WallClockTime;
}

/**
 * Raises the revision of restored data above all revisions that the original cluster can have reached since `madeAt`. A watcher
 * that continues from the original cluster then gets the error COMPACTED, instead of silently missing changes. Times are
 * wall-clock milliseconds since 1970.
 */
export function raiseRestoredStoreRevision(machine: KvStateMachine, madeAt: number, now: number): KvStateMachine {
  const rise = MIN_REVISION_RISE + MAX_CHANGES_PER_MS * Math.max(0, now - madeAt);
  return new KvStateMachine({ ...machine.parts(), revision: asRevision(machine.revision + rise) });
}

export function createRestoredClusterInitialData(
  machine: KvStateMachine,
  last: LogEntryId,
  term: number,
  now: number,
): RestoredClusterInitialData {
  const place = { index: asLogIndex(Math.max(1, last.index)), term: asTerm(Math.max(1, last.term)) };
  return { machine, last: place, term: Math.max(term, place.term), time: asWallClockTime(now) };
}

export interface InitialDataTargetNode {
  readonly id: string;
  /** Path of the node's new, empty data folder, into which its initial data are written. */
  readonly dataDir: string;
}

/** Writes the initial data of a new cluster's node and syncs them to disk. `voters` are all members of the cluster. */
export async function writeInitialNodeData(
  node: InitialDataTargetNode,
  clusterId: string,
  voters: readonly string[],
  { machine, last, term, time }: RestoredClusterInitialData,
): Promise<void> {
  const lock = await acquireDataDirLock(node.dataDir);
  try {
    const { store, snapshots, recovered } = await open(node, clusterId);
    try {
      const isNew = recovered.hardState.term === 0 && recovered.entries.length === 0 && recovered.snapshot === null;
      if (!isNew) throw new Error(`${node.dataDir} has data already`);
      const hardState = { term: asTerm(term), votedFor: null, repairFrom: null };
      await append(store, { hardState, entries: [], commit: asLogIndex(0) });
      const configuration = { voters: voters.map(asNodeId), outgoing: [], learners: [] };
      const head: SnapshotMetadata = { last, time, configuration };
      using cut = createSnapshotChunkSource(machine, LIMITS.snapshotChunkBytes);
      const snapshot = await promised<StoredSnapshot | null>((done) => snapshots.write(head, cut, done));
      if (snapshot === null) throw new Error(`the snapshot in ${node.dataDir} was not written`);
      await append(store, { hardState: null, reset: snapshot, entries: [], commit: last.index });
    } finally {
      await new Promise<void>((resolve) => store.close(() => resolve()));
    }
  } finally {
    await lock.release();
  }
}

function open({ id, dataDir }: InitialDataTargetNode, clusterId: string): Promise<OpenedRaftLogStore> {
  return promised((done) => openRaftLogStore({ disk: nodeFsDisk, dir: dataDir, clusterId, nodeId: asNodeId(id) }, done));
}

function append(store: RaftLogStore, batch: Parameters<RaftLogStore['append']>[0]): Promise<void> {
  return new Promise((resolve, reject) => store.append(batch, (error) => (error === null ? resolve() : reject(error))));
}

function promised<T>(run: (done: ErrorFirstResultCallback<T>) => unknown): Promise<T> {
  return new Promise((resolve, reject) => {
    run((...[error, value]) => (error === null ? resolve(value) : reject(error)));
  });
}
