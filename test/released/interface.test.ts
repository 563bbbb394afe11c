/** A failure of the first test means that users' programs would break. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { findBreaks, readReleasedInterface, recordInterface, toLines } from './interface.ts';
import { listCurrentInterface } from './interface-entries.ts';
import { listFields } from './interface-fields.ts';

it('keeps the interface of the last release', async () => {
  const released = readReleasedInterface();
  expect(released).toContain('rpc kv.put params.key (required)');

  const advice =
    'Keep these names working, or remove their lines from interface.txt and add the upgrade step to the changelog';
  expect(findBreaks(released, await listCurrentInterface()), advice).toEqual([]);
});

describe('a change of a schema', () => {
  const text = z.string();
  const optional = text.optional();
  const variant = (kind: string, field: z.ZodType) => z.object({ kind: z.literal(kind), field });

  it.each([
    ['input', { a: optional }, {}, ['removed: call.a', 'removed: call.a: string']],
    ['input', { a: optional }, { a: text }, ['newly required: call.a']],
    ['input', { a: text }, { a: text, b: text }, ['newly required: call.b']],
    ['input', { a: text }, { a: z.number() }, ['removed: call.a: string']],
    ['input', { a: z.enum(['x', 'y']) }, { a: z.enum(['x']) }, ['removed: call.a = "y"']],
    ['input', { a: text }, { a: optional, b: z.object({ c: text }).optional() }, []],
    [
      'input',
      { a: z.array(z.union([variant('x', optional), variant('y', optional)])) },
      { a: z.array(z.union([variant('z', text), variant('y', text), variant('x', optional)])) },
      ['newly required: call.a[]{kind=y}.field'],
    ],
    ['output', { a: text }, { a: optional }, ['may be absent: call.a']],
    ['output', { a: optional }, { a: text, b: text }, []],
  ] as const)(
    'of an %s, case %#, is judged by what callers notice',
    (direction, from, to, breaks) => {
      const released = toLines(listFields('call', z.object(from), direction));
      const current = listFields('call', z.object(to), direction);

      expect(findBreaks(released, current)).toEqual(breaks);
    },
  );
});

it('records new names, and refuses to record the loss of one', () => {
  const folder = mkdtempSync(join(tmpdir(), 'raftkv-interface-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'interface.txt');
  writeFileSync(file, 'put\n');

  recordInterface([{ name: 'put' }, { name: 'get' }], file);
  expect(() => recordInterface([{ name: 'put' }], file)).toThrow('removed: get');

  expect(readFileSync(file, 'utf8')).toBe('get\nput\n');
});
