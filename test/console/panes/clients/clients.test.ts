import { expect, it } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import type { ClusterAction } from '../../../../src/cluster/actions.ts';
import type { ClientList, DriverCapability } from '../../../../src/cluster/driver.ts';
import { runShellLine } from '../../../../src/shell/run-line.ts';
import { fakeCluster } from '../../../commands/fake-cluster.ts';
import { ConsoleSession } from '../../../support/console-session.ts';
import { FakeDriver } from '../../../support/fake-driver.ts';

const COUNTS = {
  ports: ['etcd'],
  connections: 2,
  calls: 900,
  callsPerSecond: 41.5,
  errors: 3,
  watches: 7,
  leases: 1,
};
const LIST: ClientList = {
  clients: [
    { ...COUNTS, name: 'a\u001b[2J', node: asNodeId('n1') },
    { ...COUNTS, name: 'billing', node: asNodeId('n2') },
  ],
  unlisted: [{ node: asNodeId('n3'), reason: 'it is paused' }],
};

it('lists the clients, and the menu injects a fault into the one under the cursor', async () => {
  const actions: ClusterAction[] = [];
  const act = async (action: ClusterAction) => ({ text: 'done', fault: actions.push(action) });
  const driver = { ...new FakeDriver(), clients: async () => LIST, act };
  const session = new ConsoleSession(
    { capabilities: new Set<DriverCapability>(['link-faults', 'client-faults']) },
    driver,
  );

  const text = await session.press('C');
  expect(text).toMatch(/billing +n2 .* 42 .* 3 +7 +1/);
  expect(text).toContain('The clients of n3 are not listed: it is paused.');
  expect(text).toContain("ERRORS counts the node's error responses");
  expect(text).not.toContain('\u001b');
  expect(await session.press('j', 'f')).toContain('FAULT ON billing AT n2');
  await session.press('r');
  expect(actions).toMatchObject([
    { type: 'client-link', client: 'billing', nodes: ['n2'], direction: 'replies', delayMs: null },
  ]);
});

it.each([
  [LIST.clients, "At least 242 belong to a console's traffic or to another unlisted client."],
  [[], 'The cluster has 244 leases.'],
  [
    LIST.clients.map((client) => ({ ...client, leases: 244 })),
    'The cluster has 244 leases. A lease counts at each node',
  ],
])(
  'shows the leases of the cluster beside those of the rows, as the command does (%#)',
  async (clients, note) => {
    const list = async () => ({ clients, unlisted: [], leases: 244 });
    const driver = Object.assign(fakeCluster(), { clients: list });
    const { lines } = await runShellLine('clients', {
      driver,
      marked: [],
      cursor: null,
      signal: new AbortController().signal,
    });

    expect(lines.join('\n')).toContain(note);
    expect(
      await new ConsoleSession({}, { ...new FakeDriver(), clients: list }).press('C'),
    ).toContain(note);
  },
);

it('says why a cluster has no list', async () => {
  expect(await new ConsoleSession().press('C')).toContain("Only this store's own running nodes");
});

it('stays on the first client when another takes its row', async () => {
  let list = LIST;
  const session = new ConsoleSession({}, { ...new FakeDriver(), clients: async () => list });
  await session.press('C');

  list = { ...LIST, clients: LIST.clients.toReversed() };
  const { now, wall } = session.state;
  expect(await session.send({ type: 'clock', now: now + 5_000, wall })).toMatch(
    /billing[\s\S]*▸ a/,
  );
});
