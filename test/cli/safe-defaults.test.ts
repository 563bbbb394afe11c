/** A slip under default settings changes nothing, and its refusal names a line that works. */
import { describe, expect, it } from 'vitest';
import { fakeCluster } from '../commands/fake-cluster.ts';
import { driverWithHistory } from '../support/driver-with-history.ts';
import { connect } from '../support/one-node-client.ts';
import { cli } from './fake-io.ts';

async function storeWith(...keys: readonly string[]) {
  const { kv } = connect((serve) => serve());
  await Promise.all(keys.map((key) => kv.put(key, '1')));
  const cluster = { ...fakeCluster(), kv, status: driverWithHistory(kv, 50_000).status };
  const run = (argv: readonly string[], input = '') => cli(argv, { cluster, input });
  return {
    kv,
    run,
    follow: (err: string, input = '') =>
      run(/raftkv-tui (\w.*)/.exec(err)?.[1]?.split(' ') ?? [], input),
    keys: async () => (await kv.range({})).kvs.map(({ key }) => key),
  };
}

describe('a script', () => {
  it.each([
    'copy live/ archive/ --prefix',
    'copy live/ archive/ --prefix --dry-run',
    'rename none other',
    'del archive/*',
    '2 copy live/a archive/a',
    'put live/b 1 --lease 77',
    'lease keep-alive 77 --once',
  ])('stops with exit code 1 at the code 3 of %s', async (line) => {
    const { run, keys } = await storeWith('archive/a', 'live/a');

    const { exit } = await run(['sh'], `get none\n${line}\ndel --prefix live/\n`);

    expect([exit, await keys()]).toEqual([1, ['archive/a', 'live/a']]);
    expect((await run(['sh', '-c', line])).exit).toBe(1);
  });

  it.each([
    'get none',
    '2 get none',
    'del none',
    'del --prefix none/',
    'del a --if-revision 9',
    'cas a 2 3',
    'setnx a 2',
    `txn 'value(a) = 2' 'del a'`,
    'history none',
    'search none',
    'lease ttl 77',
    'lease revoke 77',
  ])('continues after the answer of %s', async (line) => {
    const { run, keys } = await storeWith('a');

    const { exit } = await run(['sh'], `${line}\nput b 1\n`);

    expect([exit, await keys()]).toEqual([3, ['a', 'b']]);
  });

  it('that keeps going exits with the code of its failure, and not of an answer', async () => {
    const { run, keys } = await storeWith('a');

    const { exit } = await run(
      ['sh', '--keep-going'],
      'get none\ncopy none b\nput c 1\nget none\n',
    );

    expect([exit, await keys()]).toEqual([1, ['a', 'c']]);
  });
});

it.each([
  [['del', '--from', '', '--to', 'z'], 'a bound of the range is empty'],
  [['del', '--prefix', 'a', '--to', ''], 'a bound of the range is empty'],
  [['txn', 'del "" --prefix'], 'would match all keys'],
  [['txn', 'del "" --from-key'], 'would match all keys'],
  [['del', 'a', '--url', ''], '--url is empty'],
  [['del', 'a', '--endpoints', ','], '--endpoints is empty'],
  [['del', 'a', '--cluster', ''], '--cluster is empty'],
  [['del', 'a', '--home', ''], '--home is empty'],
  [['token', 'add', 'app', '--write', ''], '--write is empty'],
  [['token', 'add', 'app', '--read', ''], '--read-all'],
  [['lock', 'deploy', '--'], 'has no program to run'],
  [['lock', 'deploy', 'make', '--quiet'], 'raftkv-tui lock deploy -- make --quiet'],
  [['lock', '', '--', 'true'], 'NAME is empty'],
  [['lock', '--', 'nice', 'true'], 'NAME is missing before --'],
  [['claim', 'web', '--', 'nice', 'true'], 'VALUE is missing before --'],
  [['txn', '', 'then', 'del a'], 'a statement of the transaction is empty'],
  [['import', '-', '--prefix', ''], '--prefix is empty'],
  [['export', '-', '--prefix', ''], '--prefix is empty'],
  [['backup', ''], 'FILE is empty'],
  [['token', 'add', 'app', '--out', ''], '--out is empty'],
  [['scan', '0'], 'may be a cursor'],
  [['sh', '-e', '--keep-going'], 'exclude each other'],
])('refuses %j', async (argv, cause) => {
  const { run, keys } = await storeWith('a');

  expect(await run(argv)).toMatchObject({ exit: 2, err: expect.stringContaining(cause) });
  expect(await keys()).toEqual(['a']);
});

it.each([
  ['rename prod/ live --prefix', ['live/db', 'production/db']],
  ['rename prod live/ --prefix', ['live/db', 'production/db']],
  ['rename prod live --prefix', ['live/db', 'production/db']],
  ['rename prod/db live/', ['live/db', 'production/db']],
  ['import - --format env --prefix prod/shop', ['prod/db', 'prod/shop/A', 'production/db']],
])('refuses %s with a line that does what was meant', async (line, meant) => {
  const { run, follow, keys } = await storeWith('prod/db', 'production/db');

  const { exit, err } = await run(line.split(' '), 'A=1\n');
  expect([exit, await keys()]).toEqual([2, ['prod/db', 'production/db']]);

  await follow(err, 'A=1\n');
  expect(await keys()).toEqual(meant);
});

it.each([
  [
    ['rename', 'prod', 'live', '--prefix', '--yes'],
    ['live/db', 'liveuction/db'],
  ],
  [
    ['sh', '--yes', '-c', 'rename prod live --prefix'],
    ['live/db', 'liveuction/db'],
  ],
  [
    ['sh', '-c', 'rename prod live --prefix'],
    ['prod/db', 'production/db'],
  ],
  [
    ['rename', 'prod/', 'prod:', '--prefix'],
    ['prod:db', 'production/db'],
  ],
])('renames beside a folder only with consent: %j', async (argv, expected) => {
  const { run, keys } = await storeWith('prod/db', 'production/db');
  await run(argv);
  expect(await keys()).toEqual(expected);
});

it('refuses a dump of etcd that has only keys', async () => {
  const { kv, run } = await storeWith('a');
  const dump =
    '{"header":{},"kvs":[{"key":"YQ==","create_revision":1,"mod_revision":1}],"count":1}';

  const { exit, err } = await run(['import', '-', '--prefix', 'a', '--prune', '--full-keys'], dump);

  expect([exit, err]).toEqual([1, expect.stringContaining('without --keys-only')]);
  expect((await kv.get('a')).kv?.value).toBe('1');
});

it('gives a program whole listings, unless it asks for a limit', async () => {
  const { kv, run } = await storeWith(...Array.from({ length: 1_100 }, (_, i) => `user/${i}`));
  for (let count = 0; count < 60; count += 1) {
    await kv.put('often', '1', { lease: await kv.grantLease(60_000) });
  }
  const countRows = async (line: string) => (await run(line.split(' '))).out.split('\n').length - 1;

  for (const line of ['keys user/', 'range --prefix user/', 'search user/*']) {
    expect([await countRows(line), await countRows(`${line} --limit 7`)], line).toEqual([1_100, 7]);
  }
  expect([await countRows('history often'), await countRows('lease ls')]).toEqual([60, 60]);
});
