import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asClusterTime, asRevision } from '../../../src/base/brand.ts';
import { bytesToText } from '../../../src/base/byte-text.ts';
import { singleKeyRange } from '../../../src/protocol/keys/key-order.ts';
import { describeKvCommand } from '../../../src/store/kv/command-description.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type {
  KvCommand,
  TransactionKeyComparison,
  TransactionOperation,
} from '../../../src/store/kv/commands.ts';
import { anyCommand } from './command-arbitraries.ts';

describe('a command for people', () => {
  const put = (key: string, value: string): string =>
    encodeKvCommand({ type: 'put', key, value, request: null });

  it('reads like what was typed', () => {
    expect(describeKvCommand(put('user:42', 'ann'), 80)).toBe('put user:42 "ann"');
    expect(
      describeKvCommand(encodeKvCommand({ type: 'delete', key: 'k', request: null }), 80),
    ).toBe('delete k');

    expect(
      describeKvCommand(
        encodeKvCommand({ type: 'cas', key: 'k', expect: null, value: 'v', request: null }),
        80,
      ),
    ).toBe('cas k absent -> "v"');

    expect(
      describeKvCommand(
        encodeKvCommand({ type: 'cas', key: 'k', expect: 'a', value: 'v', request: null }),
        80,
      ),
    ).toBe('cas k "a" -> "v"');

    expect(describeKvCommand('o', 80)).toBe('open session');
    expect(describeKvCommand('nonsense', 80)).toBe('unreadable: nonsense');
  });

  it('tells what a transaction does', () => {
    const describe = (command: KvCommand, max = 120): string =>
      describeKvCommand(encodeKvCommand(command), max);
    const put: TransactionOperation = { type: 'put', key: 'a', value: '1', lease: null };
    const leased: TransactionOperation = {
      type: 'put',
      key: 'b',
      value: bytesToText(Uint8Array.of(0xff, 0x00)),
      lease: 7,
    };

    const query = {
      start: '',
      end: null,
      prefix: 'user:',
      limit: 0,
      reverse: false,
      keysOnly: false,
      countOnly: false,
    };

    const none = {
      type: 'transaction' as const,
      compares: [],
      success: [],
      failure: [],
      request: null,
    };

    expect(describe({ ...none, success: [put, leased] })).toBe(
      'put a "1", put b (2 bytes) with lease 7',
    );

    const compares: TransactionKeyComparison[] = [
      { key: 'a', target: 'version', result: 'equal', operand: 0 },
      { key: 'b', target: 'value', result: 'not-equal', operand: 'x' },
    ];

    const failure: TransactionOperation[] = [
      { type: 'delete', ...singleKeyRange('a') },
      { type: 'range', query },
    ];

    expect(describe({ ...none, compares, success: [put], failure })).toBe(
      'if a.version = 0 and b != "x" then put a "1" else delete a, get user:*',
    );

    expect(describe({ ...none, success: [{ type: 'delete', start: '', end: 'b' }] })).toBe(
      'delete from the first key to b',
    );

    expect(describe({ ...none, failure: [put] })).toBe('do nothing');
  });

  it('tells what happens to leases and old revisions', () => {
    const describe = (command: KvCommand): string =>
      describeKvCommand(encodeKvCommand(command), 80);
    expect(describe({ type: 'grant-lease', ttlMs: 1_500, request: null })).toBe(
      'grant lease of 1.5 s',
    );
    expect(describe({ type: 'revoke-lease', lease: 7, request: null })).toBe('revoke lease 7');
    expect(describe({ type: 'compact', revision: asRevision(9), request: null })).toBe(
      'compact to revision 9',
    );
    expect(describe({ type: 'expire', reading: asClusterTime(5), request: null })).toBe(
      'check for expired keys',
    );
  });

  it('is never longer than asked for and never ends in half a character', async () => {
    await fc.assert(
      fc.property(anyCommand, fc.integer({ min: 1, max: 40 }), (each, max) => {
        const text = describeKvCommand(encodeKvCommand(each), max);
        expect(text.length).toBeLessThanOrEqual(max);
        expect(text.isWellFormed()).toBe(true);
      }),
    );
    expect(describeKvCommand(put('k', 'v'.repeat(100)), 12)).toBe('put k "vvvv…');
  });
});
