/** The keys of the first view, on simulated nodes. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import { announceStaleKeys } from '../../../src/console/launch/spoken-keys.ts';
import { ConsoleSession } from '../../support/console-session.ts';
import { screenText } from '../../support/console-state.ts';
import { SimulatedConsole } from '../../support/simulated-console.ts';

const SIZE = { columns: 120, rows: 40 };

/** n1 leads three nodes, and `color` is red on all of them. */
async function open(otherKeys = 0): Promise<SimulatedConsole> {
  const cluster = await SimulatedConsole.open(SIZE, 3);
  await cluster.env.run(
    Promise.all(Array.from({ length: otherKeys }, (_, i) => cluster.driver.kv.put(`a${i}`, 'v'))),
  );
  await play(cluster, 'transfer n1', 'put old 1', 'put color red');
  return cluster;
}

async function play(cluster: SimulatedConsole, ...lines: readonly string[]): Promise<string> {
  for (const line of lines) {
    await cluster.type(line);
    await cluster.pass(700);
  }
  return cluster.session.text;
}

it('shows both sides of a partition, also in the past, and one column after the heal', async () => {
  const cluster = await open();
  const split = await play(cluster, 'isolate n3', 'del old', 'put new 2', 'put color blue');
  expect(split).toMatch(
    /n1 n2 +╳ n3 \(stale\).*\n│◆color +blue +╳ red .*\n│ new +2 +╳ \(not there\).*\n│ old +\(deleted\) +╳ 1 /,
  );

  const { status, wall } = cluster.session.state;
  await play(cluster, 'heal', 'put color green');
  expect(await cluster.pass(4_500)).toMatch(/│ color +green +rev \d/);
  const moment = { wall, status, events: [], checks: null, place: { count: 0, of: 0 } };
  await cluster.session.send({ type: 'moment', move: 'here', moment });
  expect(await cluster.pass(200)).toMatch(/│ color +blue +╳ red /);
  expect(screenText({ ...cluster.session.state, replay: true })).toContain(
    'Keys are not recorded.',
  );
});

it('compares the keys of a large store one by one', async () => {
  expect(await play(await open(70), 'isolate n3', 'put color blue')).toMatch(
    /color +blue +╳ red .*\n(.*\n)?│ a\d+ +v +╳ v /,
  );
});

it('opens a column for a node that is far behind, but not for ordinary lag or a dead node', async () => {
  const cluster = await open();
  await play(cluster, 'link n1 n3 --delay 200ms');
  cluster.hasTraffic = true;
  for (let i = 0; i < 10; i += 1) expect(await cluster.pass(400)).toMatch(/color +red +rev/);
  cluster.hasTraffic = false;
  await play(cluster, 'heal', 'link n1 n3 --drop 1 --only append', 'put color blue');
  expect(await cluster.pass(4_500)).toMatch(/color +blue +│ red /);
  expect(await play(cluster, 'kill n3')).toMatch(/color +blue +rev/);
});

it('shows no value for a node that does not answer', async () => {
  const cluster = await open();
  await play(cluster, 'isolate n3');
  const kv = cluster.driver.kv.wrap(
    () => (method, params, options) =>
      options.node === 'n3'
        ? Promise.reject(new RpcError('NO_QUORUM'))
        : cluster.env.peek(null)(method, params, options),
  );

  const other = new ConsoleSession({ size: SIZE }, { ...cluster.driver, kv });
  expect(await other.send({ type: 'clock', now: 0, wall: 0 })).toMatch(
    /color +red +╳ \(no answer\)/,
  );

  expect(await play(cluster, 'pause n3')).toMatch(/color +red +╳ \(paused\)/);
});

it('tells a screen reader once which values differ', async () => {
  const cluster = await open();
  await play(cluster, 'isolate n3', 'put color blue');
  const kv = cluster.driver.kv.wrap(
    () => (method, params, options) =>
      cluster.env.peek(options.node ?? null)(method, params, options),
  );

  const said: string[] = [];
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const stop = announceStaleKeys({ ...cluster.driver, kv }, (text) => said.push(text));
  await vi.advanceTimersByTimeAsync(3_000);
  stop();
  expect(said).toEqual(['The key color is "blue" on n1, but "red" on n3.']);
});

it('gives rows to the plots only once they have data', async () => {
  const cluster = await open();
  await cluster.session.send({ type: 'resize', size: { columns: 170, rows: 52 } });
  expect(cluster.session.text).not.toContain('DISK SYNC');
  await play(cluster, 'disk n2 --slow 80ms', 'put color blue');
  await cluster.pass(4_000);
  for (let second = 0; second < 4; second += 1) {
    await play(cluster, 'put color red');
    await cluster.pass(1_000);
  }

  expect(cluster.session.text).toMatch(
    /DISK SYNC TIME n2 \d{2,3}ms.*\n(│.*\n){4}╰─ ! fault {2}\+ healed {2}● election/,
  );
});
