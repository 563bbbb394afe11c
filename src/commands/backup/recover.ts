/** `recover`: restores a cluster that has lost a majority of its disks from the remaining ones. */

import { escapeForTerminal } from '../../base/safe.ts';
import { formatLine } from '../../base/text/advised-line.ts';
import { assertStoreFiles } from '../../hosting/local/launch/engine.ts';
import { findCluster } from '../../hosting/local/processes/find-cluster.ts';
import { warnOfNewerCopy } from '../../hosting/local/saving/newer-copy.ts';
import {
  type RecoveryResult,
  readNodeConfigFromFolder,
  recoverCluster,
  recoverNode,
} from '../../hosting/recovery/recover-cluster.ts';
import { describeUnusedRecords } from '../../store/offline/recovery/join/unused-records.ts';
import type { FolderPlan } from '../../store/offline/recovery/survivors.ts';
import { clusterSelectionFromOptions } from '../manage/stop.ts';
import { confirmLoss } from '../terminal/ask.ts';
import { explainOnInterrupt } from '../terminal/interrupt.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import { isLive, recoverOverNetwork } from './live.ts';
import {
  describeChoice,
  describeDisk,
  describeEffect,
  describeRecovered,
  warnOfUnreadable,
} from './wording.ts';

export async function runRecoverCommand(
  invocation: CliCommandInvocation<'recover'>,
): Promise<number> {
  if (isLive(invocation)) return recoverOverNetwork(invocation);
  const { args, globals, io } = invocation;
  let state = 'Nothing was changed.';
  using _ = explainOnInterrupt(() => io.err.write(`\nInterrupted. ${state}\n`));
  const onBegin = (): void => {
    const line = escapeForTerminal(
      formatLine('argv', 'recover', args, { ...globals.clusterFlags, yes: globals.yes }),
    );
    state = `The nodes keep their old data. To finish the recovery before you start them, run: ${line}`;
  };

  return await (args[0] === undefined
    ? recoverAll(invocation, onBegin)
    : recoverOne(invocation, args[0], onBegin));
}

async function recoverAll(invocation: CliCommandInvocation, onBegin: () => void): Promise<number> {
  const { dir, file } = await findCluster(clusterSelectionFromOptions(invocation.globals));
  assertStoreFiles('recover', file);
  const confirm = async (plan: FolderPlan, revision: number): Promise<boolean> =>
    isConfirmed(
      invocation,
      plan,
      file.name,
      await warnOfNewerCopy(dir, file, 'recovered', revision),
    );

  const result = await recoverCluster(dir, file, confirm, onBegin);
  return report(invocation, result, [
    `start it: ${formatLine('argv', 'start', [], invocation.globals.clusterFlags)}`,
  ]);
}

async function recoverOne(
  invocation: CliCommandInvocation,
  path: string,
  onBegin: () => void,
): Promise<number> {
  const folder = await readNodeConfigFromFolder(path);
  const { id } = folder.config;
  return report(
    invocation,
    await recoverNode(folder, (plan) => isConfirmed(invocation, plan, id), onBegin),
    [
      `start its service, or run: ${formatLine('argv', 'node', [], { config: folder.path })}`,
      `then update the folder of init: raftkv-tui sync ${id} --cluster DIR`,
      `${id} is the only member: add others with raftkv-tui member add, and never start them with their old data`,
    ],
  );
}

function isConfirmed(
  invocation: CliCommandInvocation,
  plan: FolderPlan,
  name: string,
  newerCopy: readonly string[] = [],
): Promise<boolean> {
  const { io, globals } = invocation;
  const warnings = [...describeUnusedRecords(plan), ...warnOfUnreadable(plan)];
  const lines = [
    ...plan.nodes.map(describeDisk),
    ...describeChoice(plan),
    ...warnings,
    ...describeEffect(plan),
    ...newerCopy,
  ];

  // With --json, the question has all lines, but --yes skips it.
  const jsonLines = globals.yes ? [...warnings, ...newerCopy] : [];
  for (const line of globals.json ? jsonLines : lines) io.err.write(`${escapeForTerminal(line)}\n`);
  return confirmLoss(
    invocation,
    globals.json
      ? lines.join(' ')
      : 'recover discards any data that only the lost or damaged files had',
    name,
  );
}

async function report(
  { io, globals }: CliCommandInvocation,
  result: RecoveryResult | null,
  next: readonly string[],
): Promise<number> {
  if (result === null) return 1;
  const lines = [
    describeRecovered(result),
    ...result.kept.map((path) => `  the old data: ${path}`),
    ...next.map((step) => `  ${step}`),
  ];
  await printLinesOrJson(io, globals, lines, result);
  return 0;
}
