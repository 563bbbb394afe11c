import { expect, it } from 'vitest';
import { asLogIndex } from '../../../src/base/brand.ts';
import { fixedResult } from '../../../src/commands/gate.ts';
import { SpokenJourney } from '../../../src/console/launch/spoken-journey.ts';
import { ConsoleSession } from '../../support/console-session.ts';
import { expectJourney, TracedCluster } from '../../support/traced-cluster.ts';

it('finds the entry of each kind of write among those of other writes', async () => {
  const cluster = await TracedCluster.open({ nodes: 3 });
  cluster.startTraffic(20);
  for (const [line, text] of [
    ['put a 1', 'put a "1"'],
    ['cas a 1 2', 'cas a "1"'],
    ['cas a 7 8', 'cas a "7"'],
    [`txn 'value(a) = 2' then 'put b 3'`, 'put b "3"'],
    ['rename b c', 'put c'],
    ['del a', 'delete a'],
    ['at leader del c', 'delete c'],
    ['lease grant 60', 'grant lease'],
    ['compact 3', 'compact'],
  ] as const) {
    const { leader, index } = expectJourney(await cluster.type(line));
    const [row] = await cluster.env.driver.logRows(leader, asLogIndex(index), 1);
    expect(row?.text, line).toContain(text);
  }

  const { found } = cluster;
  expect(await cluster.type('get a')).toBe(found);
});

it('traces only the leader, only for a typed write and for at most three seconds, and adds nothing to Messages', async () => {
  const cluster = await TracedCluster.open({ nodes: 3 });
  await cluster.run('put x 0');
  await cluster.type('get x', 0);
  expect(cluster.detailed.size).toBe(0);
  await cluster.type('put x 1');
  expect(cluster.detailed.size).toBe(0);
  await cluster.run(`pause ${cluster.followers[0]}`);
  const { leader } = expectJourney(await cluster.type('put x 2'));
  expect([...cluster.detailed]).toEqual([leader]);
  await cluster.env.pass(3_000);
  expect(cluster.detailed.size).toBe(0);
  expect(cluster.watch.read().rows.filter(({ type }) => type === 'message')).toEqual([]);
});

it('lets only the first write to a leader wait for the subscription', async () => {
  const cluster = await TracedCluster.open({ nodes: 3 });
  cluster.subscribeDelayMs = 500;
  expectJourney(await cluster.type('put x 1', 1_000));

  const startedAt = cluster.env.now;
  await cluster.type('put x 2', 0);
  expect(cluster.env.now - startedAt).toBeLessThan(50);
  await cluster.env.pass(800);
  expect(cluster.found).toBe('start-not-traced');
});

it('lets the first write wait for at most a second', async () => {
  const cluster = await TracedCluster.open({ nodes: 3 });
  cluster.subscribeDelayMs = 5_000;
  const startedAt = cluster.env.now;
  await cluster.type('put x 1', 0);
  expect(cluster.env.now - startedAt).toBeGreaterThanOrEqual(1_000);
  expect(cluster.env.now - startedAt).toBeLessThan(1_050);
});

it.each([
  ['a chunk of their own', () => 0],
  ['one chunk', null],
])('lets no command overtake the waiting write, with keys in %s', async (_, gap) => {
  const cluster = await TracedCluster.open({ nodes: 3 });
  cluster.subscribeDelayMs = 500;
  const sent: string[] = [];
  const { driver } = cluster;
  const session = new ConsoleSession(
    {},
    {
      ...driver,
      kv: driver.kv.wrap((call) => (method, params, options) => {
        if ('key' in params && params.key === 'x') sent.push(method);
        return call(method, params, options);
      }),
      act: (action, options) => {
        sent.push(action.type);
        return driver.act(action, options);
      },
    },
  );

  await session.type([':cas x 0 1', 'enter', ':put x 2', 'enter', ':get x', 'enter'], gap);
  await session.type([`:kill ${cluster.followers[0]}`, 'enter'], gap);
  expect(sent).toEqual([]);
  await cluster.env.pass(600);
  await session.expireTimers();
  expect(sent.slice(0, 1)).toEqual(['kv.cas']);
  expect(sent.filter((name) => name !== 'kill')).toEqual(['kv.cas', 'kv.put', 'kv.get']);
  expect(sent).toContain('kill');
});

it('gives the reason why a write has no journey', async () => {
  const cluster = await TracedCluster.open({ nodes: 3 });
  expect(await cluster.type(`at ${cluster.followers[0]} put x 1`)).toBe('refused');
  // At the first level, a time to live needs a lease.
  const upgrading = await TracedCluster.open({ nodes: 3, isBare: true });
  expect(await upgrading.type('put x 1 --ttl 60s')).toBe('several-entries');
  expect(await cluster.type(`txn 'get x'`)).toBe('no-entry');
  await cluster.run('isolate leader');
  expect(await cluster.type('put x 2')).toBe('leader-changed');
  await cluster.run('isolate leader');
  expect(await cluster.type('put x 3 --deadline 200ms')).toBe('unknown-outcome');
  const forbidden = await TracedCluster.open({ nodes: 3, isForbidden: true });
  expect(await forbidden.type('put x 1')).toBe('no-admin-token');
});

it('prints the sentences for a screen reader, even if they are asked for before the trace arrives', async () => {
  const { driver, clock, env } = await TracedCluster.open({ nodes: 3 });
  const said: string[] = [];
  const spoken = new SpokenJourney(driver, clock, (text) => said.push(text));
  const put = async (): Promise<void> => {
    const observed = spoken.observeCommand();
    const result = {
      lines: [],
      json: await env.run(observed.driver.kv.put('x', '1')),
      exit: 0,
    } as const;
    observed.onResult(fixedResult(result), result);
  };

  await put();
  await env.pass(200);
  expect(said.splice(0)).toEqual([expect.stringContaining('type J and press Enter')]);
  await put();
  expect(spoken.answer()).toEqual([expect.stringContaining('waiting')]);
  await env.pass(200);
  expect(said.filter((line) => /^Step \d of 5/.test(line))).toHaveLength(5);
});
