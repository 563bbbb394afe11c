import { describe, expect, it } from 'vitest';
import { parseTransactionStatements } from '../../../src/commands/keys/transaction-text.ts';

describe('transactions in the language of etcdctl', () => {
  it.each([
    ['version(lock) = 0', { key: 'lock', version: 0 }],
    ['ver("a b") > "2"', { key: 'a b', version: { above: 2 } }],
    ['create(k)<9', { key: 'k', createRevision: { below: 9 } }],
    ['mod("key1") != "0"', { key: 'key1', modRevision: { not: 0 } }],
    ['m(k) = 7', { key: 'k', modRevision: 7 }],
    ['lease(k) = 12', { key: 'k', lease: 12 }],
    ['value(k) = "two words"', { key: 'k', value: 'two words' }],
    ['val(k) == 17', { key: 'k', value: '17' }],
    ["VALUE('it\\'s') = {\"a\": 1}", { key: "it's", value: '{"a": 1}' }],
    ['value(k) > ""', { key: 'k', value: { above: '' } }],
  ])('reads the comparison %s', (text, comparison) => {
    expect(parseTransactionStatements([text, 'get k']).compare).toEqual([comparison]);
  });

  it.each([
    ['put k "a b" --lease 7', { put: 'k', value: 'a b', lease: 7 }],
    ['put k {"a": [1, 2]}', { put: 'k', value: '{"a": [1, 2]}' }],
    ['del k', { delete: 'k' }],
    ['del jobs/ --prefix', { delete: { prefix: 'jobs/' } }],
    ['del --prefix jobs/', { delete: { prefix: 'jobs/' } }],
    ['del k --from-key', { delete: { start: 'k' } }],
    ['get k', { get: 'k' }],
  ])('reads the operation %s', (text, step) => {
    expect(parseTransactionStatements([text]).success).toEqual([step]);
  });

  it('reads ranges', () => {
    const { success } = parseTransactionStatements([
      'get a b --limit 3',
      'get p --prefix --keys-only',
      'get a --from-key --count-only',
    ]);
    expect(success).toMatchObject([
      { range: { start: 'a', end: 'b', limit: 3 } },
      { range: { prefix: 'p', keysOnly: true } },
      { range: { start: 'a', end: null, countOnly: true } },
    ]);
  });

  it('finds the parts with and without the word then', () => {
    const whole = {
      compare: [{ key: 'a', version: 0 }],
      success: [{ put: 'a', value: '1' }],
      failure: [{ get: 'a' }],
    };

    expect(
      parseTransactionStatements(['version(a) = 0', 'then', 'put a 1', 'else', 'get a']),
    ).toEqual(whole);

    expect(parseTransactionStatements(['version(a) = 0', 'put a 1', 'ELSE', 'get a'])).toEqual(
      whole,
    );

    expect(parseTransactionStatements(['version(a) = 0', 'else', 'get a'])).toMatchObject({
      success: [],
      failure: [{ get: 'a' }],
    });
  });

  it.each([
    [['version(a) = 0'], /no operation/],
    [[], /no operation/],
    [['size(a) = 0', 'get a'], /size\(\.\.\.\) cannot be compared/],
    [['version(a) = x', 'get a'], /a number, not "x"/],
    [['version(a) >= 1', 'get a'], /unknown operator >=/],
    [['value(a) = two words', 'get a'], /too many words/],
    [['value(a) =', 'get a'], /something is missing/],
    [['put a 1', 'version(a) = 0'], /must come before the operations/],
    [['put', 'a', '1'], /put needs KEY/],
    [['incr a'], /"incr a" is not allowed in a transaction/],
    [['put a 1', 'else', 'get a', 'else', 'get b'], /"else" is not allowed in a transaction/],
  ])('refuses %j', (statements, message) => {
    expect(() => parseTransactionStatements(statements)).toThrow(message);
  });
});
