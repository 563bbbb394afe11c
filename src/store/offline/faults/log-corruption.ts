/** Simulates disk corruption: flips bits in the log of a stopped node. */
import { open, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError } from '../../../base/cluster-error.ts';
import type { RandomSource } from '../../../base/random.ts';
import { stripTrailingZeroBytes } from '../../storage/bytes.ts';
import { parseLogSegmentNumber } from '../../storage/wal/segment.ts';

const MAX_BITS = 8;

/**
 * Flips 1 to 8 bits in the used part of one log segment and describes where. Rejects with a
 * ClusterError if the log is empty.
 */
export async function corruptNodeLog(
  dataDir: string,
  id: string,
  random: RandomSource,
): Promise<string> {
  const folder = join(dataDir, 'wal');
  const names = (await readdir(folder)).filter((name) => parseLogSegmentNumber(name) !== null);
  const name = names[random.integer(0, Math.max(1, names.length))];
  if (name === undefined) throw new ClusterError(`${id} has no log yet.`);

  const path = join(folder, name);
  const used = stripTrailingZeroBytes(await readFile(path));
  const bits = random.integer(1, MAX_BITS + 1);
  const file = await open(path, 'r+');
  try {
    for (let bit = 0; bit < bits; bit += 1) {
      const at = random.integer(0, used.length);
      used[at] = (used[at] ?? 0) ^ (1 << random.integer(0, 8));
      await file.write(used, at, 1, at);
    }
  } finally {
    await file.close();
  }

  return `${bits} bit${bits === 1 ? '' : 's'} of wal/${name}`;
}
