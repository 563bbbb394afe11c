import { totalmem } from 'node:os';
import { expect, it, onTestFinished, vi } from 'vitest';
import { HAS_PROC } from '../../../../src/base/platform.ts';
import { readMemoryLimit } from '../../../../src/store/node/process/memory-limits.ts';

it.runIf(HAS_PROC).each([
  ['no limit', null, 'Max data size   unlimited', totalmem()],
  ["a cgroup's hard limit", 5_000, '', 5_000],
  ['ulimit -d', 5_000, 'Max data size   4000   4000', 4_000],
  ['ulimit -v', null, 'Max address space   3000   3000', 3_000],
])('ignores a soft limit of the cgroup beside %s', (_, groupBytes, limits, expected) => {
  const soft = vi.spyOn(process, 'constrainedMemory').mockReturnValue(1_000);
  onTestFinished(() => soft.mockRestore());
  expect(readMemoryLimit(1, groupBytes, limits).bytes).toBe(expected);
});

it.runIf(HAS_PROC).each([
  ['ulimit -d', null, 'Max data size   4000   4000', { bytes: 4_000, sharedBy: 1 }],
  [
    'ulimit -v in a large cgroup',
    50_000,
    'Max address space   4000   4000',
    { bytes: 4_000, sharedBy: 1 },
  ],
  [
    'ulimit -d in a small cgroup',
    10_000,
    'Max data size   4000   4000',
    { bytes: 10_000, sharedBy: 5 },
  ],
])('finds the limit that five nodes reach first under %s', (_, groupBytes, limits, expected) => {
  expect(readMemoryLimit(5, groupBytes, limits)).toEqual(expected);
});
