import { expect, it } from 'vitest';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import { FrameEncoder } from '../../../src/cluster/recording/frame-encoder.ts';
import {
  applyRecordingFrame,
  parseRecordingFrame,
} from '../../../src/cluster/recording/read-frame.ts';
import { FAKE_NOW, fakeClusterStatus, withNode } from '../../support/fake-picture.ts';

it('records when a problem begins, ends and comes back', () => {
  const healthy = fakeClusterStatus(1);
  const ill = withNode(
    healthy,
    'n1',
    { unknown: 'it does not answer', exitReason: 'reworded', exitCause: 'disk-error' },
    { fullDisk: { dir: '/data' } },
  );

  const encoder = new FrameEncoder();
  let read: ClusterStatus | null = null;
  for (const status of [ill, healthy, ill]) {
    const line = JSON.stringify(encoder.write(status, [], 0, FAKE_NOW, read === null));
    read = applyRecordingFrame(read, parseRecordingFrame(line));
    expect(read.nodes).toEqual([{ ...status.nodes[0], seenAt: FAKE_NOW }]);
  }
});
