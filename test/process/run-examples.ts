/**
 * Runs the examples of a page as a reader would: in one shell, in an empty folder, with the program
 * on the PATH.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, onTestFinished } from 'vitest';
import { type ExampleCommand, insertSetups, isAsShown, parseExamples } from '../docs/examples.ts';
import { ROOT, readPage, TUTORIAL_PAGE } from '../docs/pages.ts';
import { SETUPS } from '../docs/setups.ts';
import { PtyScreen } from '../support/pty-screen.ts';

/**
 * These describe a cluster that may still be settling, so they are repeated until they print what
 * the page shows.
 */
const REPORTS = /^raftkv-tui (?:status|why|doctor|member ls|can-stop)\b|^curl |\bjournalctl /;
const SETTLE_MS = 15_000;
/** A bound for what hangs, not for what is slow on a loaded machine. */
export const TERMINAL_TIMEOUT_MS = 90_000;
const QUESTION = /y\/N\s*$/;
const EXIT_LINE = /^\[exit code (\d+)\]$/m;

interface Result {
  readonly printed: string;
  readonly exitCode: number;
}

export interface Shell {
  readonly cwd: string;
  run(line: string): Promise<Result>;
}

export interface ShellSetting {
  /**
   * The words before `bash`, which may take it to another computer. It must stay in the same
   * folder.
   */
  readonly enter: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly cwd: string;
  /** Absolute, or relative to `cwd`. */
  readonly outputFile: string;
}

export async function prepareFolder(
  home: string,
  program = join(ROOT, 'bin/raftkv-tui.js'),
): Promise<ShellSetting> {
  const folder = await mkdtemp(join(tmpdir(), 'raftkv-examples-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const bin = join(folder, 'bin');
  const modules = join(folder, 'node_modules');
  const cwd = join(folder, 'work');
  const outputFile = join(folder, 'output');
  for (const path of [bin, modules, cwd]) await mkdir(path);
  await symlink(program, join(bin, 'raftkv-tui'));
  await symlink(join(await realpath(program), '../..'), join(modules, 'raftkv-tui'));
  const env = {
    ...process.env,
    PATH: [bin, dirname(process.execPath), process.env['PATH']].join(delimiter),
    HOME: folder,
    RAFTKV_HOME: home,
    XDG_CACHE_HOME: process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'),
    XDG_CONFIG_HOME: join(folder, 'config'),
    XDG_STATE_HOME: join(folder, 'state'),
    NO_COLOR: '1',
    FORCE_COLOR: undefined,
    LC_ALL: 'C',
  };

  return { enter: [], env, cwd, outputFile };
}

export function openShell({ enter, env, cwd, outputFile }: ShellSetting): Shell {
  const [program = '', ...args] = [...enter, 'bash'];
  const bash = spawn(program, args, { cwd, env, stdio: ['pipe', 'pipe', 'inherit'] });
  const exited = once(bash, 'exit');
  onTestFinished(async () => {
    bash.kill();
    await exited;
  });

  const exitCodes = createInterface(bash.stdout)[Symbol.asyncIterator]();
  return {
    cwd,
    async run(line) {
      // The output goes to a file, because a process that stays in the background would keep a pipe
      // open.
      bash.stdin.write(`{ ${line}\n} >'${outputFile}' 2>&1 </dev/null; echo $?\n`);
      const exitCode = Number((await exitCodes.next()).value);
      return { exitCode, printed: await readFile(resolve(cwd, outputFile), 'utf8') };
    },
  };
}

/** The terminal gets the variables of the shell, but keeps its own type, colours and language. */
export async function openTerminal(
  shell: Shell,
  script: string,
  columns: number,
  rows: number,
): Promise<PtyScreen> {
  const { printed: exports } = await shell.run('(unset TERM NO_COLOR LANG LC_ALL CI; export -p)');
  return new PtyScreen([], shell.cwd, columns, rows, ['bash', '-c', `${exports}\n${script}`]);
}

/** Runs a line on a terminal that is too wide to wrap its output, and answers a question with y. */
async function runOnTerminal(shell: Shell, line: string): Promise<Result> {
  // `read` keeps the terminal open, because output can be lost when it closes.
  const screen = await openTerminal(shell, `${line}\necho "[exit code $?]"; read`, 400, 60);
  const hasEnded = (text: string): boolean => EXIT_LINE.test(text);

  try {
    const first = await screen.until(
      (text) => hasEnded(text) || QUESTION.test(text),
      TERMINAL_TIMEOUT_MS,
    );
    if (!hasEnded(first)) screen.keys('y\r');

    const text = await screen.until(hasEnded, TERMINAL_TIMEOUT_MS);
    const [printed = '', exitCode] = text.split(EXIT_LINE);
    return { printed, exitCode: Number(exitCode) };
  } finally {
    await screen.close();
  }
}

/** The shell whose output `page` shows. */
export function shellForPage(page: string, shell: Shell): Shell {
  if (page !== TUTORIAL_PAGE) return shell;
  return { cwd: shell.cwd, run: (line) => runOnTerminal(shell, line) };
}

/** Resolves with a description of the difference from the page, or with null. */
export async function findMismatch(shell: Shell, command: ExampleCommand): Promise<string | null> {
  const deadline = performance.now() + SETTLE_MS;
  for (;;) {
    const { printed, exitCode } = await shell.run(command.line);
    if (exitCode === command.exitCode && isAsShown(printed, command)) return null;
    if (!REPORTS.test(command.line) || performance.now() > deadline) {
      return `$ ${command.line}\nshown:\n${command.output.join('\n')}\nprinted, with exit code ${exitCode}:\n${printed}`;
    }
  }
}

/**
 * `home` is the RAFTKV_HOME of the commands. `program` is the built program unless an installed one
 * is given.
 */
export async function expectExamples(page: string, home: string, program?: string): Promise<void> {
  const examples = parseExamples(readPage(page));
  expect(examples, `the examples of ${page}`).not.toEqual([]);
  const shell = shellForPage(page, openShell(await prepareFolder(home, program)));
  const mismatches: (string | null)[] = [];
  for (const example of examples) {
    if ('name' in example) await writeFile(join(shell.cwd, example.name), example.text);
    else mismatches.push(await findMismatch(shell, example));
  }
  const report = mismatches.filter((mismatch) => mismatch !== null).join('\n\n');
  if (report !== '') expect.fail(`${page} does not show what its commands print.\n\n${report}`);
}

/**
 * Runs several pages in one shell. Each step builds on those before it, so the first difference
 * ends the run.
 */
export async function followPages(pages: readonly string[], setting: ShellSetting): Promise<void> {
  const shell = openShell(setting);
  for (const [page, examples] of pages.map(
    (page) => [page, insertSetups(parseExamples(readPage(page)), SETUPS[page])] as const,
  )) {
    for (const example of examples) {
      if ('name' in example) await writeFile(join(shell.cwd, example.name), example.text);
      const mismatch = 'name' in example ? null : await findMismatch(shell, example);
      if (mismatch !== null) {
        expect.fail(`${page} does not show what its commands print.\n\n${mismatch}`);
      }
    }
  }
}
