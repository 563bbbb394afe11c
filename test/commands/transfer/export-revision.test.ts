/** An export while the store changes: one moment of it, or an honest word. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { cli } from '../../cli/fake-io.ts';
import { changingStore, type WriteKey } from '../../support/changing-store.ts';
import type { FakeCluster } from '../fake-cluster.ts';

const OLD_EXPORT = '{"key":"old","value":"1"}\n';

let dir = '';
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-export-'));
});
afterEach(() => rmSync(dir, { recursive: true }));

/** A store of 2,500 keys that is written to between the pages. */
function changing(changes: number, between: (write: WriteKey, page: number) => void): FakeCluster {
  const { cluster, write } = changingStore(changes, between);
  for (let i = 0; i < 2_500; i += 1) write(`k${String(i).padStart(4, '0')}`, 'old');
  return cluster;
}

const keysIn = (text: string): string[] =>
  text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line).key);

describe('export of a store that changes', () => {
  it('has a key that moves once, as it was at the revision that it names', async () => {
    const cluster = changing(50_000, (write, page) => {
      if (page !== 1) return;
      // From a page that is yet to come to one that was read, and the other way round.
      write('k2400', null);
      write('k0001x', 'moved');
      write('k0000', null);
      write('k2400x', 'moved');
    });

    const path = join(dir, 'a.ndjson');
    const run = await cli(['export', path, '--json'], { cluster });
    expect(JSON.parse(run.out)).toMatchObject({ exported: 2_500, revision: 2_500 });
    const keys = keysIn(readFileSync(path, 'utf8'));
    expect(keys).toHaveLength(2_500);
    expect(keys).toEqual(expect.arrayContaining(['k0000', 'k2400']));
    expect(keys.filter((key) => key.endsWith('x'))).toEqual([]);
  });

  it('continues in the present when only other keys have changed', async () => {
    const cluster = changing(10, (write) => {
      for (let i = 0; i < 20; i += 1) write('k0000', String(i));
    });
    const run = await cli(['export', '-'], { cluster });
    expect(run).toMatchObject({ exit: 0, err: expect.stringContaining('at revision 2500') });
    expect(run.out.match(/"old"/g)).toHaveLength(2_500);
  });

  it('begins a file anew when its revision is forgotten', async () => {
    const cluster = changing(10, (write, page) => {
      if (page === 1) for (let i = 0; i < 20; i += 1) write('k2499', String(i));
    });
    const path = join(dir, 'a.ndjson');
    const run = await cli(['export', path], { cluster });
    expect(run).toMatchObject({
      exit: 0,
      out: expect.stringContaining('exported 2,500 keys at revision 2520'),
    });
    expect(new Set(keysIn(readFileSync(path, 'utf8'))).size).toBe(2_500);
  });

  it('gives up honestly when every revision is forgotten, and leaves the old file', async () => {
    const always = (write: WriteKey): void => {
      for (let i = 0; i < 20; i += 1) write('k2499', String(i));
    };

    const path = join(dir, 'a.ndjson');
    writeFileSync(path, OLD_EXPORT);
    const run = await cli(['export', path], { cluster: changing(10, always) });
    expect(run.exit).toBe(1);
    expect(run.err).toContain('the keys changed faster than they were read');
    expect([readFileSync(path, 'utf8'), readdirSync(dir)]).toEqual([OLD_EXPORT, ['a.ndjson']]);
    const piped = await cli(['export', '-'], { cluster: changing(10, always) });
    expect(piped).toMatchObject({
      exit: 1,
      err: expect.stringContaining('the output is incomplete'),
    });

    const moving = await cli(['export', path, '--any-revision'], { cluster: changing(10, always) });
    expect(moving).toMatchObject({
      exit: 0,
      out: expect.stringContaining('each page at its own revision'),
    });
  });
});

it.each(['ndjson', 'tsv'])(
  'ends a failed %s export to a stream with a line that --prune refuses',
  async (format) => {
    const cluster = changing(10, (write) => {
      for (let i = 0; i < 20; i += 1) write('k2499', String(i));
    });

    const { out } = await cli(['export', '-', '--format', format], { cluster });
    expect(out).toContain('k0001');
    const pruned = await cli(['import', '-', '--prefix', 'app/', '--prune'], {
      cluster,
      input: out,
    });

    expect(pruned).toMatchObject({
      exit: 1,
      err: expect.stringContaining('the export that wrote this input failed'),
    });
  },
);
