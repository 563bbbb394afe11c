import { expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { formatClusterStatus } from '../../src/commands/status-report.ts';
import { listFindings } from '../../src/explain/findings.ts';
import { FAKE_NOW, fakeClusterStatus, withNode } from '../support/fake-picture.ts';

it('names the member that is down and keeps the cluster at its format, in status and doctor', () => {
  const healthy = fakeClusterStatus(3);
  const down = healthy.nodes.find(({ id }) => id !== healthy.leader)?.id ?? asNodeId('');
  const waiting = withNode(healthy, healthy.leader ?? '', {}, { level: 6, levelAwaits: [down] });
  const status = withNode(waiting, down, { state: 'down' }, {});

  const text = `The cluster stays at format 6, because ${down} is not connected.`;
  const findings = listFindings({ status, events: [], wall: FAKE_NOW, now: 0 });
  expect(findings.find(({ kind }) => kind === 'node-down')?.evidence).toContain(text);
  expect(formatClusterStatus(status)).toContain(text);
});
