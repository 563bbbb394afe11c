/** Writes the memory of one local node into a new private backup file. */

import { mkdir, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, resolve } from 'node:path';
import type { NodeId } from '../../../base/brand.ts';
import { ClusterError, errorMessageOf } from '../../../base/cluster-error.ts';
import { fsyncDir } from '../../../base/file-system.ts';
import type { KvClient } from '../../../client/kv-client.ts';
import type { SavedCopy } from '../driver.ts';
import { copyIntoBackup } from './backup-copy.ts';
import { nameSavedFile, savedFilesFolder } from './saved-files.ts';

/** The second place is the temporary folder, which is often on another disk. */
export async function saveNodeAnywhere(kv: KvClient, dir: string, node: NodeId): Promise<SavedCopy> {
  const name = nameSavedFile(dir, node);
  const reasons: string[] = [];
  for (const folder of [savedFilesFolder(dir), tmpdir()]) {
    try {
      const created = await mkdir(folder, { recursive: true, mode: 0o700 });
      if (created !== undefined) await fsyncDir(dirname(created));
      return await saveNode(kv, node, resolve(folder, name));
    } catch (error) {
      reasons.push(`in ${folder}: ${errorMessageOf(error)}`);
    }
  }
  throw new ClusterError(reasons.join('; '));
}

async function saveNode(kv: KvClient, node: NodeId, file: string): Promise<SavedCopy> {
  const handle = await open(file, 'wx', 0o600);
  try {
    const target = { write: (bytes: Uint8Array) => handle.appendFile(bytes), restart: null };
    const { keys, revision } = await copyIntoBackup({
      kv,
      target,
      from: node,
      revision: null,
      signal: new AbortController().signal,
    });
    await handle.sync();
    await fsyncDir(dirname(file));
    return { node, file, keys, revision };
  } catch (error) {
    await rm(file, { force: true });
    throw error;
  } finally {
    await handle.close();
  }
}
