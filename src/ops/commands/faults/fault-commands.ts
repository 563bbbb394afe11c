/**
 * Commands that inject and heal faults. Each performs a cluster action, so its effect can be predicted before it is confirmed.
 */

import { formatElapsedTime, parseDurationRange } from '../../../base/text/duration.ts';
import { UsageError } from '../../../base/usage-error.ts';
import type { ClusterAction, ClusterStatus } from '../../cluster/driver.ts';
import type { CommandContext, CommandParamSpec, CommandSpec, ParsedCommandArguments } from '../command.ts';
import {
  FAULT_DURATION_FLAG,
  getDurationFlagMs,
  getProbabilityFlag,
  getRequiredArgument,
  getTextFlag,
  nodeSelectionContextFromCommand,
  parseIntegerInRange,
} from '../flags.ts';
import { parsePartitionGroups, parseSingleNodeId } from '../node-set.ts';
import {
  createBaseFaultCommandSpec,
  createFaultCommandSpec,
  createNodeSetFaultCommandSpec,
  NODES_PARAM,
  parseTargetNodes,
} from './fault-command.ts';
import { NODE_FAULT_COMMANDS } from './node-fault-commands.ts';

const FROM: CommandParamSpec = { name: 'from', kind: 'node', summary: 'the node that sends', required: true };
const TO: CommandParamSpec = { name: 'to', kind: 'node', summary: 'the node that receives', required: true };

const kill = createNodeSetFaultCommandSpec('kill');

const restart = createFaultCommandSpec(
  {
    name: 'restart',
    summary: 'Start killed nodes again; running nodes are stopped first.',
    params: [NODES_PARAM],
    flags: [],
    examples: ['restart n2', 'restart all'],
    needs: 'process-faults',
  },
  (context, args) => ({ type: 'restart', nodes: parseTargetNodes(context, args) }),
);

const pause = createNodeSetFaultCommandSpec('pause');

const resume = createFaultCommandSpec(
  {
    name: 'resume',
    summary: 'Resume paused nodes (SIGCONT).',
    params: [NODES_PARAM],
    flags: [],
    examples: ['resume n3', 'resume all'],
    needs: 'process-faults',
  },
  (context, args) => ({ type: 'resume', nodes: parseTargetNodes(context, args) }),
);

const isolate = createNodeSetFaultCommandSpec('isolate');

const partition = createFaultCommandSpec(
  {
    ...createBaseFaultCommandSpec('partition'),
    params: [
      {
        name: 'groups',
        kind: 'groups',
        summary: 'node sets with / between them; one alone is cut off from all other nodes; or ring, bridge NODE',
        required: true,
        rest: true,
      },
    ],
    flags: [FAULT_DURATION_FLAG],
  },
  (context, args) => ({
    type: 'partition',
    groups: parsePartitionGroups(args.rest.join(' '), nodeSelectionContextFromCommand(context)),
    forMs: getDurationFlagMs(args, 'for'),
  }),
);

const BOTH = { name: 'both', value: null, summary: 'in both directions' } as const;

const link = createFaultCommandSpec(
  {
    ...createBaseFaultCommandSpec('link'),
    params: [FROM, TO],
    flags: [
      { name: 'drop', value: 'number', summary: 'probability that a message is lost: 0.3 or 30%' },
      { name: 'delay', value: 'duration', summary: 'extra latency, random for each message: 80ms..120ms' },
      { name: 'duplicate', value: 'number', summary: 'probability that a message arrives twice' },
      BOTH,
      { name: 'instead', value: null, summary: 'replace the fault on this link; undo restores it' },
      FAULT_DURATION_FLAG,
    ],
  },
  (context, args) => {
    const drop = getProbabilityFlag(args, 'drop');
    const delay = getTextFlag(args, 'delay');
    const duplicate = getProbabilityFlag(args, 'duplicate');
    if (drop === null && delay === null && duplicate === null) {
      throw new UsageError('what should happen on the link?', { next: 'add --drop 0.3, --delay 80ms..120ms or --duplicate 0.1' });
    }
    return linkAction(context, args, drop ?? 0, delay === null ? [0, 0] : parseDurationRange(delay), duplicate ?? 0);
  },
);

const cut = createFaultCommandSpec(
  {
    name: 'cut',
    summary: 'Drop every message from one node to another.',
    params: [FROM, TO],
    flags: [BOTH, FAULT_DURATION_FLAG],
    examples: ['cut n1 n5', 'cut leader n3 --both --for 10s'],
    needs: 'link-faults',
  },
  (context, args) => linkAction(context, args, 1, [0, 0], 0),
);

const heal = createFaultCommandSpec(
  {
    name: 'heal',
    summary: 'End one fault by its number, or all faults.',
    params: [{ name: 'id', kind: 'number', summary: 'the number of the fault; faults lists them', required: false }],
    flags: [],
    examples: ['heal', 'heal 3'],
    needs: null,
  },
  (context, args) => ({ type: 'heal', fault: faultId(context.driver.status(), args.values.get('id')) }),
);

const undo = createFaultCommandSpec(
  {
    name: 'undo',
    summary: 'End the latest fault; a changed link goes back one step.',
    params: [],
    flags: [],
    examples: ['undo'],
    needs: null,
  },
  () => ({ type: 'undo' }),
);

const faults: CommandSpec = {
  name: 'faults',
  aliases: ['ls'],
  group: 'faults',
  summary: 'List the active faults.',
  params: [],
  flags: [],
  examples: ['faults'],
  surfaces: ['argv', 'shell'],
  needs: null,
  run: async ({ driver }) => {
    const active = driver.status().faults;
    const now = Date.now();
    const lines = active.map((each) => {
      const ends = each.until === null ? '' : `  ends in ${formatElapsedTime(Math.max(0, each.until - now))}`;
      return `${each.id}  ${each.command}  for ${formatElapsedTime(Math.max(0, now - each.since))}${ends}  by ${each.owner}`;
    });
    const rows = active.map((each) => [
      String(each.id),
      each.command,
      formatElapsedTime(Math.max(0, now - each.since)),
      each.until === null ? '' : formatElapsedTime(Math.max(0, each.until - now)),
      each.owner,
    ]);
    const table = { columns: ['ID', 'FAULT', 'FOR', 'ENDS IN', 'BY'], rows };
    return { lines: lines.length === 0 ? ['no faults are active'] : lines, json: { faults: active }, exit: 0, table };
  },
};

export const FAULT_COMMANDS: readonly CommandSpec[] = [
  kill,
  restart,
  pause,
  resume,
  isolate,
  partition,
  link,
  cut,
  ...NODE_FAULT_COMMANDS,
  heal,
  undo,
  faults,
];

function linkAction(
  context: CommandContext,
  args: ParsedCommandArguments,
  drop: number,
  delayMs: readonly [number, number],
  duplicate: number,
): ClusterAction {
  const scope = nodeSelectionContextFromCommand(context);
  const from = parseSingleNodeId(getRequiredArgument(args, 'from'), scope);
  const to = parseSingleNodeId(getRequiredArgument(args, 'to'), scope);
  if (from === to) throw new UsageError('a link needs two different nodes', { next: 'name two different nodes' });
  const instead = args.flags.has('instead') ? { instead: true } : {};
  const bothWays = args.flags.has('both');
  return { type: 'link', from, to, bothWays, drop, delayMs, duplicate, forMs: getDurationFlagMs(args, 'for'), ...instead };
}

function faultId(status: ClusterStatus, text: string | undefined): number | null {
  if (text === undefined || text === 'all') return null;
  const id = parseIntegerInRange(text.replace(/^#/, ''), 'the fault number', 0, Number.MAX_SAFE_INTEGER);
  if (status.faults.some((active) => active.id === id)) return id;
  const known = status.faults.map((active) => active.id).join(', ');
  throw new UsageError(`there is no fault ${id}`, { next: known === '' ? 'no faults are active' : `active faults: ${known}` });
}
