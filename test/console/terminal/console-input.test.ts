/** A key is one key, however slowly its bytes come. */

import { once } from 'node:events';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ConsoleInput, discardInput } from '../../../src/console/terminal/console-input.ts';
import { FakeInput } from '../../support/screen.ts';

const ESCAPE_KEY = '\x1b[27u';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
});
afterEach(() => {
  vi.useRealTimers();
});

/** What Ink is given for pieces of bytes that come `gapMs` apart, and what else was reported. */
async function given(
  gapMs: number,
  ...pieces: readonly (string | Buffer)[]
): Promise<readonly string[]> {
  const terminal = new FakeInput();
  const taken: string[] = [];
  const input = new ConsoleInput(terminal, {
    onWheel: (direction) => taken.push(`wheel ${direction}`),
    onHelp: () => taken.push('help'),
    onReply: (reply) => taken.push(`reply ${reply}`),
  });

  input.on('data', (chunk) => taken.push(String(chunk)));
  input.setRawMode(true);
  for (const piece of pieces) {
    terminal.write(piece);
    await new Promise((done) => setImmediate(done));
    vi.advanceTimersByTime(gapMs);
    await new Promise((done) => setImmediate(done));
  }

  vi.advanceTimersByTime(2_000);
  await new Promise((done) => setImmediate(done));
  return taken;
}

it.each(['\x1bOP', '\x1b[11~', '\x1b[[A'])('reports F1, sent as %j', async (bytes) => {
  expect(await given(0, bytes)).toEqual(['help']);
});

describe('keys over a slow line', () => {
  it.each([
    ['Home', '\x1b[H'],
    ['F3', '\x1bOR'],
    ['F3 of the Linux console', '\x1b[[C'],
    ['Page Up', '\x1b[5~'],
    ['Ctrl-Right', '\x1b[1;5C'],
  ])('holds %s until it is whole', async (_, sequence) => {
    expect(await given(30, ...sequence)).toEqual([sequence]);
  });

  it.each([60, 300, 450])(
    'never takes the rest for typed text, also %d ms after its Escape',
    async (gapMs) => {
      expect(await given(gapMs * 2, '\x1b', '[H', 'j')).toEqual([ESCAPE_KEY, '\x1b[H', 'j']);
      expect(await given(gapMs, '\x1b', 'O', 'R')).toEqual([ESCAPE_KEY, '\x1bOR']);
    },
  );

  it('knows Escape by the silence after it', async () => {
    expect(await given(60, '\x1b', 'j')).toEqual([ESCAPE_KEY, 'j']);
    expect(await given(60, '\x1b\x1b')).toEqual([ESCAPE_KEY + ESCAPE_KEY]);
    expect(await given(60, '\x1b', '[', 'x')).toEqual([ESCAPE_KEY, '[x']);
    expect(await given(1_100, '\x1b', '[')).toEqual([ESCAPE_KEY, '[']);
    expect(await given(60, '\x1b', '<', '[', 'H')).toEqual([ESCAPE_KEY, '<', '[', 'H']);
  });

  it('loses nothing that is typed after a sequence that never ends', async () => {
    expect(await given(10, '\x1b[', '\r')).toEqual(['\r']);
    expect(await given(10, '\x1b]', 'x')).toEqual(['\x1b]', 'x']);
    expect(await given(1_100, '\x1b[', 'j')).toEqual(['j']);
  });

  it('takes no longer for bytes that are no key', async () => {
    for (const noise of ['\x1b', '\x1b[\x01', '\x1b[1', '\x1b]1', '\x1bO;']) {
      expect((await given(1_100, noise.repeat(30_000), 'x')).at(-1)).toBe('x');
    }
  }, 5_000);

  it('hands on text, pastes and letters that are cut in two', async () => {
    expect(await given(10, 'put a ', 'b')).toEqual(['put a ', 'b']);
    expect((await given(10, '\x1b[20', '0~two\nlines\x1b', '[201~')).join('')).toBe(
      '\x1b[200~two\nlines\x1b[201~',
    );
    const first = Buffer.from('é').subarray(0, 1);
    const second = Buffer.from('é').subarray(1);
    expect((await given(10, first, second)).join('')).toBe('é');
  });

  it('tells the wheel from the arrow keys, and leaves out the rest of the mouse', async () => {
    expect(await given(10, '\x1b[<64;10;5M', '\x1b[<65;1', '0;5M', '\x1b[<0;10;5M')).toEqual([
      'wheel up',
      'wheel down',
    ]);
  });

  it('hands on what the terminal answers', async () => {
    expect(await given(10, '\x1b]11;rgb:ffff/', 'ffff/ffff\x1b\\', 'j')).toEqual([
      'reply ]11;rgb:ffff/ffff/ffff\x1b\\',
      'j',
    ]);
  });
});
describe('mouse reports in the old encodings', () => {
  const report = (...bytes: readonly number[]): Buffer =>
    Buffer.from([0x1b, 0x5b, 0x4d, ...bytes.map((byte) => byte + 32)]);

  it('never become keys, at any column and in any pieces', async () => {
    for (let x = 1; x <= 223; x += 1) {
      expect(await given(0, report(0, x, 15), report(3, x, 15), 'j'), `column ${x}`).toEqual(['j']);
      expect(
        await given(30, ...[...report(0, x, 15)].map((byte) => Buffer.of(byte)), 'j'),
        `column ${x}`,
      ).toEqual(['j']);
    }
    expect(await given(100, '\x1b', '[M q/')).toEqual([ESCAPE_KEY]);
    expect(await given(0, '\x1b[32;81;15M', 'j')).toEqual(['j']);
  });

  it('turn the wheel', async () => {
    expect(await given(0, report(64, 81, 15), report(65, 81, 15))).toEqual([
      'wheel up',
      'wheel down',
    ]);
  });
});

it('discards what was typed while another program had the terminal', async () => {
  vi.useRealTimers();
  const terminal = new FakeInput();
  const input = new ConsoleInput(terminal, { onWheel: () => {}, onReply: () => {} });
  terminal.write('exit\n');
  await discardInput(terminal);
  input.setRawMode(true);
  terminal.write('j');
  expect(String((await once(input, 'data'))[0])).toBe('j');
});
