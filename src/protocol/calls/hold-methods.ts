/**
 * The RPC methods with which an admin decides what becomes of the calls that the client fault
 * `hold` has stopped.
 */
import { z } from 'zod';
import { type Inferred, nonNegativeIntSchema } from '../../base/field-schemas.ts';
import { lazyValue } from '../../base/once.ts';
import { method } from './lazy-method.ts';

const clientRequestSchema = lazyValue(() =>
  z.object({
    method: z
      .string()
      .describe(
        'The same word on both ports, such as `put`, `range`, `lease-renew` or `watch-event`.',
      ),
    keys: z
      .array(z.string())
      .readonly()
      .describe('The keys that it may change, or else those that it reads. Long ones are cut.'),
    isWrite: z.boolean(),
    deletes: z.boolean().describe('Whether it is a transaction that may delete a key.'),
    readsHistory: z.boolean().describe('Whether it reads at a revision.'),
    leases: z.array(z.string()).readonly().describe('The leases that it names.'),
    ttlMs: z.number().describe('Of the lease that it asks for; otherwise 0.'),
  }),
);

const heldCallSchema = lazyValue(() =>
  z.object({
    id: nonNegativeIntSchema,
    call: nonNegativeIntSchema.describe('The same at all stages of a call.'),
    stage: z
      .enum(['request', 'late', 'reply'])
      .describe('A call that fails has no `reply`, and an event of a watch has only that.'),
    client: z.string(),
    connection: nonNegativeIntSchema,
    etcdClientPort: nonNegativeIntSchema
      .nullable()
      .describe("The client's TCP port if it uses etcd's API."),
    request: clientRequestSchema(),
  }),
);

const VERDICTS = ['pass', 'lose', 'late', 'close'] as const;

export type ClientRequest = Inferred<typeof clientRequestSchema>;
export type HeldCall = Inferred<typeof heldCallSchema>;
export type HoldVerdict = (typeof VERDICTS)[number];

export const HOLD_METHOD_SPECS = {
  'fault.held': method({
    params: () =>
      z.strictObject({
        after: nonNegativeIntSchema.describe('Leaves out the calls up to this `id`.'),
      }),
    result: () => z.object({ calls: z.array(heldCallSchema()) }),
    role: 'admin',
    summary:
      'Lists the oldest calls of clients that a rule with the effect "hold" has stopped. Waits up to a second for one.',
    errors: [],
  }),
  'fault.release': method({
    params: () =>
      z.strictObject({
        id: nonNegativeIntSchema,
        verdict: z
          .enum(VERDICTS)
          .describe(
            '`lose` answers with a timeout. `late` does too, and holds the request again. `close` closes its connection.',
          ),
      }),
    result: () => z.object({}),
    role: 'admin',
    summary: 'Decides what becomes of a held call. It has no effect if the call is not held.',
    errors: [],
  }),
} as const;
