/**
 * The `member` command: lists the members of the running cluster, adds, removes, promotes and moves
 * them.
 */

import { asNodeId, type NodeId } from '../../base/brand.ts';
import { majority } from '../../base/majority.ts';
import { alignTextColumns } from '../../base/text/columns.ts';
import { didYouMean } from '../../base/text/suggest.ts';
import { formatCountWithNoun, joinWithConjunction } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { MembershipChangeAction, NewMemberAddress } from '../../cluster/actions.ts';
import type { ClusterStatus, Dialect, ObservedNode } from '../../cluster/driver.ts';
import { isServing, listVoters } from '../../explain/connectivity.ts';
import { countTolerated, formatTolerated, observeMargin } from '../../explain/diagnosis/margin.ts';
import { parseMachineAddresses } from '../../hosting/system/machine-address.ts';
import { whyNotServing } from '../../protocol/status/status.ts';
import {
  type CommandArgs,
  type CommandContext,
  type CommandResult,
  defineCommand,
  type Effect,
} from '../command.ts';
import { nodeScope } from '../common-args.ts';
import { flag } from '../flag.ts';
import { parseSingleNodeId } from '../node-set.ts';
import { expandHome } from '../typed-path.ts';

const REFRESH_MS = 1_000;
const CHANGES = ['ls', 'add', 'remove', 'promote', 'update'] as const;
type Change = (typeof CHANGES)[number];

const EFFECTS: Partial<Record<Change, Effect>> = { ls: 'reads', remove: 'irreversible' };

const FLAGS = {
  out: flag.file('with --url: the folder created by init, which is updated too'),
  learner: flag.switch('the new node never votes'),
  force: flag.switch('make the change even if it stops writes'),
};
type Args = CommandArgs<typeof FLAGS>;

export const MEMBER_COMMAND = defineCommand({
  name: 'member',
  aliases: ['members'],
  group: 'clusters',
  summary: 'List the members, or change them while the cluster runs.',
  params: [
    {
      name: 'change',
      kind: 'choice',
      summary:
        'ls (default), add, remove, promote (make a learner a voter), update (move to another address)',
      required: false,
      choices: CHANGES,
    },
    {
      name: 'node',
      kind: 'text',
      summary: 'a node: n4; on another machine n4=host4:7000',
      required: false,
    },
  ],
  flags: FLAGS,
  examples: [
    'member',
    'member add',
    'member add n4=host4:7000 --out prod',
    'member remove n1',
    'member update n2=host9:7000',
  ],
  argvExamples: [
    'member',
    'member add',
    'member remove n1',
    'member add n4=host4:7000 --cluster ./prod',
    'member update n2=host9:7000 --cluster ./prod',
  ],
  effect: (args) => EFFECTS[changeOf(args)] ?? 'changes',
  needs: 'member-changes',
  action: memberActionOf,
  run: ({ driver }) => listMembers(driver),
});

/**
 * The member change that the arguments of `member` ask for; null for `ls`, which changes nothing.
 */
function memberActionOf(context: CommandContext, args: Args): MembershipChangeAction | null {
  const change = changeOf(args);
  if (change === 'ls') return null;

  const [name, address] = parseNode(
    args.values.get('node') ?? null,
    change,
    context.driver.dialect,
  );

  const force = args.flags.force;
  const out = args.flags.out && expandHome(args.flags.out);
  if (change === 'add') {
    const node = name === null ? null : asNodeId(name);
    return { type: 'add-member', node, address, out, staysLearner: args.flags.learner, force };
  }
  if (name === null) throw new UsageError(`which node?`, { next: `member ${change} n2` });
  if (change === 'remove' && context.driver.hasFolderOf?.(name) === true) {
    return { type: 'remove-member', node: asNodeId(name), force };
  }

  const node = parseMember(context, name, change);
  if (change === 'update') return { type: 'update-member', node, address, out, force };

  return change === 'remove'
    ? { type: 'remove-member', node, out, force }
    : { type: 'promote-member', node, force };
}

/** etcd learns the name of a new member only when that member starts. */
function parseMember(context: CommandContext, name: string, change: Change): NodeId {
  try {
    return parseSingleNodeId(name, nodeScope(context));
  } catch (error) {
    const unnamed = context.driver.status().nodes.filter(({ names }) => names?.[0] === '');
    if (!(error instanceof UsageError) || unnamed.length === 0) throw error;
    const lines = unnamed.map(
      ({ id }) => `member ${change} ${id}${change === 'update' ? '=HOST:PORT' : ''}`,
    );
    throw new UsageError(error.message, {
      next: `a member that has not started has only an id: ${lines.join(', or ')}`,
    });
  }
}

function changeOf(args: Args): Change {
  const typed = args.values.get('change') ?? 'ls';
  // The word `list` is accepted for `ls`, since etcdctl uses it.
  const change = typed === 'list' ? 'ls' : typed;
  if (isChange(change)) return change;
  const meant = ['delete', 'del', 'rm'].includes(change) ? 'remove' : change;
  throw new UsageError(`unknown action "${change}" for member`, {
    next: didYouMean(meant, CHANGES) ?? CHANGES.join(', '),
  });
}

const isChange = (text: string): text is Change => CHANGES.some((change) => change === text);

function parseNode(
  text: string | null,
  change: Change,
  dialect: Dialect = {},
): readonly [string | null, NewMemberAddress] {
  if (text === null || !text.includes('=')) return [text, null];
  if (change !== 'add' && change !== 'update') {
    throw new UsageError(`member ${change} needs no address`, {
      next: `member ${change} ${text.split('=')[0]}`,
    });
  }

  const freeName = dialect.hasFreeMemberNames ? /^\w[\w.-]*(?==)/.exec(text)?.[0] : undefined;
  const [machine] = parseMachineAddresses([
    freeName === undefined ? text : `NAME${text.slice(freeName.length)}`,
  ]);

  return machine === undefined
    ? [null, null]
    : [freeName ?? machine.id, { host: machine.host, port: machine.port }];
}

async function listMembers(driver: CommandContext['driver']): Promise<CommandResult> {
  await driver.refresh(REFRESH_MS);
  const status = driver.status();
  const voters = listVoters(status);
  const nodes = status.nodes.map((node) => ({
    id: node.id,
    role: voters.includes(node.id) ? 'voter' : roleOfNonVoter(status, node),
    state: node.state,
    unknown: node.unknown ?? null,
    pid: node.pid,
    version: node.status?.version ?? null,
    url: node.url,
    ...(node.names !== undefined && { name: node.names[0], memberId: node.names[1] }),
  }));

  const quorum = majority(voters.length);
  const margin = observeMargin(status);
  const spare = Math.max(0, countTolerated(margin));
  const unready = voters.filter((id) => !margin.running.has(id));
  const because =
    unready.length === 0
      ? ''
      : `, since ${joinWithConjunction(unready)} ${unready.length === 1 ? 'is' : 'are'} not available`;

  const states = new Map(status.nodes.map((node) => [node.id, stateOf(node)]));
  const hasNames = nodes.some(({ name }) => name !== undefined);
  const rows = nodes.map(({ id, role, version, url, name = '', memberId = '' }) => [
    id,
    role,
    states.get(id) ?? '',
    version ?? '-',
    url,
    ...(hasNames ? [memberId, name] : []),
  ]);

  return {
    lines: [
      ...alignTextColumns([
        ['MEMBER', 'ROLE', 'STATE', 'VERSION', 'URL', ...(hasNames ? ['ID', 'NAME'] : [])],
        ...rows,
      ]),
      `${formatCountWithNoun(voters.length, 'voter')}, quorum ${quorum}: ${formatTolerated(spare)}${because}`,
    ],
    json: { nodes, quorum, mayFail: spare },
    exit: 0,
  };
}

function stateOf(node: ObservedNode): string {
  if (node.unknown !== undefined) return 'unknown';
  if (node.state !== 'up' || isServing(node)) return node.state;
  return (node.status && whyNotServing(node.status)) ?? node.state;
}

function roleOfNonVoter(
  { leader, nodes }: ClusterStatus,
  { id }: ObservedNode,
): 'learner' | 'leaving' {
  const configuration = nodes.find((node) => node.id === leader)?.status?.configuration;
  return configuration === undefined || configuration.learners.includes(id) ? 'learner' : 'leaving';
}
