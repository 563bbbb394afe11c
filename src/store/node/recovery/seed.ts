/**
 * The initial data of a restored or recovered cluster: a snapshot, and a log that starts after it.
 */

import {
  asLogIndex,
  asRevision,
  asTerm,
  asWallClockTime,
  type WallClockTime,
} from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { LogEntryId, SnapshotMetadata } from '../../../protocol/raft/log-entry.ts';
import { KvMachine } from '../../kv/machine.ts';
import { createSnapshotChunkSource } from '../../kv/snapshot.ts';
import type { StoredSnapshot } from '../../raft/stored-state.ts';
import { RESTORE_TERM } from '../../replica/origin.ts';
import type { ErrorFirstResultCallback, RaftLogStore } from '../../replica/ports.ts';
import {
  type OpenedRaftLogStore,
  openRaftLogStore,
  type RaftLogStoreOptions,
} from '../../storage/open-log-store.ts';
import { firstNumber } from './first-number.ts';

export interface RestoredClusterInitialData {
  readonly machine: KvMachine;
  /** Last log entry that the initial state covers; the new cluster's log continues after it. */
  readonly last: LogEntryId;
  readonly time: WallClockTime;
}

export interface SeedSource {
  readonly machine: KvMachine;
  /** Its last known log index, and the time of that state in milliseconds since 1970. */
  readonly index: number;
  readonly time: number;
  /**
   * For `recover`: the highest term that any disk knows. Without it, the nodes pass the guard of
   * empty disks.
   */
  readonly term?: number;
}

/**
 * Creates the initial state of a new cluster, whose indexes and revisions begin above all those of
 * former ones.
 */
export function createSeed(
  { machine, index, time, term }: SeedSource,
  now: number,
): RestoredClusterInitialData {
  const known = [...machine.leases.keys()].reduce(
    (max, id) => Math.max(max, id),
    Math.max(index, machine.revision),
  );
  const first = firstNumber(known, time, now);
  return {
    machine: new KvMachine({ ...machine.parts(), revision: asRevision(first) }),
    last: { index: asLogIndex(first), term: term === undefined ? RESTORE_TERM : asTerm(term + 1) },
    time: asWallClockTime(now),
  };
}

/** Writes the seed into an empty folder, and syncs it to disk. */
export async function writeSeed(
  target: RaftLogStoreOptions,
  members: Pick<SnapshotMetadata, 'configuration' | 'configuredAt'>,
  { machine, last, time }: RestoredClusterInitialData,
): Promise<void> {
  const { store, snapshots, recovered } = await toPromise<OpenedRaftLogStore>((done) =>
    openRaftLogStore(target, done),
  );

  try {
    const isNew =
      recovered.hardState.term === 0 &&
      recovered.entries.length === 0 &&
      recovered.snapshot === null;
    if (!isNew) throw new Error(`${target.dir} already has data`);
    const hardState = { term: last.term, votedFor: null, repairFrom: null };
    await append(store, { hardState, entries: [], commit: asLogIndex(0) });
    const head: SnapshotMetadata = { last, time, ...members };
    using cut = createSnapshotChunkSource(machine, LIMITS.snapshotChunkBytes);
    const snapshot = await toPromise<StoredSnapshot | null>((done) =>
      snapshots.write(head, cut, done),
    );
    if (snapshot === null) throw new Error(`the snapshot in ${target.dir} was not written`);
    await append(store, { hardState: null, reset: snapshot, entries: [], commit: last.index });
  } finally {
    await new Promise<void>((resolve) => store.close(() => resolve()));
  }
}

function append(store: RaftLogStore, batch: Parameters<RaftLogStore['append']>[0]): Promise<void> {
  return new Promise((resolve, reject) =>
    store.append(batch, (error) => (error === null ? resolve() : reject(error))),
  );
}

function toPromise<T>(run: (done: ErrorFirstResultCallback<T>) => unknown): Promise<T> {
  return new Promise((resolve, reject) => {
    run((...[error, value]) => (error === null ? resolve(value) : reject(error)));
  });
}
