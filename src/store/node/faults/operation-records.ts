/**
 * The records of a disk operation log: all changes of a node's data directory, so that a power loss
 * can be simulated. A record consists of the lengths of its two parts (u32, little-endian), JSON,
 * and bytes. Paths are relative to the directory.
 */
import { z } from 'zod';
import { lazyValue } from '../../../base/once.ts';
import { stripTrailingZeroBytes } from '../../storage/bytes.ts';

const path = z.string().max(1_024);
const file = z.int().min(0);
const size = z.int().min(0);
const id = z.int().min(0);

const Operation = lazyValue(() =>
  z.discriminatedUnion('op', [
    /**
     * A node's start. The previous process's files are closed, and its unfinished operations never
     * completed.
     */
    z.strictObject({ op: z.literal('start') }),
    /**
     * Record of a file that existed when the disk operation log began; its content counts as
     * synced.
     */
    z.strictObject({ op: z.literal('found'), path, size }),
    z.strictObject({ op: z.literal('makeDir'), path }),
    z.strictObject({ op: z.literal('create'), path, file }),
    z.strictObject({ op: z.literal('open'), path, file }),
    z.strictObject({ op: z.literal('write'), file, at: size, size }),
    z.strictObject({ op: z.literal('truncate'), file, size }),
    z.strictObject({ op: z.literal('rename'), from: path, to: path }),
    z.strictObject({ op: z.literal('unlink'), path }),
    /**
     * The start of a sync. Once a `synced` record with the same id follows, all earlier writes are
     * durable.
     */
    z.strictObject({ op: z.literal('sync'), file, id }),
    z.strictObject({ op: z.literal('syncDir'), path, id }),
    z.strictObject({ op: z.literal('synced'), id }),
  ]),
);
export type DiskOperation = z.infer<ReturnType<typeof Operation>>;

export interface DiskOperationRecord {
  readonly operation: DiskOperation;
  /**
   * Content of the recorded write or of an existing file, without trailing zeros; `size` includes
   * them.
   */
  readonly bytes: Buffer;
}

const HEAD_BYTES = 8;
const NOTHING = Buffer.alloc(0);

export function encodeDiskOperation(
  operation: DiskOperation,
  bytes: Buffer = NOTHING,
): readonly Buffer[] {
  const json = Buffer.from(JSON.stringify(operation));
  const trimmed = stripTrailingZeroBytes(bytes);
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUInt32LE(json.length, 0);
  head.writeUInt32LE(trimmed.length, 4);
  return [head, json, trimmed];
}

/**
 * Returns the complete records and where they end. If the process was killed, a partial record may
 * follow.
 */
export function decodeDiskOperations(
  log: Buffer,
  maxRecords: number = Number.POSITIVE_INFINITY,
): {
  readonly records: readonly DiskOperationRecord[];
  readonly endBytes: number;
} {
  const records: DiskOperationRecord[] = [];
  let at = 0;
  while (records.length < maxRecords && at + HEAD_BYTES <= log.length) {
    const bytesAt = at + HEAD_BYTES + log.readUInt32LE(at);
    const end = bytesAt + log.readUInt32LE(at + 4);
    if (end > log.length) break;
    const operation = Operation().parse(JSON.parse(log.toString('utf8', at + HEAD_BYTES, bytesAt)));
    records.push({ operation, bytes: log.subarray(bytesAt, end) });
    at = end;
  }
  return { records, endBytes: at };
}

export function restoreTrailingZeros(bytes: Buffer, sizeBytes: number): Buffer {
  return bytes.length === sizeBytes ? bytes : Buffer.concat([bytes], sizeBytes);
}
