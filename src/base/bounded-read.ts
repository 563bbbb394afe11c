/**
 * Reads a whole input that has a limit. A pipe or a device has no size and may never end, so the
 * bytes are counted as they arrive. Both functions return null as soon as the limit is passed.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

const PIECE_BYTES = 65_536;

/** `file` is a path, or a descriptor that stays open. */
export function readBoundedFile(file: string | number, maxBytes: number): Buffer | null {
  const descriptor = typeof file === 'number' ? file : openSync(file, 'r');
  try {
    if (fstatSync(descriptor).size > maxBytes) return null;

    const input = new BoundedInput(maxBytes);
    const piece = Buffer.allocUnsafe(PIECE_BYTES);
    for (;;) {
      const length = readSync(descriptor, piece);
      if (length === 0) return input.join();
      if (!input.add(piece.subarray(0, length))) return null;
    }
  } finally {
    if (descriptor !== file) closeSync(descriptor);
  }
}

export async function readBoundedStream(
  stream: AsyncIterable<Uint8Array | string>,
  maxBytes: number,
): Promise<Buffer | null> {
  const input = new BoundedInput(maxBytes);
  for await (const piece of stream) {
    if (!input.add(piece)) return null;
  }
  return input.join();
}

class BoundedInput {
  readonly #pieces: Buffer[] = [];
  #roomBytes: number;

  constructor(maxBytes: number) {
    this.#roomBytes = maxBytes;
  }

  /** Keeps a copy of the piece. Returns whether the input is still within its limit. */
  add(piece: Uint8Array | string): boolean {
    const copy = Buffer.from(piece);
    this.#pieces.push(copy);
    this.#roomBytes -= copy.length;
    return this.#roomBytes >= 0;
  }

  join(): Buffer {
    return Buffer.concat(this.#pieces);
  }
}
