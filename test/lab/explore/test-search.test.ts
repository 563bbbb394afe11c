import assert from 'node:assert/strict';
import crypto, { randomBytes, randomUUID } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import timers, { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  type ExploreOptions,
  explore,
  type World,
} from '../../../src/cli/testing/testing-library.ts';
import { loadScenario } from '../../../src/lab/debug/load-scenario.ts';
import { parseScenarioScript } from '../../../src/lab/scenario/script.ts';
import { RUNS_FULL_SEARCHES } from '../../support/search-size.ts';
import { KINDS, PROGRAMS } from './programs.ts';

type Test = (world: World) => unknown;
type Failure = Error & { readonly replay: string; readonly file: string };

vi.setConfig({ testTimeout: 120_000 });
const QUIET = { log: () => {}, file: false, budgetMs: 100_000 } as const;
const ONCE = { ...QUIET, replay: 'no faults' };

const failureOf = (test: Test, options: ExploreOptions = {}): Promise<Failure> =>
  explore(test, { ...QUIET, ...options }).then(
    () => expect.fail('The search has found nothing.'),
    (error: Failure) => error,
  );

const putOnce: Test = (world) => world.spawn('app', (client) => client.put('k', 'v'));

describe.each(Object.entries(PROGRAMS))('%s', (name, test) => {
  it('is found and reduced to one fault, which the careful form survives', async () => {
    const faults = [KINDS[name] ?? expect.fail('The program has no kind of fault.')];
    const { message, replay } = await failureOf(
      (world) => test(world, false),
      RUNS_FULL_SEARCHES ? {} : { faults },
    );

    expect(message).toMatch(/reduced to 1 fault.*⚡[^\n]+programs\.ts:\d+/s);
    // `npm run bench -- explore` gives each careful form a whole search.
    const kind = replay.split(' ')[0] as 'crash';
    expect(
      await explore((world) => test(world, true), { ...QUIET, faults: [kind], combinations: 0 }),
    ).toMatchObject({
      isComplete: true,
    });
  });
});

describe('a failure', () => {
  it('that needs two faults is reduced to them', async () => {
    const { replay } = await failureOf(
      async (world) => {
        let starts = 0;
        await world.spawn('app', async (client) => {
          starts += 1;
          for (const key of ['a', 'b']) await client.put(key, '');
        });
        assert.ok(starts < 3);
      },
      { faults: ['crash', 'delay'] },
    );

    expect(replay).toMatch(/^crash at app#\d, crash at app#\d$/);
  });

  it('says what a program waits for', async () => {
    const { message } = await failureOf(
      async (world) => {
        await world.client().lock('busy');
        await world.spawn('app', (client) => client.lock('busy'));
      },
      { timeoutMs: 1_000 },
    );
    expect(message).toMatch(/app waits for lock busy at .*search\.test\.ts:\d+/);
  });

  it('is saved as a file that the debugger opens', async () => {
    const test: Test = async (world) => {
      await world.spawn('app', (client) => client.put('a key', 'line 1\n"2"'));
      assert.fail('It is wrong.');
    };

    const { file } = await failureOf(test, {
      replay: 'kill-leader at app#1',
      file: undefined as never,
    });

    onTestFinished(() => rmSync(dirname(file), { recursive: true }));
    const timeline = await loadScenario(parseScenarioScript(file, readFileSync(file, 'utf8')));
    await timeline.until(() => timeline.run.step === timeline.moves.length, 60_000);
    expect(timeline.run.narration).toContain('It is wrong.');
    expect(timeline.run.events.map(({ text }) => text)).toContain('kill leader');
    expect(await timeline.run.env.peek(null)('kv.get', { key: 'a key' }, {})).toMatchObject({
      kv: { value: 'line 1\n"2"' },
    });
  });

  it('includes a bug in a task that nothing awaits, and an error of the store that no fault has caused', async () => {
    const test =
      (task: (world: World) => Promise<unknown>): Test =>
      async (world) => {
        await world.spawn('app', () => void task(world));
        await world.sleep(100);
      };

    const bug = test((world) => world.sleep(1).then(() => JSON.parse('{')));
    expect((await failureOf(bug, ONCE)).message).toMatch(/SyntaxError.*Thrown by app/s);
    const refused = test((world) => world.client().leaseTimeToLive(99));
    expect((await failureOf(refused, ONCE)).message).toMatch(
      /Thrown by app.*uncaught LEASE_NOT_FOUND/s,
    );
  });

  it('shows the conditions of a transaction, and keeps the columns of a long call', async () => {
    const compare = [
      { key: 'claims/1', exists: false },
      { key: 'owner', value: 'w1', version: { above: 2 } },
    ];

    const { message } = await failureOf(async (world) => {
      await world
        .client()
        .transaction({ compare, success: [{ delete: 'jobs/1' }], failure: [{ get: 'owner' }] });
      await world.client().get('k');
      assert.fail();
    }, ONCE);

    const [head = '', ...rows] = message.split('\n\n')[1]?.split('\n') ?? [];
    const column = (from: string, to: string): string =>
      rows.map((row) => row.slice(head.indexOf(from), head.indexOf(to)).trim()).join('|');
    expect(column('call', 'result').replaceAll('|', ' ')).toBe(
      'transaction if claims/1 is missing, owner has value = w1 and has version > 2: delete jobs/1; else get owner get k',
    );

    expect(column('result', 'line')).toBe('the condition failed|||not found');
  });
});

describe('the faults', () => {
  it('strike at each change of a mirror, before its callback', async () => {
    const seen: string[] = [];
    const test: Test = async (world) => {
      const onChange = (changes: readonly { key: string }[]): void =>
        void seen.push(...changes.map(({ key }) => key));
      await world.spawn('app', (client) => client.mirror('', { onChange }));
      for (const key of ['a', 'b']) await world.client().put(key, '');
      await world.sleep(100);
    };

    expect(await explore(test, ONCE)).toMatchObject({ calls: 3 });
    expect(seen.splice(0)).toEqual(['a', 'b']);
    await explore(test, { ...QUIET, replay: 'pause-after at app#3' });
    expect(seen).toEqual(['a']);
  });

  it('end a program whose call and whose release both fail, without failing the run', async () => {
    const test: Test = (world) =>
      world.spawn('app', async (client) => {
        await using lock = await client.lock('name');
        await client.get(lock.key);
      });
    expect(await explore(test, { ...QUIET, replay: 'cut-off at app#1' })).toMatchObject({
      runs: 1,
    });
  });

  it('end a program whose signal aborts a lock, without failing the run', async () => {
    const test: Test = async (world) =>
      assert.equal(
        await world.spawn('app', (client) =>
          client.lock('name', { signal: AbortSignal.timeout(1_000) }),
        ),
        undefined,
      );
    expect(await explore(test, { ...QUIET, replay: 'lose-reply at app#1' })).toMatchObject({
      runs: 1,
    });
  });

  it('keep the order of the timers that a pause makes overdue', async () => {
    const seen: number[] = [];
    const test: Test = (world) =>
      world.spawn('app', (client) => {
        for (const ms of [2_000, 500, 1_000]) setTimeout(() => seen.push(ms), ms);
        return client.put('k', 'v');
      });
    await explore(test, { ...QUIET, replay: 'pause at app#1' });
    expect(seen).toEqual([500, 1_000, 2_000]);
  });

  it.each([
    ['lose-reply', 'v', 'v'],
    ['lose-request', null, null],
    ['late-request', null, 'v'],
  ])('%s leaves the write in doubt', async (kind, atDeadline, atEnd) => {
    const seen: unknown[] = [];
    const test: Test = async (world) => {
      const read = async (): Promise<number> =>
        seen.push((await world.client().get('k')).kv?.value ?? null);
      seen.push(
        await world.spawn('app', (client) => client.put('k', 'v').catch(({ outcome }) => outcome)),
      );
      await read();
      await world.heal();
      await read();
    };

    await explore(test, { ...QUIET, replay: `${kind} at app#1` });
    expect(seen).toEqual(['unknown', atDeadline, atEnd]);
  });

  it.each([
    ['pause-after', [0, 6]],
    ['crash', [0]],
  ])('%s holds the timers of its program', async (kind, expected) => {
    const seconds = new Set<number>();
    const test: Test = async (world) => {
      const start = Date.now();
      const main = (client: ReturnType<World['client']>): unknown => {
        setInterval(() => seconds.add(Math.floor((Date.now() - start) / 1_000)), 2);
        return client.get('k');
      };
      void world.spawn('app', main, { restart: false });
      await world.sleep(6_500);
    };

    await explore(test, { ...QUIET, replay: `${kind} at app#1` });
    expect([...seconds]).toEqual(expected);
  });
});

it('reports the count of a range, and the key of each entry', async () => {
  const { message } = await failureOf(async (world) => {
    for (const key of ['seat/a', 'seat/b']) await world.client().put(key, 'free');
    await world.spawn('desk', async (client) => {
      await client.range({ prefix: 'seat/', countOnly: true });
      await client.range({ prefix: 'table/', countOnly: true });
      await Array.fromAsync(client.entries('seat/'));
    });
    throw new Error('Show the report.');
  });

  expect(message).toMatch(/desk#1 +range seat\/\* +2 keys, revision 2/);
  expect(message).toMatch(/desk#2 +range table\/\* +no keys, revision 2/);
  expect(message).toMatch(/desk#4 +entries seat\/ +seat\/b = free/);
});

describe('its limits', () => {
  it('shows where two runs differ', async () => {
    let runs = 0;
    const { message } = await failureOf((world) => {
      runs += 1;
      return world.spawn<unknown>('app', (client) =>
        runs === 1 ? client.put('k', 'v') : client.delete('k'),
      );
    });
    expect(message).toMatch(/not deterministic.*one run: +app#1 put k .*search\.test\.ts:\d+/s);
  });

  it.each([
    [
      'seeded',
      () =>
        `${randomUUID()} ${randomBytes(8).join()} ${crypto.getRandomValues(new Uint32Array(2))}`,
      false,
    ],
    ['pooled', () => randomBytes(256).toString('hex', 0, 8), true],
  ])('searches a program with %s ids', async (_, id, varies) => {
    const test: Test = (world) => world.spawn('app', (client) => client.put(id(), ''));
    const { runs, summary } = await explore(test, { ...QUIET, maxRuns: 3 });
    expect([runs, summary.includes('differ between runs'), summary.includes('Real I/O')]).toEqual([
      3,
      varies,
      false,
    ]);
  });

  it('shows where a program starts real I/O', async () => {
    const { message } = await failureOf(
      (world) => world.spawn('app', () => readFile(import.meta.filename)),
      {
        timeoutMs: 1_000,
      },
    );
    expect(message).toMatch(/app has started a file operation at .*search\.test\.ts:\d+/);
  });

  it('says how to make a stored timer virtual, whether it blocks the test or not', async () => {
    const stored = promisify(setTimeout);
    const { message } = await failureOf((world) => world.spawn('app', () => stored(1)), {
      timeoutMs: 1_000,
    });

    const { summary } = await explore((world) => Promise.race([stored(1), putOnce(world)]), {
      ...QUIET,
      maxRuns: 2,
    });

    for (const text of [message, summary]) {
      expect(text).toMatch(/a real timer at .*Look it up at each call.*setScheduler/s);
      expect(text).not.toContain('a fake');
    }
  });

  it('claims no coverage if none of the chosen faults fits', async () => {
    expect((await explore(putOnce, { ...QUIET, faults: ['compact'] })).summary).toMatch(
      /^explore has tried NO FAULT/,
    );
  });

  it('names real I/O that has lost a race with a timer, whether the test fails or passes', async () => {
    const load: Test = (world) =>
      world.spawn('app', (client) =>
        Promise.race([readFile(import.meta.filename), delay(50)]).finally(() => client.get('k')),
      );
    const named =
      /Real I\/O never finishes.*app has started a file operation at .*search\.test\.ts:\d+/s;
    expect(
      (await failureOf(async (world) => assert.ok(await load(world), 'nothing was read'))).message,
    ).toMatch(named);
    expect((await explore(load, { ...QUIET, maxRuns: 2 })).summary).toMatch(named);
  });

  it("names the runner's fake clock when it makes two runs differ", async () => {
    const realDate = Date;
    onTestFinished(() => {
      // The runner puts back the Date that it has found, which is the virtual one.
      vi.useRealTimers();
      globalThis.Date = realDate;
    });

    const { message } = await failureOf((world) => {
      vi.setSystemTime(0);
      return world.spawn('app', (client) => client.put('now', String(Date.now())));
    });

    expect(message).toMatch(/not deterministic.*has replaced Date, as a runner's fake timers/s);
    expect(message).not.toContain('randomUUID');
  });

  it('names a program that runs forever, and passes', async () => {
    const test: Test = (world) => {
      void world.spawn('cache', (client) =>
        client.watch({ key: 'k' })[Symbol.asyncIterator]().next(),
      );
      return world.sleep(50);
    };
    expect((await explore(test, { ...QUIET, maxRuns: 2 })).summary).toContain(
      'The program cache was still running',
    );
  });

  it('starts no run after its signal has been aborted', async () => {
    const controller = new AbortController();
    const test = vi.fn((world: World) => {
      controller.abort(new Error('The test has timed out.'));
      return putOnce(world);
    });
    expect(await failureOf(test, { signal: controller.signal })).toBe(controller.signal.reason);
    expect(test).toHaveBeenCalledOnce();
  });

  it('says what it has covered, and when it was cut short', async () => {
    const whole = await explore(putOnce, {
      ...QUIET,
      combinations: 3,
      faults: ['lose-reply', 'late-request', 'pause'],
    });
    expect(whole.summary.split('\n')).toEqual([
      'explore found no failure in 8 runs: every single fault of the chosen kinds at 1 call, and 3 random combinations.',
      'The longest pause or cut-off lasted 6s. If a program relies on a longer time, set the option outageMs above it.',
      'Faults were cut short at 1 place (late-request). The test has returned before their end. Await world.heal() before its assertions.',
    ]);

    const cut = await explore(putOnce, { ...QUIET, maxRuns: 3 });
    expect(cut).toMatchObject({
      isComplete: false,
      runs: 3,
      summary: expect.stringMatching(/1 of \d+ .*CUT SHORT by maxRuns/),
    });

    expect(cut.summary).toMatch(
      /never tried:\n {2}app put at \S+test\.ts:\d+: delay, crash-before, /,
    );

    expect(cut.untried.flatMap(({ kinds }) => kinds)).not.toContain('lose-reply');
  });

  it.each([
    [{}, 2],
    [{ budgetMs: 20_000 }, 0],
  ])(
    'completes the first round on a slow machine, unless the user has set the budget: %o',
    async (budget, tried) => {
      let runs = 0;
      const clock = vi.spyOn(performance, 'now').mockImplementation(() => runs * 30_000);
      onTestFinished(() => clock.mockRestore());
      const test: Test = (world) => {
        runs += 1;
        return world.spawn('app', async (client) => {
          for (const key of ['a', 'b', 'c']) await client.put(key, '');
        });
      };

      const { singleFaults } = await explore(test, {
        log: () => {},
        faults: ['delay', 'crash'],
        ...budget,
      });

      expect(singleFaults).toEqual({ total: 6, tried });
    },
  );

  it.each<[Test, object, string]>([
    [(world) => world.sleep(2_000), { timeoutMs: 1_000 }, 'within 1s of virtual time'],
    [putOnce, { budget: 1 }, 'did you mean budgetMs'],
    [putOnce, { replay: 'crash' }, 'The option replay must be'],
    [putOnce, { replay: 'crash at other#1' }, 'met no call'],
    [
      (world) => world.spawn('app', (client) => client.put('k', 'v', { lease: 99 })),
      {},
      'It fails without any fault',
    ],
    [(world) => void putOnce(world), {}, "Await world.spawn('app'"],
    [
      (world) => void world.spawn('app', (client) => client.get('k').then(() => assert.fail())),
      {},
      "Await world.spawn('app'",
    ],
    [(world) => world.client().put('k', 'v'), {}, 'No program has made a call'],
  ])('refuses a search that would prove nothing: %#', async (test, options, reason) => {
    expect((await failureOf(test, options)).message).toContain(reason);
  });
});

describe('virtual time', () => {
  it('covers the timers, clocks and random numbers of a program', async () => {
    const observe = async (): Promise<unknown[]> => {
      const seen: unknown[] = [];
      await explore(async () => {
        const wall = Date.now();
        const monotonic = performance.now();
        clearTimeout(setTimeout(() => seen.push('cancelled'), 10));
        await delay(1_000);
        await promisify(setTimeout)(1_000);
        await timers
          .setTimeout(5_000, null, { signal: AbortSignal.timeout(1_000) })
          .catch(({ name }) => seen.push(name));

        seen.push(
          Date.parse(new Date().toISOString()) - wall,
          Math.round(performance.now() - monotonic),
          Math.random(),
        );
      }, ONCE);

      return seen;
    };

    const first = await observe();
    expect(first).toEqual(['AbortError', 3_000, 3_000, expect.any(Number)]);
    expect(await observe()).toEqual(first);
  });

  it.each([false, true])(
    'restores the globals after a failure; fake timers: %s',
    async (isFake) => {
      if (isFake) vi.useFakeTimers({ toFake: ['setTimeout', 'setInterval', 'Date'] });
      onTestFinished(() => void vi.useRealTimers());
      const globals = (): unknown[] => [
        setTimeout,
        clearInterval,
        Date,
        Date.now,
        Math.random,
        performance.now,
        process.hrtime,
        timers.setTimeout,
        timers.scheduler.wait,
        Date.prototype.constructor,
        process.emit,
        process.nextTick,
        randomUUID,
        globalThis.crypto.getRandomValues,
      ];

      const before = globals();
      expect(
        (await failureOf((world) => world.sleep(5).then(() => assert.fail('wrong')))).message,
      ).toContain('wrong');

      expect(globals().filter((value, at) => value !== before[at])).toEqual([]);
    },
  );
});
