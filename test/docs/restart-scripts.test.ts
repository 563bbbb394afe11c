/**
 * Runs the manual's scripts that restart a node, with one step failing at a time. One small script
 * stands in for all programs that they call. test/process/operate.test.ts and
 * test/executable/servers.test.ts run the scripts for systemd on real nodes.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parseExamples } from './examples.ts';
import { readPage } from './pages.ts';

const PROGRAMS = ['docker', 'kubectl', 'raftkv-tui', 'scp', 'sleep', 'ssh', 'sudo'];

/**
 * A call that contains FAILING fails. The file `states` lists the states through which the node has
 * gone.
 */
const STAND_IN = `#!/bin/sh
call="\${0##*/} $*"
state() { tail -n 1 "$SITE/states"; }
become() { [ "$(state)" = "$1" ] || echo "$1" >>"$SITE/states"; }
case $call in
  ssh*) shift; cd "$SITE/host" && exec sh -c "$*" ;;
  scp*) [ "$1" != -r ] || shift; exec cp -R "$1" "$SITE/host/" ;;
  docker*) [ -d "$3" ] || exit 1 ;;
esac
for word; do case $word in ./*release*) [ -f "$word" ] || exit 1 ;; esac; done
case $call in *'systemctl stop'* | *'systemctl restart'* | *--force-recreate* | *'delete pod'*) become down ;; esac
case $call in *"$FAILING"*) echo 'This is the cause.' >&2; exit 78 ;; esac
case $call in
  *'systemctl '*start* | *install.sh | *' up '* | *--ignore-not-found) become up ;;
  sleep*) : >"$SITE/new-pod" ;;
  *'get pod'*) [ -e "$SITE/new-pod" ] ;;
  *' wait '*) [ -e "$SITE/new-pod" ] && become up ;;
esac
`;

const PACKAGE = '../downloads/release (1).tgz';
const EXECUTABLE = '../downloads/release (1)';

/** `checks` run before the node stops, and `steps` after that. */
const SCRIPTS = [
  {
    page: 'upgrades',
    line: `upgrade.sh n1 host1 '${PACKAGE}'`,
    checks: ['--version', '--check'],
    steps: ['npm install', 'systemctl start'],
  },
  {
    page: 'executable',
    line: `upgrade.sh n1 host1 '${EXECUTABLE}'`,
    checks: ['--version', '--check'],
    steps: ['restart'],
  },
  {
    page: 'executable',
    line: `switch.sh n1 host1 '${PACKAGE}'`,
    checks: ['--version', 'install.sh'],
    steps: ['npm install'],
  },
  {
    page: 'executable',
    line: `switch.sh n1 host1 '${EXECUTABLE}'`,
    checks: ['--version', 'npm'],
    steps: ['sudo install'],
  },
  { page: 'containers', line: 'restart-container.sh n1', checks: [], steps: [' up '] },
  { page: 'containers', line: 'restart-pod.sh kv-0', checks: [], steps: [' wait '] },
];

/** Returns a function that runs a line in a folder with the scripts of the page. */
function openDesk(page: string) {
  const site = mkdtempSync(join(tmpdir(), 'raftkv-scripts-'));
  onTestFinished(() => rmSync(site, { recursive: true }));
  const cwd = join(site, 'desk');
  for (const folder of ['bin', 'desk/dev', 'desk/prod/n1', 'downloads', 'host']) {
    mkdirSync(join(site, folder), { recursive: true });
  }

  writeFileSync(join(site, 'states'), 'up\n');
  writeFileSync(join(cwd, PACKAGE), '');
  writeFileSync(join(cwd, EXECUTABLE), STAND_IN, { mode: 0o755 });
  for (const name of PROGRAMS) symlinkSync(EXECUTABLE, join(site, 'bin', name));
  for (const example of parseExamples(readPage(`docs/operate/${page}.md`))) {
    if ('name' in example) writeFileSync(join(cwd, example.name), example.text);
  }

  return (line: string, failing = 'no call') => {
    const env = { FAILING: failing, PATH: `${join(site, 'bin')}:/usr/bin:/bin`, SITE: site };
    const { status, stderr } = spawnSync('sh', ['-c', line], { cwd, encoding: 'utf8', env });
    return {
      hasSucceeded: status === 0,
      stderr,
      states: readFileSync(join(site, 'states'), 'utf8').trim().split('\n'),
    };
  };
}

const RESTARTED = { hasSucceeded: true, stderr: '', states: ['up', 'down', 'up'] };

describe.each(SCRIPTS)('$line of $page', ({ page, line, checks, steps }) => {
  it('restarts the node', () => {
    expect(openDesk(page)(`sh ${line}`)).toEqual(RESTARTED);
  });

  it.each(['can-stop', ...checks])('leaves the node running if %s fails', (check) => {
    expect(openDesk(page)(`sh ${line}`, check)).toEqual({
      hasSucceeded: false,
      stderr: 'This is the cause.\n',
      states: ['up'],
    });
  });

  it.each(steps)('shows the cause and a line that brings the node back if %s fails', (step) => {
    const run = openDesk(page);
    const failed = run(`sh ${line}`, step);
    expect(failed).toEqual({
      hasSucceeded: false,
      stderr: expect.stringContaining('This is the cause.'),
      states: ['up', 'down'],
    });
    expect(run(/then run: (.*)/.exec(failed.stderr)?.[1] ?? 'false')).toEqual(RESTARTED);
  });
});

it.each(SCRIPTS.filter(({ line }) => line.includes('downloads')))(
  'leaves the node running without the file of $line',
  ({ page, line }) => {
    const result = openDesk(page)(`sh ${line.replace('downloads', 'missing')}`);
    expect(result).toEqual({
      hasSucceeded: false,
      stderr: expect.stringContaining('missing'),
      states: ['up'],
    });
  },
);

it.each(['deploy', 'executable', 'upgrades'])(
  'uses npm in %s without a registry, and installs for all users',
  (page) => {
    const calls =
      readPage(`docs/operate/${page}.md`).match(
        /(?:umask 022 && )?npm (?:exec|install|uninstall)(?: --[\w-]+)+/g,
      ) ?? [];
    expect(calls).not.toEqual([]);
    expect(
      calls.filter((call) => !call.includes('--offline') || call.startsWith('npm install')),
    ).toEqual([]);
  },
);
