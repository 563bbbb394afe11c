/** The examples of `--help` for keys, files and set-up succeed in a real shell. example-lines.ts lists the few of these commands that cannot run here. */
import { expect, it } from 'vitest';
import { argvExamples } from '../../src/cli/program.ts';
import type { CommandSpec } from '../../src/ops/commands/command.ts';
import { listAvailableCommands } from '../../src/ops/commands/registry.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { canRun, type Table, tryLine, valuesFor } from './example-lines.ts';
import { freshHome } from './in-home.ts';
import { openShell, prepareFolder } from './run-examples.ts';

const home = freshHome();

function examplesOf(isWanted: (spec: CommandSpec) => boolean): readonly string[] {
  const specs = listAvailableCommands('argv', null).filter((spec) => spec.isHidden !== true && isWanted(spec));
  return specs.flatMap(argvExamples).map((example) => `raftkv-tui ${example}`);
}

/** `preparations` are the shell code that gives a line what it takes for granted. */
async function expectSuccess(setup: string, lines: readonly string[], preparations: Table<string>): Promise<void> {
  const setting = await prepareFolder(home.path);
  const shell = openShell(setting);
  expect(await shell.run(`(set -e\n${setup}\n)`)).toMatchObject({ exitCode: 0 });
  expect(lines.length).toBeGreaterThan(10);
  const failures: (string | null)[] = [];
  for (const line of lines.filter(canRun)) {
    for (const preparation of valuesFor(preparations, line)) await shell.run(preparation);
    failures.push(await tryLine(shell, setting, line));
  }
  expect(failures.filter((failure) => failure !== null).join('\n\n')).toBe('');
}

const SCRIPTS = String.raw`
for script in write-report.sh backup.sh start-server.sh scheduler ../bin/make; do printf '#!/bin/sh\n' >$script; chmod +x $script; done`;

const DATA_FILES = String.raw`
echo 'put a 1' >lines.txt
echo 'PORT=8080' >.env
printf 'Report\nkey,value\na,1\n' >report.csv
printf 'a\t1\n' >data.tsv
printf 'id,name\n42,Ann\n' >people.csv
seq 1300 | sed 's/.*/{"key":"city:&","value":"&"}/' >cities.ndjson
head -1 cities.ndjson | gzip >dump.ndjson.gz
printf '%s\n' 'put user:42 ann' 'put users/1/mail ann@example.org' 'put config/mail smtp' 'put staging/a 1' 'put session:7 ann' \
  'put log:2024 a' 'put lock free' 'put stock 3' 'del user:142' 'del --prefix production/' >keys.txt`;

const itInFull = it.runIf(RUNS_FULL_SEARCHES);
const LONG = { timeout: 600_000 };

itInFull('runs the examples for keys and files', LONG, async () => {
  const setup = `${SCRIPTS}${DATA_FILES}
raftkv-tui start 1 --detach
raftkv-tui put user:42 ann
raftkv-tui import cities.ndjson`;
  const lines = examplesOf(({ group, name }) => ['keys and values', 'data'].includes(group) && name !== 'bench');
  await expectSuccess(setup, lines, [
    [/ (del user:42 --if|range$|rename user|rename staging|txn 'value|history user:42$)/, 'raftkv-tui sh <keys.txt'],
    [/--absent|version\(lock\)/, 'raftkv-tui del lock'],
  ]);
});

itInFull('runs the examples that need no cluster', LONG, async () => {
  const setup = `mkdir -p ~/.config/fish/completions
echo '{"process":"c1","call":1,"return":2,"op":"put","key":"x","value":"1","outcome":"ok"}' >history.ndjson`;
  const lines = examplesOf(({ group, name }) => group === 'this program' || ['check', 'init', 'renew'].includes(name));
  await expectSuccess(setup, lines, [[/ init .*--out prod/, 'rm -rf prod']]);
});
