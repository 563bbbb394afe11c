/** How commands end when their reader leaves, their disk is full, or a signal arrives. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, openSync, readdirSync, readFileSync, writeSync } from 'node:fs';
import { constants as system } from 'node:os';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { createTestHome, type TestHome } from '../../src/cli/testing/test-home.ts';
import { argvName } from '../../src/commands/command.ts';
import { listAvailableCommands } from '../../src/commands/registry.ts';
import { needs } from '../support/programs.ts';
import { RUNS_FULL_SEARCHES, searchCases } from '../support/search-size.ts';
import { ENDINGS, type Ending, WITHOUT_OUTPUT } from './ending-table.ts';
import { until } from './in-home.ts';

const ROOT = resolve(import.meta.dirname, '../..');
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const { O_NONBLOCK, O_RDWR, O_WRONLY } = constants;

interface Outcome {
  /** As a shell reports it. */
  readonly exit: number;
  readonly err: string;
}

/** A folder to work in, which is also the temporary folder, and a home for clusters. */
class Place {
  readonly folder: string;
  readonly home: string;

  constructor(folder: string, home: string) {
    this.folder = folder;
    this.home = home;
  }

  /** In `line`, `rk` runs the program, and `exec node "$RK"` replaces the shell with it. */
  start(line: string, out: number | 'ignore' = 'ignore'): ChildProcess {
    const env = {
      ...process.env,
      RK: join(ROOT, 'bin/raftkv-tui.js'),
      NODE: process.execPath,
      RAFTKV_HOME: this.home,
      TMPDIR: this.folder,
      XDG_STATE_HOME: this.folder,
      XDG_CONFIG_HOME: this.folder,
    };
    const child = spawn('bash', ['-c', `rk() { "$NODE" "$RK" "$@"; }; ${line}`], {
      cwd: this.folder,
      env,
      stdio: ['ignore', out, 'pipe'],
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    return child;
  }

  run(line: string, out?: number): Promise<Outcome> {
    return outcomeOf(this.start(line, out));
  }

  async prepare(line: string): Promise<void> {
    const { exit, err } = await this.run(line);
    expect(exit, `${line}\n${err}`).toBe(0);
  }

  /** The writing end of a pipe that nobody reads: its reader has ended, or it is full. */
  openPipe(state: 'closed' | 'stalled'): number {
    const path = join(this.folder, 'pipe');
    execFileSync('mkfifo', [path]);
    const reader = openSync(path, O_RDWR | O_NONBLOCK);
    const writer = this.open(path);
    if (state === 'closed') {
      closeSync(reader);
    } else {
      onTestFinished(() => closeSync(reader));
      expect(() => {
        for (;;) writeSync(reader, Buffer.alloc(4_096));
      }).toThrow('EAGAIN');
    }
    return writer;
  }

  open(path: string): number {
    const descriptor = openSync(path, O_WRONLY);
    onTestFinished(() => closeSync(descriptor));
    return descriptor;
  }

  read(name: string): string {
    return readFileSync(join(this.folder, name), 'utf8');
  }

  listTemporaryPaths(): readonly string[] {
    return [this.folder, this.home]
      .flatMap((folder) => readdirSync(folder))
      .filter((name) => name.endsWith('.tmp'));
  }
}

async function outcomeOf(child: ChildProcess): Promise<Outcome> {
  const [err, [code, signal]] = await Promise.all([
    text(child.stderr ?? expect.fail('standard error is not a pipe')),
    once(child, 'exit'),
  ]);
  return { exit: code ?? codeOf(signal), err };
}

const codeOf = (signal: NodeJS.Signals): number => 128 + system.signals[signal];

const clusters = new Map<number, TestHome>();
afterAll(() => Promise.all([...clusters.values()].map((home) => home.remove())));

async function createFolder(): Promise<string> {
  const folder = await createTestHome();
  onTestFinished(() => folder.remove());
  return folder.path;
}

async function setUp({ nodes, before }: Pick<Ending, 'nodes' | 'before'>): Promise<Place> {
  const folder = await createFolder();
  if (nodes !== undefined && !clusters.has(nodes)) {
    const home = await createTestHome();
    clusters.set(nodes, home);
    await new Place(folder, home.path).prepare(`rk start ${nodes} --detach --operation-log`);
  }

  const place = new Place(folder, clusters.get(nodes ?? 0)?.path ?? (await createFolder()));
  if (before !== undefined) await place.prepare(before);
  return place;
}

it('has a row for every command that prints', () => {
  const lacking = listAvailableCommands('argv', null)
    .map(argvName)
    .filter((name) => !ENDINGS.some(({ line }) => `${line} `.startsWith(`${name} `)));
  expect(lacking.sort()).toEqual(Object.keys(WITHOUT_OUTPUT).sort());
});

const SAMPLE = ENDINGS.filter(({ isSample }) => isSample);

describe.runIf(process.platform === 'linux').each(searchCases(ENDINGS, SAMPLE))('$line', (row) => {
  const { line, exit: own = 0, writesFile = false } = row;
  const requirements = needs(...(row.needs ?? []));

  it('keeps its own exit code when its reader has left', requirements, async () => {
    const place = await setUp(row);
    const { exit, err } = await place.run(`rk ${line}`, place.openPipe('closed'));
    expect(exit, err).toBe(own);
    expect(err.split('the reader of standard output').length - 1, err).toBe(row.isCutShort ? 1 : 0);
    expect(place.listTemporaryPaths()).toEqual([]);
  });

  it('fails when its output meets a full disk', requirements, async () => {
    const place = await setUp(row);
    const { exit, err } = await place.run(`rk ${line}`, place.open('/dev/full'));
    expect(exit, err).toBe(own || 1);
    expect(err).toContain('cannot write standard output: ENOSPC');
  });

  const signal = SIGNALS[ENDINGS.indexOf(row) % SIGNALS.length] ?? 'SIGTERM';
  it(`ends at ${signal} while its reader stalls`, requirements, async () => {
    const place = await setUp(row);
    const sender = join(import.meta.dirname, 'signal-when-stalled.mjs');
    const { exit, err } = await place.run(
      `STALL_SIGNAL=${signal} exec "$NODE" --import '${sender}' "$RK" ${line}`,
      place.openPipe('stalled'),
    );
    expect([codeOf(signal), own || codeOf(signal), row.cancelledExit], err).toContain(exit);
    expect(place.listTemporaryPaths()).toEqual([]);
  });

  if (!writesFile) return;
  it('fails when there is no room for its file', requirements, async () => {
    const place = await setUp(row);
    const { exit, err } = await place.run(`ulimit -f 0; rk ${line} >&2`);
    expect(exit, err).not.toBe(0);
    expect(err).toMatch(/EFBIG|too large/);
    expect(place.listTemporaryPaths()).toEqual([]);
  });
});

describe.runIf(process.platform === 'linux' && RUNS_FULL_SEARCHES)('a command', () => {
  it.each(['get big', 'export - --prefix big'])('notices a short write of %s', async (line) => {
    const place = await setUp({ nodes: 1, before: 'seq 5000 | rk put big -' });
    const { exit, err } = await place.run(`ulimit -f 1; rk ${line} >file`);
    expect(exit).toBe(1);
    expect(err).toMatch(/^raftkv-tui: the output is incomplete: .*EFBIG.*\n$/);
  });

  it('releases its lock when its reader has left, but does not stop a program', async () => {
    const place = await setUp({ nodes: 1 });
    const closed = place.openPipe('closed');
    expect(await place.run('rk lock door --ttl 1h', closed)).toEqual({ exit: 0, err: '' });
    const program = `sh -c 'trap "" PIPE; echo lost 2>&-; exit 7'`;
    expect(await place.run(`rk lock door --try -- ${program}`, closed)).toEqual({
      exit: 7,
      err: '',
    });
  });

  it('fails as a script only if a lost reader has kept a command from running', async () => {
    const place = await setUp({ nodes: 1, before: 'rk put second old' });
    const closed = place.openPipe('closed');
    const whole = String.raw`printf 'put first 1\n\n# done\n' | rk sh`;
    expect(await place.run(whole, closed)).toEqual({ exit: 0, err: '' });

    const cut = String.raw`printf 'put first 1\nput second new\n' | rk sh`;
    expect(await place.run(cut, closed)).toEqual({
      exit: 1,
      err: expect.stringContaining('reader'),
    });
    await place.prepare('rk get second >value');
    expect(place.read('value')).toBe('old');

    const endless = "mkfifo in; exec 7<>in; echo 'put first 1' >&7; rk sh <in";
    expect((await place.run(endless, closed)).exit).toBe(1);
  });

  it('leaves the old scenario when there is no room to update it', async () => {
    const place = await setUp({ before: String.raw`printf 'cluster 1\nput a 1\n' >short.txt` });
    expect((await place.run('ulimit -f 0; rk scenario short.txt --update')).exit).toBe(1);
    expect(place.read('short.txt')).toBe('cluster 1\nput a 1\n');
  });

  it.each(SIGNALS)('removes the draft of a restore at %s', async (signal) => {
    const place = await setUp({ nodes: 1, before: 'rk backup keys.backup' });
    const sender = join(import.meta.dirname, 'signal-at-draft.mjs');
    const { exit } = await place.run(
      `DRAFT_SIGNAL=${signal} exec "$NODE" --import '${sender}' "$RK" restore keys.backup 9 --cluster copy`,
    );
    expect(exit).toBe(codeOf(signal));
    expect(readdirSync(place.home)).toEqual(['default']);
  });

  it('ends a wait in virtual time at a signal', async () => {
    const place = await setUp({
      before: String.raw`printf 'cluster 5\nwait 24h\n' >long.txt; : >out`,
    });
    const child = place.start('exec "$NODE" "$RK" scenario long.txt >out');
    await until(() => place.read('out').includes('wait'));
    child.kill('SIGTERM');
    expect(await outcomeOf(child)).toEqual({ exit: 130, err: '' });
  });

  it.each(['scenario', 'replay'])(
    '%s stops reading an endless input at its limit',
    async (name) => {
      const place = await setUp({});
      const { exit, err } = await place.run(`yes | rk ${name} /dev/stdin`);
      expect(exit).toBe(2);
      expect(err).toMatch(/(at most|more than) \d+ bytes/);
    },
  );
});

describe.runIf(process.platform === 'linux')('the message of a command that did not finish', () => {
  it('loses no signal that arrives as the command stops handling them', async () => {
    const place = await setUp({ nodes: 1, before: 'rk put a 1' });
    const sender = join(import.meta.dirname, 'signal-at-removal.mjs');

    const { exit } = await place.run(
      `exec "$NODE" --import '${sender}' "$RK" get a`,
      place.openPipe('stalled'),
    );

    expect(exit).toBe(codeOf('SIGTERM'));
  });

  it.each([
    ['put x 1', 'after line 1'],
    ['watch x --rev $(<rev)', 'at line 1'],
  ])('says where a signal has interrupted a script with %s', async (command, where) => {
    const put = String.raw`rk put x 0 --json | sed -E 's/.*"revision":([0-9]+).*/\1/' >rev`;
    const place = await setUp({ nodes: 1, before: `${put}; : >out; mkfifo in` });
    const child = place.start(`exec 7<>in; echo "${command}" >&7; exec "$NODE" "$RK" sh <in >out`);
    await until(() => place.read('out') !== '');
    child.kill('SIGTERM');
    expect(await outcomeOf(child)).toEqual({
      exit: 1,
      err: expect.stringContaining(`the script was interrupted ${where} by SIGTERM`),
    });
  });

  it.each(['backup', 'export'])('names the leftovers when %s has no room', async (command) => {
    const leftover = 'keys.raftkv-0123456789ab.tmp';
    const before = `rk put a 1; head -c 2048 /dev/zero >${leftover}`;
    const place = await setUp({ nodes: 1, before });
    const { exit, err } = await place.run(`ulimit -f 0; rk ${command} keys`);
    expect(exit).toBe(1);
    expect(err).toMatch(new RegExp(`EFBIG.* 2(.0)? KiB.*${leftover}`));
    expect(place.listTemporaryPaths()).toEqual([leftover]);
  });

  it.each([0, 16])('says that nothing was restored in %i KiB', async (size) => {
    const before = 'seq 50000 | rk put big -; rk backup keys.backup';
    const place = await setUp({ nodes: 1, before });
    const { exit, err } = await place.run(
      `ulimit -f ${size}; rk restore keys.backup --cluster copy`,
    );
    expect(exit).toBe(1);
    expect(err).toMatch(/Nothing was restored.*EFBIG.*repeat the command/);
    expect(err).not.toMatch(/\.tmp|start the node/);
  });
});
