/** A follower applies a write only after its leader has acknowledged it, so the memory of a halted majority can lack that write. */
import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asRevision } from '../../../../src/base/brand.ts';
import type { ClusterStatus } from '../../../../src/ops/cluster/driver.ts';
import type { MemberStatus } from '../../../../src/store/replica/status.ts';
import { fakeClusterStatus, fakeLog, withNode } from '../../../support/fake-picture.ts';
import { examine } from '../../../support/findings.ts';

const halted = { cause: 'files-removed', file: '/data/wal', detail: '' } as const;
const divergence = { index: asLogIndex(2), from: [asNodeId('n2'), asNodeId('n3')], stopped: true };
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

  const advise = (status: ClusterStatus) => {
    const { evidence = [], fix = '' } = examine(status).find(({ kind }) => kind === 'halted') ?? {};
    return { evidence: evidence.join('\n'), fix };
  };
  const withLogs = (own: Partial<MemberStatus>, lost: Partial<MemberStatus> = {}) =>
    withNode(withNode(cluster, 'n1', {}, { ...alone, ...own }), 'n2', {}, lost);

  it.each([
    ['has more than the backup', withLogs(fakeLog([1, 2, 2, 2], 2))],
    ['lacks only the uncommitted entry of a later leader', withLogs(fakeLog([1, 2, 2, 2], 2), fakeLog([1, 2, 2, 3], 3))],
    ['is much longer than its reported tail', withLogs(fakeLog([1, ...Array(200).fill(2)], 2), fakeLog([1, 2, 2, 3], 3))],
    ['is under repair, but has more than the backup', withLogs({ ...fakeLog([1, 2, 2, 2], 2), repairing: true })],
  ])('is recovered from a log that %s', (_, status) => {
    const [outage] = examine(status);
    expect(outage?.fix).toMatch(/^raftkv-tui backup .* recover/);
    expect(outage?.fix).not.toMatch(/restore|stop n1, move/);
    expect(advise(status).evidence).not.toContain('unknown');
  });

  it('has the folders of the halted nodes moved aside first, since older copies would count as an intact majority', () => {
    expect(advise(withLogs(fakeLog([1, 2, 2, 2], 2))).fix).toMatch(/stop.*move .* aside.* recover/);
  });

  it('is recovered, with the advice to keep the backup, if the reported tails cannot be compared', () => {
    const { evidence, fix } = advise(withLogs(fakeLog([1, 2, 2, 2], 2), fakeLog([1, 2, 2, ...Array(100).fill(3)], 3)));
    expect(fix).toMatch(/^raftkv-tui backup .* recover/);
    expect(evidence).toMatch(/unknown whether .* keep n2\.backup/);
  });

  it.each([
    ['is shorter', fakeLog([1, 2], 2), /entries of n2 and n3, which may hold acknowledged writes/],
    ['is longer, but lacks what the backup has', fakeLog([1, 1, 1, 1, 1], 1), /entries of n2 and n3, which/],
    ['was cut short by damage', { ...fakeLog([1], 1), repairing: true }, /damaged log of n1 may have later entries/],
    ['belongs to diverged data', { ...fakeLog([1, 2, 2, 2], 2), divergence }, /entries of n1, n2 and n3, which/],
  ])('is restored with a warning, and keeps the old data, if the other log %s', (_, log, warning) => {
    const { evidence, fix } = advise(withLogs(log));
    expect(fix).toMatch(/restore n2\.backup (3|--live) --replace/);
    expect(fix).not.toMatch(/restore[^;]*--yes|stop n1, move/);
    expect(evidence).toMatch(warning);
  });

  it('backs up the node that has applied the most, even at an equal revision', () => {
    const status = withNode(withLogs(fakeLog([1, 2], 2)), 'n3', {}, { ...fakeLog([1, 2, 2, 2], 4), revision: asRevision(3) });
    expect(advise(status)).toEqual({ fix: expect.stringContaining('--from n3'), evidence: expect.not.stringContaining('lacks') });
  });

  it('waits for a silent learner too', () => {
    const configuration = { voters: [asNodeId('n2'), asNodeId('n3')], outgoing: [], learners: [asNodeId('n1')] };
    const status = ['n2', 'n3'].reduce((each, id) => withNode(each, id, {}, { configuration }), cluster);
    expect(advise(withNode(status, 'n1', { state: 'down' }, null)).fix).toContain('once n1 answers');
  });
});

it('advises keeping the backup if recover may prefer a log of a later term that lacks it', () => {
  const logs = {
    n1: { ...fakeLog([1, 2, 2, 2], 3), halted },
    n2: { ...fakeLog([1, 2, 2, 2], 3), halted },
    n3: { ...fakeLog([1, 2, 2, 2], 3), halted },
    n4: fakeLog([1, 2, 2, 2], 1),
    n5: fakeLog([1, 3], 1),
  };
  const empty: ClusterStatus = { ...fakeClusterStatus(5), dir: '/clusters/demo', leader: null };
  const cluster = Object.entries(logs).reduce((each, [id, log]) => withNode(each, id, {}, { ...alone, ...log }), empty);
  const finding = examine(cluster).find(({ kind }) => kind === 'halted');
  expect(finding?.evidence.join('\n')).toContain('keep n1.backup');
});

it('advises no refill before the other nodes can have elected a leader', () => {
  const leaderless: ClusterStatus = { ...fakeClusterStatus(3), dir: '/clusters/demo', leader: null };
  const withHalt = withNode(withNode(leaderless, 'n1', {}, { ...alone, halted }), 'n2', {}, alone);
  const [outage] = examine(withNode(withHalt, 'n3', { state: 'down' }, null));
  expect(outage?.fix).toMatch(/backup n1.*restart n3; once the other nodes run: doctor$/);
});
