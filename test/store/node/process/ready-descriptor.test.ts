import { fstatSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createReadyNotifier } from '../../../../src/store/node/process/ready-descriptor.ts';

it('a node reports once that it serves, on the descriptor that it was given, and closes that', () => {
  const folder = mkdtempSync(join(tmpdir(), 'raftkv-ready-'));
  try {
    const file = join(folder, 'ready');
    const descriptor = openSync(file, 'w');
    const notify = createReadyNotifier(String(descriptor));
    notify?.(3);
    notify?.(4);
    expect(readFileSync(file, 'latin1')).toBe('serving 3\n');
    expect(() => fstatSync(descriptor)).toThrow(/EBADF/);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

it.each([undefined, '', '2', '-3', '03', '3.5', '4096', 'stdout'])(
  '%s names no descriptor for it',
  (descriptor) => {
    expect(createReadyNotifier(descriptor)).toBeNull();
  },
);

it('a node runs on when its supervisor has closed the descriptor', () => {
  expect(() => createReadyNotifier('998')?.(1)).not.toThrow();
});
