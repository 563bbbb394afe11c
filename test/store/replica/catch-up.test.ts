import { describe, expect, it } from 'vitest';
import { asLogIndex } from '../../../src/base/brand.ts';
import { CatchUp } from '../../../src/store/replica/catch-up.ts';

describe('the way of a member to the end of the log', () => {
  it('is far while 4,096 committed entries are not applied', () => {
    const progress = new CatchUp(asLogIndex(100_000), asLogIndex(0), (index, upTo) => upTo - index);
    expect([progress.isFarBehind, progress.hasFinishedStart]).toEqual([true, false]);
    progress.applied(asLogIndex(95_904));
    expect([progress.isFarBehind, progress.hasFinishedStart]).toEqual([true, false]);
    progress.applied(asLogIndex(95_905));
    expect([progress.isFarBehind, progress.hasFinishedStart]).toEqual([false, true]);
  });

  it('becomes far again when the leader has committed more, though the start is over', () => {
    const progress = new CatchUp(asLogIndex(10), asLogIndex(0), (index, upTo) => upTo - index);
    progress.applied(asLogIndex(10));
    progress.leaderCommitted(asLogIndex(4_106));
    progress.leaderCommitted(asLogIndex(5));
    expect([progress.isFarBehind, progress.hasFinishedStart]).toEqual([true, true]);
  });

  it('ends its start with what was committed then, whatever has come since', () => {
    const progress = new CatchUp(asLogIndex(100_000), asLogIndex(0), (index, upTo) => upTo - index);
    progress.leaderCommitted(asLogIndex(500_000));
    progress.applied(asLogIndex(96_000));
    expect([progress.isFarBehind, progress.hasFinishedStart]).toEqual([true, true]);
  });
});
