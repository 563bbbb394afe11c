/**
 * Runs another program for a command, on the same terminal, and outlives all processes that it
 * starts.
 */
import { once } from 'node:events';
import { constants } from 'node:os';
import { isatty } from 'node:tty';
import { errorMessageOf, systemErrorCodeOf } from '../base/cluster-error.ts';
import { escapeForTerminal } from '../base/safe.ts';
import { UsageError } from '../base/usage-error.ts';
import { pause } from '../base/wait.ts';
import type { ExternalProgramOptions } from '../commands/command.ts';
import { commandLineOf, trySignal } from '../hosting/system/process-table.ts';
import { ProcessTree, type TreeMember } from '../hosting/system/process-tree.ts';

/**
 * Time between SIGTERM and SIGKILL. It is shorter after an abort, when the next holder of a lock
 * may already work.
 */
const GRACE_MS = 5_000;
const ABORT_GRACE_MS = 2_000;
const SCAN_MS = 500;
const ENDING_SCAN_MS = 50;
const MAX_NAMED = 10;

/**
 * The signals that end a process by default. Node ignores SIGPIPE and SIGXFSZ, and cannot handle
 * faults such as SIGSEGV.
 */
const FATAL: readonly NodeJS.Signals[] = [
  ...([
    'SIGHUP',
    'SIGINT',
    'SIGQUIT',
    'SIGTERM',
    'SIGUSR1',
    'SIGUSR2',
    'SIGALRM',
    'SIGVTALRM',
  ] as const),
  ...([
    'SIGPROF',
    'SIGXCPU',
    'SIGABRT',
    'SIGTRAP',
    'SIGSYS',
    'SIGIO',
    'SIGPWR',
    'SIGSTKFLT',
  ] as const),
];
const KEYBOARD: readonly NodeJS.Signals[] = ['SIGINT', 'SIGQUIT'];

/**
 * Resolves when the program and its processes have ended, with its exit code as a shell reports it:
 * 128 plus the signal number if a signal ended it. `signal` ends them all.
 */
export async function runExternalProgram(
  [file = '', ...args]: readonly string[],
  { env, signal, leavesBackground }: ExternalProgramOptions,
): Promise<number> {
  signal.throwIfAborted();
  const supervisor = new Supervisor(signal, leavesBackground);

  // Ctrl-Z stops the whole job. Without a terminal, SIGTSTP would stop this process alone.
  const handled: readonly NodeJS.Signals[] = isatty(0) ? FATAL : [...FATAL, 'SIGTSTP', 'SIGCONT'];
  for (const name of handled) process.on(name, supervisor.receive);
  try {
    const tree = await start(file, args, { ...process.env, ...env });
    await supervisor.outlive(tree);
    const { exitCode, signalCode } = tree.root;
    return exitCode ?? 128 + (signalCode === null ? 0 : constants.signals[signalCode]);
  } finally {
    for (const name of handled) process.off(name, supervisor.receive);
  }
}

async function start(
  file: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<ProcessTree> {
  try {
    const tree = new ProcessTree(file, args, env);
    await once(tree.root, 'spawn');
    return tree;
  } catch (error) {
    const shell = file.includes(' ') ? "; for a line of shell code, write -- sh -c 'LINE'" : '';
    const next =
      systemErrorCodeOf(error) === 'ENOENT'
        ? `there is no such program${shell}`
        : errorMessageOf(error);
    throw new UsageError(`cannot run ${file}`, { next });
  }
}

/**
 * Passes signals on to a tree. The program decides what they mean: it may clean up, reload or
 * ignore Ctrl-C. Once it has ended after a signal, what is left of the tree is ended too.
 */
class Supervisor {
  readonly #abort: AbortSignal;
  readonly #leavesBackground: boolean;
  readonly #received: NodeJS.Signals[] = [];
  #wake = new AbortController();
  #isSignalled = false;
  #hasSentTerm = false;
  #hasReported = false;
  #killAt = Number.POSITIVE_INFINITY;

  constructor(abort: AbortSignal, leavesBackground: boolean) {
    this.#leavesBackground = leavesBackground;
    this.#abort = abort;
    abort.addEventListener('abort', () => this.#wake.abort(), { once: true });
  }

  readonly receive = (name: NodeJS.Signals): void => {
    this.#received.push(name);
    this.#wake.abort();
  };

  async outlive(tree: ProcessTree): Promise<void> {
    tree.root.once('exit', () => this.#wake.abort());
    for (;;) {
      this.#wake = new AbortController();
      const hasExited = !tree.isRootRunning;
      const members = await tree.members();
      for (const name of this.#received.splice(0)) this.#forward(name, members);
      if (this.#abort.aborted) {
        this.#end(members, ABORT_GRACE_MS);
      } else if (hasExited && (this.#isSignalled || tree.root.signalCode !== null)) {
        this.#end(members, GRACE_MS);
      }
      if (performance.now() >= this.#killAt) signalAll(members, 'SIGKILL');
      const isEnding = Number.isFinite(this.#killAt);
      // A program that ends by itself may leave daemons behind.
      const awaited = members.filter(
        ({ isDetached }) => isEnding || !(isDetached || this.#leavesBackground),
      );
      if (hasExited && awaited.length === 0) return;
      if (hasExited && !isEnding) await this.#report(awaited);
      await pause(isEnding ? ENDING_SCAN_MS : SCAN_MS, this.#wake.signal);
    }
  }

  #forward(name: NodeJS.Signals, members: readonly TreeMember[]): void {
    this.#isSignalled ||= FATAL.includes(name);
    if (KEYBOARD.includes(name) && isatty(0) && members.some(({ isForeground }) => isForeground)) {
      return;
    }
    if (name !== 'SIGTERM') signalAll(members, name);
    else if (this.#hasSentTerm) this.#end(members, GRACE_MS);
    else this.#terminate(members);
  }

  #end(members: readonly TreeMember[], graceMs: number): void {
    if (!this.#hasSentTerm) this.#terminate(members);
    this.#killAt = Math.min(this.#killAt, performance.now() + graceMs);
  }

  #terminate(members: readonly TreeMember[]): void {
    this.#hasSentTerm = true;
    signalAll(members, 'SIGTERM');
    // A stopped process handles SIGTERM only after SIGCONT.
    signalAll(members, 'SIGCONT');
  }

  async #report(members: readonly TreeMember[]): Promise<void> {
    if (this.#hasReported) return;
    this.#hasReported = true;
    const named = await Promise.all(members.slice(0, MAX_NAMED).map(describe));
    const lines = [
      'The command has ended. The lock is held until its background processes end too:',
      ...named,
      ...(members.length > MAX_NAMED ? [`  and ${members.length - MAX_NAMED} more`] : []),
      'Ctrl-C ends them. To leave them running and release the lock, run the command with --leave-background.',
    ];
    process.stderr.write(lines.map((line) => `${escapeForTerminal(line)}\n`).join(''));
  }
}

/** Names the program without its arguments, which may hold a secret. */
async function describe({ pid }: TreeMember): Promise<string> {
  const [program = ''] = (await commandLineOf(pid)).split(' ');
  return `  pid ${pid}  ${program}`.trimEnd();
}

function signalAll(members: readonly TreeMember[], name: NodeJS.Signals): void {
  for (const { pid } of members) trySignal(pid, name);
}
