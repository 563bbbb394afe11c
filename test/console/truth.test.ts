/**
 * What the console states about a cluster, checked against the real logs of simulated nodes under
 * random faults.
 */

import { expect, it } from 'vitest';
import { asLogIndex, asTerm, type NodeId } from '../../src/base/brand.ts';
import { createSeededRandom } from '../../src/base/random.ts';
import type { ClusterAction } from '../../src/cluster/actions.ts';
import type { ClusterStatus, ObservedNode } from '../../src/cluster/driver.ts';
import { UTF8_GLYPHS } from '../../src/console/drawing/theme.ts';
import { drawLogBlocks } from '../../src/console/widgets/log-blocks.ts';
import { logMatrixCellAt } from '../../src/explain/log-cells.ts';
import { VirtualEnvironment } from '../../src/lab/scenario/virtual-environment.ts';
import type { LogRow } from '../../src/protocol/status/status.ts';
import { consoleState, screenText } from '../support/console-state.ts';
import { searchCases } from '../support/search-size.ts';

const SEEDS = searchCases([1, 2, 3, 4], [1, 2]);
const STEPS = 120;

type Logs = ReadonlyMap<NodeId, readonly LogRow[]>;

/** How often each hard case has occurred. */
type Seen = Record<'doomed' | 'rivals' | 'inferred' | 'commands' | 'holders', number>;

interface Run {
  readonly seed: number;
  readonly seen: Seen;
  /** The entries that were drawn as lost. */
  readonly doomed: Map<string, { readonly index: number; readonly term: number }>;
  readonly isCommitted: (index: number, term: number) => boolean;
}

interface Moment {
  readonly status: ClusterStatus;
  readonly real: Logs;
  readonly loaded: Logs;
}

async function readLogs(env: VirtualEnvironment): Promise<Logs> {
  const running = env.driver
    .status()
    .nodes.filter(({ state, status }) => state !== 'down' && status !== null);
  const read = (id: NodeId): Promise<readonly LogRow[]> =>
    env.driver.logRows(id, asLogIndex(1), 10_000);
  return new Map(await Promise.all(running.map(async ({ id }) => [id, await read(id)] as const)));
}

/**
 * Hits the leader often, and a new one at once: entries that it has not committed yet are the hard
 * case.
 */
function chooseAction(
  status: ClusterStatus,
  pick: (count: number) => number,
  isNewLeader: boolean,
): ClusterAction | null {
  const ids = status.nodes.map(({ id }) => id);
  const leader = status.leader;
  const other = ids[pick(ids.length)];
  if (leader === null || other === undefined) {
    return pick(12) === 0 ? { type: 'heal', fault: null } : null;
  }

  const side = [...new Set([leader, other])];
  const cut: ClusterAction = {
    type: 'partition',
    groups: [side, ids.filter((id) => !side.includes(id))],
    forMs: null,
  };

  const kill: ClusterAction = { type: 'kill', nodes: [leader], forMs: null };
  if (isNewLeader) return [kill, kill, null][pick(3)] ?? null;

  return [cut, cut, kill, { type: 'heal', fault: null } as const][pick(10)] ?? null;
}

/**
 * Each row of the Log view's table lists exactly the nodes that have this entry. Returns the number
 * of rows.
 */
function checkTable(status: ClusterStatus, real: Logs): number {
  const text = screenText({ ...consoleState({ columns: 120, rows: 60 }, status), view: 'log' });
  const rows = [...text.matchAll(/^│[ ▸]+(\d+) +(\d+) +((?:n\d|·).*)│$/gm)];
  for (const [, index, term, on] of rows) {
    for (const [id, log] of real) {
      const isKnown =
        Number(index) >= (status.nodes.find((node) => node.id === id)?.status?.tail.first ?? 0);
      const isListed = on?.includes(id);
      const has = log[Number(index) - 1]?.term === Number(term);
      if (isListed ? !has : has && isKnown) {
        expect.fail(`${id} at entry ${index} of term ${term}:\n${text}`);
      }
    }
  }

  return rows.length;
}

/** Each cell of the log matrix has the term and the state of the node's real entry. */
function checkCells(
  { seed, seen, doomed, isCommitted }: Run,
  { status, real, loaded }: Moment,
  node: ObservedNode,
): void {
  const rows = real.get(node.id);
  if (rows === undefined || node.status === null) return;

  expect(logMatrixCellAt(node, rows.length + 1, { status, loaded }).state).toBe('absent');
  for (const { index, term } of rows) {
    const cell = logMatrixCellAt(node, index, { status, loaded });
    const isWrong =
      (cell.term !== 0 && cell.term !== term) ||
      cell.state === 'absent' ||
      (cell.state === 'committed' && !isCommitted(index, term));
    if (isWrong) {
      expect.fail(
        `seed ${seed}: entry ${index} of term ${term} on ${node.id} is drawn as ${JSON.stringify(cell)}`,
      );
    }
    if (cell.state === 'doomed') doomed.set(`${index} ${term}`, { index, term });
    if (cell.term !== 0 && index < node.status.tail.first) seen.inferred += 1;
    const led = status.leader === null ? undefined : real.get(status.leader)?.[index - 1];
    if (led !== undefined && led.term !== term && cell.state === 'logged') seen.rivals += 1;
  }
}

/** Each command in the node's blocks is stored there, and is committed if it is drawn so. */
function checkBlocks(
  { seen, isCommitted }: Run,
  { status, real }: Moment,
  node: ObservedNode,
): void {
  const rows = real.get(node.id);
  if (rows === undefined || node.status === null) return;

  const [row = []] = drawLogBlocks(
    { logs: { status, loaded: real }, glyphs: UTF8_GLYPHS, width: 190 },
    [node],
  ).rows;

  for (const { text, inverse } of row) {
    const [, term, value] = /T(\d+) k=(\d+)(?![\d…])/.exec(text) ?? [];
    if (term === undefined) continue;
    const stored = rows.filter(
      (each) => each.term === Number(term) && each.text === `put k "${value}"`,
    );
    expect(stored.some((each) => !inverse || isCommitted(each.index, each.term))).toBe(true);
    seen.commands += 1;
  }
}

/** Returns false if no other node leads by the time `end`. */
async function runUntilNewLeader(
  env: VirtualEnvironment,
  former: NodeId | null,
  end: number,
): Promise<boolean> {
  while (await env.step(end)) if (![null, former].includes(env.driver.leader())) return true;
  return false;
}

async function runSeed(seed: number, seen: Seen): Promise<void> {
  const random = createSeededRandom(seed);
  const pick = (count: number): number => random.integer(0, count);
  const env = await VirtualEnvironment.open({ nodes: 5, snapshotEntries: null }, seed);
  const doomed: Run['doomed'] = new Map();
  const isCommitted = (index: number, term: number): boolean =>
    env.invariants.isCommitted({ index: asLogIndex(index), term: asTerm(term) });
  const run: Run = { seed, seen, doomed, isCommitted };
  let isNewLeader = false;
  for (let step = 0; step < STEPS; step += 1) {
    const status = env.driver.status();
    const real = await readLogs(env);
    // The console has loaded only some entries of some nodes.
    const loaded = new Map(
      [...real].map(([id, rows]) => [id, rows.slice(pick(rows.length + 1)).slice(0, pick(20))]),
    );
    for (const node of status.nodes) {
      checkCells(run, { status, real, loaded }, node);
      checkBlocks(run, { status, real, loaded }, node);
    }
    if (step % 8 === 0) seen.holders += checkTable(status, real);
    const action = chooseAction(status, pick, isNewLeader);
    if (action !== null) await env.run(env.driver.act(action));
    for (let i = pick(4); i > 0; i -= 1) {
      env.driver.kv.put('k', String(step * 10 + i), { deadlineMs: 300 }).catch(() => {});
    }
    isNewLeader = await runUntilNewLeader(env, status.leader, env.now + 10 + pick(500));
  }

  await env.run(env.driver.act({ type: 'heal', fault: null }));
  await env.pass(5_000);
  expect(
    [...doomed.values()].filter(({ index, term }) => isCommitted(index, term)),
    `seed ${seed}`,
  ).toEqual([]);

  seen.doomed += doomed.size;
}

it('draws only stored entries, and marks as lost only those that are never committed', async () => {
  const seen: Seen = { doomed: 0, rivals: 0, inferred: 0, commands: 0, holders: 0 };
  for (const seed of SEEDS) await runSeed(seed, seen);
  for (const [name, count] of Object.entries(seen)) expect(count, name).toBeGreaterThan(0);
}, 60_000);
