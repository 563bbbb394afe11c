/**
 * Schemas of parameters that many RPC methods share: a call's deadline and consistency options, the
 * identity of a write within its session, and binary values.
 */
import { z } from 'zod';
import type { ErrorKind } from '../../base/errors.ts';
import {
  keyRangeBoundSchema,
  kvValueSchema,
  nonNegativeIntSchema,
  positiveIntSchema,
} from '../../base/field-schemas.ts';
import { LIMITS } from '../../base/limits.ts';

export const commonRpcParamSchemas = {
  deadlineMs: positiveIntSchema
    .max(LIMITS.maxRequestDeadlineMs)
    .optional()
    .describe('The node gives up after this many milliseconds.'),
  forward: z
    .boolean()
    .default(true)
    .describe(
      "If false, a follower answers NOT_LEADER with the leader's URL instead of forwarding the call.",
    ),
};

const requestId = {
  session: positiveIntSchema.optional().describe('From session.open; makes a retry safe.'),
  sequence: positiveIntSchema
    .optional()
    .describe('Counts the writes of a session from 1; a retry repeats it.'),
  acknowledged: nonNegativeIntSchema
    .optional()
    .describe(
      'The client has received all responses up to this sequence, so the store may drop them.',
    ),
  after: z
    .array(positiveIntSchema)
    .max(LIMITS.writePredecessors)
    .optional()
    .describe(
      'Sequences of this session that must take effect first. If the leader lacks one, it answers OVERLOADED.',
    ),
};

interface WriteIdentity {
  readonly session?: number | undefined;
  readonly sequence?: number | undefined;
  readonly acknowledged?: number | undefined;
  readonly after?: readonly number[] | undefined;
}

/** The method's own fields, the identity of the write, and the fields of every call. */
export function writeParamsSchema<Fields extends z.ZodRawShape>(fields: Fields) {
  return z.strictObject({ ...fields, ...requestId, ...commonRpcParamSchemas }).check((context) => {
    const message = identityProblem(context.value as WriteIdentity);
    if (message !== null) context.issues.push({ code: 'custom', input: context.value, message });
  });
}

function identityProblem({ session, sequence, acknowledged, after }: WriteIdentity): string | null {
  if ((session === undefined) !== (sequence === undefined)) {
    return '`session` and `sequence` belong together';
  }
  if (after !== undefined && sequence === undefined) {
    return '`after` needs `session` and `sequence`';
  }
  if (acknowledged === undefined) return null;
  if (sequence === undefined) return '`acknowledged` needs `session` and `sequence`';
  return acknowledged < sequence ? null : '`acknowledged` must be below `sequence`';
}

export const WRITE_CALL_ERROR_KINDS = [
  'NOT_LEADER',
  'NO_QUORUM',
  'UNKNOWN_OUTCOME',
  'TOO_LARGE',
  'SESSION_EXPIRED',
  'STORAGE_FULL',
] as const satisfies ErrorKind[];

/**
 * Schema of a key's value as base64. Its decoded bytes must be within the size limit of a value.
 */
export const base64ValueSchema = z.base64().check((context) => {
  const padding = Number(context.value.endsWith('=')) + Number(context.value.endsWith('=='));
  if ((context.value.length / 4) * 3 - padding <= LIMITS.valueBytes) return;
  const message = `is over ${LIMITS.valueBytes} bytes`;
  context.issues.push({
    code: 'custom',
    input: context.value,
    message,
    params: { kind: 'TOO_LARGE' },
  });
});

/**
 * Schemas for the value in a write request: either `value` or `base64`.
 * `requireExactlyOneValueField` verifies that exactly one is given.
 */
export const kvValueParamSchemas = {
  value: kvValueSchema.optional(),
  base64: base64ValueSchema
    .optional()
    .describe(`Instead of \`value\`: any bytes, up to ${LIMITS.valueBytes}.`),
};

interface ValueFields {
  readonly value?: string | undefined;
  readonly base64?: string | undefined;
}

export function requireExactlyOneValueField(context: z.core.ParsePayload<ValueFields>): void {
  const { base64, value } = context.value;
  if ((value === undefined) !== (base64 === undefined)) return;
  const message =
    value === undefined ? '`value` is missing' : '`value` and `base64` exclude each other';
  context.issues.push({ code: 'custom', input: context.value, message });
}

export const ttlSchema = z.int().min(LIMITS.minLeaseTtlMs).max(LIMITS.maxLeaseTtlMs);
export const keyTtlSchema = ttlSchema
  .optional()
  .describe('The key is deleted after this time. It needs a cluster at level 7.');

interface ExpiryFields {
  readonly lease?: number | undefined;
  readonly ttlMs?: number | undefined;
}

export function rejectLeaseWithTtl(context: z.core.ParsePayload<ExpiryFields>): void {
  const { lease, ttlMs } = context.value;
  if (lease === undefined || ttlMs === undefined) return;
  const message = '`lease` and `ttlMs` exclude each other';
  context.issues.push({ code: 'custom', input: context.value, message });
}

export const keyRangeParamSchemas = {
  start: keyRangeBoundSchema.optional().describe('First key, included.'),
  end: keyRangeBoundSchema.optional().describe('The end of the range, exclusive.'),
  prefix: keyRangeBoundSchema.optional().describe('Only keys that begin with this.'),
};

interface KeyOrRangeFields {
  readonly key?: string | undefined;
  readonly start?: string | undefined;
  readonly end?: string | undefined;
  readonly prefix?: string | undefined;
}

export function rejectKeyCombinedWithRange(context: z.core.ParsePayload<KeyOrRangeFields>): void {
  const { key, start, end, prefix } = context.value;
  if (key === undefined || (start === undefined && end === undefined && prefix === undefined)) {
    return;
  }
  context.issues.push({
    code: 'custom',
    input: context.value,
    message: '`key` cannot be combined with `start`, `end` or `prefix`',
  });
}
