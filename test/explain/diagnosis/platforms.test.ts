/** Remedies fit the set-up that `init` has written, and findings claim only what is known. */
import { expect, it } from 'vitest';
import { asLogIndex, asNodeId } from '../../../src/base/brand.ts';
import type { ClusterAudit } from '../../../src/cluster/audit-report.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import {
  describePlannedRestart,
  refillNodes,
  replaceFiles,
} from '../../../src/explain/diagnosis/remedies.ts';
import { FAKE_NOW, fakeClusterStatus, withNode } from '../../support/fake-picture.ts';
import { examine } from '../../support/findings.ts';

const n3 = asNodeId('n3');
const three: ClusterStatus = { ...fakeClusterStatus(3), dir: null, operatorDir: 'prod' };
const down = withNode(
  three,
  'n3',
  { state: 'down', silence: 'nothing listens (ECONNREFUSED)' },
  null,
);
const NOTHING: ClusterAudit = { credentials: new Map(), errors: new Map() };
const KUBERNETES = { platform: 'kubernetes', namespace: 'shop' } as const;

it.each<readonly [ClusterStatus['deployment'], RegExp]>([
  [{ platform: 'systemd' }, /sudo journalctl -u raftkv .*sudo systemctl start raftkv/],
  [
    { platform: 'compose' },
    /^in the folder of compose.yaml: .*docker compose logs --tail 50 n3.*docker compose up --detach n3/,
  ],
  [KUBERNETES, /^read .*kubectl -n shop logs --tail 50 n3.*kubectl -n shop describe pod n3/],
  [undefined, /start n3; .*its log/],
])('points to the log of a node that is down on %j', (deployment, remedy) => {
  const fix = examine({ ...down, deployment })[0]?.fix;
  expect(fix).toMatch(remedy);
  expect(fix).not.toContain('node --config');
});

it.each<readonly [ClusterStatus['deployment'], RegExp]>([
  [{ platform: 'systemd' }, /install\.sh.*by themselves/],
  [KUBERNETES, /; run kubectl apply -k prod.*by themselves/],
  [undefined, /replace ca\.crt.*by themselves/],
])('delivers new certificates on %j', (deployment, remedy) => {
  expect(
    examine(withNode({ ...three, deployment }, 'n3', {}, { certificateEndsAt: FAKE_NOW }))[0]?.fix,
  ).toMatch(remedy);
});

it.each(['up', 'down'] as const)(
  'suggests a firewall for a silent node that is %s, but does not blame one',
  (state) => {
    const silence = 'it does not answer';
    const links =
      three.nodes[0]?.status?.links.filter(({ peer }) => state === 'up' || peer !== n3) ?? [];
    const peers = withNode(withNode(three, 'n1', {}, { links }), 'n2', {}, { links: [] });
    const cluster = withNode(
      peers,
      'n3',
      { state, silence, unknown: state === 'down' ? silence : undefined },
      null,
    );

    const finding = examine(cluster).find(({ kind }) => kind === 'unknown');
    expect(finding?.fix).toContain('firewall');
    expect(finding?.text).not.toContain('firewall');
  },
);

it('finds nodes that have not taken over their host names', () => {
  const wanted = new Map(three.nodes.map(({ id }) => [id, ['kv.example.org']]));
  // n2 runs an older release, which does not report its names.
  const hostNames = new Map([
    [asNodeId('n1'), ['KV.example.org']],
    [n3, []],
  ]);

  const folder = { settings: {}, adopted: [], credentials: [], hostNames: wanted };
  expect(examine(three, [], { ...NOTHING, hostNames, folder })).toMatchObject([
    {
      kind: 'settings',
      nodes: ['n3'],
      text: expect.stringContaining('kv.example.org'),
      fix: expect.stringContaining('restart'),
    },
  ]);
});

it.each<readonly [ClusterStatus['deployment'], string, string]>([
  [{ platform: 'systemd' }, 'n3', 'sudo systemctl stop raftkv && sudo mv'],
  [{ platform: 'compose' }, 'n3', 'docker compose run --rm --entrypoint mv n3'],
  [
    KUBERNETES,
    'kv-3b',
    'kubectl -n shop delete pvc data-kv-3 --wait=false && kubectl -n shop delete pod kv-3)',
  ],
])('refills a node with the commands of %j', (deployment, id, command) => {
  expect(refillNodes({ ...three, deployment }, [id])).toMatchObject([
    { text: expect.stringContaining(command) },
  ]);
});

it('offers an empty store only when every member answers without data', () => {
  const empty = three.nodes.reduce<ClusterStatus>(
    (cluster, { id }) => {
      const voters = three.nodes.map((node) => node.id).filter((other) => other !== id);
      return withNode(
        cluster,
        id,
        {},
        {
          lastIndex: asLogIndex(0),
          waitsFor: 'it waits',
          configuration: { voters, outgoing: [], learners: [id] },
        },
      );
    },
    { ...three, deployment: { platform: 'compose' } },
  );

  expect(examine(empty)).toMatchObject([
    { fix: expect.stringMatching(/docker volume ls.*recover --live --empty/) },
  ]);

  const fix = examine(withNode(empty, 'n3', { state: 'down' }, null))[0]?.fix;
  expect(fix).toContain('docker compose up --detach n3');
  expect(fix).not.toContain('--empty');
});

it.each<readonly [ClusterStatus['deployment'], string]>([
  [
    { platform: 'systemd' },
    ' (sudo raftkv-tui can-stop NODE --wait 2m --cluster /etc/raftkv && sudo systemctl restart raftkv)',
  ],
  [
    { platform: 'compose' },
    ' (docker compose run --rm operator can-stop NODE --wait 2m && docker compose restart NODE)',
  ],
  [
    KUBERNETES,
    ' (kubectl -n shop exec NODE -- raftkv-tui can-stop NODE --wait 2m --cluster /etc/raftkv/NODE && kubectl -n shop delete pod NODE)',
  ],
  [undefined, ''],
])(
  'checks the quorum before each planned restart on %j, but not before a repair',
  (deployment, line) => {
    const cluster = { ...three, deployment };
    const planned = `restart n1 and n2 one at a time, each only after can-stop NODE succeeds${line}`;
    expect(replaceFiles(cluster, ['n1', 'n2'], ['node.json'], 'restart')).toMatchObject({
      text: expect.stringContaining(planned),
    });
    expect(JSON.stringify(replaceFiles(cluster, ['n1'], ['node.json'], 'repair'))).not.toContain(
      'can-stop',
    );
  },
);

it('advises no check that could never succeed', () => {
  expect(describePlannedRestart({ ...fakeClusterStatus(2), dir: null }, ['n2'])).toBe(
    'restart n2; writes stop while a voter is down',
  );

  const full = withNode(
    three,
    'n3',
    {},
    { shortage: { kind: 'memory', refusesWrites: true, detail: '' } },
  );

  expect(describePlannedRestart(full, ['n2'])).toBe(
    'restart n2, but only while status shows all other nodes up',
  );
});
