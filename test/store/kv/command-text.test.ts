import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asRevision } from '../../../src/base/brand.ts';
import { bytesToText } from '../../../src/base/byte-text.ts';
import { decodeKvCommand, encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { anyCodePoint } from '../../support/code-points.ts';
import { anyCommand } from './command-arbitraries.ts';
import { anyText } from './text-arbitraries.ts';

describe('the text of a command', () => {
  it('reads back what was written', async () => {
    await fc.assert(
      fc.property(anyCommand, (each) => {
        expect(decodeKvCommand(encodeKvCommand(each))).toEqual(each);
      }),
      { numRuns: 2_000 },
    );
  });

  it('looks like this', () => {
    const of = { session: 7, sequence: 3, acknowledged: 2 };
    expect(encodeKvCommand({ type: 'put', key: 'user:42', value: 'ann', request: of })).toBe(
      'p 7 3 2 7 user:42ann',
    );

    expect(encodeKvCommand({ type: 'delete', key: 'user:42', request: null })).toBe(
      'd 0 0 0 user:42',
    );

    expect(encodeKvCommand({ type: 'cas', key: 'k', expect: null, value: 'v', request: of })).toBe(
      'c 7 3 2 1 - kv',
    );

    expect(encodeKvCommand({ type: 'cas', key: 'k', expect: '', value: 'v', request: of })).toBe(
      'c 7 3 2 1 0 kv',
    );

    expect(encodeKvCommand({ type: 'open-session' })).toBe('o');
  });

  it('looks like this for commands that release c33900a does not know', () => {
    const query = {
      start: 'a',
      end: null,
      prefix: 'ab',
      limit: 5,
      reverse: true,
      keysOnly: false,
      countOnly: true,
    };

    const transaction: KvCommand = {
      type: 'transaction',
      compares: [
        { key: 'k', target: 'value', result: 'equal', operand: 'v' },
        { key: 'kk', target: 'mod-revision', result: 'greater', operand: 12 },
      ],
      success: [
        { type: 'put', key: 'k', value: 'text', lease: null },
        { type: 'put', key: 'k2', value: bytesToText(Uint8Array.of(0xff, 0xd8)), lease: 7 },
      ],
      failure: [
        { type: 'delete', start: 'a', end: 'bc' },
        { type: 'range', query },
      ],
      request: { session: 7, sequence: 3, acknowledged: 2 },
    };

    expect(encodeKvCommand(transaction)).toBe(
      't 7 3 2 2 2 2 v = 1 k1 vm > 2 kk12 p - 1 k4 textp 7 2 k2- 4 /9g=d 1 2 abcr 5 5 1 - 2 aab',
    );

    expect(encodeKvCommand({ type: 'grant-lease', ttlMs: 10_000, request: null })).toBe(
      'g 0 0 0 10000 ',
    );

    expect(encodeKvCommand({ type: 'revoke-lease', lease: 7, request: null })).toBe('r 0 0 0 7 ');
    expect(encodeKvCommand({ type: 'compact', revision: asRevision(9), request: null })).toBe(
      'k 0 0 0 9 ',
    );
  });

  it('adds nothing that JSON would have to escape', () => {
    for (const request of [null, { session: 7, sequence: 3, acknowledged: 2 }]) {
      const text = encodeKvCommand({ type: 'cas', key: 'k', expect: 'a', value: 'v', request });
      expect(JSON.stringify(text).length).toBe(text.length + 2);
    }
  });

  it('is the only text for its command', async () => {
    const nearly = fc
      .tuple(
        anyCommand,
        fc.nat(),
        fc.constantFrom('', ' ', '0', '1', '-', '+', 'p', '\ud800', '.', 'e'),
      )
      .map(([each, at, insert]) => {
        const text = encodeKvCommand(each);
        const position = at % (text.length + 1);
        return text.slice(0, position) + insert + text.slice(position + (at % 2));
      });

    await fc.assert(
      fc.property(fc.oneof(nearly, anyText, fc.string({ unit: anyCodePoint })), (text) => {
        const decoded = decodeKvCommand(text);
        if (decoded !== null) expect(encodeKvCommand(decoded)).toBe(text);
      }),
      { numRuns: 5_000 },
    );
  });

  it.each([
    '',
    'p',
    'o ',
    'x 0 0 0 k',
    'p0 0 0 1 kv',
    'p 0 0 0',
    'p 0 0 0 1',
    'p 0 0 0 1 ',
    'p 0 0 0 2 k',
    'p 0 0 0 0 v',
    'p 00 0 0 1 kv',
    'p 1 0 0 1 kv',
    'p 0 1 0 1 kv',
    'p -1 1 0 1 kv',
    'p 1.0 1 0 1 kv',
    'p 1e3 1 0 1 kv',
    'p 1 1 0 9007199254740992 kv',
    'p 9007199254740992 1 0 1 kv',
    'p 1 1 0 1 \ud83d\ude00v',
    'p 1 1 0 1 k\ud800',
    'd 0 0 0 ',
    'd 0 0 0',
    'c 0 0 0 1 -kv',
    'c 0 0 0 1 -1 kv',
    'c 0 0 0 1 2 kv',
    'p  1 1 0 1 kv',
    'p 99999999999999999999999999 1 0 1 kv',
    't 0 0 0 0 0 0',
    't 0 0 0 0 0 0 x',
    't 0 0 0 9007199254740991 0 0 ',
    't 0 0 0 1 0 0 x = 1 k1 v',
    't 0 0 0 1 0 0 v = 0 1 v',
    't 0 0 0 0 1 0 p - 0 1 v',
    't 0 0 0 0 1 0 p - 1 k- 4 /9g',
    't 0 0 0 0 1 0 p - 1 k- 4 YWJj',
    't 0 0 0 0 1 0 p - 1 k- 3 /9g',
    't 0 0 0 0 1 0 r 0 8 0 - - ',
    'g 0 0 0 10000',
    'g 0 0 0 10000 x',
  ])('refuses %j', (text) => {
    expect(decodeKvCommand(text)).toBeNull();
  });
});
