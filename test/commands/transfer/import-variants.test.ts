/**
 * Small files as people, editors and spreadsheets save them again: each is read right, or refused
 * with its line and its cause.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bytesToText } from '../../../src/base/byte-text.ts';
import { cli, type Run } from '../../cli/fake-io.ts';
import { fakeCluster } from '../fake-cluster.ts';

let dir = '';
beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-variants-'));
});
afterAll(() => rmSync(dir, { recursive: true }));

async function imported(
  name: string,
  content: string | Buffer,
  options: readonly string[] = [],
): Promise<Run & { store: object }> {
  const cluster = fakeCluster();
  writeFileSync(join(dir, name), content);
  const run = await cli(['import', join(dir, name), ...options], {
    cluster,
  });
  return {
    ...run,
    store: Object.fromEntries([...cluster.store.values()].map(({ key, value }) => [key, value])),
  };
}

const lastLine = ({ out, err }: Run): string => `${out}${err}`.trimEnd().split('\n').at(-1) ?? '';

const EXPECTED = { 'city:1': 'Zürich, old', 'city:2': '1.10', 'city:3': 'say "x"' };

const SAMPLES: Readonly<Record<string, string>> = {
  'a.ndjson':
    '{"key":"city:1","value":"Zürich, old"}\n{"key":"city:2","value":1.10}\n{"key":"city:3","value":"say \\"x\\""}\n',
  'a.json': '{\n  "city:1": "Zürich, old",\n  "city:2": 1.10,\n  "city:3": "say \\"x\\""\n}\n',
  'records.json':
    '[\n {"key": "city:1", "value": "Zürich, old"},\n {"key": "city:2", "value": 1.10},\n {"value": "say \\"x\\"", "key": "city:3"}]\n',
  'a.tsv': 'city:1\tZürich, old\ncity:2\t1.10\ncity:3\tsay "x"\n',
  'a.csv': 'key,value\ncity:1,"Zürich, old"\ncity:2,1.10\ncity:3,"say ""x"""\n',
  'a.env': '# cities, old\ncity:1="Zürich, old"\ncity:2=1.10\ncity:3=say "x"\n',
  'a.properties': '# cities, old\ncity\\:1=Zürich, old\ncity\\:2 : 1.10\ncity\\:3 say "x"\n',
  'bare.csv': 'city:1,"Zürich, old"\ncity:2,1.10\ncity:3,"say ""x"""\n',
};

const utf16 = (text: string, big: boolean): Buffer => {
  const bytes = Buffer.from(text, 'utf16le');
  return big ? bytes.swap16() : bytes;
};

/** How the bytes of a text file differ without any difference for a reader. */
const FORMS: Readonly<Record<string, (text: string) => string | Buffer>> = {
  'UTF-8': (text) => text,
  'UTF-8 with a byte-order mark': (text) => `\ufeff${text}`,
  'UTF-16LE with a byte-order mark': (text) => utf16(`\ufeff${text}`, false),
  'UTF-16BE with a byte-order mark': (text) => utf16(`\ufeff${text}`, true),
  'CRLF line ends': (text) => text.replaceAll('\n', '\r\n'),
  'CR line ends': (text) => text.replaceAll('\n', '\r'),
  'UTF-16LE and CRLF': (text) => utf16(`\ufeff${text.replaceAll('\n', '\r\n')}`, false),
  'no line end at the end': (text) => text.trimEnd(),
  gzip: (text) => gzipSync(text),
  'empty lines': (text) => text.replaceAll('\n', '\n\n'),
  'a line of blanks at the end': (text) => `${text}   \n`,
};

describe.each(Object.keys(SAMPLES))('%s', (name) => {
  it.each(Object.keys(FORMS))('is read from %s', async (form) => {
    const run = await imported(name, FORMS[form]?.(SAMPLES[name] ?? '') ?? '');
    expect(run).toMatchObject({ exit: 0, err: '', store: EXPECTED });
  });

  it.each([
    ['Latin-1', (text: string) => Buffer.from(text, 'latin1'), 'with --encoding'],
    ['UTF-16LE without a mark', (text: string) => utf16(text, false), '--encoding utf-16le'],
    ['UTF-16BE without a mark', (text: string) => utf16(text, true), '--encoding utf-16be'],
    ['gzip that is cut off', (text: string) => gzipSync(text).subarray(0, -4), 'cut off'],
    ['zstd', () => Buffer.from([0x28, 0xb5, 0x2f, 0xfd]), 'zstdcat'],
    ['xlsx', () => Buffer.from('PK\x03\x04'), 'save it as CSV'],
  ] as const)('is refused in %s', async (_, change, cause) => {
    const run = await imported(name, change(SAMPLES[name] ?? ''));
    expect(run.exit).not.toBe(0);
    expect(lastLine(run)).toContain(cause);
  });
});

describe('CSV', () => {
  it.each([
    ['semicolons', 'key;value\ncity:1;Zürich, old\ncity:2;1.10\ncity:3;"say ""x"""\n', []],
    ['semicolons without a header', 'city:1;Zürich\ncity:2;1.10\n', []],
    ['tabs', 'key\tvalue\ncity:1\tZürich, old\n', []],
    ['a line that names the separator', 'sep=;\r\nkey;value\r\ncity:1;Zürich, old\r\n', []],
    ['another letter case', 'Key,VALUE\ncity:1,"Zürich, old"\n', []],
    ['more and other columns', 'country,value,note,key\nCH,"Zürich, old",,city:1\n', []],
    [
      'columns that are named',
      'id,name,age\ncity:1,"Zürich, old",5\n',
      ['--key-column', 'id', '--value-column', 'Name'],
    ],
    ['quotes everywhere', '"key","value"\n"city:1","Zürich, old"\n"city:2","1.10"\n', []],
    ['empty rows of a spreadsheet', 'key,value,\n,,\ncity:2,1.10,\n,,\n', []],
    ['a separator that is named', 'city:2;1.10\n', ['--separator', ';']],
  ])('is read with %s', async (_, text, options) => {
    const run = await imported('b.csv', text, options);
    expect(run).toMatchObject({ exit: 0, err: '' });
    expect(Object.keys(run.store).length).toBeGreaterThan(0);
    expect({ ...EXPECTED, 'city:1': expect.stringContaining('Zürich') }).toMatchObject(run.store);
  });

  it.each([
    [
      'city:1;1,5\ncity:2;2,5\n',
      [],
      'line 1: cells may be separated by , or ;: say which with --separator',
    ],
    ['Cities\nkey,value\na,1\n', [], 'add --header-rows 2'],
    [
      'id,name\na,1\n',
      ['--key-column', 'ID', '--value-column', 'title'],
      'has no column "title"; it has "id", "name"',
    ],
    ['key,value,value\na,1,2\n', [], 'line 1: two columns are named "value"'],
    ['key,value\na,1\nb,hello, world\n', [], 'line 3: the row has 3 cells'],
    ['key,value\na,"1\nb,2\n', [], 'line 2: a quoted cell never ends'],
    ['key,value\n"a"x,1\n', [], 'line 2: text follows the closing quote of a cell'],
  ])('is refused as in %j', async (text, options, cause) => {
    const run = await imported('c.csv', text, options);
    expect(run.exit).toBe(1);
    expect(lastLine(run)).toContain(cause);
    expect(lastLine(run)).toContain('; nothing was written');
  });

  it.each([
    ['# a 5" disk\n', 2],
    ['# says,"hi\n', 2],
    ['# from "prod"\r\n#\r\n\r\n// by "Ann", today\r\n', 4],
  ])(
    'advises the header rows for the comment %j, whose quotes are text',
    async (comments, rows) => {
      const text = `${comments}key,value\na,1\nb,"2,3"\n`;
      const refused = await imported('q.csv', text);
      expect([refused.store, lastLine(refused)]).toEqual([
        {},
        expect.stringContaining(`add --header-rows ${rows} `),
      ]);

      const options = ['--header-rows', `${rows}`];
      expect((await imported('q.csv', text, options)).store).toEqual({ a: '1', b: '2,3' });
      const line = text.split('\n').length;
      expect(lastLine(await imported('q.csv', `${text}c,5" disk\n`, options))).toContain(
        `line ${line}: a cell contains a quote`,
      );
    },
  );

  it('keeps the quoted value of a record whose key looks like a comment', async () => {
    const run = await imported('q.csv', '# a,"1\n# 2"\nb,3\n', ['--header-rows', '0']);
    expect(run.store).toEqual({ '# a': '1\n# 2', b: '3' });
  });
});

describe('TSV', () => {
  it('reads the header that the options name', async () => {
    const text = 'key\tvalue\na\t1\n';
    expect((await imported('b.tsv', text, ['--header-rows', '0'])).store).toEqual({
      key: 'value',
      a: '1',
    });

    expect((await imported('b.tsv', text, ['--key-column', 'key'])).store).toEqual({ a: '1' });
    const wide = await imported('b.tsv', 'age\tid\tname\n5\ta\tAnn\n', [
      '--key-column',
      'id',
      '--value-column',
      'name',
    ]);

    expect(wide.store).toEqual({ a: 'Ann' });
  });

  it('names the first line where an escape was read, and reads backslashes literally when asked to', async () => {
    const text = 'a\t1\nb\tC:\\temp\nc\tC:\\new\n';
    const run = await imported('c.tsv', text);
    expect(run.store).toEqual({ a: '1', b: 'C:\temp', c: 'C:\new' });
    expect(run.out).toContain('line 2 and 1 more: backslash escapes were read');
    const raw = await imported('c.tsv', text, ['--raw']);
    expect(raw.store).toEqual({ a: '1', b: 'C:\\temp', c: 'C:\\new' });
    expect(raw.out).not.toContain('escapes');
  });

  it('says that quotes are text', async () => {
    const run = await imported('d.tsv', '"a"\t"1"\n', ['--format', 'tsv']);
    expect(run.store).toEqual({ '"a"': '"1"' });
    expect(run.out).toContain('line 1: quotes are part of a cell');
  });
});

describe('dumps of other stores', () => {
  const base64 = (text: string): string => Buffer.from(text).toString('base64');

  it.each(['dump.json', 'dump'])('reads what etcdctl prints, as %s', async (name) => {
    const kvs = [
      {
        key: base64('city:1'),
        create_revision: 2,
        mod_revision: 2,
        version: 1,
        value: base64('Zürich, old'),
      },
      { key: base64('empty'), create_revision: 3, mod_revision: 3, version: 1 },
    ];

    const dump = JSON.stringify({ header: { cluster_id: 1, revision: 3 }, kvs, count: 2 });
    const run = await imported(name, `${dump}\n`);
    expect(run).toMatchObject({ exit: 0, store: { 'city:1': 'Zürich, old', empty: '' } });
    expect(run.out).toContain('read as etcd');
    expect(run.out).toContain('line 1: no value was given');
  });

  it('reads what consul writes', async () => {
    const dump = [{ key: 'city:1', flags: 0, value: base64('Zürich, old') }];
    const run = await imported('consul.json', JSON.stringify(dump, null, '\t'));
    expect(run).toMatchObject({ exit: 0, store: { 'city:1': 'Zürich, old' } });
  });

  it('keeps values of any bytes, and leases out', async () => {
    const value = Buffer.from([0x89, 0xff, 0]).toString('base64');
    const bytes = bytesToText(Uint8Array.of(0x89, 0xff, 0));
    const consul = await imported('consul.json', JSON.stringify([{ key: 'a', flags: 0, value }]));
    expect(consul).toMatchObject({ exit: 0, store: { a: bytes } });
    const etcd = {
      header: { cluster_id: 1 },
      kvs: [{ key: base64('a'), value, lease: 7587862094 }],
    };
    const run = await imported('etcd.json', JSON.stringify(etcd));
    expect(run).toMatchObject({ exit: 0, store: { a: bytes } });
    expect(run.out).toContain('line 1: the key had a lease');
  });

  it('reads keys that are not UTF-8, and refuses what is not base64', async () => {
    const etcd = { header: { cluster_id: 1 }, kvs: [{ key: '/w==', value: '' }] };
    expect(await imported('etcd.json', JSON.stringify(etcd))).toMatchObject({
      exit: 0,
      store: { '\udcff': '' },
    });

    const consul = [{ key: 'a', flags: 0, value: 'YQ' }];
    expect(
      lastLine(await imported('consul.json', JSON.stringify(consul), ['--format', 'consul'])),
    ).toContain('line 1: the value is not in base64');

    expect(lastLine(await imported('a.ndjson', '{"key":"a","base64":"*"}\n'))).toContain(
      'line 1: "base64" is not base64',
    );
  });
});

describe('what cannot be read any further', () => {
  it.each([
    ['cut.csv', 'key,value\na,1\nb,caf\xe9\nc,3\n'],
    ['cut.json', '{\n"a": "1",\n"b": "caf\xe9"\n}\n'],
  ])('leaves nothing of %s', async (name, text) => {
    const run = await imported(name, Buffer.from(text, 'latin1'), ['--encoding', 'utf-8']);
    expect(run).toMatchObject({ exit: 1, store: {} });
    expect(lastLine(run)).toContain('line 3: the line is not UTF-8');
  });

  it('stops the import also where bad records are left out', async () => {
    const run = await imported('cut.json', '{\n"a": "1",\n"b": "2', ['--skip-bad']);
    expect(run).toMatchObject({ exit: 1, store: {} });
    expect(lastLine(run)).toMatch(
      /line 3: the file ends in the middle of a JSON document \(record 2, key "b"\); nothing was written/,
    );
  });
});
