import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { MemoryLimitMonitor } from '../../../src/store/node/process/memory-limit-monitor.ts';
import { GrowthGuard, type MemoryLimitUsage } from '../../../src/store/replica/growth-guard.ts';

const MIB = 1_024 ** 2;

function guardWith(
  quotaBytes: number | null,
  isFreeing = false,
): {
  guard: GrowthGuard;
  use: (share: number) => void;
  heard: (boolean | null)[];
} {
  let now = 0;
  let memory: readonly MemoryLimitUsage[] = [];
  const heard: (boolean | null)[] = [];
  const guard = new GrowthGuard({
    id: 'n1',
    quotaBytes,
    now: () => now,
    readMemory: () => memory,
    isFreeingMemory: () => isFreeing,
    onChange: (shortage) => heard.push(shortage?.refusesWrites ?? null),
  });

  const use = (share: number): void => {
    now += 1_000;
    memory = [
      { limit: 'some limit', usedBytes: 0, limitBytes: MIB },
      { limit: 'the memory of this machine', usedBytes: share * 100 * MIB, limitBytes: 100 * MIB },
    ];
  };

  return { guard, use, heard };
}

describe('a node whose data grow', () => {
  it('warns before its quota, refuses at it, and tells each change once', () => {
    const { guard, heard } = guardWith(100 * MIB);
    const refusals = [10, 79, 81, 99, 100, 120, 90, 10].map((mib) => guard.refuses(mib * MIB));
    expect(refusals).toEqual([false, false, false, false, true, true, false, false]);
    expect(heard).toEqual([false, true, false, null]);
    expect(guard.shortage(90 * MIB)?.kind).toBe('quota');
    expect(guard.shortage(90 * MIB)?.detail).toBe(
      'The data of n1 uses 90 MiB of a quota of 100 MiB',
    );
  });

  it('accepts writes a little longer while its history gives way', () => {
    const { guard, use } = guardWith(null, true);
    use(0.88);
    expect(guard.refuses(MIB)).toBe(false);
    use(0.91);
    expect(guard.refuses(MIB)).toBe(true);
  });

  it('refuses before a limit of memory ends it, with and without a quota', () => {
    for (const quota of [null, 100 * MIB]) {
      const { guard, use, heard } = guardWith(quota);
      const refusals = [0.1, 0.7, 0.86, 0.5].map((share) => {
        use(share);
        return guard.refuses(MIB);
      });
      expect([refusals, heard]).toEqual([
        [false, false, true, false],
        [false, true, null],
      ]);
      use(0.9);
      expect(guard.shortage(99 * MIB)?.kind).toBe('memory');
      expect(guard.shortage(99 * MIB)?.detail).toBe(
        'n1 uses 90 MiB of 100 MiB, the memory of this machine',
      );
    }
  });

  it('knows how much memory this very process may use', () => {
    const uses = new MemoryLimitMonitor(1).uses(0);
    expect(uses.length).toBeGreaterThanOrEqual(2);
    for (const { usedBytes, limitBytes } of uses) expect(usedBytes / limitBytes).toBeLessThan(0.85);
    expect(uses[0]?.usedBytes).toBeGreaterThan(10 * MIB);
  });
});

it('names the quota when the quota and the memory are both used up', () => {
  const { guard, use } = guardWith(MIB);
  use(0.99);
  expect(guard.shortage(MIB)?.detail).toContain('quota');
});

it('keeps measuring memory while the process can open no file', () => {
  const monitor = new MemoryLimitMonitor(1);
  const { length } = monitor.uses(0);
  const usage = vi.spyOn(process, 'memoryUsage').mockImplementation(() => {
    throw new Error('EMFILE: too many open files, uv_resident_set_memory');
  });
  onTestFinished(() => usage.mockRestore());
  expect(monitor.uses(0)).toHaveLength(length);
});
