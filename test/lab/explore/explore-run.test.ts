/** The lifetimes of programs, and what a pass says about the things that it has not tried. */
import assert from 'node:assert/strict';
import { exit } from 'node:process';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Mirror, RaftKvClient } from '../../../src/cli/client-library.ts';
import {
  type ExploreOptions,
  type ExploreResult,
  explore,
  type SpawnOptions,
  type World,
} from '../../../src/cli/testing/testing-library.ts';

type Test = (world: World) => unknown;

vi.setConfig({ testTimeout: 120_000 });
const search = (test: Test, options: ExploreOptions): Promise<ExploreResult> =>
  explore(test, { log: () => {}, file: false, combinations: 0, ...options });
const replay = (test: Test, faults = 'no faults'): Promise<ExploreResult> =>
  search(test, { replay: faults });

async function countStarts(
  main: (client: RaftKvClient) => unknown,
  options: SpawnOptions,
  faults?: string,
): Promise<number> {
  let starts = 0;
  await replay(async (world) => {
    const start = (client: RaftKvClient): void => {
      starts += 1;
      if (starts === 1) setTimeout(() => main(client));
    };
    await world.spawn('app', start, options);
    await world.sleep(7_000);
  }, faults);
  return starts;
}

describe('a service', () => {
  const put = (client: RaftKvClient): unknown => client.put('k', 'v');

  it.each<[string, SpawnOptions, number]>([
    ['crash at app#1', { service: true }, 2],
    ['crash at app#1', { service: true, restart: false }, 1],
    ['lose-reply at app#1', { service: true }, 2],
    ['lose-reply at app#1', {}, 1],
  ])('with %s and %o is started %i times', async (faults, options, starts) => {
    expect(await countStarts(put, options, faults)).toBe(starts);
  });

  it('is started again after an exit with an error, but not after one without', async () => {
    expect(await countStarts(() => process.exit(1), { service: true })).toBe(2);
    expect(await countStarts(() => process.exit(), { service: true })).toBe(1);
  });

  it('still fails the run with a bug of its own', async () => {
    await expect(countStarts(() => JSON.parse('{'), { service: true })).rejects.toThrow(
      /SyntaxError.*Thrown by app/s,
    );
  });
});

describe('process.exit', () => {
  it.each<[string, (run: () => void) => unknown]>([
    ['main', (run) => run()],
    ['a timer', (run) => setTimeout(run)],
    ['a promise', (run) => Promise.resolve().then(run)],
    ['an event listener', (run) => AbortSignal.timeout(1).addEventListener('abort', run)],
  ])('in %s ends only its program, and does not return', async (_, schedule) => {
    const seen: unknown[] = [];
    await replay(async (world) => {
      const main = async (): Promise<void> => {
        schedule(() => seen.push(exit(0)));
        await world.sleep(10);
        seen.push('still alive');
      };
      seen.push(
        await world.spawn('app', main),
        await world.spawn('other', () => world.sleep(100).then(() => 'other')),
      );
    });

    expect(seen).toEqual([undefined, 'other']);
  });

  it('fails the real process if an endless loop swallows it', async () => {
    const realExit = vi.spyOn(process, 'exit').mockReturnValue(undefined as never);
    const printed = vi.spyOn(console, 'error').mockReturnValue();
    onTestFinished(() => void vi.restoreAllMocks());
    const main = (): void => {
      for (let turn = 0; turn < 10_000; turn += 1) assert.throws(() => process.exit(0));
    };
    await replay((world) => world.spawn('app', main));
    expect([realExit.mock.calls, printed.mock.calls]).toEqual([
      [[1]],
      [[expect.stringContaining('endless loop')]],
    ]);
  });

  it('without a code uses process.exitCode', async () => {
    const main = (): never => {
      process.exitCode = 1;
      process.exit();
    };
    expect(await countStarts(main, { service: true })).toBe(2);
  });

  it('is named in the report of a failure only if the program has caught it', async () => {
    const reportOf = (main: () => unknown): Promise<unknown> =>
      replay((world) => world.spawn('app', main).then(() => assert.fail('wrong'))).catch(
        (error: Error) => error.message,
      );
    const leave = async (): Promise<void> => process.exit(0);
    expect(await reportOf(() => leave().catch(() => process.exit(1)))).toContain(
      'app has caught the exception of process.exit',
    );
    expect(await reportOf(leave)).toMatch(/^AssertionError: wrong\n.*\nThis was a replay/);
  });

  it('in the test itself fails the run', async () => {
    await expect(replay(() => process.exit(0))).rejects.toThrow(
      'The test has called process.exit(0)',
    );
  });
});

describe('the real process', () => {
  it.each([
    [undefined, 1],
    [1, 0],
  ])('still fails if its exit code was %s and a program sets %i', async (real, code) => {
    onTestFinished(() => {
      process.exitCode = undefined;
    });

    process.exitCode = real;
    const main = async (client: RaftKvClient): Promise<void> => {
      await client.get('k');
      process.exitCode = code;
    };

    const { omissions } = await search((world) => world.spawn('app', main), { faults: ['delay'] });
    expect(process.exitCode).toBe(1);
    expect(omissions).toEqual(
      code === 0 ? [] : [expect.stringContaining('has set process.exitCode to 1')],
    );
  });

  it('does not collect the listeners of a service that is started again', async () => {
    const counts = new Set<number>();
    const main = (): void => {
      counts.add(process.on('SIGINT', () => {}).listenerCount('SIGINT'));
      process.exit(1);
    };
    await replay((world) =>
      Promise.race([world.spawn('app', main, { service: true }), world.sleep(2_500)]),
    );
    expect([...counts]).toEqual([process.listenerCount('SIGINT') + 1]);
  });

  it('keeps none of the listeners of a program', async () => {
    const listeners = (): unknown => [
      process.listenerCount('SIGINT'),
      process.listenerCount('exit'),
    ];
    const before = listeners();
    await replay((world) =>
      world.spawn('app', () => void process.on('SIGINT', () => {}).once('exit', () => {})),
    );
    expect(listeners()).toEqual(before);
  });
});

describe('a mirror whose callback throws', () => {
  const fail = (): never => {
    throw new RangeError('bad flag');
  };
  const test =
    (
      onChange: () => unknown,
      use: (mirror: Mirror, client: RaftKvClient) => unknown = () => {},
    ): Test =>
    async (world) => {
      await world.spawn(
        'app',
        async (client) => void use(await client.mirror('', { onChange }), client),
      );
      await world.client().put('k', 'v');
      await world.sleep(1_000);
    };

  it.each([fail, async () => fail()])('fails the run', async (onChange) => {
    await expect(replay(test(onChange))).rejects.toThrow(
      /^RangeError: bad flag\nThrown by app.*handle the abort/s,
    );
  });

  it('passes if the program listens to its signal, or looks at it later', async () => {
    const seen: unknown[] = [];
    await replay(
      test(fail, ({ signal }) =>
        signal.addEventListener('abort', () => seen.push(signal.reason.name)),
      ),
    );
    await replay(test(fail, (mirror) => setTimeout(() => seen.push(mirror.signal.aborted), 500)));
    expect(seen).toEqual(['RangeError', true]);
  });

  it('passes if it was closed first', async () => {
    expect(await replay(test(fail, (mirror) => mirror[Symbol.dispose]()))).toMatchObject({
      runs: 1,
    });
    expect(await replay(test(fail, (_, client) => client.close()))).toMatchObject({ runs: 1 });
  });

  it('is left to a program that catches the error of a read', async () => {
    const errors: unknown[] = [];
    const read = (mirror: Mirror): void => {
      try {
        mirror.get('a');
      } catch (error) {
        errors.push(error);
      }
    };

    await replay(test(fail, (mirror) => setTimeout(read, 500, mirror)));
    expect(errors).toHaveLength(1);
  });
});

describe('a place', () => {
  const placesOf = async (main: (client: RaftKvClient) => unknown): Promise<readonly string[]> =>
    (
      await search((world) => world.spawn('app', main), { faults: ['delay'], maxRuns: 2 })
    ).untried.map(({ place }) => place);

  it('includes the callers of a helper', async () => {
    const places = await placesOf(async (client) => {
      const save = (key: string): unknown => client.put(key, '');
      for (const key of ['a', 'b']) await save(key);
      await save('c');
    });
    expect(places).toEqual(
      Array(2).fill(expect.stringMatching(/^app put at \S+test\.ts:\d+ from \S+test\.ts:\d+$/)),
    );
  });

  it('is the same at every depth of a recursion', async () => {
    const descend = async (client: RaftKvClient, depth: number): Promise<void> => {
      await client.get('k');
      if (depth > 0) await descend(client, depth - 1);
    };
    expect((await placesOf((client) => descend(client, 60))).length).toBeLessThanOrEqual(2);
  });
});

describe('a fault that a long lease would sit out', () => {
  const keepsLease =
    (ttlMs: number): Test =>
    async (world) => {
      await world.spawn('app', async (client) => {
        const { id } = await client.grantLease(ttlMs);
        assert.notDeepEqual(await client.keepLeasesAlive([id]), [null]);
      });
    };

  it('is repeated with a length that its replay line states', async () => {
    const test = keepsLease(70_000);
    await expect(search(test, { faults: ['pause-after'] })).rejects.toMatchObject({
      replay: 'pause-after 72s at app#1',
    });
    await expect(replay(test, 'pause-after 72s at app#1')).rejects.toThrow('is paused for 72s');
    expect(await replay(test, 'pause-after at app#1')).toMatchObject({ runs: 1 });
  });

  it.each<[number, ExploreOptions]>([
    [7_200_000, { faults: ['pause-after'] }],
    [10_000, { faults: ['pause-after'], outageMs: 1_000 }],
  ])('is named if it cannot be longer: %i, %o', async (ttlMs, options) => {
    expect(await search(keepsLease(ttlMs), options)).toMatchObject({
      singleFaults: { total: 2, tried: 2 },
      omissions: [
        expect.stringMatching(
          /^Faults were cut short at 2 places \(pause-after\)\. They have not outlasted/,
        ),
      ],
    });
  });
});

describe('a pass', () => {
  const service =
    (options: SpawnOptions): Test =>
    async (world) => {
      await world.spawn('app', (client) => void setTimeout(() => client.get('k')), options);
      await world.sleep(100);
      await world.heal();
    };
  const withPut =
    (more: Test): Test =>
    async (world) => {
      await world.spawn('app', (client) => client.put('k', 'v'));
      await more(world);
    };
  const recovers: Test = (world) =>
    world.spawn('app', (client) =>
      client.put('k', 'v').catch(() => client.delete('k').catch(() => null)),
    );

  it.each<[string, Test, ExploreOptions['faults'], RegExp]>([
    [
      'a program that it has not crashed',
      service({}),
      ['crash', 'delay'],
      /app was never crashed.*\{ service: true \}/,
    ],
    [
      'a program without calls',
      withPut((world) => world.spawn('idle', () => {})),
      ['delay'],
      /idle has not used its client/,
    ],
    [
      'a program that exits with an error',
      (world) => world.spawn('app', (client) => client.get('k').then(() => process.exit(3))),
      ['delay'],
      /app has exited with code 3 in the run without faults/,
    ],
    [
      'a fault that the test has not awaited',
      withPut(() => {}),
      ['late-request'],
      /\(late-request\)\. .*Await world\.heal/,
    ],
    [
      'the calls after heal',
      withPut((world) => world.heal().then(() => world.spawn('late', (client) => client.get('k')))),
      ['delay'],
      /left out: .*late get at /,
    ],
    [
      'the calls that recover',
      recovers,
      ['lose-reply'],
      /no combination has tried them at: app delete at /,
    ],
  ])('names %s', async (_, test, faults = [], sentence) => {
    const { omissions, summary } = await search(test, { faults });
    expect(omissions).toEqual([expect.stringMatching(sentence)]);
    expect(summary).toMatch(sentence);
  });

  it('names nothing that it has tried', async () => {
    expect((await search(service({ service: true }), { faults: ['crash'] })).omissions).toEqual([]);
    expect((await search(recovers, { faults: ['lose-reply'], combinations: 8 })).omissions).toEqual(
      [],
    );
  });
});
