/**
 * The schemas of the fault plan. Those of disks and clocks are built from node-faults.ts. plan.ts
 * has their types.
 */
import { z } from 'zod';
import { nodeIdSchema, nonNegativeIntSchema } from '../../base/field-schemas.ts';
import { LIMITS } from '../../base/limits.ts';
import { lazyValue } from '../../base/once.ts';
import { MESSAGE_KINDS } from '../status/trace.ts';
import { WRITE_METHODS } from './client-write.ts';
import {
  NODE_FAULTS,
  type NodeFaultEffect,
  type NodeFaultKind,
  type NodeFaultOption,
} from './node-faults.ts';
import {
  MAX_CLIENT_FAULT_RULES,
  MAX_CLIENT_NAME_LENGTH,
  MAX_FAULT_DELAY_MS,
  MAX_FAULT_PREFIX_LENGTH,
  MAX_FAULT_SEED,
  MAX_LINK_FAULT_RULES,
  MAX_LOST_REPLIES,
  MAX_NODE_FAULT_RULES,
  MAX_WRITE_NUMBER,
} from './plan-limits.ts';

const nodeOrAll = z.union([nodeIdSchema, z.literal('*')]);
const probability = z.number().min(0).max(1);
const delay = z.number().min(0).max(MAX_FAULT_DELAY_MS);
const span = lazyValue(() =>
  z
    .tuple([delay, delay])
    .refine(([min, max]) => min <= max, 'the minimum delay must not exceed the maximum'),
);
/**
 * When a rule expires, in milliseconds since 1970 on the real clock, which no clock fault changes.
 * Null: when it is healed.
 */
const until = nonNegativeIntSchema.nullable();

/**
 * A rule for messages from one node to another, applied by the sender. If several rules match, a
 * message must survive each `drop`, delays add up, and each `duplicate` may copy it.
 */
export const linkFaultSchema = lazyValue(() =>
  z.strictObject({
    from: nodeOrAll,
    to: nodeOrAll,
    drop: probability,
    /** Drawn uniformly for each message, so messages may overtake each other. */
    delayMs: span(),
    duplicate: probability,
    /** Absent: all kinds of Raft messages, and forwarded calls. */
    only: z.enum(MESSAGE_KINDS).optional(),
    until,
  }),
);

/**
 * A rule for the link between clients and nodes. The node that a client is connected to applies it.
 */
export const clientFaultSchema = lazyValue(() => {
  const scope = {
    /**
     * Lets the fault's count continue when the plan is sent again. It becomes part of a file name.
     */
    id: z
      .string()
      .max(40)
      .regex(/^[\w-]+$/),
    /** Null: all clients. */
    client: z.string().max(MAX_CLIENT_NAME_LENGTH).nullable(),
    nodes: z.array(nodeIdSchema).max(32),
    until,
  };

  /** The events of a watch travel with the replies. */
  const direction = z.enum(['requests', 'replies']);
  const count = z.int().min(1).max(MAX_LOST_REPLIES).nullable();

  const seed = z.int().min(0).max(MAX_FAULT_SEED).optional();
  const selection = {
    prefix: z.string().max(MAX_FAULT_PREFIX_LENGTH).optional(),
    method: z.enum(WRITE_METHODS).optional(),
    /**
     * The first of the matching writes that is hit, counted from 1 on all nodes together. It needs
     * a `count`.
     */
    nth: z.int().min(1).max(MAX_WRITE_NUMBER).optional(),
  };

  // Only `explore` sets this field and the effect `hold`, on its own nodes and never in a file.
  const connection = nonNegativeIntSchema.optional();
  return z.discriminatedUnion('effect', [
    z.strictObject({ ...scope, effect: z.literal('cut'), direction, connection }),
    z.strictObject({
      ...scope,
      effect: z.literal('delay'),
      direction,
      delayMs: span(),
      seed,
      connection,
    }),
    z.strictObject({ ...scope, effect: z.literal('hold') }),
    // Loses a share of the replies to committed writes, at most `count` on all nodes together.
    z.strictObject({
      ...scope,
      effect: z.literal('lose-reply'),
      share: probability,
      count,
      seed,
      ...selection,
    }),
  ]);
});

function valueSchema(option: NodeFaultOption): z.ZodType {
  switch (option.type) {
    case 'delay':
      return span();
    case 'switch':
      return z.boolean();
    case 'choice':
      return z.enum(option.choices).nullable();
    case 'factor':
      return z.number().min(option.min).max(option.max);
    case 'offset':
      return z.int().min(-option.maxMs).max(option.maxMs);
  }
}

type EffectShape<Kind extends NodeFaultKind> = {
  readonly [Name in keyof NodeFaultEffect<Kind>]: z.ZodType<NodeFaultEffect<Kind>[Name]>;
};

function nodeFaultSchema<Kind extends NodeFaultKind>(kind: Kind) {
  const options = Object.entries<NodeFaultOption>(NODE_FAULTS[kind].options);
  const shape = Object.fromEntries(
    options.map(([name, option]) => [name, valueSchema(option)]),
  ) as EffectShape<Kind>;
  return z.strictObject({ node: nodeOrAll, ...shape, until });
}

export const diskFaultSchema = lazyValue(() => nodeFaultSchema('disk'));
export const clockFaultSchema = lazyValue(() => nodeFaultSchema('clock'));

export const eventLoopStallMsSchema = z.int().min(LIMITS.minStallMs).max(LIMITS.maxStallMs);

/** For the protocol reference: `{node, slowMs, hang, until}`, followed by their meanings. */
function describeRules(kind: NodeFaultKind): string {
  const options = Object.entries<NodeFaultOption>(NODE_FAULTS[kind].options);
  const names = ['node', ...options.map(([name]) => name), 'until'];
  return `{${names.join(', ')}}: ${options.map(([, { inPlan }]) => inPlan).join('; ')}`;
}

/** The complete set of rules. The console, the command line and the admin RPC all set it. */
export const activeFaultRulesSchema = lazyValue(() =>
  z
    .strictObject({
      links: z.array(linkFaultSchema()).max(MAX_LINK_FAULT_RULES).default([]),
      disks: z.array(diskFaultSchema()).max(MAX_NODE_FAULT_RULES).default([]),
      clocks: z.array(clockFaultSchema()).max(MAX_NODE_FAULT_RULES).default([]),
      /** Absent if there are none. */
      clients: z.array(clientFaultSchema()).max(MAX_CLIENT_FAULT_RULES).optional(),
    })
    .describe(
      '`links` holds {from, to, drop, delayMs, duplicate, only?, until}: node ids or "*"; probabilities; [least, most] ms; a kind of message; ms since 1970 or null. ' +
        `\`disks\` holds ${describeRules('disk')}. \`clocks\` holds ${describeRules('clock')}. ` +
        '`clients` holds {id, client, nodes, effect, until}, where a `client` of null means all: the effect "cut" has a `direction`, "requests" or "replies"; "delay" also has `delayMs`; "lose-reply" has a `share`, and a `count` or null. ' +
        'Where `node.clients` reports `selectsWrites`, "lose-reply" may also have a key `prefix`, a `method` and the `nth` match, and both it and "delay" a `seed`. ' +
        'Where `fault.held` exists, "hold" stops each call for `fault.release`, and "cut" and "delay" may name one `connection` of its list.',
    ),
);
