/**
 * Describes each fault inside nodes in one place: its RPC schema, command flags, description, and
 * variants for torture runs. To add a fault, add an option here and its implementation in
 * store/node/faults.
 */
import type { NodeId } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import type { RandomSource } from '../../base/random.ts';
import { formatDuration } from '../../base/text/duration.ts';

export interface FaultedNodes {
  readonly nodes: readonly NodeId[];
  readonly leader: NodeId | null;
}

interface FaultOptionBase<Value> {
  readonly flag: string;
  readonly summary: string;
  /**
   * Text for the protocol reference: how the fault plan that nodes receive represents this option's
   * value.
   */
  readonly inPlan: string;
  readonly describe: (value: Value, hit: FaultedNodes) => string;
  /** What the nodes cannot do while this option of the fault is set: write, or run at all. */
  readonly stops?: 'writes' | 'process';
}

export type NodeFaultOption =
  /** A range such as `20ms..80ms`, from which a delay is drawn for each operation. */
  | (FaultOptionBase<readonly [number, number]> & {
      readonly type: 'delay';
      readonly maxMs: number;
    })
  | (FaultOptionBase<true> & { readonly type: 'switch' })
  | (FaultOptionBase<string> & { readonly type: 'choice'; readonly choices: readonly string[] })
  /** An option that multiplies, such as a clock's rate; 1 has no effect. */
  | (FaultOptionBase<number> & {
      readonly type: 'factor';
      readonly min: number;
      readonly max: number;
    })
  /**
   * An option that moves a clock by milliseconds: ahead, or behind when negative. Syntax: `1h`,
   * `-30s`.
   */
  | (FaultOptionBase<number> & { readonly type: 'offset'; readonly maxMs: number });

export interface NodeFaultDescriptor {
  readonly summary: string;
  readonly examples: readonly string[];
  /**
   * Error message if the fault's command is typed without any option. `advice` says what to type
   * next.
   */
  readonly question: string;
  readonly advice: string;
  readonly options: Readonly<Record<string, NodeFaultOption>>;
  /**
   * Variants of this node fault for torture runs, by name. Each returns random values for the
   * fault's options.
   */
  readonly torture: Readonly<
    Record<string, (random: RandomSource) => Readonly<Record<string, unknown>>>
  >;
}

const YEAR_MS = 366 * 86_400_000;
const HOUR_MS = 3_600_000;

const joinNodes = (nodes: readonly NodeId[]): string => nodes.join(', ');

export const NODE_FAULTS = {
  disk: {
    summary: 'Make the disks of nodes slow or full, or make them hang or fail.',
    examples: [
      'disk leader --slow 20..80',
      'disk n2 --hang --for 5s',
      'disk n3 --full',
      'disk n4 --fail sync',
    ],
    question: 'what should the disk do?',
    advice: 'add --slow 20ms..80ms, --hang, --full or --fail sync',
    options: {
      slowMs: {
        type: 'delay',
        maxMs: 60_000,
        flag: 'slow',
        summary: 'random extra time before each write and sync: 20ms..80ms',
        inPlan: '[least, most] ms before each change or sync',
        describe: ([min, max], { nodes }) =>
          `each write on ${joinNodes(nodes)} takes ${min} to ${max} ms longer`,
      },
      hang: {
        type: 'switch',
        flag: 'hang',
        summary: 'writes block until the fault is healed',
        inPlan: 'true: operations never complete',
        describe: (_, { nodes }) => `writes on ${joinNodes(nodes)} hang`,
        stops: 'writes',
      },
      full: {
        type: 'switch',
        flag: 'full',
        summary: 'writes that need more space fail with ENOSPC',
        inPlan: 'true: ENOSPC',
        describe: (_, { nodes }) =>
          `${joinNodes(nodes)} ${nodes.length === 1 ? 'has a full disk' : 'have full disks'}`,
        stops: 'writes',
      },
      fail: {
        type: 'choice',
        choices: ['write', 'sync'],
        flag: 'fail',
        summary: 'the next write or sync gets EIO',
        inPlan: '"write", "sync" or null: EIO',
        describe: (operation, { nodes }) =>
          `the next ${operation} on ${joinNodes(nodes)} fails: the node stops`,
        stops: 'process',
      },
    },
    torture: {
      'slow-disk': (random) => ({ slowMs: [random.integer(10, 40), random.integer(40, 120)] }),
      'hung-disk': () => ({ hang: true }),
      'full-disk': () => ({ full: true }),
      'failing-disk': (random) => ({ fail: random.next() < 0.5 ? 'write' : 'sync' }),
    },
  },
  clock: {
    summary: 'Make the clocks of nodes run fast or slow, or shift their wall clocks.',
    examples: ['clock n2 --rate 2 --for 10s', 'clock leader --rate 0.5', 'clock n3 --jump -1h'],
    question: 'what should the clock do?',
    advice: 'add --rate 2, or --jump 1h',
    options: {
      rate: {
        type: 'factor',
        min: LIMITS.minClockRate,
        max: LIMITS.maxClockRate,
        flag: 'rate',
        summary: `speed of the clock, ${LIMITS.minClockRate} to ${LIMITS.maxClockRate}`,
        inPlan: `${LIMITS.minClockRate} to ${LIMITS.maxClockRate} for the monotonic clock`,
        describe: describeClockRate,
      },
      offsetMs: {
        type: 'offset',
        maxMs: YEAR_MS,
        flag: 'jump',
        summary: 'how far the wall clock is ahead, or behind: 1h, -30s',
        inPlan: 'ms for the wall clock',
        describe: (ms, { nodes }) =>
          `the wall clock of ${joinNodes(nodes)} is ${formatDuration(Math.abs(ms))} ${ms > 0 ? 'ahead' : 'behind'}: safety does not depend on it`,
      },
    },
    torture: {
      'clock-rate': (random) => ({ rate: random.next() < 0.5 ? 0.5 : 2 }),
      'clock-jump': (random) => ({ offsetMs: random.integer(-HOUR_MS, HOUR_MS) }),
    },
  },
} as const satisfies Readonly<Record<string, NodeFaultDescriptor>>;

export type NodeFaultKind = keyof typeof NODE_FAULTS;
export const NODE_FAULT_KINDS: readonly NodeFaultKind[] = ['disk', 'clock'];

type OptionValue<Option> = Option extends { readonly type: 'delay' }
  ? readonly [number, number]
  : Option extends { readonly type: 'switch' }
    ? boolean
    : Option extends { readonly type: 'choice'; readonly choices: readonly (infer Choice)[] }
      ? Choice | null
      : number;

export type NodeFaultEffect<Kind extends NodeFaultKind> = {
  readonly [Name in keyof (typeof NODE_FAULTS)[Kind]['options']]: OptionValue<
    (typeof NODE_FAULTS)[Kind]['options'][Name]
  >;
};

function describeClockRate(rate: number, { leader, nodes }: FaultedNodes): string {
  const isOne = nodes.length === 1;
  const parts = [
    `${isOne ? 'the clock' : 'the clocks'} of ${joinNodes(nodes)} run${isOne ? 's' : ''} at ${rate} times the speed`,
  ];
  if (rate > 1 && (leader === null || nodes.some((node) => node !== leader))) {
    parts.push('election timeouts end sooner');
  }
  if (rate < 1 && leader !== null && nodes.includes(leader)) {
    parts.push(`${leader} leads: its heartbeats come later`);
  }
  return parts.join(', ');
}
