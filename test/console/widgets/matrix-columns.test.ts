import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { planLogColumns } from '../../../src/console/widgets/matrix-columns.ts';
import { newestVisibleLogIndex } from '../../../src/ops/explain/log-cells.ts';
import { ConsoleSession } from '../../support/console-session.ts';
import { consoleState, screenText } from '../../support/console-state.ts';
import { fakeClusterStatus, fakeLog, fakeRows, withNode } from '../../support/fake-picture.ts';
import { healthyUnderLoad, MAJORITY_TERMS, MINORITY_TERMS, partitionedUnderLoad } from '../../support/loaded-scenes.ts';

describe('the folded log', () => {
  it('covers each entry once within its width, and gives the cursor and the newest entry a column', () => {
    const length = fc.integer({ min: 1, max: 400 });
    const ones = (count: number): number[] => Array.from({ length: count }, () => 1);
    fc.assert(
      fc.property(
        length,
        fc.array(fc.tuple(length, length), { maxLength: 4 }),
        fc.integer({ min: 8, max: 60 }),
        length,
        (last, stopped, count, at) => {
          let status = fakeClusterStatus(5, ones(last));
          for (const [i, [end, commit]] of stopped.entries())
            status = withNode(status, `n${i + 2}`, { state: 'down' }, fakeLog(ones(end), Math.min(end, commit, last)));
          const newest = newestVisibleLogIndex(status);
          const cursor = Math.min(at, newest);
          const columns = planLogColumns({ status, loaded: new Map() }, { cell: 3, count }, cursor);
          expect(columns.map(({ first }) => first)).toEqual(
            [0, ...columns.slice(0, -1).map((each) => each.last)].map((end) => end + 1),
          );
          expect(columns.reduce((sum, { width }) => sum + width, 0)).toBeLessThanOrEqual(3 * count);
          for (const index of [cursor, newest]) expect(columns).toContainEqual({ first: index, last: index, width: 3 });
        },
      ),
    );
  });

  it('is one bar and a few entries where all nodes agree', () => {
    expect(screenText(consoleState(undefined, healthyUnderLoad()))).toMatch(
      /all nodes agree up to 2395.*\n.*n1 \[━+1\](\[1\]){3}\(1\)\(1\)/,
    );
  });

  it('shows at 80 columns where a conflict begins that no status contains', async () => {
    const session = new ConsoleSession();
    const status = partitionedUnderLoad();
    session.cluster.setClusterStatus(status);
    session.cluster.logRows = async (node, from, limit) =>
      fakeRows(node === 'n1' ? MAJORITY_TERMS : MINORITY_TERMS).slice(from - 1, from - 1 + limit);
    const text = await session.send({ type: 'data', status, ownsNodes: true, events: [], dropped: 0, now: 0, wall: 0 });
    expect(text).toMatch(/n5 .*\(1\)!1!.* 148 of T1 to be deleted/);
    expect(text).toMatch(/n1 .*\[1\]\[2\]/);
  });
});

it.each([80, 120, 200])('keeps the columns of the node table in place when a fault begins, at %i columns', (columns) => {
  const header = (status: ReturnType<typeof healthyUnderLoad>) =>
    screenText(consoleState({ columns, rows: columns * 0.3 }, status)).split('\n')[3];
  expect(header(partitionedUnderLoad())).toBe(header(healthyUnderLoad()));
});
