import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { asLogIndex, asNodeId } from '../../src/base/brand.ts';
import type { ClusterStatus } from '../../src/cluster/driver.ts';
import { judgeStop } from '../../src/explain/can-stop.ts';
import { predictActionConsequence } from '../../src/explain/consequence.ts';
import { countSpareNodes } from '../../src/explain/diagnosis/summary.ts';
import type { MemberStatus } from '../../src/protocol/status/status.ts';
import { runShellLine } from '../../src/shell/run-line.ts';
import { contextOf, fakeCluster } from '../commands/fake-cluster.ts';
import { fakeClusterStatus, fakeFault, withNode } from '../support/fake-picture.ts';

const ids = (text: string) => (text === '' ? [] : text.split(',').map(asNodeId));
const three = fakeClusterStatus(3);
const withN3 = (status: Partial<MemberStatus>): ClusterStatus => withNode(three, 'n3', {}, status);
const down = (cluster: ClusterStatus, id: string): ClusterStatus =>
  withNode(cluster, id, { state: 'down' }, null);
const configured = (
  count: number,
  voters: string,
  outgoing: string,
  learners: string,
): ClusterStatus =>
  withNode(
    fakeClusterStatus(count),
    'n1',
    {},
    { configuration: { voters: ids(voters), outgoing: ids(outgoing), learners: ids(learners) } },
  );
const unlinked = ids('n1,n2').map((peer) => ({
  peer,
  connected: false,
  rttMs: null,
  queuedBytes: 0,
}));

describe('a voter that could not replace another', () => {
  it.each<readonly [string, ClusterStatus]>([
    ['is down', down(three, 'n3')],
    ['does not answer', withNode(three, 'n3', { silence: 'it does not answer' })],
    ['does not serve', withN3({ halted: { cause: 'files-removed', detail: '' } })],
    ['cannot vote', withN3({ repairing: true })],
    ['cannot write to its disk', withN3({ fullDisk: { dir: '/data' } })],
    ['does not follow the leader', withN3({ leader: null, links: unlinked })],
  ])('counts in no statement if it %s', (reason, cluster) => {
    expect(judgeStop(cluster, ids('n2'))).toMatchObject({
      canStop: false,
      reasons: [expect.stringContaining(`n3 ${reason}`)],
    });
    expect(judgeStop(cluster, ids('n3')).canStop).toBe(true);
    expect(countSpareNodes(cluster)).toBe(0);
    expect(
      predictActionConsequence(cluster, { type: 'kill', nodes: ids('n2'), forMs: null }).text,
    ).toContain('writes stop');
  });
});

it.each(['hang', 'full'])('names the disk of an idle voter with the fault %s', (effect) => {
  const cluster = { ...three, faults: [fakeFault(1, `disk n3 --${effect}`, { kind: 'disk' })] };
  expect(judgeStop(cluster, ids('n2'))).toMatchObject({
    canStop: false,
    reasons: ['n3 cannot write to its disk.'],
  });
});

describe('stopping nodes', () => {
  it.each<readonly [string, ClusterStatus, string, boolean]>([
    ['the leader of three', three, 'n1', true],
    ['two of three', three, 'n2,n3', false],
    ['two of five', fakeClusterStatus(5), 'n2,n3', true],
    ['the only node', fakeClusterStatus(1), 'n1', false],
    ['a learner beside two voters', configured(3, 'n1,n2', '', 'n3'), 'n3', true],
    ['one of two voters beside a learner', configured(3, 'n1,n2', '', 'n3'), 'n2', false],
    ['a node that the old voters need', configured(3, 'n1,n2,n3', 'n1,n2', ''), 'n2', false],
    ['a node that only the new voters have', configured(3, 'n1,n2,n3', 'n1,n2', ''), 'n3', true],
    ['any node during an election', { ...three, leader: null }, 'n3', false],
  ])('%s', (_, cluster, nodes, canStop) => {
    expect(judgeStop(cluster, ids(nodes)).canStop).toBe(canStop);
  });

  it.each([
    [0, three, 'can-stop n2'],
    [1, down(three, 'n3'), 'can-stop n2 --wait 1ms'],
    [2, three, 'can-stop n9'],
    [4, { ...down(fakeClusterStatus(1), 'n1'), leader: null }, 'can-stop n1'],
  ])('gives exit code %d', async (exit, cluster, line) => {
    expect((await runShellLine(line, contextOf(fakeCluster(cluster, [])))).exit).toBe(exit);
  });
});

describe('a voter that lags by a few entries', () => {
  /** The leader commits ten entries between two requests for the status. */
  async function askWhileReceiving(entriesPerRefresh: number) {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    let count = 0;
    const at = (index: number) => ({ commitIndex: asLogIndex(index) });
    const status = () =>
      withNode(withN3(at(900 + entriesPerRefresh * count)), 'n1', {}, at(1_000 + 10 * count));
    const refresh = async () => {
      count += 1;
    };

    const result = runShellLine(
      'can-stop n2',
      contextOf({ ...fakeCluster(three, []), status, refresh }),
    );

    await vi.waitFor(() => expect(count).toBeGreaterThan(0));
    await vi.runAllTimersAsync();
    return result;
  }

  it('counts if it gets them soon, although the leader stays ahead', async () => {
    expect((await askWhileReceiving(10)).exit).toBe(0);
  });

  it('does not count if they take long', async () => {
    expect(await askWhileReceiving(1)).toMatchObject({
      exit: 1,
      json: { reasons: ['n3 is still catching up.'] },
    });
  });
});

it.each<readonly [string, Partial<MemberStatus>]>([
  ['has not finished its start', { isCatchingUp: true }],
  ['has many entries left to apply', { commitIndex: asLogIndex(50_000) }],
])('keeps the leader while a voter that could take over %s', (_, status) => {
  const cluster = withN3(status);
  expect(judgeStop(cluster, ids('n1'))).toMatchObject({
    canStop: false,
    reasons: ['n3 is still catching up.'],
  });

  // It stores new entries meanwhile, which is all that a leader needs.
  expect(judgeStop(cluster, ids('n2')).canStop).toBe(true);
  expect(judgeStop(withNode(fakeClusterStatus(5), 'n3', {}, status), ids('n1')).canStop).toBe(true);
});
