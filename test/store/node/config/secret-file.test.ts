import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readSecretFile } from '../../../../src/store/node/config/secret-file.ts';

it('reads a token or key file of 64 KiB, and refuses a larger one', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'raftkv-secret-'));
  const path = join(folder.path, 'secret');
  const largest = 'x'.repeat(65_536);
  writeFileSync(path, largest, { mode: 0o600 });
  expect(readSecretFile(path)).toMatchObject({ text: largest, problem: null });

  writeFileSync(path, `${largest}x`);
  expect(readSecretFile(path)).toMatchObject({
    text: null,
    problem: `${path} is too large for a token file or a private key`,
  });
});
