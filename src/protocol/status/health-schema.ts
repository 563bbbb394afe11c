/**
 * The schemas of what a node reports about its process, its files and its machine. After a change,
 * run `npm run generate:status-types`.
 */

import { z } from 'zod';
import {
  finiteNumberSchema,
  nodeIdSchema,
  nonNegativeIntSchema,
  shortTextSchema,
} from '../../base/field-schemas.ts';
import { lazyValue } from '../../base/once.ts';

export const loggedError = lazyValue(() =>
  z.object({
    agoMs: nonNegativeIntSchema,
    text: shortTextSchema,
    peer: shortTextSchema.optional().describe('The peer that a line of the log is about.'),
  }),
);

export const startProblem = lazyValue(() =>
  z.object({
    topic: z.enum(['configuration', 'certificate', 'address', 'data', 'room']),
    level: z
      .enum(['fatal', 'error', 'warning', 'note'])
      .describe(
        '`fatal`: the node cannot start. `error`: it may start, but cannot do its work. `note`: it may be intended.',
      ),
    text: shortTextSchema,
    remedy: shortTextSchema.optional(),
    isUnfinished: z
      .boolean()
      .optional()
      .describe('This part of the check has timed out or failed, and so has found nothing.'),
  }),
);

export const resolvedName = lazyValue(() =>
  z.object({
    host: shortTextSchema,
    ips: z.array(shortTextSchema),
    error: shortTextSchema.optional(),
    isUnfinished: z.boolean().optional().describe('The lookup has timed out.'),
  }),
);

export const nodeCheckSchema = lazyValue(() =>
  z.object({
    problems: z.array(startProblem()),
    names: z
      .array(resolvedName())
      .describe("The members' host names, as the node's machine resolves them."),
    errors: z
      .array(loggedError())
      .describe('The last warnings, errors and refused handshakes of its log, oldest first.'),
    oldMachines: z
      .array(z.object({ id: nodeIdSchema, url: shortTextSchema }))
      .optional()
      .describe(
        'The halted nodes of another cluster whose handshakes it has refused in the last ten seconds.',
      ),
  }),
);

export const endedRunSchema = lazyValue(() =>
  z.object({
    startedAt: finiteNumberSchema,
    end: z
      .enum(['stopped', 'failed', 'killed'])
      .describe(
        '`failed`: a fatal error. `killed`: it left no word, as after SIGKILL or a power failure.',
      ),
    isOutOfMemory: z
      .boolean()
      .optional()
      .describe(
        "The kernel killed a process of the node's cgroup for lack of memory before the next start.",
      ),
  }),
);

export const fatalErrorSchema = lazyValue(() =>
  z.object({ time: finiteNumberSchema, error: shortTextSchema }),
);

export const restartReport = lazyValue(() =>
  z.object({
    count: nonNegativeIntSchema,
    runs: z.array(endedRunSchema()).max(64).describe('The latest former processes, oldest first.'),
    startedAt: finiteNumberSchema.describe(
      'When the present process began to serve, in milliseconds since 1970.',
    ),
    lastFatal: fatalErrorSchema().optional(),
  }),
);

/**
 * Sizes are not limited to safe integers, since some file systems report the largest number that
 * they can.
 */
export const diskSpace = lazyValue(() =>
  z.object({
    dir: shortTextSchema,
    freeBytes: finiteNumberSchema,
    totalBytes: finiteNumberSchema,
    freeInodes: finiteNumberSchema
      .optional()
      .describe('Absent if the file system has no fixed number of inodes.'),
    totalInodes: finiteNumberSchema.optional(),
  }),
);

export const damagedFile = lazyValue(() =>
  z.object({ file: shortTextSchema, detail: shortTextSchema }),
);

export const fileCheckReport = lazyValue(() =>
  z.object({
    checkedAt: finiteNumberSchema
      .optional()
      .describe('When the last pass over the files ended. Absent during the first.'),
    damaged: z.array(damagedFile()),
  }),
);

export const groupMemory = lazyValue(() =>
  z.object({
    group: shortTextSchema,
    usedBytes: finiteNumberSchema.describe('Without the memory that the kernel can drop.'),
    limitBytes: finiteNumberSchema,
  }),
);

export const tcpCounters = lazyValue(() =>
  z.object({
    sent: nonNegativeIntSchema,
    resent: nonNegativeIntSchema,
    outOfOrder: nonNegativeIntSchema.describe(
      'A link that is cut causes retransmissions too, but none of these.',
    ),
  }),
);

/** What the process observes about itself and its machine. Simulated nodes report none of it. */
export const healthFields = () => ({
  restarts: restartReport()
    .optional()
    .describe(
      'The number of former processes with this data folder, how the latest have ended, and the last fatal error.',
    ),
  space: diskSpace()
    .optional()
    .describe(
      'The file system of the data folder. Totals leave out what is reserved for the superuser, as `df` does.',
    ),
  fileCheck: fileCheckReport()
    .optional()
    .describe("The result of the background check of the node's files."),
  groupMemory: groupMemory()
    .optional()
    .describe(
      'The cgroup with the lowest memory limit, if there is one, and the memory of all its processes.',
    ),
  tcp: tcpCounters()
    .optional()
    .describe(
      'The TCP segments that the machine has sent, repeated, and received after a gap in the last ten seconds.',
    ),
  scheduling: z
    .object({ runningShare: finiteNumberSchema, waitingShare: finiteNumberSchema })
    .optional()
    .describe(
      'The shares of the last half minute in which the main thread ran, and waited for a processor. Only on Linux.',
    ),
  stalledShare: finiteNumberSchema
    .optional()
    .describe(
      'The share of the last half minute in which the process would have made a ping late.',
    ),
});
