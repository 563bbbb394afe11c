/**
 * Replays a node's log of disk operations on the simulator's disk model, which determines what data
 * a power loss may leave.
 */

import { assert } from '../../../base/assert.ts';
import { realClock } from '../../../base/clock.ts';
import {
  type DiskOperation,
  type DiskOperationRecord,
  decodeDiskOperations,
  restoreTrailingZeros,
} from '../../node/faults/operation-records.ts';
import type { DiskFile, ErrorFirstResultCallback } from '../../storage/disk.ts';
import { CrashableMemoryDisk } from '../../storage/memory/memory-disk.ts';

/** A long log takes seconds, during which the console must still read keys and statuses. */
const RECORDS_PER_TURN = 128;

export async function decodeInTurns(log: Buffer): Promise<readonly DiskOperationRecord[]> {
  const all: DiskOperationRecord[] = [];
  for (let rest = log; ;) {
    const { records, endBytes } = decodeDiskOperations(rest, RECORDS_PER_TURN);
    if (records.length === 0) return all;
    all.push(...records);
    rest = rest.subarray(endBytes);
    await new Promise<void>((resolve) => realClock.nextTurn(resolve));
  }
}

/**
 * Replays all recorded disk operations of a node on a simulated disk. Rejects if the records
 * contradict each other.
 */
export async function replayDiskOperations(
  records: readonly DiskOperationRecord[],
): Promise<CrashableMemoryDisk> {
  const replay = new Replay(finishedSyncs(records));
  for (const [i, record] of records.entries()) {
    replay.step(record);
    if ((i + 1) % RECORDS_PER_TURN === 0) {
      await new Promise<void>((resolve) => realClock.nextTurn(resolve));
    }
  }
  return replay.disk;
}

/**
 * Ids of completed syncs, as `life/id`. `life` counts the node's starts, since ids restart with
 * each process.
 */
function finishedSyncs(records: readonly DiskOperationRecord[]): ReadonlySet<string> {
  const ended = new Set<string>();
  let life = 0;
  for (const { operation } of records) {
    if (operation.op === 'start') life += 1;
    if (operation.op === 'synced') ended.add(`${life}/${operation.id}`);
  }
  return ended;
}

class Replay {
  readonly disk = new CrashableMemoryDisk();
  readonly #ended: ReadonlySet<string>;
  #life = 0;
  #files = new Map<number, DiskFile>();

  constructor(ended: ReadonlySet<string>) {
    this.#ended = ended;
    this.disk.keepsTrace = false;
  }

  step({ operation, bytes }: DiskOperationRecord): void {
    switch (operation.op) {
      case 'start':
        this.#life += 1;
        this.#files = new Map();
        break;
      case 'found':
        this.disk.put(at(operation.path), Buffer.from(restoreTrailingZeros(bytes, operation.size)));
        break;
      case 'makeDir':
        this.disk.makeDir(at(operation.path), failIf);
        break;
      case 'create':
        this.disk.create(at(operation.path), this.#onOpened(operation.file));
        break;
      case 'open':
        this.disk.open(at(operation.path), this.#onOpened(operation.file));
        break;
      case 'rename':
        this.disk.rename(at(operation.from), at(operation.to), failIf);
        break;
      case 'unlink':
        this.disk.unlink(at(operation.path), failIf);
        break;
      default:
        this.#stepInFile(operation, bytes);
    }

    this.disk.run();
  }

  #stepInFile(
    operation: Extract<
      DiskOperation,
      { readonly op: 'write' | 'truncate' | 'sync' | 'syncDir' | 'synced' }
    >,
    bytes: Buffer,
  ): void {
    switch (operation.op) {
      case 'write':
        this.#file(operation.file).write(
          restoreTrailingZeros(bytes, operation.size),
          operation.at,
          failIf,
        );
        break;
      case 'truncate':
        this.#file(operation.file).truncate(operation.size, failIf);
        break;
      case 'sync':
        // A disk sync that never completed guarantees nothing. A completed one covers only the
        // writes before its start, so it takes effect at the record of its start.
        if (this.#hasEnded(operation.id)) this.#file(operation.file).sync(failIf);
        break;
      case 'syncDir':
        if (this.#hasEnded(operation.id)) this.disk.syncDir(at(operation.path), failIf);
        break;
      case 'synced':
        break;
    }
  }

  #hasEnded(id: number): boolean {
    return this.#ended.has(`${this.#life}/${id}`);
  }

  #onOpened(number: number): ErrorFirstResultCallback<DiskFile> {
    return (error, file) => {
      if (error !== null) throw error;
      this.#files.set(number, file);
    };
  }

  #file(number: number): DiskFile {
    const file = this.#files.get(number);
    assert(file !== undefined, 'an operation log opens a file before it uses it', () => ({
      number,
    }));
    return file;
  }
}

/**
 * Converts a path relative to the node's data folder to one on the simulated disk, whose paths
 * begin with `/`.
 */
function at(path: string): string {
  assert(!path.split('/').includes('..'), 'a path stays in its directory', () => ({ path }));
  return path === '' ? '' : `/${path}`;
}

function failIf(error: Error | null): void {
  if (error !== null) throw error;
}
