/**
 * Reads disk.json, the history of the node's own disk, and peer-disks.json, what it has seen of the
 * others' disks.
 */

import { join } from 'node:path';
import { promisify } from 'node:util';
import { crc32 } from 'node:zlib';
import { z } from 'zod';
import { asNodeId, type NodeId } from '../../../base/brand.ts';
import { errorMessageOf, systemErrorCodeOf, toError } from '../../../base/cluster-error.ts';
import { lazyValue } from '../../../base/once.ts';
import { lineageSchema } from '../../../protocol/calls/lineage-schema.ts';
import { type Halt, isVerdict } from '../../../protocol/status/halt.ts';
import { haltSchema, lifeSchema } from '../../../protocol/status/status-schema.ts';
import { type KnownDisk, knownDiskSchema } from '../../net/peers/disk-judge.ts';
import { type DiskHistory, diskHistorySchema, MAX_RUNS } from '../../net/peers/disk-messages.ts';
import type { Lineage } from '../../net/peers/lineage.ts';
import type { RecoveredNodeState } from '../../replica/ports.ts';
import { writeFileAtomically } from '../../storage/directory.ts';
import type { Disk } from '../../storage/disk.ts';
import { toStorageError } from '../../storage/storage-error.ts';
import type { NodeHost } from '../host.ts';
import type { NodeLogger } from '../log/node-log.ts';
import type { FileReader } from './file-reader.ts';
import { hasFirstStartMark } from './first-start-mark.ts';
import { isNodeStateEmpty } from './recovered-state.ts';

export const DISK_FILE = 'disk.json';
export const PEER_DISKS_FILE = 'peer-disks.json';

export interface OwnDisk {
  readonly history: DiskHistory;
  readonly life?: string | undefined;
  /** What the node has found itself, and why it must not serve from this disk. */
  readonly halt?: Halt | undefined;
  /** A peer's verdict that this disk is out of date. */
  readonly outdated?: Halt | undefined;
}

/**
 * A data folder, and the cluster that it serves. A separated copy has a new id, and starts both
 * files again.
 */
export interface DataPlace {
  readonly host: Pick<NodeHost, 'files' | 'randomHex'>;
  readonly dataDir: string;
  readonly clusterId: string;
}

export const ownDiskSchema = lazyValue(() =>
  z.object({
    history: diskHistorySchema(),
    life: lifeSchema.optional(),
    halt: haltSchema().optional(),
    outdated: haltSchema().optional(),
  }),
);
export const peerDisksSchema = lazyValue(() =>
  z.object({
    peers: z.record(z.string(), knownDiskSchema()),
    lineage: lineageSchema().optional(),
    incoming: lineageSchema().optional(),
  }),
);

export const createId = ({ host }: DataPlace): string => host.randomHex(8);

/** Adds this start to the history of the disk. Peers learn of it only once it is durable. */
export async function beginRun(
  disk: Disk,
  place: DataPlace,
  recovered: RecoveredNodeState,
  log: NodeLogger,
): Promise<OwnDisk> {
  const isEmpty = isNodeStateEmpty(recovered);
  const schema = ownDiskSchema();

  // An empty disk asks all members before it votes, so it needs no verdict, unless it takes its
  // cluster for new.
  const found =
    isEmpty && !hasFirstStartMark(place.host.files, place.dataDir)
      ? null
      : read(place, DISK_FILE, schema, log);

  const stored = isEmpty ? null : found;
  // Release 0.4.0 stores verdicts as `halt`, including those from another history. They are judged
  // again.
  if (stored?.halt !== undefined && !isVerdict(stored.halt.cause)) return stored;

  const kept = { life: stored?.life, outdated: found?.outdated };
  const history = stored?.history ?? { disk: createId(place), beganEmpty: isEmpty, runs: [] };
  const run = {
    number: (history.runs.at(-1)?.number ?? 0) + 1,
    id: createId(place),
    term: recovered.hardState.term,
    index: recovered.offset.index + recovered.entries.length,
  };

  const own = { history: { ...history, runs: [...history.runs, run].slice(-MAX_RUNS) }, ...kept };
  try {
    await promisify(writeFileAtomically)(
      disk,
      place.dataDir,
      DISK_FILE,
      Buffer.from(encodeOwnDisk(place, own)),
    );
    return own;
  } catch (error) {
    // If only the sync of the new name has failed, the next start may find either run, so the node
    // can claim neither.
    const left = read(place, DISK_FILE, schema, () => {})?.history;
    const isNamed = left?.runs.at(-1)?.id === run.id;
    // The next start would present that id, and the peers would take it for a disk that this one
    // has replaced.
    const hasOtherId = left !== undefined && left.disk !== history.disk;
    if (isNamed || hasOtherId) throw toStorageError(toError(error), join(place.dataDir, DISK_FILE));
    // A node must start on a full disk. It then continues its last run.
    log('warn', `cannot write ${DISK_FILE}`, { error: errorMessageOf(error) });
    return { history, ...kept };
  }
}

/** What a stopped node has stored about its own disk, if that can be read. */
export function readOwnDisk(files: FileReader, dataDir: string): OwnDisk | undefined {
  try {
    return ownDiskSchema().parse(decodeChecked(files.read(join(dataDir, DISK_FILE))));
  } catch {
    return undefined;
  }
}

/** The verdict that the disk of a stopped node is out of date, if it has stored one. */
export const readVerdict = (files: FileReader, dataDir: string): Halt | undefined =>
  readOwnDisk(files, dataDir)?.outdated;

/** The lineage that a stopped node has stored; empty if there is none. */
export const readLineage = (files: FileReader, dataDir: string): Lineage =>
  readStoredPeers(files, dataDir)?.lineage ?? [];

/** What a stopped node remembers of a member's disk. */
export const readKnownDisk = (
  files: FileReader,
  dataDir: string,
  member: NodeId,
): KnownDisk | undefined => readStoredPeers(files, dataDir)?.peers[member];

function readStoredPeers(
  files: FileReader,
  dataDir: string,
): z.infer<ReturnType<typeof peerDisksSchema>> | null {
  try {
    return peerDisksSchema().parse(decodeChecked(files.read(join(dataDir, PEER_DISKS_FILE))));
  } catch {
    return null;
  }
}

export const encodeOwnDisk = ({ clusterId }: DataPlace, own: OwnDisk): string =>
  encodeChecked({ clusterId, ...own });

/** What a node compares the disks of its peers with. */
export interface SeenDisks {
  readonly known: ReadonlyMap<NodeId, KnownDisk>;
  readonly lineage: Lineage;
  /** The lineage of a received snapshot, which may not have been installed. */
  readonly incoming?: Lineage | undefined;
}

export function readPeerDisks(place: DataPlace, log: NodeLogger): SeenDisks {
  const {
    peers = {},
    lineage = [],
    incoming,
  } = read(place, PEER_DISKS_FILE, peerDisksSchema(), log) ?? {};
  return {
    known: new Map(Object.entries(peers).map(([id, known]) => [asNodeId(id), known])),
    lineage,
    incoming,
  };
}

export const encodePeerDisks = (
  { clusterId }: DataPlace,
  { known, lineage, incoming }: SeenDisks,
): string => encodeChecked({ clusterId, peers: Object.fromEntries(known), lineage, incoming });

const checksumOf = (contents: object): number => crc32(JSON.stringify(contents));

export const encodeChecked = (contents: object): string =>
  `${JSON.stringify({ ...contents, checksum: checksumOf(contents) })}\n`;

/** The files of release 0.4.0 have no checksum. */
export function decodeChecked(bytes: Buffer): { readonly clusterId?: unknown } {
  const { checksum, ...stored } = JSON.parse(bytes.toString());
  if (checksum !== undefined && checksum !== checksumOf(stored)) {
    throw new Error('its checksum is wrong');
  }
  return stored;
}

/** Returns null for a file that is missing, damaged or of another cluster. */
function read<T>(
  { host, dataDir, clusterId }: DataPlace,
  name: string,
  schema: z.ZodType<T>,
  log: NodeLogger,
): T | null {
  try {
    const stored = decodeChecked(host.files.read(join(dataDir, name)));
    return stored.clusterId === clusterId ? schema.parse(stored) : null;
  } catch (error) {
    if (systemErrorCodeOf(error) !== 'ENOENT') {
      log('warn', `${name} is damaged and is ignored`, { error: errorMessageOf(error) });
    }
    return null;
  }
}
