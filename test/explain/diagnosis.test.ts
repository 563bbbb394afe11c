import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId } from '../../src/base/brand.ts';
import type { ClusterStatus } from '../../src/cluster/driver.ts';
import { judgeSilentNode } from '../../src/cluster/status/silent-nodes.ts';
import { COMMAND_REGISTRY } from '../../src/commands/registry.ts';
import { formatRemedy } from '../../src/commands/remedy.ts';
import { clusterStatusExitCode, formatClusterStatus } from '../../src/commands/status-report.ts';
import { countSpareNodes } from '../../src/explain/diagnosis/summary.ts';
import { explainLeadership } from '../../src/explain/why-leader.ts';
import type { PeerConnectionStatus } from '../../src/protocol/status/status.ts';
import { fakeClusterStatus, fakeFault, withNode } from '../support/fake-picture.ts';
import { examine } from '../support/findings.ts';

/** `change` says what node `at` reports of `peer`. */
function withLinks(
  status: ClusterStatus,
  change: (at: string, peer: string) => Partial<PeerConnectionStatus> | false,
): ClusterStatus {
  return status.nodes.reduce(
    (cluster, { id, status: own }) =>
      withNode(
        cluster,
        id,
        {},
        {
          links:
            own?.links.map((link) => ({ ...link, silentMs: 900, ...change(id, link.peer) })) ?? [],
        },
      ),
    status,
  );
}

function onMachines(count: number): ClusterStatus {
  const status = fakeClusterStatus(count);
  return {
    ...status,
    dir: null,
    operatorDir: './prod',
    nodes: status.nodes.map((node) => ({ ...node, url: `wss://host-${node.id}:7000/` })),
  };
}

const SILENT = { silentMs: 9_000 };
const UNKNOWN = { state: 'down', unknown: 'it does not answer' } as const;
const across = (side: readonly string[]) => (at: string, peer: string) =>
  side.includes(at) !== side.includes(peer);

describe('links', () => {
  it('blames the smaller side of a partition, and names its machines', () => {
    const status = withLinks(onMachines(5), (at, peer) => across(['n4', 'n5'])(at, peer) && SILENT);
    expect(examine(status)).toMatchObject([
      {
        kind: 'cut-off',
        text: 'n4 and n5 are cut off from n1, n2 and n3.',
        fix: expect.stringMatching(/^on host-n4 and host-n5: /),
      },
    ]);
  });

  it('quotes how long a link has been silent', () => {
    const status = withLinks(onMachines(3), (at, peer) => across(['n3'])(at, peer) && SILENT);
    expect(JSON.stringify(examine(status))).toContain('has not heard from n3 for 9 s');
  });

  it('spares no node if only one reaches a majority', () => {
    const status = withLinks(
      fakeClusterStatus(3),
      (at, peer) => at !== 'n1' && peer !== 'n1' && SILENT,
    );
    expect(countSpareNodes(status)).toBe(0);
  });

  it('believes the nodes, and takes only the cause from a fault', () => {
    const faulty = { ...fakeClusterStatus(3), faults: [fakeFault(3, 'isolate n2,n3')] };
    expect(examine(withLinks(faulty, () => false)).map(({ kind }) => kind)).toEqual(['faults']);
    const [first] = examine(withLinks(faulty, (at, peer) => across(['n3'])(at, peer) && SILENT));
    expect(first).toMatchObject({ kind: 'cut-off', nodes: ['n3'], fix: 'heal 3' });
  });

  it.each([
    ['refused the connection (HTTP 401)', 'refused', /peer token of n3 differs/],
    [
      'its certificate is from an authority that is not trusted here (UNABLE_TO_VERIFY_LEAF_SIGNATURE)',
      'certificate',
      /n3 is from another authority/,
    ],
  ])('makes one finding of all connections that fail with "%s"', (failure, kind, text) => {
    const status = withLinks(
      onMachines(3),
      (at, peer) => across(['n3'])(at, peer) && { connected: false, failure, ...SILENT },
    );
    expect(examine(status)).toMatchObject([
      { kind, severity: 'error', nodes: ['n3'], text: expect.stringMatching(text) },
    ]);
  });
});

describe('a node that cannot be asked', () => {
  const judge = (silence: string, link: Partial<PeerConnectionStatus>) => {
    const { nodes } = withNode(
      withLinks(onMachines(3), (_, peer) => peer === 'n3' && link),
      'n3',
      { silence },
    );
    return nodes.map((node) => judgeSilentNode(node, nodes, false)).at(-1);
  };

  it('is up if a peer hears it, down if its port refuses, and otherwise unknown', () => {
    expect(judge('it does not answer', {})).toMatchObject({ state: 'up', unknown: undefined });
    expect(
      judge('it does not answer', { connected: false, failure: 'ECONNREFUSED' }),
    ).toMatchObject({
      state: 'down',
      unknown: undefined,
    });
    expect(judge('it does not answer', SILENT)).toMatchObject({ unknown: 'it does not answer' });
  });

  it('counts as neither up nor down', () => {
    const status = withNode(withNode(onMachines(3), 'n2', UNKNOWN, null), 'n3', UNKNOWN, null);
    expect(examine(status).map(({ kind }) => kind)).toEqual(['unknown', 'unknown']);
    expect(formatClusterStatus(status)[0]).toContain('1/3 up, 2 unknown');
    expect(clusterStatusExitCode(status)).toBe(0);
    const [leaderless] = examine({
      ...withNode(status, 'n1', {}, { role: 'pre-candidate', leader: null }),
      leader: null,
    });

    expect(leaderless).toMatchObject({
      kind: 'no-leader',
      severity: 'error',
      fix: expect.not.stringContaining('recover'),
    });
  });
});

describe('symptoms', () => {
  it('count without a cause', () => {
    expect(
      examine(withNode(fakeClusterStatus(3), 'n1', {}, { commitWaitMs: 2_500 })),
    ).toMatchObject([{ kind: 'no-commit', severity: 'error' }]);
  });

  it('do not blame the disks for an entry that has not arrived', () => {
    const at = (lastIndex: number) => ({
      commitIndex: asLogIndex(7),
      lastIndex: asLogIndex(lastIndex),
    });

    const waiting = withNode(fakeClusterStatus(3), 'n1', {}, { ...at(8), commitWaitMs: 2_500 });
    const diagnose = (lastIndex: number) =>
      examine(withNode(withNode(waiting, 'n2', {}, at(lastIndex)), 'n3', {}, at(7)))[0];
    expect(JSON.stringify(diagnose(7))).not.toContain('disk');
    expect(diagnose(7)).toMatchObject({
      evidence: expect.arrayContaining(['It has not reached n2 and n3 yet.']),
      fix: expect.stringContaining('bandwidth'),
    });

    expect(diagnose(8)?.fix).not.toContain('bandwidth');
  });

  it('tell a new cluster only what it waits for', () => {
    const empty = {
      repairing: true,
      waitsFor: 'n1 waits for n3',
      lastIndex: asLogIndex(0),
      leader: null,
      role: 'follower',
    } as const;

    const status = {
      ...withNode(
        withNode(withNode(onMachines(3), 'n1', {}, empty), 'n2', {}, empty),
        'n3',
        { state: 'down' },
        null,
      ),
      leader: null,
    };

    expect(examine(status).map(({ text }) => text)).toEqual([
      'No leader: n1 waits for n3.',
      'n3 is down.',
    ]);

    expect(explainLeadership({ status, events: [], wall: 0, failure: null })).toEqual([
      'There is no leader: too few nodes may vote.',
    ]);
  });

  it('advise a backup when the disks of all nodes are empty and none can continue', () => {
    const empty = {
      repairing: true,
      waitsFor: 'n1 waits until it is added to the cluster',
      lastIndex: asLogIndex(0),
      leader: null,
    };

    const status = ['n1', 'n2', 'n3'].reduce(
      (sofar, id) => withNode(sofar, id, {}, { ...empty, role: 'follower' }),
      onMachines(3),
    );

    const [finding] = examine({ ...status, leader: null });
    expect(finding?.evidence).toEqual(['No node has any data.']);
    expect(finding?.fix).toMatch(
      /mount its data volume.*if the cluster is not new: restore a backup/,
    );
  });

  it('do not take a cluster for new if a damaged log is left beside the empty disks', () => {
    const damaged = {
      repairing: true,
      role: 'follower',
      lastIndex: asLogIndex(0),
      leader: null,
      version: '0.10.0',
    } as const;

    const status = ['n2', 'n3'].reduce(
      (sofar, id) => withNode(sofar, id, {}, { ...damaged, waitsFor: 'most disks are empty' }),
      withNode(onMachines(3), 'n1', {}, damaged),
    );

    const [finding] = examine({ ...status, leader: null });
    expect(finding?.text).toContain('n1, n2 and n3 lost entries');
    expect(finding?.fix).toMatch(
      /copy its data folder to disks\/n1 .*raftkv-tui recover disks --live/,
    );
  });

  it('advise mounting the volumes of empty disks before a recovery, which may lose writes', () => {
    const empty = {
      repairing: true,
      role: 'follower',
      lastIndex: asLogIndex(0),
      leader: null,
    } as const;

    const status = ['n1', 'n2'].reduce(
      (sofar, id) => withNode(sofar, id, {}, empty),
      onMachines(3),
    );

    const [finding] = examine({ ...withNode(status, 'n3', {}, { leader: null }), leader: null });
    expect(finding?.fix).toMatch(
      /^if the volume of n1 or n2 is missing.*mount its data volume.*skip the next steps.*recover/,
    );
  });

  it('lead to a recovery when most disks are empty', () => {
    const empty = {
      repairing: true,
      waitsFor: 'most disks are empty',
      lastIndex: asLogIndex(0),
      leader: null,
    };

    const halted = withNode(
      withNode(withNode(onMachines(3), 'n1', {}, { ...empty, role: 'follower' }), 'n2', {}, empty),
      'n3',
      {},
      { leader: null },
    );

    expect(examine({ ...halted, leader: null })[0]?.fix).toMatch(
      /raftkv-tui recover --live --cluster \.\/prod$/,
    );
  });
});

it('finds unequal quotas', () => {
  const status = ['n1', 'n2', 'n3'].reduce(
    (cluster, id) =>
      withNode(cluster, id, {}, { settings: { quotaBytes: id === 'n2' ? 1_024 : 2_048 } }),
    onMachines(3),
  );
  expect(examine(status)).toMatchObject([{ kind: 'settings', nodes: [asNodeId('n2')] }]);
});

describe('a remedy', () => {
  const fixOf = (status: ClusterStatus, clusterFlags?: Record<string, string>): string =>
    formatRemedy(examine(withNode(status, 'n3', { state: 'down' }, null))[0]?.remedy ?? [], {
      commands: COMMAND_REGISTRY,
      status,
      ...(clusterFlags && { surface: 'argv', clusterFlags }),
    });

  it('is spelled for its surface and its cluster', () => {
    expect(fixOf(fakeClusterStatus(3))).toBe('restart n3');
    expect(fixOf(fakeClusterStatus(3), { home: '/my home' })).toBe(
      "raftkv-tui fault restart n3 --home '/my home'",
    );
    expect(fixOf(onMachines(3), { cluster: './prod' })).toMatch(/^on host-n3: start n3/);
  });
});
