import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { RPC_ERRORS } from '../../../src/base/errors.ts';
import { exceedsUtf8Bytes } from '../../../src/base/field-schemas.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { parseRpcParams, parseRpcResult } from '../../../src/protocol/calls/check.ts';
import { RPC_METHODS, type RpcMethodName } from '../../../src/protocol/calls/methods.ts';
import { getOpenRpcDocument } from '../../../src/protocol/calls/openrpc.ts';
import { anyCodePoint } from '../../support/code-points.ts';

describe('parameters', () => {
  it('get their defaults', () => {
    expect(parseRpcParams('kv.get', { key: 'k' })).toEqual({
      key: 'k',
      consistency: 'linearizable',
      forward: true,
    });
    expect(parseRpcParams('node.status', undefined)).toEqual({});
  });

  it.each([
    [{ session: 1, sequence: 1 }, true],
    [{ session: 1, sequence: 1, acknowledged: 0 }, true],
    [{ session: 1, sequence: 1, acknowledged: 1 }, false],
    [{ sequence: 1 }, false],
    [{ session: 1 }, false],
    [{ acknowledged: 0 }, false],
    [{ session: 0, sequence: 1 }, false],
    [{ session: 1, sequence: 2 ** 53 }, false],
  ])('name a write by %j: %s', (identity, good) => {
    const check = (): unknown => parseRpcParams('kv.put', { key: 'k', value: '', ...identity });
    if (good) expect(check()).toMatchObject(identity);
    else expect(check).toThrow(expect.objectContaining({ kind: 'INVALID_PARAMS' }));
  });

  it('never throw anything but an RpcError, whatever they are', async () => {
    const names = Object.keys(RPC_METHODS) as RpcMethodName[];
    await fc.assert(
      fc.property(
        fc.constantFrom(...names),
        fc.anything({ withNullPrototype: true }),
        (name, params) => {
          try {
            parseRpcParams(name, params);
          } catch (error) {
            expect(error).toMatchObject({ name: 'RpcError', outcome: 'definite' });
          }
        },
      ),
      { numRuns: 1_000 },
    );
  });

  it('are refused with a short message without control characters', () => {
    const member = `\x1b]52;c;aGk=\x07${'x'.repeat(10_000)}`;
    expect(() => parseRpcParams('kv.get', { key: 'k', [member]: 1 })).toThrow(
      /^[\x20-\x7e…]{1,300}$/,
    );
  });
});

describe('results', () => {
  it('may have fields that a later release adds', () => {
    expect(parseRpcResult('kv.delete', { deleted: true, revision: 4, later: 1 })).toEqual({
      deleted: true,
      revision: 4,
    });
  });

  it('with an unexpected shape mean an unknown outcome', () => {
    expect(() => parseRpcResult('kv.put', { revision: 'x' })).toThrow(
      expect.objectContaining({ outcome: 'unknown' }),
    );
  });
});

describe('the size of a text', () => {
  it('is that of its UTF-8', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: anyCodePoint }), fc.nat({ max: 40 }), (text, limit) => {
        expect(exceedsUtf8Bytes(text, limit)).toBe(Buffer.byteLength(text) > limit);
      }),
      { numRuns: 1_000 },
    );
  });

  it('may reach its limit and not one byte more', () => {
    const most = '𝄞'.repeat(LIMITS.keyBytes / 4);
    expect(parseRpcParams('kv.get', { key: most }).key).toBe(most);
    expect(() => parseRpcParams('kv.get', { key: `${most}x` })).toThrow(
      expect.objectContaining({ kind: 'TOO_LARGE' }),
    );
  });
});

describe('the method table', () => {
  it('becomes an OpenRPC document whose references all resolve', () => {
    const document = getOpenRpcDocument();
    expect(document.methods).toHaveLength(Object.keys(RPC_METHODS).length);
    const text = JSON.stringify(document);
    for (const [, kind] of text.matchAll(/#\/components\/errors\/([A-Z_]+)/g)) {
      expect(Object.keys(RPC_ERRORS)).toContain(kind);
    }
    expect(text).not.toContain('"$ref":"#/$defs');
    expect(getOpenRpcDocument()).toBe(document);
  });
});

const refusalOf = (method: Parameters<typeof parseRpcParams>[0], params: object): unknown => {
  try {
    return parseRpcParams(method, params);
  } catch (error) {
    return error;
  }
};

describe('values of any bytes', () => {
  const bytes = (count: number): string => Buffer.alloc(count, 0xff).toString('base64');

  it.each([
    ['kv.put', (fields: object) => ({ key: 'k', ...fields }), ''],
    [
      'kv.txn',
      (fields: object) => ({ success: [{ type: 'put', key: 'k', ...fields }] }),
      'success.0',
    ],
    [
      'kv.txn',
      (fields: object) => ({ compare: [{ key: 'k', target: 'value', ...fields }] }),
      'compare.0',
    ],
  ] as const)('stand in `value` or in `base64` of %s, never in both', (method, params, where) => {
    for (const fields of [{ value: '' }, { base64: '' }, { base64: bytes(LIMITS.valueBytes) }]) {
      expect(refusalOf(method, params(fields))).not.toBeInstanceOf(Error);
    }

    const at = where === '' ? 'params' : where;
    expect(refusalOf(method, params({}))).toMatchObject({
      kind: 'INVALID_PARAMS',
      message: `${at}: \`value\` is missing`,
    });

    expect(refusalOf(method, params({ value: '', base64: '' }))).toMatchObject({
      kind: 'INVALID_PARAMS',
    });

    expect(refusalOf(method, params({ base64: '/w=' }))).toMatchObject({ kind: 'INVALID_PARAMS' });
    for (const more of [1, 2, 3]) {
      expect(refusalOf(method, params({ base64: bytes(LIMITS.valueBytes + more) }))).toMatchObject({
        kind: 'TOO_LARGE',
      });
    }
  });
});

describe('a transaction', () => {
  it('gets its defaults', () => {
    const compare = [{ key: 'k', target: 'version', operand: 0 }];
    expect(parseRpcParams('kv.txn', { compare })).toEqual({
      compare: [{ key: 'k', result: 'equal', target: 'version', operand: 0 }],
      success: [],
      failure: [],
      forward: true,
    });
  });

  it.each([
    ['deletes without a word about keys', { success: [{ type: 'delete' }] }],
    ['deletes a key and a range at once', { success: [{ type: 'delete', key: 'k', prefix: '' }] }],
    ['reads a key and a range at once', { failure: [{ type: 'range', key: 'k', start: '' }] }],
    ['compares a version with a text', { compare: [{ key: 'k', target: 'version', value: '1' }] }],
    ['does something unknown', { success: [{ type: 'swap', key: 'k' }] }],
    [
      'compares too often',
      {
        compare: Array(LIMITS.transactionComparisons + 1).fill({
          key: 'k',
          target: 'lease',
          operand: 0,
        }),
      },
    ],
    [
      'does too much',
      { failure: Array(LIMITS.transactionOperations + 1).fill({ type: 'delete', key: 'k' }) },
    ],
  ])('is refused when it %s', (_, params) => {
    expect(refusalOf('kv.txn', params)).toMatchObject({ kind: 'INVALID_PARAMS' });
  });

  it('deletes all keys when it says so', () => {
    const success = [{ type: 'delete', prefix: '' }];
    expect(parseRpcParams('kv.txn', { success }).success).toEqual(success);
  });
});
