/**
 * The format of a recording's lines, and how they restore cluster statuses. Recordings are
 * untrusted: every line is validated.
 */

import { z } from 'zod';
import { CONNECT_FAILURE_CAUSES } from '../../base/errors.ts';
import {
  type Inferred,
  nodeIdSchema,
  nonNegativeIntSchema,
  raftTermSchema,
  shortTextSchema,
} from '../../base/field-schemas.ts';
import { LIMITS } from '../../base/limits.ts';
import { lazyValue } from '../../base/once.ts';
import { traceRecordsSchema } from '../../protocol/calls/trace-methods.ts';
import { EXIT_CAUSES } from '../../protocol/process/exit-causes.ts';
import { raftEventSchema } from '../../protocol/status/event-schema.ts';
import { addressAnswerSchema } from '../../protocol/status/link-schema.ts';
import { memberStatusSchema } from '../../protocol/status/status-schema.ts';
import type { ClusterEvent, ClusterStatus, ObservedNode } from '../driver.ts';
import { parseStoredFault } from '../faults/active-fault.ts';
import type { ClusterFaultKind } from '../faults/cluster-faults.ts';
import { addEventFacts, addNodeFacts, addStatusFacts } from '../status/add-facts.ts';
import { recordedChecksSchema } from './checks-recorder.ts';

/** Wall-clock milliseconds since 1970. */
const time = z.number();
const words = z.string().max(16_384);
/**
 * The kind of a recorded fault may be any short text: kinds that only newer versions know are shown
 * by their command.
 */
const faultKind = z.custom<ClusterFaultKind>(
  (value) => typeof value === 'string' && value.length <= 32,
);
/** The loader replaces a cause that only newer versions know. */
const failureCause = lazyValue(() => z.enum(CONNECT_FAILURE_CAUSES).optional().catch(undefined));

const storedFault = lazyValue(() =>
  z.object({
    id: nonNegativeIntSchema,
    kind: faultKind,
    command: words,
    nodes: z.array(nodeIdSchema).max(64),
    since: time,
    until: time.nullable(),
    owner: shortTextSchema,
    former: z.object({ command: words, until: time.nullable() }).optional(),
  }),
);

const event = lazyValue(() =>
  z
    .object({
      seq: z.int(),
      time,
      node: nodeIdSchema.nullable(),
      kind: z.enum([
        'role',
        'election',
        'vote',
        'log',
        'process',
        'fault',
        'request',
        'command',
        'note',
      ]),
      severity: z.enum(['info', 'warn', 'error']),
      text: words,
      fault: nonNegativeIntSchema.nullable(),
      action: shortTextSchema.optional(),
      change: z
        .enum([
          'killed',
          'paused',
          'unreachable',
          'ended',
          'started',
          'resumed',
          'connected',
          'healed',
        ])
        .optional(),
      nodes: z.array(nodeIdSchema).max(64).readonly().optional(),
      lengthMs: z.number().optional(),
      healedFault: words.optional(),
      raft: raftEventSchema().optional(),
    })
    .transform(
      ({ raft, ...event }): ClusterEvent =>
        addEventFacts(raft === undefined ? event : { ...event, raft }),
    ),
);

/**
 * What has changed about a node since the previous frame. Null: the value is unknown now, or does
 * not exist.
 */
const nodeChange = lazyValue(() =>
  z.object({
    id: nodeIdSchema,
    url: shortTextSchema.optional(),
    pid: z.int().nullable().optional(),
    state: z.enum(['up', 'down', 'paused']).optional(),
    /**
     * When the node's newest data arrived, as wall-clock time: monotonic times mean nothing to
     * another process.
     */
    seen: time.nullable().optional(),
    /** Only the fields that changed. */
    status: z.looseObject({}).nullable().optional(),
    database: z
      .object({
        usedBytes: nonNegativeIntSchema,
        allocatedBytes: nonNegativeIntSchema,
        quotaBytes: z.number().nullable(),
      })
      .nullable()
      .optional(),
    alarms: z
      .array(z.enum(['no-space', 'corrupt']))
      .max(8)
      .optional(),
    silence: words.nullable().optional(),
    unknown: words.nullable().optional(),
    failureCause: failureCause(),
    exitReason: words.nullable().optional(),
    exitCause: z.enum(EXIT_CAUSES).optional().catch(undefined),
    route: z
      .object({
        via: shortTextSchema,
        isUnsupported: z.boolean().optional(),
        directFailure: words.optional(),
        directCause: failureCause(),
      })
      // In an old recording, `isUnsupported` marks a node that has not relayed anything.
      .transform(({ isUnsupported, ...route }) => (isUnsupported === true ? null : route))
      .nullable()
      .optional(),
    answer: addressAnswerSchema().nullable().optional(),
    /** Optional fields that the node's status has lost. */
    gone: z.array(shortTextSchema).max(64).optional(),
  }),
);
export type RecordedNodeChange = Inferred<typeof nodeChange>;

const databases = lazyValue(() =>
  z.object({
    formerAlarms: z
      .array(z.object({ memberId: shortTextSchema, alarm: z.enum(['no-space', 'corrupt']) }))
      .optional(),
    comparison: z
      .object({
        groups: z.array(z.object({ nodes: z.array(nodeIdSchema), data: words })),
        skipped: z.array(z.object({ node: nodeIdSchema, reason: words })),
      })
      .optional(),
  }),
);

/**
 * The fields of the cluster status that changed. A key frame holds all fields, so reading can start
 * there.
 */
const frame = lazyValue(() =>
  z.object({
    time,
    key: z.literal(true).optional(),
    cluster: z
      .object({
        name: shortTextSchema,
        dir: shortTextSchema.nullable(),
        leader: nodeIdSchema.nullable(),
        term: raftTermSchema,
        order: z.array(nodeIdSchema).max(64),
        databases: databases().optional(),
      })
      .optional(),
    nodes: z.array(nodeChange()).max(64).optional(),
    faults: z.array(storedFault()).max(1_024).optional(),
    events: z.array(event()).max(LIMITS.eventRing).optional(),
    checks: recordedChecksSchema().optional(),
    /** A part of the message trace. These frames come last and hold nothing else. */
    trace: z.object({ records: traceRecordsSchema(), omitted: nonNegativeIntSchema }).optional(),
  }),
);
export type RecordingFrame = Inferred<typeof frame>;

export function parseRecordingFrame(line: string): RecordingFrame {
  return frame().parse(JSON.parse(line));
}

/**
 * Returns the cluster status after a frame of a recording. `before` is the status before it, or
 * null for a key frame. `seenAt` of the result is wall-clock time, in milliseconds since 1970.
 * Throws a ZodError if a node's status is incomplete.
 */
export function applyRecordingFrame(
  before: ClusterStatus | null,
  { cluster, nodes = [], faults }: RecordingFrame,
): ClusterStatus {
  const known = new Map<string, ObservedNode>((before?.nodes ?? []).map((node) => [node.id, node]));
  for (const change of nodes) {
    known.set(change.id, applyChange(known.get(change.id) ?? null, change));
  }

  const order = cluster?.order ?? before?.nodes.map(({ id }) => id) ?? [];
  return {
    name: cluster?.name ?? before?.name ?? '',
    dir: cluster === undefined ? (before?.dir ?? null) : cluster.dir,
    leader: cluster === undefined ? (before?.leader ?? null) : cluster.leader,
    term: cluster?.term ?? before?.term ?? NO_TERM,
    nodes: order.flatMap((id) => known.get(id) ?? []),
    faults: faults?.map(parseStoredFault) ?? before?.faults ?? [],
    ...((cluster ?? before)?.databases !== undefined && {
      databases: (cluster ?? before)?.databases,
    }),
  };
}

const NO_TERM = raftTermSchema.parse(0);

function applyChange(old: ObservedNode | null, change: RecordedNodeChange): ObservedNode {
  const { id, url, pid, state, seen, status } = change;
  const {
    alarms = old?.alarms,
    database = old?.database,
    silence = old?.silence,
    unknown = old?.unknown,
  } = change;

  const {
    answer = old?.answer,
    exitReason = old?.exitReason,
    route = old?.route,
    gone = [],
  } = change;

  // `awaitedPeers` may have been read from `waitsFor`, and must not outlast it.
  const isNewWait = gone.includes('waitsFor') || status?.['waitsFor'] !== undefined;
  const outdated = isNewWait ? [...gone, 'awaitedPeers'] : gone;
  const unchanged = Object.fromEntries(
    Object.entries(old?.status ?? {}).filter(([name]) => !outdated.includes(name)),
  );

  const parsed =
    status == null ? null : addStatusFacts(memberStatusSchema().parse({ ...unchanged, ...status }));
  const isNewFailure = change.silence !== undefined || change.unknown !== undefined;
  return addNodeFacts({
    id,
    url: url ?? old?.url ?? '',
    pid: pid === undefined ? (old?.pid ?? null) : pid,
    state: state ?? old?.state ?? 'down',
    seenAt: seen === undefined ? (old?.seenAt ?? null) : seen,
    status: status === undefined ? (old?.status ?? null) : parsed,
    ...(database == null ? {} : { database }),
    ...(alarms === undefined ? {} : { alarms }),
    ...(silence == null ? {} : { silence }),
    ...(unknown == null ? {} : { unknown }),
    ...(exitReason == null ? {} : { exitReason }),
    ...(route == null ? {} : { route }),
    ...(answer == null ? {} : { answer }),
    failureCause: isNewFailure ? change.failureCause : old?.failureCause,
    exitCause: change.exitReason === undefined ? old?.exitCause : change.exitCause,
  });
}
