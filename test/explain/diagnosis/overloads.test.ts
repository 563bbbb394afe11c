import { expect, it } from 'vitest';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';
import { examine } from '../../support/findings.ts';

function findingsFor(recent: Readonly<Record<string, number>>) {
  const entries = Object.entries(recent).map(([cause, refusedLately]) => [
    cause,
    { refused: 90_000, refusedLately },
  ]);
  return examine(
    withNode(fakeClusterStatus(3), 'n2', {}, { overloads: Object.fromEntries(entries) }),
  );
}

it('reports many recent refusals, with the remedy for their main cause', () => {
  expect(findingsFor({ admission: 60, links: 1_200 })).toMatchObject([
    {
      kind: 'overloaded',
      severity: 'warn',
      text: 'n2 has refused 1,260 calls with OVERLOADED in the last minute.',
      fix: expect.stringContaining('faster links'),
    },
  ]);
});

it('does not report a few refusals, old ones, or those of a transfer', () => {
  expect(findingsFor({ admission: 99, links: 0, transfer: 500 })).toEqual([]);
});
