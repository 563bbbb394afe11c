/**
 * Runs the examples that show no output: those of `--help`, and the `sh` blocks of the manual. Such
 * a line must succeed. The tables below say which lines cannot run in a test, which keep running,
 * and which are changed.
 */

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isInstalled } from '../support/programs.ts';
import type { PtyScreen } from '../support/pty-screen.ts';
import { until } from './in-home.ts';
import { openTerminal, type Shell, TERMINAL_TIMEOUT_MS } from './run-examples.ts';

type Table<T> = readonly (readonly [pattern: RegExp, value: T])[];

const HAS_ETCD = ['etcd', 'etcdctl'].every(isInstalled);

/**
 * The lines that never run here, with the reason. A pattern for this program matches one line only.
 */
export const NOT_RUN: Table<string> = [
  [/^np[mx] /, 'It builds or installs the program. install.test.ts and the tours do that.'],
  [/^sudo install /, 'It installs the executable. The tests in test/executable do that.'],
  [
    /^rm -rf disks\//,
    'It copies a folder from another machine. copy-lines.test.ts compares it with the advice of doctor.',
  ],
  [
    /^(docker|kubectl|kv\b)/,
    'It needs a container engine. containers.test.ts runs the files without one.',
  ],
  ...['status', 'recover --live', 'recover --live --empty', 'restore monday.backup --live'].map(
    (words) =>
      [new RegExp(`^raftkv-tui ${words} --cluster ./dev$`), 'containers.test.ts runs it.'] as const,
  ),
  [/^raftkv-tui explore -- python3 examples\//, 'It needs python3-etcd3. explore.test.ts runs it.'],
  [
    /^raftkv-tui explore --driver .* examples\/explore-service/,
    'It needs python3-etcd3gw. explore.test.ts runs it.',
  ],
  [/^raftkv-tui explore .* -- \.\/sell$/, "It runs the reader's own programs."],
  [
    /^raftkv-tui sync .* --url /,
    'It needs a forwarded port. operator-folder.test.ts runs it through one.',
  ],
  [
    /^raftkv-tui torture --operator --seed 1 --steps 9$/,
    'It takes minutes. npm run prove runs three such steps.',
  ],
  [
    /^raftkv-tui torture --json --out \S+$/,
    'It prints nothing for a minute. torture.test.ts reads such reports.',
  ],
];

/** The pages whose lines do not run here, with the reason. */
export const PAGES_NOT_RUN: Readonly<Record<string, string>> = {
  'docs/internals/testing.md': 'Its lines run the tests and proofs themselves, as CI does.',
  'docs/internals/simulation.md': 'Its lines run the simulation, as CI does.',
};

const NEEDS_ETCD = /^etcdctl |--cluster real|--engine etcd/;
const CONSOLE = /\? help|q quit|LIVE|PAUSED/;

/**
 * The lines that run until they are interrupted, or for minutes, with a text that shows that they
 * work. They run on a terminal. The first pattern that matches counts.
 */
const ENDLESS: Table<RegExp> = [
  [/ learn$/, /Which one\?/],
  [/ scenario .* --step$/, /^> cluster /m],
  [/ torture\b(?!.*--console)/, /starting \d/],
  [
    / (start(?!.*--detach)|attach(?!.*--diagnose)|replay(?!.*--json)|debug)\b| scenario \S+ --live| --console/,
    CONSOLE,
  ],
  [/ learn(?! ls) [a-z-]+( --lang zh)?$/, CONSOLE],
  [/ watch (?!.*--limit)/, /rev \d+ +[-+~=] /],
  [/ node --config(?!.* --check)/, /"serving"/],
  [/ lease keep-alive | lock \w+$| claim \w+ (\S+:\d+|--listen)$/, /\S/],
];

/**
 * Shortens long runs, answers questions, and puts what exists in the test in place of invented
 * numbers, addresses and folders.
 */
const EDITS: Table<string> = [
  [/ bench\b.*/, '$& --seconds 1 --warm-up 0 --keys 100 --rate 100'],
  [/ simulate\b(?!.*--seed ).*/, '$& --seed 1'],
  [/ simulate\b.*/, '$& --seconds 1 --nodes 1'],
  [/--seeds 1000/, '--seeds 2 --jobs 1'],
  [/ torture\b.*/, '$& --nodes 1 --out $(mktemp -d -p .)'],
  [/(--lease|keep-alive|ttl) 1287/, '$1 $(raftkv-tui lease grant 1m)'],
  [
    /--if-revision 1287/,
    '--if-revision $(raftkv-tui history user:42 --limit 1 2>/dev/null | cut -f1)',
  ],
  [/ why 1286/, ' why 2'],
  [/ watch (?!.*--from-revision).*/, '$& --from-revision 1'],
  [/ heal 3$/, ' heal $(raftkv-tui fault ls | grep -o ^[0-9]* | tail -1)'],
  [/ (rm|recover|refill)\b(?!.*--yes).*/, '$& --yes'],
  // For a node on another machine, `refill` prints the steps and exits with 1.
  [/ refill .*\.\/prod.*/, "$& 2>&1 | grep 'do this by hand'"],
  // The scene's cluster is intact and has keys, so both refuse. operate.test.ts runs them after a
  // loss.
  [
    /^raftkv-tui (recover|restore) .*--live --cluster.*/,
    "$& 2>&1 | grep -E 'needs no recovery|is not empty|add --yes'",
  ],
  // Without a terminal, the question cannot be answered.
  [/^raftkv-tui restore .*--live --replace --cluster.*/, "$& 2>&1 | grep 'add --yes'"],
  // No node of the scene has halted, so `trust` refuses.
  [/^raftkv-tui trust .*/, "$& 2>&1 | grep 'not halted'"],
  // The reader waits for an election, during which `status` exits with 4.
  [
    /^raftkv-tui status --cluster real$/,
    '(tries=0; until $&; do [ $((tries += 1)) -lt 200 ] || exit 1; sleep 0.2; done)',
  ],
  // With `:?`, the shell refuses a line whose address the scene has not set. `init` and `restore`
  // connect to no address.
  [/(?<! (?:init|restore) .*)host(\d):7000/g, `127.0.0.1:$\{PORT$1:?}`],
  [/host(\d):2379/g, `$\{ETCD$1:?}`],
  [/ws:\/\/127\.0\.0\.1:7001/, `$\{N1_URL:?}`],
  [/ \/(backup|etc|var)\//, ' ./$1/'],
];

const valuesFor = <T>(table: Table<T>, line: string): readonly T[] =>
  table.flatMap(([pattern, value]) => (pattern.test(line) ? [value] : []));

export const isListed = (line: string): boolean => valuesFor(NOT_RUN, line).length > 0;

export const canRun = (line: string): boolean =>
  !isListed(line) && (HAS_ETCD || !NEEDS_ETCD.test(line));

/** Resolves with a description of the failure, or with null. */
export async function tryLine(shell: Shell, line: string): Promise<string | null> {
  const edited = EDITS.reduce(
    (text, [pattern, replacement]) => text.replace(pattern, replacement),
    line,
  );
  const [sign] = valuesFor(ENDLESS, line);
  if (sign !== undefined) return tryOnTerminal(shell, edited, sign);
  const { exitCode, printed } = await shell.run(edited);
  return exitCode === 0 ? null : `$ ${edited}\nexited with ${exitCode}:\n${printed}`;
}

/** Presses Ctrl-S, because the examples of `replay` need a recording. */
async function saveRecording(screen: PtyScreen, cwd: string): Promise<void> {
  screen.keys('\x13');
  const hasFrame = (name: string): boolean => /\n.+\n$/.test(readFileSync(join(cwd, name), 'utf8'));
  await until(() => globSync('raftkv-*.ndjson', { cwd }).some(hasFrame));
}

async function tryOnTerminal(shell: Shell, line: string, sign: RegExp): Promise<string | null> {
  const screen = await openTerminal(shell, `exec ${line}`, 100, 30);
  try {
    const hasEnded = await Promise.race([
      screen.exited.then(() => true),
      screen.until((text) => sign.test(text), TERMINAL_TIMEOUT_MS).then(() => false),
    ]);
    if (!hasEnded && line.endsWith(' attach')) await saveRecording(screen, shell.cwd);
    return hasEnded || screen.text.includes('raftkv-tui: ')
      ? `$ ${line}\nfailed:\n${screen.text}`
      : null;
  } catch (error) {
    return `$ ${line}\n${error}`;
  } finally {
    await screen.close();
  }
}
