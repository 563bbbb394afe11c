/**
 * Plays the fault menu on simulated nodes. Whatever the console says must be true, in every view.
 */

import { expect, it } from 'vitest';
import { createSeededRandom } from '../../src/base/random.ts';
import type { FaultMenuItem } from '../../src/console/panes/fault-menu/items.ts';
import { listOutages } from '../../src/console/state/phases.ts';
import { openPlay, TIMEOUT_MS } from '../support/fault-play.ts';
import { checkSpares, followAdvice } from '../support/figure-rules.ts';
import { FRAME_MS, type LocalConsole } from '../support/local-console.ts';
import { RUNS_LONG_SEARCHES, searchCases, searchSize } from '../support/search-size.ts';
import { readView, readWhy } from '../support/view-rules.ts';

const open = (seed = 1) => openPlay(seed, RUNS_LONG_SEARCHES);

/** Holds what the console has said of one item against what then happened. */
function* checkAccount(
  { commits, events, session: { state } }: LocalConsole,
  item: FaultMenuItem,
  since: number,
): Generator<string> {
  const hasElection = events.some(
    ({ raft, time }) => time > since && raft?.type === 'role' && raft.role === 'leader',
  );

  if (hasElection && !/election|new leader|becomes leader/.test(item.preview)) {
    yield 'the preview names no election, but one followed';
  }

  const gapMs = Math.max(
    ...commits.map((at, i) => (at > since ? at - (commits[i - 1] ?? at) - FRAME_MS : 0)),
  );

  const outageMs = listOutages(state.metrics.phases).reduce(
    (sum, { from, to }) => sum + (to ?? state.wall) - (from ?? 0),
    0,
  );

  if (Math.abs(outageMs - gapMs) > 2 * FRAME_MS + 1) {
    yield `the outage is ${Math.round(outageMs)} ms, but the gap in commits ${Math.round(gapMs)} ms`;
  }

  if (item.group === 'cluster') return;
  if (!/ faults +[^ │]/.test(readView(state, 'overview'))) yield 'the timeline omits the fault';

  // Faults names the nodes for which `all` stands.
  const othersOf = (node: string) =>
    state.status.nodes.map(({ id }) => id).filter((id) => id !== node);
  const line = item.line.replace(
    /^link (\S+) all/,
    (_, node) => `link ${node} ${othersOf(node).join()}`,
  );
  if (!readView(state, 'faults').split('\n').slice(0, 10).join().includes(line)) {
    yield 'Faults does not list the fault as the menu names it';
  }
}

const sample = await open();
const ITEMS = ['leader', 'follower'].flatMap((role) =>
  sample.menu(sample.find(role)).map(({ key, label }) => ({ key, label, role })),
);
/** `npm test` plays each item once, on the two roles in turn. */
const ONCE_EACH = [...Map.groupBy(ITEMS, ({ key }) => key).values()].flatMap(
  (plays, i) => plays[i % plays.length] ?? [],
);

it.each(searchCases(ITEMS, ONCE_EACH))(
  'tells the truth about $label on a $role, and about its end',
  async ({ key, role }) => {
    const play = await open();
    const { cluster } = play;
    const node = play.find(role);
    const menu = play.menu(node);
    const since = cluster.env.now;
    const item = menu.find((each) => each.key === key) ?? expect.fail(key);
    await play.run(item.line);
    play.note(checkAccount(cluster, item, since));

    // The fault has added its end to the menu: restart, resume or heal.
    const end =
      role === 'leader'
        ? 'undo'
        : play.menu(node).find((each) => menu.every((old) => old.key !== each.key))?.line;

    if (cluster.status.faults.length > 0) await play.run(end ?? 'heal');
    await play.finish();
  },
  TIMEOUT_MS,
);

const SPARE_CASES = ITEMS.flatMap((item) => [true, false].map((isIdle) => ({ ...item, isIdle })));

it.each(
  RUNS_LONG_SEARCHES
    ? SPARE_CASES
    : SPARE_CASES.filter(({ key, role, isIdle }) => key === 'w' && role === 'follower' && isIdle),
)(
  'survives as many failures as it says after $label on a $role (idle: $isIdle)',
  async ({ key, role, isIdle }) => {
    const play = await open();
    play.cluster.isIdle = isIdle;
    await play.cluster.type(
      play.menu(play.find(role)).find((each) => each.key === key)?.line ?? expect.fail(key),
    );
    await play.settle(6_000);
    play.note(await checkSpares(play.cluster));
    await play.finish();
  },
  TIMEOUT_MS,
);

it(
  'counts one outage from the kill of all nodes until they have started',
  async () => {
    const play = await open();
    for (const line of ['kill all', 'undo']) await play.run(line);
    if (listOutages(play.cluster.session.state.metrics.phases).length !== 1) {
      play.note(['the outage is counted in parts']);
    }
    await play.run('restart all');
    await play.finish();
  },
  TIMEOUT_MS,
);

it(
  'agrees with doctor after several faults on leaders',
  async () => {
    const play = await open();
    for (const fault of ['isolate', 'pause', 'isolate']) {
      for (const line of [`${fault} leader`, 'heal']) await play.run(line);
    }
    await play.finish();
  },
  TIMEOUT_MS,
);

it(
  'explains a refused election, and does not give its reason to a later one',
  async () => {
    const play = await open();
    const node = play.find('follower');
    await play.run(`elect ${node}`);
    expect.soft(readWhy(play.cluster, node)).toMatch(/refused: .* still got heartbeats/);
    await play.run(`transfer ${node}`);
    expect(readWhy(play.cluster, 'leader')).toMatch(/started an election .*transfers leadership/);
    await play.finish();
  },
  TIMEOUT_MS,
);

it.each(Array.from({ length: searchSize(30, 1) }, (_, i) => i + 1))(
  'tells the truth about the pair of faults of seed %i',
  async (seed) => {
    const play = await open(seed);
    const random = createSeededRandom(seed);
    const pick = <T>(list: readonly T[]): T =>
      list[random.integer(0, list.length)] ?? expect.fail('The list is empty.');
    const lines: string[] = [];
    for (let i = 0; i < 2; i += 1) {
      const { line } = pick(
        play.menu(pick(play.cluster.status.nodes).id).filter(({ group }) => group !== 'cluster'),
      );
      lines.push(line);
      await play.run(line);
    }

    if (seed % 2 === 0) play.note(await followAdvice(play.cluster));
    while (play.cluster.status.faults.length > 0) {
      await play.run(`heal ${pick(play.cluster.status.faults).id}`);
    }

    if (play.claims.size > 0) play.note([`after ${lines.join(' and ')}`]);
    await play.finish();
  },
  TIMEOUT_MS,
);
