/** An import writes nothing of a file that is bad or unclear, and remembers nothing. */
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import { MAX_RECORD_LENGTH } from '../../../src/commands/transfer/formats/items.ts';
import { openImportSource, statImportFile } from '../../../src/commands/transfer/import-source.ts';
import { cli, type FakeIoOptions, type Run } from '../../cli/fake-io.ts';
import { type FakeCluster, fakeCluster } from '../fake-cluster.ts';

const dir = mkdtempSync(join(tmpdir(), 'raftkv-whole-'));
afterAll(() => rmSync(dir, { recursive: true }));

let cluster: FakeCluster;
beforeEach(() => {
  cluster = fakeCluster();
});

/** The name `-` sends the text through a pipe. */
function load(name: string, input: string, flags = '', options: FakeIoOptions = {}): Promise<Run> {
  const path = name === '-' ? name : join(dir, name);
  if (name !== '-') writeFileSync(path, input);
  const words = flags === '' ? [] : flags.split(' ');
  return cli(['import', path, ...words], { cluster, input, ...options });
}

const stored = (): object =>
  Object.fromEntries([...cluster.store.values()].map(({ key, value }) => [key, value]));

describe('a bad last record', () => {
  it.each([
    ['a.env', 'A=1\nB="open\n'],
    ['a.ndjson', '{"key":"a","value":"1"}\n{"key":"b"}\n'],
    ['a.json', '{"a":"1",\n"b":'],
    ['a.csv', 'a,1\nb,2,3\n'],
    ['a.tsv', 'a\t1\nb\n'],
    ['a.properties', 'a=1\nb=\\u12\n'],
    ['a.yaml', 'a: 1\n"": 2\n'],
  ])('leaves nothing of %s', async (name, text) => {
    const { exit, err } = await load(name, text);
    expect([exit, stored()]).toEqual([1, {}]);
    expect(err).toMatch(/line 2: .*; nothing was written/);
  });

  it('stops a pipe, which says how much it has written', async () => {
    const { exit, err } = await load('-', 'A=1\nB=2\nbad\nC=3\n', '--format env');
    expect([exit, stored()]).toEqual([1, { A: '1', B: '2' }]);
    expect(err).toMatch(/line 3: .*; 2 records were written/);
  });
});

describe('a file that is too large to stay in memory', () => {
  const value = 'x'.repeat(1_000_000);
  const count = Math.ceil(MAX_RECORD_LENGTH / value.length) + 10;
  const rows = Array.from({ length: count }, (_, at) => `k/${at}\t${value}\n`);
  const text = rows.join('');

  it('is checked to its end, and then read again', async () => {
    expect(await load('large.tsv', `${text}bad\n`)).toMatchObject({ exit: 1 });
    expect(cluster.store.size).toBe(0);
    expect(await load('large.tsv', text)).toMatchObject({ exit: 0 });
    expect(cluster.store.size).toBe(count);
  });

  it('is not read again if it has changed', async () => {
    const path = join(dir, 'growing.env');
    writeFileSync(path, 'A=1\n');
    const { signal } = new AbortController();
    const source = await openImportSource(path, statImportFile(path), process.stdin, signal);
    appendFileSync(path, 'B=2\n');
    await expect(source.reopen()).rejects.toThrow('has changed');
  });

  it('fails the import if it is cut short between two records meanwhile', async () => {
    const put = cluster.kv.put.bind(cluster.kv);
    vi.spyOn(cluster.kv, 'put').mockImplementationOnce((...args) => {
      writeFileSync(join(dir, 'large.tsv'), rows.slice(0, -1).join(''));
      return put(...args);
    });

    const { exit, err } = await load('large.tsv', text);
    expect(exit).toBe(1);
    expect(err).toContain(`changed during the import; the import had written ${count - 1} records`);
  });
});

it('starts again after an import that has stopped', async () => {
  const put = cluster.kv.put.bind(cluster.kv);
  vi.spyOn(cluster.kv, 'put')
    .mockImplementationOnce(put)
    .mockRejectedValueOnce(new RpcError('NO_QUORUM'));
  expect(await load('a.env', 'A=1\nB=2\n', '--in-flight 1')).toMatchObject({ exit: 4 });
  await cluster.kv.delete('A');

  expect(await cli(['import', join(dir, 'a.env')], { cluster })).toMatchObject({ exit: 0 });
  expect(stored()).toEqual({ A: '1', B: '2' });
});

describe('the first row of a table', () => {
  it.each([
    ['db/host', 'x'],
    ['user:ann', 'x'],
    ['a=b', 'x'],
    ['ann', 'ann@example.com'],
    ['home', 'https://example.com'],
    ['-1.5e3', 'x'],
    ['debug', 'TRUE'],
    ['start', '2024-05-01T10:00:00Z'],
    ['start', '5/1/2024'],
    ['ports', '[80]'],
    ['db', '{"host":"a\\\\nb"}'],
    ['port', ' "80" '],
  ])('is data with %j and %j', async (key, value) => {
    expect(await load('a.tsv', `${key}\t${value}\n`)).toMatchObject({ exit: 0 });
    expect([...cluster.store.keys()]).toEqual([key]);
  });

  it.each([
    ['username,email\nann,a@b\nbo,b@b\n', 1],
    ['username,email\nbo,b@b\nann,a@b\n', 1],
    ['size,[in cm]\n', 1],
    ['city,km/h\n', 1],
    ['Cities\nbern,1\n', 1],
    ['Report: May,\nkey,value\na,1\n', 2],
    [`${'a,1\n'.repeat(29)}value,key\n`, 30],
    ['key\t"value"\n', 1],
  ])('is unclear in %j', async (text, headerRows) => {
    const { exit, err } = await load(text.includes('\t') ? 'a.tsv' : 'a.csv', text);
    expect([exit, stored()]).toEqual([1, {}]);
    expect(err).toMatch(new RegExp(`--header-rows ${headerRows} .*--header-rows 0 `));
  });

  it('is unclear even if it is longer than the sample', async () => {
    const { exit, err } = await load('a.csv', `a,"${'x'.repeat(70_000)}"\n`);
    expect([exit, err]).toEqual([1, expect.stringContaining('--header-rows 0')]);
  });

  it.each([
    ['y\n', { ann: 'a@b' }],
    ['no\n', { username: 'email', ann: 'a@b' }],
    ['\n', {}],
    ['', {}],
  ])('is shown at a terminal, where the answer is %j', async (input, expected) => {
    const terminal = { tty: true, isInputTyped: true, input };
    const { err } = await load('a.csv', 'username,email\nann,a@b\n', '', terminal);
    expect(err).toContain('line 1: "username", "email"\nIs this row a header');
    expect(stored()).toEqual(expected);
  });

  it('is the only row in doubt', async () => {
    const text = '"key","value"\n"z","1"\n"# of orders","x"\n"Total","5"\n"Name","Value"\n';
    expect(await load('a.csv', text)).toMatchObject({ exit: 0 });
    expect(stored()).toEqual({ z: '1', '# of orders': 'x', Total: '5', Name: 'Value' });
  });

  it('is not stored if it is repeated, whatever its names', async () => {
    const text = 'sku,price\na,1\nsku,price\nb,2\n';
    expect((await load('a.csv', text, '--header-rows 1')).err).toContain('repeats the header');
    await load('a.csv', text, '--header-rows 1 --skip-bad');
    expect(stored()).toEqual({ a: '1', b: '2' });
  });
});

it.each([
  ['a.tsv', 'key\t"value"\nb\t"x\\ny"\n', { key: '"value"', b: '"x\ny"' }],
  ['a.tsv', 'key\tvalue\nkey\tvalue\nz\t\0\0\n', { key: 'value', z: '\0\0' }],
  ['a.tsv', 'dir\t\\\\"\n', { dir: '\\"' }],
  ['a.csv', 'key,value\na,\0\0\nkey,value\n', { a: '\0\0', key: 'value' }],
])(
  'reads the older export %s with %j, given the flags of its messages',
  async (name, text, expected) => {
    let flags = '';
    for (let round = 0; round < 3 && cluster.store.size === 0; round += 1) {
      const { err } = await load(name, text, flags.trim());
      const format = `--format ${name.slice(2)}`;
      if (err.includes(format) && !flags.includes(format)) flags += ` ${format}`;
      flags += err.match(/ --header-rows \d/g)?.at(-1) ?? '';
    }
    expect(stored()).toEqual(expected);
  },
);

it.each([
  ['a,\0\0,\n', 0],
  ['a,1\0\0', 1],
  ['a,1,\0\0', 1],
  [`a,${'\0'.repeat(512)},\n`, 1],
])('tells the zeros of an older export for spreadsheets from damage: %#', async (row, exit) => {
  expect(await load('a.csv', `key,value,apostrophe\n${row}`)).toMatchObject({ exit });
});

describe.each(['', '--prune', '--dry-run'])('a prefix with the flag %j', (mode) => {
  it.each([
    ['app/', 'x\t1\napp/a\t1\n', /already begins with the prefix.*--force-prefix.*--full-keys/s],
    ['app', 'app/a\t1\n', /already begins with the prefix.*--prefix app\/(?: |$)/ms],
    ['shop', '/a\t1\nhost\t1\n', /"shophost".*--prefix shop\//s],
    ['app/ --full-keys', 'app/a\t1\nb\t1\n', /"b" does not begin with "app\/".*without --prefix/s],
    ['app/ --full-keys --force-prefix', 'app/a\t1\n', /contradict/],
  ])('is refused as %s for %j', async (flags, text, cause) => {
    const { exit, err } = await load('a.tsv', text, `--yes --prefix ${flags} ${mode}`.trim());
    expect([exit, err, stored()]).toEqual([2, expect.stringMatching(cause), {}]);
  });

  it.each([
    ['app/ --full-keys', 'app/a', 'app/a'],
    ['app/ --force-prefix', 'app/a', 'app/app/a'],
    ['user --force-prefix', '42', 'user42'],
    ['user:', '42', 'user:42'],
    ['APP_', 'A', 'APP_A'],
    ['app', '/a', 'app/a'],
    ['app', ':a', 'app:a'],
    ['app', '.a', 'app.a'],
  ])('is accepted as %s for %s', async (flags, key, expected) => {
    const run = await load('a.tsv', `${key}\t1\n`, `--prefix ${flags} ${mode}`.trim());
    expect([run.exit, stored()]).toEqual([0, mode === '--dry-run' ? {} : { [expected]: '1' }]);
  });
});

it('prunes below a prefix whose keys begin with a dot', async () => {
  await cluster.kv.put('app.old', '1');
  await load('a.tsv', '.new\t1\n', '--prefix app --prune --max-deletes 1');
  expect(stored()).toEqual({ 'app.new': '1' });
});

it('says how much a pipe has written before a key that repeats the prefix', async () => {
  const text = `${`a\t${'1'.repeat(1_000)}\n`.repeat(100)}app/b\t2\n`;
  const { exit, err } = await load('-', text, '--prefix app/');
  expect(exit).toBe(2);
  expect(err).toContain(`had written ${cluster.store.get('app/a')?.version} records`);
});

it.each(['a.json', '-'])('asks about one line of JSON with further members in %s', async (name) => {
  const labels = { save: 'Save', key: 'Key', value: 'Value' };
  const { exit, err } = await load(name, JSON.stringify(labels));
  expect([exit, err, stored()]).toEqual([2, expect.stringContaining('--format json'), {}]);
  await load(name, JSON.stringify(labels), '--format json');
  expect(stored()).toEqual(labels);
});

describe.each(['--dry-run', '--dry-run --json'])('%s in a pipe', (flags) => {
  it.each([
    ['a.env', 'PASSWORD=hunter\n'],
    ['a.env', 'A=1\nPASSWORD hunter\n'],
    ['a.tsv', 'password\thunter\n'],
    ['a.tsv', 'a\t1\npassword hunter\n'],
    ['a.csv', 'password hunter\n'],
  ])('prints no value of %s with %j', async (name, text) => {
    const { out, err } = await load(name, text, flags);
    expect(out + err).toMatch(/PASSWORD|line \d/);
    expect(out + err).not.toContain('hunter');
  });
});
