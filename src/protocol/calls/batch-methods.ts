/** The call that carries several writes (docs/decisions/0019-batches.md). */
import { z } from 'zod';
import { LIMITS } from '../../base/limits.ts';
import { commonRpcParamSchemas } from './call-fields.ts';
import type { JsonRpcRequest } from './guard.ts';
import { method } from './lazy-method.ts';

/**
 * Their responses are small. Those of `kv.cas` and `kv.txn` carry values, and several of them may
 * not fit into one frame.
 */
export const BATCHED_METHODS = ['kv.put', 'kv.delete'] as const;
export type BatchedMethod = (typeof BATCHED_METHODS)[number];

export const BATCH_METHOD_SPECS = {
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
  const writes = name === 'kv.batch' ? params?.['writes'] : null;
  return Array.isArray(writes) ? Math.min(Math.max(writes.length, 1), LIMITS.batchWrites) : 1;
}
