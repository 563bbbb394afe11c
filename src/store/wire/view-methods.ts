/** The RPC methods with which `backup` and `export` read one revision. */
import { z } from 'zod';
import { LIMITS } from '../../base/limits.ts';
import { commonRpcParamSchemas } from './call-fields.ts';
import { keyRangeBoundSchema, nodeIdSchema, nonNegativeIntSchema, revisionSchema } from './fields.ts';
import { keyValueSchema } from './history-schema.ts';
import { defineRpcMethodWithLazySchemas } from './lazy-method.ts';

export const VIEW_METHOD_SPECS = {
  'view.open': defineRpcMethodWithLazySchemas({
    params: () =>
      z.strictObject({
        prefix: keyRangeBoundSchema.optional(),
        revision: revisionSchema.optional().describe('Absent: the newest.'),
        ...commonRpcParamSchemas,
      }),
    result: () => z.object({ node: nodeIdSchema, revision: revisionSchema, count: nonNegativeIntSchema }),
    role: 'client',
    summary: 'Keeps the keys of one revision for this connection, whatever is written or compacted; replaces its earlier view.',
    errors: ['NOT_LEADER', 'NO_QUORUM', 'COMPACTED'],
  }),
  'view.read': defineRpcMethodWithLazySchemas({
    params: () =>
      z.strictObject({
        revision: revisionSchema.describe('That of the view.'),
        start: z.string().max(LIMITS.rangeBoundBytes).describe('Empty, or `next` of the page before.'),
      }),
    result: () => z.object({ kvs: z.array(keyValueSchema()), next: z.string().nullable() }),
    role: 'client',
    summary: "Reads a page of this connection's view, which may be empty; `next` is null after the last one.",
    errors: ['COMPACTED'],
  }),
  'view.close': defineRpcMethodWithLazySchemas({
    params: () => z.strictObject({}),
    result: () => z.object({}),
    role: 'client',
    summary: 'Ends the view of this connection, as closing the connection does.',
    errors: [],
  }),
} as const;
