/** Reads disk.json, the history of the node's own disk, and peer-disks.json, what it has seen of the others' disks. */

import { join } from 'node:path';
import { promisify } from 'node:util';
import { z } from 'zod';
import { asNodeId, type NodeId } from '../../../base/brand.ts';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { type KnownDisk, knownDiskSchema } from '../../net/peers/disk-judge.ts';
import { type DiskHistory, diskHistorySchema, MAX_RUNS } from '../../net/peers/disk-messages.ts';
import type { Halt } from '../../replica/halt.ts';
import type { RecoveredNodeState } from '../../replica/ports.ts';
import { writeFileAtomically } from '../../storage/directory.ts';
import type { Disk } from '../../storage/disk.ts';
import { haltSchema } from '../../wire/status-schema.ts';
import type { NodeHost } from '../host.ts';
import type { NodeLogger } from '../node-log.ts';
import { isNodeStateEmpty } from './recovered-state.ts';

export const DISK_FILE = 'disk.json';
export const PEER_DISKS_FILE = 'peer-disks.json';

export interface OwnDisk {
  readonly history: DiskHistory;
  /** Why the node must not serve from this disk. */
  readonly halt?: Halt | undefined;
}

/** A data folder, and the cluster that it serves. A separated copy has a new id, and starts both files again. */
export interface DataPlace {
  readonly host: Pick<NodeHost, 'files' | 'randomHex'>;
  readonly dataDir: string;
  readonly clusterId: string;
}

export const createId = ({ host }: DataPlace): string => host.randomHex(8);

/** Adds this start to the history of the disk. Peers learn of it only once it is durable. */
export async function beginRun(disk: Disk, place: DataPlace, recovered: RecoveredNodeState, log: NodeLogger): Promise<OwnDisk> {
  const isEmpty = isNodeStateEmpty(recovered);
  const stored = isEmpty
    ? null
    : read(place, DISK_FILE, z.object({ history: diskHistorySchema(), halt: haltSchema().optional() }));
  if (stored?.halt !== undefined) return stored;
  const history = stored?.history ?? { disk: createId(place), beganEmpty: isEmpty, runs: [] };
  const run = {
    number: (history.runs.at(-1)?.number ?? 0) + 1,
    id: createId(place),
    term: recovered.hardState.term,
    index: recovered.offset.index + recovered.entries.length,
  };
  const own = { history: { ...history, runs: [...history.runs, run].slice(-MAX_RUNS) } };
  try {
    await promisify(writeFileAtomically)(disk, place.dataDir, DISK_FILE, Buffer.from(encodeOwnDisk(place, own)));
    return own;
  } catch (error) {
    // A node must start on a full disk. It then continues its last run.
    log('warn', `cannot write ${DISK_FILE}`, { error: errorMessageOf(error) });
    return { history };
  }
}

export const encodeOwnDisk = ({ clusterId }: DataPlace, own: OwnDisk): string => `${JSON.stringify({ clusterId, ...own })}\n`;

export function readPeerDisks(place: DataPlace): ReadonlyMap<NodeId, KnownDisk> {
  const stored = read(place, PEER_DISKS_FILE, z.object({ peers: z.record(z.string(), knownDiskSchema()) }));
  return new Map(Object.entries(stored?.peers ?? {}).map(([id, known]) => [asNodeId(id), known]));
}

export const encodePeerDisks = ({ clusterId }: DataPlace, known: ReadonlyMap<NodeId, KnownDisk>): string =>
  `${JSON.stringify({ clusterId, peers: Object.fromEntries(known) })}\n`;

/** Returns null for a file that is missing, damaged or of another cluster. */
function read<T>({ host, dataDir, clusterId }: DataPlace, name: string, schema: z.ZodType<T>): T | null {
  try {
    const stored = JSON.parse(host.files.read(join(dataDir, name)).toString());
    return stored.clusterId === clusterId ? schema.parse(stored) : null;
  } catch {
    return null;
  }
}
