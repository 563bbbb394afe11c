/** The RPC methods with which `backup`, `export` and long listings read one revision. */

import { z } from 'zod';
import {
  clusterTimeSchema,
  keyRangeBoundSchema,
  nodeIdSchema,
  nonNegativeIntSchema,
  revisionSchema,
} from '../../base/field-schemas.ts';
import { LIMITS } from '../../base/limits.ts';
import { commonRpcParamSchemas } from './call-fields.ts';
import { keyValueSchema } from './history-schema.ts';
import { method } from './lazy-method.ts';

const selection = () => ({
  prefix: keyRangeBoundSchema.optional(),
  revision: revisionSchema.optional().describe('Absent: the newest.'),
});
const openedView = () =>
  z.object({ node: nodeIdSchema, revision: revisionSchema, count: nonNegativeIntSchema });

export const VIEW_METHOD_SPECS = {
  'view.open': method({
    params: () =>
      z.strictObject({
        ...selection(),
        yields: z
          .boolean()
          .optional()
          .describe(
            'A node without room does not keep this view, and ends it for one that does not yield or when memory is short.',
          ),
        ...commonRpcParamSchemas,
      }),
    result: openedView,
    role: 'client',
    summary:
      'Keeps the keys of one revision for this connection, whatever is written or compacted; replaces its earlier view. With `yields`, a node without room succeeds but keeps nothing, and may end the view for one without `yields` or when memory is short.',
    errors: ['NOT_LEADER', 'NO_QUORUM', 'COMPACTED'],
  }),
  'view.openStale': method({
    params: () => z.strictObject(selection()),
    result: openedView,
    role: 'client',
    summary:
      "Like `view.open`, from this node's own data and without a quorum, also when it has stopped serving.",
    errors: ['NO_QUORUM', 'COMPACTED'],
  }),
  'view.leases': method({
    params: () =>
      z.strictObject({ after: nonNegativeIntSchema.describe('Only leases with a greater id.') }),
    result: () =>
      z.object({
        leases: z.array(z.object({ id: nonNegativeIntSchema, ttlMs: nonNegativeIntSchema })),
        more: z.boolean(),
        clockMs: clusterTimeSchema
          .optional()
          .describe("This node's reading of the clock by which keys expire, from level 7 on."),
      }),
    role: 'client',
    summary:
      "Lists the leases in this node's own data, without a quorum, for a backup of a stale view.",
    errors: ['NO_QUORUM'],
  }),
  'view.read': method({
    params: () =>
      z.strictObject({
        revision: revisionSchema.describe('The revision of the view.'),
        start: z
          .string()
          .max(LIMITS.rangeBoundBytes)
          .describe('Empty, or `next` of the page before.'),
      }),
    result: () => z.object({ kvs: z.array(keyValueSchema()), next: z.string().nullable() }),
    role: 'client',
    summary:
      "Reads a page of this connection's view, which may be empty; `next` is null after the last one.",
    errors: ['COMPACTED'],
  }),
  'view.close': method({
    params: () => z.strictObject({}),
    result: () => z.object({}),
    role: 'client',
    summary: 'Ends the view of this connection, as closing the connection does.',
    errors: [],
  }),
} as const;
