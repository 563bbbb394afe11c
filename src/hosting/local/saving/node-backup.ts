/** Writes the memory of one local node into a new private backup file. */

import { existsSync } from 'node:fs';
import { mkdir, open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import type { NodeId } from '../../../base/brand.ts';
import { ClusterError, errorMessageOf } from '../../../base/cluster-error.ts';
import { RpcError } from '../../../base/errors.ts';
import { fsyncDir, rename } from '../../../base/file-system.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import type { SavedCopy } from '../../../cluster/driver.ts';
import { type BackupSummary, copyIntoBackup } from '../../../cluster/keys/backup-copy.ts';
import { PAGE_DEADLINE_MS } from '../../../cluster/keys/copy-revision.ts';
import type { MemberStatus } from '../../../protocol/status/status.ts';
import { hiddenStemOf, reserveTemporaryPath } from '../../system/temporary.ts';
import { nameSavedFile, savedFilesFolder } from '../folder/saved-files.ts';

/**
 * A write that the disk had begun before the hold can still be applied, so a backup may have to be
 * repeated.
 */
const MAX_ATTEMPTS = 3;
/** A node that does not answer is asked twice. */
export const SAVE_TIMEOUT_MS = 2 * PAGE_DEADLINE_MS;

export interface SavedNode {
  readonly copy: SavedCopy;
  /** The time in the backup. */
  readonly savedAt: number;
  /** The status of the node just before the backup. */
  readonly status: MemberStatus;
}

/**
 * The second place is the temporary folder, which is often on another disk. It does not help if the
 * node is the cause.
 */
export async function saveNodeAnywhere(
  client: ClusterClient,
  dir: string,
  node: NodeId,
  signal: AbortSignal,
): Promise<SavedNode> {
  const name = nameSavedFile(dir, node);
  const reasons: string[] = [];
  for (const folder of [savedFilesFolder(dir), tmpdir()]) {
    try {
      const created = await mkdir(folder, { recursive: true, mode: 0o700 });
      if (created !== undefined) await fsyncDir(dirname(created));

      const save = (): Promise<SavedNode> =>
        saveSettledNode(client, node, resolve(folder, name), signal);
      return await save().catch((error: unknown) => {
        if (!(error instanceof RpcError) || signal.aborted) throw error;
        return save();
      });
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof RpcError) throw error;
      reasons.push(`in ${folder}: ${errorMessageOf(error)}`);
    }
  }

  throw new ClusterError(reasons.join('; '));
}

/**
 * Saves the node again if it has applied more meanwhile. If that fails, the earlier backup stays.
 */
async function saveSettledNode(
  client: ClusterClient,
  node: NodeId,
  file: string,
  signal: AbortSignal,
): Promise<SavedNode> {
  const askStatus = (): Promise<MemberStatus> =>
    client.status(node, { deadlineMs: PAGE_DEADLINE_MS, signal });
  if (existsSync(file)) throw new ClusterError(`${file} exists already`);

  const save = async (status: MemberStatus): Promise<SavedNode> => {
    const { keys, revision, time } = await saveNode(client, node, file, signal);
    return { copy: { node, file, keys, revision }, savedAt: time, status };
  };

  let saved = await save(await askStatus());
  for (let attempt = 1; attempt < MAX_ATTEMPTS; attempt += 1) {
    const status = await askStatus().catch(() => saved.status);
    if (status.appliedIndex === saved.status.appliedIndex) break;
    saved = await save(status).catch(() => saved);
  }
  return saved;
}

async function saveNode(
  kv: ClusterClient,
  node: NodeId,
  file: string,
  signal: AbortSignal,
): Promise<BackupSummary> {
  // The name of the file has the time in it, which the next attempt could not know.
  using draft = reserveTemporaryPath(hiddenStemOf(join(dirname(file), node)));
  const handle = await open(draft.path, 'wx', 0o600);
  let summary: BackupSummary;
  try {
    const target = { write: (bytes: Uint8Array) => handle.appendFile(bytes), restart: null };
    summary = await copyIntoBackup({ kv, target, from: node, revision: null, signal });
    await handle.sync();
  } finally {
    await handle.close();
  }

  await rename(draft.path, file);
  await fsyncDir(dirname(file));
  return summary;
}
