/**
 * What a node's start costs: a directory with a snapshot and a log, read until everything is
 * applied, in a process of its own. Run with:
 *
 *     npm run bench -- start [--keys N] [--after N] [--history N] [--rounds N] [--dir DIR]
 *
 * `--dir` keeps the directory there for later runs; `--after` entries are to be applied, as many
 * lie before the snapshot.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { monitorEventLoopDelay, PerformanceObserver } from 'node:perf_hooks';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../src/base/brand.ts';
import { LIMITS } from '../src/base/limits.ts';
import { historyLimitsFor } from '../src/protocol/keys/history.ts';
import type { LogEntry } from '../src/protocol/raft/log-entry.ts';
import { encodeKvCommand } from '../src/store/kv/command-text.ts';
import { KvMachine } from '../src/store/kv/machine.ts';
import { createSnapshotChunkSource } from '../src/store/kv/snapshot.ts';
import type { StorageOpenProgress } from '../src/store/storage/directory-context.ts';
import { nodeFsDisk } from '../src/store/storage/node-disk.ts';
import { type OpenedRaftLogStore, openRaftLogStore } from '../src/store/storage/open-log-store.ts';
import { argumentsOf } from './arguments.ts';
import { keyAt, valueAt } from './million/load.ts';
import { record } from './samples.ts';

const { values } = argumentsOf(import.meta.filename, {
  keys: { type: 'string', default: '300000' },
  after: { type: 'string', default: '60000' },
  history: { type: 'string', default: String(LIMITS.historyChanges) },
  rounds: { type: 'string', default: '3' },
  dir: { type: 'string' },
  measure: { type: 'boolean', default: false },
});
const keys = Number(values.keys);
const after = Number(values.after);
const HISTORY_LIMITS = historyLimitsFor(Number(values.history));
const TERM = asTerm(1);
const BATCH = 200;

function open(
  dir: string,
  onProgress: (progress: StorageOpenProgress) => void = () => {},
): Promise<OpenedRaftLogStore> {
  return new Promise((resolve, reject) => {
    openRaftLogStore(
      { disk: nodeFsDisk, dir, clusterId: '0'.repeat(32), nodeId: asNodeId('n1'), onProgress },
      (error, opened) => (error === null ? resolve(opened) : reject(error)),
    );
  });
}

const close = ({ store }: OpenedRaftLogStore): Promise<void> =>
  new Promise((resolve) => store.close(() => resolve()));

function entryAt(at: number): LogEntry {
  // The session that the snapshot has: see `prepare`.
  const session = { session: after, sequence: at, acknowledged: at - 1 };
  const put = {
    type: 'put',
    key: keyAt(at * 31, keys),
    value: valueAt(at),
    request: session,
  } as const;
  const data = at === 1 ? 'o' : encodeKvCommand(put);
  return { index: asLogIndex(at), term: TERM, time: asWallClockTime(at), kind: 'command', data };
}

async function prepare(dir: string): Promise<void> {
  const opened = await open(dir);
  const machine = new KvMachine();
  machine.limitHistory(HISTORY_LIMITS);
  const hardState = { term: TERM, votedFor: null, repairFrom: null };
  await new Promise<void>((resolve) =>
    opened.store.append({ hardState, entries: [], commit: asLogIndex(0) }, () => resolve()),
  );

  const append = (from: number, to: number): Promise<void> =>
    new Promise((resolve, reject) => {
      const entries = Array.from({ length: to - from }, (_, i) => entryAt(from + i));
      opened.store.append({ hardState: null, entries, commit: asLogIndex(from - 1) }, (error) =>
        error ? reject(error) : resolve(),
      );
    });

  const write = async (first: number, last: number): Promise<void> => {
    for (let from = first; from <= last; from += BATCH) {
      await append(from, Math.min(last + 1, from + BATCH));
    }
  };

  const whole = Array.from(
    { length: keys },
    (_, at) => ({ type: 'put', key: keyAt(at, keys), value: valueAt(at), request: null }) as const,
  );

  for (const [at, put] of whole.entries()) machine.apply(asLogIndex(at + 1), encodeKvCommand(put));
  await write(1, after);
  machine.apply(asLogIndex(after), 'o');
  using cut = createSnapshotChunkSource(machine, LIMITS.snapshotChunkBytes);
  const configuration = { voters: [asNodeId('n1')], outgoing: [], learners: [] };
  const head = {
    last: { index: asLogIndex(after), term: TERM },
    time: asWallClockTime(1),
    configuration,
  };

  await new Promise<void>((resolve, reject) => {
    opened.snapshots.write(head, cut, (error, _taken) =>
      error === null ? resolve() : reject(error),
    );
  });

  await write(after + 1, 2 * after);
  await close(opened);
}

async function measure(dir: string): Promise<void> {
  const pauses: { readonly ms: number; readonly major: boolean }[] = [];
  const observer = new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      const { kind } = (entry as { readonly detail?: { readonly kind: number } }).detail ?? {};
      pauses.push({ ms: entry.duration, major: kind !== 1 });
    }
  });

  observer.observe({ entryTypes: ['gc'] });
  const loop = monitorEventLoopDelay({ resolution: 1 });
  loop.enable();
  const begun = performance.now();
  const atBegin = process.cpuUsage();
  let atLog = atBegin;
  let atHistory = atBegin;
  const opened = await open(dir, (progress) => {
    if (progress.reading === 'log') atLog = process.cpuUsage();
    if (progress.reading === 'snapshot' && progress.file.endsWith('.snap')) {
      atHistory = process.cpuUsage();
    }
  });

  const atApply = process.cpuUsage();
  const machine = opened.recovered.snapshot?.machine ?? new KvMachine();
  machine.limitHistory(HISTORY_LIMITS);
  const from = opened.recovered.snapshot?.snapshot.last.index ?? 0;
  let applied = 0;
  for (const entry of opened.recovered.entries) {
    if (entry.index <= from) continue;
    machine.apply(entry.index, entry.data, entry.time);
    applied += 1;
    if (applied % 512 === 0) await new Promise((resolve) => setImmediate(resolve));
  }

  const atEnd = process.cpuUsage();
  const ms = performance.now() - begun;
  await new Promise((resolve) => setTimeout(resolve, 10));
  const sum = (of: typeof pauses): number =>
    Math.round(of.reduce((total, pause) => total + pause.ms, 0));
  const major = pauses.filter((pause) => pause.major);
  const seconds = (from: NodeJS.CpuUsage, to: NodeJS.CpuUsage): number =>
    Math.round((to.user + to.system - from.user - from.system) / 1e4) / 100;
  console.log(
    JSON.stringify({
      keys: machine.size,
      applied,
      ms: Math.round(ms),
      cpuSeconds: seconds(atBegin, atEnd),
      snapshotSeconds: seconds(atBegin, atHistory),
      historySeconds: seconds(atHistory, atLog),
      logSeconds: seconds(atLog, atApply),
      applySeconds: seconds(atApply, atEnd),
      majorCollections: major.length,
      majorMs: sum(major),
      longestMs: Math.round(Math.max(0, ...pauses.map((pause) => pause.ms))),
      minorMs: sum(pauses.filter((pause) => !pause.major)),
      longestTurnMs: Math.round(loop.max / 1e6),
      rssMiB: Math.round(process.memoryUsage.rss() / 1_048_576),
    }),
  );

  await close(opened);
}

if (values.measure) {
  await measure(values.dir ?? '');
} else {
  const dir = values.dir ?? mkdtempSync(join(tmpdir(), 'raftkv-start-'));
  try {
    if (!existsSync(join(dir, 'snap'))) await prepare(dir);
    for (let round = 0; round < Number(values.rounds); round += 1) {
      const args = [import.meta.filename, '--measure', '--dir', dir, '--history', values.history];
      const line = execFileSync(process.execPath, args, { encoding: 'utf8' });
      process.stdout.write(line);
      const { snapshotSeconds, historySeconds, logSeconds, applySeconds, applied } =
        JSON.parse(line);
      record(
        `start: reading a snapshot of ${keys.toLocaleString('en')} keys`,
        snapshotSeconds,
        's',
      );
      record('start: reading its history', historySeconds, 's');
      record('start: reading the log', logSeconds, 's');
      record(`start: applying ${applied.toLocaleString('en')} entries`, applySeconds, 's');
    }
  } finally {
    if (values.dir === undefined) rmSync(dir, { recursive: true });
  }
}
