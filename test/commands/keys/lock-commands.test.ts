import { describe, expect, it } from 'vitest';
import type { PutOrDeleteEvent, WatchOptions } from '../../../src/client/kv-client.ts';
import type { CommandContext, PartialCommandResult } from '../../../src/commands/command.ts';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { cli } from '../../cli/fake-io.ts';
import { withMethods } from '../../support/fake-kv.ts';
import { contextOf, type FakeCluster, fakeCluster } from '../fake-cluster.ts';

/** A cluster in which nothing changes while a watch waits. */
function quietCluster(): FakeCluster {
  const cluster = fakeCluster();
  async function* watch(
    _query: unknown,
    { signal }: { readonly signal?: AbortSignal } = {},
  ): AsyncGenerator<PutOrDeleteEvent> {
    if (signal?.aborted !== true) {
      await new Promise((resolve) => signal?.addEventListener('abort', resolve));
    }
    signal?.throwIfAborted();
  }
  return Object.assign(cluster, { kv: withMethods(cluster.kv, { watch }) });
}

/** Runs a line and stops it with its first part. */
async function runUntilFirstPart(line: string, cluster: FakeCluster) {
  const stop = new AbortController();
  const parts: PartialCommandResult[] = [];
  const emit = (part: PartialCommandResult): void => {
    parts.push(part);
    stop.abort();
  };
  return {
    result: await runShellLine(line, contextOf(cluster, { signal: stop.signal, emit })),
    parts,
  };
}

describe('lock', () => {
  it('holds the lock until it is stopped', async () => {
    const cluster = quietCluster();
    const { parts, result } = await runUntilFirstPart('lock jobs', cluster);
    expect(parts).toMatchObject([
      { json: { name: 'jobs', key: 'jobs/1', token: 1 }, raw: 'jobs/1\t1\n' },
    ]);
    expect(result).toMatchObject({ exit: 0, trailer: 'jobs is free' });
    expect(cluster.store.size).toBe(0);
  });

  it('runs a program while it holds the lock, and ends with its exit code', async () => {
    const cluster = quietCluster();
    const script = `const { RAFTKV_LOCK_KEY: key, RAFTKV_LOCK_TOKEN: token } = process.env; process.exit(key === 'jobs/1' && token === '1' ? 42 : 1)`;
    const run = await cli(['lock', 'jobs', '--ttl', '5s', '--', process.execPath, '-e', script], {
      cluster,
    });
    expect(run).toEqual({ exit: 42, out: '', err: '' });
    expect(cluster.store.size).toBe(0);
  });

  it('ends the program when the lock is lost', async () => {
    const cluster = quietCluster();
    const runExternalProgram: CommandContext['runExternalProgram'] = (_command, { signal }) =>
      new Promise((resolve) => {
        signal.addEventListener('abort', () => resolve(143));
        void cluster.kv.revokeLease(1);
      });

    const result = await runShellLine(
      'lock jobs --ttl 1s -- work',
      contextOf(cluster, { runExternalProgram }),
    );

    expect(result).toMatchObject({
      exit: 4,
      lines: ["(error) 'jobs' was lost while the program ran: lease 1 has expired or was revoked"],
    });
  });

  it('does not call a name taken when the cluster gave no answer', async () => {
    const cluster = quietCluster();
    cluster.kv.grantLease = (_, { signal } = {}) =>
      new Promise((_, reject) => signal?.addEventListener('abort', reject));
    const result = await runShellLine('lock jobs --deadline 20ms', contextOf(cluster));
    expect(result).toMatchObject({
      exit: 4,
      lines: [
        "(error) 'jobs' was not granted within 20 ms: the cluster did not answer in time",
        expect.stringContaining('see doctor'),
      ],
    });
  });

  it.each(['lock jobs', 'claim jobs me'])(
    'does not call the name taken when Ctrl-C stops %s',
    async (line) => {
      const cluster = quietCluster();
      const stop = new AbortController();
      cluster.kv.grantLease = async () => {
        stop.abort();
        throw stop.signal.reason;
      };

      const result = await runShellLine(line, contextOf(cluster, { signal: stop.signal }));
      expect(result).toMatchObject({
        exit: 1,
        json: { owned: false },
        lines: ['(stopped) jobs was not acquired'],
      });
    },
  );

  it('gives up waiting in time, and says which claim it waited for', async () => {
    const cluster = quietCluster();
    const lease = await cluster.kv.grantLease(9_000);
    await cluster.kv.put('jobs/1', 'host-a pid 7', { lease });
    const parts: PartialCommandResult[] = [];
    const context = contextOf(cluster, { emit: (part) => void parts.push(part) });
    const result = await runShellLine('lock jobs --deadline 700ms', context);
    expect(result).toMatchObject({ exit: 4, lines: ["(error) 'jobs' was not free within 700 ms"] });
    expect(parts).toMatchObject([
      { notice: 'waiting for jobs: "host-a pid 7" has owned it since rev 1', raw: '' },
    ]);
    expect([...cluster.store.keys()]).toEqual(['jobs/1']);
  });

  it('names the holder when --try finds the lock taken', async () => {
    const cluster = quietCluster();
    await cluster.kv.put('jobs/1', 'host-a pid 7', { lease: await cluster.kv.grantLease(9_000) });
    const result = await runShellLine('lock jobs --try', contextOf(cluster));
    expect(result).toMatchObject({ exit: 4, lines: [`(error) 'jobs' is held by "host-a pid 7"`] });
  });

  it('prints no empty quotes for a claim without a value, such as that of etcdctl', async () => {
    const cluster = quietCluster();
    await cluster.kv.put('jobs/1', '', { lease: await cluster.kv.grantLease(9_000) });
    const parts: PartialCommandResult[] = [];
    const context = contextOf(cluster, { emit: (part) => void parts.push(part) });
    expect((await runShellLine('locks', context)).table?.rows).toEqual([['jobs', '-', '1', '0']]);
    expect((await runShellLine('locks jobs', context)).table?.rows[0]?.[1]).toBe('-');
    await runShellLine('lock jobs --deadline 700ms', context);
    expect(parts[0]?.notice).toContain('waiting for jobs: another program has');
  });

  it('runs no program without a command line, and none that is not there', async () => {
    const cluster = quietCluster();
    expect(
      (await runShellLine('lock jobs -- work', contextOf(cluster))).lines.join('\n'),
    ).toContain('raftkv-tui lock jobs --');
    const run = await cli(['lock', 'jobs', '--', '/nonexistent/program'], { cluster });
    expect(run).toMatchObject({
      exit: 2,
      err: expect.stringContaining('cannot run /nonexistent/program'),
    });
  });
});

describe('claim', () => {
  it('leads with a value that others read', async () => {
    const cluster = quietCluster();
    expect(await runShellLine('claim web --owner', contextOf(cluster))).toMatchObject({
      exit: 3,
      lines: ['(nil)'],
    });

    await cluster.kv.grantLease(9_000);
    await cluster.kv.put('web/1', '10.0.0.7', { lease: 1 });
    const owner = await runShellLine('claim web --owner', contextOf(cluster));
    expect(owner).toMatchObject({
      exit: 0,
      lines: ['"10.0.0.7"'],
      json: { name: 'web', value: '10.0.0.7', token: 1 },
    });

    const { parts, result } = await runUntilFirstPart('claim web --listen', cluster);
    expect([result.exit, parts.map(({ raw }) => raw)]).toEqual([0, ['1\t10.0.0.7\n']]);
  });

  it.each([
    ['claim web', 'claim web VALUE'],
    ['claim web v --owner', 'take no value or program'],
    ['claim', 'claim needs NAME'],
  ])('refuses %s', async (line, text) => {
    expect((await runShellLine(line, contextOf(quietCluster()))).lines.join('\n')).toContain(text);
  });
});

it.each(['watch web', 'claim web --listen'])(
  '%s reports an outage once, and its end, also in a pipe',
  async (line) => {
    const cluster = fakeCluster();
    async function* watch(
      _query: unknown,
      { onStart, onTrouble }: WatchOptions = {},
    ): AsyncGenerator<PutOrDeleteEvent> {
      onStart?.('n1', 7);
      for (const node of ['n1', 'n2']) onTrouble?.(new Error(`${node} is down`), 7);
      onStart?.('n3', 7);
      yield* [];
    }

    const { out, err } = await cli(line.split(' '), {
      cluster: Object.assign(cluster, { kv: withMethods(cluster.kv, { watch }) }),
    });

    expect(out.trim()).toBe('');
    expect(err).toBe('raftkv-tui: n1 is down; retrying from rev 8\nraftkv-tui: watching on n3\n');
  },
);

describe('locks', () => {
  it('tells which program owns each name, and which wait', async () => {
    const cluster = quietCluster();
    const context = contextOf(cluster);
    expect((await runShellLine('locks', context)).lines).toEqual(['(empty)']);
    for (const [key, value] of [
      ['jobs/1', 'host-a'],
      ['web/3', '10.0.0.7'],
      ['jobs/5', 'host-b'],
      ['plain', 'no claim'],
    ] as const) {
      await cluster.kv.put(key, value, { lease: await cluster.kv.grantLease(9_000) });
    }

    expect((await runShellLine('locks', context)).lines).toEqual([
      'NAME  OWNER       TOKEN  WAITING',
      'jobs  "host-a"        1        1',
      'web   "10.0.0.7"      2        0',
    ]);

    expect((await runShellLine('locks jobs', context)).lines).toEqual([
      'CLAIM                BY        TOKEN  LEASE',
      'owner                "host-a"      1      1',
      'waiting, position 1  "host-b"      3      5',
    ]);

    expect(await runShellLine('locks free', context)).toMatchObject({
      exit: 3,
      trailer: 'free is free',
    });
  });
});

it('says what it waits for beside a pipe, unless it is to be quiet', async () => {
  const cluster = quietCluster();
  await cluster.kv.put('jobs/1', 'host-a', { lease: await cluster.kv.grantLease(9_000) });
  const argv = ['lock', 'jobs', '--deadline', '700ms'];
  expect((await cli(argv, { cluster })).err).toMatch(
    /^raftkv-tui: waiting for jobs: "host-a" has owned it/,
  );
  expect((await cli([...argv, '--quiet'], { cluster })).err).not.toContain('waiting');
  expect((await cli([...argv, '--json'], { cluster })).err).toBe('');
});
