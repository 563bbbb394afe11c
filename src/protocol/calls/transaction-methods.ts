/** Schemas of the RPC methods for transactions and compaction. */

import { z } from 'zod';
import {
  kvKeySchema,
  nonNegativeIntSchema,
  positiveIntSchema,
  revisionSchema,
} from '../../base/field-schemas.ts';
import { LIMITS } from '../../base/limits.ts';
import { lazyValue } from '../../base/once.ts';
import {
  keyRangeParamSchemas,
  keyTtlSchema,
  kvValueParamSchemas,
  rejectKeyCombinedWithRange,
  rejectLeaseWithTtl,
  requireExactlyOneValueField,
  WRITE_CALL_ERROR_KINDS,
  writeParamsSchema,
} from './call-fields.ts';
import { keyValueSchema } from './history-schema.ts';
import { method } from './lazy-method.ts';

const comparedKey = {
  key: kvKeySchema,
  result: z
    .enum(['equal', 'not-equal', 'greater', 'less'])
    .default('equal')
    .describe('How the stored value must relate to the given one.'),
};
const comparisonSchema = lazyValue(() =>
  z.discriminatedUnion('target', [
    z
      .strictObject({ ...comparedKey, target: z.literal('value'), ...kvValueParamSchemas })
      .check(requireExactlyOneValueField),
    z.strictObject({
      ...comparedKey,
      target: z.enum(['version', 'create-revision', 'mod-revision', 'lease']),
      operand: nonNegativeIntSchema,
    }),
  ]),
);

const putOperation = lazyValue(() =>
  z
    .strictObject({
      type: z.literal('put'),
      key: kvKeySchema,
      ...kvValueParamSchemas,
      lease: positiveIntSchema.optional().describe('The key expires with this lease.'),
      ttlMs: keyTtlSchema,
    })
    .check(requireExactlyOneValueField, rejectLeaseWithTtl),
);
const deleteOperation = lazyValue(() =>
  z
    .strictObject({
      type: z.literal('delete'),
      key: kvKeySchema.optional(),
      ...keyRangeParamSchemas,
    })
    .check(rejectKeyCombinedWithRange)
    .check((context) => {
      const { type: _, ...selection } = context.value;
      if (Object.values(selection).some((bound) => bound !== undefined)) return;
      const message =
        'selects no keys: give `key`, `prefix`, `start` or `end` (an empty `prefix` means all keys)';
      context.issues.push({ code: 'custom', input: context.value, message });
    }),
);
const rangeOperation = lazyValue(() =>
  z
    .strictObject({
      type: z.literal('range'),
      key: kvKeySchema.optional(),
      ...keyRangeParamSchemas,
      limit: nonNegativeIntSchema.max(LIMITS.transactionRows).optional(),
      reverse: z.boolean().optional(),
      keysOnly: z.boolean().optional(),
      countOnly: z.boolean().optional(),
    })
    .check(rejectKeyCombinedWithRange),
);
const operationsSchema = lazyValue(() =>
  z
    .array(z.discriminatedUnion('type', [putOperation(), deleteOperation(), rangeOperation()]))
    .max(
      LIMITS.transactionOperations,
      `a branch has at most ${LIMITS.transactionOperations} operations`,
    )
    .default([]),
);

const operationResultSchema = lazyValue(() =>
  z.discriminatedUnion('type', [
    z.object({ type: z.literal('put') }),
    z.object({ type: z.literal('delete'), deleted: nonNegativeIntSchema }),
    z.object({
      type: z.literal('range'),
      kvs: z.array(keyValueSchema()),
      count: nonNegativeIntSchema,
      more: z.boolean(),
    }),
  ]),
);

export const TRANSACTION_METHOD_SPECS = {
  'kv.txn': method({
    params: () =>
      writeParamsSchema({
        compare: z
          .array(comparisonSchema())
          .max(
            LIMITS.transactionComparisons,
            `a transaction has at most ${LIMITS.transactionComparisons} comparisons`,
          )
          .default([])
          .describe(
            '`target` is `value`, with `value` or `base64`, or one of `version`, `create-revision`, `mod-revision` and `lease`, with a number as `operand`. ' +
              '`result` is `equal` (default), `not-equal`, `greater` or `less`. For a key that does not exist, numbers are 0 and no comparison of the value holds.',
          ),
        success: operationsSchema().describe(
          'Run if all comparisons hold: `put` of `key`, `value` or `base64`, `lease`? or `ttlMs`?; `delete` and `range` of a `key`, or of keys as in `kv.range`. No key may change twice.',
        ),
        failure: operationsSchema().describe('Run otherwise.'),
      }),
    result: () =>
      z.object({
        succeeded: z.boolean().describe('Whether all comparisons held.'),
        revision: revisionSchema.describe(
          "The store's revision afterwards, which all changes of the transaction share.",
        ),
        results: z
          .array(operationResultSchema())
          .describe(
            'One for each operation that ran; `range` sees the changes of the operations before it.',
          ),
      }),
    role: 'client',
    summary: 'Compares keys, then runs one of two lists of operations, atomically.',
    errors: [...WRITE_CALL_ERROR_KINDS, 'LEASE_NOT_FOUND', 'UPGRADE_NEEDED'],
  }),
  'kv.compact': method({
    params: () =>
      writeParamsSchema({
        revision: positiveIntSchema.describe('The oldest revision that stays readable.'),
      }),
    result: () => z.object({ compactedBelow: revisionSchema, revision: revisionSchema }),
    role: 'client',
    summary: 'Compacts the history before a revision, on all nodes.',
    errors: [...WRITE_CALL_ERROR_KINDS, 'COMPACTED', 'UPGRADE_NEEDED'],
  }),
};
