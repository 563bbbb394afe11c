/** A follower applies a write only after its leader has acknowledged it, so the memory of a halted majority can lack that write. */
import { describe, expect, it } from 'vitest';
import type { ClusterStatus } from '../../../../src/ops/cluster/driver.ts';
import { fakeClusterStatus, fakeLog, withNode } from '../../../support/fake-picture.ts';
import { examine } from '../../../support/findings.ts';

const halted = { cause: 'files-removed', file: '/data/wal', detail: '' } as const;
const alone = { leader: null, role: 'follower', links: [], version: '0.11.0' } as const;

function withHaltedMajority(place: Partial<ClusterStatus>): ClusterStatus {
  const cluster: ClusterStatus = { ...fakeClusterStatus(3), ...place, leader: null };
  return ['n2', 'n3'].reduce((each, id) => withNode(each, id, {}, { ...alone, ...fakeLog([1, 2, 2, 2], 3), halted }), cluster);
}

describe.each([
  ['a local cluster', withHaltedMajority({ dir: '/clusters/demo' })],
  ['other machines', withHaltedMajority({ dir: null, operatorDir: './prod' })],
])('a majority that has lost its files on %s', (_, cluster) => {
  it.each(['down', 'paused'] as const)('waits for a node that is %s, and is restored only as the last choice', (state) => {
    const [outage] = examine(withNode(cluster, 'n1', { state }, null));
    expect(outage?.fix).toMatch(
      /^raftkv-tui backup n2.*n1.*once n1 answers: doctor; instead, if the data of n1 are lost.*restore/,
    );
    expect(outage?.remedy.at(-1)?.when).toMatch(/^instead/);
  });

  it('is recovered from an intact log that has more than the backup', () => {
    const [outage] = examine(withNode(cluster, 'n1', {}, { ...alone, ...fakeLog([1, 2, 2, 2], 2) }));
    expect(outage?.fix).toMatch(/^raftkv-tui backup .* recover/);
    expect(outage?.fix).not.toMatch(/restore|stop n1, move/);
  });

  it.each([
    ['is shorter', fakeLog([1, 2], 2)],
    ['is longer, but from an earlier term', fakeLog([1, 1, 1, 1, 1], 1)],
    ['is under repair', { ...fakeLog([1, 2, 2, 2], 2), repairing: true }],
  ])('is restored with a warning if the other log %s', (_, log) => {
    const finding = examine(withNode(cluster, 'n1', {}, { ...alone, ...log })).find(({ kind }) => kind === 'halted');
    expect(finding?.fix).toMatch(/restore n2.backup/);
    expect(finding?.evidence.at(-1)).toMatch(/lacks the last log entries of .*n2 and n3, which may hold acknowledged writes/);
  });
});
