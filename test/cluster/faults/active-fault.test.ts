import { expect, it } from 'vitest';
import { parseStoredFault } from '../../../src/cluster/faults/active-fault.ts';
import { FrameEncoder } from '../../../src/cluster/recording/frame-encoder.ts';
import {
  applyRecordingFrame,
  parseRecordingFrame,
} from '../../../src/cluster/recording/read-frame.ts';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { clusterStatusOf, contextOf, fakeCluster } from '../../commands/fake-cluster.ts';

const { nodes } = clusterStatusOf(2);
const stored = {
  id: 1,
  kind: 'link',
  command: 'link n1 n2 --drop 0.5',
  nodes: nodes.map(({ id }) => id),
  since: 0,
  until: null,
  owner: 'cli',
  former: { command: 'cut n1 n2', until: null },
} as const;
const status = clusterStatusOf(2, { faults: [parseStoredFault(stored)] });

it('keeps the parsed actions of a fault out of --json', async () => {
  expect((await runShellLine('faults', contextOf(fakeCluster(status)))).json).toEqual({
    faults: [stored],
  });
});

it('records a fault without its actions, and parses them again on replay', () => {
  const line = JSON.stringify(new FrameEncoder().write(status, [], 0, 0, true));
  expect(JSON.parse(line).faults).toEqual([stored]);
  const { faults } = applyRecordingFrame(null, parseRecordingFrame(line));
  expect(faults).toMatchObject([{ action: { drop: 0.5 }, formerAction: { drop: 1 } }]);
});
