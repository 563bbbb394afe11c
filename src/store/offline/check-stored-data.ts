/**
 * For `node --check`: reads the log, the snapshots and the vote of a stopped node. A running node
 * verifies these by itself.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { HARD_STATE_FILE_NAMES } from '../../protocol/process/file-names.ts';
import type { StartProblem } from '../../protocol/status/status.ts';
import type { LoadedNodeConfig } from '../node/config/load-config.ts';
import { DISK_FILE } from '../node/data/disk-files.ts';
import { realFiles } from '../node/data/file-reader.ts';
import { readRecoveryRecord } from '../node/recovery/record.ts';
import { HARD_STATE_FILE_BYTES } from '../storage/hard-state.ts';
import {
  LOG_RECORD_HEADER_BYTES,
  logRecordEnd,
  readLogRecordHeader,
} from '../storage/wal/record.ts';
import { LOG_SEGMENT_HEADER_BYTES, logSegmentChecksumSeed } from '../storage/wal/segment.ts';
import type { DataDirectoryInspection, StorageDamage } from './inspection.ts';
import { NodeStillRunningError, readStoppedNodeData } from './stopped-node.ts';

const RECOVER =
  'run raftkv-tui recover, followed by the folder of node.json unless the cluster is local';
const REPLACE_DATA = `if the other nodes serve, move the data folder aside so that the leader refills the node; otherwise ${RECOVER}`;

export async function checkStoredData(loaded: LoadedNodeConfig): Promise<readonly StartProblem[]> {
  const { config, dataDir } = loaded;
  try {
    // The next start replaces the files of an unfinished switch to another cluster.
    if (!hasData(dataDir) || readRecoveryRecord(realFiles, loaded).steps !== undefined) return [];
    const found = await readStoppedNodeData(dataDir);
    const judged = judge(found, config.members.length === 1);
    // A damaged snapshot is also listed as the cause of the gap before the log.
    const texts = new Set(found.damage.map((damage) => describeDamage(damage, dataDir)));
    return [...texts].map((text) => ({ topic: 'data', text, ...judged }));
  } catch (error) {
    if (error instanceof NodeStillRunningError) return [];
    return [{ topic: 'data', level: 'error', text: errorMessageOf(error), remedy: REPLACE_DATA }];
  }
}

/**
 * A first start that was interrupted leaves only a vote and drafts, and the next one begins again.
 */
function hasData(dataDir: string): boolean {
  const exists = (name: string): boolean => realFiles.exists(join(dataDir, name));
  const hasFiles = (dir: string): boolean =>
    exists(dir) && readdirSync(join(dataDir, dir)).some((name) => !name.endsWith('.tmp'));
  return (
    hasFiles('wal') || hasFiles('snap') || (exists(DISK_FILE) && HARD_STATE_FILE_NAMES.some(exists))
  );
}

function judge(
  { start }: DataDirectoryInspection,
  isAlone: boolean,
): Pick<StartProblem, 'level' | 'remedy'> {
  if (start === 'starts') return { level: 'note' };
  if (isAlone) return { level: 'fatal', remedy: `restore a backup, or ${RECOVER}` };
  if (start === 'lost-vote') return { level: 'fatal', remedy: REPLACE_DATA };
  return {
    level: 'warning',
    remedy: 'start the node while the others serve, so that the leader repairs its log',
  };
}

const isSegment = (file: string): boolean => file.endsWith('.log');

function describeDamage(damage: StorageDamage, dataDir: string): string {
  const { detail, file, offset } = damage;
  const stats = statSync(file, { throwIfNoEntry: false });
  if (stats === undefined) return `${file} is missing`;
  if (stats.isDirectory()) return `${file}: ${detail}`;
  if (stats.size === 0) return `${file} is empty`;
  if (isCutShort(damage, stats.size)) return `${file} is cut short`;
  if (offset !== null) return `${file} at byte ${offset} of ${stats.size}: ${detail}`;

  // A segment is blamed as a whole only for a gap before it.
  if (isSegment(file)) {
    return `a snapshot in ${join(dataDir, 'snap')} or a segment before ${file} is missing: ${detail}`;
  }

  return `${file}: ${detail}`;
}

function isCutShort(damage: StorageDamage, size: number): boolean {
  const { file, offset } = damage;
  if (HARD_STATE_FILE_NAMES.some((name) => file.endsWith(name))) {
    return size < HARD_STATE_FILE_BYTES;
  }
  if (!isSegment(file)) return damage.isCutShort === true;
  return (
    size < LOG_SEGMENT_HEADER_BYTES ||
    (offset !== null && endsWithinRecord(readFileSync(file), offset))
  );
}

/**
 * If nothing but zeros follows the last record, the segment may be whole, and a later one missing.
 */
function endsWithinRecord(segment: Buffer, at: number): boolean {
  const header = readLogRecordHeader(segment, at, logSegmentChecksumSeed(segment));
  const end = header === null ? at + LOG_RECORD_HEADER_BYTES : logRecordEnd(at, header);
  return end > segment.length && segment.subarray(at).some((byte) => byte !== 0);
}
