/** The schemas of a node's events. After a change, run `npm run generate:status-types`. */
import { z } from 'zod';
import {
  finiteNumberSchema,
  logIndexSchema,
  nodeIdSchema,
  nonNegativeIntSchema,
  raftTermSchema,
  shortTextSchema,
  wallClockTimeSchema,
} from '../../base/field-schemas.ts';
import { LIMITS } from '../../base/limits.ts';
import { lazyValue } from '../../base/once.ts';
import { PLAIN_SENTENCES, type PlainKind } from '../../base/text/election-reason.ts';
import { VOTE_REFUSAL_REASONS } from '../raft/messages.ts';
import { memberStatusSchema, nodeIds, roleField } from './status-schema.ts';

const refusalField = z.enum(VOTE_REFUSAL_REASONS);

const ballot = {
  term: raftTermSchema,
  preVote: z.boolean(),
  granted: z.boolean(),
  refusal: refusalField.nullable(),
};

export const electionCauseSchema = lazyValue(() =>
  z
    .discriminatedUnion('kind', [
      z.object({ kind: z.enum(Object.keys(PLAIN_SENTENCES) as PlainKind[]) }),
      z.object({
        kind: z.enum(['connection-closed', 'leader-gone', 'transfer', 'rival-won']),
        leader: nodeIdSchema,
      }),
      z.object({ kind: z.literal('leader-heard'), leader: nodeIdSchema, term: finiteNumberSchema }),
      z.object({
        kind: z.literal('leader-silent'),
        leader: nodeIdSchema,
        silenceMs: finiteNumberSchema,
      }),
      z.object({ kind: z.enum(['majority-silent', 'disk-silent']), silenceMs: finiteNumberSchema }),
      z.object({
        kind: z.enum(['newer-term', 'newer-candidate']),
        peer: nodeIdSchema,
        term: finiteNumberSchema,
      }),
      z.object({
        kind: z.enum(['pre-vote-won', 'elected', 'refused']),
        voters: nodeIds.readonly(),
      }),
      z.object({
        kind: z.enum(['removed', 'awaits-addition', 'awaits-leader', 'not-a-member', 'asks-again']),
        node: nodeIdSchema,
      }),
      z.object({
        kind: z.enum(['awaits-answers', 'awaits-repair']),
        node: nodeIdSchema,
        peers: nodeIds.readonly(),
      }),
      z.object({
        kind: z.literal('majority-empty'),
        empty: nodeIds.readonly(),
        memberCount: nonNegativeIntSchema,
      }),
      z.object({
        kind: z.enum(['former-down', 'former-unknown', 'former-cut-off', 'former-running']),
        leader: nodeIdSchema,
      }),
      z.object({
        kind: z.literal('former-slow'),
        leader: nodeIdSchema,
        syncMs: finiteNumberSchema,
      }),
    ])
    .optional()
    // A kind of a later release must not make the whole event invalid.
    .catch(undefined)
    .describe('The facts that `reason` states. Later releases may add kinds.'),
);

export const raftEventSchema = lazyValue(() =>
  z.discriminatedUnion('type', [
    z.object({
      type: z.literal('role'),
      role: roleField,
      term: raftTermSchema,
      leader: nodeIdSchema.nullable(),
      reason: shortTextSchema,
      cause: electionCauseSchema(),
    }),
    z.object({
      type: z.literal('election'),
      term: raftTermSchema,
      preVote: z.boolean(),
      reason: shortTextSchema,
      cause: electionCauseSchema(),
    }),
    z.object({ type: z.literal('vote-cast'), to: nodeIdSchema, ...ballot }),
    z.object({ type: z.literal('vote-received'), from: nodeIdSchema, ...ballot }),
    z.object({
      type: z.literal('truncated'),
      from: logIndexSchema,
      to: logIndexSchema,
      leader: nodeIdSchema,
    }),
    z.object({
      type: z.literal('repair'),
      since: raftTermSchema,
      state: z.enum(['begun', 'done']),
    }),
    z.object({
      type: z.literal('snapshot'),
      index: logIndexSchema,
      state: z.enum(['taken', 'installed', 'sending']),
      peer: nodeIdSchema.nullable(),
    }),
    z.object({
      type: z.literal('transfer'),
      to: nodeIdSchema,
      state: z.enum(['started', 'sent', 'aborted']),
    }),
  ]),
);

const numbered = {
  seq: nonNegativeIntSchema.describe('Counts the events of one process from 1, without gaps.'),
  node: nodeIdSchema,
  time: wallClockTimeSchema,
};

export const nodeEventSchema = lazyValue(() =>
  z.discriminatedUnion('topic', [
    z.object({ topic: z.literal('raft'), ...numbered, event: raftEventSchema() }),
    z.object({
      topic: z.literal('status'),
      node: nodeIdSchema,
      time: wallClockTimeSchema,
      status: memberStatusSchema(),
    }),
    z.object({ topic: z.literal('fault'), ...numbered, text: shortTextSchema }),
    z.object({
      topic: z.literal('lease'),
      ...numbered,
      seq: nonNegativeIntSchema.describe('Counts the events of this topic alone, from 1.'),
      count: nonNegativeIntSchema.describe('How many leases have expired in quick succession.'),
      lease: nonNegativeIntSchema.describe('The id of the last of them.'),
      locks: z
        .array(shortTextSchema)
        .max(LIMITS.locksPerEvent)
        .describe('The locks and elections that they held, as far as the token may read them.'),
      hasMoreLocks: z.boolean().describe('Whether they held more locks than one event can name.'),
    }),
  ]),
);

export const nodeEventTopicSchema = z.enum(['raft', 'status', 'fault', 'lease']);
