/**
 * Commands that inject and heal faults. Each performs a cluster action, so its effect can be
 * predicted before it is confirmed.
 */

import type { NodeId } from '../../base/brand.ts';
import { defined } from '../../base/defined.ts';
import { LIMITS } from '../../base/limits.ts';
import { parseDuration, parseDurationRange } from '../../base/text/duration.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ClusterAction } from '../../cluster/actions.ts';
import type { ActiveFault, ClusterStatus } from '../../cluster/driver.ts';
import { toStoredFault } from '../../cluster/faults/active-fault.ts';
import {
  type NodeFaultAction,
  PROCESS_AND_LINK_FAULTS,
} from '../../cluster/faults/cluster-faults.ts';
import type { ImpairLinkFaultAction } from '../../cluster/faults/link-faults.ts';
import { parseNodeFaultFlags } from '../../cluster/faults/node-fault-effect.ts';
import { WRITE_METHODS } from '../../protocol/fault/client-write.ts';
import {
  NODE_FAULT_KINDS,
  NODE_FAULTS,
  type NodeFaultDescriptor,
  type NodeFaultOption,
} from '../../protocol/fault/node-faults.ts';
import {
  MAX_FAULT_SEED,
  MAX_LOST_REPLIES,
  MAX_WRITE_NUMBER,
} from '../../protocol/fault/plan-limits.ts';
import { MESSAGE_KINDS } from '../../protocol/status/trace.ts';
import {
  type CommandArgs,
  type CommandContext,
  type CommandParamSpec,
  type CommandSpec,
  defineCommand,
} from '../command.ts';
import { FAULT_FLAGS, faultScope, getRequiredArgument, nodeScope } from '../common-args.ts';
import { type Flag, type Flags, flag, parseIntegerInRange, type ValueKind } from '../flag.ts';
import { NODE_SELECTOR_KEYWORDS, parseNodeSet, parsePartitionGroups } from '../node-set.ts';
import { CLIENT_WORDS, parseClientLink, parseLoseReply } from './client-actions.ts';

const NODES_PARAM: CommandParamSpec = {
  name: 'nodes',
  kind: 'node-set',
  summary:
    'n2, n1,n3, leader, followers, random, minority, all, !leader (in the console: the selected ones)',
  required: false,
};

function defineFault<F extends Flags = Record<never, never>>(
  base: Pick<CommandSpec, 'name' | 'summary' | 'examples'> &
    Partial<Pick<CommandSpec, 'params' | 'needs'>> & { readonly flags?: F },
  action: (context: CommandContext, args: CommandArgs<F>) => ClusterAction,
): CommandSpec {
  return defineCommand({ ...base, group: 'faults', cluster: 'local', effect: 'changes', action });
}

function describeFault(
  kind: keyof typeof PROCESS_AND_LINK_FAULTS,
): Pick<CommandSpec, 'name' | 'summary' | 'examples' | 'needs'> {
  const { examples, needs, summary } = PROCESS_AND_LINK_FAULTS[kind];
  return { name: kind, summary, examples, needs };
}

function defineNodeSetFault(kind: 'kill' | 'pause' | 'isolate'): CommandSpec {
  return defineFault(
    { ...describeFault(kind), params: [NODES_PARAM], flags: FAULT_FLAGS },
    (context, args) => ({
      type: kind,
      nodes: parseTargetNodes(context, args),
      forMs: args.flags.for,
    }),
  );
}

function parseTargetNodes(
  context: CommandContext,
  args: CommandArgs,
  scope = faultScope(context),
): ReturnType<typeof parseNodeSet> {
  const text = args.values.get('nodes');
  if (text !== undefined) return parseNodeSet(text, scope);
  if (context.marked.length === 0 && context.cursor === null) {
    throw new UsageError('which nodes?', {
      next: 'name them: n2, n1,n3, leader, followers, random, minority, all',
    });
  }
  return parseNodeSet('marked', scope);
}

const FROM: CommandParamSpec = {
  name: 'from',
  kind: 'node-set',
  summary: 'the senders: n2, n1,n3, leader, followers, all, clients or client:NAME',
  required: true,
  extraChoices: CLIENT_WORDS,
};
const TO: CommandParamSpec = {
  ...FROM,
  name: 'to',
  summary: 'the receivers, written in the same way',
};

const kill = defineNodeSetFault('kill');

const restart = defineFault(
  {
    name: 'restart',
    summary:
      'Start killed nodes again; running nodes are stopped first. Fails if a node cannot start.',
    params: [NODES_PARAM],
    examples: ['restart n2', 'restart all'],
    needs: 'process-faults',
  },
  (context, args) => ({
    type: 'restart',
    nodes: parseTargetNodes(context, args, nodeScope(context)),
  }),
);

const pause = defineNodeSetFault('pause');

const resume = defineFault(
  {
    name: 'resume',
    summary: 'Resume paused nodes (SIGCONT).',
    params: [NODES_PARAM],
    examples: ['resume n3', 'resume all'],
    needs: 'process-faults',
  },
  (context, args) => ({
    type: 'resume',
    nodes: parseTargetNodes(context, args, nodeScope(context)),
  }),
);

export const ISOLATE_COMMAND = defineNodeSetFault('isolate');

const partition = defineFault(
  {
    ...describeFault('partition'),
    params: [
      {
        name: 'groups',
        kind: 'groups',
        summary:
          'node sets with / between them; one alone is cut off from all other nodes; or ring, bridge NODE',
        required: true,
        rest: true,
      },
    ],
    flags: FAULT_FLAGS,
  },
  (context, args) => ({
    type: 'partition',
    groups: parsePartitionGroups(args.rest.join(' '), faultScope(context)),
    forMs: args.flags.for,
  }),
);

const LINK_FLAGS = { both: flag.switch('in both directions'), ...FAULT_FLAGS };

const link = defineFault(
  {
    ...describeFault('link'),
    examples: [...describeFault('link').examples, 'link clients all --delay 200ms'],
    params: [FROM, TO],
    flags: {
      drop: flag.probability('probability that a message is lost: 0.3 or 30%'),
      delay: flag.custom(
        { kind: 'duration', summary: 'extra latency, random for each message: 80ms..120ms' },
        parseDurationRange,
      ),
      duplicate: flag.probability('probability that a message arrives twice'),
      only: flag.choice('affect only this kind of message', MESSAGE_KINDS),
      instead: flag.switch('replace the fault on exactly these links; undo restores it'),
      seed: flag.integer(
        'with clients at one end: repeat the same random delays',
        0,
        MAX_FAULT_SEED,
      ),
      ...LINK_FLAGS,
    },
  },
  (context, args) => {
    const { drop, delay, duplicate, instead, only, seed } = args.flags;
    if (drop === null && delay === null && duplicate === null) {
      throw new UsageError('what should happen on the link?', {
        next: 'add --drop 0.3, --delay 80ms..120ms or --duplicate 0.1',
      });
    }

    const effect = {
      drop: drop ?? 0,
      delayMs: delay ?? ([0, 0] as const),
      duplicate: duplicate ?? 0,
    };

    return linkAction(
      context,
      args,
      { ...effect, ...(only && { only }), ...(instead && { instead }) },
      seed,
    );
  },
);

const cut = defineFault(
  {
    name: 'cut',
    summary: 'Drop every message from some nodes or clients to others.',
    params: [FROM, TO],
    flags: LINK_FLAGS,
    examples: [
      'cut n1 n5',
      'cut leader n3 --both --for 10s',
      'cut leader followers',
      'cut clients n1',
      'cut all client:billing',
    ],
    needs: 'link-faults',
  },
  (context, args) => linkAction(context, args, { drop: 1, delayMs: [0, 0], duplicate: 0 }),
);

const loseReply = defineFault(
  {
    ...describeFault('lose-reply'),
    params: [
      {
        name: 'client',
        kind: 'text',
        summary: 'clients (the default) or client:NAME',
        required: false,
        extraChoices: CLIENT_WORDS,
      },
      { ...NODES_PARAM, summary: 'the nodes that lose replies (default: all)' },
    ],
    flags: {
      count: flag.integer(
        'replies to lose on all nodes together (default 1; no limit with --share)',
        1,
        MAX_LOST_REPLIES,
      ),
      share: flag.probability('probability that a reply is lost: 0.3 or 30%'),
      prefix: flag.key('only writes to keys with this prefix'),
      method: flag.choice('only writes of this kind', WRITE_METHODS),
      nth: flag.integer(
        'begin with this one of the matching writes (default 1)',
        1,
        MAX_WRITE_NUMBER,
      ),
      seed: flag.integer('with --share: repeat the same random choices', 0, MAX_FAULT_SEED),
      ...FAULT_FLAGS,
    },
  },
  (context, { flags, values }) =>
    parseLoseReply(context, [values.get('client'), values.get('nodes')], flags),
);

/**
 * Value kind of each option type of a node fault, for completion and `--help`; null for a switch.
 */
const VALUE_KINDS: Readonly<Record<NodeFaultOption['type'], ValueKind | null>> = {
  delay: 'duration',
  switch: null,
  choice: 'choice',
  factor: 'number',
  offset: 'duration',
};

/** The value stays text: the fault's descriptor parses it. */
function toFlag(option: NodeFaultOption): Flag<string | null> {
  const { summary, type } = option;
  return type === 'choice'
    ? flag.choice(summary, option.choices)
    : flag.custom({ kind: VALUE_KINDS[type], summary }, String);
}

const DESCRIBED_COMMANDS = NODE_FAULT_KINDS.map((kind) => {
  const { examples, options, summary }: NodeFaultDescriptor = NODE_FAULTS[kind];
  const flags = {
    ...Object.fromEntries(Object.values(options).map((option) => [option.flag, toFlag(option)])),
    ...FAULT_FLAGS,
  };

  return defineFault(
    { name: kind, summary, params: [NODES_PARAM], flags, examples, needs: 'node-faults' },
    (context, args) =>
      ({
        type: kind,
        effect: parseNodeFaultFlags(
          kind,
          new Map(
            Object.entries(args.flags).flatMap(([name, text]) =>
              text === null ? [] : [[name, String(text)]],
            ),
          ),
        ),
        nodes: parseTargetNodes(context, args),
        forMs: args.flags.for,
      }) as NodeFaultAction,
  );
});

const stall = defineFault(
  {
    ...describeFault('stall'),
    params: [
      { ...NODES_PARAM, required: true },
      {
        name: 'time',
        kind: 'duration',
        summary: `${LIMITS.minStallMs}ms to ${LIMITS.maxStallMs / 1_000}s`,
        required: true,
      },
    ],
  },
  (context, args) => ({
    type: 'stall',
    stallMs: stallTime(getRequiredArgument(args, 'time')),
    nodes: parseTargetNodes(context, args),
  }),
);

const powerLoss = defineFault(
  {
    ...describeFault('power-loss'),
    params: [NODES_PARAM],
    flags: FAULT_FLAGS,
  },
  (context, args) => ({
    type: 'power-loss',
    nodes: parseTargetNodes(context, args),
    seed: null,
    forMs: args.flags.for,
  }),
);

const rot = defineFault(
  {
    ...describeFault('rot'),
    params: [NODES_PARAM],
    flags: { force: flag.switch('allow a majority, which may lose acknowledged writes') },
  },
  (context, args) => ({
    type: 'rot',
    nodes: parseTargetNodes(context, args),
    seed: null,
    force: args.flags.force,
  }),
);

function stallTime(text: string): number {
  const ms = parseDuration(text);
  const { minStallMs, maxStallMs } = LIMITS;
  if (ms >= minStallMs && ms <= maxStallMs) return ms;
  throw new UsageError(`invalid stall time "${text}"`, {
    next: `from ${minStallMs}ms to ${maxStallMs / 1_000}s`,
  });
}

const heal = defineFault(
  {
    name: 'heal',
    summary: 'End one fault by its number, or all faults.',
    params: [
      {
        name: 'id',
        kind: 'number',
        summary: 'the number of the fault; faults lists them',
        required: false,
      },
    ],
    examples: ['heal', 'heal 3'],
  },
  (context, args) => ({
    type: 'heal',
    fault: faultId(context.driver.status(), args.values.get('id')),
  }),
);

const undo = defineFault(
  {
    name: 'undo',
    summary: 'Undo the latest fault, or the latest change to a link.',
    examples: ['undo'],
  },
  () => ({ type: 'undo' }),
);

const faults = defineCommand({
  name: 'faults',
  aliases: ['ls'],
  group: 'faults',
  cluster: 'local',
  summary: 'List the active faults.',
  examples: ['faults'],
  effect: 'reads',
  run: async ({ driver, wall }) => {
    const active = driver.status().faults;
    const now = wall ?? Date.now();
    const lines = active.map((each) => {
      const ends =
        each.until === null ? '' : `  ends in ${formatPreciseTime(Math.max(0, each.until - now))}`;
      return `${each.id}  ${describeActiveFault(each)}  for ${formatPreciseTime(Math.max(0, now - each.since))}${ends}  by ${each.owner}`;
    });

    const rows = active.map((each) => [
      String(each.id),
      describeActiveFault(each),
      formatPreciseTime(Math.max(0, now - each.since)),
      each.until === null ? '' : formatPreciseTime(Math.max(0, each.until - now)),
      each.owner,
    ]);

    const table = { columns: ['ID', 'FAULT', 'FOR', 'ENDS IN', 'BY'], rows };
    const json = {
      faults: active.map((each) => ({
        ...toStoredFault(each),
        ...defined({ lostReplies: each.lostReplies, hits: each.hits }),
      })),
    };

    return { lines: lines.length === 0 ? ['no faults are active'] : lines, json, exit: 0, table };
  },
});

export const FAULT_COMMANDS: readonly CommandSpec[] = [
  kill,
  restart,
  pause,
  resume,
  ISOLATE_COMMAND,
  partition,
  link,
  cut,
  loseReply,
  ...DESCRIBED_COMMANDS,
  stall,
  powerLoss,
  rot,
  heal,
  undo,
  faults,
];

function linkAction(
  context: CommandContext,
  args: CommandArgs<typeof LINK_FLAGS>,
  impairment: Omit<ImpairLinkFaultAction, 'type' | 'from' | 'to' | 'bothWays' | 'forMs'>,
  seed: number | null = null,
): ClusterAction {
  const sender = getRequiredArgument(args, 'from');
  const receiver = getRequiredArgument(args, 'to');
  const effect = { bothWays: args.flags.both, ...impairment, forMs: args.flags.for };
  const ofClients = parseClientLink(context, sender, receiver, effect);
  if (ofClients !== null) {
    return seed === null || ofClients.delayMs === null ? ofClients : { ...ofClients, seed };
  }
  if (seed !== null) {
    throw new UsageError('--seed works only with clients at one end', { next: 'leave it out' });
  }

  const senders = parseLinkEnd(context, sender);
  const receivers = parseLinkEnd(context, receiver);
  const from = listLinkedNodes(senders, receivers);
  const to = listLinkedNodes(receivers, senders);
  if (from.length === 0) {
    throw new UsageError('a link needs two different nodes', { next: 'name two different nodes' });
  }

  return { type: 'link', from, to, ...effect };
}

/** A node has no link to itself, so `n1 all` means n1 and the other nodes. */
const listLinkedNodes = (end: readonly NodeId[], opposite: readonly NodeId[]): readonly NodeId[] =>
  end.filter((node) => opposite.some((other) => other !== node));

function parseLinkEnd(context: CommandContext, text: string): readonly NodeId[] {
  try {
    return parseNodeSet(text, faultScope(context));
  } catch (error) {
    const mayBeClient =
      context.driver.actionGroups?.includes('client-faults') &&
      !NODE_SELECTOR_KEYWORDS.has(text) &&
      /^[\w.@-]+$/.test(text);
    if (!(error instanceof UsageError) || !mayBeClient) throw error;
    throw new UsageError(error.message, {
      next: `${error.next} (for an application, write client:${text})`,
    });
  }
}

function describeActiveFault({ action, label, lostReplies, hits = [] }: ActiveFault): string {
  if (action.type !== 'lose-reply' || lostReplies === undefined) return label;
  const latest = hits.length === 0 ? '' : `${lostReplies > 1 ? ', last' : ''}: ${hits.at(-1)}`;
  return `${label} (${lostReplies} of ${action.count} lost${latest})`;
}

function faultId(status: ClusterStatus, text: string | undefined): number | null {
  if (text === undefined || text === 'all') return null;

  const known = status.faults.map((active) => active.id).join(', ');
  const faults = known === '' ? 'no faults are active' : `active faults: ${known}`;
  if (/^\p{L}/u.test(text)) {
    throw new UsageError(`"${text}" is not the number of a fault`, {
      next: `leave it out to end all faults; ${faults}`,
    });
  }

  const digits = text.replace(/^#/, '');
  const id = parseIntegerInRange(digits, 'the fault number', 0, Number.MAX_SAFE_INTEGER);
  if (status.faults.some((active) => active.id === id)) return id;
  throw new UsageError(`there is no fault ${id}`, { next: faults });
}
