/** Listings in a pipe, with a reader that takes its time while the store changes. */
import { describe, expect, it, vi } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { RpcError } from '../../src/base/errors.ts';
import { LIMITS } from '../../src/base/limits.ts';
import { OutputError } from '../../src/base/output-error.ts';
import { OverloadCounter } from '../../src/base/overload-counter.ts';
import { FAILED_EXPORT_LINE } from '../../src/base/text/failed-export-line.ts';
import { dispatch } from '../../src/client/call.ts';
import type { CommandContext, ResultForm } from '../../src/commands/command.ts';
import { buildForms } from '../../src/commands/result-forms.ts';
import { parseRpcParams } from '../../src/protocol/calls/check.ts';
import { runShellLine } from '../../src/shell/run-line.ts';
import { createViewHandlers } from '../../src/store/net/api/view-api.ts';
import { cli, type Run } from '../cli/fake-io.ts';
import { changingStore } from '../support/changing-store.ts';

const KEYS = 4_500;
const nameOf = (i: number): string => `k${String(i).padStart(4, '0')}`;

/** Each change outruns the history of this store. */
function createStore({ hasViews = true, losesViews = false } = {}) {
  const { cluster, machine, write } = changingStore(10, () => {});
  for (let i = 0; i < KEYS; i += 1) write(nameOf(i), 'old');
  const views = createViewHandlers(
    asNodeId('n1'),
    { clock: () => undefined, read: async () => {}, store: () => machine },
    (_, answer) => answer(),
    new OverloadCounter({ now: () => 0 }),
  );
  const connection = { isOpen: true, bufferedBytes: 0, whenClosed: () => {} };
  const calls: string[] = [];
  const kv = cluster.kv.wrap((call) => {
    const serve = dispatch(
      {
        'view.open': async (params) => {
          if (!hasViews) throw new RpcError('METHOD_NOT_FOUND');
          return views['view.open'](parseRpcParams('view.open', params), connection);
        },
        'view.read': async (params) => {
          if (losesViews) throw new RpcError('NO_QUORUM');
          return views['view.read'](parseRpcParams('view.read', params), connection);
        },
        'view.close': () => views['view.close']({}, connection),
      },
      call,
    );
    return async (method, params, options) => {
      if (options.signal?.aborted) throw new RpcError('NO_QUORUM');
      calls.push(method);
      return serve(method, params, options);
    };
  });

  const change = (): void => {
    for (let i = 0; i < KEYS; i += 100) {
      write(nameOf(i), 'new');
      write(nameOf(i + 1), null);
      write(`${nameOf(i + 2)}x`, 'old');
    }
  };
  return { cluster: { ...cluster, kv }, calls, change, views, versions: machine.parts().versions };
}

function runOnBusyStore(argv: readonly string[], store = createStore()): Promise<Run> {
  return cli(argv, { cluster: store.cluster, onOutput: store.change });
}

describe('a listing in a pipe', () => {
  it.each([
    'range',
    'range --reverse',
    'range k0500 k4200',
    'range k0500 k4200 --reverse --limit 3300',
    'range --prefix k --limit 3500',
    'range --keys-only',
    'keys k*',
    'search old',
    'search k* --limit 3500',
  ])('%s shows one revision, although the history drops it', async (line) => {
    for (const argv of [line.split(' '), [...line.split(' '), '--json'], ['sh', '-c', line]]) {
      const quiet = await cli(argv, createStore());
      const store = createStore();
      expect(await runOnBusyStore(argv, store)).toEqual({ ...quiet, exit: 0 });
      expect(store.calls).toContain('view.read');
      expect(store.versions.pins).toBe(0);
    }
  });

  it.each(['range', 'range --json', 'keys', 'search old'])(
    '%s reads at most one page ahead of its reader',
    async (line) => {
      const { cluster, calls } = createStore();
      const pagesRead: number[] = [];
      const onOutput = (): void =>
        void pagesRead.push(calls.filter((method) => method === 'kv.range').length);
      await cli(line.split(' '), { cluster, onOutput });
      expect(pagesRead.slice(0, 4)).toEqual([2, 3, 4, 5]);
    },
  );

  it.each([
    [['range', '--json'], 1],
    [['sh', '-c', 'range -w json'], 1],
    [['sh', '--json', '-c', '2 range', '-c', 'range -w table'], 3],
  ])('%j prints one whole document for each result', async (argv, results) => {
    const { out } = await cli(argv, createStore());
    const documents = out.trimEnd().split('\n');
    expect(documents).toHaveLength(results);
    for (const document of documents) {
      const { kvs, ...summary } = JSON.parse(document);
      expect(summary).toEqual({ count: KEYS, more: false, revision: KEYS });
      expect(kvs.map(({ key }: { key: string }) => key)).toEqual(
        Array.from({ length: KEYS }, (_, i) => nameOf(i)),
      );
    }
  });

  it.each(['range --limit 1000', 'range --count', 'range -w table', 'range --consistency stale'])(
    '%s opens no view',
    async (line) => {
      const store = createStore();
      expect(await cli(line.split(' '), store)).toMatchObject({ exit: 0 });
      expect(new Set(store.calls)).toEqual(new Set(['kv.range']));
    },
  );

  it('is complete on a store without views, while its history lasts', async () => {
    expect(await cli(['range'], createStore({ hasViews: false }))).toEqual(
      await cli(['range'], createStore()),
    );
  });

  it('gives its view up for a backup, and a further listing is accepted without one', async () => {
    const { cluster, change, views, versions } = createStore();
    const open = (yields: boolean): Promise<string> =>
      views['view.open'](parseRpcParams('view.open', { yields }), {
        isOpen: true,
        bufferedBytes: 0,
        whenClosed: () => {},
      }).then(
        () => 'accepted',
        (error: RpcError) => error.kind,
      );
    for (let i = 1; i < LIMITS.views; i += 1) await open(false);

    const answers: Promise<string>[] = [];
    const onOutput = (): void => {
      if (answers.length === 0) answers.push(open(true), open(false), open(false));
      change();
    };
    expect(await cli(['range'], { cluster, onOutput })).toMatchObject({ exit: 1 });
    expect(await Promise.all(answers)).toEqual(['accepted', 'accepted', 'OVERLOADED']);
    expect(versions.pins).toBe(LIMITS.views);
  });

  it('says that it is incomplete if its revision is lost', async () => {
    const failure = { exit: 1, err: expect.stringContaining('the output is incomplete') };
    const text = await runOnBusyStore(['range'], createStore({ hasViews: false }));
    expect(text).toMatchObject(failure);
    expect(text.out.trimEnd().split('\n').at(-1)).toBe(FAILED_EXPORT_LINE);

    const json = await runOnBusyStore(['range', '--json'], createStore({ hasViews: false }));
    expect(json).toMatchObject(failure);
    expect(Object.keys(JSON.parse(json.out))).toEqual(['kvs', 'error']);
  });

  it.each(['range', 'range --reverse', 'keys', 'search old'])(
    'blames the lost revision for %s if the node that held it has failed',
    async (line) => {
      expect(
        await runOnBusyStore(line.split(' '), createStore({ losesViews: true })),
      ).toMatchObject({
        exit: 1,
        err: expect.stringContaining(
          'the output is incomplete: the keys changed faster than they were read',
        ),
      });
    },
  );

  it('starts again if its revision is lost before the first row is written', async () => {
    const { cluster } = changingStore(10, (write, page) => {
      if (page === 1) for (let i = 0; i < 20; i += 1) write(nameOf(1_499), String(i));
    });
    for (let i = 0; i < 1_500; i += 1) await cluster.kv.put(nameOf(i), 'old');
    const { exit, out } = await cli(['range'], { cluster });
    expect([exit, out.split('\n').length - 1, out.split('\n')[1_499]]).toEqual([
      0,
      1_500,
      'k1499\t19',
    ]);
  });

  it('ends without an error when its reader leaves', async () => {
    const { cluster, calls } = createStore();
    const interrupt = new AbortController();
    const leave = async (): Promise<void> => interrupt.abort(new OutputError('closed', 'gone'));
    const context: CommandContext = {
      driver: cluster,
      marked: [],
      cursor: null,
      signal: interrupt.signal,
      printedForms: ['raw'],
      listWriter: { writeText: leave, writeItems: leave },
    };
    expect(await runShellLine('range', context)).toMatchObject({ exit: 0 });
    expect(calls).toEqual(['kv.range', 'view.open', 'kv.range', 'view.close']);
  });
});

it.each([
  'range --prefix k -w table',
  'range --prefix k --reverse --limit 3300',
  'search k*',
  'diff k m --prefix --json',
  'copy k c --prefix --dry-run --json',
])('%s outlasts the history while other keys are written', async (line) => {
  const run = async (otherWrites: number): Promise<Run> => {
    const { cluster, write } = changingStore(10, (write) => {
      for (let i = 0; i < otherWrites; i += 1) write('other', String(i));
    });
    for (let i = 0; i < KEYS; i += 1) write(nameOf(i), 'old');
    for (let i = 1; i < KEYS; i += 1) write(nameOf(i).replace('k', 'm'), 'old');
    return cli(line.split(' '), { cluster });
  };

  const quiet = await run(0);
  expect(quiet.out).toContain('000');
  expect(await run(20)).toEqual(quiet);
});

describe('the forms of a result', () => {
  it.each<[readonly ResultForm[] | undefined, readonly ResultForm[]]>([
    [['lines'], ['lines']],
    [['raw'], ['raw']],
    [['json', 'raw'], ['json']],
    [['table', 'raw'], ['raw']],
    [undefined, ['lines', 'raw', 'json']],
  ])('for %j, only %j are built', async (printedForms, expected) => {
    const builders = { lines: vi.fn(() => ['a']), raw: vi.fn(() => 'a'), json: vi.fn(() => ({})) };
    await buildForms(printedForms === undefined ? {} : { printedForms }, builders);
    const built = Object.entries(builders).filter(([, build]) => build.mock.calls.length > 0);
    expect(built.map(([form]) => form)).toEqual(expected);
  });

  it.each([
    'get k0001',
    'range --limit 2',
    'keys k000',
    'search k0001',
    'history k4499',
    'history --prefix k --limit 2',
    'txn "get k0001"',
  ])('%s formats no lines and no table for a pipe', async (line) => {
    const result = await runShellLine(line, {
      driver: createStore().cluster,
      marked: [],
      cursor: null,
      signal: new AbortController().signal,
      printedForms: ['raw'],
    });
    expect([result.exit, result.lines, result.json, result.table]).toEqual([0, [], {}, undefined]);
    expect(result.raw).toMatch(/old|k000/);
  });

  it.each([
    'diff k0001 k0002',
    'history --prefix k --limit 2',
    'copy k000 c --prefix --dry-run',
    'rename k000 c --prefix --dry-run',
    'revert k4499 --to 4495 --dry-run',
  ])('%s formats no lines for JSON', async (line) => {
    const { cluster } = createStore();
    await cluster.kv.put('k0001', 'new');
    const { json, lines } = await runShellLine(line, {
      driver: cluster,
      marked: [],
      cursor: null,
      signal: new AbortController().signal,
      printedForms: ['json'],
    });
    expect(lines).toEqual([]);
    expect(json).toHaveProperty('changes.0');
  });
});
