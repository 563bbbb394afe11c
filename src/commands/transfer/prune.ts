/** `import --prune`: makes the keys of a prefix equal to a file. It plans the change as `copy` does. */

import { escapeForTerminal } from '../../base/safe.ts';
import { quoteWordIfNeeded } from '../../base/text/quote.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { CallOptions } from '../../client/kv-client.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import { describeReadablePart } from '../../cluster/keys/readable-prefixes.ts';
import type { CommandContext } from '../command.ts';
import { requireConsent } from '../consent.ts';
import { checkRevert, EXIT_CODES, formatRevert, warnOfLoss } from '../keys/change/advice.ts';
import {
  advance,
  conclude,
  countDone,
  isOver,
  type Outcome,
  type Run,
  startRun,
} from '../keys/change/executor.ts';
import { type Batch, countKeys, type PlannedChange } from '../keys/change/plan.ts';
import { listPlanRows, listQuestionRows } from '../keys/change/plan-rows.ts';
import { type PrunePlan, planPrune } from '../keys/change/prune-plan.ts';
import { describeNewKeys, describeProgress } from '../keys/change/wording.ts';
import { requireTransactionalStore } from '../keys/transactional-store.ts';
import { askConsent } from '../terminal/ask.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import { ProgressBar } from '../terminal/progress-bar.ts';
import { repeatLine } from '../terminal/repeat-line.ts';
import type { ImportReader } from './import-reader.ts';
import {
  effectOf,
  findOtherWrites,
  findTooManyDeletions,
  refuseNeighbours,
} from './prune-checks.ts';
import { readPruneRecords } from './prune-records.ts';

/** Deletions are listed without a limit. */
const MAX_LISTED_PUTS = 20;
/** Longer than a failover. */
const SLOW_MS = 5_000;

type Invocation = CliCommandInvocation<'import'>;

/** The part of the output that differs between a dry run and a real one. */
interface Report {
  readonly run: Run;
  /** The changes to list. */
  readonly changes: Batch;
  readonly lines: readonly string[];
  readonly json: object;
  /** Why the prefix is not equal to the file, for standard error. */
  readonly failure: { readonly exit: number; readonly text: string } | null;
}

export function checkPruneFlags({ prune, prefix, maxDeletes }: Invocation['flags']): void {
  if (maxDeletes !== null && !prune) {
    throw new UsageError('--max-deletes needs --prune', {
      next: 'an import without --prune deletes nothing',
    });
  }

  // A script with an empty variable would delete every other key of the store.
  if (prune && !prefix) {
    throw new UsageError('--prune needs a --prefix that is not empty', {
      next: 'name the keys that the file describes, such as --prefix app/',
    });
  }
}

export async function prune(
  invocation: Invocation,
  driver: ClusterDriver,
  reader: ImportReader,
  signal: AbortSignal,
): Promise<number> {
  const { io, globals, flags } = invocation;
  const prefix = flags.prefix ?? '';
  const context: CommandContext = {
    driver,
    signal,
    marked: [],
    cursor: null,
    surface: 'argv',
    clusterFlags: globals.clusterFlags,
  };

  const options = { deadlineMs: flags.deadline, signal };
  const limited = describeReadablePart(driver.status().limitedToken, prefix);
  if (limited !== null) {
    throw new UsageError(`--prune needs all keys of the prefix, but ${limited}`, {
      next: 'use a longer prefix, or another token',
    });
  }

  const { records, tally } = await readPruneRecords(reader, driver.dialect, signal);

  const readPlan = (): Promise<PrunePlan> =>
    noticeIfSlow(
      invocation,
      planPrune(requireTransactionalStore(context), prefix, records, options),
    );

  const plan = await readPlan();
  refuseNeighbours(invocation, prefix, plan, records);
  const loss = await warnOfLoss(context, plan.changes, plan.selections ?? []);
  const refusal = findTooManyDeletions(invocation, plan);
  if (!flags.dryRun) {
    if (refusal !== null) throw refusal;
    await confirmUnrevertible(invocation, plan, loss, signal);
  }

  const report = flags.dryRun
    ? preview(plan, loss, refusal ?? predictConsent(invocation, loss))
    : await apply(invocation, context, plan, options);

  const { run } = report;
  const otherWrites = await findOtherWrites(run, readPlan);
  const keys = { new: [], changed: [], deleted: [], ...Object.groupBy(report.changes, effectOf) };
  const counts = {
    new: keys.new.length,
    changed: keys.changed.length,
    deleted: keys.deleted.length,
    unchanged: plan.unchanged,
  };

  const figures = Object.entries(counts).map(
    ([name, count]) => `${formatWithCommas(count)} ${name}`,
  );

  const blocked = plan.leased.filter(({ hasRecord }) => hasRecord).length;
  const difference =
    blocked === 0
      ? otherWrites
      : `--prune overwrites no key with a lease, so it leaves out ${formatCountWithNoun(blocked, 'record')}`;
  const failure =
    report.failure ??
    (difference === null ? null : { exit: EXIT_CODES.conflict, text: difference });

  const showsChanges = flags.dryRun && io.out.isTTY === true && !globals.json;
  const lines = [
    `read as ${reader.format} (${reader.encoding})${flags.dryRun ? '; a dry run writes nothing' : ''}`,
    ...(showsChanges ? listPlanRows(plan) : listChanges(report.changes)),
    ...plan.leased.map(({ key }) => `  kept     ${quoteWordIfNeeded(key)}, because it has a lease`),
    `${formatCountWithNoun(tally.read, 'record')}: ${figures.join(', ')}`,
    ...tally.lines(),
    ...report.lines,
  ];

  await printLinesOrJson(
    io,
    globals,
    lines,
    {
      format: reader.format,
      complete: failure === null,
      records: tally.read,
      ...counts,
      deletedKeys: keys.deleted.map(({ key }) => key),
      leasedKeys: plan.leased.map(({ key }) => key),
      transactions: run.applied.length + run.pending.length,
      ...tally.json(),
      ...report.json,
      ...(otherWrites !== null && { problem: otherWrites }),
    },
    showsChanges,
  );

  if (failure !== null) io.err.write(`raftkv-tui: ${escapeForTerminal(failure.text)}\n`);
  return failure?.exit ?? 0;
}

const UNREVERTIBLE = 'the history cannot hold this change';

/** A dry run fails where a script with the same line would. */
function predictConsent({ globals }: Invocation, loss: readonly string[]): UsageError | null {
  return loss.length === 0 || globals.yes
    ? null
    : new UsageError(UNREVERTIBLE, { next: 'a script needs --yes for it' });
}

/** `loss` says why the history cannot hold the change. */
async function confirmUnrevertible(
  invocation: Invocation,
  plan: PrunePlan,
  loss: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  if (loss.length === 0) return;
  const next = `to make it anyway: ${repeatLine('import', invocation, { yes: true })}`;
  await requireConsent((question) => askConsent(invocation, question, { next, signal }), {
    level: 1,
    text: UNREVERTIBLE,
    details: loss,
    changes: listQuestionRows(plan),
  });
}

function noticeIfSlow<T>(
  { io, globals }: Invocation,
  step: Promise<T>,
  progress?: ProgressBar,
): Promise<T> {
  const timer = setTimeout(() => {
    progress?.end();
    if (!globals.quiet) {
      io.err.write(
        'The import is waiting for the cluster, and keeps trying until its --deadline.\n',
      );
    }
  }, SLOW_MS);
  return step.finally(() => clearTimeout(timer));
}

function listChanges(changes: Batch): readonly string[] {
  const row = (change: PlannedChange): string =>
    `  ${effectOf(change).padEnd(7)}  ${quoteWordIfNeeded(change.key)}`;
  const puts = changes.filter((change) => effectOf(change) !== 'deleted');
  const more = puts.length - MAX_LISTED_PUTS;
  return [
    ...puts.slice(0, MAX_LISTED_PUTS).map(row),
    ...(more > 0 ? [`  and ${formatWithCommas(more)} more new or changed`] : []),
    ...changes.slice(puts.length).map(row),
  ];
}

function preview(plan: PrunePlan, loss: readonly string[], refusal: UsageError | null): Report {
  return {
    run: startRun(plan),
    changes: plan.changes,
    lines: loss,
    json: { dryRun: true, revertible: loss.length === 0 },
    failure: refusal && { exit: 2, text: `${refusal.message}; ${refusal.next}` },
  };
}

async function apply(
  invocation: Invocation,
  context: CommandContext,
  plan: PrunePlan,
  options: CallOptions,
): Promise<Report> {
  const { kv } = context.driver;
  const progress = new ProgressBar(invocation.io.err, invocation.globals.quiet);
  let run = startRun(plan);
  while (!isOver(run)) {
    run = await noticeIfSlow(invocation, advance(kv, run, options), progress);
    const done = countDone(run);
    progress.update({ done, total: plan.changes.length, count: done, noun: 'keys' });
  }

  progress.end();
  const outcome = await conclude(kv, run, options);
  const { applied, pending, stop, newKeys } = outcome;
  const { revert, warning } = await findRevert(context, outcome, options);
  return {
    run,
    changes: applied.flatMap(({ batch }) => batch),
    lines: [
      ...describeNewKeys(outcome),
      ...(warning === undefined ? [] : [warning]),
      ...(revert === null ? [] : [`To take it back: ${revert}`]),
    ],
    json: {
      revision: applied.at(-1)?.revision ?? null,
      revert,
      ...(warning !== undefined && { warning }),
      ...(newKeys.length > 0 && { newKeys }),
      ...(stop !== null && {
        problem: stop.problem,
        unknown: stop.type === 'unknown' ? countKeys(pending[0] ?? []) : 0,
      }),
    },
    failure: stop && {
      exit: EXIT_CODES[stop.type],
      text: `${describeProgress(outcome)} To finish, run the same command again.`,
    },
  };
}

/** `revert` is null if nothing is known to be written, or if the history cannot take it back. */
async function findRevert(
  context: CommandContext,
  outcome: Outcome,
  options: CallOptions,
): Promise<{ readonly revert: string | null; readonly warning?: string }> {
  if (outcome.applied.length === 0) return { revert: null };
  const scope = outcome.plan.selections ?? [];
  const check = await checkRevert(context, outcome, scope, options);
  if ('problem' in check) return { revert: null, warning: check.problem };

  const revert = formatRevert(context, scope, { to: check.to, until: check.until });
  if (outcome.stop?.type === 'unknown') {
    return { revert, warning: 'The revert leaves out the keys whose outcome is unknown.' };
  }
  if (check.hasOnlyOwnWrites) return { revert };

  return {
    revert,
    warning:
      'The revert may include what other clients wrote meanwhile, so check it with --dry-run first.',
  };
}
