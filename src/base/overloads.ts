/**
 * Every cause for which a node answers OVERLOADED. `OverloadCounter` builds and counts the
 * refusals. `doctor` and the table in docs/reference/limits.md take their words from here. Released
 * clients act on `retryAfterMs` and `reason`.
 */
import type { ErrorData } from './errors.ts';
import { LIMITS } from './limits.ts';

export interface Overload {
  /** Follows "when". */
  readonly when: string;
  readonly remedy: string;
  readonly data: ErrorData;
  /** The refusal comes before any handler that the metrics of requests measure. */
  readonly precedesHandlers?: true;
}

const RETRY_SOON = { retryAfterMs: LIMITS.overloadedRetryMs } as const;
const WRITE_LESS = 'Write less at once, or allow a longer deadline.';

const TABLE = {
  connections: {
    when: 'the node has as many connections as `maxConnections` allows',
    remedy: 'close unused clients, and let each program share one',
    data: { reason: 'client-limit' },
    precedesHandlers: true,
  },
  watches: {
    when: 'the node has as many watches as `maxWatches` allows',
    remedy: 'end unused watches',
    data: { reason: 'client-limit' },
  },
  'connection-watches': {
    when: 'one connection has too many watches',
    remedy: 'spread the watches over more connections',
    data: {
      detail: `a connection is limited to ${LIMITS.watchesPerConnection} watches: open another connection`,
    },
  },
  streams: {
    when: "etcd's API has too many streams and waits for locks",
    remedy: 'end unused streams, or raise maxConnections or maxWatches',
    data: {},
    precedesHandlers: true,
  },
  views: {
    when: 'too many backups and exports run at once',
    remedy: 'run fewer backups and exports at once',
    data: { retryAfterMs: 500 },
  },
  admission: {
    when: 'calls arrive faster than the node completes them',
    remedy: 'send fewer calls at once, or use a faster processor or disk',
    data: RETRY_SOON,
    precedesHandlers: true,
  },
  queue: {
    when: 'too many writes or linearizable reads wait in the node',
    remedy: 'send fewer calls at once',
    data: RETRY_SOON,
  },
  uncommitted: {
    when: 'too many writes wait to be committed',
    remedy: 'write less at once, or use faster disks and links',
    data: RETRY_SOON,
  },
  links: {
    when: "the leader's links cannot carry a write within its deadline",
    remedy: 'write less at once, allow longer deadlines, or use faster links',
    data: {
      detail: `The leader cannot replicate this write in time, because earlier writes fill its links to the other nodes. ${WRITE_LESS}`,
      retryAfterMs: LIMITS.congestedRetryMs,
    },
  },
  forwarding: {
    when: 'a follower cannot forward a write within its deadline',
    remedy: 'send large writes to the leader, or allow longer deadlines',
    data: {
      detail: `This node cannot forward the write in time, because the leader has not answered earlier ones. ${WRITE_LESS}`,
      retryAfterMs: LIMITS.congestedRetryMs,
    },
  },
  unsent: {
    when: 'too many calls wait on the connection to the leader',
    remedy: 'send fewer calls at once, or send them to the leader',
    data: RETRY_SOON,
  },
  order: {
    when: 'a write must follow one that has not arrived',
    remedy: 'send the writes again in order',
    data: { detail: 'An earlier write that this one must follow has not arrived.' },
  },
  transfer: {
    when: 'the leader is handing its leadership over',
    remedy: 'try again in a moment',
    data: {
      detail: 'The leader is handing its leadership to another node. Try again in a moment.',
      ...RETRY_SOON,
    },
  },
} as const satisfies Readonly<Record<string, Overload>>;

export type OverloadCause = keyof typeof TABLE;
export const OVERLOADS: Readonly<Record<OverloadCause, Overload>> = TABLE;
export const OVERLOAD_CAUSES = Object.keys(TABLE) as readonly OverloadCause[];
