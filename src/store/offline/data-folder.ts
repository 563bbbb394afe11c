/**
 * Reads the data folder of a stopped node as a backup. That undoes a restore, which keeps the
 * former data in such a folder.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { asWallClockTime } from '../../base/brand.ts';
import { ClusterError } from '../../base/cluster-error.ts';
import { LIMITS } from '../../base/limits.ts';
import { smallestKeyAfter } from '../../protocol/keys/key-order.ts';
import { rangeQueryOf } from '../../protocol/keys/key-range.ts';
import type { KvMachine } from '../kv/machine.ts';
import { BackupEncoder } from '../storage/snapshots/backup-format.ts';
import { readCondition, replayLog } from './recovery/folder-facts.ts';
import { readStoppedNodeData } from './stopped-node.ts';

export const isDataFolder = (path: string): boolean => existsSync(join(path, 'wal'));

/**
 * Like a recovery, it includes the end of the log, which may never have been committed.
 * `onIncomplete` rejects to refuse a folder that lacks entries.
 */
export async function* encodeDataFolder(
  path: string,
  onIncomplete: (problem: string) => Promise<void>,
): AsyncGenerator<Buffer> {
  const found = await readStoppedNodeData(path);
  const { disk, problem } = readCondition(found);
  if (disk !== 'whole') {
    throw new ClusterError(
      `${path} cannot be restored: ${problem ?? `its log is ${disk}`}. Use the folder of another node.`,
    );
  }

  if (found.hardState?.repairFrom != null) {
    await onIncomplete(
      `${path} is INCOMPLETE: its node has lost log entries, and their repair has not finished. Use the folder of another node if you can, or run recover, which also reads the entries in quarantine/.`,
    );
  }

  let time: number = found.snapshot?.snapshot.time ?? 0;
  for (const entry of found.entries) time = entry.time;
  yield* encodeMachine(await replayLog(found), time);
}

export function* encodeMachine(machine: KvMachine, time: number): Generator<Buffer> {
  const encoder = new BackupEncoder(machine.revision, asWallClockTime(time));
  yield encoder.begin(undefined, true);
  for (let start: string | null = ''; start !== null;) {
    const { kvs, more } = machine.range(rangeQueryOf({ start }));
    yield encoder.add(kvs);
    start = more ? smallestKeyAfter(kvs.at(-1)?.key ?? '') : null;
  }
  const ttlMsOf = (id: number): number =>
    Math.min(machine.leases.get(id)?.ttlMs ?? 0, LIMITS.maxLeaseTtlMs);
  const ttlsMs = new Map([...machine.leases.keys()].map((id) => [id, ttlMsOf(id)]));
  yield encoder.end(ttlsMs, machine.deadlines.clock).bytes;
}
