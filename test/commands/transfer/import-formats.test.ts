/**
 * Configuration files and dumps are stored with their right values, or not at all; the summary
 * names every loss.
 */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { openImportSource } from '../../../src/commands/transfer/import-source.ts';
import { KeyTags } from '../../../src/commands/transfer/key-tags.ts';
import { cli, type Run } from '../../cli/fake-io.ts';
import { type FakeCluster, fakeCluster } from '../fake-cluster.ts';

let dir = '';
let cluster: FakeCluster;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-formats-'));
  cluster = fakeCluster();
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(dir, { recursive: true });
});

/** `content` null leaves the file as it is. */
function run(name: string, content: string | Buffer | null, ...flags: string[]): Promise<Run> {
  if (content !== null) writeFileSync(join(dir, name), content);
  return cli(['import', join(dir, name), ...flags], { cluster });
}

const stored = (): object =>
  Object.fromEntries([...cluster.store.values()].map(({ key, value }) => [key, value]));
const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');
const CONSUL = '{"flags":0,"key":"a","value":"aGVsbG8="}';
const ETCD = '{"create_revision":2,"key":"YQ==","mod_revision":2,"value":"aGVsbG8=","version":1}';

it.each<[string, string, object]>([
  ['kv.json', `[${CONSUL}]`, { a: 'hello' }],
  ['kv.json', '[{"value":"aGVsbG8=","key":"a","flags":0}]', { a: 'hello' }],
  ['kv.ndjson', `${CONSUL}\n{"flags":0,"key":"b","value":""}\n`, { a: 'hello', b: '' }],
  ['kv.json', `{"count":1,"header":{"cluster_id":1},"kvs":[${ETCD}]}`, { a: 'hello' }],
  ['kv', `{\n"kvs": [${ETCD}],\n"header": {"revision":2}}`, { a: 'hello' }],
  ['kv.json', `[${ETCD}]`, { a: 'hello' }],
  ['own.json', '{"header":"Welcome","count":2}', { header: 'Welcome', count: '2' }],
  ['own.json', '[{"key":"a","value":"a b","flags":1}]', { a: 'a b' }],
  ['exported.yaml', '{"key":"a","value":"1"}\n', { a: '1' }],
  ['app.env', 'HOSTS=a,b\nORIGINS=x,y\n', { HOSTS: 'a,b', ORIGINS: 'x,y' }],
  ['config', '# hosts, ports\nHOSTS=a,b\nPORT=007\n', { HOSTS: 'a,b', PORT: '007' }],
  [
    '.env.local',
    'export A = 1.10 \nB=pass#word\nC=$HOME\nD=\nE=C:\\new',
    { A: '1.10', B: 'pass#word', C: '$HOME', D: '', E: 'C:\\new' },
  ],
  [
    '.env',
    'A="x\r\n\r\n# y " # note\rB=\'C:\\new\'\nC=""',
    { A: 'x\n\n# y ', B: 'C:\\new', C: '' },
  ],
  [
    'a.properties',
    '# Copyright, 2020\\\na.b=x,\\\r\n  y\n! c\nc:\\u4e2d\nd "007"',
    { 'a.b': 'x,y', c: '中', d: '"007"' },
  ],
  [
    'app.conf',
    '# Copyright, 2020\ndb.hosts=a,b\ndb.port=1\n',
    { 'db.hosts': 'a,b', 'db.port': '1' },
  ],
  [
    'flags.ndjson',
    '{"key":"a","value":"true","flags":0}\n{"key":"b","value":"","flags":0}',
    { a: 'true', b: '' },
  ],
  [
    'flags.json',
    '[{"key":"a","value":"8080","flags":0},{"key":"b","value":"x","flags":0}]',
    { a: '8080', b: 'x' },
  ],
  ['decoded.ndjson', '{"key":"/app/foo","value":"x","mod_revision":3}', { '/app/foo': 'x' }],
  ['ruled.properties', '#-----\na=1\n# ---\nb=2\n', { a: '1', b: '2' }],
  ['exported.properties', 'key,value\na,1\n', { a: '1' }],
  ['exported.yaml', 'a\t1\n', { a: '1' }],
  ['prod.env.txt', 'a/b\tx=1\n', { 'a/b': 'x=1' }],
  ['aligned.env', 'A\t= 1\nB=2\t# note\n', { A: '1', B: '2' }],
  ['exported.csv', 'key,value\nid,value\nz,1\n', { id: 'value', z: '1' }],
  ['en.csv', 'key,value\nrequired,Required\nok,OK\n', { required: 'Required', ok: 'OK' }],
  ['types.csv', 'key,value\nstring,int\n键,值\n', { string: 'int', 键: '值' }],
  ['swapped.tsv', 'Value\tKey\nann\tu1\n', { u1: 'ann' }],
  ['names.csv', 'Name,Value\na,1\n', { a: '1' }],
  ['names.csv', 'name;value;note\na;1;\n', { a: '1' }],
  ['both.csv', 'name,value,key\nAnn,1,a\n', { a: '1' }],
  ['header.tsv', 'key\tvalue\na\t1\n', { a: '1' }],
  ['header.tsv', 'NAME\tVALUE\r\nz\t1\r\na\t2\r\n', { z: '1', a: '2' }],
  ['pandas.tsv', '\tkey\tvalue\n\ta\t1\n', { a: '1' }],
  ['header', 'name\tvalue\nz\t1\n', { z: '1' }],
  ['urls', '/p?id=1,home\n', { '/p?id=1': 'home' }],
  [
    '.env',
    'A=C:\\dir\\\nB=host=db port=1\nexport A B # both\n',
    { A: 'C:\\dir\\', B: 'host=db port=1' },
  ],
])('reads %s with %j', async (name, text, expected) => {
  expect(await run(name, text)).toMatchObject({ exit: 0, err: '' });
  expect(stored()).toEqual(expected);
});

it.each<[string, string | Buffer, string, object]>([
  ['config', 'HOSTS=a,b\n', '--format env', { HOSTS: 'a,b' }],
  ['config', 'a="1"\n', '--format properties', { a: '"1"' }],
  ['kv.json', '{"kvs":[{"key":"YQ==","value":"MQ=="}]}', '--format etcd', { a: '1' }],
  ['kv.json', `[${CONSUL},{"key":"b","value":"x"}]`, '--format json', { a: 'aGVsbG8=', b: 'x' }],
  ['title.csv', 'Settings,\n,\nkey,value\na,1\n', '--header-rows 2', { a: '1' }],
  ['title.csv', 'Settings, May\nvalue;key\n1;a\n', '--header-rows 2', { a: '1' }],
  ['title.tsv', 'Report\t\n\t\na\t1\nb\t2\n', '--header-rows 1', { a: '1', b: '2' }],
  ['table', 'a:,1\t2\nb,3\n', '--format csv', { 'a:': '1\t2', b: '3' }],
  ['groups.csv', 'Details,Values\nkey,value\na,1\n', '--header-rows 2', { a: '1' }],
  ['second.csv', 'key,value\nkey,value\n', '--format csv --header-rows 1', { key: 'value' }],
  ['joined.csv', 'key,value\na,1\nkey,value\nb,2\n', '--skip-bad', { a: '1', b: '2' }],
  ['other.csv', 'Setting,Value\na,1\n', '--header-rows 0', { Setting: 'Value', a: '1' }],
  ['comments.csv', '# colours\n#fff,white\n', '--header-rows 1', { '#fff': 'white' }],
  ['header.tsv', 'setting\tvalue\na\t1\n', '--header-rows 1', { a: '1' }],
  ['.env', 'A="x\\"y"\n', '--raw', { A: '"x\\"y"' }],
  ['other.csv', 'Parameter,Default\na,1\n', '--header-rows 1', { a: '1' }],
  ['other.csv', 'config_key,config_value\na,1\n', '--header-rows 1', { a: '1' }],
])('writes nothing of %s with %j, and names %s', async (name, text, flags, expected) => {
  const refused = await run(name, text);
  expect([refused.exit > 0, refused.err, stored()]).toEqual([
    true,
    expect.stringContaining(flags),
    {},
  ]);
  expect(await run(name, text, ...flags.split(' '))).toMatchObject({ exit: 0 });
  expect(stored()).toEqual(expected);
});

it.each<[string, string, string | Buffer]>([
  ['config', '--format yaml --dry-run', '# a, b\nserver:\n  hosts: a,b\n'],
  ['a.properties', 'line 3: a line "#---"', 'a=1\r\n!--- \r\nb=2'],
  ['a.json', 'it is partial', '{"count":3,"header":{"cluster_id":1}}'],
  ['a.ini', 'TOML or INI', '[db]\na=1,2\n'],
  ['snapshot.db', 'a snapshot of etcd', bytes(`${'\0'.repeat(16)}\xed\xda\x0c\xed\x02\0`)],
  ['a.png', 'it is binary', bytes('\x89PNG\r\n\0\0')],
  ['pretty.json', 'jq -c', '{\n"key":"a","value":"1"}\n{\n"key":"b","value":"2"}'],
  ['.env', 'line 2: the quote " is never closed (key "A")', '\nA="x\nB=1\n'],
  ['a.properties', 'four hexadecimal digits', 'home=C:\\users\n'],
  ['wide.csv', 'more than 100000 cells', `key,value\na${','.repeat(200_000)}`],
  ['escapes.tsv', 'the record is too long', `a\t${'\\n'.repeat(1_100_000)}`],
  ['escapes.properties', 'the record is too long', `a=${'\\n'.repeat(1_100_000)}`],
  ['wide.tsv', 'more than 100000 cells', `a${'\t'.repeat(200_000)}`],
  ['.env', 'one assignment', 'export A=1 B=2\n'],
  ['.env', 'one assignment', 'A=1; export A\n'],
  ['.env', 'not NAME=value', 'A+=1\n'],
  ['.env', 'continues the line', 'OPTS=-Xmx1g \\\n  -Da=b\n'],
])('refuses %s: %s', async (name, cause, content) => {
  const refused = await run(name, content);
  expect([refused.exit > 0, refused.err, stored()]).toEqual([
    true,
    expect.stringContaining(cause),
    {},
  ]);
});

it.each(['{"a":*}', '[{"key":"a","value":*}]', '{"key":"a","value":*}'])(
  'refuses a deep value in %s unparsed',
  async (form) => {
    const parse = vi.spyOn(JSON, 'parse');
    const { err } = await run(
      'deep.json',
      form.replace('*', '['.repeat(600_000) + ']'.repeat(600_000)),
    );
    expect([err, stored()]).toEqual([expect.stringContaining('key "a"'), {}]);
    expect(parse.mock.calls.filter(([text]) => text.length > 1_000_000).length).toBe(0);
  },
);

it.each([
  // The first value in GBK is valid UTF-8 too.
  ['gbk', 'key,value\na,\xd0\xa1\nb,\xb1\xb1\xbe\xa9\n', { a: '小', b: '北京' }],
  ['windows-1252', 'key,value\nb,5 \x80\n', { b: '5 €' }],
])('refuses a file in %s until its encoding is named', async (encoding, text, expected) => {
  expect((await run('a.csv', bytes(text))).err).toContain('is not UTF-8');
  expect(stored()).toEqual({});
  await run('a.csv', null, '--encoding', encoding);
  expect(stored()).toEqual(expected);
});

it.each<[string, string, string, object]>([
  ['line 2: a duplicate key: its last value is kept ("A")', '.env', 'A=1\nA=2\n', { A: '2' }],
  ['quotes are part', 'a.properties', 'a="1"', { a: '"1"' }],
  ['is a comment', '.env', 'A=1 #2\n', { A: '1' }],
  ['are ignored ("ttl")', 'a.ndjson', '{"key":"a","value":"1","ttl":5}', { a: '1' }],
  ['are ignored ("note")', 'a.csv', 'key,note,value\na,x,1\n', { a: '1' }],
  ['are ignored ("flags")', 'a.json', '[{"key":"a","flags":4,"value":"MQ=="}]', { a: '1' }],
  ['holds no records', 'a.csv', 'key,value\n', {}],
  ['single quotes keep it', '.env', 'A="C:\\new\\tmp"', { A: 'C:\new\\tmp' }],
  [
    'not expanded ("A", "B")',
    '.env',
    `A=\${X}\nB="$(id)"\nC='$(id)'`,
    { A: `\${X}`, B: '$(id)', C: '$(id)' },
  ],
])('says %j of %s', async (remark, name, text, expected) => {
  expect(await run(name, text)).toMatchObject({ exit: 0, out: expect.stringContaining(remark) });
  expect(stored()).toEqual(expected);
});

it('does not skip the lines after an open quote as one bad record', async () => {
  const { exit, err } = await run('.env', 'A="open\nB=2\nC="x"\n', '--skip-bad');
  expect([exit, err]).toEqual([
    1,
    expect.stringContaining('line 1: the quote " is not closed on this line'),
  ]);
});

it('says that --raw keeps quotes', async () => {
  expect((await run('.env', 'A="1"\nB=2\n', '--raw')).out).toContain(
    'quotes as part of the value ("A")',
  );
});

it('names the key and place of a bad record in a file of one line', async () => {
  const { out } = await run('a.json', '[{"key":"a","value":"1"},{"key":"b"}]', '--json');
  expect(JSON.parse(out).problem).toMatchObject({ line: 1, record: 2, key: 'b' });
});

it('waits for enough of a pipe to know its format', async () => {
  const source = await openImportSource(
    '-',
    null,
    Readable.from(['[\n', CONSUL, ']']),
    new AbortController().signal,
  );
  expect(source.head.toString()).toBe(`[\n${CONSUL}]`);
});

it('remembers keys while its table grows', () => {
  const tags = new KeyTags();
  const swapAll = (tag: 2 | 3): Set<number> =>
    new Set(Array.from({ length: 5_000 }, (_, i) => tags.swap(`k${i}`, tag)));
  expect([swapAll(2), swapAll(3)]).toEqual([new Set([0]), new Set([2])]);
});

it('tells keys apart that differ only in bytes that are not UTF-8', () => {
  const tags = new KeyTags();
  expect(['\udc80', '\udc81', '\udc80'].map((key) => tags.swap(key, 1))).toEqual([0, 0, 1]);
});

it('counts each key of a dry run by its last value, and writes nothing', async () => {
  await run('.env', 'A=1\nB=1\n', '--prefix', 'app/');
  const { out } = await run('.env', 'A=2\nB=2\nC=3\nA=1\n', '--prefix', 'app/', '--dry-run');
  expect(out.split('\n').slice(1, 4)).toEqual([
    '  unchanged  "app/A"',
    '  changed    "app/B"',
    '  new        "app/C"',
  ]);
  expect(out).toContain('4 records: 1 new, 1 changed, 1 unchanged, 1 duplicated');
  expect(stored()).toEqual({ 'app/A': '1', 'app/B': '1' });
});

describe('the export for spreadsheets', () => {
  it('protects what a spreadsheet would change', async () => {
    const content = {
      '01': '007',
      a: '+4930123456',
      b: '3/4',
      c: 'true',
      d: 'Mar 3',
      e: 'x\r\ny',
      'user:1': '北京',
    };

    await run('a.json', JSON.stringify(content));
    const { out } = await cli(['export', '-', '--format', 'spreadsheet'], { cluster });
    expect(out.split('\n')).toEqual([
      '\ufeffkey,value,apostrophe',
      "'01,'007,key value",
      "a,'+4930123456,value",
      "b,'3/4,value",
      "c,'true,value",
      "d,'Mar 3,value",
      'e,"\'""x\\r\\ny""",value-json',
      'user:1,北京,',
      '',
    ]);
  });

  it.each([
    [['x.xlsx'], 'x.csv --format spreadsheet'],
    [['x.csv', '--format', 'spreadsheet'], '"long" exceeds the 32767 characters'],
  ])('refuses %j', async ([name = '', ...flags], cause) => {
    await cluster.kv.put('long', 'x'.repeat(40_000));
    expect(await cli(['export', join(dir, name), ...flags], { cluster })).toMatchObject({
      exit: 2,
      err: expect.stringContaining(cause),
    });
    expect(readdirSync(dir)).toEqual([]);
  });
});

it.each(['key', 'Name'])(
  'imports its own TSV export whose first record is %s, value',
  async (key) => {
    const records = { [key]: 'value', z: '1' };
    for (const [name, value] of Object.entries(records)) await cluster.kv.put(name, value);
    await cli(['export', join(dir, 'own.tsv')], { cluster });
    cluster = fakeCluster();
    expect(await run('own.tsv', null)).toMatchObject({ exit: 0 });
    expect(stored()).toEqual(records);
  },
);

describe('gzip', () => {
  it('is recognised if its first bytes arrive one by one', async () => {
    const pieces = [...gzipSync('A=1\n')].map((byte) => Buffer.from([byte]));
    const source = await openImportSource(
      '-',
      null,
      Readable.from(pieces),
      new AbortController().signal,
    );
    expect(source.head.toString()).toBe('A=1\n');
  });

  it('prunes nothing if it is cut off far from its beginning', async () => {
    const packed = gzipSync(`A=1\n${`#${'x'.repeat(100_000)}\n`.repeat(80)}`).subarray(0, -4);
    const { exit, err } = await run('a.env.gz', packed, '--prune', '--prefix', 'app/');
    expect([exit, err, stored()]).toEqual([
      1,
      expect.stringMatching(/cut off.*--prune needs every record/),
      {},
    ]);
  });

  describe.each([1, 100, 1_000_000])('with zero bytes, in pieces of %i bytes', (size) => {
    const member = gzipSync('A=1\n'.repeat(50_000));
    const zeros = Buffer.alloc(200 - (member.length % 100));
    const open = (...parts: Buffer[]): ReturnType<typeof openImportSource> => {
      const whole = Buffer.concat(parts);
      const pieces = Array.from({ length: Math.ceil(whole.length / size) }, (_, i) =>
        whole.subarray(i * size, (i + 1) * size),
      );
      return openImportSource('-', null, Readable.from(pieces), new AbortController().signal);
    };

    it('may end with them', async () => {
      expect((await open(member, member, zeros)).head.length).toBe(400_000);
    });

    it('is damaged if a member follows them', async () => {
      await expect(open(member, zeros, member)).rejects.toThrow(
        'more data follow after zero bytes',
      );
    });
  });

  it('is not assumed from the name', async () => {
    await run('a.csv.gz', '{"key":"a","value":"1"}\n');
    expect(stored()).toEqual({ a: '1' });
  });
});

it.each<[string, RegExp, string | Buffer]>([
  [
    'a.env.zst',
    /zstdcat \S+ > converted-a.env && raftkv-tui import converted-a.env --prune/,
    bytes('\x28\xb5\x2f\xfd'),
  ],
  ['a.env', /iconv .* > converted-a.env && /, bytes('\xff\xfe\0\0')],
  ['a.db', /sqlite3 .* > converted-a.db && /, 'SQLite format 3\0'],
  ['a.toml', /tomlq .* --format json .* --dry-run$/m, 'a = 1\n'],
  ['a.toml.gz', /gzip -dc .* tomlq . unpacked-a.toml .* --dry-run$/m, gzipSync('a = 1\n')],
  ['a.ini', /jc --ini .* --format json .* --dry-run$/m, '[db]\na=1\n'],
  ['a.xml', /jc --xml .* --format json .* --dry-run$/m, '<a>\n</a>\n'],
])('advises a line for %s in which --prune cannot miss a failure', async (name, line, content) => {
  expect((await run(name, content, '--prune', '--prefix', 'app/')).err).toMatch(line);
});
