/**
 * The content of one file on a simulated disk: its durable bytes, and the changes that are not
 * synced yet.
 */
import type { RandomSource } from '../../../base/random.ts';

export const SIM_DISK_SECTOR_BYTES = 512;

type Change = { readonly at: number; readonly bytes: Buffer } | { readonly sizeBytes: number };

let nextInode = 1;

export class FileContents {
  readonly inode = nextInode++;
  durable: Buffer;
  changes: Change[] = [];
  current: Buffer;

  constructor(bytes: Buffer = Buffer.alloc(0)) {
    this.durable = bytes;
    this.current = Buffer.from(bytes);
  }

  get hasUnsyncedData(): boolean {
    return this.changes.some(
      (change) => 'bytes' in change && change.bytes.some((byte) => byte !== 0),
    );
  }

  apply(change: Change): void {
    this.changes.push(change);
    this.current = applyChange(this.current, change);
  }

  sync(): void {
    for (const change of this.changes) this.durable = applyChange(this.durable, change);
    this.changes = [];
  }

  /** Flips one bit of a file on the simulated disk; false if the file is shorter. */
  flip(at: number, bit: number): boolean {
    if (at >= Math.min(this.durable.length, this.current.length)) return false;
    this.durable = Buffer.from(this.durable);
    this.durable[at] = (this.durable[at] ?? 0) ^ (1 << bit);
    this.current[at] = (this.current[at] ?? 0) ^ (1 << bit);
    return true;
  }

  /**
   * Models a kernel after a failed sync: the pages count as clean although the disk never got them
   * (ATC'20).
   */
  forget(): void {
    this.changes = [];
  }

  /**
   * The content after a power loss. Each sector of an unsynced write survives with probability
   * `survivalRate`.
   */
  afterPowerLoss(random: RandomSource, survivalRate: number): Buffer {
    let bytes: Buffer = Buffer.from(this.durable);
    for (const change of this.changes) {
      if ('sizeBytes' in change) {
        if (random.next() < survivalRate) bytes = applyChange(bytes, change);
        continue;
      }
      const end = change.at + change.bytes.length;
      if (random.next() < 0.5) {
        bytes = applyChange(bytes, { at: Math.max(bytes.length, end), bytes: Buffer.alloc(0) });
      }
      for (let from = change.at; from < end;) {
        const to = Math.min(end, from - (from % SIM_DISK_SECTOR_BYTES) + SIM_DISK_SECTOR_BYTES);
        if (random.next() < survivalRate) {
          bytes = applyChange(bytes, {
            at: from,
            bytes: change.bytes.subarray(from - change.at, to - change.at),
          });
        }
        from = to;
      }
    }

    return bytes;
  }
}

function applyChange(bytes: Buffer, change: Change): Buffer {
  if ('sizeBytes' in change) {
    return Buffer.concat([bytes.subarray(0, change.sizeBytes)], change.sizeBytes);
  }
  const size = Math.max(bytes.length, change.at + change.bytes.length);
  const next = size === bytes.length ? bytes : Buffer.concat([bytes], size);
  change.bytes.copy(next, change.at);
  return next;
}
