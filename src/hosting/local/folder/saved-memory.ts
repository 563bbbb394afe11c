/**
 * Tells `recover` which backups have been saved from memory, and where each stands in the log. The
 * list lies in the cluster's folder until a start or a recovery succeeds, or a stop finds that the
 * disks need no recovery.
 */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { z } from 'zod';
import type { Inferred } from '../../../base/field-schemas.ts';
import { lazyValue } from '../../../base/once.ts';
import { readLastRun } from '../../../store/offline/last-run.ts';
import { memorySchema, type SavedMemory } from '../../../store/offline/recovery/memory-schema.ts';
import { replacePrivateFile } from '../../system/private-files.ts';
import { clusterFilePaths } from './directory.ts';
import { type ClusterConfig, parseJsonFileTextOrNull } from './file-schemas.ts';
import { savedFilesFolder } from './saved-files.ts';

export const memoryListSchema = lazyValue(() =>
  z.object({
    clusterId: z.string(),
    lastRuns: z
      .array(z.string())
      .readonly()
      .describe('The last start of each disk that remembers one.'),
    copies: z
      .array(memorySchema())
      .readonly()
      .describe('No node has run since these were saved. Release 0.12.0 relies on that.'),
    earlierCopies: z
      .array(memorySchema())
      .readonly()
      .default([])
      .describe('A node has run since these were saved. Release 0.12.0 ignores them.'),
  }),
);
type MemoryList = Inferred<typeof memoryListSchema>;

export async function readSavedMemory(
  dir: string,
  config: ClusterConfig,
): Promise<readonly SavedMemory[]> {
  const list = await readList(dir);
  if (list?.clusterId !== config.clusterId) return [];

  const { copies, earlierCopies, lastRuns } = list;
  const latest = hasStartedSince(dir, config, lastRuns) ? copies.map(markRunSince) : copies;
  return [...earlierCopies.map(markRunSince), ...latest].map((copy) => relocate(dir, copy));
}

export function writeSavedMemory(
  dir: string,
  config: ClusterConfig,
  memory: readonly SavedMemory[],
): Promise<void> {
  const select = (hasRun: boolean): MemoryList['copies'] =>
    memory.flatMap(({ hasRunSince = false, ...copy }) => (hasRunSince === hasRun ? copy : []));
  return writeList(dir, {
    clusterId: config.clusterId,
    lastRuns: readLastRuns(dir, config),
    copies: select(false),
    earlierCopies: select(true),
  });
}

/** Call it before a node is launched, since its disk.json may be lost with its later writes. */
export async function noteLaunch(dir: string): Promise<void> {
  const list = await readList(dir);
  if (list === null || list.copies.length === 0) return;

  const earlierCopies = [...list.earlierCopies, ...list.copies];
  await writeList(dir, { ...list, copies: [], earlierCopies });
}

export const markRunSince = (copy: SavedMemory): SavedMemory => ({ ...copy, hasRunSince: true });

/** Every start is noted in disk.json, even one by hand or by an older release. */
export const hasStartedSince = (
  dir: string,
  config: ClusterConfig,
  lastRuns: readonly string[],
): boolean => readLastRuns(dir, config).some((run) => !lastRuns.includes(run));

export function readLastRuns(dir: string, { nodes }: ClusterConfig): readonly string[] {
  return nodes.flatMap(({ id }) => readLastRun(clusterFilePaths.data(dir, id)) ?? []);
}

/** The home may have been moved since the copy was saved. */
function relocate(dir: string, copy: SavedMemory): SavedMemory {
  const file = join(savedFilesFolder(dir), basename(copy.file));
  return existsSync(file) ? { ...copy, file } : copy;
}

async function readList(dir: string): Promise<MemoryList | null> {
  const text = await readFile(clusterFilePaths.savedMemory(dir), 'utf8').catch(() => null);
  return text === null ? null : parseJsonFileTextOrNull(memoryListSchema(), text);
}

const writeList = (dir: string, list: MemoryList): Promise<void> =>
  replacePrivateFile(clusterFilePaths.savedMemory(dir), `${JSON.stringify(list)}\n`, {
    durable: true,
  });
