import { expect, it } from 'vitest';
import { consoleState, screenText } from '../../support/console-state.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';

it("does not count a removed node that a local cluster's folder still lists", () => {
  const all = fakeClusterStatus();
  const voters = all.nodes.slice(0, -1).map(({ id }) => id);
  const nodes = all.nodes.map(({ status, ...node }) => ({
    ...node,
    status: status && { ...status, configuration: { ...status.configuration, voters } },
  }));
  expect(screenText(consoleState(undefined, { ...all, dir: '/demo', nodes }))).toContain('4/4 up');
});
