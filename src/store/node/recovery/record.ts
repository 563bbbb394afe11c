/**
 * recovery.json in the data folder says which cluster the node runs in, since node.json may be
 * read-only.
 */

import { join } from 'node:path';
import { promisify } from 'node:util';
import { z } from 'zod';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import type { Inferred } from '../../../base/field-schemas.ts';
import { lazyValue } from '../../../base/once.ts';
import {
  clusterIdOf,
  clusterIdSchema,
  departureSchema,
  successorSchema,
} from '../../../protocol/calls/recovery-methods.ts';
import { type ClusterLevel, FIRST_LEVEL } from '../../../protocol/raft/level.ts';
import { writeFileAtomically } from '../../storage/directory.ts';
import type { Disk } from '../../storage/disk.ts';
import { encodeFormatMark, FORMAT_FILE, levelOfMark } from '../../storage/format-mark.ts';
import { findJsonDamage } from '../config/file-damage.ts';
import { type LoadedNodeConfig, NodeConfigError } from '../config/load-config.ts';
import { decodeChecked, encodeChecked } from '../data/disk-files.ts';
import type { FileReader } from '../data/file-reader.ts';

const RECOVERY_FILE = 'recovery.json';

export const recordSchema = lazyValue(() =>
  z.object({
    configuredId: clusterIdSchema(),
    successor: successorSchema().optional(),
    departure: departureSchema().optional(),
    /** The name of the folder with the data from before `successor`. */
    keptIn: z.string().optional(),
    /** What the next start must do before it opens the log. */
    steps: z.array(z.enum(['set-aside', 'install'])).optional(),
  }),
);
export type RecoveryRecord = Inferred<typeof recordSchema>;

interface RecordAccess {
  readonly disk: Disk;
  readonly files: FileReader;
}

type Place = Pick<LoadedNodeConfig, 'config' | 'dataDir'>;

/** Throws a NodeConfigError if the file is damaged, or belongs to another deployment. */
export function readRecoveryRecord(files: FileReader, { config, dataDir }: Place): RecoveryRecord {
  const path = join(dataDir, RECOVERY_FILE);
  if (!files.exists(path)) return { configuredId: config.clusterId };

  try {
    const bytes = files.read(path);
    const damage = findJsonDamage(bytes.toString());
    if (damage !== null) throw new Error(`it ${damage}`);
    const record = recordSchema().parse(decodeChecked(bytes));
    // `sync` of release 0.5.0 copies the new id into node.json.
    if (config.clusterId === record.configuredId || config.clusterId === clusterIdOf(record)) {
      return record;
    }
    throw new Error(`it belongs to cluster ${record.configuredId}, not to ${config.clusterId}`);
  } catch (error) {
    throw new NodeConfigError(`cannot use ${path}: ${errorMessageOf(error)}`);
  }
}

/** Null if the folder has no mark of a level. */
export function readMarkedLevel(files: FileReader, dataDir: string): ClusterLevel | null {
  const path = join(dataDir, FORMAT_FILE);
  return files.exists(path) ? levelOfMark(files.read(path)) : null;
}

/** Raises the mark of a folder whose log is not open, or has a mark of this level already. */
export async function markLevel(
  { disk, files }: RecordAccess,
  dataDir: string,
  level: ClusterLevel,
): Promise<void> {
  if ((readMarkedLevel(files, dataDir) ?? 0) >= level) return;
  await promisify(writeFileAtomically)(disk, dataDir, FORMAT_FILE, encodeFormatMark(level));
}

/**
 * Marks the format first, because a release that does not know the record would rejoin the old
 * cluster.
 */
export async function writeRecoveryRecord(
  access: RecordAccess,
  dataDir: string,
  record: RecoveryRecord,
): Promise<void> {
  const { disk } = access;
  await promisify(disk.makeDir).call(disk, dataDir);
  await markLevel(access, dataDir, FIRST_LEVEL);

  await promisify(writeFileAtomically)(
    disk,
    dataDir,
    RECOVERY_FILE,
    Buffer.from(encodeChecked(record)),
  );
}

/** The configuration with which the node runs. */
export function withRecoveredId<T extends Place>(loaded: T, { successor }: RecoveryRecord): T {
  if (successor === undefined) return loaded;
  const { clusterId, founder } = successor;
  const { dataClusterId: _, ...config } = loaded.config;
  const isAlone = config.members.length === 1;
  const members =
    isAlone && founder.id !== config.id ? [...config.members, founder] : config.members;
  // Without `joins`, the empty members would take each other for voters, and could elect a leader
  // before they are filled.
  return { ...loaded, config: { ...config, clusterId, members, joins: members.length > 1 } };
}
