import { describe, expect, it } from 'vitest';
import type { PartialCommandResult } from '../../../src/commands/command.ts';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { contextOf, fakeCluster } from '../fake-cluster.ts';

describe('lease', () => {
  it('grants, shows, lists and revokes leases with their keys', async () => {
    const context = contextOf(fakeCluster());
    const run = async (line: string) => {
      const { exit, lines } = await runShellLine(line, context);
      return [exit, ...lines];
    };

    expect(await run('lease')).toEqual([0, '(empty)']);
    expect(await run('lease grant 90')).toEqual([0, 'lease 1']);
    expect(await run('lease grant 2d')).toEqual([0, 'lease 2']);
    expect(await run('put k v --lease 1')).toEqual([0, 'OK']);
    expect(await run('lease ttl 1 --keys')).toEqual([0, '89s of 90s left, 1 key', '"k"']);
    expect(await run('lease timetolive 1')).toEqual([0, '89s of 90s left, 1 key']);
    expect(await run('lease list')).toEqual([
      0,
      'LEASE    LEFT  TTL  KEYS',
      '    1  1m 29s  90s     1  "k"',
      '    2  1d 23h  48h     0',
    ]);

    expect(await run('lease ls --limit 1')).toHaveLength(3);
    expect((await runShellLine('lease ls', context)).raw).toBe(
      '1\t89600\t90000\t1\n2\t172799600\t172800000\t0\n',
    );

    expect(await run('lease revoke 1')).toEqual([0, 'OK']);
    expect(await run('get k')).toEqual([3, '(nil)']);
    expect(await run('lease revoke 1')).toEqual([3, '(nil)']);
    expect((await run('lease ttl 1'))[0]).toBe(3);
    expect((await run('put k v --lease 1'))[0]).toBe(3);
  });

  it('lists the keys of every lease as JSON', async () => {
    const cluster = fakeCluster();
    for (let at = 0; at < 60; at += 1) {
      await cluster.kv.put(`k${at}`, '', { lease: await cluster.kv.grantLease(90_000) });
    }
    const { json } = await runShellLine('lease ls', {
      ...contextOf(cluster),
      isInteractive: false,
      printedForms: ['json'],
    });
    expect(json).toHaveProperty('leases.59.keys', ['k59']);
  });

  it('says so when the node lists only some keys of a lease, also in a pipe', async () => {
    const cluster = fakeCluster();
    cluster.kv.leaseTimeToLive = async (id) => ({
      id,
      ttlMs: 9_000,
      remainingMs: 9_000,
      keyCount: 3,
      keys: ['a'],
    });

    const { notice, raw } = await runShellLine('lease ttl 1 --keys', contextOf(cluster));
    expect([raw, notice]).toEqual([
      'a\n',
      'the first 1 of 3 keys; the rest do not fit into one response, or this token may not read them',
    ]);
  });

  it('quotes a time to live that is too long as it was typed', async () => {
    expect(
      (await runShellLine('lease grant 366d', contextOf(fakeCluster()))).lines.join(),
    ).toContain('"366d" is too long');
  });

  it('grants a lease for --ttl below level 7, and leaves none behind when the key is refused', async () => {
    const cluster = fakeCluster();
    const context = contextOf(cluster);
    const put = await runShellLine('put k v --ttl 30s', context);
    expect(put).toMatchObject({
      lines: ['OK'],
      json: { revision: 1, lease: 1 },
      trailer: expect.stringContaining('lease 1, 30s'),
    });
    expect(cluster.store.get('k')?.lease).toBe(1);
    expect((await runShellLine('put "" v --ttl 30s', context)).exit).toBe(2);
    expect((await cluster.kv.listLeases()).count).toBe(1);
  });

  it('keeps a lease alive until it is stopped, and ends with it', async () => {
    const cluster = fakeCluster();
    const stop = new AbortController();
    const told: PartialCommandResult[] = [];
    const emit = (part: PartialCommandResult): void => {
      told.push(part);
      stop.abort();
    };

    const context = contextOf(cluster, { signal: stop.signal, emit });
    await cluster.kv.grantLease(60_000);
    expect(await runShellLine('lease keep-alive 1', context)).toMatchObject({ exit: 0, lines: [] });
    expect(told.map(({ lines }) => lines)).toEqual([['lease 1 has 1m again']]);
    expect((await runShellLine('lease keep-alive 1 --once', contextOf(cluster))).lines).toEqual([
      'lease 1 has 1m again',
    ]);

    expect((await runShellLine('lease keep-alive 7', contextOf(cluster))).exit).toBe(3);
  });

  it.each([
    ['lease grant', 'write lease grant 30s'],
    ['lease grant 10ms', 'the shortest is 1s'],
    ['lease grant 400d', 'the longest duration is 8760h'],
    ['lease grant soon', 'not a duration'],
    ['lease revoke 7b3', 'lease ls lists the leases'],
    ['lease ls 7', 'write lease ttl 7'],
    ['put k v --ttl 5s --lease 7', 'exclude each other'],
    ['put k v --ttl 0', 'the shortest is 1s'],
    ['put k v --ttl 31536000.5', 'too long'],
  ])('refuses %s', async (line, text) => {
    const result = await runShellLine(line, contextOf(fakeCluster()));
    expect(result.exit).toBe(2);
    expect(result.lines.join('\n')).toContain(text);
  });

  it('reads leases where nothing may be changed, and changes none there', async () => {
    const cluster = fakeCluster();
    const context = contextOf(cluster, { readOnlyReason: 'this console only looks' });
    expect((await runShellLine('lease ls', context)).exit).toBe(0);
    for (const line of ['lease grant 5s', 'compact 1', `txn 'put a 1'`, 'lock a', 'claim a b']) {
      expect((await runShellLine(line, context)).lines, line).toEqual([
        '(error) this console only looks',
      ]);
    }
    expect((await cluster.kv.listLeases()).count).toBe(0);
  });
});
