/**
 * `refill` copies a node's data from the leader again. It first shows what only this node has, and
 * keeps the old data.
 */

import type { NodeId } from '../../base/brand.ts';
import { ClusterError } from '../../base/cluster-error.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import { pause } from '../../base/wait.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { isOutdated } from '../../explain/connectivity.ts';
import { predictActionConsequence } from '../../explain/consequence.ts';
import { isReporting } from '../../explain/diagnosis/reports.ts';
import { describeFillProgress } from '../../explain/fill-progress.ts';
import { type CommandContext, type CommandResult, defineCommand } from '../command.ts';
import { getRequiredArgument, nodeScope } from '../common-args.ts';
import { flag } from '../flag.ts';
import { parseSingleNodeId } from '../node-set.ts';
import { compareDataWithLeader, type DivergentKey, type NodeDataDifference } from './own-data.ts';

const REFRESH_MS = 1_000;
const MAX_LISTED = 10;
const MAX_UNITS = 60;

export const REFILL_NODE_COMMAND = defineCommand({
  name: 'refill',
  group: 'clusters',
  summary:
    "Replace a node's data with the leader's. Shows what only that node has, asks first, and keeps the old data.",
  params: [{ name: 'node', kind: 'node', summary: 'a node: n2', required: true }],
  flags: { yes: flag.switch('do not ask') },
  examples: ['refill n2', 'refill n2 --yes'],
  // Without --yes it reports first, and offers the copy only where changes are allowed.
  effect: ({ flags }) => (flags.yes ? 'changes' : 'reads'),
  run: async (context, args) => {
    const { driver } = context;
    if (driver.dialect?.cannotRefill) {
      throw new ClusterError(
        'refill does not work on this cluster: a member cannot rejoin without its data. To replace one, see raftkv-tui member --help.',
      );
    }

    await driver.refresh(REFRESH_MS);
    const node = parseSingleNodeId(getRequiredArgument(args, 'node'), nodeScope(context));
    const { leader, nodes } = driver.status();
    if (leader === null) {
      throw new UsageError('there is no leader to copy the data from', { next: 'see status' });
    }
    if (leader === node) {
      throw new UsageError(`${node} is the leader, so it is the source of the data`, {
        next: 'transfer makes another node leader',
      });
    }

    const isUp = nodes.some(({ id, state }) => id === node && state === 'up');
    const own = isUp ? await compareDataWithLeader(driver, node, { signal: context.signal }) : null;
    const uncomparedEntries = own === null ? null : countUncompared(driver.status(), node);
    const report =
      own === null
        ? [`${node} is not running: what only ${node} has cannot be shown.`]
        : ownLines(node, leader, own, uncomparedEntries ?? 0);

    const json = {
      node,
      leader,
      onlyHere: own?.keys ?? null,
      missingHere: own?.missing ?? null,
      uncomparedEntries,
    };

    const needsFolder = nodes.some((each) => each.id === node && isOutdated(each));
    if (!driver.actionGroups?.includes('process-faults')) {
      return manualSteps(node, report, json, needsFolder);
    }

    return fill(context, node, report, json, args.flags.yes);
  },
});

async function fill(
  context: CommandContext,
  node: NodeId,
  report: readonly string[],
  json: object,
  isAgreed: boolean,
): Promise<CommandResult> {
  const { driver, readOnlyReason } = context;
  const confirm =
    readOnlyReason === undefined && driver.gate?.isOpen !== false ? context.confirm : undefined;
  if (!isAgreed) {
    const question = predictActionConsequence(driver.status(), { type: 'refill', node });
    const isConfirmed = (await confirm?.(report, question)) ?? false;
    if (!isConfirmed) {
      const next = `Nothing was changed. refill ${node} --yes copies the data: ${question.text}.`;
      return {
        lines: [...(confirm === undefined ? report : []), next],
        json: { ...json, refilled: false },
        exit: 1,
      };
    }
  }

  const done = new AbortController();
  const reporting = reportProgress(context, node, done.signal);
  const { text } = await driver
    .act({ type: 'refill', node }, { signal: context.signal })
    .finally(() => {
      done.abort();
      return reporting;
    });

  return {
    lines: [...(isAgreed ? report : []), text],
    json: { ...json, refilled: true, done: text },
    exit: 0,
  };
}

async function reportProgress(
  { driver, emit }: CommandContext,
  node: NodeId,
  done: AbortSignal,
): Promise<void> {
  let last: string | null = null;
  for (
    await pause(REFRESH_MS, done);
    !done.aborted && emit !== undefined;
    await pause(REFRESH_MS, done)
  ) {
    await driver.refresh(REFRESH_MS);
    const isFilling = driver
      .status()
      .nodes.some((each) => each.id === node && isReporting(each) && each.status.repairing);
    const progress = isFilling ? describeFillProgress(driver.status(), node) : null;
    const notice = `${node} has received ${progress}`;
    if (progress !== null && progress !== last) {
      await emit({ lines: [notice], json: null, raw: '', notice });
    }
    last = progress;
  }
}

function manualSteps(
  node: NodeId,
  report: readonly string[],
  json: object,
  needsFolder: boolean,
): CommandResult {
  const steps = [
    `stop ${node} on its machine`,
    // With its old configuration and no data, an outdated node would lead alone again.
    ...(needsFolder
      ? [
          'rename its whole folder, whose node.json is outdated; do not delete it',
          `copy ${node} from the operator's folder, and start it: the leader fills it`,
        ]
      : [
          'rename its data folder (dataDir in its configuration); do not delete it',
          'start it again with the same configuration: the leader fills the new, empty folder',
        ]),
  ];

  const lines = [
    ...report,
    `This program cannot restart nodes on other machines, so do this by hand, while all other nodes run:`,
    ...steps.map((step, i) => `  ${i + 1}. ${step}`),
  ];

  return { lines, json: { ...json, refilled: false, steps }, exit: 1 };
}

/**
 * A node that restarts without a leader cannot apply the end of its log, although it may be
 * committed.
 */
function countUncompared({ leader, nodes }: ClusterStatus, node: NodeId): number {
  const status = nodes.find(({ id }) => id === node)?.status;
  if (!status || (status.leader === leader && status.halted === undefined)) return 0;
  return status.lastIndex - status.appliedIndex;
}

function ownLines(
  node: NodeId,
  leader: ClusterStatus['leader'],
  { keys, missing, revision }: NodeDataDifference,
  uncompared: number,
): readonly string[] {
  const entries = formatCountWithNoun(uncompared, 'log entry', 'log entries');
  const warning =
    uncompared === 0
      ? []
      : [
          `Not compared: ${entries} that ${node} has not applied. Its log may hold acknowledged writes, so keep its old data folder.`,
        ];

  const lacks =
    missing === 0
      ? []
      : [
          `${formatCountWithNoun(missing, 'key')} of ${leader} ${missing === 1 ? 'is' : 'are'} missing on ${node}.`,
        ];
  if (keys.length === 0) {
    return [
      `Every ${uncompared === 0 ? '' : 'applied '}key and value of ${node} is on ${leader} as well.`,
      ...lacks,
      ...warning,
    ];
  }

  const rest = keys.length - MAX_LISTED;
  return [
    `${formatCountWithNoun(keys.length, 'key')} ${keys.length === 1 ? 'has a value' : 'have values'} that only ${node} has, up to its revision ${revision}:`,
    ...keys.slice(0, MAX_LISTED).map((own) => `  ${keyLine(own, String(leader))}`),
    ...(rest > 0 ? [`  and ${formatCountWithNoun(rest, 'more', 'more')}; --json lists all`] : []),
    ...lacks,
    ...warning,
  ];
}

function keyLine({ key, value, revision, leader }: DivergentKey, name: string): string {
  const there =
    leader === null
      ? `not on ${name}`
      : `on ${name} ${excerpt(leader.value)}, revision ${leader.revision}`;
  return `${excerpt(key)} = ${excerpt(value)}  revision ${revision}; ${there}`;
}

function excerpt(text: string): string {
  return JSON.stringify(text.length > MAX_UNITS ? `${text.slice(0, MAX_UNITS)}…` : text);
}
