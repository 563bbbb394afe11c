import { expect, it } from 'vitest';
import { asLogIndex, asMillis } from '../../../src/base/brand.ts';
import { CommitWait } from '../../../src/store/replica/commit-wait.ts';

it('counts from the last commit or the first uncommitted entry, and not while the log is idle', () => {
  const wait = new CommitWait();
  const since = (commitIndex: number, lastIndex: number, now: number) => {
    wait.update(
      { commitIndex: asLogIndex(commitIndex), lastIndex: asLogIndex(lastIndex) },
      asMillis(now),
    );
    return wait.since;
  };

  expect([
    since(1, 1, 10),
    since(1, 2, 20),
    since(1, 3, 30),
    since(2, 3, 40),
    since(3, 3, 50),
  ]).toEqual([null, 20, 20, 40, null]);
});
