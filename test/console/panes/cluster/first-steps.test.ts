import { expect, it } from 'vitest';
import type { State } from '../../../../src/console/state/state.ts';
import { buildKeymap } from '../../../../src/console/terminal/key-preferences.ts';
import { screenText } from '../../../support/console-state.ts';
import { SimulatedConsole } from '../../../support/simulated-console.ts';

it.each([
  [80, 24],
  [120, 29],
  [120, 40],
])('shows the next step until the experiment is over at %ix%i', async (columns, rows) => {
  const cluster = await SimulatedConsole.open({ columns, rows });
  expect(cluster.session.text).toMatch(
    /1\. Write a key +:put hello world.*term +goes up.*commit +last entry that cannot be lost/s,
  );
  await cluster.type('put hello world');
  expect(await cluster.pass(1_000)).toMatch(/hello +world.*2\. Choose the leader/s);
  const { leader, nodes } = cluster.driver.status();
  const moves = Array<string>(nodes.findIndex(({ id }) => id === leader)).fill('right');
  expect(await cluster.press(...moves)).toMatch(/Choose the leader +✓.*3\. Kill it +f, then k/s);
  await cluster.press('f');
  await cluster.pass(1_000);
  await cluster.press('k');
  expect(await cluster.pass(2_000)).toMatch(/4\/5 up.*4\. Play the election +P/s);
  await cluster.type('why leader');
  expect(await cluster.press('escape')).toMatch(/6\. Bring it back +u/);
  await cluster.press('u');
  expect(await cluster.pass(2_000)).toMatch(
    /hello +world.*1\. Follow a write +:put x 1, then J.*2\. Split the cluster +f, then m/s,
  );
  await cluster.press('f');
  await cluster.pass(1_000);
  await cluster.press('m');
  expect(await cluster.pass(2_000)).toContain('╳╳╳');
  await cluster.press('H');
  expect(await cluster.pass(4_000)).toMatch(
    /Split the cluster +✓.*3\. Take a lesson +raftkv-tui learn/s,
  );

  await cluster.type('put x mine');
  expect(await cluster.pass(1_000)).toMatch(/x +mine.*hello +world/s);
  expect(cluster.session.text).not.toContain(':put x 1');
  for (const key of ['y', 'z']) await cluster.type(`put ${key} 1`);
  expect(await cluster.pass(1_000)).not.toMatch(/│ \d\. /);
});

it('offers an election only after one has been won', async () => {
  const cluster = await SimulatedConsole.open({ columns: 120, rows: 40 }, 3);
  const { leader, nodes } = cluster.driver.status();
  const follower = nodes.find(({ id }) => id !== leader)?.id;
  await cluster.type('put hello world');
  await cluster.type(`kill ${follower}`);
  expect(await cluster.pass(2_000)).toMatch(/2\. Kill a follower +✓.*3\. Bring it back +u/s);
  expect(cluster.session.text).not.toMatch(/Play the election|Ask who won/);

  await cluster.press('u');
  expect(await cluster.pass(2_000)).toMatch(/3\. Kill it +f, then k/);
  expect(await cluster.type('kill leader')).toMatch(/Kill it +✓.*4\. Bring it back/s);
  expect(await cluster.pass(2_000)).toMatch(/Play the election.*Ask who won/s);
});

it('offers only what the console may do', async () => {
  const { state } = (await SimulatedConsole.open({ columns: 120, rows: 40 })).session;
  const stepsWith = (changes: Partial<State>): string =>
    screenText({ ...state, ...changes })
      .match(/(?<=│ \d\. )\w+/g)
      ?.join(' ') ?? '';

  expect(stepsWith({})).toBe('Write Choose Kill Bring');
  expect(stepsWith({ capabilities: new Set() })).toBe('Choose Explain Write');
  expect(stepsWith({ writable: false })).toBe('Choose Explain Allow');
  expect(stepsWith({ writable: false, pinned: 'Read-only.' })).toBe('Choose Explain');
  expect(stepsWith({ replay: true })).toBe('');
  expect(stepsWith({ narration: 'A scenario runs.' })).toBe('');
  const { keymap } = buildKeymap(new Map([['up', 'k']]));
  expect(screenText({ ...state, keymap })).toContain('f, then Enter');
});
