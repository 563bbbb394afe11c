/**
 * Reads the keys of a backup. The file is held in memory, so that it is verified before the first
 * key is written.
 */
import { asClusterTime } from '../../../base/brand.ts';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { deadlineOf, ttlUntil } from '../../../protocol/keys/deadline.ts';
import {
  decodeSnapshotChunk,
  type SnapshotRecordVisitor,
} from '../../../store/kv/snapshot-records.ts';
import { BackupVerifier } from '../../../store/storage/snapshots/backup-format.ts';
import { fatal, type Item, record, type SourceExpiry, withExpiry } from './items.ts';

const ignore = (): void => {};
const IGNORE: SnapshotRecordVisitor = {
  state: ignore,
  key: ignore,
  session: ignore,
  reply: ignore,
  transactions: ignore,
  lease: ignore,
  etcd: ignore,
  binaryKeys: ignore,
  level: ignore,
  clock: ignore,
  alias: ignore,
};

/** The line of a record is its number. */
export async function* readBackup(
  source: AsyncIterable<Uint8Array>,
): AsyncGenerator<readonly Item[]> {
  const chunks: Buffer[] = [];
  const verifier = new BackupVerifier((chunk) => chunks.push(Buffer.from(chunk)));
  try {
    for await (const bytes of source) verifier.push(Buffer.from(bytes));
    verifier.end();
  } catch (error) {
    return yield [{ ...fatal(`not a valid backup: ${errorMessageOf(error)}`), line: 1 }];
  }

  const ttlsMs = new Map<number, number>();
  let now = asClusterTime(0);
  for (const chunk of chunks) {
    decodeSnapshotChunk(chunk, {
      ...IGNORE,
      lease: (id, ttlMs) => ttlsMs.set(id, ttlMs),
      clock: (clock) => {
        now = clock;
      },
    });
  }

  const expiryOf = (id: number): SourceExpiry | null => {
    const deadline = deadlineOf(id);
    if (deadline !== null) return { ttlMs: ttlUntil(deadline, now) };
    const ttlMs = ttlsMs.get(id);
    return ttlMs === undefined ? null : { lease: { id, ttlMs } };
  };

  let line = 0;
  for (const chunk of chunks) {
    const items: Item[] = [];
    decodeSnapshotChunk(chunk, {
      ...IGNORE,
      key: (key, { lease: id, valueAt, valueBytes }) => {
        const value = chunk.subarray(valueAt, valueAt + valueBytes);
        const parsed = withExpiry(record(key, value), expiryOf(id));
        line += 1;
        items.push({ ...parsed, line });
      },
    });
    yield items;
  }
}
