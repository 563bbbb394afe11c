import { describe, expect, it, vi } from 'vitest';
import type { KvClient } from '../../../src/client/kv-client.ts';
import { cli, type Run } from '../../cli/fake-io.ts';
import { driverWithHistory } from '../../support/driver-with-history.ts';
import { connect, type Network } from '../../support/one-node-client.ts';
import { fakeCluster } from '../fake-cluster.ts';

interface Store {
  readonly kv: KvClient;
  run(line: string, input?: string): Promise<Run>;
  prune(input: string, flags?: string): Promise<Run>;
  contents(): Promise<string>;
}

async function storeWith(
  keys: Readonly<Record<string, string>>,
  { network = ((serve) => serve()) as Network, history = 50_000 } = {},
): Promise<Store> {
  const { kv } = connect(network);
  for (const [key, value] of Object.entries(keys)) await kv.put(key, value);
  const cluster = { ...fakeCluster(), kv, status: driverWithHistory(kv, history).status };
  const run: Store['run'] = (line, input = '') =>
    cli(
      line
        .replace(/^raftkv-tui /, '')
        .trim()
        .split(' '),
      { cluster, input },
    );

  return {
    kv,
    run,
    prune: (input, flags = '') => run(`import - --prefix app/ --prune ${flags}`, input),
    contents: async () =>
      (await kv.range({})).kvs.map(({ key, value }) => `${key}=${value}`).join(' '),
  };
}

const OLD = { 'app/A': '1', 'app/B': '2', 'app/C': '3', apple: 'x' };
const UNCHANGED = 'app/A=1 app/B=2 app/C=3 apple=x';
const manyRecords = (count: number): string =>
  Array.from({ length: count }, (_, i) => `K${1_000 + i}=v\n`).join('');

it('writes only what differs, in one revision, and prints the line that takes it back', async () => {
  const { kv, run, prune, contents } = await storeWith(OLD);
  const list =
    '  changed  app/B\n  new      app/D\n  deleted  app/C\n3 records: 1 new, 1 changed, 1 deleted, 1 unchanged\n';
  expect(await prune('A=1\nB=20\nD=4\n', '--dry-run')).toMatchObject({
    exit: 0,
    out: expect.stringContaining(list),
  });

  expect(await contents()).toBe(UNCHANGED);
  const { exit, out } = await prune('A=1\nB=20\nD=4\n');
  expect([exit, out]).toEqual([0, expect.stringContaining(list)]);
  expect(await contents()).toBe('app/A=1 app/B=20 app/D=4 apple=x');
  expect(await kv.get('app/A')).toMatchObject({ revision: 5, kv: { modRevision: 1 } });
  expect(JSON.parse((await prune('A=1\nB=20\nD=4\n', '--json')).out)).toMatchObject({
    unchanged: 3,
    revision: null,
    revert: null,
  });

  expect((await run(/To take it back: (.*)/.exec(out)?.[1] ?? '')).exit).toBe(0);
  expect(await contents()).toBe(UNCHANGED);
});

it('can take back the first revision of a store, but only with --until', async () => {
  const { run, prune, contents } = await storeWith({});
  const { revert } = JSON.parse((await prune('A=1\nB=2\n', '--json')).out);
  expect((await run('revert --prefix app/ --to 0')).exit).toBe(2);
  await run('put app/later x');
  expect((await run(revert)).exit).toBe(0);
  expect(await contents()).toBe('app/later=x');
});

it.each([
  ['--prefix app/ --format env', '# nothing\n', 1, 'no records'],
  ['--prefix app/ --skip-bad', '{"key":"A","value":"9"}\nbroken\n', 1, 'line 2'],
  ['--prefix app/ --format json', '{"A": "9", "B"', 1, 'nothing was written'],
  [
    '--prefix app/ --format etcd',
    '{"kvs":[{"key":"QQ==","value":"OQ=="}],"more":true}',
    1,
    'partial',
  ],
  [
    '--prefix app/ --format etcd',
    '{"kvs":[{"key":"QQ==","value":"OQ=="}],"count":3}',
    1,
    'partial',
  ],
  ['--prefix app/ --max-deletes 0', 'A=9\nB=9\n', 2, 'would delete 1 key ("app/C")'],
  ['--prefix app/ --max-deletes 1 --yes', 'A=9\n', 2, 'would delete 2 keys'],
  ['--prefix app/ --max-deletes 1 --dry-run', 'A=9\n', 2, 'would delete 2 keys'],
  ['--prefix app/ --max-deletes=', 'A=9\n', 2, '--max-deletes'],
  ['--prefix app/ --flatten', '{"app":{"A":9}}', 2, 'already begins with the prefix'],
  ['--quiet', 'A=9\n', 2, 'needs a --prefix'],
  ['--prefix=', 'A=9\n', 2, '--prefix is empty'],
  ['--prefix app', '/A\t9\n', 2, 'would delete "apple"'],
  ['--prefix app --full-keys', 'app/A\t9\n', 2, 'would delete "apple"'],
  ['--prefix appl --force-prefix', 'A=9\n', 2, 'would delete "apple"'],
  ['--prefix app/ --full-keys', 'app/A\t9\napple\ty\n', 2, 'does not begin with'],
  ['--prefix app/', 'A\t9\napp/B\t9\n', 2, 'already begins with the prefix'],
])('writes nothing for %s with %j', async (flags, input, exit, text) => {
  const { run, contents } = await storeWith(OLD);
  expect(await run(`import - --prune ${flags}`, input)).toMatchObject({
    exit,
    err: expect.stringContaining(text),
  });
  expect(await contents()).toBe(UNCHANGED);
});

it('accepts a prefix that ends with another separator', async () => {
  const { run, contents } = await storeWith({ FLAG_A: '1', FLAGS: '2' });
  expect((await run('import - --prune --prefix FLAG_ --max-deletes 1', 'B=1\n')).exit).toBe(0);
  expect(await contents()).toBe('FLAGS=2 FLAG_B=1');
});

it('names the line that imports an edited export', async () => {
  const { run, prune, contents } = await storeWith(OLD);
  const edited = (await run('export - --prefix app/')).out
    .replace('"2"', '"20"')
    .replace(/.*app\/C.*\n/, '');
  const advised = /write: (.*)/.exec((await prune(edited)).err)?.[1] ?? '';
  expect((await run(advised, edited)).exit).toBe(0);
  expect(await contents()).toBe('app/A=1 app/B=20 apple=x');
});

it('leaves keys with a lease, and fails if the file wants another value for one', async () => {
  const { kv, prune, contents } = await storeWith({});
  await kv.put('app/lock', 'held', { lease: await kv.grantLease(60_000) });
  const kept = expect.stringContaining('app/lock, because it has a lease');
  expect(await prune('A=1\n')).toMatchObject({ exit: 0, out: kept });
  expect(await prune('A=2\nlock=free\n')).toMatchObject({ exit: 3, out: kept });
  expect(await contents()).toBe('app/A=2 app/lock=held');
});

it('needs --yes if the history cannot hold the change', async () => {
  const { prune, contents } = await storeWith(OLD, { history: 2 });
  expect(await prune('D=4\n', '--max-deletes 3')).toMatchObject({
    exit: 2,
    err: expect.stringMatching(/anyway: raftkv-tui import .* --yes/),
  });

  expect(await prune('D=4\n', '--dry-run --max-deletes 3')).toMatchObject({
    exit: 2,
    out: expect.stringContaining('cannot be undone'),
  });

  expect(await contents()).toBe(UNCHANGED);
  expect(JSON.parse((await prune('D=4\n', '--yes --json --max-deletes 3')).out)).toMatchObject({
    complete: true,
    deleted: 3,
    revert: null,
  });
});

describe('a change of several transactions', () => {
  it('stops at a key that another client has changed, deletes last, and finishes when it is repeated', async () => {
    let transactions = 0;
    const network: Network = async (serve, params) => {
      if ('success' in params && ++transactions === 2) {
        await store.kv.put('app/K1200', 'other', { ordered: false } as object);
      }
      return serve();
    };

    const store: Store = await storeWith(OLD, { network });
    const first = await store.prune(manyRecords(300), '--json --max-deletes 3');
    expect(first).toMatchObject({
      exit: 3,
      err: expect.stringContaining('"app/K1200" was changed meanwhile'),
    });

    expect(JSON.parse(first.out)).toMatchObject({
      complete: false,
      new: 128,
      deleted: 0,
      revert: expect.stringContaining('--to 4 --until 5'),
    });

    expect(JSON.parse((await store.prune(manyRecords(300), '--json')).out)).toMatchObject({
      complete: true,
      unchanged: 128,
      deletedKeys: ['app/A', 'app/B', 'app/C'],
    });

    expect((await store.kv.range({ prefix: 'app/' })).count).toBe(300);
  });
});

it('says that it is waiting while the cluster does not answer', async () => {
  const network: Network = (serve, params) =>
    'success' in params ? vi.advanceTimersByTimeAsync(5_000).then(serve) : serve();
  const { prune } = await storeWith(OLD, { network });
  expect(await prune('A=1\nB=2\n')).toMatchObject({
    exit: 0,
    err: expect.stringContaining('waiting for the cluster'),
  });
});

it('names the line that allows the deletions', async () => {
  const { run, prune, contents } = await storeWith(OLD);
  const advised = /are right: (.*)/.exec((await prune('A=9\n', '--max-deletes 1')).err)?.[1] ?? '';
  expect(advised).toMatch(/--max-deletes 2$/);
  expect(await run(advised, 'A=9\n')).toMatchObject({ exit: 0, err: '' });
  expect(await contents()).toBe('app/A=9 apple=x');
});

it('deletes more than half of the prefix only with --max-deletes', async () => {
  const { run, prune, contents } = await storeWith({ ...OLD, 'app/D': '4' });
  for (const flags of ['--yes', '--dry-run']) {
    expect((await prune('A=1\nE=5\nF=6\n', flags)).exit).toBe(2);
  }

  const { exit, err } = await prune('A=1\n');
  expect([exit, err]).toEqual([2, expect.stringContaining('more than half of the 4 under')]);

  expect((await prune('A=1\nB=2\n', '--dry-run')).exit).toBe(0);
  expect((await run(/raftkv-tui import .*/.exec(err)?.[0] ?? '', 'A=1\n')).exit).toBe(0);
  expect(await contents()).toBe('app/A=1 apple=x');
});

it.each([
  ['put app/A other', 3, /another client changed "app\/A"/],
  ['del app/A', 3, /another client changed "app\/A"/],
  ['put app/D new', 3, /another client changed "app\/D"/],
  ['put app/A 1', 0, /^$/],
  ['put apple y', 0, /^$/],
])(
  'fails only if a concurrent %s leaves the prefix different from the file',
  async (line, exit, cause) => {
    const [verb, key = '', value = ''] = line.split(' ');
    const unordered = { ordered: false } as object;
    const network: Network = async (serve, params) => {
      if ('success' in params) {
        await (verb === 'put'
          ? store.kv.put(key, value, unordered)
          : store.kv.delete(key, unordered));
      }
      return serve();
    };

    const store: Store = await storeWith(OLD, { network });
    expect(await store.prune('A=1\nB=9\n')).toMatchObject({
      exit,
      err: expect.stringMatching(cause),
    });
  },
);

it('exports no key with a lease under --skip-leased, even if they fill a page', async () => {
  const { kv, run } = await storeWith({ z: '1' });
  const lease = await kv.grantLease(60_000);
  for (let i = 0; i <= 1_000; i += 1) await kv.put(`lock/${i}`, '=held', { lease });
  const err = expect.stringContaining('left out 1,001 keys');
  expect(await run('export - --skip-leased --format csv')).toMatchObject({
    out: 'key,value\nz,1\n',
    err,
  });

  expect(await run('export - --skip-leased --format json --prefix lock/')).toMatchObject({
    out: '{\n}\n',
    err,
  });
});

describe('a run of zero bytes', () => {
  const ZEROS = '\0'.repeat(16);

  it.each([
    ['yaml', `A: ol${ZEROS}`, 'line 1: the file is damaged'],
    ['env', `A=1\r\n# com${ZEROS}\r\nC=3\r\n`, 'line 2: the file is damaged'],
    ['properties', `A=ol${ZEROS}`, 'line 1: the file is damaged'],
    ['tsv', `A\t1\nB\tol${ZEROS}`, 'line 2: the file is damaged'],
    ['csv', `key,value\nA,ol${ZEROS}`, 'line 2: the file is damaged'],
    ['ndjson', `{"key":"A","value":"1"}\n${ZEROS}`, 'line 2'],
    ['json', `{"A":"ol${ZEROS}ue"}`, 'line 1'],
  ])('refuses %s', async (format, input, cause) => {
    const { prune, contents } = await storeWith(OLD);
    expect(await prune(input, `--format ${format}`)).toMatchObject({
      exit: 1,
      err: expect.stringContaining(cause),
    });
    expect(await contents()).toBe(UNCHANGED);
  });

  it.each([
    ['env', `A=1\nB=ol${ZEROS}d\nC=3\n`],
    ['env', `A=1\n# com${ZEROS}\nC=3\n`],
    ['properties', `A=1\nB${ZEROS}=2\nC=3\n`],
  ])('stops a plain import of %s', async (format, input) => {
    const { run } = await storeWith({});
    const { exit, err } = await run(`import - --format ${format}`, input);
    expect([exit, err]).toEqual([1, expect.stringContaining('line 2: the file is damaged')]);
  });

  it.each([
    ['tsv', `A\t1\nB\tol${ZEROS}d\nC\t3\n`],
    ['csv', `key,value\nB,ol${ZEROS}d\nC,3\n`],
  ])('gets a remark from a plain import of %s, which saves the rest', async (format, input) => {
    const { run, contents } = await storeWith({});
    const { exit, out } = await run(`import - --format ${format} --json`, input);
    expect(exit).toBe(0);
    expect(JSON.parse(out).remarks).toEqual([expect.objectContaining({ kind: 'zeros', line: 2 })]);
    expect(await contents()).toContain('C=3');
  });

  it('is a value within a table, where an export may have written it', async () => {
    const { prune } = await storeWith(OLD);
    const input = `A\t1\nB\t${ZEROS}\n`;
    expect(await prune(input, '--format tsv')).toMatchObject({ exit: 0, err: '' });
  });
});

it('refuses a prefix without its slash', async () => {
  const { run, contents } = await storeWith({});
  expect(
    (await run('import - --prune --flatten --prefix shop', '{"db":{"host":"a"}}')).err,
  ).toContain('does not end with a slash');
  expect(await contents()).toBe('');
});
