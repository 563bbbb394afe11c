/**
 * `check FILE`: checks a recorded history for linearizability, and draws the operations that
 * violate it.
 */
import { createReadStream } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { isUtf8Locale } from '../../base/platform.ts';
import { decodeStream } from '../../base/text/decoding.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { RecordedOperation } from '../../check/history.ts';
import {
  LinearizabilityChecker,
  type LinearizabilityReport,
  MAX_SEARCH_STATES,
} from '../../check/linearizability-checker.ts';
import { HistoryParser } from '../../check/parse-history.ts';
import { renderTimelineText } from '../../check/timeline.ts';
import { renderTimelineHtml } from '../../check/timeline-html.ts';
import { keysTouchedByOperation } from '../../check/transactions.ts';
import type { CliCommandInvocation, CliIo } from '../../commands/terminal/io.ts';
import { printLinesOrJson } from '../../commands/terminal/print.ts';
import { ProgressBar } from '../../commands/terminal/progress-bar.ts';
import { confirmReplacement } from '../../commands/transfer/replaced-file.ts';

const PLAIN_WIDTH = 100;
const MAX_NAMED = 5;

const EXIT = { linearizable: 0, 'not-linearizable': 5, 'gave-up': 1 } as const;

export async function runCheckHistoryCommand(
  invocation: CliCommandInvocation<'check'>,
): Promise<number> {
  const { io, globals, args, flags } = invocation;
  const path = args[0] ?? '-';
  const budget = flags.budget ?? MAX_SEARCH_STATES;
  const page = flags.html;
  if (page !== null) await confirmReplacement(invocation, page, 'a web page', { name: '' });

  // The HTML file is opened before the check, so that the check's result is not lost when the file
  // cannot be written.
  const pageFile = page === null ? null : await openPage(page);
  const progress = new ProgressBar(io.err, globals.quiet);
  const startedAt = performance.now();
  try {
    const history = await read(path, io, progress);
    const report = await runChecker(history, budget, progress);
    progress.end();
    const stats = statisticsOf(history, report, performance.now() - startedAt);
    const summary = summaryLines(report, stats, budget);
    await pageFile?.writeFile(renderTimelineHtml(report, { title: path, lines: summary }));
    const timeline = renderTimelineText(report, {
      width: io.out.columns ?? PLAIN_WIDTH,
      ascii: invocation.flags.ascii || !isUtf8Locale(io.env),
    });
    const drawn = timeline.length === 0 ? [] : ['', ...timeline];
    const lines = [
      ...summary,
      ...(page === null ? [] : [`the timeline was saved to ${page}`]),
      ...drawn,
    ];
    await printLinesOrJson(io, globals, lines, {
      file: path,
      ...reportJson(report),
      ...stats,
      html: page,
    });
    return EXIT[report.verdict];
  } finally {
    progress.end();
    await pageFile?.close();
  }
}

async function openPage(path: string): Promise<FileHandle> {
  try {
    return await open(path, 'w', 0o600);
  } catch (error) {
    throw new UsageError(`cannot write ${path}`, { next: errorMessageOf(error) });
  }
}

/**
 * Throws a UsageError if the history is unreadable, so that this is not reported as a failed check.
 */
async function read(
  path: string,
  io: CliIo,
  progress: ProgressBar,
): Promise<readonly RecordedOperation[]> {
  const reader = new HistoryParser();
  const bytes: AsyncIterable<Uint8Array> =
    path === '-' ? io.input : createReadStream(path, { highWaterMark: 262_144 });
  let done = 0;
  try {
    for await (const text of decodeStream(bytes)) {
      done += text.length;
      reader.push(text);
      progress.update({
        done,
        total: null,
        count: reader.operations.length,
        noun: 'operations read',
      });
    }
    if (reader.end().length === 0) throw new Error('it contains no operations');
  } catch (error) {
    throw new Error(`cannot read ${path} as a history: ${errorMessageOf(error)}`);
  }

  return reader.operations;
}

async function runChecker(
  history: readonly RecordedOperation[],
  budget: number,
  progress: ProgressBar,
): Promise<LinearizabilityReport> {
  const check = new LinearizabilityChecker(history, { budget });
  while (check.advance()) {
    const { settled, groups, states } = check.progress;
    progress.update({ done: settled, total: groups, count: states, noun: 'states' });
    await nextTurn();
  }
  return check.report();
}

interface Statistics {
  readonly operations: number;
  readonly processes: number;
  readonly keys: number;
  readonly unknown: number;
  readonly failed: number;
  readonly stale: number;
  readonly seconds: number;
}

function statisticsOf(
  history: readonly RecordedOperation[],
  { groups }: LinearizabilityReport,
  elapsedMs: number,
): Statistics & { readonly groups: number } {
  const count = (is: (operation: RecordedOperation) => boolean): number =>
    history.filter(is).length;
  return {
    operations: history.length,
    processes: new Set(history.map(({ process }) => process)).size,
    keys: new Set(history.flatMap((operation) => keysTouchedByOperation(operation, new Map())))
      .size,
    unknown: count(({ outcome }) => outcome === 'unknown'),
    failed: count(({ outcome }) => outcome === 'failed'),
    stale: count(({ stale }) => stale),
    groups,
    seconds: Math.round(elapsedMs) / 1_000,
  };
}

function summaryLines(
  report: LinearizabilityReport,
  stats: Statistics,
  budget: number,
): readonly string[] {
  const asides = [
    stats.unknown > 0 ? `${formatWithCommas(stats.unknown)} with unknown outcome` : null,
    stats.failed > 0 ? `${formatWithCommas(stats.failed)} failed` : null,
    stats.stale > 0 ? `${formatWithCommas(stats.stale)} allowed to be stale` : null,
  ].filter((aside) => aside !== null);

  return [
    verdictLine(report, budget),
    ...report.violations.map(({ rule, text }) => `  ${rule}: ${text}`),
    `${formatCountWithNoun(stats.operations, 'operation')} of ${formatCountWithNoun(stats.processes, 'process', 'processes')} on ${formatCountWithNoun(stats.keys, 'key')}${
      asides.length > 0 ? `, including ${asides.join(', ')}` : ''
    }`,
    `${formatCountWithNoun(report.groups, 'group')} of keys, ${formatCountWithNoun(report.states, 'state')} searched; ${formatCountWithNoun(report.revisions, 'operation')} replayed by revision; ${formatPreciseTime(stats.seconds * 1_000)}`,
  ];
}

function verdictLine({ verdict, givenUp, groups }: LinearizabilityReport, budget: number): string {
  if (verdict === 'linearizable') return 'linearizable';
  if (verdict === 'not-linearizable') return 'NOT linearizable';
  const names = givenUp.slice(0, MAX_NAMED).map((keys) => keys.join('+'));
  const more =
    givenUp.length > MAX_NAMED ? ` and ${formatWithCommas(givenUp.length - MAX_NAMED)} more` : '';
  return `GAVE UP after ${formatWithCommas(budget)} states, which is not a pass. Undecided: ${formatWithCommas(givenUp.length)} of ${formatCountWithNoun(groups, 'group')} (${names.join(', ')}${more}); raise --budget`;
}

function reportJson({
  verdict,
  violations,
  culprit,
  states,
  revisions,
  givenUp,
}: LinearizabilityReport): object {
  const order = culprit?.order ?? null;
  return {
    verdict,
    violations,
    culprit:
      culprit === null || order === null
        ? null
        : {
            keys: culprit.group.keys,
            placed: order.placed.length,
            of: culprit.group.operations.length,
            state: order.state,
          },
    states,
    revisions,
    givenUp,
  };
}
