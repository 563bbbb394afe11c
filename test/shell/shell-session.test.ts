import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { CliIo, GlobalCliOptions } from '../../src/commands/terminal/io.ts';
import { ShellSession } from '../../src/shell/shell-session.ts';
import { clusterStatusOf, type FakeCluster, fakeCluster } from '../commands/fake-cluster.ts';
import { FakeInput, FakeOutput } from '../support/screen.ts';

const GLOBALS: GlobalCliOptions = {
  home: null,
  cluster: 'test',
  urls: [],
  tokenFile: null,
  caFile: null,
  clusterFlags: {},
  json: false,
  color: false,
  quiet: false,
  yes: false,
};

/** What stands in grey behind a key. */
const OF_GET = ' [--rev] [--consistency] [--read-from] [--deadline]';

let dir = '';
let cluster: FakeCluster;
let input: FakeInput;
let output: FakeOutput;
let ended: Promise<number>;
let session: ShellSession;

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-shell-'));
  cluster = fakeCluster(clusterStatusOf(5));
  input = new FakeInput();
  output = new FakeOutput(90, 20);
  const io = {
    out: output,
    err: output,
    input,
    env: {},
    open: async () => cluster,
  } as unknown as CliIo;

  session = new ShellSession(io, GLOBALS, cluster, join(dir, 'history'));
  ended = session.run();
});
afterEach(async () => {
  // Twice: the first answers a question that may be open.
  await type('\x03', '\x03\x04');
  await ended;
  rmSync(dir, { recursive: true });
});

/**
 * Everything that was typed has been dealt with once a few turns have passed: nothing here waits
 * for time.
 */
async function type(...pieces: string[]): Promise<void> {
  for (const piece of pieces) {
    input.write(piece);
    for (let turn = 0; turn < 20; turn += 1) await new Promise((resolve) => setImmediate(resolve));
  }
}

const screen = (): string[] =>
  output
    .lines()
    .map((line) => line.trimEnd())
    .filter((line) => line !== '');

/** Waits until the lowest lines of the screen are these; the test's own time limit is the bound. */
async function shows(...lines: string[]): Promise<void> {
  await output.until(() => screen().slice(-lines.length).join('\n') === lines.join('\n'));
}

describe('the shell at a terminal', () => {
  it('clears a typed confirmation with Ctrl-U', async () => {
    await type('rot all --force\r', '名字', '\x15', 'ab');
    await output.until((text) => text.includes('ab'));
    expect(screen().join('')).toMatch(/to confirm: ?ab$/);
  });

  it('runs lines and shows results under them', async () => {
    await type('put user:1 "a b"\r', 'get user:1\r');
    await output.until((text) => text.includes('"a b"') && text.trimEnd().endsWith('test n1*>'));
    expect(screen().slice(1, 3)).toEqual(['test n1*> put user:1 "a b"', 'OK']);
    expect(readFileSync(join(dir, 'history'), 'utf8')).toBe('put user:1 "a b"\nget user:1\n');
  });

  it('completes, and shows the choices when there are several', async () => {
    await cluster.kv.put('user:1', 'x');
    await cluster.kv.put('user:2', 'x');
    await type('get us\t');
    await shows(`test n1*> get user:${OF_GET}`);
    await type('\t');
    await shows('user:1  user:2', `test n1*> get user:${OF_GET}`);
    await type('\x15iso\t');
    await shows('test n1*> isolate [NODES] [--for]');
    await type('n2');
    await shows('test n1*> isolate n2 [--for]');
  });

  it('asks before writes would stop, and takes anything but y for no', async () => {
    await type('kill n1,n2,n3\r');
    await shows('test: 2 of 5 remain, no quorum: writes stop. Continue? y/N');
    await type('\r');
    expect(cluster.actions).toEqual([]);
    await type('kill n1,n2,n3\r', 'y');
    expect(cluster.actions).toMatchObject([{ type: 'kill', nodes: ['n1', 'n2', 'n3'] }]);
    await type('kill n2\r');
    expect(cluster.actions).toHaveLength(2);
  });

  it('does not run what is pasted, and does not lose fast keys', async () => {
    await type('\x1b[200~get a\rget b\r\x1b[201~');
    await shows('  2  get b', 'test n1*> get a', '...> get b');
    await type('\x03', 'put x 1\rput y 2\r');
    await output.until((text) => text.includes('put y 2') && text.includes('rev 2'));
    expect([...cluster.store.keys()]).toEqual(['x', 'y']);
  });

  it('recalls, searches and suggests what was typed before', async () => {
    await type('put alpha 1\r', 'put beta 2\r', '\x1b[A\x1b[A');
    await shows('test n1*> put alpha 1 [--ttl] [--lease] [--deadline] [--secret]');
    await type('\x03', '\x12alp');
    await shows('(search "alp") put alpha 1');
    await type('\x07', 'put a');
    // What the command takes is not hidden by what was typed before.
    await shows('test n1*> put alpha 1  (VALUE [--ttl] [--lease] [--deadline] [--secret])');
    await type('\x1b[C\r');
    expect(cluster.store.get('alpha')?.version).toBe(2);
  });

  it('runs nothing after a search without a match', async () => {
    await type('put alpha 1\r', '\x12put alps', '\r');
    await shows('(no match: search "put alps")');
    expect(cluster.store.get('alpha')?.version).toBe(1);
  });

  it('continues an open value on a marked row, and recalls the whole command', async () => {
    await type('put k "one\r', 'del k\r');
    await shows('test n1*> put k "one', '...> del k', '...>');
    await type('two"\r', '\x1b[A', '\r');
    expect(cluster.store.get('k')).toMatchObject({ value: 'one\ndel k\ntwo', version: 2 });
    expect(readFileSync(join(dir, 'history'), 'utf8')).toBe('put k "one\\ndel k\\ntwo"\n');
  });

  it('keeps the tabs inside a value', async () => {
    await type('put mk "all:\ta.c\r\tgcc a.c\rx\ty\r"\r');
    expect(cluster.store.get('mk')?.value).toBe('all:\ta.c\n\tgcc a.c\nx\ty\n');
  });

  it('refuses a here-document', async () => {
    await type('put rb <<EOF\r');
    await output.until((text) => text.includes('no here-documents'));
    expect(cluster.store.has('rb')).toBe(false);
  });

  it('answers Ctrl-D in an open value with a hint', async () => {
    await type('put k "one\r', '\x04');
    await output.until((text) => text.includes('The value is still open'));
    await shows('test n1*> put k "one', '...>');
  });

  it('abandons an open value on Ctrl-C', async () => {
    await type('put k {\r', '"a": 1', '\x03');
    await shows('test n1*> put k {', '...> "a": 1^C', 'test n1*>');
    expect(cluster.store.size).toBe(0);
  });

  it('drops the lines that arrive behind a refused value', async () => {
    await type("put k 'Note\rIf it's full\rput ran 1\r", 'put late 1\r');
    await output.until((text) => text.includes('2 more lines did not run'));
    expect(cluster.store.size).toBe(0);
  });

  it('recalls a refused command with its line ends, and leaves it out of the file', async () => {
    await type("put k 'Steps\r", "Don't panic'\r", '\x1b[A', '\x1b[D'.repeat(9), '\\\r');
    expect(cluster.store.get('k')?.value).toBe("Steps\nDon't panic");
    expect(readFileSync(join(dir, 'history'), 'utf8')).toBe(`put k "Steps\\nDon't panic"\n`);
  });

  it('lists the lines of a value whose quote was deleted before it runs them', async () => {
    await type('put k "\r', 'put ran 1', '\x1b[A\x05\x7f1', '\r');
    await output.until((text) => text.includes('Enter runs these 2 commands'));
    expect(cluster.store.size).toBe(0);
  });

  it('wraps a long command while it is edited, and keeps it whole above its result', async () => {
    const rows = [`test n1*> put k ${'漢'.repeat(37)}`, `${'漢'.repeat(45)}`];
    await type(`put k ${'漢'.repeat(82)}END`, '\x01');
    await shows(...rows, 'END');
    await output.until(() => output.cursor.x === 10 && output.cursor.y === 1);
    await type('\r');
    await output.until((text) => text.includes('OK'));
    expect(screen().slice(1, 5)).toEqual([...rows, 'END', 'OK']);
  });

  it('wraps a command again after a resize, and leaves the rows above it alone', async () => {
    const line = `test n1*> put k ${'x'.repeat(100)}`;
    await type(line.slice(10), '\x1b[D');
    await output.until(() => output.cursor.x === 25);
    const [greeting] = screen();
    output.resize(80, 20);
    await output.until(() => output.cursor.x === 35);
    // The terminal has wrapped the first row itself, and the beginning of that row stays.
    const remnant = line.slice(0, 80);
    expect(screen()).toEqual([greeting, remnant, line.slice(0, 80), line.slice(80)]);
    output.resize(120, 20);
    await output.until(() => output.cursor.x === 115);
    expect(screen().at(-1)).toBe(line);
  });

  it('erases nothing above the prompt if the terminal does not wrap its row again', async () => {
    await type('get none\r');
    await output.until((text) => text.includes('(nil)'));
    const line = `test n1*> put k ${'x'.repeat(70)}`;
    await type(line.slice(10));
    await output.until(() => output.cursor.x === line.length);
    const above = screen().slice(-4, -1);
    output.resize(40, 20);
    await output.until(() => output.cursor.x === 6);
    expect(above).toContain('(nil)');
    expect(screen().slice(-6, -1)).toEqual([...above, line.slice(0, 40), line.slice(40, 80)]);
  });

  it('colours a failure red and a missing key yellow', async () => {
    await type('\x04');
    await ended;
    input = new FakeInput();
    const io = { out: output, err: output, input, env: {} } as unknown as CliIo;
    ended = new ShellSession(io, { ...GLOBALS, color: true }, cluster, join(dir, 'history')).run();
    await type('bogus\r', 'get none\r');
    await output.until((text) => text.includes('(nil)'));
    expect(output.styled).toContain('⟦b 1:(error) there is no command "bogus"');
    expect(output.styled).toContain('⟦3:(nil)⟧');
  });

  it('lets no foreign character reach the terminal', async () => {
    await cluster.kv.put('evil\x1b]0;owned\x07\u202e', 'v\x9b31m');
    await type('range\r', 'get evil\t', '\x03');
    // Our own sequences are CSI; whatever else begins with an escape came from the key or the
    // value.
    const foreign = stripVTControlCharacters(output.written).replace(/[\r\n]/g, '');
    expect(foreign).not.toMatch(/[\p{Cc}\u202e]/u);
    expect(output.written).not.toContain('\x1b]');
    expect(foreign).toContain('\\x1b]0;owned\\x07');
  });

  it('leaves the terminal as it was', async () => {
    expect(input.raw).toBe(true);
    await type('\x04');
    expect(await ended).toBe(0);
    expect(input.raw).toBe(false);
    await output.until(() => output.written.endsWith('\x1b[?2004l'));
  });
});

describe('for a screen reader', () => {
  it('adds what is typed to the line, and suggests nothing behind it', async () => {
    await type('put alpha 1\r', '\x04');
    await ended;
    input = new FakeInput();
    const io = {
      out: output,
      err: output,
      input,
      env: {},
      open: async () => cluster,
    } as unknown as CliIo;

    session = new ShellSession(io, GLOBALS, cluster, join(dir, 'history'), { spoken: true });
    ended = session.run();
    await type('put');
    await shows('test n1*> put');
    const from = output.written.length;
    await type(' alp', 'ha');
    await shows('test n1*> put alpha');
    expect(output.written.slice(from)).toBe(' alpha');
    await type('\x1b[C\x1b[D');
    await shows('test n1*> put alpha');
  });
});

describe('a sentence from outside', () => {
  it('stands above the prompt, which keeps what is being typed', async () => {
    await type('get fr');
    session.announce('n2 leads term 4 \x1b[31m.');
    await shows('n2 leads term 4 \\x1b[31m.', `test n1*> get fr${OF_GET}`);
  });
});
