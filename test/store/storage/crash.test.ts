/** Crashes at every step, by process and by power, also during the recovery from one. */
import { describe, expect, it } from 'vitest';
import { createSeededRandom } from '../../../src/base/random.ts';
import type { RecoveredNodeState } from '../../../src/store/replica/ports.ts';
import { CrashableMemoryDisk } from '../../../src/store/storage/memory/memory-disk.ts';
import { LogWorld, openOn } from '../../support/log-world.ts';
import { searchSize } from '../../support/search-size.ts';

/**
 * The same work for the same seed: batches, several of them together, over some segments, then a
 * clean end.
 */
function work(disk: CrashableMemoryDisk, seed: number, batches: number, closing = true): LogWorld {
  const random = createSeededRandom(seed);
  const world = new LogWorld();
  const { store } = openOn(disk);
  if (store === null) return world;

  for (let i = 0; i < batches; i += 1) {
    world.append(store, world.randomBatch(random));
    if (random.next() < 0.6) disk.run();
    if (disk.crashed) return world;
  }

  disk.run();
  if (closing) store.close(() => {});
  disk.run();
  return world;
}

/** Opens, checks, works on, and opens again. */
function checkNextLife(disk: CrashableMemoryDisk, world: LogWorld, seed: number): string | null {
  const first = openOn(disk);
  if (first.recovered === null || first.store === null) return `refused: ${first.error?.message}`;

  const wrong = world.objection(first.recovered);
  if (wrong !== null) return wrong;

  const next = new LogWorld(stateOf(first.recovered));
  const random = createSeededRandom(seed + 1);
  for (let i = 0; i < 4; i += 1) next.append(first.store, next.randomBatch(random));
  disk.run();
  if (next.acknowledged !== 4) return `not writable: ${next.errors[0]?.message}`;

  // The hardest loss: nothing is there but what was synced, in this life or the one before.
  const second = openOn(disk.afterPowerLoss(random, 0));
  return second.recovered === null
    ? `refused later: ${second.error?.message}`
    : next.objection(second.recovered);
}

const stateOf = ({ hardState, entries, commitHint }: RecoveredNodeState) => ({
  hardState,
  entries: [...entries],
  commit: commitHint,
});

describe('a crash', () => {
  it('at any step loses nothing that was acknowledged, and the log goes on', () => {
    const failures: string[] = [];
    let cases = 0;
    const seeds = searchSize(4);
    for (let seed = 1; seed <= seeds; seed += 1) {
      const whole = new CrashableMemoryDisk(createSeededRandom(seed));
      work(whole, seed, 16);
      for (let step = 0; step <= whole.steps; step += 1) {
        for (const power of [null, 1, 2]) {
          const disk = new CrashableMemoryDisk(createSeededRandom(seed));
          disk.crashAt = step;
          const world = work(disk, seed, 16);
          const random = createSeededRandom(step * 7 + (power ?? 0));
          const next =
            power === null ? disk.afterProcessCrash(random) : disk.afterPowerLoss(random);
          const failure = checkNextLife(next, world, seed);
          cases += 1;
          if (failure !== null) {
            failures.push(
              `seed ${seed}, step ${step} (${disk.trace.at(-1)}), power ${power}: ${failure}`,
            );
          }
        }
      }
    }

    expect(failures).toEqual([]);
    expect(cases).toBeGreaterThan(seeds * 250);
  }, 30_000);

  it('during the recovery from a crash is as harmless', () => {
    const failures: string[] = [];
    let torn = 0;
    const seeds = searchSize(100);
    for (let seed = 1; seed <= seeds; seed += 1) {
      const random = createSeededRandom(seed);
      const whole = new CrashableMemoryDisk();
      work(whole, seed, 12);
      const disk = new CrashableMemoryDisk();
      const syncs = [...whole.trace.keys()].filter((step) =>
        /^sync .*log$/.test(whole.trace[step] ?? ''),
      );
      disk.crashAt = syncs[random.integer(0, syncs.length)] ?? 0;
      const world = work(disk, seed, 12);
      const crashed = disk.afterPowerLoss(random);
      const plain = crashed.copy();
      torn += openOn(plain).recovered?.tornBytes === 0 ? 0 : 1;
      for (let step = 0; step <= plain.steps; step += 1) {
        const again = crashed.copy();
        again.crashAt = step;
        openOn(again);
        const next =
          step % 2 === 0 ? again.afterProcessCrash(random) : again.afterPowerLoss(random);
        const failure = checkNextLife(next, world, seed);
        if (failure !== null) {
          failures.push(`seed ${seed}, step ${step} (${again.trace.at(-1)}): ${failure}`);
        }
      }
    }

    expect(failures).toEqual([]);
    expect(torn).toBeGreaterThan(seeds / 10);
  }, 30_000);

  it('keeps the bytes that it cuts off', () => {
    for (let seed = 1; seed < 200; seed += 1) {
      const random = createSeededRandom(seed);
      const disk = new CrashableMemoryDisk();
      disk.crashAt = 60 + (seed % 40);
      work(disk, seed, 25);
      const next = disk.afterPowerLoss(random);
      const before = next.copy();
      const { recovered } = openOn(next);
      if (recovered === null || recovered.tornBytes === 0) continue;
      const kept = next.paths().find((path) => path.startsWith('/data/quarantine/')) ?? '';
      const [, segment = '', from = ''] = /(\d+\.log)-(\d+)$/.exec(kept) ?? [];
      const end = Number(from) + recovered.tornBytes;
      expect(
        next.peek(kept).equals(before.peek(`/data/wal/${segment}`).subarray(Number(from), end)),
      ).toBe(true);
      expect(next.peek(`/data/wal/${segment}`)).toHaveLength(Number(from));
      return;
    }

    expect.unreachable('no seed tore a batch');
  });
});
