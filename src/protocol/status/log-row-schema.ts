/** The schema of a row of a node's log. After a change, run `npm run generate:status-types`. */
import { z } from 'zod';
import {
  logIndexSchema,
  nonNegativeIntSchema,
  raftTermSchema,
  shortTextSchema,
  wallClockTimeSchema,
} from '../../base/field-schemas.ts';
import { lazyValue } from '../../base/once.ts';
import { nodeIds } from './status-schema.ts';

export const loggedCommand = lazyValue(() =>
  z.object({
    type: shortTextSchema.describe(
      'Such as `put`, `delete`, `cas` or `open-session`. A transaction that only writes one key counts as that write.',
    ),
    text: shortTextSchema,
    key: shortTextSchema.optional(),
    value: shortTextSchema.optional(),
    valueBytes: nonNegativeIntSchema.optional().describe('Replaces `value` if that is not text.'),
    expect: shortTextSchema
      .optional()
      .describe('The start of the value that a `cas` expects. Absent if it expects no key.'),
    hasLease: z.boolean().optional(),
    firstWrite: shortTextSchema
      .optional()
      .describe('The first write of a transaction, in the form of `text`.'),
    firstWriteFields: z
      .object({
        key: shortTextSchema,
        value: shortTextSchema.optional(),
        valueBytes: nonNegativeIntSchema.optional(),
        isCut: z.boolean().optional(),
      })
      .optional()
      .describe('Only in the first command of a row, if `firstWrite` puts a value.'),
    writeCount: nonNegativeIntSchema
      .optional()
      .describe('The number of writes in the branch that has `firstWrite`, or in a `put-all`.'),
    isCut: z
      .boolean()
      .optional()
      .describe('Only if `text` is incomplete. The key and the value may then be too.'),
  }),
);

/** Schema of one entry of a node's Raft log, for display to people. */
export const raftLogRowSchema = lazyValue(() =>
  z.object({
    index: logIndexSchema,
    term: raftTermSchema,
    kind: z.enum(['noop', 'command', 'config']),
    time: wallClockTimeSchema,
    text: shortTextSchema.describe(
      'A short form of the command. It may be cut, and is not escaped for a terminal.',
    ),
    isCompacted: z.boolean().optional().describe('True if compacted values are left out.'),
    members: z
      .object({ voters: nodeIds, outgoing: nodeIds, learners: nodeIds })
      .optional()
      .describe(
        'The members that an entry of kind config defines; outgoing: the old voters of a joint configuration.',
      ),
    commands: z
      .array(loggedCommand())
      .optional()
      .describe(
        'The commands that `text` names, as fields. Of a large batch, these are only the first.',
      ),
    putCount: nonNegativeIntSchema.optional().describe('The number of puts of a `kv.putAll`.'),
    sequences: z
      .array(nonNegativeIntSchema)
      .optional()
      .describe('For a batch, those of all its writes; `request` names the first.'),
    request: z
      .object({ session: nonNegativeIntSchema, sequence: nonNegativeIntSchema })
      .nullable()
      .describe(
        'Identifies a write within its session; a retry has the same value. Null without a session.',
      ),
  }),
);
