import { describe, expect, it } from 'vitest';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { cli } from '../../cli/fake-io.ts';
import { contextOf, fakeCluster } from '../fake-cluster.ts';

describe('txn', () => {
  it('shows which list was carried out, and what each operation brought', async () => {
    const context = contextOf(fakeCluster());
    const first = await runShellLine(
      `txn 'version(lock) = 0' then 'put lock "ann b"' 'put log 1' else 'get lock'`,
      context,
    );

    expect(first).toMatchObject({
      lines: ['SUCCESS', '1) OK', '2) OK'],
      exit: 0,
      json: { succeeded: true, revision: 1 },
    });

    const second = await runShellLine(
      `txn 'version(lock) = 0' 'put lock bob' else 'get lock' 'get none' 'get l --prefix' 'get l --prefix --count-only' 'del log'`,
      context,
    );

    expect(second.exit).toBe(3);
    expect(second.lines).toEqual([
      'FAILURE',
      '1) "ann b"',
      '2) (nil)',
      '3) 1) "lock" "ann b"',
      '   2) "log" "1"',
      '4) (integer) 2',
      '5) (integer) 1',
    ]);

    expect(second.raw).toBe('FAILURE\nlock\tann b\nlock\tann b\nlog\t1\n2\n1\n');
    expect(second.json).toMatchObject({
      succeeded: false,
      revision: 2,
      results: [{ kv: { value: 'ann b' } }, { kv: null }, {}, {}, {}],
    });
  });

  it('reads standard input as etcdctl does, an empty line behind each part', async () => {
    const cluster = fakeCluster();
    const input =
      'mod("key1") > "0"\n\nput key1 "overwrote-key1"\n\nput key1 "created-key1"\nput key2 "some extra key"\n\nnot read';
    expect(await cli(['txn'], { cluster, input })).toMatchObject({
      exit: 3,
      out: 'FAILURE\nOK\nOK\n',
    });

    expect(await cli(['txn', '-'], { cluster, input })).toMatchObject({
      exit: 0,
      out: 'SUCCESS\nOK\n',
    });

    expect([...cluster.store.values()].map(({ value }) => value)).toEqual([
      'overwrote-key1',
      'some extra key',
    ]);

    expect(await cli(['txn', '--json'], { cluster, input: '\nget key2\n' })).toMatchObject({
      exit: 0,
    });

    expect(await cli(['txn', '-i'], { cluster, input: '\nget key2\n' })).toMatchObject({ exit: 0 });
    expect(await cli(['txn'], { cluster, input: '' })).toMatchObject({ exit: 2 });
  });

  it('takes the same from arguments', async () => {
    const run = await cli(['txn', 'version(a) = 0', 'then', 'put a 1', 'else', 'get a', '--json']);
    expect(JSON.parse(run.out)).toEqual({ succeeded: true, revision: 1, results: [{}] });
  });
});
