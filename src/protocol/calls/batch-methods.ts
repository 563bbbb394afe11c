/** The calls that carry several writes (docs/decisions/0019-batches.md). */

import { z } from 'zod';
import {
  kvKeySchema,
  kvValueSchema,
  positiveIntSchema,
  revisionSchema,
} from '../../base/field-schemas.ts';
import { LIMITS } from '../../base/limits.ts';
import { clamp } from '../../base/numbers.ts';
import {
  base64ValueSchema,
  commonRpcParamSchemas,
  ttlSchema,
  WRITE_CALL_ERROR_KINDS,
  writeParamsSchema,
} from './call-fields.ts';
import type { JsonRpcRequest } from './guard.ts';
import { method } from './lazy-method.ts';

/**
 * Their responses are small. Those of `kv.cas` and `kv.txn` carry values, and several of them may
 * not fit into one frame.
 */
export const BATCHED_METHODS = ['kv.put', 'kv.delete'] as const;
export type BatchedMethod = (typeof BATCHED_METHODS)[number];

export const BATCH_METHOD_SPECS = {
  'kv.putAll': method({
    params: () =>
      writeParamsSchema({
        keys: z.array(kvKeySchema).min(1).max(LIMITS.bulkPuts),
        values: z
          .array(z.union([kvValueSchema, z.strictObject({ base64: base64ValueSchema })]))
          .max(LIMITS.bulkPuts)
          .describe('The value of each key, as text or as an object with `base64`.'),
        perRevision: positiveIntSchema
          .max(LIMITS.transactionOperations)
          .default(1)
          .describe('How many puts share a revision. A repeated key begins the next one earlier.'),
        lease: positiveIntSchema.optional().describe('All keys expire with this lease.'),
        ttlsMs: z
          .array(ttlSchema.nullable())
          .max(LIMITS.bulkPuts)
          .optional()
          .describe('Instead of `lease`: the time to live of each key, or null for none.'),
      })
        .refine(({ keys, values }) => keys.length === values.length, 'each key needs one value')
        .refine(
          ({ keys, lease, ttlsMs }) =>
            ttlsMs === undefined || (lease === undefined && ttlsMs.length === keys.length),
          '`ttlsMs` excludes `lease`, and needs one item for each key',
        ),
    result: () => z.object({ revision: revisionSchema.describe('That of the last put.') }),
    role: 'client',
    summary: 'Makes all of these puts or none, in order. It needs a cluster at level 7.',
    errors: [...WRITE_CALL_ERROR_KINDS, 'LEASE_NOT_FOUND', 'UPGRADE_NEEDED'],
  }),
  'kv.batch': method({
    params: () =>
      z.strictObject({
        writes: z
          .array(z.strictObject({ method: z.enum(BATCHED_METHODS), params: z.unknown() }))
          .min(1)
          .max(LIMITS.batchWrites)
          .describe(
            'Each has the `params` of its method. The `forward` and `deadlineMs` of the batch apply to all.',
          ),
        ...commonRpcParamSchemas,
      }),
    result: () =>
      z.object({
        responses: z
          .array(
            z.object({
              result: z.unknown().optional(),
              error: z.object({ code: z.int(), message: z.string(), data: z.unknown() }).optional(),
            }),
          )
          .describe('The result or the error of each write, in their order.'),
      }),
    role: 'client',
    summary:
      'Makes several puts and deletes in order, each with its own revision and outcome. After METHOD_NOT_FOUND, send them one by one.',
    errors: ['NOT_LEADER', 'NO_QUORUM', 'UNKNOWN_OUTCOME'],
  }),
};

/**
 * How many calls a request counts as in limits and statistics. Its parameters need not be valid.
 */
export function weightOf({ method: name, params }: JsonRpcRequest): number {
  if (name === 'kv.putAll') return countItems(params?.['keys'], LIMITS.bulkPuts);
  return name === 'kv.batch' ? countItems(params?.['writes'], LIMITS.batchWrites) : 1;
}

const countItems = (list: unknown, most: number): number =>
  Array.isArray(list) ? clamp(list.length, 1, most) : 1;
