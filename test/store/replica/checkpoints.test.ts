import { describe, expect, it } from 'vitest';
import { asLogIndex } from '../../../src/base/brand.ts';
import {
  Checkpoints,
  STATE_HASH_INTERVAL_ENTRIES,
} from '../../../src/store/replica/checkpoints.ts';

describe('checkpoints', () => {
  it('are at the same places on every member, and where it stands now', () => {
    const checkpoints = new Checkpoints();
    expect(checkpoints.upTo(asLogIndex(0), 5)).toEqual([{ index: 0, hash: 5 }]);
    for (let index = 1; index <= 2 * STATE_HASH_INTERVAL_ENTRIES; index += 1) {
      checkpoints.applied(asLogIndex(index), () => index * 10);
    }

    expect(checkpoints.upTo(asLogIndex(512), 5_120).map(({ index }) => index)).toEqual([256, 512]);
    checkpoints.applied(asLogIndex(513), () => 1);
    expect(checkpoints.upTo(asLogIndex(513), 7)).toEqual([
      { index: 256, hash: 2_560 },
      { index: 512, hash: 5_120 },
      { index: 513, hash: 7 },
    ]);
  });

  it('are the newest eight', () => {
    const checkpoints = new Checkpoints();
    for (let index = 1; index <= 20 * STATE_HASH_INTERVAL_ENTRIES; index += 1) {
      checkpoints.applied(asLogIndex(index), () => index);
    }
    const kept = checkpoints.upTo(asLogIndex(5_121), 0).map(({ index }) => index);
    expect(kept).toEqual([3_328, 3_584, 3_840, 4_096, 4_352, 4_608, 4_864, 5_120, 5_121]);
  });
});
