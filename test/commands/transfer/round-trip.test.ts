/**
 * What is exported and imported again is the same store, byte for byte, in every format, from a
 * file and through a pipe.
 */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { bytesToText } from '../../../src/base/byte-text.ts';
import { RpcError } from '../../../src/base/errors.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { EXPORT_FORMATS } from '../../../src/commands/programs/data.ts';
import { cli } from '../../cli/fake-io.ts';
import { searchSize } from '../../support/search-size.ts';
import { type FakeCluster, fakeCluster } from '../fake-cluster.ts';

/** What formats give a meaning to, what encodings trip over, and a little of everything else. */
const UNITS = [
  ...'\0\t\n\r\\"\',;|{}[]:=+-@ 01antkey\ufeff\u2028\u0085\x1bé中上一😀',
  'key',
  'value',
  'name',
  '\0\0',
  '\\"',
  'sep=',
  '# ',
  'the export is incomplete',
  '\\t',
  '\r\n',
  '"}',
];
const unit = fc.constantFrom(...UNITS);
const text = fc.oneof(fc.string({ unit, maxLength: 2 }), fc.string({ unit, maxLength: 12 }));
const stores = fc.dictionary(
  text.filter((key) => key !== ''),
  text,
  { maxKeys: 8, noNullPrototype: true },
);

const numbered = (count: number, value: string): Record<string, string> =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`a/${at}`, value]));

/**
 * A row that looks empty, a byte-order mark as text, a key that begins like JSON, rows that look
 * like headers.
 */
const examples: [Record<string, string>][] = [
  [{ ' ': '' }],
  [{ '\ufeffa': '\ufeff' }],
  [{ '{user1}.n': '5' }],
  [{ key: 'value' }],
  [{ a: '1', key: 'value', z: '2' }],
  [{ Name: 'Value' }],
  [{ '# a': 'b', c: 'd' }],
  [{ '"key"': '"value"', z: '"1"' }],
  [{ 'a\0': ' 1', b: '\0\0' }],
  [{ key: '"value"', '\ufeffkey': 'value' }],
  [{ 'a/b': '"1"', name: 'value', value: 'key' }],
  [{ flags: '0', key: 'YQ==', mod_revision: '1', value: 'aGk=' }],
  [{ '[1]': '2' }],
  [{ 'a = b': '# c' }],
  [{ 'PAR1/': '\x01' }],
  [{ ...numbered(40, 'x'), key: 'value' }],
];

let dir = '';
beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-round-trip-'));
});
afterAll(() => rmSync(dir, { recursive: true }));

async function clusterOf(content: Readonly<Record<string, string>>): Promise<FakeCluster> {
  const cluster = fakeCluster();
  for (const [key, value] of Object.entries(content)) await cluster.kv.put(key, value);
  return cluster;
}

function contentOf({ store }: FakeCluster): string[][] {
  return [...store.values()]
    .map(({ key, value }) => [key, value])
    .sort(([a = ''], [b = '']) => (a < b ? -1 : 1));
}

describe.each(EXPORT_FORMATS)('%s', (format) => {
  it('gives back any store from a file', async () => {
    const path = join(dir, `a.${format}`);
    await fc.assert(
      fc.property(stores, async (content) => {
        const source = await clusterOf(content);
        expect(await cli(['export', path, '--quiet', '--yes'], { cluster: source })).toMatchObject({
          exit: 0,
          err: '',
        });

        const copy = fakeCluster();
        const run = await cli(['import', path], {
          cluster: copy,
        });

        expect(run).toMatchObject({ exit: 0, err: '' });
        expect(contentOf(copy)).toEqual(contentOf(source));
      }),
      { seed: 21, numRuns: searchSize(200, 40), examples },
    );
  });

  it('gives back any store through a pipe', async () => {
    await fc.assert(
      fc.property(stores, async (content) => {
        const source = await clusterOf(content);
        const { out } = await cli(['export', '-', '--format', format, '--quiet'], {
          cluster: source,
        });

        const copy = fakeCluster();
        const run = await cli(['import', '-'], { cluster: copy, input: out });
        expect(run).toMatchObject({ exit: 0, err: '' });
        expect(contentOf(copy)).toEqual(contentOf(source));
      }),
      { seed: 22, numRuns: searchSize(200, 40), examples },
    );
  });
});

it.each([
  [{ 'db/host': '"a"' }, 'db/host\t\\"a"\n'],
  [{ host: 'a' }, 'key\tvalue\nhost\ta\n'],
  [{}, ''],
])('gives TSV a header only if it needs one: %j', async (content, expected) => {
  const { out } = await cli(['export', '-', '--format', 'tsv'], {
    cluster: await clusterOf(content),
  });
  expect(out).toBe(expected);
});

describe('an export to a terminal', () => {
  const content = { 'a\x1b': '\x1b]0;title\x07\x9b\r\u202e\u{e0041}', b: '2' };
  const show = async (format: string): Promise<string> => {
    const cluster = await clusterOf(content);
    return (await cli(['export', '-', '--format', format], { cluster, tty: true })).out;
  };

  it.each(EXPORT_FORMATS)('has only visible characters in %s', async (format) => {
    expect(await show(format)).toMatch(/^[\t\n -~]+title[\t\n -~]+$/);
  });

  it('is valid JSON with the same values', async () => {
    expect(JSON.parse(await show('json'))).toEqual(content);
  });
});

describe('values that are not UTF-8', () => {
  const content = {
    '=a': 'text',
    photo: bytesToText(Uint8Array.of(0x89, 0x50, 0x4e, 0x47, 0xff, 0x0a, 0)),
    z: '',
  };

  it.each(['ndjson', 'json'])('come back from %s', async (format) => {
    const source = await clusterOf(content);
    const path = join(dir, `bytes.${format}`);
    await cli(['export', path], { cluster: source });
    // It replaces an export without a question.
    expect(await cli(['export', path], { cluster: source })).toMatchObject({ exit: 0 });
    const copy = fakeCluster();
    expect(await cli(['import', path], { cluster: copy })).toMatchObject({ exit: 0, err: '' });
    expect(contentOf(copy)).toEqual(contentOf(source));
  });

  it('come back from JSON after many values that look like base64', async () => {
    const source = await clusterOf({ ...numbered(1_100, 'aGk='), photo: content.photo });
    const { out } = await cli(['export', '-', '--format', 'json'], { cluster: source });
    const copy = fakeCluster();
    await cli(['import', '-'], { cluster: copy, input: out });
    expect(contentOf(copy)).toEqual(contentOf(source));
  });

  it.each(['csv', 'tsv'])(
    'are refused by %s, which leaves the old file as it was',
    async (format) => {
      const path = join(dir, `refused.${format}`);
      writeFileSync(path, 'old\t1');
      const run = await cli(['export', path, '--yes'], { cluster: await clusterOf(content) });
      expect(run).toMatchObject({ exit: 2, out: '' });
      expect(run.err).toMatch(/the value of "photo" is not text \(.*7 B.*\n.*--format ndjson/);
      expect(readFileSync(path, 'utf8')).toBe('old\t1');
    },
  );

  it('is imported from what get --json and range --json show', async () => {
    const source = await clusterOf(content);
    const { out } = await cli(['get', 'photo', '--json'], { cluster: source });
    const copy = fakeCluster();
    expect(await cli(['import', '-'], { cluster: copy, input: out })).toMatchObject({ exit: 0 });
    expect(copy.store.get('photo')?.value).toBe(content.photo);
  });
});

describe('keys with a lease', () => {
  async function withLease(): Promise<{ cluster: FakeCluster; lease: number }> {
    const cluster = await clusterOf({ a: '1' });
    const lease = await cluster.kv.grantLease(60_000);
    await cluster.kv.put('b', '2', { lease });
    await cluster.kv.put('c', Buffer.of(0xff), { lease });
    return { cluster, lease: lease.id };
  }

  it('share one new lease with the same time to live after an import of NDJSON', async () => {
    const { cluster, lease } = await withLease();
    const { out, err } = await cli(['export', '-'], { cluster });
    expect(out).toContain(`"1"}\n{"key":"b","value":"2","lease":${lease},"ttlMs":60000}\n`);
    expect(err).not.toContain('will not expire');

    const target = await clusterOf({});
    await cli(['import', '-'], { cluster: target, input: out });
    const { leases } = await target.kv.listLeases();
    expect(leases).toMatchObject([{ ttlMs: 60_000, keyCount: 2 }]);
    expect(target.store.get('a')?.lease).toBeUndefined();
  });

  it('keep it in an export of etcd, whose ids are text and whose leases may last longer', async () => {
    const cluster = await clusterOf({});
    const input = '{"key":"a","value":"1","lease":"a22a2f4d11be905","ttlMs":9e12}\n';
    await cli(['import', '-'], { cluster, input });
    expect((await cluster.kv.listLeases()).leases).toMatchObject([{ ttlMs: LIMITS.maxLeaseTtlMs }]);
  });

  it('get the shortest time to live if the lease expires during the export', async () => {
    const { cluster } = await withLease();
    vi.spyOn(cluster.kv, 'leaseTimeToLive').mockRejectedValue(new RpcError('LEASE_NOT_FOUND'));
    expect((await cli(['export', '-'], { cluster })).out).toContain('"ttlMs":1000}');
  });

  it('lose it in the other formats, and the export says so', async () => {
    const { cluster } = await withLease();
    const run = await cli(['export', '-', '--format', 'json'], { cluster });
    expect(run.out).not.toContain('lease');
    expect(run.err).toMatch(/2 keys will expire with a lease.*the first is \S+\)/);
    const json = await cli(['export', join(dir, 'leased.json'), '--json'], { cluster });
    expect(JSON.parse(json.out)).toMatchObject({ exported: 3, leased: 2 });
  });
});

describe('CSV for spreadsheets', () => {
  it('writes no cell that would be run as a formula, and takes the apostrophes off again', async () => {
    const content = {
      '=key': '=1+1',
      a: '-5',
      b: '@x',
      c: "'=kept",
      d: '\t=1',
      e: '+1-1',
      f: 'plain',
    };

    const source = await clusterOf(content);
    const path = join(dir, 'formulas.csv');
    await cli(['export', path], { cluster: source });
    expect(readFileSync(path, 'utf8')).toBe(
      'key,value,apostrophe\n' +
        "'=key,'=1+1,key value\na,-5,\nb,'@x,value\nc,'=kept,\nd,\"'\t=1\",value\ne,'+1-1,value\nf,plain,\n",
    );

    const copy = fakeCluster();
    await cli(['import', path], { cluster: copy });
    expect(contentOf(copy)).toEqual(contentOf(source));
  });

  it('has two columns where no cell needs one more', async () => {
    const path = join(dir, 'plain.csv');
    await cli(['export', path], { cluster: await clusterOf({ a: '1,5', b: '-1.5' }) });
    expect(readFileSync(path, 'utf8')).toBe('key,value\na,"1,5"\nb,-1.5\n');
  });
});
