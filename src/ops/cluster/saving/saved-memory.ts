/**
 * Tells `recover` which backups the last stop has saved from memory, and where each stands in the
 * log. The list lies in the cluster's folder, and the launch of any node deletes it. So it never
 * names a copy from before a restore, or from before a later write. A command that advises a
 * recovery writes it even without a copy, which makes `doctor` read the logs.
 */
import { readFile } from 'node:fs/promises';
import { z } from 'zod';
import {
  type Inferred,
  logIndexSchema,
  nodeIdSchema,
  raftTermSchema,
} from '../../../base/field-schemas.ts';
import { lazyValue } from '../../../base/once.ts';
import { readOwnDisk } from '../../../store/node/data/disk-files.ts';
import { realFiles } from '../../../store/node/data/file-reader.ts';
import { clusterFilePaths } from '../files/directory.ts';
import { type ClusterConfig, parseJsonFileTextOrNull } from '../files/file-schemas.ts';
import { replacePrivateFile } from '../files/private-files.ts';

const memorySchema = lazyValue(() =>
  z.object({
    node: nodeIdSchema,
    file: z.string(),
    keys: z.int(),
    revision: z.int(),
    savedAt: z
      .number()
      .describe('The time in the backup, which tells it from another file of that name.'),
    life: z.string().optional(),
    applied: z.object({ index: logIndexSchema, term: raftTermSchema }),
    durableIndex: logIndexSchema.describe('The last entry that the node has written to its log.'),
  }),
);
export type SavedMemory = Inferred<typeof memorySchema>;

const listSchema = lazyValue(() =>
  z.object({
    clusterId: z.string(),
    lastRuns: z
      .array(z.string())
      .readonly()
      .describe('The last start of each disk that remembers one.'),
    copies: z.array(memorySchema()).readonly(),
  }),
);

/** Empty unless the copies are known to be current. The files are ordinary backups then. */
export async function readSavedMemory(
  dir: string,
  config: ClusterConfig,
): Promise<readonly SavedMemory[]> {
  const text = await readFile(clusterFilePaths.savedMemory(dir), 'utf8').catch(() => null);
  const list = text === null ? null : parseJsonFileTextOrNull(listSchema(), text);
  if (list?.clusterId !== config.clusterId) return [];

  // A start by hand, or by release 0.11.0, leaves the list in place. But every start is noted in
  // disk.json.
  const hasStartedSince = readLastRuns(dir, config).some((run) => !list.lastRuns.includes(run));
  return hasStartedSince ? [] : list.copies;
}

/**
 * Call it while all nodes are down, and only if no write has been acknowledged since the copies
 * were saved.
 */
export async function writeSavedMemory(
  dir: string,
  config: ClusterConfig,
  copies: readonly SavedMemory[],
): Promise<void> {
  const list: Inferred<typeof listSchema> = {
    clusterId: config.clusterId,
    lastRuns: readLastRuns(dir, config),
    copies,
  };
  await replacePrivateFile(clusterFilePaths.savedMemory(dir), `${JSON.stringify(list)}\n`, {
    durable: true,
  });
}

function readLastRuns(dir: string, { nodes }: ClusterConfig): readonly string[] {
  return nodes.flatMap(
    ({ id }) =>
      readOwnDisk(realFiles, clusterFilePaths.data(dir, id))?.history.runs.at(-1)?.id ?? [],
  );
}
