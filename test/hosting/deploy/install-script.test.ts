/**
 * Cuts the power at each step of install.sh. The script runs in a folder of the test, where small
 * scripts stand in for the system.
 */
import { execFile } from 'node:child_process';
import {
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { INSTALL_SCRIPT } from '../../../src/hosting/deploy/install-script.ts';

const UNIT = 'etc/systemd/system/raftkv.service';
const DATA = 'var/lib/raftkv/data';
const SECRETS = ['node.json', 'peer.token', 'node.crt', 'node.key'];
const RESTORED = ['snap/1', 'term', 'wal/1'];

/** Ends the script at the step CUT_AT. */
const STEP =
  'echo >>$ROOT/steps; [ $(wc -l <$ROOT/steps) != $CUT_AT ] || { kill -9 $SCRIPT; exit 1; }';
const PROGRAMS = {
  id: 'echo 0',
  setpriv: '',
  chown: '',
  findmnt: 'exit 1',
  node: 'case $3 in last-index) echo 7 ;; identity) echo n1 of the cluster 1 ;; esac',
  systemctl: '[ $1 != is-active ] || $IS_RUNNING',
  install: `${STEP}; command -p install $(echo "$*" | sed 's/-[og] raftkv//g')`,
  mv: `while [ $# -gt 2 ] && [ -e "$1" ]; do eval "mv $1 \\\${$#}" || exit; shift; done; ${STEP}; command -p mv "$@"`,
  sync: `${STEP}; cd $ROOT; find etc var -type f -printf '%p %i ' -exec cat {} ';' >synced`,
};

function createMachine(isRunning: boolean) {
  const root = mkdtempSync(join(tmpdir(), 'raftkv-install-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const at = (path: string) => join(root, path);
  const read = (path: string) => readFileSync(at(path), 'utf8');
  const write = (path: string, line: string) => {
    mkdirSync(dirname(at(path)), { recursive: true });
    writeFileSync(at(path), `${line}\n`, { mode: 0o700 });
  };
  for (const [name, body] of Object.entries(PROGRAMS)) write(`bin/${name}`, `#!/bin/sh\n${body}`);
  write(
    'n1/install.sh',
    `export SCRIPT=$$\n${INSTALL_SCRIPT.replace(/\/(etc|var)\//g, `${root}$&`)}`,
  );
  write('n1/raftkv.service', 'ExecStart=node new');
  for (const name of [...SECRETS, ...(isRunning ? [] : RESTORED.map((each) => `data/${each}`))]) {
    write(`n1/${name}`, 'new');
  }
  for (const path of [UNIT, 'synced', ...SECRETS.map((name) => `etc/raftkv/${name}`)]) {
    write(path, 'old');
  }
  mkdirSync(at(DATA), { recursive: true });

  const listFiles = () =>
    globSync('{etc,var}/**/{*,.*,.*/**}', { cwd: root }).filter((path) =>
      statSync(at(path)).isFile(),
    );
  return {
    at,
    read,
    write,
    contents: () => Object.fromEntries(listFiles().map((path) => [path, read(path).trim()])),
    /** Resolves with what the script has printed. */
    install: (cutAt = 0) =>
      new Promise<string>((resolve) => {
        const env = {
          PATH: `${at('bin')}:/usr/bin:/bin`,
          ROOT: root,
          CUT_AT: `${cutAt}`,
          IS_RUNNING: `${isRunning}`,
        };
        execFile('sh', [at('n1/install.sh')], { env }, (_, out, err) => resolve(out + err));
      }),
    /**
     * In the worst case, the names have reached the disk, and the contents since the last sync have
     * not.
     */
    cutPower() {
      for (const path of listFiles()) {
        if (
          read(path) !== 'old\n' &&
          !read('synced').includes(` ${statSync(at(path)).ino} ${read(path)}`)
        ) {
          writeFileSync(at(path), '');
        }
      }
    },
  };
}

// A case runs the script some thirty times, which starts over a thousand processes.
describe.runIf(process.platform === 'linux')('install.sh', { timeout: 300_000 }, () => {
  it.each([
    [
      'updates a running node',
      true,
      /^Updated.* Its settings apply after.*can-stop n1 --wait .* && sudo systemctl restart/s,
    ],
    ['installs restored data', false, /^Started/],
  ])(
    'leaves whole files if the power fails while it %s, and finishes when it runs again',
    async (_, isRunning, success) => {
      const settings = SECRETS.map((name) => `etc/raftkv/${name}`);
      const paths = [...settings, ...(isRunning ? [] : RESTORED.map((name) => `${DATA}/${name}`))];
      const installed = {
        ...Object.fromEntries(paths.map((path) => [path, 'new'])),
        [UNIT]: 'ExecStart=node new',
      };
      for (let cutAt = 1, printed = ''; printed === ''; cutAt += 1) {
        const machine = createMachine(isRunning);
        printed = await machine.install(cutAt);
        machine.cutPower();
        for (const path of [UNIT, ...settings]) {
          expect(machine.read(path), `${path} at step ${cutAt}`).toMatch(/old|new/);
        }

        expect(printed || (await machine.install())).toMatch(success);
        machine.cutPower();
        expect(machine.contents(), `step ${cutAt}`).toEqual(installed);
        for (const path of [UNIT, ...paths]) {
          expect(machine.read('synced')).toContain(`${path} ${statSync(machine.at(path)).ino} `);
        }
        expect(
          [UNIT, 'etc/raftkv/node.key'].map((path) => statSync(machine.at(path)).mode & 0o777),
        ).toEqual([0o644, 0o600]);
      }
    },
  );

  it('does not mix the rest of an interrupted copy with data that a node has written since', async () => {
    const machine = createMachine(false);
    for (const name of ['term', 'wal/1']) machine.write(`${DATA}/.ready/${name}`, 'new');
    machine.write(`${DATA}/wal/1`, 'own');
    await machine.install();
    expect(machine.read(`${DATA}/wal/1`)).toBe('own\n');
    expect(Object.keys(machine.contents())).not.toContain(`${DATA}/term`);
  });

  it('keeps a unit that is a link', async () => {
    const machine = createMachine(true);
    machine.write('etc/own.service', 'old');
    rmSync(machine.at(UNIT));
    symlinkSync(machine.at('etc/own.service'), machine.at(UNIT));
    await machine.install();
    expect(readFileSync(readlinkSync(machine.at(UNIT)), 'utf8')).toBe('ExecStart=node new\n');
  });
});
