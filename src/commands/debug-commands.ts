/** Commands of a console in virtual time. */
import { UsageError } from '../base/usage-error.ts';
import {
  type ClusterDebugger,
  DEBUG_SPEEDS,
  type DebuggerRequest,
} from '../cluster/trace/debugger.ts';
import {
  type CommandArgs,
  type CommandContext,
  type CommandDefinition,
  type CommandParamSpec,
  type CommandResult,
  type CommandSpec,
  defineCommand,
} from './command.ts';
import { getRequiredArgument, nodeScope } from './common-args.ts';
import { commandResultFromError } from './failure.ts';
import { parseIntegerInRange } from './flag.ts';
import type { PreparedCommand } from './gate.ts';
import { parseSingleNodeId } from './node-set.ts';

const MAX_STEPS = 100_000;
const COUNT: CommandParamSpec = {
  name: 'count',
  kind: 'number',
  summary: 'how many steps (default 1)',
  required: false,
};
const VIRTUAL = { group: 'views', surfaces: ['console'], needs: 'virtual-time' } as const;

const NODE: CommandParamSpec = { name: 'node', kind: 'node', summary: 'the node', required: true };
const CHANGING = new Set(['timeout', 'nominate', 'propose', 'replicate']);

function debuggerOf({ driver }: CommandContext): ClusterDebugger {
  if (driver.debugger !== undefined) return driver.debugger;
  throw new UsageError('this works in virtual time only', { next: 'open it: raftkv-tui debug' });
}

function defineRequest(
  definition: Pick<
    CommandDefinition<Record<never, never>>,
    'name' | 'summary' | 'params' | 'examples'
  >,
  requestOf: (args: CommandArgs, context: CommandContext) => DebuggerRequest,
): CommandSpec {
  return defineCommand({
    ...definition,
    ...VIRTUAL,
    effect: CHANGING.has(definition.name) ? 'changes' : 'reads',
    run: async (context, args) => {
      const text = await debuggerOf(context).request(requestOf(args, context));
      const { step, timeMs } = debuggerOf(context).status();
      return { lines: text === '' ? [] : [text], json: { step, timeMs }, exit: 0 };
    },
  });
}

const countOf = ({ values }: CommandArgs): number =>
  parseIntegerInRange(values.get('count') ?? '1', 'the count', 1, MAX_STEPS);

function defineOnNode(name: 'timeout' | 'nominate', summary: string): CommandSpec {
  return defineRequest(
    { name, summary, params: [NODE], examples: [`${name} n2`] },
    (args, context) => ({
      type: name,
      node: parseSingleNodeId(getRequiredArgument(args, 'node'), nodeScope(context)),
    }),
  );
}

export const DEBUG_COMMANDS: readonly CommandSpec[] = [
  defineRequest(
    {
      name: 'step',
      summary: 'Step to the next message or timer.',
      params: [COUNT],
      examples: ['step', 'step 100'],
    },
    (args) => ({ type: 'go', unit: 'step', count: countOf(args) }),
  ),
  defineRequest(
    {
      name: 'back',
      summary: 'Undo steps and actions.',
      params: [COUNT],
      examples: ['back', 'back 100'],
    },
    (args) => ({ type: 'go', unit: 'step', count: -countOf(args) }),
  ),
  defineRequest(
    {
      name: 'until',
      summary:
        'Run until a condition of the scenario language holds, for at most 20 s of virtual time.',
      params: [
        {
          name: 'condition',
          kind: 'text',
          summary: 'a leader, all agree, n2 is leader, x = 1 on all',
          required: true,
          rest: true,
        },
      ],
      examples: ['until a leader', 'until n2,n3 agree', 'until x = 1 on all'],
    },
    ({ rest }) => ({ type: 'until', condition: rest.join(' ') }),
  ),
  defineRequest(
    {
      name: 'next-change',
      summary: 'Run to the next change of a role, a term or a commit index.',
      examples: ['next-change'],
    },
    () => ({ type: 'next-change' }),
  ),
  defineOnNode('timeout', "Make a node's election timeout expire now."),
  defineOnNode('nominate', 'Make a node run for election, while all other messages wait.'),
  defineRequest(
    {
      name: 'propose',
      summary: 'Append a write to the log of the leader alone.',
      params: [
        {
          name: 'write',
          kind: 'text',
          summary: 'KEY=VALUE [to NODE]; by default the next of x=1, x=2 and so on',
          required: false,
          rest: true,
        },
      ],
      examples: ['propose', 'propose y=5', 'propose y=5 to n1'],
    },
    ({ rest }) => ({
      type: 'propose',
      node: null,
      ...(rest.length === 0 ? {} : { write: rest.join(' ') }),
    }),
  ),
  defineRequest(
    {
      name: 'replicate',
      summary: "Copy the leader's log to one node, while all other messages wait.",
      params: [{ ...NODE, rest: true }],
      examples: ['replicate n2', 'replicate to n2'],
    },
    ({ rest }, context) => ({
      type: 'replicate',
      node: parseSingleNodeId(rest.join(' ').replace(/^to /, ''), nodeScope(context)),
    }),
  ),
  defineRequest(
    {
      name: 'speed',
      summary: 'Set how fast virtual time runs; 1 is real time.',
      params: [
        {
          name: 'factor',
          kind: 'choice',
          summary: DEBUG_SPEEDS.join(', '),
          required: true,
          choices: DEBUG_SPEEDS.map(String),
        },
      ],
      examples: ['speed 0.02', 'speed 1'],
    },
    (args) => ({ type: 'speed', speed: Number(getRequiredArgument(args, 'factor')) }),
  ),
  defineRequest(
    {
      name: 'save-run',
      summary: 'Save the run up to this step as a new scenario file.',
      params: [
        {
          name: 'file',
          kind: 'file',
          summary: 'a new file (default: a name with the hash, in this folder)',
          required: false,
        },
      ],
      examples: ['save-run', 'save-run split-vote.txt'],
    },
    ({ values }) => ({ type: 'save', file: values.get('file') ?? null }),
  ),
];

/**
 * Runs a typed command. In virtual time, one on keys becomes a part of the run, and ends only when
 * time passes.
 */
export async function runTypedLine(
  prepared: PreparedCommand,
  line: string,
  context: CommandContext,
): Promise<CommandResult> {
  const { driver, emit, readOnlyReason, signal } = context;
  const isRefused = readOnlyReason !== undefined && prepared.effect !== 'reads';
  const isOnKeys = prepared.spec?.group === 'keys and values';
  if (driver.debugger === undefined || !isOnKeys || isRefused) return prepared.run();

  try {
    return await driver.debugger.send(
      line.trim(),
      signal,
      (lines) => void emit?.({ lines, json: null, raw: '' }),
    );
  } catch (error) {
    return commandResultFromError(error, false);
  }
}
