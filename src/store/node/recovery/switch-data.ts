/**
 * Replaces a node's data with those of its new cluster. recovery.json lists the steps that are
 * left, so a crash repeats one.
 */

import { join } from 'node:path';
import { promisify } from 'node:util';
import { toError } from '../../../base/cluster-error.ts';
import type { Disk } from '../../storage/disk.ts';
import { toStorageError } from '../../storage/storage-error.ts';
import type { LoadedNodeConfig } from '../config/load-config.ts';
import type { FileReader } from '../data/file-reader.ts';
import { moveData } from '../data/set-aside.ts';
import type { NodeHost } from '../host.ts';
import type { NodeLogger } from '../log/node-log.ts';
import {
  markLevel,
  type RecoveryRecord,
  readMarkedLevel,
  readRecoveryRecord,
  writeRecoveryRecord,
} from './record.ts';

const DRAFT = '.recover-draft';

/** Removes what an interrupted attempt has left, and returns the folder for the new data. */
export async function clearDraft(files: FileReader, disk: Disk, dataDir: string): Promise<string> {
  const draft = join(dataDir, DRAFT);
  const dirs = [join(draft, 'wal'), join(draft, 'snap'), draft].filter((dir) => files.exists(dir));
  for (const dir of dirs) {
    const paths = ((await promisify(disk.list).call(disk, dir)) ?? []).map((name) =>
      join(dir, name),
    );
    for (const path of paths) {
      if (!dirs.includes(path)) await promisify(disk.unlink).call(disk, path);
    }
    await promisify(disk.syncDir).call(disk, dir);
  }

  return draft;
}

export async function finishSwitch(
  host: NodeHost,
  loaded: LoadedNodeConfig,
  log: NodeLogger,
): Promise<RecoveryRecord> {
  const { dataDir } = loaded;
  const folder = await host.claimFolder(loaded, log);
  try {
    const disk = await folder.stopRecording();
    const { steps = [], ...record } = readRecoveryRecord(host.files, loaded);
    const keptIn = join(dataDir, record.keptIn ?? 'old');
    const access = { disk, files: host.files };
    const draftLevel = readMarkedLevel(host.files, join(dataDir, DRAFT));
    if (draftLevel !== null) await markLevel(access, dataDir, draftLevel);

    // The last process may have ended before the record's name was durable.
    await promisify(disk.syncDir).call(disk, dataDir);
    for (const [at, step] of steps.entries()) {
      if (step === 'set-aside') await moveData(host.files, disk, dataDir, keptIn);
      else await moveData(host.files, disk, join(dataDir, DRAFT), dataDir);
      // A move of the last process may not be durable either.
      await promisify(disk.syncDir).call(disk, keptIn);
      await promisify(disk.syncDir).call(disk, dataDir);
      const left = steps.slice(at + 1);
      await writeRecoveryRecord(access, dataDir, {
        ...record,
        ...(left.length > 0 && { steps: left }),
      });
    }
    log('warn', 'continuing in a restored or recovered cluster', {
      clusterId: record.successor?.clusterId,
      keptIn,
    });
    return record;
  } catch (error) {
    throw toStorageError(toError(error), dataDir);
  } finally {
    await folder.release();
  }
}
