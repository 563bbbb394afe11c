/**
 * Starts guard processes, which clean up after a console that has ended, and sends them messages.
 */
import { randomBytes } from 'node:crypto';
import type { Writable } from 'node:stream';
import { spawnDetachedCli } from '../../system/program.ts';
import { clusterFilePaths } from '../folder/directory.ts';
import { GUARD_KEEP_NODES, GUARD_RELEASE } from './guard-messages.ts';

/**
 * Controls the guard process that heals a console's faults, and stops its nodes, if the console
 * ends without doing so.
 */
export interface ClusterCleanupGuard {
  /** Starts the guard process. Await this before making changes that the guard may have to undo. */
  stand(): Promise<void>;
  keepNodes(): void;
  /** Ends the guard process without a cleanup, since the console has cleaned up itself. */
  release(): void;
}

/** The pipe closes when this program ends, even after a crash, and the guard then cleans up. */
export class ClusterCleanupGuardPipe implements ClusterCleanupGuard {
  readonly #input: Writable;

  constructor(input: Writable) {
    this.#input = input;
    // Errors of the pipe to the guard process are ignored: they only mean that the guard process
    // has ended.
    input.on('error', () => {});
  }

  stand(): Promise<void> {
    return Promise.resolve();
  }

  keepNodes(): void {
    this.#input.write(`${GUARD_KEEP_NODES}\n`);
  }

  release(): void {
    this.#input.end(`${GUARD_RELEASE}\n`);
  }
}

/**
 * Starts the guard process on first use: a console that only observes needs none and opens faster.
 */
export class LazyClusterCleanupGuard implements ClusterCleanupGuard {
  readonly #start: () => Promise<ClusterCleanupGuard>;
  #started: Promise<ClusterCleanupGuard> | null = null;

  constructor(start: () => Promise<ClusterCleanupGuard>) {
    this.#start = start;
  }

  async stand(): Promise<void> {
    this.#started ??= this.#start();
    try {
      await this.#started;
    } catch (error) {
      this.#started = null;
      throw error;
    }
  }

  keepNodes(): void {
    this.#send((guard) => guard.keepNodes());
  }

  release(): void {
    this.#send((guard) => guard.release());
  }

  #send(word: (guard: ClusterCleanupGuard) => void): void {
    this.#started?.then(word, () => {});
  }
}

export function createConsoleOwnerId(): string {
  return `console-${process.pid}-${randomBytes(4).toString('hex')}`;
}

/**
 * The guard heals the faults of `owner` after this program has ended. With `stopNodes`, it also
 * stops the nodes.
 */
export async function spawnFaultCleanupGuard(
  dir: string,
  owner: string,
  options: { readonly stopNodes: boolean },
): Promise<ClusterCleanupGuardPipe> {
  const args = [
    'guard',
    '--dir',
    dir,
    '--owner',
    owner,
    ...(options.stopNodes ? ['--stop-nodes'] : []),
  ];

  const { input } = await spawnDetachedCli(args, {
    logFile: clusterFilePaths.guardLog(dir),
    piped: true,
  });
  if (input === null) throw new TypeError('a guard without standard input');

  return new ClusterCleanupGuardPipe(input);
}

/**
 * The guard heals one fault at the wall-clock time `at`, even if this program has ended by then.
 */
export async function spawnFaultExpiryGuard(dir: string, fault: number, at: number): Promise<void> {
  const args = ['guard', '--dir', dir, '--at', String(at), '--fault', String(fault)];
  await spawnDetachedCli(args, { logFile: clusterFilePaths.guardLog(dir) });
}
