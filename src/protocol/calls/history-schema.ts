/**
 * Schemas for keys with their versions, and for the change events that watchers receive over RPC.
 */
import { z } from 'zod';
import {
  finiteNumberSchema,
  keyRangeBoundSchema,
  kvKeySchema,
  logIndexSchema,
  nonNegativeIntSchema,
  positiveIntSchema,
  revisionSchema,
  shortTextSchema,
  wallClockTimeSchema,
} from '../../base/field-schemas.ts';
import { LIMITS } from '../../base/limits.ts';
import { lazyValue } from '../../base/once.ts';
import { keyRangeParamSchemas, rejectKeyCombinedWithRange } from './call-fields.ts';

/**
 * `z.object` ignores unknown fields, so that clients accept results of later releases, which may
 * have more.
 */
export const keyValueSchema = lazyValue(() =>
  z.object({
    key: z.string(),
    value: z.string(),
    base64: z.string().optional().describe('The value, if it is not UTF-8; `value` is then empty.'),
    createRevision: revisionSchema,
    modRevision: revisionSchema,
    version: positiveIntSchema,
    lease: positiveIntSchema.optional().describe('The lease that the key is attached to.'),
  }),
);

const origin = lazyValue(() =>
  z.object({
    index: logIndexSchema,
    time: wallClockTimeSchema,
    session: positiveIntSchema.nullable().describe('Null for a write outside of any session.'),
  }),
);
export const keyVersionSchema = lazyValue(() =>
  z.discriminatedUnion('type', [
    z.object({
      type: z.literal('put'),
      revision: revisionSchema,
      kv: keyValueSchema(),
      origin: origin()
        .nullable()
        .describe(
          'The log entry that wrote it; null if only the result of the write is still known.',
        ),
    }),
    z.object({
      type: z.literal('delete'),
      revision: revisionSchema,
      key: z.string(),
      origin: origin(),
    }),
  ]),
);

const watchId = positiveIntSchema.describe('The id of the watch on this connection.');

export const watchParamsSchema = lazyValue(() =>
  z
    .strictObject({
      watch: watchId
        .optional()
        .describe(
          'A number for the watch that is not in use on this connection; absent: the node chooses.',
        ),
      key: kvKeySchema.optional().describe('Only this key.'),
      ...keyRangeParamSchemas,
      fromRevision: positiveIntSchema
        .optional()
        .describe('The first revision to report; absent: the changes after the response.'),
      prevKv: z.boolean().optional().describe('Also report what each change replaced.'),
    })
    .check(rejectKeyCombinedWithRange),
);
export const watchResultSchema = lazyValue(() =>
  z.object({
    watch: watchId,
    revision: revisionSchema.describe(
      'The revision of the newest change that the node has applied.',
    ),
  }),
);
export const unwatchParamsSchema = lazyValue(() => z.strictObject({ watch: watchId }));

const prevKv = lazyValue(() =>
  keyValueSchema()
    .nullable()
    .optional()
    .describe(
      'The previous version, if it was requested, is not compacted, and both fit into a frame; null if there was none.',
    ),
);
const change = lazyValue(() =>
  z.discriminatedUnion('type', [
    z.object({
      type: z.literal('put'),
      revision: revisionSchema,
      kv: keyValueSchema(),
      prevKv: prevKv(),
    }),
    z.object({
      type: z.literal('delete'),
      revision: revisionSchema,
      key: z.string(),
      prevKv: prevKv(),
    }),
  ]),
);
export const watchEventSchema = lazyValue(() =>
  z.object({
    watch: watchId,
    events: z.array(change()).max(LIMITS.watchEvents),
    revision: revisionSchema.describe(
      'All changes up to this revision have been reported, including those of this notification.',
    ),
    also: z
      .array(watchId)
      .max(LIMITS.watchesPerConnection)
      .optional()
      .describe(
        'Further watches to which the same events and revision apply. Only after the header `X-Raftkv-Shared-Notices: 1`.',
      ),
    ended: z
      .object({
        kind: z.enum(['COMPACTED', 'NO_QUORUM']),
        detail: shortTextSchema,
        compactedBelow: nonNegativeIntSchema
          .optional()
          .describe('With COMPACTED: the oldest revision that the node still knows.'),
      })
      .optional()
      .describe(
        'The watch has ended: its next revision is compacted, or the node has had no leader for too long.',
      ),
  }),
);

const prefixUsageSchema = lazyValue(() =>
  z.object({
    prefix: z.string().describe('A prefix that ends with a separator, or a whole key.'),
    keys: nonNegativeIntSchema,
    bytes: nonNegativeIntSchema.describe('The size of the keys and values.'),
    writes: nonNegativeIntSchema.describe('How many of the newest writes went to this prefix.'),
    writers: z.array(
      z.object({
        session: nonNegativeIntSchema.nullable(),
        name: shortTextSchema.nullable().describe('The name of the client, if this node knows it.'),
        writes: nonNegativeIntSchema,
      }),
    ),
  }),
);

export const prefixUsageReportSchema = lazyValue(() =>
  z.object({
    keys: nonNegativeIntSchema,
    rows: z.array(prefixUsageSchema()).max(LIMITS.rangeRows).describe('The largest first.'),
    recentWrites: nonNegativeIntSchema.describe('How many of the newest writes were counted.'),
    since: finiteNumberSchema
      .nullable()
      .describe('When the oldest of them was made, in milliseconds since 1970.'),
    next: keyRangeBoundSchema
      .optional()
      .describe('The first prefix without a row of its own, if there is one.'),
  }),
);
