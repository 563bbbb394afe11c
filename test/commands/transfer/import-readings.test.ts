/** A file of another tool is read as it was meant, or refused with the flag for each reading. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { cli, type Run } from '../../cli/fake-io.ts';
import { fakeCluster } from '../fake-cluster.ts';

type Store = Readonly<Record<string, string>>;

let dir = '';
beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-readings-'));
});
afterAll(() => rmSync(dir, { recursive: true }));

/** The name `-` sends the content through a pipe. */
async function load(name: string, input: string, flags = ''): Promise<Run & { store: Store }> {
  const cluster = fakeCluster();
  const path = name === '-' ? name : join(dir, name);
  if (name !== '-') writeFileSync(path, input, 'latin1');
  const words = flags === '' ? [] : flags.split(' ');
  const run = await cli(['import', path, ...words], { cluster, input });
  const entries = [...cluster.store.values()].map(({ key, value }) => [key, value]);
  return { ...run, store: Object.fromEntries(entries) };
}

it.each<[string, string, string, Store]>([
  ['a.txt', '"key"\t"value"\r\n"z"\t"5"" C:\\new\nb"\r\n', '', { z: '5" C:\\new\nb' }],
  ['a.tsv', '"sku"\t"price"\n"a"\t3\n', '--header-rows 1', { a: '3' }],
  ['a.tsv', '"id"\t"x"\n"a"\t"3"\n', '--key-column id --value-column x', { a: '3' }],
  ['a.csv', 'key, value\na, 1\nb, " 2, 3"\n', '', { a: '1', b: ' 2, 3' }],
  ['a.csv', '"key", "value"\n"a", "1"\n', '--format csv', { a: '1' }],
  ['a.csv', 'sku; price\na; 15\n', '--header-rows 1', { a: '15' }],
  ['a.csv', 'key,value\nz," 1"\na,"x, y"\n', '', { z: ' 1', a: 'x, y' }],
  ['a.tsv', '1\t"a" or "b"\na\t5" wide\n', '', { 1: '"a" or "b"', a: '5" wide' }],
  ['a.csv', 'db/host,localhost\ndb/port,1\n', '', { 'db/host': 'localhost', 'db/port': '1' }],
  ['a.csv', 'id,7\nage,5\n', '', { id: '7', age: '5' }],
  ['a.csv', 'key,value\nz,\x8c\x63\xbe\xe7\xb2\xe1\n', '--encoding euc-kr', { z: '똠양꿍' }],
  ['a.csv', 'key,value\nz,\x88\x62\n', '--encoding big5', { z: '\u00ca\u0304' }],
  ['a.properties', '#---\na=1\n#---\n', '', { a: '1' }],
  ['a.json', '{"url": "http://a/*"}', '', { url: 'http://a/*' }],
  ['a.json', '{\n"key": "a",\n"value": "1"\n}\n', '', { key: 'a', value: '1' }],
])('reads %s with %j %s', async (name, text, flags, store) => {
  const run = await load(name, text, flags);
  expect([run.exit, run.err, run.store]).toEqual([0, '', store]);
});

it.each<[string, string, Readonly<Record<string, Store>>]>([
  [
    'a.txt',
    'key\tvalue\nz\t1\na\t"5"" wide"\n',
    { '--format csv': { z: '1', a: '5" wide' }, '--format tsv': { z: '1', a: '"5"" wide"' } },
  ],
  ['a.tsv', 'z\t1\na\t"x\ny"\n', { '--format csv': { z: '1', a: 'x\ny' } }],
  ['a.csv', 'z,1\na, 2\n', { '--trim': { z: '1', a: '2' }, '--format csv': { z: '1', a: ' 2' } }],
  ['a.csv', '1, "x, y"\n', { '--trim': { 1: 'x, y' } }],
  ['a.tsv', 'a\t"1"\nb\t2\n', { '--format tsv': { a: '"1"', b: '2' } }],
  ['a.csv', 'key,value\na, 1\n', { '--trim': { a: '1' } }],
  ['a.csv', 'key, value\na, \0\0\n', { '--format csv': { a: '\0\0' } }],
  [
    'a.csv',
    'sku,price\nA1,4.50\n',
    { '--header-rows 1': { A1: '4.50' }, '--header-rows 0': { sku: 'price', A1: '4.50' } },
  ],
  ['a.tsv', 'sku\tcolour\n1\tred\n', { '--header-rows 1': { 1: 'red' } }],
  ['a.csv', 'Country,Dial code\nch,x\n', { '--header-rows 1': { ch: 'x' } }],
  ['a.csv', 'Settings,\na,x\n', { '--header-rows 1': { a: 'x' } }],
  ['a.csv', 'key,value,apostrophe\na,1,\nkey,value,apostrophe\n', { '--skip-bad': { a: '1' } }],
  ['a.csv', 'id,email\nu1,a@b\n', { '--header-rows 1': { u1: 'a@b' } }],
  ['a.csv', 'z,1\na,\0\0\n', { '--format csv': { z: '1', a: '\0\0' } }],
  ['a.csv', 'a\0,\x001\0\n\0', { '--encoding utf-16le': { a: '1' } }],
  [
    'a.json',
    '[{"key":"a","value":"aGVsbG8="}]',
    { '--format consul': { a: 'hello' }, '--format json': { a: 'aGVsbG8=' } },
  ],
  ['a.json', '{\n "key": "a",\n "value": "1"\n}', { '--format json': { key: 'a', value: '1' } }],
])('writes nothing of %s with %j until a flag says how', async (name, text, readings) => {
  const refused = await load(name, text);
  expect([refused.exit > 0, refused.store]).toEqual([true, {}]);
  for (const [flags, store] of Object.entries(readings)) {
    expect(refused.err).toContain(flags);
    const run = await load(name, text, flags);
    expect([run.exit, run.store]).toEqual([0, store]);
  }
});

it('lets only --header-rows settle a header', async () => {
  const run = await load('a.csv', 'sku,price\nA1,3\n', '--format csv --trim --skip-bad');
  expect([run.exit, run.store]).toEqual([1, {}]);
});

it('does not let --header-rows settle quotes', async () => {
  const run = await load('a.tsv', 'id\tname\nu1\t"Lee, Ann"\n', '--header-rows 1');
  expect([run.exit, run.err, run.store]).toEqual([1, expect.stringContaining('in quotes'), {}]);
});

it('writes nothing if a sign is far below the first rows', async () => {
  const value = 'x'.repeat(70_000);
  const run = await load('a.csv', `key,value\nz,1\ny,${value}\nb, 2\nc,3\n`);
  expect([run.exit, run.store]).toEqual([1, {}]);
  expect(run.err).toContain('line 4: a space follows the separator');
});

it.each([
  ['a.json', '{\n"a": 1,\n// the "port\n"b": 2\n}', 3],
  ['a.jsonc', '/* settings */\n{"a": 1}', 1],
  ['a.json', '{"a": 1,\n"b": {"c": 2 /* two */}}', 2],
  ['-', '// settings\n{\n"a": 1\n}', 1],
])('names the comment of %s with %j', async (name, text, line) => {
  for (const flags of ['', '--flatten']) {
    const run = await load(name, text, flags);
    expect([run.exit, run.store]).toEqual([1, {}]);
    expect(run.err).toContain(`line ${line}: a comment begins here`);
  }
});

describe.each([
  ['properties', `a=1\n${'#\n'.padStart(4_000, '#').repeat(2_000)}#---\na=2\n`, 'another profile'],
  ['etcd', '{"kvs":[{"key":"YQ==","value":"MQ=="}],"more":true}', 'it is partial'],
  ['etcd', '{"count":2,"kvs":[{"key":"YQ==","value":"MQ=="}]}', 'it is partial'],
  ['consul', '[{"key":"a","value":"MQ=="},{"key"', 'ends in the middle'],
])('%s that turns out to be unfit', (format, text, cause) => {
  it.each([
    ['file', {}],
    ['-', { a: '1' }],
  ])('is refused as %s', async (name, store) => {
    const run = await load(name, text, `--format ${format} --skip-bad`);
    expect([run.exit, run.err, run.store]).toEqual([1, expect.stringContaining(cause), store]);
  });
});
