/**
 * The schemas of what a node reports about its connections to its peers. After a change, run
 * `npm run generate:status-types`.
 */

import { z } from 'zod';
import {
  finiteNumberSchema,
  nodeIdSchema,
  nonNegativeIntSchema,
  shortTextSchema,
} from '../../base/field-schemas.ts';
import { lazyValue } from '../../base/once.ts';
import { loggedError } from './health-schema.ts';

export const processAddress = lazyValue(() =>
  z.object({
    url: shortTextSchema.describe('The address in its own node.json, which clones share.'),
    ip: shortTextSchema.describe('The IP address from which it connected.'),
  }),
);

export const addressAnswerSchema = lazyValue(() =>
  z.object({
    kind: z
      .enum(['node', 'other-program', 'closed', 'mute', 'nothing'])
      .describe('`mute`: it accepts connections and says nothing. `nothing`: it accepts none.'),
    text: shortTextSchema.describe(
      'A clause that can follow `At HOST:PORT,`. It contains text from the other end.',
    ),
    certificate: z
      .object({
        names: z.array(shortTextSchema).describe('Its DNS names.'),
        startsAt: finiteNumberSchema,
        endsAt: finiteNumberSchema,
      })
      .optional(),
  }),
);

export const refusedCopy = lazyValue(() =>
  z.object({
    kind: z
      .enum(['second', 'older'])
      .describe(
        '`second`: another process of the member is connected. `older`: its disk was seen in a newer state.',
      ),
    copy: processAddress(),
    member: processAddress(),
  }),
);

export const linkStatus = lazyValue(() =>
  z.object({
    peer: nodeIdSchema,
    connected: z.boolean(),
    rttMs: finiteNumberSchema.nullable(),
    queuedBytes: nonNegativeIntSchema,
    url: shortTextSchema.optional().describe('The URL of the open connection.'),
    movesTo: shortTextSchema
      .optional()
      .describe("The peer's address in the log, if the open connection goes to another one."),
    isOutOfFiles: z
      .boolean()
      .optional()
      .describe('Only while the peer reports that it has no file descriptor left.'),
    refusal: shortTextSchema.optional().describe('Why the peer refuses the connection.'),
    refusalKind: shortTextSchema
      .optional()
      .describe('Such as `other-cluster`, `certificate` or `old-release`.'),
    silentMs: nonNegativeIntSchema
      .optional()
      .describe('Time since the peer was last heard. Idle peers ping each second.'),
    failure: shortTextSchema
      .optional()
      .describe('Why the last connection to the peer failed or ended.'),
    failureKind: z
      .enum(['halted', 'refused', 'other'])
      .optional()
      .describe(
        '`halted`: the process that answers has halted. `refused`: it has rejected the handshake for another reason.',
      ),
    failureCause: shortTextSchema
      .optional()
      .describe('Such as `not-listening`, `no-such-host`, `silent`, `untrusted` or `other`.'),
    refusedCopy: refusedCopy()
      .optional()
      .describe(
        "A second or older copy of the peer that was refused in the last seconds, and where the member's disk is.",
      ),
    isFull: z.boolean().optional().describe('Only while the peer reports that its disk is full.'),
    pings: z
      .object({ count: nonNegativeIntSchema, late: nonNegativeIntSchema })
      .optional()
      .describe(
        'The pings of the last half minute, and how many took much longer than the fastest.',
      ),
    shortRuns: nonNegativeIntSchema
      .optional()
      .describe('How many processes of the peer in a row have ended within 30 s of connecting.'),
    incomingIp: shortTextSchema
      .optional()
      .describe("Where the peer's own connection to this node comes from, while it is open."),
    breaks: z
      .object({ count: nonNegativeIntSchema, last: loggedError() })
      .optional()
      .describe(
        "How often the connection to the peer's latest process broke in the last ten minutes, and why it last did.",
      ),
    failedStart: loggedError()
      .optional()
      .describe('Why the peer could not start, if it has reported that since it last connected.'),
    answer: addressAnswerSchema()
      .optional()
      .describe("What answers at the peer's address, while connections to it fail."),
  }),
);
