/**
 * Runs the examples that show no output: those of `--help`, and the `sh` blocks of the manual. Such a line must succeed. The tables
 * below say which lines cannot run in a test, which keep running, and which are changed.
 */
import { spawnSync } from 'node:child_process';
import { PtyScreen } from '../support/pty-screen.ts';
import type { Shell, ShellSetting } from './run-examples.ts';

export type Table<T> = readonly (readonly [pattern: RegExp, value: T])[];

const HAS_ETCD = ['etcd', 'etcdctl'].every((program) => spawnSync(program, ['--help']).error === undefined);

/** The lines that do not run here, with the reason. */
const NOT_RUN: Table<string> = [
  ...(HAS_ETCD ? [] : ([[/^etcdctl |--cluster real/, 'etcd is not installed']] as const)),
  [/^np[mx] /, 'install.test.ts and the tours run it'],
  [/ (attach|doctor|range|import|snapshot|member) .*host\d+:| attach (ws:|--engine)| sync /, 'it needs other machines'],
  [/\/var\/lib\/|--home \/backup/, 'it names a folder outside of the test'],
  [/ (defragment|disarm)\b/, 'it needs etcd; etcd-operate.test.ts runs it'],
  [/ explore .*(python3|go test|\.\/sell)/, "it runs the reader's own program; explore.test.ts runs others"],
  [/ claim \w+ --(owner|listen)| locks \w/, 'it needs another program that holds the name'],
  [/ torture\b|--seeds 1000|scenarios\/\*/, 'it takes minutes; the proofs of CI run it'],
  [/ replay |--config n1/, 'it needs a recording or a machine; the tests of the console and of the operator pages run it'],
];

const CONSOLE = /\? help|q quit|LIVE|PAUSED/;

/** The lines that run until they are interrupted, with a text that shows that they work. They run on a terminal. */
const ENDLESS: Table<RegExp> = [
  [/ (start(?!.*--detach)|attach|debug)\b| scenario \S+ --live$/, CONSOLE],
  [/ learn (?!ls)[a-z-]+( --lang zh)?$/, CONSOLE],
  [/ watch (?!.*--limit)/, /put/],
  [/ lease keep-alive | lock \w+$| claim \w+ \S+:\d+$/, /\S/],
];

/** Shortens long runs, answers questions, and puts existing numbers in place of invented ones. */
const EDITS: Table<string> = [
  [/ bench\b.*/, '$& --seconds 1 --warm-up 0 --keys 100'],
  [/(--lease|keep-alive|ttl) 1287/, '$1 $(raftkv-tui lease grant 1m)'],
  [/--if-revision 1287/, '--if-revision $(raftkv-tui history user:42 --limit 1 2>/dev/null | cut -f1)'],
  [/ watch (?!.*--from-revision).*/, '$& --from-revision 1'],
  [/ heal 3$/, ' heal $(raftkv-tui fault ls | grep -o ^[0-9]* | tail -1)'],
  [/ (rm|recover|refill)\b(?!.*--yes).*/, '$& --yes'],
];

export const valuesFor = <T>(table: Table<T>, line: string): readonly T[] =>
  table.flatMap(([pattern, value]) => (pattern.test(line) ? [value] : []));

export const canRun = (line: string): boolean => valuesFor(NOT_RUN, line).length === 0;

/** Resolves with a description of the failure, or with null. */
export async function tryLine(shell: Shell, setting: ShellSetting, line: string): Promise<string | null> {
  const edited = EDITS.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), line);
  const [sign] = valuesFor(ENDLESS, line);
  if (sign !== undefined) return tryOnTerminal(setting, edited, sign);
  const { exitCode, printed } = await shell.run(edited);
  return exitCode === 0 ? null : `$ ${edited}\nexited with ${exitCode}:\n${printed}`;
}

async function tryOnTerminal({ cwd, env }: ShellSetting, line: string, sign: RegExp): Promise<string | null> {
  const variables = ['PATH', 'HOME', 'RAFTKV_HOME', 'XDG_CACHE_HOME', 'XDG_CONFIG_HOME', 'XDG_STATE_HOME'].map(
    (name) => `${name}=${env[name]}`,
  );
  const screen = new PtyScreen([], cwd, 100, 30, ['env', ...variables, 'bash', '-c', `exec ${line}`]);
  try {
    const hasEnded = await Promise.race([
      screen.exited.then(() => true),
      screen.until((text) => sign.test(text)).then(() => false),
    ]);
    return hasEnded || screen.text.includes('raftkv-tui: ') ? `$ ${line}\nfailed:\n${screen.text}` : null;
  } catch (error) {
    return `$ ${line}\n${error}`;
  } finally {
    await screen.close();
  }
}
