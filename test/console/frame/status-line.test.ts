import { expect, it } from 'vitest';
import { consoleState, screenText } from '../../support/console-state.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';

it('names the problem of a cluster that works', () => {
  const slow = withNode(
    fakeClusterStatus(3),
    'n2',
    {},
    { sync: { p50Ms: 300, p99Ms: 420, maxMs: 900, count: 90 } },
  );
  expect(screenText(consoleState(undefined, slow))).toMatch(/All nodes follow n1\..* ! slow disk/);
});
