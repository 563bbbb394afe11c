import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { confirm } from '../../../src/commands/terminal/ask.ts';
import type { CliIo } from '../../../src/commands/terminal/io.ts';

it.each([
  [1, 'y'],
  [2, 'prod'],
] as const)(
  'takes Ctrl-C for a no at level %i, and asks nothing afterwards',
  async (level, yes) => {
    const io = { input: new PassThrough(), err: new PassThrough({ encoding: 'utf8' }) };
    const stop = new AbortController();
    const ask = () =>
      confirm(io as unknown as CliIo, { level, text: 'n1 leaves' }, 'prod', stop.signal);
    const answer = ask();
    stop.abort();
    io.input.write(`${yes}\n`);
    expect(await answer).toBe(false);
    expect(io.err.read()).toMatch(/^prod: n1 leaves.*\n$/);
    expect(await ask()).toBe(false);
    expect(io.err.read()).toBeNull();
  },
);
