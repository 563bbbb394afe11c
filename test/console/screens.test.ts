/**
 * Every view at three sizes, as a terminal shows it. UPDATE_GOLDENS=1 rewrites the pictures; read
 * the difference.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { RecordedOperation } from '../../src/check/history.ts';
import { checkInWindows } from '../../src/check/windows.ts';
import type { ReadOptions } from '../../src/client/kv-client.ts';
import type { LinearizabilityStatus } from '../../src/cluster/safety-checks.ts';
import type { ConsoleOptions } from '../../src/console/terminal/options.ts';
import type {
  TortureProgress,
  TortureRunOutcome,
  TortureRunState,
} from '../../src/lab/torture/progress.ts';
import { ConsoleBench, has } from '../support/console-bench.ts';
import { fakeChecks, NO_TRAFFIC } from '../support/fake-checks.ts';
import { FakeDriver } from '../support/fake-driver.ts';
import { fakeClusterStatus, withNode } from '../support/fake-picture.ts';
import { HOSTILE, sceneDriver } from '../support/fake-scene.ts';
import { expectGolden, expectScreen } from '../support/golden.ts';
import { driverOfScene, loadScene, playScene } from '../support/recorded-scenes.ts';
import { searchSample } from '../support/search-size.ts';
import { strayBytes } from '../support/terminal-bytes.ts';

const zone = process.env['TZ'];
beforeAll(() => {
  process.env['TZ'] = 'UTC';
});
afterAll(() => {
  if (zone === undefined) delete process.env['TZ'];
  else process.env['TZ'] = zone;
});

const SIZES = [
  [80, 24],
  [120, 40],
  [200, 60],
] as const;

const TROUBLE = loadScene('trouble');

const TORN_STATE = 'the same applied index is the same state: {"index":1280,"n1":77,"n2":78}';

/** What a put, and a read that misses it, come to. */
function tornTraffic(): Partial<LinearizabilityStatus> {
  const base = { process: 'c1', outcome: 'ok', stale: false, revision: 5, key: 'user:42' } as const;
  const history: readonly RecordedOperation[] = [
    { ...base, op: 'put', value: 'ann', call: 0, return: 900 },
    { ...base, process: 'c2', op: 'get', call: 1_200, return: 1_900, result: { value: null } },
  ];
  const { culprit } = checkInWindows(history, 1_000);
  return { verdict: 'not-linearizable', detail: culprit?.violations[0]?.text ?? null, culprit };
}

/**
 * The words are the same in colour and without, so both are held against one picture; each has one
 * of its styles besides.
 */
const ALL_LOOKS = SIZES.flatMap(([columns, rows]) => [
  { columns, rows, look: 'colour', noColor: false },
  { columns, rows, look: 'mono', noColor: true },
]);
const LOOKS = process.env['UPDATE_GOLDENS'] === '1' ? ALL_LOOKS : searchSample(ALL_LOOKS, 3);

describe.each(LOOKS)(
  'the console at $columns x $rows in $look',
  ({ columns, rows, look, noColor }) => {
    it('draws every view', async () => {
      const driver = driverOfScene(TROUBLE);
      const last = TROUBLE.status.nodes[0]?.status?.lastIndex ?? 0;
      const bench = new ConsoleBench(driver, columns, rows, { noColor });
      const edges: string[] = [];
      const shows = (text: string, name: string): void => {
        const lines = text.split('\n');
        edges.push(`${name}\n${lines[0]}\n${lines.at(-1)}`);
        // How long a put took is measured, and differs.
        const steady = (shown: string): string =>
          name === 'shell'
            ? shown.replace(/(?<=T1 {2})[\d.]+ ms(⟧?) +/, (all, end) =>
                `2.0 ms${end}`.padEnd(all.length),
              )
            : shown;
        expectScreen(steady(text), `${name}-${columns}x${rows}`);
        expectScreen(steady(bench.output.styled), `${look}/${name}-${columns}x${rows}`);
      };

      // The keys, the newest commands and the earlier terms are loaded after the first frame.
      const isComplete = has('4/5 up', '> isolate n5', 'z=3', 'city:ulm');
      shows(
        await bench.output.until((text) => isComplete(text) && !text.includes('earlier')),
        'overview',
      );

      shows(await bench.type('jf', has('FAULT ON n2')), 'fault-menu');
      shows(await bench.type('k', has('y/N')), 'confirm');
      await bench.type('n', has('Cancelled'), 250);

      // The commands of older entries are loaded after the first frame.
      const isLoaded = (text: string): boolean => !/^│ +\d{3} +\d+ +n1[ n\d!·]*│/m.test(text);
      shows(
        await bench.type('2', (text) => has(`ENTRY ${last}`, 'put z')(text) && isLoaded(text)),
        'log',
      );

      shows(await bench.type('hw', has(`why ${last - 1}`, 'does not have it')), 'why');
      await bench.type('\x1b', (text) => !text.includes('does not have it'));
      shows(await bench.type('3', has('FROM')), 'links');
      await bench.type('4', has('+ user:'));
      await bench.type('jl', has('plain value 0'));
      shows(
        await bench.type('jj', (text) => has('VALUE JSON')(text) && !text.includes('loading')),
        'keys',
      );

      shows(await bench.type('5', has('EVENTS', 'following')), 'events');
      await bench.type('9', has('is not checked'));
      driver.setChecks(TROUBLE.checks);
      shows(await bench.output.until(has('invariants verified')), 'checks');

      // Correct nodes never violate an invariant, so this verdict is invented.
      driver.setChecks(fakeChecks({ 'state-machine-safety': TORN_STATE }, tornTraffic()));
      shows(
        await bench.output.until(has('INVARIANT VIOLATED', 'NOT LINEARIZABLE')),
        'checks-broken',
      );

      shows(await bench.type('\r', has('log-matching: holds')), 'checks-report');
      await bench.type('\x1b', (text) => !text.includes('log-matching: holds'));
      driver.setChecks(fakeChecks({}, NO_TRAFFIC));
      await bench.output.until(has('No operations yet'));
      shows(await bench.type('7', has('COMMAND')), 'faults');
      await bench.type('8', has('SHELL'));
      await bench.type('put a "x y"\r', has('OK'));
      const shell = await bench.type('ki\t', has('kill ', 'writes stop'));
      shows(shell, 'shell');
      shows(
        await bench.type(
          '\x15\x1b',
          (text) => !text.includes('SHELL') && text.includes('FAULTS 3'),
        ),
        'faults-after-shell',
      );

      const help = await bench.type('1?', has('HELP'));
      expect(help.slice(help.indexOf('HELP'), help.indexOf('╰'))).not.toContain('…');
      shows(help, 'help');
      await bench.type('\x1b', (text) => !text.includes('HELP'));
      shows(await bench.type('\x10isol', has('PALETTE', 'isol_', ':isolate')), 'palette');
      await bench.type('\x1b', (text) => !text.includes('PALETTE'));
      shows(
        await bench.type('\r', (text) => text.includes('NODE n2') && !text.includes('LEADER')),
        'node',
      );

      expectGolden(edges.join('\n\n'), `headers-and-footers-${columns}x${rows}`);
      await bench.type('\x1b', has('LEADER'));
      await bench.detach();
      await bench.output.until(() => !bench.output.alternate);
      expect(await bench.ended).toMatchObject({ exitCode: 0 });
    }, 30_000);
  },
);

describe.each(LOOKS)(
  'an open key at $columns x $rows in $look',
  ({ columns, rows, look, noColor }) => {
    it('shows its versions, what changed, and what each node has of it', async () => {
      const driver = driverOfScene(TROUBLE);
      const { copies = {}, versions = [] } = TROUBLE.key ?? {};
      driver.kv.versions.set('city:ulm', versions);
      driver.kv.get = async (_key: string, options?: ReadOptions) =>
        copies[options?.node ?? 'n1'] ?? { kv: null, revision: 0 };
      const bench = new ConsoleBench(driver, columns, rows, { noColor });
      const shows = (text: string, name: string): void => {
        expectScreen(text, `${name}-${columns}x${rows}`);
        expectScreen(bench.output.styled, `${look}/${name}-${columns}x${rows}`);
      };

      await bench.output.until(has('4/5 up'));
      await bench.type('4', has('city:ulm', 'VALUE JSON'));
      shows(await bench.type('\r', has('VERSION 4 of 4', 'against rev 3', 'behind')), 'open-key');
      shows(await bench.type('vjj', has('VERSION 2 of 4', 'was deleted')), 'open-key-deleted');
      await bench.type('q', has('KEYS 250'));
      await bench.detach();
      await bench.output.until(() => !bench.output.alternate);
      expect(await bench.ended).toMatchObject({ exitCode: 0 });
    }, 30_000);
  },
);

describe.each(SIZES)('a fault and its forecast at %ix%i', (columns, rows) => {
  it('appears in the faults, in the events, and under the event', async () => {
    const size = `${columns}x${rows}`;
    const active = await (await playScene('predicted', { columns, rows })).press('7', 'j');
    expect(active).toMatch(
      /FAULT 2 .*as predicted.*\n.*command +kill n2.*\n.*\n.*leads term \d after \d+ ms/,
    );
    expectScreen(active, `predicted-${size}`);
    const session = await playScene('predicted-ended', { columns, rows });
    expect(await session.press('7', 'j')).toContain('ENDED 1');
    expectScreen(session.text, `predicted-ended-${size}`);
    expect(await session.press('5', '/as predicted', 'enter', 'enter')).toMatch(
      /Predicted: n\d drops out/,
    );
    expectScreen(session.text, `predicted-event-${size}`);
  });
});

const PROGRESS: TortureProgress = {
  phase: 'recovering',
  epoch: 12,
  faults: ['isolate n1', 'link n3 n5 --drop 0.3'],
  opsPerSecond: 402,
  acked: 11_284,
  unknown: 67,
  leaderChanges: 9,
  judged: 11,
  toJudge: 1,
  violations: [],
  leftMs: 17_300,
};
const UNEQUAL =
  'state-machine-safety: the same applied index is the same state: {"index":1280,"n1":77,"n2":78}';
const ENDS: readonly (readonly [string, TortureRunOutcome])[] = [
  [
    'over',
    {
      verdict: 'kept',
      text: 'no invariant was violated',
      problems: [],
      folder: '/tmp/raftkv-torture-a1b2c3',
    },
  ],
  [
    'broken',
    {
      verdict: 'broken',
      text: 'INVARIANT VIOLATED',
      problems: [UNEQUAL, 'lost'],
      folder: '/tmp/raftkv-torture-a1b2c3',
    },
  ],
];

describe.each(SIZES)('a torture run at %ix%i', (columns, rows) => {
  it('appears above the checks, and on the status line of every other view', async () => {
    const driver = driverOfScene(TROUBLE);
    driver.setChecks(TROUBLE.checks);
    driver.setCapabilities([]);
    let show: (told: TortureRunState) => void = () => {};
    const torture: ConsoleOptions['torture'] = (tell) => {
      show = tell;
      return () => {};
    };

    const bench = new ConsoleBench(driver, columns, rows, { torture });
    await bench.output.until(has('run is starting', 'read-only'));
    show({ progress: PROGRESS, end: null });
    const size = `${columns}x${rows}`;
    expectScreen(
      await bench.output.until(has('epoch 12: recovering', 'active faults')),
      `torture-${size}`,
    );

    await bench.type('5', has('Torture, epoch 12: recovering (isolate n1'));
    await bench.type('W', has('Read-only: a torture run'));
    show({ progress: { ...PROGRESS, violations: ['n3 lied\x1b[2J'] }, end: null });
    await bench.type('9', has('n3 lied', 'violations 1'), 10_000);
    for (const [name, end] of ENDS) {
      show({ progress: { ...PROGRESS, faults: [], violations: end.problems }, end });
      expectScreen(
        await bench.output.until(has(end.text, 'raftkv-torture-a1b2c3')),
        `torture-${name}-${size}`,
      );
    }

    await bench.type('q', () => !bench.output.alternate);
    expect(await bench.ended).toEqual({ exitCode: 0, reason: '' });
  });

  it('asks for confirmation before it ends early', async () => {
    const torture: ConsoleOptions['torture'] = (tell) => {
      tell({ progress: PROGRESS, end: null });
      return () => {};
    };
    const bench = new ConsoleBench(sceneDriver(), columns, rows, { torture });
    await bench.output.until(has('epoch 12'));
    await bench.type('q', has('end the run', 'y/N'));
    await bench.type('y', () => !bench.output.alternate, 500);
    expect(await bench.ended).toEqual({ exitCode: 0, reason: '' });
  });
});

describe('the console', () => {
  it('shows a healthy cluster in ASCII', async () => {
    const bench = new ConsoleBench(driverOfScene(loadScene('idle')), 80, 24, {
      ascii: true,
      noColor: true,
    });
    const text = await bench.output.until(has('5/5 up', 'All nodes follow', 'no-op', 'won term 1'));
    expectScreen(text, 'healthy-ascii-80x24');
    expect(text).toMatch(/^[\x20-\x7e\n]*$/);
    await bench.detach();
  });

  it('follows the size of the terminal, down to nothing and back', async () => {
    const bench = new ConsoleBench(sceneDriver(), 80, 24);
    await bench.output.until(has('4/5 up'));
    for (const [columns, rows] of [
      [120, 40],
      [60, 18],
      [40, 10],
      [30, 8],
      [200, 60],
      [80, 24],
    ] as const) {
      bench.output.resize(columns, rows);
      await bench.output.until((text) =>
        columns < 40
          ? text.includes('needed, have')
          : text.includes('LIVE') || text.includes('n1 leads'),
      );
      const lines = bench.output.lines();
      expect(lines).toHaveLength(rows);
      if (columns >= 40) {
        await bench.output.until(
          () =>
            (bench.output.lines()[0] ?? '').includes('demo') &&
            (bench.output.lines()[rows - 1] ?? '').includes('quit'),
        );
      }
    }

    await bench.detach();
    await bench.output.until(() => !bench.output.alternate);
  });

  it('escapes control characters in keys, values, events and errors', async () => {
    const driver = new FakeDriver(withNode(fakeClusterStatus(3), 'n2', { url: HOSTILE.join('') }));
    const storable = HOSTILE.map((text) => text.toWellFormed());
    for (const [i, text] of storable.entries()) driver.kv.set(text, storable.at(-1 - i) ?? '');
    const bench = new ConsoleBench(driver, 120, 40);
    await bench.output.until(has('3/3 up'));
    for (const text of HOSTILE) driver.emit({ text, severity: 'error' });
    await bench.output.until(has('lone'));
    await bench.type('j\r', has('NODE n2'));
    await bench.type('\x1b', has('LEADER'));
    await bench.type('4', has(`KEYS 1 of ${HOSTILE.length}`));
    for (let i = 2; i <= HOSTILE.length; i += 1) await bench.type('j', has(`KEYS ${i} of`));
    await bench.type('\r', has('VERSION '));
    await bench.type('\x1b', has('KEYS 7 of'));
    await bench.type('8', has('SHELL'));
    await bench.type('get "\\x1b[31m"\r', has('(nil)'));
    await bench.type('\x1b', has('KEYS 7 of'));
    await bench.detach();
    await bench.output.until(() => !bench.output.alternate);
    await bench.ended;
    expect(
      strayBytes(bench.output.written).match(
        /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/gu,
      ),
    ).toBeNull();
  });

  it('restores the terminal after a crash, and prints the error', async () => {
    const driver = sceneDriver();
    const bench = new ConsoleBench(driver, 80, 24);
    await bench.output.until(has('4/5 up'));
    driver.status = () => {
      throw new Error('the picture is torn');
    };

    driver.emit({ text: 'anything' });
    const { exitCode, reason } = await bench.ended;
    expect(exitCode).toBe(70);
    expect(reason).toContain('the picture is torn');
    await bench.output.until(() => !bench.output.alternate);
    expect(bench.input.raw).toBe(false);
    expect(driver.listeners).toBe(0);
  });

  it('prints an error if there is no terminal', async () => {
    const bench = new ConsoleBench(sceneDriver(), 80, 24, {
      stdin: Object.assign(new (await import('node:stream')).PassThrough(), {
        isTTY: false,
        setRawMode: () => {},
      }),
    });
    expect(await bench.ended).toMatchObject({
      exitCode: 2,
      reason: expect.stringContaining('needs a terminal'),
    });
  });

  it('writes nothing while nothing changes, although statuses keep coming', async () => {
    const driver = new FakeDriver(fakeClusterStatus(3));
    const bench = new ConsoleBench(driver, 80, 24);
    await bench.output.until(has('All nodes follow n1', 'LIVE'));
    driver.emit({ text: 'first' });
    await bench.output.until(has('first'));
    const before = bench.output.written.length;
    for (let i = 0; i < 20; i += 1) {
      driver.setClusterStatus({ ...fakeClusterStatus(3) });
      await new Promise((resolve) => setImmediate(resolve));
    }

    driver.emit({ text: 'second' });
    await bench.output.until(has('second'));
    expect(bench.output.written.length - before).toBeLessThan(400);
    await bench.detach();
  });
});
