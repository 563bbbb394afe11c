/**
 * The RPC methods behind `recover --live` and `restore --live` (docs/decisions/0013-recovery.md).
 */
import { z } from 'zod';
import {
  nonNegativeIntSchema as count,
  createUrlSchema,
  type Inferred,
  logIndexSchema,
  nodeIdSchema,
  raftTermSchema,
} from '../../base/field-schemas.ts';
import { LIMITS } from '../../base/limits.ts';
import { lazyValue } from '../../base/once.ts';
import { haltSchema, lifeSchema } from '../status/status-schema.ts';
import { method } from './lazy-method.ts';
import { lineageSchema } from './lineage-schema.ts';

export const clusterIdSchema = lazyValue(() => z.string().regex(/^[0-9a-f]{32}$/));
const entryIdSchema = lazyValue(() => z.object({ index: logIndexSchema, term: raftTermSchema }));
const nodeIdsSchema = lazyValue(() => z.array(nodeIdSchema).readonly());
const memberSchema = lazyValue(() =>
  z.object({ id: nodeIdSchema, url: createUrlSchema('ws', 'wss') }),
);

export const successorSchema = lazyValue(() =>
  z.object({
    clusterId: clusterIdSchema(),
    origin: count.describe('Its first index and revision. A later cluster has a higher origin.'),
    founder: memberSchema(),
    keys: count,
    backupHash: z
      .string()
      .max(64)
      .optional()
      .describe('The hash of the keys, if they came from a backup.'),
  }),
);

export const departureSchema = lazyValue(() =>
  z.object({
    attempt: clusterIdSchema().describe('A random id, which becomes that of the new cluster.'),
    after: count.describe('The node joins only a cluster with a higher origin.'),
  }),
);

const stateSchema = lazyValue(() =>
  z.object({
    id: nodeIdSchema,
    clusterName: z.string(),
    configuredId: clusterIdSchema().describe('The cluster id in node.json.'),
    successor: successorSchema().optional().describe('The cluster that the node runs in instead.'),
    departure: departureSchema().optional().describe('Present if the node has left its cluster.'),
    life: lifeSchema.optional(),
    disk: z.enum(['whole', 'damaged', 'diverged', 'empty']),
    halt: haltSchema().shape.cause.optional(),
    isReplaced: z
      .boolean()
      .optional()
      .describe('Whether its data are from before a restore or a recovery.'),
    leader: nodeIdSchema.nullable(),
    term: raftTermSchema,
    last: entryIdSchema(),
    lastTime: z.number().nullable().describe('Null if the last entry is compacted.'),
    commitIndex: logIndexSchema,
    terms: z
      .array(entryIdSchema())
      .readonly()
      .describe('The first entry of each recent term in the log.'),
    lineage: lineageSchema().describe(
      'For each recent term with committed entries: the term, two indexes and a checksum.',
    ),
    keys: count,
    leases: count.optional(),
    revision: count,
    hasUnappliedWrites: z.boolean(),
    quotaBytes: count.nullable(),
    configuration: z.object({
      voters: nodeIdsSchema(),
      outgoing: nodeIdsSchema(),
      learners: nodeIdsSchema(),
      joining: nodeIdsSchema(),
      removed: nodeIdsSchema(),
    }),
    members: z.array(memberSchema()).readonly(),
    keptIn: z
      .string()
      .optional()
      .describe('The folder with the data from before the last recovery.'),
  }),
);

/** A cluster that a restore or a recovery over the network has begun. */
export type Successor = Inferred<typeof successorSchema>;
export type RecoveryState = Inferred<typeof stateSchema>;

const ERRORS = ['MEMBERSHIP_REFUSED', 'STORAGE_FULL', 'SHUTTING_DOWN'] as const;

export const RECOVERY_METHOD_SPECS = {
  'recovery.state': method({
    params: () => z.strictObject({}),
    result: stateSchema,
    role: 'admin',
    summary: "Describes this node's log and members for a restore or a recovery.",
    errors: ['MEMBERSHIP_REFUSED'],
  }),
  'recovery.upload': method({
    params: () => z.strictObject({ attempt: clusterIdSchema(), offset: count, bytes: z.base64() }),
    result: () => z.object({}),
    role: 'admin',
    summary:
      'Loads the next part of a backup into memory, where it stays until the connection closes.',
    errors: ERRORS,
  }),
  'recovery.leave': method({
    params: () =>
      z.strictObject({
        ...departureSchema().shape,
        replaces: clusterIdSchema().describe("The node's last attempt, or else its cluster id."),
      }),
    result: stateSchema,
    role: 'admin',
    summary: 'Halts this node, also across restarts, until it can join a new cluster.',
    errors: ERRORS,
  }),
  'recovery.found': method({
    params: () =>
      z.strictObject({
        attempt: clusterIdSchema(),
        last: entryIdSchema()
          .nullable()
          .describe("The end of the node's log; null to use the uploaded backup."),
        highest: entryIdSchema().describe(
          'The highest index or revision, and the highest term, of all members.',
        ),
        now: count,
        members: z.array(memberSchema()).min(1).max(LIMITS.maxNodes),
        learners: nodeIdsSchema().describe('The members that are not promoted.'),
        removed: nodeIdsSchema(),
      }),
    result: () => z.object({}),
    role: 'admin',
    summary:
      'Begins a new cluster on this node. The caller must have made sure that the old one cannot continue.',
    errors: ERRORS,
  }),
} as const;

export type RecoveryMethod = keyof typeof RECOVERY_METHOD_SPECS;

export const clusterIdOf = ({
  configuredId,
  successor,
}: Pick<RecoveryState, 'configuredId' | 'successor'>): string =>
  successor?.clusterId ?? configuredId;
