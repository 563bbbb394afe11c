/** The RPC method and the notification of the message trace. */

import { z } from 'zod';
import {
  finiteNumberSchema,
  logIndexSchema,
  nodeIdSchema,
  nonNegativeIntSchema,
  raftTermSchema,
  shortTextSchema,
} from '../../base/field-schemas.ts';
import { LIMITS } from '../../base/limits.ts';
import { lazyValue } from '../../base/once.ts';
import { electionCauseSchema } from '../status/event-schema.ts';
import { MESSAGE_KINDS, type TraceRecord } from '../status/trace.ts';
import { method } from './lazy-method.ts';

export const traceRecordSchema = lazyValue(() => {
  const word = z.string().max(64);
  const stamp = {
    time: finiteNumberSchema.describe('Milliseconds since 1970 on the reporting node.'),
    isElection: z.boolean().describe('Part of an election, so never left out.'),
  };

  const message = z.object({
    kind: word.describe(`${MESSAGE_KINDS.join(', ')}.`),
    from: nodeIdSchema,
    to: nodeIdSchema,
    fields: z
      .record(word, z.union([finiteNumberSchema, z.boolean(), word, z.null()]))
      .describe('As in the `raft.` notification, without data. `entries` is their number.'),
    id: nonNegativeIntSchema.optional().describe('Only in a simulated cluster.'),
  });

  const receiver = z.object({
    role: word,
    term: raftTermSchema,
    votedFor: nodeIdSchema.nullable(),
    lastIndex: logIndexSchema,
    lastTerm: raftTermSchema,
    commitIndex: logIndexSchema,
  });

  return z.discriminatedUnion('type', [
    z.object({ type: z.literal('sent'), ...stamp, message }),
    z.object({ type: z.literal('dropped'), ...stamp, message, reason: word }),
    z.object({ type: z.literal('received'), ...stamp, message, verdict: word, receiver }),
    z.object({
      type: z.literal('role'),
      ...stamp,
      node: nodeIdSchema,
      role: word,
      term: raftTermSchema,
      reason: shortTextSchema,
      cause: electionCauseSchema(),
    }),
  ]);
});

export const traceRecordsSchema = lazyValue(() =>
  z.array<z.ZodType<TraceRecord>>(traceRecordSchema()).max(LIMITS.traceRecords),
);

export const TRACE_METHOD_SPECS = {
  'trace.subscribe': method({
    params: () =>
      z.strictObject({
        detail: z
          .enum(['elections', 'all'])
          .describe('`all` adds the other messages, sampled under load.'),
        after: finiteNumberSchema.optional().describe('Leaves out kept records up to this time.'),
      }),
    result: () =>
      z.object({
        records: traceRecordsSchema().describe(
          'The newest elections, in the first answer on a connection.',
        ),
      }),
    role: 'admin',
    summary:
      'Sends `trace.records` notifications on this connection from now on; replaces an earlier subscription.',
    errors: [],
  }),
  'trace.records': method({
    params: () =>
      z.object({
        node: nodeIdSchema,
        records: traceRecordsSchema(),
        omitted: nonNegativeIntSchema.describe(
          'Sent messages that were left out since the last notification.',
        ),
        isComplete: z
          .boolean()
          .optional()
          .describe('False if any subscribed record was left out since then.'),
      }),
    result: null,
    role: 'server',
    summary: 'The Raft messages that the node sent, dropped and handled, and its changes of role.',
    errors: [],
  }),
} as const;
