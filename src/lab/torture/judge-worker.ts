/** The worker thread that checks the histories of a torture test for linearizability, one after the other. */
import { parentPort } from 'node:worker_threads';
import { LinearizabilityChecker } from '../../check/check.ts';
import type { RecordedOperation } from '../../check/history.ts';
import { renderOperationTimelineText } from '../../check/timeline.ts';
import { renderOperationTimelineHtml } from '../../check/timeline-html.ts';
import type { TortureHistoryCheckRequest, TortureHistoryCheckResponse, TortureHistoryCheckResult } from './judge.ts';

const PICTURE_WIDTH = 100;

function judgementOf(title: string, operations: readonly RecordedOperation[]): TortureHistoryCheckResult {
  const check = new LinearizabilityChecker(operations);
  while (check.advance());
  const report = check.report();
  const violations = report.violations.map(({ rule, text }) => `${rule}: ${text}`);
  const broken = report.verdict === 'not-linearizable';
  return {
    verdict: report.verdict,
    violations,
    states: report.states,
    picture: broken ? renderOperationTimelineText(report, { width: PICTURE_WIDTH, ascii: false }) : [],
    page: broken ? renderOperationTimelineHtml(report, { title, lines: violations }) : null,
  };
}

parentPort?.on('message', ({ id, title, operations }: TortureHistoryCheckRequest) => {
  const answer: TortureHistoryCheckResponse = { id, judgement: judgementOf(title, operations) };
  parentPort?.postMessage(answer);
});
