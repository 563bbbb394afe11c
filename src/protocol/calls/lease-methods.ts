/** Schemas of the RPC methods for leases. A lease id is a positive integer. */

import { z } from 'zod';
import type { ErrorKind } from '../../base/errors.ts';
import {
  clusterTimeSchema,
  millisecondsSchema,
  nonNegativeIntSchema,
  positiveIntSchema,
  revisionSchema,
} from '../../base/field-schemas.ts';
import { LIMITS } from '../../base/limits.ts';
import { lazyValue } from '../../base/once.ts';
import {
  commonRpcParamSchemas,
  ttlSchema,
  WRITE_CALL_ERROR_KINDS,
  writeParamsSchema,
} from './call-fields.ts';
import { keyValueSchema } from './history-schema.ts';
import { method } from './lazy-method.ts';

const leaseId = positiveIntSchema.describe('The id of a lease.');
const leaseRow = {
  lease: leaseId,
  ttlMs: millisecondsSchema.describe('The time to live that was granted.'),
  remainingMs: millisecondsSchema.describe(
    'Time until the lease expires, unless it is kept alive.',
  ),
  keyCount: nonNegativeIntSchema.describe('Keys that expire with the lease.'),
};
const claimPosition = () =>
  z.strictObject({ lease: leaseId, createRevision: nonNegativeIntSchema });
const keptAliveLease = lazyValue(() =>
  z.object({
    lease: leaseId,
    ttlMs: millisecondsSchema
      .nullable()
      .describe('The remaining time to live; null if the lease is gone.'),
  }),
);
const LEASE_READ_ERRORS = ['NOT_LEADER', 'NO_QUORUM'] as const satisfies ErrorKind[];

export const LEASE_METHOD_SPECS = {
  'lease.grant': method({
    params: () =>
      writeParamsSchema({
        ttlMs: ttlSchema.describe(
          'Time to live: the lease expires this long after the last keep-alive.',
        ),
        alias: z
          .string()
          .regex(/^[5-8]\d{18}$/)
          .optional()
          .describe('Set by the node that receives the call of a limited token.'),
      }),
    result: () =>
      z.object({
        lease: leaseId,
        ttlMs: millisecondsSchema,
        alias: z
          .string()
          .optional()
          .describe("Its id in etcd's API, if another lease has this number as its id there."),
      }),
    role: 'client',
    summary: 'Grants a lease. Keys that are put with it are deleted when it expires.',
    errors: [...WRITE_CALL_ERROR_KINDS, 'UPGRADE_NEEDED'],
  }),
  'lease.revoke': method({
    params: () => writeParamsSchema({ lease: leaseId }),
    result: () =>
      z.object({
        revoked: z.boolean().describe('False when there was no such lease.'),
        deleted: nonNegativeIntSchema.describe(
          'Keys that were deleted with it, all in one revision.',
        ),
        revision: revisionSchema,
      }),
    role: 'client',
    summary: 'Revokes a lease and deletes its keys.',
    errors: [...WRITE_CALL_ERROR_KINDS, 'UPGRADE_NEEDED'],
  }),
  'lease.keepAlive': method({
    params: () =>
      z.strictObject({
        leases: z.array(leaseId).min(1).max(LIMITS.leasesPerCall),
        ...commonRpcParamSchemas,
      }),
    result: () =>
      z.object({ leases: z.array(keptAliveLease()).describe('In the order of the request.') }),
    role: 'client',
    summary:
      'Renews leases. Answered once a majority has confirmed the leader, whose clock counts the time.',
    errors: LEASE_READ_ERRORS,
  }),
  'lease.timeToLive': method({
    params: () =>
      z.strictObject({
        lease: leaseId,
        keys: z.boolean().optional().describe('Also return the keys.'),
        ...commonRpcParamSchemas,
      }),
    result: () =>
      z.object({
        ...leaseRow,
        keys: z
          .array(z.string())
          .optional()
          .describe(
            'If requested: the keys in order, as many as fit into one response. `keyCount` is the total.',
          ),
      }),
    role: 'client',
    summary: 'Returns the remaining time of a lease.',
    errors: [...LEASE_READ_ERRORS, 'LEASE_NOT_FOUND'],
  }),
  'lease.list': method({
    params: () =>
      z.strictObject({
        after: nonNegativeIntSchema
          .optional()
          .describe('Only leases with a greater id: the next page.'),
        limit: positiveIntSchema
          .max(LIMITS.leasesPerCall)
          .optional()
          .describe(`Default ${LIMITS.leasesPerCall}.`),
        ...commonRpcParamSchemas,
      }),
    result: () =>
      z.object({
        leases: z.array(z.object(leaseRow)),
        more: z.boolean(),
        count: nonNegativeIntSchema.describe('The total number of leases.'),
        clockMs: clusterTimeSchema
          .optional()
          .describe("The leader's reading of the clock by which keys expire, from level 7 on."),
      }),
    role: 'client',
    summary: 'Lists the leases by their ids.',
    errors: LEASE_READ_ERRORS,
  }),
  'lease.claims': method({
    params: () =>
      z.strictObject({
        from: claimPosition().optional().describe('`next` of the page before.'),
        ...commonRpcParamSchemas,
      }),
    result: () => z.object({ claims: z.array(keyValueSchema()), next: claimPosition().nullable() }),
    role: 'client',
    summary:
      'Lists the keys that claim a lock or an election. A page may be empty; `next` is null after the last one.',
    errors: ['NOT_LEADER', 'NO_QUORUM'],
  }),
};
