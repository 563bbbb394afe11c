import type { StatsFs } from 'node:fs';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { afterEach, expect, it, vi } from 'vitest';
import { measureSpace } from '../../../../src/store/node/health/disk-space.ts';

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

it.each([{ bsize: 1_048_576, frsize: 4_096 }, { bsize: 4_096 }])(
  'counts blocks of 4 KiB if statfs reports %j',
  async (sizes) => {
    vi.spyOn(fs, 'statfs').mockResolvedValue({
      ...sizes,
      blocks: 100,
      bfree: 1,
      bavail: 1,
      files: 0,
      ffree: 0,
    } as StatsFs);
    syncBuiltinESMExports();
    expect(await measureSpace('/d')).toEqual({ dir: '/d', freeBytes: 4_096, totalBytes: 409_600 });
  },
);
