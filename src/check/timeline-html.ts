/**
 * Draws a linearizability violation as a standalone HTML page: no scripts, no external resources,
 * all text escaped.
 */
import { escapeForTerminal } from '../base/safe.ts';
import type { LinearizabilityReport } from './linearizability-checker.ts';
import { describeCall, describeOperation, formatModelState } from './operation-description.ts';
import {
  labelBars,
  layoutTimeline,
  type TimelineBar,
  type TimelineLayout,
} from './timeline-layout.ts';

const MAX_COLUMNS = 400;
const MAX_BARS = 300;
const COLUMN_PX = 46;
const LANE_PX = 34;
const NAMES_PX = 150;

const STYLE = `
:root { color-scheme: light dark; --ink: #1d2330; --paper: #fff; --dim: #667; --bar: #cfe0f5; --left: #f3e2b3; --guilty: #f2b8b5; --rule: #d5d9e0; }
@media (prefers-color-scheme: dark) { :root { --ink: #e6e9ef; --paper: #14171d; --dim: #98a; --bar: #2d4766; --left: #5d4e1e; --guilty: #7a2e2b; --rule: #333a46; } }
body { font: 15px/1.5 system-ui, sans-serif; color: var(--ink); background: var(--paper); margin: 2rem; }
code, td, text { font-family: ui-monospace, monospace; font-size: 13px; }
figure { margin: 1rem 0; overflow-x: auto; border: 1px solid var(--rule); }
text { fill: var(--ink); } .dim { color: var(--dim); fill: var(--dim); } line { stroke: var(--rule); }
rect { fill: var(--bar); stroke: var(--dim); } rect.left { fill: var(--left); } rect.guilty { fill: var(--guilty); stroke-width: 2; } rect.open { stroke-dasharray: 4 3; }
td { padding: 0 1em 0 0; vertical-align: top; white-space: pre-wrap; } tr.guilty td { font-weight: bold; }
`;

export interface TimelineHtmlOptions {
  readonly title: string;
  readonly lines: readonly string[];
}

export function renderTimelineHtml(
  report: LinearizabilityReport,
  { title, lines }: TimelineHtmlOptions,
): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(`${report.verdict}: ${title}`)}</title>
<style>${STYLE}</style>
</head>
<body>
<h1>${escapeHtml(report.verdict)}</h1>
<p><code>${escapeHtml(title)}</code></p>
<ul>
${lines.map((line) => `<li>${escapeHtml(line)}</li>`).join('\n')}
</ul>
${report.violations.length === 0 ? '' : renderChart(report)}</body>
</html>
`;
}

function renderChart(report: LinearizabilityReport): string {
  const layout = layoutTimeline(report, MAX_COLUMNS, MAX_BARS);
  const marks = labelBars(layout.bars);
  const violations = report.violations
    .map(({ rule, text }) => `<li>${escapeHtml(rule)}: ${escapeHtml(text)}</li>`)
    .join('\n');

  const { culprit } = report;
  const order =
    culprit === null
      ? ''
      : `The longest valid order has ${culprit.order.placed.length} of ${culprit.group.operations.length} operations; then ${formatModelState(layout.state)}. `;

  const hidden =
    layout.hidden > 0 ? `${layout.hidden} more operations on the same keys are not shown. ` : '';
  return `<h2>What is wrong</h2>
<ol>
${violations}
</ol>
<p>${escapeHtml(order)}Numbers are positions in that order, and letters mark operations without one. Red marks the contradiction, and a dashed bar is a call that never returned. ${hidden}Time runs
to the right, one column for all calls up to the next return.</p>
<figure>${renderSvg(layout, marks)}</figure>
<table>
${layout.bars.map((bar, at) => tableRow(bar, marks[at] ?? '')).join('\n')}
</table>
`;
}

function renderSvg({ lanes, bars, columns }: TimelineLayout, marks: readonly string[]): string {
  const width = NAMES_PX + columns * COLUMN_PX + COLUMN_PX;
  const height = (lanes.length + 1) * LANE_PX;
  const rows = lanes.map((name, lane) => {
    const y = lane * LANE_PX + LANE_PX;
    return `<text x="8" y="${y + 5}">${escapeHtml(name.slice(0, 18))}</text><line x1="${NAMES_PX}" y1="${y}" x2="${width}" y2="${y}"/>`;
  });
  const drawn = bars.map((bar, at) => barShape(bar, marks[at] ?? '', width));
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" role="img">\n${[...rows, ...drawn].join('\n')}\n</svg>`;
}

function barShape(bar: TimelineBar, mark: string, width: number): string {
  const x = NAMES_PX + bar.from * COLUMN_PX;
  const end = bar.to === null ? width : NAMES_PX + bar.to * COLUMN_PX;
  const y = bar.lane * LANE_PX + LANE_PX;
  const placement = bar.place === null ? 'left' : 'placed';
  const kind = bar.isViolating ? 'guilty' : placement;
  const words = `${mark}  ${describeCall(bar.operation)}`;
  const room = Math.max(mark.length, Math.floor((end - x - 8) / 8));
  const label = words.length > room ? words.slice(0, room).trimEnd() : words;
  return `<g><title>${escapeHtml(tooltip(bar))}</title><rect class="${kind}${bar.to === null ? ' open' : ''}" x="${x}" y="${y - 12}" width="${end - x}" height="24" rx="4"/><text x="${x + 5}" y="${y + 5}">${escapeHtml(label)}</text></g>`;
}

function tooltip({ operation }: TimelineBar): string {
  const end = operation.return === null ? 'never returned' : `returned ${operation.return}`;
  return `${describeOperation(operation)}\ncalled ${operation.call} µs, ${end}`;
}

function tableRow({ operation, isViolating }: TimelineBar, mark: string): string {
  const times = `${operation.call} to ${operation.return ?? '?'} µs`;
  const cells = [mark, operation.process, describeCall(operation), times].map(
    (text) => `<td>${escapeHtml(text)}</td>`,
  );
  return `<tr${isViolating ? ' class="guilty"' : ''}>${cells.join('')}</tr>`;
}

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/**
 * Escapes text for an HTML page and makes control characters visible; only line breaks are kept.
 */
function escapeHtml(text: string): string {
  return text
    .split('\n')
    .map((line) =>
      escapeForTerminal(line).replace(/[&<>"']/g, (character) => ENTITIES[character] ?? ''),
    )
    .join('\n');
}
