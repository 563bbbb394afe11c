/**
 * Schemas of the Raft messages between peers, with the names of the Raft paper (figure 2). All are
 * notifications.
 */
import { z } from 'zod';
import {
  createBoundedTextSchema,
  logIndexSchema,
  nodeIdSchema,
  nonNegativeIntSchema,
  positiveIntSchema,
  raftTermSchema,
} from '../../base/field-schemas.ts';
import { LIMITS } from '../../base/limits.ts';
import { lazyValue } from '../../base/once.ts';
import { RAFT_DISK_DATA_STATES, VOTE_REFUSAL_REASONS } from '../raft/messages.ts';
import { method } from './lazy-method.ts';

const routed = { from: nodeIdSchema, to: nodeIdSchema, term: raftTermSchema };

const included = { lastIncludedIndex: logIndexSchema, lastIncludedTerm: raftTermSchema };

/** A release number, such as `0.1.0` or `0.2.0-rc.1`. */
const RELEASE_PATTERN = /^\d+\.\d+\.\d+[!-~]{0,32}$/;

/**
 * Maximum length of a snapshot piece as base64, which encodes 3 bytes as 4 characters. A longer one
 * is refused.
 */
const MAX_PIECE_BASE64_LENGTH = 4 * Math.ceil(LIMITS.snapshotPieceBytes / 3);

/**
 * The data of a log entry must be well-formed Unicode: a lone surrogate would change when it is
 * written to disk as UTF-8.
 */
const entryData = createBoundedTextSchema(LIMITS.recordBytes);

const entryTuple = lazyValue(() =>
  z
    .union([
      z.tuple([positiveIntSchema, nonNegativeIntSchema]),
      z.tuple([positiveIntSchema, nonNegativeIntSchema, entryData]),
      z.tuple([positiveIntSchema, nonNegativeIntSchema, entryData, z.literal('config')]),
      z.tuple([
        positiveIntSchema,
        nonNegativeIntSchema,
        z.base64().max((LIMITS.recordBytes / 3) * 4),
        z.literal('base64'),
      ]),
    ])
    .describe(
      '[term, time] for a no-op, [term, time, data] for a command, [term, time, data, "config"] for a configuration, [term, time, data, "base64"] for a command whose JSON does not fit into a frame.',
    ),
);

const peer = { result: null, role: 'peer', errors: [] } as const;

export const RAFT_METHOD_SPECS = {
  'raft.hello': method({
    ...peer,
    params: () =>
      z.looseObject({
        ...routed,
        incarnation: nonNegativeIntSchema.describe('Chosen at random when the sender started.'),
        round: nonNegativeIntSchema.describe(
          'How often the sender has queried all members since it started.',
        ),
        answers: nonNegativeIntSchema
          .nullable()
          .describe('The incarnation of the receiver, if the sender has heard it.'),
        answeredRound: nonNegativeIntSchema.describe(
          'The round of the receiver that this answers; 0 for none.',
        ),
        asks: z.boolean().describe('Whether the receiver should answer with a hello of its own.'),
        electionMs: nonNegativeIntSchema.describe('The shortest election timeout of the sender.'),
        disk: z
          .enum(RAFT_DISK_DATA_STATES)
          .describe(
            'Whether the disk was never written, has lost log entries that are not restored yet, or is intact.',
          ),
        lastIndex: logIndexSchema,
        lastTerm: raftTermSchema,
        leads: z.boolean().describe('The sender leads `term`.'),
        features: z.array(z.string()).describe('The kinds of entries that the sender understands.'),
        version: z.string().regex(RELEASE_PATTERN).describe('Release of the sender.'),
        members: z
          .looseObject({
            voters: z.array(nodeIdSchema),
            outgoing: z.array(nodeIdSchema),
            learners: z.array(nodeIdSchema),
          })
          .nullable()
          .describe(
            'For a receiver whose disk is empty or misses entries: the newest configuration in the log of the sender.',
          ),
        membersSince: logIndexSchema.describe('The entry that this configuration is from.'),
        isFirstStart: z
          .boolean()
          .describe(
            'A majority has confirmed that the receiver is a learner: its empty disk never held a vote.',
          ),
      }),
    summary:
      'Describes a member, once after each start. A release ignores fields that it does not know.',
  }),
  'raft.requestVote': method({
    ...peer,
    params: () =>
      z.strictObject({
        ...routed,
        lastLogIndex: logIndexSchema,
        lastLogTerm: raftTermSchema,
        preVote: z.boolean(),
        transfer: z.boolean(),
      }),
    summary: 'Asks for a vote, or with `preVote` whether one would be given (dissertation §9.6).',
  }),
  'raft.requestVoteReply': method({
    ...peer,
    params: () =>
      z.strictObject({
        ...routed,
        preVote: z.boolean(),
        voteGranted: z.boolean(),
        refusal: z.enum(VOTE_REFUSAL_REASONS).nullable(),
      }),
    summary: 'Grants or refuses a vote, and says why.',
  }),
  'raft.appendEntries': method({
    ...peer,
    params: () =>
      z.strictObject({
        ...routed,
        prevLogIndex: logIndexSchema,
        prevLogTerm: raftTermSchema,
        entries: z
          .array(entryTuple())
          .max(LIMITS.appendEntries)
          .describe('Contiguous after prevLogIndex.'),
        leaderCommit: logIndexSchema,
        readRound: nonNegativeIntSchema,
      }),
    summary: 'Replicates entries; without entries it is the heartbeat.',
  }),
  'raft.appendEntriesReply': method({
    ...peer,
    params: () =>
      z.strictObject({
        ...routed,
        matchIndex: logIndexSchema.nullable(),
        hintIndex: logIndexSchema,
        hintTerm: raftTermSchema,
        readRound: nonNegativeIntSchema,
      }),
    summary:
      'Reports how far the logs are known to be equal; null when prevLogIndex did not match.',
  }),
  'raft.stateHash': method({
    ...peer,
    params: () =>
      z.strictObject({
        ...routed,
        index: logIndexSchema.describe('An applied entry; `term` is its term.'),
        hash: nonNegativeIntSchema.describe('The hash of the state after that entry.'),
        asks: z.boolean().describe('Whether the receiver should answer with its own hash.'),
      }),
    summary:
      'Reports the hash of a state, which must be equal on all members (docs/decisions/0010-divergence.md).',
  }),
  'raft.leasePromise': method({
    ...peer,
    params: () =>
      z.strictObject({
        ...routed,
        readRound: nonNegativeIntSchema,
        boundMs: nonNegativeIntSchema.describe(
          'Counted from when the leader was heard in that round.',
        ),
      }),
    summary:
      'A voter grants no vote for this many milliseconds, since a lease of the leader may depend on it.',
  }),
  'raft.readIndex': method({
    ...peer,
    params: () =>
      z.strictObject({
        ...routed,
        read: nonNegativeIntSchema.describe('The id of the request; never used twice by a node.'),
      }),
    summary:
      'A follower asks for an index at which it may answer linearizable reads (dissertation §6.4).',
  }),
  'raft.readIndexReply': method({
    ...peer,
    params: () =>
      z.strictObject({ ...routed, read: nonNegativeIntSchema, index: logIndexSchema.nullable() }),
    summary:
      'Returns the commit index, confirmed by a quorum; null if no quorum confirmed it in time.',
  }),
  'raft.timeoutNow': method({
    ...peer,
    params: () => z.strictObject(routed),
    summary: 'Leadership transfer: start an election at once (dissertation §3.10).',
  }),
  'raft.installSnapshot': method({
    ...peer,
    params: () =>
      z.strictObject({
        ...routed,
        ...included,
        sizeBytes: positiveIntSchema
          .max(LIMITS.snapshotBytes)
          .describe('The size of the whole snapshot, including its history.'),
        historyBytes: positiveIntSchema
          .optional()
          .describe('How many of these bytes, at the end, are the history file.'),
        hash: z
          .string()
          .regex(/^[0-9a-f]{64}$/)
          .describe(
            'SHA-256 over the snapshot without its footer: equal hashes mean equal snapshots.',
          ),
        offset: nonNegativeIntSchema.describe('Where this piece begins, in bytes.'),
        data: z
          .base64()
          .min(1)
          .max(MAX_PIECE_BASE64_LENGTH)
          .describe(
            `Up to ${LIMITS.snapshotPieceBytes} bytes. A peer with protocol 2 gets a binary frame instead: the notification without this field, a line feed, and the bytes.`,
          ),
      }),
    summary:
      'One piece of a snapshot, for a follower that needs entries which the leader has compacted (Raft §7).',
  }),
  'raft.installSnapshotReply': method({
    ...peer,
    params: () =>
      z.strictObject({
        ...routed,
        ...included,
        nextOffset: nonNegativeIntSchema.describe('Where the next piece should begin.'),
      }),
    summary:
      'Asks for the next piece. raft.appendEntriesReply reports that the snapshot is installed.',
  }),
};
