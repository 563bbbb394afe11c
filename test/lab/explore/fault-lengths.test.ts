/**
 * Which leases and timers stretch a fault, how long a run may wait, and what the verdict says about
 * both.
 */
import assert from 'node:assert/strict';
import { describe, expect, it, vi } from 'vitest';
import type { RaftKvClient } from '../../../src/cli/client-library.ts';
import {
  type ExploreOptions,
  type ExploreResult,
  explore,
  type World,
} from '../../../src/cli/testing/testing-library.ts';
import { RUNS_LONG_SEARCHES } from '../../support/search-size.ts';
import { SLOW_PROGRAMS } from './slow-programs.ts';

type Test = (world: World) => unknown;
type Main = (client: RaftKvClient) => unknown;

vi.setConfig({ testTimeout: 600_000 });
const search = (test: Test, options: ExploreOptions): Promise<ExploreResult> =>
  explore(test, { log: () => {}, file: false, combinations: 0, ...options });
const PAUSES: ExploreOptions = { faults: ['pause-after'] };

/** Fails if a fault lets the session expire. */
function session({
  ttlMs = 100_000,
  before,
  other,
}: {
  ttlMs?: number;
  before?: Main;
  other?: Main;
} = {}): Test {
  return async (world) => {
    if (other !== undefined) await world.spawn('other', other);
    const written = await world.spawn('web', async (client) => {
      await before?.(client);
      return client.put('session', '', { lease: await client.grantLease(ttlMs) });
    });
    await world.sleep(10_000);
    await world.heal();
    if (written !== undefined) assert.ok((await world.client().get('session')).kv, 'expired');
  };
}

type Case = readonly [program: string, limit: ExploreOptions];
const ALL = Object.keys(SLOW_PROGRAMS).map((name): Case => [name, {}]);
const SOME: readonly Case[] = [
  ['a session', { faults: ['cut-off'] }],
  ['a claim with a lease', { faults: ['lose-reply', 'pause'] }],
];

it.each(RUNS_LONG_SEARCHES ? ALL : SOME)('tells the two forms apart: %s', async (name, limit) => {
  const { advised, options, test } = SLOW_PROGRAMS[name] ?? expect.fail(name);
  const all = { ...options, ...advised, ...limit };
  await expect(search((world) => test(world, false), all)).rejects.toThrow(
    /^AssertionError.*reduced to 1 fault/s,
  );
  expect(await search((world) => test(world, true), all)).toMatchObject({ untried: [] });
});

describe('the timeout after a fault', () => {
  it('allows for the longest lease of at most an hour, and names its option', async () => {
    const main: Main = async (client) => {
      for (const ttlMs of [7_200_000, 20_000, 5_000]) await client.grantLease(ttlMs);
      await new Promise(() => {});
    };

    const run = (replay: string): Promise<unknown> =>
      search((world) => world.spawn('app', main), { replay, timeoutMs: 1_000 });
    await expect(run('delay at app#1')).rejects.toThrow(
      /^The test has not finished within 21s .*timeoutMs/,
    );

    await expect(run('no faults')).rejects.toThrow(
      /^The test has not finished within 1s .*timeoutMs/,
    );
  });

  it('is not replaced by the limit on calls while a program polls for the end of a lease', async () => {
    const main: Main = async (client) => {
      await client.grantLease(100_000);
      await new Promise((resolve) => setTimeout(resolve, 2_000));
      // The client refuses these calls itself, which makes them cheap.
      for (;;) await client.get('', { deadlineMs: -1 }).catch(() => null);
    };
    const run = (timeoutMs: number): Promise<ExploreResult> =>
      search((world) => world.spawn('app', main), { replay: 'delay at app#1', timeoutMs });
    expect((await run(1_000)).summary).toContain('more than 20,000 calls');
    await expect(run(5_000)).rejects.toThrow('more than 20,000 calls');
  });
});

describe('a lease that nothing renews', () => {
  it('stretches no fault of a lone program, and the summary names the outageMs that does', async () => {
    expect((await search(session(), PAUSES)).omissions).toEqual([
      expect.stringContaining('outageMs: 102000'),
    ]);
    await expect(search(session(), { ...PAUSES, outageMs: 102_000 })).rejects.toThrow('expired');
  });

  it.each<[string, Main]>([
    ['a lock', (client) => client.lock('name', { ttlMs: 70_000 })],
    [
      'a lease that the program renews',
      async (client) => client.keepLeasesAlive([(await client.grantLease(70_000)).id]),
    ],
    ['a timer', () => new Promise((resolve) => setTimeout(resolve, 71_000))],
  ])('is not outlasted together with %s', async (_, before) => {
    const { summary } = await search(session({ before }), { ...PAUSES, timeoutMs: 100_000 });
    expect(summary).toMatch(/The longest pause or cut-off lasted 72s\..*outageMs/);
  });

  it.each<[string, Main]>([
    ['a timer', () => void setInterval(() => {}, 1_000)],
    ['a mirror', (client) => client.mirror('claims/')],
  ])('is outlasted if another program has %s, and the report says so', async (_, other) => {
    await expect(search(session({ other }), PAUSES)).rejects.toThrow(
      /stretched from 62s to 102s.*outageMs/,
    );
  });

  it('is named if a fault of the usual length outlasts it', async () => {
    await expect(search(session({ ttlMs: 60_000 }), PAUSES)).rejects.toThrow(
      /lasted 62s.*lease of 1m .*outageMs/,
    );
  });
});

it('counts the time to live of a key as a lease that nothing renews', async () => {
  const test: Test = async (world) => {
    await world.spawn('web', (client) => client.update('session', () => '', { ttlMs: 60_000 }));
    await world.heal();
    assert.ok((await world.client().get('session')).kv, 'expired');
  };
  await expect(search(test, PAUSES)).rejects.toThrow(/lasted 62s.*lease of 1m .*outageMs/);
});

describe('an outage', () => {
  const other: Main = (client) => void setInterval(() => client.get('k').catch(() => null), 8_000);

  it('is stretched past timers, unless outageMs is set', async () => {
    const test = session({ ttlMs: 120_000, other });
    await expect(search(test, { faults: ['outage'] })).rejects.toThrow(
      /stretched from 90s to 144s.*outageMs/,
    );
    expect(await search(test, { faults: ['outage'], outageMs: 1_000 })).toMatchObject({
      isComplete: true,
    });
  });

  it('keeps its usual length with outageMs, so its report names the option faults', async () => {
    await expect(
      search(session({ ttlMs: 60_000, other }), { faults: ['outage'], outageMs: 1_000 }),
    ).rejects.toThrow(/lasted 90s.*leave 'outage' out of the option faults/);
  });
});

it('calls a loss stretched only if it is longer than usual', async () => {
  const test: Test = (world) =>
    world.spawn('app', (client) => client.put('k', '')).then(() => assert.fail('wrong'));
  await expect(search(test, { replay: 'lose-reply 9s at app#1' })).rejects.toThrow(
    /stretched .*'lose-reply' out of the option/,
  );
  await expect(search(test, { replay: 'lose-reply 1s at app#1' })).rejects.toThrow(
    /^AssertionError.*\n.*\nThis was a replay/,
  );
});

it.each<ExploreOptions>([{}, { maxRuns: 2 }])(
  "lists only the program's own calls as untried: %o",
  async (limit) => {
    const list: Main = (client) => client.entries('')[Symbol.asyncIterator]().next();
    const test: Test = (world) =>
      world.spawn('app', (client) => client.put('k', '').catch(() => list(client)));
    const { summary } = await search(test, { faults: ['lose-request'], ...limit });
    expect(summary.match(/\bapp [\w.]+/g)).toEqual([
      limit.maxRuns === undefined ? 'app entries' : 'app put',
    ]);
  },
);
