import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asRevision } from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import { addStatusFacts } from '../../../src/cluster/status/add-facts.ts';
import { COMMAND_REGISTRY } from '../../../src/commands/registry.ts';
import { diagnoseFailure } from '../../../src/commands/remedy.ts';
import { alignStatuses } from '../../../src/explain/one-moment.ts';
import { describeReplacedNode } from '../../../src/protocol/connection/connect-problem.ts';
import type { Halt } from '../../../src/protocol/status/halt.ts';
import type { PeerConnectionStatus } from '../../../src/protocol/status/status.ts';
import { contextOf, fakeCluster } from '../../commands/fake-cluster.ts';
import { fakeClusterStatus, fakeLog, fakePeer, withNode } from '../../support/fake-picture.ts';
import { examine } from '../../support/findings.ts';

const remote: ClusterStatus = { ...fakeClusterStatus(3), dir: null, operatorDir: './prod' };

/** Changes what n1 and n2 report of their links to n3. */
function withLinksToN3(
  cluster: ClusterStatus,
  change: Partial<PeerConnectionStatus>,
): ClusterStatus {
  const nodes = cluster.nodes.map(({ status, ...node }) => ({
    ...node,
    status:
      status &&
      addStatusFacts({
        ...status,
        links: status.links.map((link) => (link.peer === 'n3' ? { ...link, ...change } : link)),
      }),
  }));
  return { ...cluster, nodes };
}

const halt = (cluster: ClusterStatus, id: string, halted: Halt, revision = 3): ClusterStatus =>
  withNode(
    cluster,
    id,
    {},
    { halted: { ...halted, detail: '' }, leader: null, links: [], revision: asRevision(revision) },
  );
const removed = { cause: 'files-removed', file: '/data/wal' } as const;
const unreachable = (silence: string): ClusterStatus => withNode(remote, 'n3', { silence }, null);

describe('a halted node', () => {
  const cut = withLinksToN3(remote, {
    connected: false,
    failure: 'it refuses (HTTP 403)',
    refusal: 'it has halted',
  });

  it.each<readonly [Halt, RegExp]>([
    [removed, /^on 127.0.0.1: stop n3, move its data folder aside/],
    [{ cause: 'log-conflict', peer: asNodeId('n1') }, /backup n3.backup --from n3 .*; refill n3$/],
    [
      { cause: 'older-disk', peer: asNodeId('n1') },
      /^if it stays halted.*backup n3.backup --from n3 .*move its data folder aside/,
    ],
  ])('is one finding, without its links: %j', (halted, fix) => {
    expect(examine(halt(cut, 'n3', halted))).toMatchObject([
      { kind: 'halted', nodes: ['n3'], fix: expect.stringMatching(fix) },
    ]);
  });

  it('waits for the node that refused it, or for trust, and is not recovered from', () => {
    const older = { cause: 'older-disk', peer: asNodeId('n1') } as const;
    const cluster = withNode(
      halt(halt(remote, 'n2', older), 'n3', older),
      'n1',
      { state: 'down' },
      null,
    );
    const [outage] = examine({ ...cluster, leader: null });
    expect(outage?.fix).toMatch(/start.*if the folder of n1 is the wrong one.*trust n2,n3/);
    expect(outage?.fix).not.toContain('recover');
  });
});

describe('a majority of old disks', () => {
  const older = { cause: 'older-disk', peer: asNodeId('n1') } as const;
  const cluster = { ...halt(halt(remote, 'n2', older), 'n3', older), leader: null };

  it('is compared with a warning where a node has not applied its whole log', () => {
    const rebooted = withNode(
      cluster,
      'n1',
      {},
      { appliedIndex: asLogIndex(5), lastIndex: asLogIndex(6) },
    );
    const { evidence = [] } = examine(rebooted).find(({ kind }) => kind === 'halted') ?? {};
    expect(evidence.filter((line) => line.includes('not applied'))).toEqual([
      expect.stringMatching(/1 log entry that n1 has/),
    ]);
  });

  it.each([
    ['down', /^restart n1; instead/],
    ['paused', /^resume n1; instead/],
  ] as const)('is trusted only as the last choice while the intact node is %s', (state, first) => {
    const [outage] = examine(
      withNode({ ...cluster, dir: '/clusters/demo' }, 'n1', { state }, null),
    );
    expect(outage?.fix).toMatch(first);
    expect(outage?.fix).toMatch(/loses the writes that only n1 has.*trust n2,n3$/);
  });

  it('is named by a failed request, which leaves the choice to doctor', async () => {
    const hint = await diagnoseFailure(
      new RpcError('NO_QUORUM'),
      contextOf(fakeCluster(cluster), { commands: COMMAND_REGISTRY }),
    );
    expect(hint).toMatch(/ n2 and n3 do not serve because of their disks\. Next: doctor$/);
  });
});

it('blames a failed request on an unfinished restore, and not on the disks', async () => {
  const left = { cause: 'log-conflict', recovery: 'left-cluster' } as const;
  const cluster = ['n1', 'n2', 'n3'].reduce<ClusterStatus>((status, id) => halt(status, id, left), {
    ...remote,
    leader: null,
  });
  const hint = await diagnoseFailure(
    new RpcError('NO_QUORUM'),
    contextOf(fakeCluster(cluster), { commands: COMMAND_REGISTRY }),
  );
  expect(hint).toMatch(/ A restore or a recovery has not finished\. Next: doctor$/);
});

describe('a log of another history', () => {
  const member = { url: 'wss://host3:7000/', ip: '10.0.0.3' };
  const refusedCopy = { kind: 'older', copy: member, member } as const;
  const longer = withNode(
    { ...fakeClusterStatus(3, [1, 1, 1], 3), dir: null },
    'n3',
    {},
    fakeLog(Array(27).fill(1), 27),
  );
  const links = longer.nodes[2]?.status?.links.map((link) => ({ ...link, refusedCopy })) ?? [];
  const refusing = withNode(longer, 'n3', {}, { links });

  it.each([
    ['is refused', withLinksToN3(longer, { refusedCopy })],
    ['refuses the leader', refusing],
    ['has halted', halt(longer, 'n3', { cause: 'log-conflict' })],
  ])("is not shown with the leader's numbers if its node %s", (_, cluster) => {
    expect(alignStatuses(cluster).nodes[2]?.status).toMatchObject({
      lastIndex: 27,
      commitIndex: 27,
    });
  });

  it('is suspected if two nodes without a leader refuse each other', () => {
    const findings = JSON.stringify(
      examine({ ...withLinksToN3(refusing, { refusedCopy }), leader: null }),
    );
    expect(findings).toContain('n1 and n3 refuse each other');
  });
});

describe('the cause of a failed connection', () => {
  // The bug: a node on the folder of a long rehearsal was reported as cut off, and doctor exited 0.
  it('is another history if the leader refuses a disk whose node does not halt', () => {
    const member = { url: 'wss://host3:7000/', ip: '10.0.0.3' };
    const refused = withLinksToN3(remote, {
      connected: false,
      refusedCopy: { kind: 'older', copy: member, member },
    });

    expect(
      examine(withNode(refused, 'n3', {}, { leader: null, role: 'pre-candidate', links: [] })),
    ).toMatchObject([
      {
        kind: 'halted',
        severity: 'error',
        nodes: ['n3'],
        fix: expect.stringMatching(/own data folder back.*backup n3.backup/),
      },
    ]);
  });

  it("is another history if a node refuses the leader's disk, as after trust", () => {
    const member = { url: 'wss://host1:7000/', ip: '10.0.0.1' };
    const refusedCopy = { kind: 'older', copy: member, member } as const;
    const links = remote.nodes[2]?.status?.links.map((link) => ({ ...link, refusedCopy })) ?? [];
    const cluster = withNode(
      withLinksToN3(remote, { connected: false }),
      'n3',
      {},
      { leader: null, links },
    );

    expect(examine(cluster)).toMatchObject([
      { nodes: ['n3'], text: expect.stringContaining('another history') },
    ]);

    expect(examine(cluster)[0]?.fix).toMatch(/with trust: .*backup n3.backup/);
  });

  it('is a copy if peers refuse one, with both addresses', () => {
    const copy = { url: 'wss://host3:7000/', ip: '10.0.0.9' };
    const member = { url: 'wss://host3:7000/', ip: '10.0.0.3' };
    expect(
      examine(withLinksToN3(remote, { refusedCopy: { kind: 'second', copy, member } })),
    ).toMatchObject([
      {
        kind: 'copy',
        text: expect.stringMatching(/10\.0\.0\.3.*10\.0\.0\.9/),
        fix: expect.stringMatching(/^on 10\.0\.0\.9: stop/),
      },
    ]);
  });

  it('is a copy that is not named by its address if the member has the same', () => {
    const both = { url: 'wss://host3:7000/', ip: '10.0.0.3' };
    const [finding] = examine(
      withLinksToN3(remote, { refusedCopy: { kind: 'second', copy: both, member: both } }),
    );
    expect(finding?.fix).toContain('whose log says');
    expect(finding?.fix).not.toContain('host3');
  });

  it('is a lack of file descriptors if the node has told its peers', () => {
    expect(
      examine(
        withLinksToN3(unreachable('it closed the connection (ECONNRESET)'), { isOutOfFiles: true }),
      ),
    ).toMatchObject([{ kind: 'open-files' }]);
  });

  it('is a move if the peers are still connected to the old address', () => {
    const link = { url: 'wss://old:7000/', movesTo: 'ws://127.0.0.1:7003' };
    expect(
      examine(withLinksToN3(unreachable('nothing listens there (ECONNREFUSED)'), link)),
    ).toMatchObject([
      {
        kind: 'moving',
        fix: expect.stringContaining('to cancel the move: member update n3=old:7000'),
      },
    ]);
    expect(examine(withLinksToN3(remote, link))).toEqual([]);
  });

  it.each([
    [
      'it closed the connection (ECONNRESET): if it speaks no TLS, write ws:// instead of wss://',
      /read the log of n3/,
    ],
    ['nothing listens there (ECONNREFUSED)', /check that n3 listens at/],
    ['the host name is unknown (ENOTFOUND)', /DNS/],
    ['it does not answer', /network path/],
  ])('is not guessed from "%s"', (failure, step) => {
    for (const cluster of [
      unreachable(failure),
      withLinksToN3(remote, { connected: false, failure }),
    ]) {
      const [finding] = examine(cluster);
      expect(finding?.fix).toMatch(step);
      // A remedy may suggest a firewall as a thing to check.
      expect(JSON.stringify([finding?.text, finding?.evidence])).not.toMatch(/firewall|TLS/);
      expect(finding?.fix).not.toContain('TLS');
    }
  });
});

it('says that writes are refused once the followers with full disks are needed', () => {
  const one = withNode(remote, 'n2', {}, { fullDisk: { dir: '/data' } });
  expect(examine(one)[0]?.text).toMatch(/^The disk of n2 is full/);
  expect(examine(withNode(one, 'n3', {}, { fullDisk: { dir: '/data' } }))[0]?.text).toMatch(
    /^Writes are refused/,
  );
});

it('does not blame a slow disk for nodes that are down', () => {
  const down = { state: 'down' } as const;
  const slow = withNode(
    remote,
    'n2',
    {},
    { sync: { p50Ms: 300, p99Ms: 420, maxMs: 900, count: 90 }, leader: null },
  );

  const [outage] = examine({
    ...withNode(withNode(slow, 'n1', down, null), 'n3', down, null),
    leader: null,
  });

  expect(outage).toMatchObject({ kind: 'quorum', fix: expect.not.stringContaining('faster') });
});

describe('a node with an empty disk that waits', () => {
  const waitingFor = (id: string): ClusterStatus =>
    withNode(
      remote,
      'n2',
      {},
      { repairing: true, waitsFor: `n2 has an empty disk and waits for ${id} to answer` },
    );

  it('for a member needs that member started or removed', () => {
    const found = examine(withNode(waitingFor('n3'), 'n3', { state: 'down' }, null)).find(
      ({ kind }) => kind === 'repairing',
    );
    expect(found?.fix).toMatch(/start n3.*if n3 is gone for good: member remove n3$/);
  });

  it('for a former member, without a leader, needs that node started or a recovery', () => {
    const [outage] = examine({ ...waitingFor('n7'), leader: null });
    expect(outage?.fix).toMatch(
      /^start the former member n7.*if that machine is gone for good: .*recover/,
    );
  });
});

it('shows how far a refill is', () => {
  const snapshot = { receivedBytes: 2 ** 20, totalBytes: 2 ** 22 };
  const peers = [fakePeer('n2', 3), fakePeer('n3', 0, { state: 'snapshot', snapshot })];
  const cluster = withNode(withNode(remote, 'n1', {}, { peers }), 'n3', {}, { repairing: true });
  expect(examine(cluster)).toMatchObject([
    { kind: 'repairing', text: expect.stringContaining('25 % of the snapshot') },
  ]);
});

it('reports a member of a replaced cluster once, with that cluster', () => {
  const silence = describeReplacedNode('a'.repeat(32));
  const refusing = withLinksToN3(remote, {
    connected: false,
    failure: 'HTTP 403',
    refusal: 'a peer of another cluster',
  });

  expect(examine(withNode(refusing, 'n3', { state: 'down', silence }, null))).toMatchObject([
    {
      kind: 'halted',
      evidence: [
        expect.stringContaining(`old cluster ${'a'.repeat(32)}`),
        'n1 and n2 are in the new cluster.',
      ],
      fix: expect.stringMatching(/backup n3.backup --from n3 .*move its data folder aside/),
    },
  ]);
});

describe('machines that run in a replaced cluster', () => {
  const old = { state: 'down', silence: describeReplacedNode('a'.repeat(32)) } as const;
  const leaderless = withNode(
    { ...remote, leader: null },
    'n1',
    {},
    { role: 'pre-candidate', leader: null, version: '0.6.0' },
  );
  const withOld = withNode(leaderless, 'n2', old, null);
  const down = { state: 'down', silence: 'nothing listens (ECONNREFUSED)' } as const;
  const waiting = { repairing: true, waitsFor: 'n3 waits', awaitedPeers: [asNodeId('n2')] };

  it.each([
    ['they are the majority', withNode(withOld, 'n3', old, null), /recover --live/],
    [
      'another node is down',
      withNode(withOld, 'n3', down, null),
      /start n3, even with an empty disk/,
    ],
    [
      'all other nodes are down',
      withNode(withNode(withOld, 'n3', down, null), 'n1', down, null),
      /start n1/,
    ],
    [
      'an empty node waits for them',
      withNode(withNode(remote, 'n2', old, null), 'n3', {}, waiting),
      /stop n2, move/,
    ],
    [
      'another node has an old disk',
      halt(withOld, 'n3', { cause: 'older-disk', peer: asNodeId('n2') }),
      /recover --live/,
    ],
  ])('are not told to start when %s', (_, cluster, advice) => {
    const fixes = examine(cluster)
      .map(({ fix }) => fix)
      .join('\n');
    expect(fixes).not.toMatch(/start (n1, )?n2/);
    expect(fixes).toMatch(advice);
  });
});
