/** The last command and its answer, and `at`, on simulated nodes. */

import { expect, it } from 'vitest';
import { ConsoleSession } from '../../support/console-session.ts';
import { SimulatedConsole } from '../../support/simulated-console.ts';

async function open(): Promise<SimulatedConsole> {
  const cluster = await SimulatedConsole.open({ columns: 80, rows: 24 });
  for (const line of ['transfer n1', 'put color red']) {
    await cluster.type(line);
    await cluster.pass(500);
  }
  return cluster;
}

/** The screen with its rows joined, since an answer may be wrapped. */
async function ask(cluster: SimulatedConsole, line: string, waitMs = 200): Promise<string> {
  await cluster.type(line);
  return (await cluster.pass(waitMs)).replaceAll(/\s+/g, ' ');
}

it('keeps an answer beside the problems of the cluster, until Esc or the end of its fault', async () => {
  const cluster = await open();
  expect(await ask(cluster, 'get color', 4_500)).toMatch(
    /8 Shell.* › get color "red" .* All nodes follow n1/,
  );

  await cluster.env.run(
    cluster.driver.act({
      type: 'isolate',
      nodes: cluster.driver
        .status()
        .nodes.slice(4)
        .map(({ id }) => id),
      forMs: null,
    }),
  );

  expect(await cluster.pass(1_500)).toMatch(/› get color +"red".*\n n5 is cut off/);
  expect(await cluster.press('escape')).not.toContain('›');
  expect(await ask(cluster, 'kill n2')).toContain('› kill n2');
  await cluster.press('u');
  expect(await cluster.pass(1_000)).not.toContain('›');
});

it('asks one side of a partition, and explains its answers', async () => {
  const cluster = await open();
  expect(await ask(cluster, 'at n2 put color pink')).toContain(
    'Refused: n2 is not the leader. Nothing was written. write at n1',
  );

  expect(await ask(cluster, 'at n2 get color --consistency stale')).toContain(
    '"red" n2 is up to date',
  );

  await ask(cluster, 'partition n1,n2 / n3,n4,n5', 100);
  expect(await ask(cluster, 'at n1 put color grey --deadline 2s', 2_500)).toContain(
    '(unknown) n1 reaches 2 of 5 nodes, and a write needs 3. The write may still be committed, or be discarded; read the key',
  );

  await ask(cluster, 'put color blue', 1_000);
  expect(await ask(cluster, 'at n2 put color green')).toContain(
    'Refused: n2 reaches 2 of 5 nodes, and a write needs 3. Nothing was written.',
  );

  expect(await ask(cluster, 'at n2 get color')).toMatch(
    /this read needs 3\. --consistency stale reads/,
  );

  expect(await ask(cluster, 'at n2 get color --consistency stale')).toMatch(
    /"red" stale: n2 is \d entries behind/,
  );

  expect(await ask(cluster, 'at n2 kill n1')).toContain('kill cannot be sent to one node');
  await cluster.press('W');
  expect(await ask(cluster, 'at n3 put color green')).toContain('Read-only');
  expect(await ask(cluster, 'at n3 get color --consistency stale')).toContain('"blue"');
  await expect(
    cluster.session.driver
      .kvAt?.(cluster.driver.status().leader ?? expect.fail('no leader'))
      .put('a', 'b'),
  ).rejects.toThrow('Read-only');
});

it('makes a log conflict with the line that a refusal names, and offers to play the election', async () => {
  const cluster = await open();
  const line = 'at leader --isolate put x lost';
  await ask(cluster, 'isolate n5', 1_500);
  expect(await ask(cluster, 'at n5 put x lost')).toContain(
    `to cause a log conflict: heal, then ${line}`,
  );

  await ask(cluster, 'heal', 1_000);
  await cluster.press('W');
  expect(await ask(cluster, line)).toContain('Read-only');
  await cluster.press('W');
  await ask(cluster, 'at leader --isolate put');
  expect(cluster.driver.status().faults).toEqual([]);
  await cluster.press('escape');
  expect(await ask(cluster, `${line} --deadline 2s`, 2_500)).toMatch(
    /\(unknown\) n1 reaches 1 of 5 nodes/,
  );

  expect(await cluster.press('escape')).toMatch(/x=lost.*P play election.*H heal all/s);
  await ask(cluster, 'heal', 1_500);
  expect(await ask(cluster, 'get x')).toContain('(nil)');
});

it.each([
  ['why log repair', 'A follower may have entries of an old term'],
  ['add node', 'member add'],
])('answers %s', async (line, answer) => {
  expect(await new ConsoleSession().press(`:${line}`, 'enter')).toContain(answer);
});

it.each([
  ['2', false],
  ['tab', false],
  ['?', true],
  ['enter', true],
])('drops a success after %s, and keeps an error only beside a page', async (key, keepsError) => {
  const success = new ConsoleSession();
  const error = new ConsoleSession();
  expect(await success.press(':put color blue', 'enter', 'down')).toContain('› put color blue');
  expect(await success.press(key)).not.toContain('› put');
  expect(await success.press('escape', '8')).toMatch(/put color blue.*\n.*OK/);
  const screen = await error.press(':get a --rev 999', 'enter', key);
  expect(screen.includes('› get a')).toBe(keepsError);
});

it('drops a success after a click on a tab', async () => {
  const session = new ConsoleSession();
  await session.press(':put color blue', 'enter');
  expect(await session.click('2 Log')).not.toContain('› put');
});

it('keeps an answer that arrives after a change of the view', async () => {
  const cluster = await open();
  await cluster.press(':put a 1', 'enter', '2');
  expect(await cluster.pass(500)).toMatch(/› put a 1 +OK/);
});

it('names the command of an answer that comes after the next command was typed', async () => {
  const session = new ConsoleSession();
  session.store.put({ key: 'hello', value: 'world' });
  await session.type([':get hello', 'enter', ':put q 1', 'enter'], null);
  expect(session.text).toMatch(/› put q 1 +OK.*\n get hello: "world"/);
});
