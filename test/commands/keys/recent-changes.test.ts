import { expect, it } from 'vitest';
import { asRevision } from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import type { ClusterDriver, Replay } from '../../../src/cluster/driver.ts';
import { readRecentChanges } from '../../../src/commands/keys/recent-changes.ts';
import { withMethods } from '../../support/fake-kv.ts';
import { fakeCluster } from '../fake-cluster.ts';

const NEWEST = 60_000;

/** A history in which the prefix has changed at these revisions. */
function historyOf(revisions: readonly number[], compactedBelow = 0) {
  const read = { revisions: 0, changes: 0 };
  const replay: Replay = async ({ from, last }, { signal }, onChange) => {
    if (from <= compactedBelow) throw new RpcError('COMPACTED', { compactedBelow });
    read.revisions += last - from + 1;
    for (const revision of revisions.filter((each) => each >= from && each <= last)) {
      if (signal?.aborted) break;
      read.changes += 1;
      onChange({ type: 'delete', key: 'k', revision: asRevision(revision), kv: null });
    }
    return true;
  };

  const cluster = fakeCluster();
  const range = async () => ({ kvs: [], count: 0, more: false, revision: asRevision(NEWEST) });
  const driver: ClusterDriver = { ...cluster, kv: withMethods(cluster.kv, { range }), replay };
  const list = async (limit: number, before: number | null = null) => {
    const { changes, more, since } = await readRecentChanges(
      driver,
      { prefix: '', limit, before },
      {},
    );
    return { found: changes.map(({ revision }) => revision), more, since };
  };
  return { list, read };
}

it('reads only the end of a long history for its newest changes', async () => {
  const { list, read } = historyOf(Array.from({ length: NEWEST }, (_, at) => at + 1));
  expect(await list(2)).toEqual({ found: [60_000, 59_999], more: true, since: 59_999 });
  expect(await list(1, 30_000)).toEqual({ found: [29_999], more: true, since: 29_999 });
  expect(read.revisions).toBeLessThan(1_000);
});

it.each([60_000, 59_999, 59_000, 31_415, 1_000])(
  'reads only a part of a burst of changes that has ended at %i',
  async (end) => {
    const burst = Array.from({ length: 200_000 }, (_, at) => end - 999 + Math.floor(at / 200));
    const { list, read } = historyOf(burst);

    const { found, more, since } = await list(201);

    expect(found).toEqual(burst.slice(-400).reverse());
    expect({ more, since }).toEqual({ more: true, since: end - 1 });
    expect(read.changes).toBeLessThan(40_000);
  },
);

it('finds old changes, and reads each revision once', async () => {
  const { list, read } = historyOf([1, 50_000, 59_744, 59_745]);
  expect(await list(4)).toEqual({ found: [59_745, 59_744, 50_000, 1], more: false, since: 1 });
  expect(read.revisions).toBe(NEWEST);
});

it('knows of older changes when the newest ones just fill the limit', async () => {
  const { list } = historyOf([7, 59_999, 59_999]);
  expect(await list(1)).toEqual({ found: [59_999, 59_999], more: true, since: 59_999 });
  expect(await list(2)).toEqual({ found: [59_999, 59_999], more: true, since: 59_999 });
});

it.each([40_000, 59_744, 59_900])('ends at a history compacted up to %i', async (compacted) => {
  const { list } = historyOf([7, 59_999], compacted);
  expect(await list(5)).toEqual({ found: [59_999], more: false, since: compacted + 1 });
});
