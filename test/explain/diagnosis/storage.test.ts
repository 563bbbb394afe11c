import { expect, it } from 'vitest';
import { asMillis, asNodeId } from '../../../src/base/brand.ts';
import type { ClusterAudit } from '../../../src/cluster/audit-report.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import { addLogLineFacts } from '../../../src/cluster/status/add-facts.ts';
import { listRecentErrors, reportOnMembers } from '../../../src/explain/diagnosis/member-report.ts';
import { describeFatalErrors } from '../../../src/explain/diagnosis/restarts.ts';
import { StorageError } from '../../../src/store/storage/storage-error.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';
import { examine } from '../../support/findings.ts';

const TOO_NEW =
  '/data/snap/incoming.tmp at byte 64: a chunk does not fit: unknown record kind 10. Nothing was changed, and no other node has the lost entries. Restore a backup, or run `raftkv-tui node --config FILE --accept-data-loss` once, where FILE is its node.json. The log then ends before the damage, and the later entries are moved to quarantine/.';
const damage = (kind: 'corrupt' | 'suspect'): string =>
  new StorageError({ kind, file: '/data/snap/1', offset: 0, detail: 'it is damaged' }).message;

function failingWith(error: string): ClusterStatus {
  const restarts = { count: 1, runs: [], startedAt: 2, lastFatal: { time: 1, error } };
  return withNode(
    { ...fakeClusterStatus(3), dir: null },
    'n3',
    {},
    { snapshotFailure: { error, count: 9 }, restarts },
  );
}

it.each([TOO_NEW, TOO_NEW.slice(0, 230), damage('corrupt'), damage('suspect')])(
  'relays the error of a running node without its advice to lose data (%#)',
  (error) => {
    const cluster = failingWith(error);
    const errors = [addLogLineFacts({ agoMs: 0, text: `a snapshot failed (error: ${error})` })];
    const audit: ClusterAudit = {
      credentials: new Map(),
      errors: new Map(),
      checks: new Map([[asNodeId('n3'), { errors, names: [], problems: [] }]]),
    };

    for (const part of [
      examine(cluster),
      reportOnMembers(cluster, audit),
      listRecentErrors(cluster, audit),
      describeFatalErrors(cluster),
    ]) {
      expect(JSON.stringify(part)).toContain('/data/snap/');
      expect(JSON.stringify(part)).not.toMatch(/accept-data-loss|lost entries/);
    }
  },
);

it('says what the clients of a stuck node suffer', () => {
  const etcdApi = { url: 'http://n3', connections: 0, watches: 0, calls: {} };
  const watches = expect.stringContaining('ends its watches');
  expect(examine(withNode(fakeClusterStatus(3), 'n3', {}, { isStuck: true }))).toMatchObject([
    { kind: 'stuck', nodes: ['n3'], evidence: [watches] },
  ]);
  expect(
    examine(withNode(fakeClusterStatus(3), 'n3', {}, { isStuck: true, etcdApi })),
  ).toMatchObject([{ evidence: [watches, expect.stringContaining('refuses writes')] }]);
});

it('tells doctor of a follower that is not ready, unless it has just started', () => {
  const audit: ClusterAudit = { credentials: new Map(), errors: new Map() };
  const etcdApi = { url: 'http://n3', connections: 0, watches: 0, calls: {} };
  const lagging = withNode(fakeClusterStatus(3), 'n3', {}, { isCatchingUp: true });
  const probe = expect.stringContaining('fails /readyz');
  expect(examine(lagging, [], audit)).toMatchObject([
    { kind: 'catching-up', severity: 'warn', nodes: ['n3'], evidence: [probe] },
  ]);

  expect(examine(withNode(lagging, 'n3', {}, { etcdApi }), [], audit)).toMatchObject([
    { evidence: [probe, expect.stringContaining('refuses new writes')] },
  ]);

  expect(examine(withNode(lagging, 'n3', {}, { uptimeMs: asMillis(2_000) }), [], audit)).toEqual(
    [],
  );

  expect(examine(withNode(lagging, 'n3', {}, { repairing: true }), [], audit)).toMatchObject([
    { kind: 'repairing' },
  ]);

  expect(examine(lagging)).toEqual([]);
});

const MIB = 2 ** 20;

function withRoom(freeMib: number, error?: string): ClusterStatus {
  return withNode(
    { ...fakeClusterStatus(3), dir: null },
    'n3',
    {},
    {
      keys: 1_000,
      dataBytes: 900 * MIB,
      quotaBytes: 1_024 * MIB,
      space: { dir: '/data', freeBytes: freeMib * MIB, totalBytes: 3_000 * MIB },
      ...(error !== undefined && { snapshotFailure: { error, count: 2 } }),
    },
  );
}

it.each([
  ['disk-low', undefined],
  ['snapshot', 'ENOSPC: no space left on device, write'],
])('says how much room the next snapshot needs, in the finding %s', (kind, error) => {
  const findings = examine(withRoom(500, error));
  expect(findings).toMatchObject([{ kind, fix: expect.stringContaining('needs up to 5.9 GiB') }]);
  expect(JSON.stringify(findings)).toContain('needs about 924 MiB, but only 500 MiB are free');
});

it('counts the file with the history too', () => {
  expect(examine(withRoom(910))).toMatchObject([{ kind: 'disk-low' }]);
});

it('is silent about a snapshot that fits', () => {
  expect(examine(withRoom(1_000))).toEqual([]);
});

it('advises no transfer to a node that replays its log', () => {
  const overdue = withNode(fakeClusterStatus(3), 'n1', {}, { isSnapshotOverdue: true });
  expect(examine(withNode(overdue, 'n2', {}, { isCatchingUp: true }))).toMatchObject([
    { fix: expect.stringContaining('transfer n3') },
  ]);
});
