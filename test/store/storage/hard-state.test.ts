import { describe, expect, it } from 'vitest';
import { asNodeId, asTerm } from '../../../src/base/brand.ts';
import type { HardState } from '../../../src/store/raft/stored-state.ts';
import {
  decodeHardStateCopy,
  encodeHardStateCopy,
  type HardStateCopy,
} from '../../../src/store/storage/hard-state.ts';

const IDENTITY = { clusterId: '0123456789abcdef0123456789abcdef', nodeId: asNodeId('n1') };
const copy = (hardState: HardState): HardStateCopy => ({ sequence: 7, durableBatch: 3, hardState });
const PLAIN: HardState = { term: asTerm(5), votedFor: asNodeId('n2'), repairFrom: null };

describe('a copy of term and vote', () => {
  it('comes back as it was written', () => {
    for (const state of [
      PLAIN,
      { ...PLAIN, boundMs: 1_500 },
      { ...PLAIN, votedFor: null, repairFrom: asTerm(4), boundMs: 60_000 },
    ]) {
      expect(
        decodeHardStateCopy(encodeHardStateCopy(copy(state), IDENTITY), 'meta-a', IDENTITY),
      ).toEqual(copy(state));
    }
  });

  it('has the bytes of release c33900a where no vote was promised for a time', () => {
    const bytes = encodeHardStateCopy(copy(PLAIN), IDENTITY);
    expect(bytes.subarray(208).every((byte) => byte === 0)).toBe(true);
  });
});
