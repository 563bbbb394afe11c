/**
 * Starts raftkv-tui or another program as a separate process that keeps running when this one ends.
 */
import { spawn } from 'node:child_process';
import { constants, existsSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { resolve as resolvePath, sep } from 'node:path';
import type { Writable } from 'node:stream';
import { ClusterError } from '../../base/cluster-error.ts';
import { rename } from '../../base/file-system.ts';
import { isExecutable, isLibrary, isSource, locatePackageFile } from '../../base/package-files.ts';
import { listInheritedDescriptors, RUNNING_FILE_LINK } from '../../base/platform.ts';
import { NODE_READY_FD_ENV_VARIABLE } from '../../protocol/process/environment.ts';
import { withoutProjectLoaders } from './node-options.ts';

const LOG_FLAGS =
  constants.O_APPEND | constants.O_CREAT | constants.O_WRONLY | constants.O_NOFOLLOW;
/** A larger log file is renamed to `.1` at the next start, replacing the previous one. */
const LOG_TURNOVER_BYTES = 8 * 1_024 * 1_024;

export interface DetachedCliProcess {
  readonly pid: number;
  /** Pipe to the standard input of the started process; null unless `piped` was set. */
  readonly input: Writable | null;
  readonly isRunning: () => boolean;
}

export interface DetachedCliOptions {
  readonly logFile: string;
  /**
   * Working directory of the program to start. Default: the current one, or the root in a user's
   * program.
   */
  readonly folder?: string;
  readonly piped?: boolean;
  /** A descriptor that becomes the program's standard input, unless `piped` is set. */
  readonly inherited?: number | undefined;
  /** Variables that the program gets in addition to those of this process. */
  readonly variables?: Readonly<Record<string, string>>;
}

/**
 * The entry file of one of this package's processes. It is the built one, also when this module
 * runs from its source, as in a benchmark. Single tests set RAFTKV_FROM_SOURCE, because the build
 * may be older than the code that they test.
 */
export function programFile(name = 'cli/main'): string {
  const isFromSource = process.env['RAFTKV_FROM_SOURCE'] === '1' && isSource();
  return locatePackageFile(isFromSource ? `src/${name}.ts` : `dist/${name}.js`);
}

/**
 * For tests beside another release: with RAFTKV_BUILD_n3=DIR, a local cluster's node n3 runs the
 * build in that folder.
 */
export function nodeProgramFile(id: string): string {
  const build = process.env[`RAFTKV_BUILD_${id}`];
  return build === undefined ? programFile() : resolvePath(build, 'dist/cli/main.js');
}

/** The path at which Node, or the executable that contains it, can be started again. */
export function locateRuntime(): string {
  return existsSync(process.execPath) ? process.execPath : (RUNNING_FILE_LINK ?? process.execPath);
}

/** A file of this program that node `id` needs, and that is gone since this process has started. */
export function findMissingProgramFile(id: string): string | undefined {
  const files = isExecutable() ? [locateRuntime()] : [locateRuntime(), nodeProgramFile(id)];
  return files.find((file) => !existsSync(file));
}

/**
 * Starts `raftkv-tui ARGS` in its own session: signals of this terminal do not reach it, its output
 * goes only to `logFile`, and it may outlive this program. Resolves as soon as the process exists.
 */
export async function spawnDetachedCli(
  args: readonly string[],
  options: DetachedCliOptions,
): Promise<DetachedCliProcess> {
  return spawnDetachedProgram(process.execPath, [programFile(), ...args], options);
}

/**
 * Starts a program that keeps running when this one ends. Rejects with ENOENT if the program is not
 * on the PATH.
 */
export async function spawnDetachedProgram(
  program: string,
  args: readonly string[],
  options: DetachedCliOptions,
): Promise<DetachedCliProcess> {
  const log = await openLog(options.logFile);
  try {
    return await spawnDetached(program, args, log.fd, options);
  } finally {
    await log.close();
  }
}

function spawnDetached(
  program: string,
  args: readonly string[],
  logFd: number,
  { folder, inherited, piped = false, variables }: DetachedCliOptions,
): Promise<DetachedCliProcess> {
  return new Promise((resolve, reject) => {
    const child = spawn(program === process.execPath ? locateRuntime() : program, args, {
      argv0: program,
      detached: true,
      windowsHide: true,
      cwd: folder ?? (isLibrary() ? sep : undefined),
      stdio: [piped ? 'pipe' : (inherited ?? 'ignore'), logFd, logFd, ...coverInherited(logFd)],
      env: { ...childEnvironment(), ...variables },
    });

    child.once('error', reject);
    child.once('spawn', () => {
      child.unref();
      const { pid, stdin } = child;

      // Without this, the open pipe to the started process would keep this program from ending.
      if (stdin !== null && 'unref' in stdin && typeof stdin.unref === 'function') stdin.unref();
      if (pid === undefined) {
        reject(new ClusterError('The operating system gave no process id.'));
      } else {
        resolve({
          pid,
          input: stdin,
          isRunning: () => child.exitCode === null && child.signalCode === null,
        });
      }
    });
  });
}

/**
 * The entries of `stdio` from 3 on. A program that outlives its caller must not keep the caller's
 * locks and pipes open. `spawn` cannot close them, so the log file takes their places.
 */
function coverInherited(logFd: number): readonly (number | 'ignore')[] {
  const inherited = listInheritedDescriptors();
  const length = Math.max(2, ...inherited) - 2;
  return Array.from({ length }, (_, at) => (inherited.includes(at + 3) ? logFd : 'ignore'));
}

/**
 * Variables that set up the Node of a user's program: its loaders, debugger, coverage, watch mode
 * and supervisor.
 */
const HOST_VARIABLE =
  /^(NODE_|VSCODE_INSPECTOR_OPTIONS$|WATCH_REPORT_DEPENDENCIES$|NOTIFY_SOCKET$)/;

function childEnvironment(): NodeJS.ProcessEnv {
  const dropped = isLibrary()
    ? Object.keys(process.env).filter((name) => HOST_VARIABLE.test(name))
    : [];
  // The new process does not get this program's readiness descriptor either. Node would add
  // NODE_V8_COVERAGE if it were absent.
  const unset = [...dropped, NODE_READY_FD_ENV_VARIABLE].map((name) => [name, undefined]);
  const NODE_OPTIONS = withoutProjectLoaders(process.env['NODE_OPTIONS'] ?? '') || undefined;
  return { ...process.env, NODE_OPTIONS, ...Object.fromEntries(unset) };
}

async function openLog(path: string): Promise<FileHandle> {
  const file = await open(path, LOG_FLAGS, 0o600);
  if ((await file.stat()).size < LOG_TURNOVER_BYTES) return file;
  await file.close();
  await rename(path, `${path}.1`);
  return open(path, LOG_FLAGS, 0o600);
}
