/** Reads what a data folder would still hold if the power failed at this moment. */
import { assert } from '../../../base/assert.ts';
import { HARD_STATE_FILE_NAMES } from '../../../protocol/process/file-names.ts';
import type { RaftPersistBatch } from '../../../store/raft/effects.ts';
import type { HardState } from '../../../store/raft/stored-state.ts';
import { decodeHardStateCopy, readHardStateOwner } from '../../../store/storage/hard-state.ts';
import type { CrashableMemoryDisk } from '../../../store/storage/memory/memory-disk.ts';

const SEGMENT = /^\/data\/wal\/\d+\.log$/;
const SNAPSHOT = /^\/data\/snap\/(\d+)-\d+\.snap$/;

/**
 * Checks a batch at the moment when the log store acknowledges it. `isCorrupted`: a bit was flipped
 * in the folder.
 */
export function checkSynced(
  memory: CrashableMemoryDisk,
  { entries, hardState, reset }: RaftPersistBatch,
  isCorrupted: boolean,
): void {
  if (hardState !== null && !isCorrupted) {
    const isSynced = HARD_STATE_FILE_NAMES.some((name) =>
      hasSyncedVote(memory, `/data/${name}`, hardState),
    );
    assert(isSynced, 'term and vote are synced before the log acknowledges them', () => hardState);
  }

  if (reset !== undefined) {
    assert(
      hasSyncedSnapshot(memory, reset.last.index),
      'a snapshot is synced before it replaces the log',
      () => reset.last,
    );
  }

  if (entries.length === 0) return;
  const segment = memory.paths().findLast((path) => SEGMENT.test(path)) ?? '';
  assert(
    memory.peekSynced(segment) !== null,
    'entries are synced before the log acknowledges them',
    () => segment,
  );
}

export function hasSyncedSnapshot(memory: CrashableMemoryDisk, index: number): boolean {
  return memory
    .paths()
    .some((path) => Number(SNAPSHOT.exec(path)?.[1]) >= index && memory.peekSynced(path) !== null);
}

/** Of several batches that share a sync, only the newest term and vote are written. */
function hasSyncedVote(
  memory: CrashableMemoryDisk,
  path: string,
  { term, votedFor }: HardState,
): boolean {
  const bytes = memory.peekSynced(path) ?? Buffer.alloc(0);
  const owner = readHardStateOwner(bytes);
  const copy = owner && decodeHardStateCopy(bytes, path, owner);
  if (copy === null || copy instanceof Error) return false;
  const stored = copy.hardState;
  return (
    stored.term > term ||
    (stored.term === term && (votedFor === null || stored.votedFor === votedFor))
  );
}
