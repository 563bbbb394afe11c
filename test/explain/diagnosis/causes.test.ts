/**
 * Different causes give the same error. Each test checks that the rest of the evidence decides
 * which one is named.
 */
import { expect, it } from 'vitest';
import { asLogIndex, asNodeId } from '../../../src/base/brand.ts';
import type { ClusterAudit } from '../../../src/cluster/audit-report.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import { judgeSilentNode } from '../../../src/cluster/status/silent-nodes.ts';
import { listRecentErrors, reportOnMembers } from '../../../src/explain/diagnosis/member-report.ts';
import type {
  AddressAnswer,
  MemberStatus,
  NodeCheck,
  PeerConnectionStatus,
} from '../../../src/protocol/status/status.ts';
import { RecentErrors } from '../../../src/store/node/health/recent-errors.ts';
import { FAKE_NOW, fakeClusterStatus, fakeIds, withNode } from '../../support/fake-picture.ts';
import { examine } from '../../support/findings.ts';

const YEAR_MS = 365 * 86_400_000;
const local = fakeClusterStatus(3);
const withAll = (cluster: ClusterStatus, change: Partial<MemberStatus>): ClusterStatus =>
  cluster.nodes.reduce((sofar, { id }) => withNode(sofar, id, { seenAt: 0 }, change), cluster);
const three = withAll(
  {
    ...local,
    dir: null,
    operatorDir: './prod',
    nodes: local.nodes.map((node) => ({ ...node, url: `wss://host-${node.id}:7000/` })),
  },
  { version: '0.15.0', wallTime: FAKE_NOW },
);

/** Changes the links that match, which are written as `n1>n3`. */
function withLinks(
  links: RegExp,
  change: Partial<PeerConnectionStatus>,
  cluster = three,
): ClusterStatus {
  return cluster.nodes.reduce(
    (sofar, { id, status }) =>
      withNode(
        sofar,
        id,
        {},
        {
          links:
            status?.links.map((link) =>
              links.test(`${id}>${link.peer}`) ? { ...link, ...change } : link,
            ) ?? [],
        },
      ),
    cluster,
  );
}

const answering = (names: readonly string[], endsAt = FAKE_NOW + YEAR_MS): AddressAnswer => ({
  kind: 'node',
  text: 'a node answers',
  certificate: { names, startsAt: 0, endsAt },
});
const checked = (check: Partial<NodeCheck>): ClusterAudit => ({
  credentials: new Map(),
  errors: new Map(),
  checks: new Map([[asNodeId('n3'), { problems: [], names: [], errors: [], ...check }]]),
});
const MISNAMED = { connected: false, failure: 'ERR_TLS_CERT_ALTNAME_INVALID' };
const EXPIRED = { connected: false, failure: 'CERT_HAS_EXPIRED' };
const REFUSED = { connected: false, failure: 'HTTP 403' };
const judgedByN3 = withLinks(/n3>/, { ...EXPIRED, answer: answering([]) });
const SPACE = { dir: '/d', freeBytes: 2 ** 36, totalBytes: 2 ** 37 };

it.each<readonly [string, ClusterStatus, RegExp]>([
  [
    'a stale name',
    withLinks(/>n3/, { ...MISNAMED, answer: answering(['n2']), incomingIp: '10.0.0.3' }),
    /address of n3, n2 answers/,
  ],
  [
    'a stale name or swapped files',
    withLinks(/>n3/, { ...MISNAMED, answer: answering(['n2']) }),
    /either that address .* or n3 has/,
  ],
  [
    'swapped ports',
    withLinks(/>n3/, { ...REFUSED, refusal: 'the connection is meant for a different node' }),
    /another member answers/,
  ],
  ['an expired authority', judgedByN3, /an authority in the connections of n3 has expired/],
  [
    'a clock beyond all certificates',
    withNode(judgedByN3, 'n3', {}, { wallTime: FAKE_NOW + 2 * YEAR_MS }),
    /^n3 refuses valid .* its clock/,
  ],
  [
    'a proxy that ends TLS',
    withLinks(/>n3/, { ...REFUSED, refusal: 'no certificate of that member: none has arrived' }),
    /^n3 gets no acceptable/,
  ],
  [
    'a refused token without fingerprints',
    withLinks(/>n3/, { connected: false, failure: 'HTTP 401' }),
    /or a proxy drops/,
  ],
  [
    "the operator's clock",
    withAll(three, { wallTime: FAKE_NOW + 9_000 }),
    /this machine is 9.0 s behind/,
  ],
  [
    'a disk quota',
    withNode(three, 'n3', {}, { fullDisk: { dir: '/d' }, space: SPACE }),
    /although 64.* are free/,
  ],
  [
    'connections that break',
    withLinks(/>n3/, { breaks: { count: 5, last: { agoMs: 9, text: 'closed' } } }),
    /of n3 .* keep breaking/,
  ],
  ['a distant node', withLinks(/n3/, { rttMs: 900 }), /of n3 .* are slow/],
  [
    'a volume from before a recovery',
    withNode(
      three,
      'n3',
      {},
      { halted: { cause: 'log-conflict', recovery: 'replaced-cluster', detail: '' } },
    ),
    /from before a restore/,
  ],
  [
    'an interrupted recovery',
    withNode(
      three,
      'n3',
      {},
      { halted: { cause: 'log-conflict', recovery: 'left-cluster', detail: '' } },
    ),
    /n3 has left the cluster/,
  ],
])('describes %s', (_, cluster, text) => {
  expect(examine(cluster)[0]?.text).toMatch(text);
});

it.each([
  [{ runningShare: 0.05, waitingShare: 0.6 }, /CPU limit/],
  [{ runningShare: 0.9, waitingShare: 0 }, /fewer or smaller requests/],
  [{ runningShare: 0.02, waitingShare: 0 }, /pauses of the process/],
])('does not blame the disk or the links of a process that stalls with %j', (scheduling, fix) => {
  const slow = {
    scheduling,
    loopDelay: { p99Ms: 500, maxMs: 600 },
    sync: { p50Ms: 1, p99Ms: 550, maxMs: 600, count: 99 },
  };
  expect(examine(withNode(withLinks(/n3/, { rttMs: 500 }), 'n3', {}, slow))).toMatchObject([
    { kind: 'busy-node', fix: expect.stringMatching(fix) },
  ]);
});

it('does not call a node down that its peers hear, and shows both directions', () => {
  const cluster = withLinks(/>n3/, {
    connected: false,
    failure: 'ECONNREFUSED',
    incomingIp: '10.0.0.3',
    silentMs: 5,
  });

  const { nodes } = withNode(cluster, 'n3', { silence: 'ECONNREFUSED' });
  expect(nodes.map((node) => judgeSilentNode(node, nodes, false)).at(-1)).toMatchObject({
    state: 'up',
  });

  expect(reportOnMembers(cluster, undefined)[0]?.observations).toContain(
    'to n3: fails: ECONNREFUSED; from n3: heard (10.0.0.3)',
  );
});

it('makes an error of what would stop a running node from starting, and evidence of it for one that is down', () => {
  const audit = checked({
    problems: [
      { topic: 'configuration', level: 'fatal', text: 'a bad rule', remedy: 'correct it' },
    ],
  });

  expect(examine(three, [], audit)).toMatchObject([{ kind: 'next-start', severity: 'error' }]);
  expect(
    examine(withNode(three, 'n3', {}, { reloadFailure: 'a bad rule' }), [], audit),
  ).toMatchObject([{ kind: 'reload', severity: 'error' }]);

  const [down] = examine(withNode(three, 'n3', { state: 'down' }, null), [], audit);
  expect(down).toMatchObject({
    kind: 'node-down',
    severity: 'warn',
    fix: expect.stringMatching(/^on host-n3: correct it/),
  });

  expect(down?.evidence[0]).toContain('a bad rule');
});

it('warns of a name that has stopped resolving under an open connection', () => {
  const audit = checked({ names: [{ host: 'host-n1', ips: [], error: 'ENOTFOUND' }] });
  expect(examine(withLinks(/n3>n1/, { url: 'wss://host-n1:7000/' }), [], audit)[0]?.text).toMatch(
    /^n3 cannot resolve host-n1/,
  );
});

it('offers both ways out when only one of two old disks was trusted', () => {
  const place = { url: 'wss://host-n2:7000/', ip: '10.0.0.2' };
  const refusing = withLinks(
    /n1>n2/,
    { refusedCopy: { kind: 'older', copy: place, member: place } },
    withLinks(/n2>n1/, REFUSED),
  );

  const halted = withNode(
    refusing,
    'n3',
    {},
    { halted: { cause: 'older-disk', peer: asNodeId('n1'), detail: '' } },
  );

  const findings = examine({
    ...withAll(halted, { leader: null, role: 'follower' }),
    leader: null,
  });

  expect(findings[0]?.fix).toMatch(/^raftkv-tui recover --live .*trust n3$/);
  expect(JSON.stringify(findings)).not.toMatch(/links are cut|firewall/);
});

it.each([
  ['same', /have the same peer token/],
  ['other', /of n3 differs from that of n1 and n2\.$/],
])('judges a refused peer token by its fingerprint: %s', (ofN3, text) => {
  const credentials = new Map(
    three.nodes.map(({ id }) => [
      id,
      [{ kind: 'peer', name: 'peer', fingerprint: id === 'n3' ? ofN3 : 'same' } as const],
    ]),
  );
  const cluster = withLinks(/>n3/, { connected: false, failure: 'HTTP 401' });
  expect(examine(cluster, [], { credentials, errors: new Map() })[0]?.text).toMatch(text);
});

it('shows the logged cause as well as its consequence, and drops a repair that has finished', () => {
  const errors = new RecentErrors();
  const log = errors.observe(() => {});
  const shown = (): readonly string[] =>
    listRecentErrors(three, checked({ errors: errors.list() }));
  log('warn', 'damaged log');
  log('warn', 'repairing: no vote until the lost entries are restored', {}, 'repairing');
  expect(shown()).toEqual([
    expect.stringContaining('damaged log'),
    expect.stringContaining('repairing'),
  ]);

  log('info', 'repaired: the log is complete again', {}, 'repaired');
  expect(shown()).toEqual([
    expect.stringContaining('damaged log'),
    expect.stringContaining('repaired'),
  ]);
});

it('asks to fix the error of a failed start before the next start', () => {
  const cluster = withLinks(/>n3/, { connected: false, failedStart: { agoMs: 9, text: 'EACCES' } });
  expect(examine(withNode(cluster, 'n3', { state: 'down' }, null))[0]?.fix).toMatch(
    /^on host-n3: fix .*--check.*start n3/,
  );
});

it('does not offer new certificates to a node that another init has set up', () => {
  const cluster = withLinks(/>n3/, {
    connected: false,
    failure: 'SELF_SIGNED_CERT_IN_CHAIN',
    answer: answering(['n3']),
  });
  const { fix } = examine(withNode(cluster, 'n3', { state: 'down' }, null))[0] ?? {};
  expect(fix).toMatch(/^if .*same clusterId.*replace ca.crt.*another run of init/);
});

const refusedWith = (refusal: string) => ({ connected: false, failure: 'HTTP 403', refusal });
const listRefused = (cluster: ClusterStatus) =>
  examine(cluster).filter(({ kind }) => kind === 'refused');

it('expects new members to refuse each other only while a leader fills both', () => {
  const refusing = withLinks(/n2>n3|n3>n2/, refusedWith('at least one of them waits to join'));
  const joining = ['n2', 'n3'].reduce(
    (sofar, id) => withNode(sofar, id, {}, { lastIndex: asLogIndex(0) }),
    refusing,
  );
  expect(listRefused(joining)).toEqual([]);
  expect(listRefused(withNode(joining, 'n3', {}, { leader: null }))).toHaveLength(1);
});

it('expects a node to refuse a new learner of which it has not heard yet', () => {
  const refusing = withLinks(/n3>n2/, {
    ...refusedWith('n3 is not a member'),
    refusalKind: 'members',
  });

  const withMembers = (
    cluster: ClusterStatus,
    id: string,
    learners: readonly string[],
  ): ClusterStatus =>
    withNode(
      cluster,
      id,
      {},
      { configuration: { voters: fakeIds(2), outgoing: [], learners: learners.map(asNodeId) } },
    );

  const stranger = withMembers(withMembers(refusing, 'n2', []), 'n1', []);
  expect(listRefused(stranger)).toHaveLength(1);
  expect(listRefused(withMembers(stranger, 'n1', ['n3']))).toEqual([]);
});

it.each([
  [['n3'], three.leader, 'move its data folder aside'],
  [['n2', 'n3'], null, 'recover --live'],
])('blames %s for answering from another cluster', (ids, leader, advice) => {
  const refused = withLinks(
    new RegExp(`>(${ids.join('|')})`),
    refusedWith('a peer of another cluster'),
    { ...three, leader },
  );

  const cluster = {
    ...refused,
    nodes: refused.nodes.map((node) => (ids.includes(node.id) ? { ...node, status: null } : node)),
  };

  expect(listRefused(cluster).map(({ nodes }) => nodes)).toEqual([ids]);
  expect(
    examine(cluster)
      .map(({ fix }) => fix)
      .join(),
  ).toMatch(new RegExp(`from before a restore.*${advice}`));
});

it.each(['EADDRNOTAVAIL', 'EPERM', 'nothing listens at that address (ECONNREFUSED)'])(
  'points to the one node whose connections all fail with %s',
  (failure) => {
    const remedy = examine(withLinks(/n3>/, { connected: false, failure })).flatMap(
      (finding) => finding.remedy,
    );
    expect(remedy).toMatchObject([
      { machine: 'host-n3', text: expect.stringContaining('n3 cannot connect to any peer') },
    ]);
  },
);
