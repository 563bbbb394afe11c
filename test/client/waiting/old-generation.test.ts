import { expect, it } from 'vitest';
import { findOldGenerationBytes } from '../../../src/client/waiting/old-generation.ts';

it.each([
  ['', 256],
  ['--max-old-space-size=64', 64],
  ['--max_old_space_size=128 --trace-gc --max-old-space-size=32', 32],
  ['--max-old-space-size=0', 256],
])("takes the options '%s' for an old generation of %d MiB", (options, mebibytes) => {
  expect(findOldGenerationBytes(256 * 2 ** 20, options)).toBe(mebibytes * 2 ** 20);
});

it("takes the limit of a worker thread, unless Node's options have one", () => {
  expect(findOldGenerationBytes(256 * 2 ** 20, '', 64)).toBe(64 * 2 ** 20);
  expect(findOldGenerationBytes(256 * 2 ** 20, '--max-old-space-size=96', 64)).toBe(96 * 2 ** 20);
});
