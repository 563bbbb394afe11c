import { totalmem } from 'node:os';
import { expect, it, onTestFinished, vi } from 'vitest';
import { HAS_PROC } from '../../../../src/base/platform.ts';
import { readMemoryLimitBytes } from '../../../../src/store/node/process/memory-limits.ts';

it.runIf(HAS_PROC).each([
  ['no limit', null, 'Max data size   unlimited', totalmem()],
  ["a cgroup's hard limit", 5_000, '', 5_000],
  ['ulimit -d', 5_000, 'Max data size   4000   4000', 4_000],
  ['ulimit -v', null, 'Max address space   3000   3000', 3_000],
])('ignores a soft limit of the cgroup beside %s', (_, groupBytes, limits, expected) => {
  const soft = vi.spyOn(process, 'constrainedMemory').mockReturnValue(1_000);
  onTestFinished(() => soft.mockRestore());
  expect(readMemoryLimitBytes(groupBytes, limits)).toBe(expected);
});
