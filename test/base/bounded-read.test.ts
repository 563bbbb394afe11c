import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { readBoundedFile, readBoundedStream } from '../../src/base/bounded-read.ts';

const BYTES = Buffer.from(Array.from({ length: 200_000 }, (_, at) => at % 251));

it('reads a file up to its limit, and not a byte more', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'raftkv-bounded-'));
  const file = join(folder.path, 'input');
  writeFileSync(file, BYTES);
  expect(readBoundedFile(file, BYTES.length)?.equals(BYTES)).toBe(true);
  expect(readBoundedFile(file, BYTES.length - 1)).toBeNull();
});

it.skipIf(process.platform === 'win32')('stops reading a device that has no size', () => {
  expect(readBoundedFile('/dev/zero', 100_000)).toBeNull();
});

it('counts the bytes of a stream, and stops reading an endless one', async () => {
  expect(await readBoundedStream(Readable.from(['é', Buffer.of(1)]), 3)).toEqual(
    Buffer.of(0xc3, 0xa9, 1),
  );
  expect(await readBoundedStream(Readable.from(['é', Buffer.of(1)]), 2)).toBeNull();

  async function* endless(): AsyncGenerator<Buffer> {
    for (;;) yield BYTES;
  }
  expect(await readBoundedStream(endless(), 1_000_000)).toBeNull();
});
