/**
 * The cost of the message trace, and of a step back in the debugger. Run with:
 *
 *     npm run bench -- messages [back|tracer|cost] [--nodes N] [--steps N] [--rounds N]
 *       [--seconds N] [--clients N] [--before FOLDER]
 *
 * `tracer` times the trace alone, as on a leader with 20,000 messages a second: its CPU time holds
 * on a busy machine too. `cost` alternates the cases on fresh clusters. `--before` is a built
 * checkout without the trace, as the base of the comparison.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../src/base/brand.ts';
import { ClusterClient } from '../src/client/cluster-client.ts';
import { readAccessToken, readClusterConfig } from '../src/hosting/local/folder/directory.ts';
import { BenchmarkResult } from '../src/lab/bench/result.ts';
import { DebugSession } from '../src/lab/debug/session.ts';
import { Timeline } from '../src/lab/debug/timeline.ts';
import { createTraceClock } from '../src/store/node/trace/trace-clock.ts';
import { TracePublisher } from '../src/store/node/trace/trace-publisher.ts';
import { argumentsOf } from './arguments.ts';
import { Cleanup } from './cleanup.ts';

const { positionals, values } = argumentsOf(import.meta.filename, {
  nodes: { type: 'string', default: '5' },
  steps: { type: 'string', default: '10000' },
  rounds: { type: 'string', default: '7' },
  seconds: { type: 'string', default: '5' },
  clients: { type: 'string', default: '64' },
  before: { type: 'string' },
});
const ROOT = join(import.meta.dirname, '..');
const rounds = Number(values.rounds);
const median = (numbers: readonly number[]): number =>
  numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? 0;

interface Time {
  readonly ms: number;
  readonly cpuMs: number;
}

async function timed(work: () => Promise<unknown>): Promise<Time> {
  const from = performance.now();
  const cpu = process.threadCpuUsage();
  await work();
  const { user, system } = process.threadCpuUsage(cpu);
  return { ms: performance.now() - from, cpuMs: (user + system) / 1_000 };
}

async function back(): Promise<void> {
  const session = new DebugSession(await Timeline.open(`cluster ${values.nodes} led by n1`));
  const go = (count: number): Promise<string> =>
    session.request({ type: 'go', unit: 'step', count });
  const report = (name: string, times: readonly Time[]): void => {
    const ms = times.map((time) => time.ms);
    const cpuMs = times.map((time) => time.cpuMs);
    console.log(
      `${name}: median ${median(ms).toFixed(0)} ms, worst ${Math.max(...ms).toFixed(0)}; CPU ${median(cpuMs).toFixed(0)} ms`,
    );
  };

  for (let done = 0; done < Number(values.steps); done += 1_000) {
    await session.timeline.act(`begin put-${done}: put k${done} v`);
    await go(Math.min(1_000, Number(values.steps) - done));
    await session.idle();
  }

  const times: Time[] = [];
  for (let round = 0; round < rounds; round += 1) times.push(await timed(() => go(-1)));
  await session.close();
  report(`a step back after ${values.steps} steps`, times);
}

async function tracer(): Promise<void> {
  const perSecond = 20_000;
  const count = 1_000_000;
  const leader = asNodeId('n1');
  const index = asLogIndex(1);
  const term = asTerm(1);
  const { run } = await Timeline.open(`cluster ${values.nodes}`);
  const status = run.env.driver.status().nodes[0]?.status;
  if (status == null) throw new Error('the virtual node does not run');

  const entries = [
    { index, term, time: asWallClockTime(0), kind: 'command', data: 'x'.repeat(100) },
  ] as const;

  const pairs = Array.from({ length: Number(values.nodes) - 1 }, (_, i) =>
    asNodeId(`n${i + 2}`),
  ).map((peer) => ({
    request: {
      type: 'append-request',
      from: leader,
      to: peer,
      term,
      previous: { index, term },
      entries,
      commit: index,
      readRound: 0,
    } as const,
    reply: {
      type: 'append-reply',
      from: peer,
      to: leader,
      term,
      matched: index,
      hint: { index, term },
      readRound: 0,
    } as const,
  }));

  for (const isOpen of [false, true]) {
    const clock = createTraceClock();
    let sent = 0;
    // The real clock is read for its cost; the messages make the time.
    const publisher = new TracePublisher(leader, {
      now: () => 0 * clock.now() + (1_000 * sent) / perSecond,
      after: () => () => {},
    });
    const notify = (_: string, params: unknown): boolean => JSON.stringify(params) !== '';
    publisher.subscribe(
      { bufferedBytes: 0, notify, whenClosed: () => {}, terminate: () => {} },
      isOpen,
      0,
    );
    const { cpuMs } = await timed(async () => {
      for (; sent < count; sent += 2 * pairs.length) {
        for (const { request, reply } of pairs) {
          publisher.tracer.sent({ ...request });
          publisher.tracer.receiving(reply, () => status)?.('matched');
        }
      }
    });
    const share = ((cpuMs / count) * perSecond) / 10;
    console.log(
      `view ${isOpen ? 'open' : 'closed'}: ${((cpuMs / count) * 1e6).toFixed(0)} ns a message, ${share.toFixed(2)} % of a core`,
    );
  }
}

async function measure(
  home: string,
  root: string,
  detail: 'elections' | 'all' | null,
): Promise<readonly [number, number]> {
  const run = (...words: string[]) =>
    promisify(execFile)(process.execPath, [
      join(root, 'bin/raftkv-tui.js'),
      '--home',
      home,
      ...words,
    ]);

  await run('start', values.nodes, '--detach');
  const dir = join(home, 'default');
  const nodes = (await readClusterConfig(dir))?.nodes ?? [];
  const admin = new ClusterClient({ endpoints: nodes, token: await readAccessToken(dir, 'admin') });
  try {
    const listener = { onRecords: () => {}, onEnd: () => {} };
    for (const { id } of detail === null ? [] : nodes) {
      await admin.trace(asNodeId(id), { isDetailed: detail === 'all', after: 0 }, listener);
    }
    const { stdout } = await run(
      'bench',
      '--seconds',
      values.seconds,
      '--clients',
      values.clients,
      '--json',
    );
    const { usage, throughput } = BenchmarkResult.parse(JSON.parse(stdout));
    return [
      usage.reduce((sum, row) => sum + (row.node === null ? 0 : (row.microsPerOperation ?? 0)), 0),
      throughput,
    ];
  } finally {
    admin.close();
    await run('stop');
    await run('rm', '--yes');
  }
}

async function cost(): Promise<void> {
  const cleanup = new Cleanup();
  const home = cleanup.home('raftkv-messages-');
  const cases = [
    ...(values.before === undefined ? [] : [{ name: 'before', root: values.before, detail: null }]),
    { name: 'view closed', root: ROOT, detail: 'elections' as const },
    { name: 'view open', root: ROOT, detail: 'all' as const },
  ].map((each) => ({ ...each, runs: [] as (readonly [number, number])[] }));

  for (let round = 0; round < rounds; round += 1) {
    for (const each of round % 2 === 0 ? cases : cases.toReversed()) {
      each.runs.push(await measure(home, each.root, each.detail));
    }
  }

  for (const { name, runs } of cases) {
    const micros = runs.map(([cpu]) => cpu);
    const range = `${Math.min(...micros).toFixed(1)} to ${Math.max(...micros).toFixed(1)}`;
    const rate = median(runs.map(([, perSecond]) => perSecond)).toFixed(0);
    console.log(
      `${name}: ${median(micros).toFixed(1)} µs of the nodes' CPU per put (${range}), ${rate} puts/s`,
    );
  }

  await cleanup.run();
}

for (const [name, part] of Object.entries({ back, tracer, cost })) {
  if ((positionals[0] ?? name) === name) await part();
}
