/** The ways in which a user runs a job of the sweep, and what each run costs. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { cpuMicros } from '../etcd/measure.ts';
import { ConsoleShell } from './console-shell.ts';
import type { Job } from './jobs.ts';
import type { SweptStore } from './store.ts';

export const SURFACES = ['argv', 'json', 'sh', 'console', 'client', 'etcdctl'] as const;
export type Surface = (typeof SURFACES)[number];

export interface Cost {
  /** Of the program and the node together. */
  readonly processorMs: number;
  readonly elapsedMs: number;
}

/** 3 is an answer such as "nothing matched". */
const ANSWER_CODES = [0, 3];

export function hasJob(surface: Surface, job: Job): boolean {
  if (surface === 'client') return job.call !== undefined;
  if (surface === 'etcdctl') return job.etcdctl !== undefined;
  return job.only?.some((name) => name === surface) ?? true;
}

const wordsOf = (line: string): string[] =>
  (line.match(/"[^"]*"|\S+/g) ?? []).map((word) => word.replaceAll('"', ''));

/** Of the children that have ended (proc(5): fields 16 and 17, in ticks of 10 ms). */
function childrenMs(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]?.split(' ') ?? [];
  return 10 * (Number(fields[13]) + Number(fields[14]));
}

async function costOf(pids: readonly number[], work: () => Promise<void>): Promise<Cost> {
  const processorMs = (): number => childrenMs() + cpuMicros(pids) / 1_000;
  const before = { processorMs: processorMs(), at: performance.now() };
  await work();
  return {
    processorMs: processorMs() - before.processorMs,
    elapsedMs: performance.now() - before.at,
  };
}

/** Runs a program whose output goes into a pipe. */
async function runProgram(words: readonly string[], env: NodeJS.ProcessEnv): Promise<void> {
  const [program = '', ...args] = words;
  const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  child.stdout.resume();
  const [errors, [code]] = await Promise.all([text(child.stderr), once(child, 'close')]);
  if (!ANSWER_CODES.includes(code)) throw new Error(`${words.join(' ')} has failed: ${errors}`);
}

export async function measureEtcdctl(job: Job, etcd: SweptStore, url: string): Promise<Cost> {
  await etcd.prepare(job);
  const words = ['etcdctl', '--endpoints', url, '--command-timeout', '60s'];
  return costOf([etcd.pid], () => runProgram([...words, ...wordsOf(job.etcdctl ?? '')], etcd.env));
}

export async function measure(
  job: Job,
  surface: Exclude<Surface, 'etcdctl'>,
  store: SweptStore,
): Promise<Cost> {
  const line = await store.prepare(job);
  if (surface === 'console') {
    await using shell = await ConsoleShell.open(store.program, store.env);
    await shell.type(line);
    return await costOf([store.pid, shell.pid], () => shell.enter());
  }

  const situation = JSON.stringify(store.situation);
  const args = {
    argv: [store.program, '--yes', ...wordsOf(line)],
    json: [store.program, '--yes', '--json', ...wordsOf(line)],
    sh: [store.program, '--yes', 'sh', '-c', line],
    client: [join(import.meta.dirname, 'program.ts'), store.clone, job.call ?? '', situation],
  }[surface];
  return costOf([store.pid], () => runProgram([process.execPath, ...args], store.env));
}
