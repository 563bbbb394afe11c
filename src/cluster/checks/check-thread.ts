/** The thread of `CheckWorker`. It answers requests in the order of their arrival. */
import { parentPort } from 'node:worker_threads';
import type { RecordedOperation } from '../../check/history.ts';
import { LinearizabilityChecker } from '../../check/linearizability-checker.ts';
import { renderTimelineText } from '../../check/timeline.ts';
import { renderTimelineHtml } from '../../check/timeline-html.ts';
import { checkInWindows } from '../../check/windows.ts';

/** The search of a window gives up after this many configurations, in well under a second. */
const WINDOW_BUDGET = 500_000;
const TIMELINE_WIDTH = 100;

export type CheckRequest = { readonly operations: readonly RecordedOperation[] } & (
  | { readonly type: 'history'; readonly title: string }
  | { readonly type: 'windows' }
);

export interface HistoryVerdict {
  readonly verdict: 'linearizable' | 'not-linearizable' | 'gave-up';
  readonly violations: readonly string[];
  readonly states: number;
  /**
   * The timeline of a violation, for a terminal and in `page` as HTML. Without a violation, empty
   * and null.
   */
  readonly timeline: readonly string[];
  readonly page: string | null;
}

function checkHistory(title: string, operations: readonly RecordedOperation[]): HistoryVerdict {
  const check = new LinearizabilityChecker(operations);
  while (check.advance());
  const report = check.report();
  const violations = report.violations.map(({ rule, text }) => `${rule}: ${text}`);
  const isViolated = report.verdict === 'not-linearizable';
  return {
    verdict: report.verdict,
    violations,
    states: report.states,
    timeline: isViolated ? renderTimelineText(report, { width: TIMELINE_WIDTH, ascii: false }) : [],
    page: isViolated ? renderTimelineHtml(report, { title, lines: violations }) : null,
  };
}

parentPort?.on('message', ({ operations, ...request }: CheckRequest) => {
  parentPort?.postMessage(
    request.type === 'history'
      ? checkHistory(request.title, operations)
      : checkInWindows(operations, WINDOW_BUDGET),
  );
});
