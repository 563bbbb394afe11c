/** A minute in the life of five nodes, played second by second into a console. */
import { asMillis, asNodeId, asRevision, asTerm } from '../../src/base/brand.ts';
import type { Size } from '../../src/console/drawing/layout.ts';
import type { ClusterEvent, ClusterStatus } from '../../src/ops/cluster/driver.ts';
import { ConsoleSession } from './console-session.ts';
import { fakeChecks } from './fake-checks.ts';
import { FAKE_NOW, fakeClusterStatus, fakeEvent, fakeFault, fakeLog, fakeRows, withNode } from './fake-picture.ts';
import { MAJORITY_TERMS, MINORITY_TERMS, partitionedUnderLoad } from './loaded-scenes.ts';

type Frame = readonly [second: number, status: ClusterStatus, ...events: (Partial<ClusterEvent> & { text: string })[]];

const RATE = 50;
const FAULT_SECOND = 48;
const seconds = (from: number, to: number): readonly number[] => Array.from({ length: to - from }, (_, i) => from + i);
const healthyAt = (second: number): ClusterStatus =>
  fakeClusterStatus(5, MAJORITY_TERMS.slice(0, RATE * second + 2), RATE * second + 1);
const won = (node: string, term: number): Frame[2] => ({
  text: `won term ${term} with 3 of 5 votes in 12 ms`,
  kind: 'role',
  node: asNodeId(node),
});
const typed = (text: string): Frame[2] => ({ text, kind: 'command', node: null });

function killed(ids: readonly string[], role: 'candidate' | 'pre-candidate', votes: readonly string[]): ClusterStatus {
  let status = healthyAt(FAULT_SECOND - 1);
  for (const { id } of status.nodes)
    status = ids.includes(id) ? withNode(status, id, { state: 'down' }) : withNode(status, id, {}, { leader: null });
  for (const id of role === 'candidate' ? votes.slice(0, 1) : votes) {
    const election = { elapsedMs: asMillis(300), timeoutMs: asMillis(700) };
    const term = asTerm(role === 'candidate' ? 2 : 1);
    status = withNode(status, id, {}, { role, term, election, votes: { granted: votes.map(asNodeId), refused: [] } });
  }
  return { ...status, leader: null, faults: ids.map((id, i) => fakeFault(i + 1, `kill ${id}`)) };
}

function partitionedAt(second: number): ClusterStatus {
  const log = fakeLog(MAJORITY_TERMS.slice(0, RATE * second + 2), RATE * second);
  return ['n1', 'n2', 'n3'].reduce((status, id) => withNode(status, id, {}, log), partitionedUnderLoad());
}

const BUSY = seconds(0, FAULT_SECOND).map(
  (second): Frame => (second === 0 ? [0, healthyAt(0), won('n1', 1)] : [second, healthyAt(second)]),
);
const IDLE = withNode(fakeClusterStatus(5, [1]), 'n1', {}, { keys: 0, revision: asRevision(0) });
const NO_QUORUM = killed(['n1', 'n2', 'n3'], 'pre-candidate', ['n4', 'n5']);
const CUT = { ...healthyAt(FAULT_SECOND), leader: null, faults: partitionedUnderLoad().faults };

export const SCENES = {
  idle: [
    [0, IDLE, won('n1', 1)],
    [10, IDLE],
  ],
  traffic: BUSY,
  election: [...BUSY, [FAULT_SECOND, killed(['n1'], 'candidate', ['n3', 'n2']), typed('kill n1')]],
  partitioned: [
    ...BUSY,
    [FAULT_SECOND, CUT, typed('partition n1,n2,n3 / n4,n5')],
    [FAULT_SECOND + 1, partitionedAt(FAULT_SECOND + 1), won('n1', 2)],
    ...seconds(FAULT_SECOND + 2, 71).map((second): Frame => [second, partitionedAt(second)]),
  ],
  'no-quorum': [
    ...BUSY,
    [FAULT_SECOND, NO_QUORUM, typed('kill n1'), typed('kill n2'), typed('kill n3')],
    ...seconds(FAULT_SECOND + 1, 55).map((second): Frame => [second, NO_QUORUM]),
  ],
} satisfies Record<string, readonly Frame[]>;

export async function playScene(name: keyof typeof SCENES, size: Size): Promise<ConsoleSession> {
  const session = new ConsoleSession({ size });
  const { cluster, store } = session;
  const logs = [MAJORITY_TERMS, MINORITY_TERMS].map((terms) =>
    fakeRows(terms).map((row) => ({ ...row, text: `put k${(row.index % 6) + 1} "${row.index}"` })),
  );
  cluster.rowsOf = (node) => logs[Number(node >= 'n4')] ?? [];
  if (name !== 'idle') store.put({ key: 'user:42', value: '{"name":"Ann"}' });
  let seq = 0;
  for (const [second, frame, ...told] of SCENES[name] as readonly Frame[]) {
    const [now, wall] = [second * 1_000, FAKE_NOW + second * 1_000];
    const status = { ...frame, nodes: frame.nodes.map((node) => ({ ...node, seenAt: now })) };
    const revision = status.nodes[0]?.status?.revision ?? 0;
    for (let i = 5; i >= 0 && revision > 6; i -= 1)
      store.put({ key: `traffic/1fce/k${i + 1}`, value: `#${revision - i}` }, asRevision(revision - i));
    cluster.setClusterStatus(status);
    const events = told.map((event) => fakeEvent(++seq, event.text, { ...event, time: wall }));
    await session.send({ type: 'data', status, ownsNodes: true, checks: fakeChecks(), events, dropped: 0, now, wall });
  }
  return session;
}
