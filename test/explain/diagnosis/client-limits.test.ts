import { expect, it } from 'vitest';
import type { LimitUsage } from '../../../src/protocol/status/status.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';
import { examine } from '../../support/findings.ts';

const usage: LimitUsage = {
  used: 10,
  limit: 1_000,
  source: 'setting',
  refused: 0,
  hasRefusedLately: false,
};
const findingsFor = (name: 'connections' | 'watches', change: Partial<LimitUsage>) =>
  examine(withNode(fakeClusterStatus(3), 'n2', {}, { [name]: { ...usage, ...change } }));

it('reports nothing far from a limit, also after old refusals', () => {
  expect(findingsFor('connections', { refused: 5 })).toEqual([]);
});

it.each([
  [
    'connections',
    { used: 900 },
    'warn',
    'n2 is near its limit of 1,000 connections',
    'raise maxConnections',
  ],
  [
    'connections',
    { used: 1_000, hasRefusedLately: true, source: 'files' },
    'error',
    'n2 has reached',
    'LimitNOFILE',
  ],
  [
    'watches',
    { hasRefusedLately: true, source: 'memory' },
    'warn',
    'n2 was recently at',
    'set maxWatches',
  ],
] as const)('reports the limit of %s with its remedy: %j', (kind, change, severity, text, fix) => {
  expect(findingsFor(kind, change)).toMatchObject([
    {
      kind,
      severity,
      nodes: ['n2'],
      text: expect.stringContaining(text),
      fix: expect.stringContaining(fix),
    },
  ]);
});

it("also names the copy of node.json in the operator's folder, which would undo the edit", () => {
  const status = withNode(fakeClusterStatus(3), 'n2', {}, { connections: { ...usage, used: 900 } });
  expect(examine({ ...status, dir: null, operatorDir: 'prod' })[0]?.fix).toContain(
    'prod/n2/node.json',
  );
});
