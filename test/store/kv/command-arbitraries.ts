/** Commands of every kind, with values of any bytes. */
import * as fc from 'fast-check';
import { asRevision } from '../../../src/base/brand.ts';
import { bytesToText } from '../../../src/base/byte-text.ts';
import type { SessionRequestId } from '../../../src/protocol/calls/session-numbers.ts';
import type { RangeQuery } from '../../../src/protocol/keys/key-value.ts';
import type {
  KvCommand,
  TransactionKeyComparison,
  TransactionOperation,
} from '../../../src/store/kv/commands.ts';
import { anyKey, anyText } from './text-arbitraries.ts';

/**
 * Bytes that are nearly UTF-8: overlong forms, surrogates, sequences that are cut short or too
 * high.
 */
const NEARLY_UTF8 = [
  [0x80],
  [0xff],
  [0xc0, 0x80],
  [0xc3],
  [0xc3, 0xa9],
  [0xe0, 0x80, 0x80],
  [0xed, 0xa0, 0x80],
  [0xed, 0xb2, 0x80],
  [0xe2, 0x82],
  [0xef, 0xbf, 0xbd],
  [0xf0, 0x9f, 0x98, 0x80],
  [0xf0, 0x80, 0x80, 0x80],
  [0xf4, 0x90, 0x80, 0x80],
  [0x61],
  [0],
];
export const anyBytes = fc.oneof(
  fc
    .array(fc.constantFrom(...NEARLY_UTF8), { maxLength: 5 })
    .map((parts) => Uint8Array.from(parts.flat())),
  fc.uint8Array({ maxLength: 12 }),
);
export const anyValue = fc.oneof(anyText, anyBytes.map(bytesToText));

const positive = fc.oneof(
  fc.integer({ min: 1, max: 20 }),
  fc.maxSafeInteger().filter((n) => n >= 1),
);
const request: fc.Arbitrary<SessionRequestId | null> = fc.option(
  fc.record({
    session: positive,
    sequence: positive,
    acknowledged: fc.oneof(fc.constant(0), positive),
  }),
);
const result = fc.constantFrom<TransactionKeyComparison['result'][]>(
  'equal',
  'not-equal',
  'greater',
  'less',
);
const comparison: fc.Arbitrary<TransactionKeyComparison> = fc.oneof(
  fc.record({ key: anyKey, result, target: fc.constant('value' as const), operand: anyValue }),
  fc.record({
    key: anyKey,
    result,
    target: fc.constantFrom(
      'version' as const,
      'create-revision' as const,
      'mod-revision' as const,
      'lease' as const,
    ),
    operand: fc.oneof(fc.constant(0), positive),
  }),
);
export const anyRangeQuery: fc.Arbitrary<RangeQuery> = fc.record({
  start: anyText,
  end: fc.option(anyText),
  prefix: fc.option(anyText),
  limit: fc.nat({ max: 5 }),
  reverse: fc.boolean(),
  keysOnly: fc.boolean(),
  countOnly: fc.boolean(),
});
const operation: fc.Arbitrary<TransactionOperation> = fc.oneof(
  fc.record({
    type: fc.constant('put' as const),
    key: anyKey,
    value: anyValue,
    lease: fc.option(positive),
  }),
  fc.record({ type: fc.constant('delete' as const), start: anyText, end: fc.option(anyText) }),
  fc.record({ type: fc.constant('range' as const), query: anyRangeQuery }),
);
const operations = fc.array(operation, { maxLength: 3 });

export const anyCommand: fc.Arbitrary<KvCommand> = fc.oneof(
  fc.constant<KvCommand>({ type: 'open-session' }),
  fc.record({ type: fc.constant('put' as const), key: anyKey, value: anyText, request }),
  fc.record({ type: fc.constant('delete' as const), key: anyKey, request }),
  fc.record({
    type: fc.constant('cas' as const),
    key: anyKey,
    expect: fc.option(anyText),
    value: anyText,
    request,
  }),
  fc.record({
    type: fc.constant('transaction' as const),
    compares: fc.array(comparison, { maxLength: 3 }),
    success: operations,
    failure: operations,
    request,
  }),
  fc.record({ type: fc.constant('grant-lease' as const), ttlMs: positive, request }),
  fc.record({ type: fc.constant('revoke-lease' as const), lease: positive, request }),
  fc.record({ type: fc.constant('compact' as const), revision: positive.map(asRevision), request }),
);
