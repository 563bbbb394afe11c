import { describe, expect, it } from 'vitest';
import { decodeTransactionResult, encodeTransaction } from '../../src/client/transaction-codec.ts';
import { parseRpcParams, parseRpcResult } from '../../src/protocol/calls/check.ts';

const PICTURE = Uint8Array.of(0x89, 0x50, 0x4e, 0x47, 0xff, 0x00);

describe('transactions on their way to the store', () => {
  it('compares each thing that a condition names', () => {
    const { compare } = encodeTransaction({
      compare: [
        { key: 'a', exists: true, modRevision: { below: 9 } },
        { key: 'b', exists: false },
        { key: 'c', value: { not: PICTURE }, version: 3 },
        { key: 'd', value: 'x', createRevision: { above: 1 }, lease: 7 },
      ],
    });

    expect(compare).toEqual([
      { key: 'a', target: 'version', result: 'greater', operand: 0 },
      { key: 'a', target: 'mod-revision', result: 'less', operand: 9 },
      { key: 'b', target: 'version', result: 'equal', operand: 0 },
      { key: 'c', target: 'value', result: 'not-equal', base64: 'iVBOR/8A' },
      { key: 'c', target: 'version', result: 'equal', operand: 3 },
      { key: 'd', target: 'value', result: 'equal', value: 'x' },
      { key: 'd', target: 'create-revision', result: 'greater', operand: 1 },
      { key: 'd', target: 'lease', result: 'equal', operand: 7 },
    ]);
  });

  it('sends only what the schema of the method accepts', () => {
    const params = encodeTransaction({
      compare: [{ key: 'a', exists: true }],
      success: [
        { put: 'a', value: PICTURE, lease: { id: 5 } },
        { delete: 'b' },
        { delete: { prefix: 'jobs/' } },
        { get: 'c' },
        { range: { prefix: 'd', end: null, limit: 3, reverse: true } },
      ],
      failure: [{ put: 'a', value: 'text', lease: 6 }],
    });

    expect(parseRpcParams('kv.txn', params)).toMatchObject(params);
  });

  it('refuses a condition that compares nothing, before anything is sent', () => {
    expect(() => encodeTransaction({ compare: [{ key: 'a' }] })).toThrow(/compares nothing/);
  });

  it('gives each step its result, with bytes as they were written', () => {
    const request = {
      success: [
        { get: 'a' },
        { get: 'b' },
        { range: { prefix: '' } },
        { delete: 'a' },
        { put: 'b', value: '' },
      ],
    };

    const kv = {
      key: 'a',
      value: '',
      base64: '/w==',
      createRevision: 1,
      modRevision: 1,
      version: 1,
    };

    const answer = parseRpcResult('kv.txn', {
      succeeded: true,
      revision: 4,
      results: [
        { type: 'range', kvs: [kv], count: 1, more: false },
        { type: 'range', kvs: [], count: 0, more: false },
        { type: 'range', kvs: [kv], count: 2, more: true },
        { type: 'delete', deleted: 1 },
        { type: 'put' },
      ],
    });

    const decoded = { key: 'a', value: '\udcff', createRevision: 1, modRevision: 1, version: 1 };
    expect(decodeTransactionResult(request, answer)).toEqual({
      succeeded: true,
      revision: 4,
      results: [
        { kv: decoded },
        { kv: null },
        { kvs: [decoded], count: 2, more: true },
        { deleted: 1 },
        {},
      ],
    });
  });
});
