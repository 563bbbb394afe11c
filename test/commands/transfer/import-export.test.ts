import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { asLogIndex, asTerm } from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import type { KvClient, Written } from '../../../src/client/kv-client.ts';
import { Importer } from '../../../src/commands/transfer/importer.ts';
import { cli } from '../../cli/fake-io.ts';
import { emitSignal } from '../../support/emit-signal.ts';
import { fakeCluster } from '../fake-cluster.ts';

let dir = '';
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-import-'));
});
afterEach(() => rmSync(dir, { recursive: true }));

const file = (name: string, text: string): string => {
  writeFileSync(join(dir, name), text);
  return join(dir, name);
};
const records = (count: number): string =>
  Array.from({ length: count }, (_, i) => `{"key":"k${i}","value":"v${i}"}\n`).join('');

describe('import', () => {
  it('puts every record', async () => {
    const cluster = fakeCluster();
    const run = await cli(['import', file('a.ndjson', records(500)), '--json'], {
      cluster,
    });
    expect(JSON.parse(run.out)).toMatchObject({ imported: 500, bad: 0, complete: true });
    expect(run).toMatchObject({ exit: 0, err: '' });
    expect(cluster.store.size).toBe(500);
    expect(cluster.store.get('k499')?.value).toBe('v499');
  });

  it('says once that it is waiting while the cluster acknowledges nothing', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    const cluster = fakeCluster();
    const put = cluster.kv.put.bind(cluster.kv);
    cluster.kv.put = (key, value, options) => {
      vi.advanceTimersByTime(30_000);
      return put(key, value, options);
    };
    const run = await cli(['import', file('a.ndjson', records(1))], { cluster });
    expect(run.exit).toBe(0);
    expect(run.err.match(/has acknowledged no write for 5 s.*doctor/g)).toHaveLength(1);
  });

  it('shares revisions with --transactions, also around a skipped record', async () => {
    const cluster = fakeCluster();
    const path = file('a.ndjson', `${records(200)}broken\n${records(3)}`);
    const run = await cli(['import', path, '--transactions', '--skip-bad', '--json'], { cluster });

    expect(JSON.parse(run.out)).toMatchObject({
      imported: 203,
      bad: 1,
      duplicates: 3,
      complete: true,
    });
    expect(await cluster.kv.get('k0')).toMatchObject({ revision: 2, kv: { version: 2 } });
  });

  it('keeps its flags in the command that converts a file', async () => {
    const flags = ['--dry-run', '--prefix', 'my app/', '--cluster', 'prod'];
    const toml = await cli(['import', file('a.toml', 'a = 1\n'), ...flags]);
    expect(toml.err).toContain(
      "| raftkv-tui import - --format json --prefix='my app/' --cluster=prod --dry-run\n",
    );

    const utf32 = join(dir, 'wide.csv');
    writeFileSync(utf32, Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0]));
    const wide = await cli([
      'import',
      utf32,
      '--encoding',
      'gbk',
      '--user',
      'ann:secret',
      ...flags,
    ]);

    expect(wide.err).toContain(
      "wide.csv) --user=ann --dry-run --prefix='my app/' --cluster=prod\n",
    );
  });

  it('remarks on the apostrophes of a spreadsheet export that has lost their column', async () => {
    const remarks = async (text: string) =>
      JSON.parse((await cli(['import', file('a.csv', text), '--json'])).out).remarks;
    expect(await remarks("key,value\nzip,'007\n")).toMatchObject([
      { kind: 'apostrophe', names: ['zip'] },
    ]);
    expect(await remarks("key,value,apostrophe\nzip,'007,value\nquote,'tis,\n")).toBeUndefined();
  });

  it('stops at a write that fails, and says what is known', async () => {
    const cluster = fakeCluster();
    vi.spyOn(cluster.kv, 'put').mockRejectedValueOnce(new RpcError('NO_QUORUM'));
    const run = await cli(['import', file('a.tsv', 'a\t1\nb\t2\n'), '--in-flight', '1'], {
      cluster,
    });
    expect(run.exit).toBe(4);
    expect(run.err.trim().split('\n').at(-1)).toMatch(
      /stopped after line 0: the write of line 1 \(key "a"\) failed: No leader .*; 0 records were written; to finish, repeat the import$/,
    );
    expect(cluster.store.size).toBe(0);
  });

  it('advises only the same command after a write with an unknown outcome', async () => {
    const cluster = fakeCluster();
    vi.spyOn(cluster.kv, 'put').mockRejectedValue(new RpcError('UNKNOWN_OUTCOME'));
    const run = await cli(['import', file('a.tsv', 'a\t1\n'), '--json'], { cluster });
    expect(run).toMatchObject({
      exit: 4,
      err: expect.stringMatching(/\(unknown\) .*repeat the import/),
    });

    expect(run.err).not.toContain('read the key');
    expect(run.err).toContain('0 records were written, and perhaps some that were in flight');
    expect(JSON.parse(run.out).error).toMatchObject({
      outcome: 'unknown',
      next: 'repeat the import',
    });
  });

  it('does not report the writes that Ctrl-C cancels as a failure to look into', async () => {
    const cluster = fakeCluster();
    vi.spyOn(cluster.kv, 'put').mockImplementation(async () => {
      emitSignal('SIGINT');
      throw new RpcError('UNKNOWN_OUTCOME');
    });
    const run = await cli(['import', file('a.tsv', 'a\t1\n')], { cluster });
    expect(run.err).toContain(
      'after line 0: interrupted; 0 records were written, and perhaps some that were in flight; to finish',
    );
  });

  it('reads standard input', async () => {
    const cluster = fakeCluster();
    await cli(['import', '-'], { cluster, input: '{"a": "1", "b": "2"}' });
    expect([...cluster.store.keys()]).toEqual(['a', 'b']);
  });
});

describe('Importer', () => {
  /** Answers come when the test says so. */
  function slowKv(): { kv: KvClient; pending: Map<string, () => void>; order: string[] } {
    const pending = new Map<string, () => void>();
    const order: string[] = [];
    const put = (key: string, value: string): Promise<Written> => {
      order.push(`${key}=${value}`);
      return new Promise((resolve) => {
        pending.set(`${key}=${value}`, () =>
          resolve({ revision: 1, index: asLogIndex(1), term: asTerm(1) }),
        );
      });
    };
    return { kv: Object.assign(fakeCluster().kv, { put }), pending, order };
  }
  const record = (line: number, key: string, value: string) => ({
    type: 'record' as const,
    line,
    key,
    value,
  });
  const importerOf = (kv: KvClient, inFlight = 4): Importer =>
    new Importer(kv, {
      inFlight,
      hasPutAll: false,
      deadlineMs: 1_000,
      signal: new AbortController().signal,
    });
  const settle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

  it('knows only what is certain without a gap', async () => {
    const { kv, pending } = slowKv();
    const importer = importerOf(kv);
    await importer.put(record(1, 'a', '1'));
    await importer.put(record(2, 'b', '1'));
    pending.get('b=1')?.();
    await settle();
    expect(importer.line).toBe(0);
    pending.get('a=1')?.();
    await settle();
    expect(importer.line).toBe(2);
  });

  it('never lets two writes of one key overtake each other', async () => {
    const { kv, pending, order } = slowKv();
    const importer = importerOf(kv);
    await importer.put(record(1, 'a', '1'));
    await importer.put(record(2, 'a', '2'));
    await importer.put(record(3, 'b', '1'));
    await settle();
    expect(order).toEqual(['a=1', 'b=1']);
    pending.get('a=1')?.();
    await settle();
    expect(order).toEqual(['a=1', 'b=1', 'a=2']);
  });

  it('keeps no more in flight than allowed', async () => {
    const { kv, pending, order } = slowKv();
    const importer = importerOf(kv, 2);
    await importer.put(record(1, 'a', '1'));
    await importer.put(record(2, 'b', '1'));
    const third = importer.put(record(3, 'c', '1'));
    await settle();
    expect(order).toHaveLength(2);
    pending.get('a=1')?.();
    await third;
    expect(order).toHaveLength(3);
  });
});

describe('export', () => {
  it.each(['ndjson', 'tsv', 'json'])('writes %s that import reads back', async (format) => {
    const source = fakeCluster();
    const texts = ['plain', 'tab\tline\nback\\slash', '"quotes" {x}', '😀\u2028é', '', ' '];
    for (const [i, text] of texts.entries()) await source.kv.put(`${text}${i}`, text);
    for (let i = 0; i < 1_500; i += 1) await source.kv.put(`n${i}`, String(i));
    const path = join(dir, `a.${format}`);
    const run = await cli(['export', path, '--json'], { cluster: source });
    expect(JSON.parse(run.out)).toMatchObject({ exported: source.store.size, format });
    const copy = fakeCluster();
    expect(await cli(['import', path], { cluster: copy })).toMatchObject({ exit: 0 });
    const content = (store: typeof copy.store): string[][] =>
      [...store.values()].map(({ key, value }) => [key, value]).sort();
    expect(content(copy.store)).toEqual(content(source.store));
    expect(readdirSync(dir).filter((name) => name.endsWith('.tmp'))).toEqual([]);
  });

  it('leaves the old file alone when it fails', async () => {
    const cluster = fakeCluster();
    cluster.failWith = new RpcError('NO_QUORUM');
    const path = file('a.ndjson', 'old');
    expect(await cli(['export', path, '--yes'], { cluster })).toMatchObject({ exit: 4 });
    expect(readFileSync(path, 'utf8')).toBe('old');
    expect(readdirSync(dir)).toEqual(['a.ndjson']);
  });

  it('writes to standard output, and says what it did elsewhere', async () => {
    const cluster = fakeCluster();
    await cluster.kv.put('a', '1');
    const run = await cli(['export', '-', '--format', 'tsv'], { cluster });
    expect(run.out).toBe('a\t1\n');
    expect(run.err).toContain('exported 1 key');
  });
});
