import { assert, describe, expect, it } from 'vitest';
import { splitCommandLine } from '../../src/base/text/command-line-words.ts';
import { parseCommandArguments } from '../../src/commands/parse-arguments.ts';
import { COMMAND_REGISTRY, findCommand } from '../../src/commands/registry.ts';
import { runShellLine } from '../../src/shell/run-line.ts';
import { translateRedisEtcdSyntax } from '../../src/shell/spellings.ts';
import { contextOf, fakeCluster } from '../commands/fake-cluster.ts';

async function cities() {
  const context = contextOf(fakeCluster());
  for (const key of ['city:1', 'city:2', 'town:1', 'star*']) await context.driver.kv.put(key, 'v');
  return context;
}

describe('the spellings of redis-cli and etcdctl', () => {
  it.each([
    ['setnx lock me', ['OK']],
    ['setnx city:1 me', ['(unchanged) the value is "v"']],
    ['exists city:1', ['(integer) 1']],
    ['exists city', ['(integer) 0']],
    ['unlink city:1', ['(integer) 1']],
    ['SET city:1 x', ['OK']],
    ['dbsize', ['(integer) 4']],
    ['keys *', ['1) "city:1"', '2) "city:2"', '3) "star*"', '4) "town:1"']],
    ['keys city:*', ['1) "city:1"', '2) "city:2"']],
    ['keys "star*"', ['1) "star*"']],
    ['scan 0 match city:* count 1', ['1) "city:1"']],
    ['get --prefix city:', ['1) "city:1" "v"', '2) "city:2" "v"']],
    ['get city: --prefix --count-only', ['(integer) 2']],
    ['get city: --prefix --keys-only --limit 1', ['1) "city:1"']],
    ['get city:1 star', ['1) "city:1" "v"', '2) "city:2" "v"']],
    ['get star* --from-key --keys-only', ['1) "star*"', '2) "town:1"']],
    ['get city:1', ['"v"']],
    ['get city:1 --rev=0', ['"v"']],
    ['get city: --prefix --rev 0 --consistency=s --count-only', ['(integer) 2']],
    ['get city: --prefix --order DESCEND --keys-only', ['1) "city:2"', '2) "city:1"']],
    [
      'get city: --prefix=true --order=ascend --sort-by=KEY --keys-only=true',
      ['1) "city:1"', '2) "city:2"'],
    ],
    ['get city:1 --prefix=false --order DESCEND --command-timeout 3s', ['"v"']],
    ['get city:1 --keys-only', ['1) "city:1"']],
    ['get city --count-only', ['(integer) 0']],
    ['get -- --order', ['(nil)']],
    ['get --prefix=city: --count-only', ['(integer) 2']],
    ['get --prefix city: --print-value-only', ['1) "v"', '2) "v"']],
    ['get city:1 --print-value-only', ['"v"']],
    ['keys "city:*"', ['1) "city:1"', '2) "city:2"']],
    ['scan 0 match "city:*"', ['1) "city:1"', '2) "city:2"']],
    ['scan 0 count 2', ['1) "city:1"', '2) "city:2"']],
    ['scan 0 count 1 match *', ['1) "city:1"']],
    ['3 exists city:1', ['3) (integer) 1']],
    ['set lock me NX', ['OK']],
    ['set city:1 me nx', ['(unchanged) the value is "v"']],
    ['del city: --prefix', ['(integer) 2']],
    ['del t --from-key', ['(integer) 1']],
    [
      'lease timetolive 7',
      [
        '(error) There is no such lease: it has expired, was revoked, or was never granted.',
        '  lease ls lists the leases',
      ],
    ],
    ['elect scheduler -l', []],
  ])('understands %s', async (line, lines) => {
    const result = await runShellLine(line, await cities());
    expect(result.lines.map((text) => text.replace(/ {2}rev .*$/, ''))).toEqual(lines);
  });

  it.each([
    ['member list', 'n1'],
    ['endpoint status', 'n1 leads'],
    ['endpoint health', 'n1 leads'],
    ['endpoint status --cluster', 'n1 leads'],
    ['info', 'n1 leads'],
    ['PING', 'n1 leads'],
  ])('knows the cluster by %s too', async (line, told) => {
    expect((await runShellLine(line, await cities())).lines.join('\n')).toContain(told);
  });

  it.each([
    ['setex k 30 v', 30_000],
    ['psetex k 2000 v', 2_000],
    ['set k v ex 30', 30_000],
    ['SET k v PX 1500', 1_500],
    ['put k v --ttl 30', 30_000],
  ])('lets a key end by %s', async (line, ttlMs) => {
    const cluster = fakeCluster();
    expect(await runShellLine(line, contextOf(cluster))).toMatchObject({ exit: 0, lines: ['OK'] });
    expect((await cluster.kv.listLeases()).leases).toMatchObject([{ ttlMs, keyCount: 1 }]);
  });

  it('takes elect with a value for an election among programs, and with a node for one of Raft', async () => {
    const cluster = fakeCluster();
    await runShellLine('elect n2', contextOf(cluster));
    expect(cluster.actions).toEqual([{ type: 'campaign', node: 'n2' }]);
    const stop = new AbortController();
    await runShellLine(
      'elect jobs worker-1',
      contextOf(cluster, { signal: stop.signal, emit: () => stop.abort() }),
    );
    expect(cluster.actions).toHaveLength(1);
    expect((await runShellLine('elect n2 n3', contextOf(cluster))).exit).toBe(2);
  });

  it.each([
    ['watch city: --prefix --prev-kv --rev 3', 'watch --prefix city: --previous --rev 3'],
    ['watch --prefix --rev=0 city:', 'watch --prefix city: --rev=0'],
    ['watch --prefix city: --limit 1', 'watch --prefix city: --limit 1'],
  ])('reads %s as %s', (line, own) => {
    const watch = findCommand('watch');
    assert(watch !== null);
    const words = translateRedisEtcdSyntax(splitCommandLine(line), COMMAND_REGISTRY).slice(1);
    expect(parseCommandArguments(watch, words)).toEqual(
      parseCommandArguments(watch, splitCommandLine(own).slice(1)),
    );
  });

  it('hands the leadership over by move-leader', async () => {
    const cluster = fakeCluster();
    await runShellLine('move-leader n3', contextOf(cluster));
    expect(cluster.actions).toEqual([{ type: 'transfer', to: 'n3' }]);
  });

  it.each([
    ['expire k 10', 'put KEY VALUE --ttl 30s'],
    ['ttl k', 'lease ttl ID'],
    ['setex k 10', 'takes a key, a time and a value'],
    ['set k v keepttl', 'unexpected argument "keepttl"'],
    ['get city: --prefix --sort-by MODIFY', 'get has no --sort-by MODIFY'],
    ['get city: --prefix --order up', 'choose ASCEND or DESCEND'],
    ['get city: --prefix --max-mod-rev 7', 'has no flag --max-mod-rev'],
    ['put k v --prev-kv', "txn 'get KEY' 'put KEY VALUE'"],
    ['put b 1 --node n2', 'write at n2 put b 1'],
    ['put --node=n2 b "a b"', 'write at n2 put b "a b"'],
    ['@n2 put b 1', 'write at n2 put b 1'],
    ['get b @n2', 'write at n2 get b'],
    ['mget a b', "txn 'get a' 'get b'"],
    ['hset h f v', 'range --prefix P'],
    ['incr k', 'cas KEY OLD NEW'],
    ['multi', 'txn runs several operations atomically'],
    ['flushall', 'del --all'],
    ['monitor', 'to see every change: watch --prefix ""'],
    ['keys us[ae]r', 'PREFIX*'],
    ['keys "us[ae]r"', 'PREFIX*'],
    [
      'del a b',
      'redis-cli deletes each of these keys, etcdctl all from the first up to the second',
    ],
    ['unlink a b', 'unexpected argument "b"'],
    ['exsts k', 'did you mean exists?'],
    ['get k --consistncy stale', 'get has no flag --consistncy'],
  ])('says plainly what there is not: %s', async (line, next) => {
    const result = await runShellLine(line, await cities());
    expect(result.exit).toBe(2);
    expect(result.lines.join('\n')).toContain(next);
  });

  it('refuses scan 0, and names the line for each meaning', async () => {
    const context = await cities();
    await context.driver.kv.put('0', 'zero');
    await context.driver.kv.put(' ', 'before');
    const result = await runShellLine('scan 0', context);
    expect([result.exit, result.lines[1]]).toEqual([
      2,
      expect.stringMatching(/write keys.*write range 0/),
    ]);
    expect((await runShellLine('range 0', context)).lines[0]).toBe('1) "0" "zero"');
  });

  it('tells a person that a list stops at its usual limit', async () => {
    const context = contextOf(fakeCluster());
    for (let i = 0; i < 1_001; i += 1) await context.driver.kv.put(`k${i}`, 'v');
    const { trailer } = await runShellLine('keys', { ...context, isInteractive: true });
    expect(trailer).toContain('1000 of 1001  1 more: raise --limit');
  });
});
