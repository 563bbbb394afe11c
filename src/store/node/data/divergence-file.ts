/**
 * Records in the data directory that a node's state differs from the majority's, so that the node
 * stays stopped after a restart. The record is gone once the node gets an empty data directory.
 */

import { join } from 'node:path';
import { asLogIndex, asNodeId } from '../../../base/brand.ts';
import { systemErrorCodeOf } from '../../../base/cluster-error.ts';
import type { StateDivergence } from '../../../protocol/status/divergence.ts';
import type { ErrorFirstCallback } from '../../replica/ports.ts';
import { writeFileAtomically } from '../../storage/directory.ts';
import type { Disk } from '../../storage/disk.ts';
import type { FileReader } from './file-reader.ts';

export const DIVERGENCE_FILE = 'diverged.json';

/**
 * Null if there is no such file. An unreadable one counts as a divergence, since it exists for no
 * other reason.
 */
export function readDivergenceFile(files: FileReader, dataDir: string): StateDivergence | null {
  let text: string;
  try {
    text = files.read(join(dataDir, DIVERGENCE_FILE)).toString();
  } catch (error) {
    if (systemErrorCodeOf(error) === 'ENOENT') return null;
    text = '';
  }

  const { index, from } = parseFile(text);
  return {
    index: asLogIndex(Number.isSafeInteger(index) ? Number(index) : 0),
    from: Array.isArray(from) ? from.map((id) => asNodeId(String(id))) : [],
    stopped: true,
  };
}

/**
 * Writes the record that this node's state differs from the majority's. It is durable once `done`
 * is called without an error.
 */
export function writeDivergenceFile(
  disk: Disk,
  dataDir: string,
  { index, from }: StateDivergence,
  done: ErrorFirstCallback,
): void {
  writeFileAtomically(
    disk,
    dataDir,
    DIVERGENCE_FILE,
    Buffer.from(`${JSON.stringify({ index, from })}\n`),
    done,
  );
}

function parseFile(text: string): { readonly index?: unknown; readonly from?: unknown } {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? value : {};
  } catch {
    return {};
  }
}
