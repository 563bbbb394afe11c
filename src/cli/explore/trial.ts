/** One run of a command on a new cluster of real processes, with at most one lost reply. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { errorMessageOf, systemErrorCodeOf } from '../../base/cluster-error.ts';
import { quoteConsoleShellWord } from '../../base/text/quote.ts';
import { UsageError } from '../../base/usage-error.ts';
import { pause } from '../../base/wait.ts';
import type { ClientList } from '../../ops/cluster/driver.ts';
import { readActiveFaults, readMatchedWrites } from '../../ops/cluster/faults/ledger.ts';
import { trySignal } from '../../ops/cluster/processes/process-table.ts';
import { MAX_WRITE_NUMBER } from '../../store/fault/plan-limits.ts';
import { startCluster, type TestCluster } from '../testing/testing-library.ts';

const POLL_MS = 25;
/** A process that has left the command's group may keep the pipes open. */
const DRAIN_MS = 500;
const KEPT_OUTPUT_LENGTH = 4_000;

export interface TrialSetting {
  readonly command: readonly string[];
  /** Lines of shell code. */
  readonly setup: string | null;
  readonly check: string | null;
  readonly prefix: string | null;
  readonly nodes: number;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

export interface ProcessOutcome {
  readonly step: 'setup' | 'command' | 'check';
  /** Null if the process was ended by a signal, or did not finish in time. */
  readonly exitCode: number | null;
  readonly timedOut: boolean;
  /** The end of standard output and standard error. */
  readonly output: string;
}

export interface Trial {
  readonly writes: readonly string[];
  /** The steps that have run. */
  readonly steps: readonly ProcessOutcome[];
  readonly failed: ProcessOutcome | null;
}

/** `nth` is the write whose reply is lost; null for none. */
export async function runTrial(setting: TrialSetting, nth: number | null): Promise<Trial> {
  const { check, command, nodes, prefix, setup } = setting;
  await using cluster = await startCluster({ nodes, etcdApi: 'no-login' });
  // The user's own variables would add a login or a certificate of another cluster.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('ETCDCTL_'));
  const env = { ...Object.fromEntries(inherited), ...(await cluster.etcdEnv()), RAFTKV_HOME: cluster.home };
  const steps: ProcessOutcome[] = [];
  const run = async (step: ProcessOutcome['step'], words: readonly string[]): Promise<ProcessOutcome> => {
    const outcome = { step, ...(await runProcess(words, env, setting)) };
    steps.push(outcome);
    return outcome;
  };
  const prepared = setup === null ? null : await run('setup', ['sh', '-c', setup]);
  if (prepared !== null && prepared.exitCode !== 0) return { writes: [], steps, failed: prepared };

  const loseReply = async (number: number): Promise<number> => {
    const selection = prefix === null ? '' : ` --prefix ${quoteConsoleShellWord(prefix)}`;
    return Object((await cluster.run(`fault lose-reply --nth ${number}${selection}`)).json).fault;
  };
  // A fault that waits for its last possible write records all earlier ones.
  const recorder = await loseReply(MAX_WRITE_NUMBER);
  const fault = nth === null ? null : await loseReply(nth);
  const ended = new AbortController();
  const [main] = await Promise.all([
    run('command', command).finally(() => ended.abort()),
    fault !== null && endWaitEarly(cluster, fault, ended.signal),
  ]);
  const writes = await readMatchedWrites(cluster.dir, recorder);
  if (check === null || main.timedOut || (nth === null && main.exitCode !== 0))
    return { writes, steps, failed: main.exitCode === 0 ? null : main };
  await cluster.fault('heal');
  const checked = await run('check', ['sh', '-c', check]);
  return { writes, steps, failed: checked.exitCode === 0 ? null : checked };
}

/**
 * Ends the fault once it has struck, so that a client of etcd's API gets its timeout at once. The client of this store would
 * instead repeat the write safely, so it is left to wait for its deadline.
 */
async function endWaitEarly(cluster: TestCluster, fault: number, ended: AbortSignal): Promise<void> {
  const hasStruck = async (): Promise<boolean> =>
    (await readActiveFaults(cluster.dir)).some(({ id, lostReplies = 0 }) => id === fault && lostReplies > 0);
  while (!ended.aborted && !(await hasStruck())) await pause(POLL_MS, ended);
  if (ended.aborted) return;
  const { clients } = (await cluster.run('clients')).json as ClientList;
  if (!clients.some(({ ports }) => ports.includes('json-rpc'))) await cluster.fault(`heal ${fault}`);
}

/** The process gets a group of its own, which is ended with it. */
async function runProcess(
  [file = '', ...args]: readonly string[],
  env: NodeJS.ProcessEnv,
  { signal, timeoutMs }: TrialSetting,
): Promise<Omit<ProcessOutcome, 'step'>> {
  signal.throwIfAborted();
  const child = spawn(file, args, { env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  await once(child, 'spawn').catch((error: unknown) => {
    const shell = file.includes(' ') ? "; for a line of shell code, write -- sh -c 'LINE'" : '';
    const next = systemErrorCodeOf(error) === 'ENOENT' ? `there is no such program${shell}` : errorMessageOf(error);
    throw new UsageError(`cannot run ${file}`, { next });
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output = (output + text).slice(-KEPT_OUTPUT_LENGTH);
    });
  }
  const killGroup = (): void => void (child.pid !== undefined && trySignal(-child.pid, 'SIGKILL'));
  const drained = new AbortController();
  child.once('close', () => drained.abort());
  const timeout = AbortSignal.timeout(timeoutMs);
  for (const each of [signal, timeout]) each.addEventListener('abort', killGroup);
  await once(child, 'exit');
  for (const each of [signal, timeout]) each.removeEventListener('abort', killGroup);
  const timedOut = timeout.aborted && child.exitCode === null;
  killGroup();
  await pause(DRAIN_MS, drained.signal);
  for (const stream of [child.stdout, child.stderr]) stream.destroy();
  signal.throwIfAborted();
  return { exitCode: child.exitCode, timedOut, output };
}
