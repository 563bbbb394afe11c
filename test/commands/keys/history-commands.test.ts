import { describe, expect, it, vi } from 'vitest';
import { asLogIndex, asRevision, asWallClockTime } from '../../../src/base/brand.ts';
import type { KvClient, PutOrDeleteEvent } from '../../../src/client/kv-client.ts';
import type { Replay } from '../../../src/cluster/driver.ts';
import type { PartialCommandResult } from '../../../src/commands/command.ts';
import { chooseTableCells } from '../../../src/commands/keys/table-cells.ts';
import {
  formatForTerminal,
  stringifyTerminalSafeJson,
} from '../../../src/commands/render-result.ts';
import type { KeyVersion } from '../../../src/protocol/keys/history.ts';
import { parseShellLineToCommand, runShellLine } from '../../../src/shell/run-line.ts';
import { cli } from '../../cli/fake-io.ts';
import { withMethods } from '../../support/fake-kv.ts';
import { contextOf, fakeCluster } from '../fake-cluster.ts';

const UNSAFE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/u;
const HOSTILE = 'a\x1b]52;c;eA==\x07\u202e\n';

const kvOf = (value: string, at: number) => ({
  key: 'k',
  value,
  createRevision: asRevision(1),
  modRevision: asRevision(at),
  version: at,
});
const put = (value: string, at: number, session: number | null = null): KeyVersion => ({
  type: 'put',
  revision: asRevision(at),
  kv: kvOf(value, at),
  origin: { index: asLogIndex(at + 1), time: asWallClockTime(0), session },
});
const deleted = (at: number): KeyVersion => ({
  type: 'delete',
  revision: asRevision(at),
  key: 'k',
  origin: { index: asLogIndex(at + 1), time: asWallClockTime(0), session: null },
});

/** A cluster whose store answers these calls as it is told. */
function clusterWith(calls: Partial<KvClient>) {
  const cluster = fakeCluster();
  return contextOf({ ...cluster, kv: withMethods(cluster.kv, calls) });
}

async function* told(...events: readonly PutOrDeleteEvent[]): AsyncGenerator<PutOrDeleteEvent> {
  yield* events;
}

describe('history', () => {
  it('lists versions and deletions in pages, with their writers', async () => {
    const all = [deleted(5), put('c', 4, 17), put('b', 2), put('a', 1)];
    const asked: unknown[] = [];
    const context = clusterWith({
      history: async (_key, page = {}) => {
        asked.push(page.before);
        const from = all.filter(
          (version) => page.before === undefined || version.revision < page.before,
        );
        return {
          versions: from.slice(0, 2),
          more: from.length > 2,
          compactedBelow: asRevision(0),
          revision: asRevision(9),
        };
      },
    });

    const { lines, json, exit, trailer } = await runShellLine('history k --limit 0', context);
    expect(lines).toEqual([
      'rev 5  (deleted)  1970-01-01T00:00:00.000Z  index 6',
      'rev 4  v4 "c"  1970-01-01T00:00:00.000Z  index 5  session 17',
      'rev 2  v2 "b"  1970-01-01T00:00:00.000Z  index 3',
      'rev 1  v1 "a"  1970-01-01T00:00:00.000Z  index 2',
    ]);

    expect(asked).toEqual([undefined, 4]);
    expect(json).toMatchObject({ key: 'k', versions: all, more: false, compactedBelow: 0 });
    expect([exit, trailer]).toEqual([0, expect.stringContaining('all versions')]);
  });

  it('reports where the known history ends', async () => {
    const kv = kvOf('a', 3);
    const version: KeyVersion = { type: 'put', revision: asRevision(3), kv, origin: null };
    const context = clusterWith({
      history: async (_key, { before } = {}) => ({
        versions: before === undefined ? [version] : [],
        more: false,
        compactedBelow: asRevision(7),
        revision: asRevision(9),
      }),
    });

    expect(await runShellLine('history k', context)).toMatchObject({
      lines: ['rev 3  v3 "a"'],
      trailer: expect.stringContaining('versions replaced before rev 7 are compacted'),
      notice: 'versions replaced before rev 7 are compacted',
    });

    expect(await runShellLine('history k --before 3', context)).toMatchObject({
      lines: ['(nothing)'],
      exit: 3,
    });
  });
});

describe('history --prefix on a store that keeps its whole history', () => {
  const listWith = async (line: string, isInteractive: boolean) => {
    const { driver } = clusterWith({
      range: async () => ({ kvs: [], count: 0, more: false, revision: asRevision(50_000) }),
    });
    const replay: Replay = async ({ from, last }, _options, onChange) => {
      for (const at of [7, 49_000].filter((each) => each >= from && each <= last)) {
        onChange({ type: 'delete', key: 'k', revision: asRevision(at), kv: null });
      }
      return true;
    };
    const etcd = { ...driver, replay, dialect: { keepsWholeHistory: true } };
    return (await runShellLine(line, contextOf(etcd, { isInteractive }))).json;
  };

  it.each([
    ['history --prefix k', false],
    ['history --prefix k --limit 5', false],
    ['history --prefix k --limit 0', true],
  ])('is whole for %s (on a screen: %s)', async (line, isInteractive) => {
    expect(await listWith(line, isInteractive)).toMatchObject({
      changes: [{ revision: 49_000 }, { revision: 7 }],
      more: false,
    });
  });

  it('says on a screen that older changes may exist', async () => {
    expect(await listWith('history --prefix k', true)).toMatchObject({
      changes: [{ revision: 49_000 }],
      more: true,
    });
  });
});

describe('history -w table', () => {
  const version = put('x'.repeat(100_000), 1);

  it('keeps only the start of a value', () => {
    expect(
      JSON.stringify(chooseTableCells({ printedForms: ['table'] }).keep(version)).length,
    ).toBeLessThan(1_000);
    expect(chooseTableCells({ printedForms: ['json', 'raw'] }).keep(version)).toBe(version);
  });

  it.each(['history k -w table', 'history --prefix k -w table'])(
    'prints the same for %s as from whole values',
    async (line) => {
      const revision = asRevision(1);
      const context = clusterWith({
        history: async () => ({ versions: [version], more: false, compactedBelow: 0, revision }),
        range: async () => ({ kvs: [], count: 1, more: false, revision }),
        watch: () => told({ type: 'put', key: 'k', revision, kv: kvOf('x'.repeat(100_000), 1) }),
      } as never);

      const { lines } = await runShellLine(line, { ...context, printedForms: ['raw'] });

      expect(lines.join('\n')).toContain(' "xxxx');
      expect(lines).toEqual((await runShellLine(line, context)).lines);
    },
  );
});

describe('get and range --rev', () => {
  it('ask for that revision', async () => {
    const asked: unknown[] = [];
    const base = fakeCluster();
    await base.kv.put('k', 'v');
    const context = clusterWith({
      get: async (key, options) => {
        asked.push(options?.revision);
        return base.kv.get(key, options);
      },
      range: async (query, options) => {
        asked.push(options?.revision);
        return base.kv.range(query, options);
      },
    });

    await runShellLine('get k --rev 12', context);
    await runShellLine('range --prefix a --rev 13', context);
    await runShellLine('get k', context);
    expect(asked).toEqual([12, 13, undefined]);
    expect(await runShellLine('get k --rev soon', context)).toMatchObject({ exit: 2 });
  });
});

describe('watch', () => {
  const events: readonly PutOrDeleteEvent[] = [
    { type: 'put', key: 'k', revision: 4, kv: kvOf('1', 4), previous: null },
    { type: 'delete', key: 'k', revision: 6, kv: null, previous: kvOf('1', 4) },
  ];

  it('prints each change at once, and their number at the end', async () => {
    const parts: PartialCommandResult[] = [];
    const queries: unknown[] = [];
    const context = {
      ...clusterWith({
        watch: (query) => {
          queries.push(query);
          return told(...events);
        },
      }),
      emit: (part: PartialCommandResult) => void parts.push(part),
    };

    expect(await runShellLine('watch k --previous --from-revision 4', context)).toMatchObject({
      lines: [],
      json: null,
      exit: 0,
      trailer: '2 changes, the last at rev 6',
    });

    expect(parts).toEqual([
      { lines: ['rev 4  put "k" "1"  was (nil)'], raw: '4\tput\tk\t1\n', json: events[0] },
      { lines: ['rev 6  del "k"  was "1"'], raw: '6\tdelete\tk\t\n', json: events[1] },
    ]);

    await runShellLine('watch --prefix "" --rev 7 --limit 1', context);
    expect(queries).toEqual([
      { key: 'k', fromRevision: 4, previous: true },
      { prefix: '', fromRevision: 7 },
    ]);

    expect(parts).toHaveLength(3);
  });

  it.each([
    [[], '4\tput\tk\t1\n6\tdelete\tk\t\n'],
    [['--json', '--previous'], events.map((event) => `${JSON.stringify(event)}\n`).join('')],
  ])('gives a pipe the changes that arrive together in one write, with %j', async (flags, text) => {
    const firstWrite = Promise.withResolvers<void>();
    const onOutput = vi.fn(firstWrite.resolve);
    async function* watch() {
      yield* events;
      await firstWrite.promise;
      yield* events;
    }
    const fake = fakeCluster();
    const cluster = { ...fake, kv: withMethods(fake.kv, { watch }) };

    const { out } = await cli(['watch', 'k', ...flags], { cluster, onOutput });

    expect(out).toBe(text + text);
    expect(onOutput).toHaveBeenCalledTimes(2);
  });

  it.each(['watch', 'watch k --prefix k', 'watch k --from-revision 0'])(
    'refuses %s',
    async (line) => {
      expect(await runShellLine(line, contextOf(fakeCluster()))).toMatchObject({ exit: 2 });
    },
  );

  it('escapes unsafe characters for a terminal', async () => {
    const parts: PartialCommandResult[] = [];
    const hostile = { ...kvOf(HOSTILE, 4), key: HOSTILE };
    const context = {
      ...clusterWith({
        watch: () =>
          told({ type: 'put', key: HOSTILE, revision: 4, kv: hostile, previous: hostile }),
      }),
      emit: (part: PartialCommandResult) => void parts.push(part),
    };

    await runShellLine('watch --prefix ""', context);
    expect(parts).toHaveLength(1);
    for (const { lines, json } of parts) {
      expect(formatForTerminal({ lines, json, exit: 0 }).join('')).not.toMatch(UNSAFE);
      expect(stringifyTerminalSafeJson(json)).not.toMatch(UNSAFE);
    }
  });
});

describe('compact', () => {
  it('compacts up to a revision, or up to the newest', async () => {
    const cluster = fakeCluster();
    for (const value of ['a', 'b', 'c']) await cluster.kv.put('k', value);
    const context = contextOf(cluster);
    expect(await runShellLine('compact 2', context)).toMatchObject({
      lines: ['OK'],
      json: { compactedBelow: 2 },
    });

    expect(await runShellLine('compaction', context)).toMatchObject({
      json: { compactedBelow: 3 },
    });

    expect((await runShellLine('compact 9', context)).exit).toBe(2);
    expect((await runShellLine('compact old', context)).lines.join('\n')).toContain(
      'a whole number',
    );

    expect(cluster.actions).toEqual([]);
  });

  it('is an action where the engine has database files', async () => {
    const cluster = fakeCluster(undefined, ['compaction']);
    const prepared = parseShellLineToCommand('compact 7', contextOf(cluster));
    expect(prepared).toMatchObject({
      ok: true,
      command: { action: { type: 'compact', revision: 7 } },
    });
  });
});
