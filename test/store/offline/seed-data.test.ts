import { describe, expect, it } from 'vitest';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { firstNumber } from '../../../src/store/node/recovery/first-number.ts';
import { createSeed } from '../../../src/store/node/recovery/seed.ts';

const NOW = Date.UTC(2027, 0, 1);

describe('the numbers of a new cluster', () => {
  it('pass those of every former one, whichever data it begins with', () => {
    const backup = { machine: new KvMachine(), index: 7, time: NOW };
    const first = createSeed(backup, NOW + 1_000);
    const recovered = createSeed({ ...first, index: first.last.index + 5, term: 3 }, NOW + 2_000);
    const again = createSeed({ ...recovered, index: recovered.last.index, term: 4 }, NOW + 3_000);
    let used = backup.index;
    for (const { last, machine } of [first, recovered, again, createSeed(backup, NOW + 4_000)]) {
      expect(Math.min(last.index, machine.revision)).toBeGreaterThan(used);
      used = Math.max(last.index, machine.revision) + 99_000;
    }
  });

  it('rise when the clock is behind the data', () => {
    const known = firstNumber(0, NOW, NOW);
    for (const now of [0, NOW - 60_000]) expect(firstNumber(known, NOW, now)).toBe(known + 1e9);
  });

  it('fit the snapshots of every release, or are refused', () => {
    expect(firstNumber(0, 0, Date.UTC(2100, 0))).toBeLessThan(2 ** 48);
    expect(firstNumber(100 * NOW, 0, NOW)).toBeLessThan(2 ** 48);
    expect(() => firstNumber(0, NOW, Date.UTC(2200, 0))).toThrow(/clock \(2200/);
  });
});
