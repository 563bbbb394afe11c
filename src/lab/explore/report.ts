/** The text of a failed search. */
import { escapeForTerminal } from '../../base/safe.ts';
import { alignTextColumns } from '../../base/text/columns.ts';
import { formatElapsedTime } from '../../base/text/duration.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import { type RunFailure, TEST } from './explore-run.ts';
import { FAULT_MARK } from './faults.ts';
import type { Row } from './journal.ts';
import { sourceLineOf } from './source-line.ts';

/** A table of up to this many rows is shown whole. */
const MAX_ROWS = 40;
/** A longer table shows a call this often after each fault, if it keeps having the same result. */
const MAX_REPEATS = 2;
const MAX_INPUT_LENGTH = 300;
/** A longer cell shifts the rest of its own row instead of widening its column. */
const MAX_COLUMN_WIDTH = 40;
const KEPT = { first: 5, aroundFault: 8, last: 15 };

export function describeFailure(failure: RunFailure): readonly string[] {
  if (failure.type !== 'error') return [failure.reason, ...failure.waits.map((wait) => `  ${wait}`)];
  const { error, program } = failure;
  const { name, message = String(error) } = Object(error);
  const place = sourceLineOf(Object(error));
  const thrower = program === TEST ? 'the test' : program;
  return [
    `${name === undefined ? '' : `${name}: `}${String(message).trimEnd()}`,
    `Thrown by ${thrower}${place && ` at ${place}`}.`,
  ];
}

export function describeRow({ program, call, text, result }: Row): string {
  return `${program}${call === null ? '' : `#${call}`} ${text}${result === null ? '' : `: ${result}`}`;
}

/** Leaves out the repetitions of loops, and then the rows that are far from a fault and from the end. */
export function selectRows(rows: readonly Row[]): readonly Row[] {
  if (rows.length <= MAX_ROWS) return rows;
  const counts = new Map<string, number>();
  const distinct = rows.filter((row, at) => {
    if (row.isFault) counts.clear();
    const kind = describeRow({ ...row, call: null }).replace(/(revision|token) \d+/g, '');
    counts.set(kind, (counts.get(kind) ?? 0) + 1);
    return (counts.get(kind) ?? 0) <= MAX_REPEATS || at === rows.length - 1;
  });
  if (distinct.length <= MAX_ROWS) return distinct;
  const faults = distinct.flatMap(({ isFault }, at) => (isFault ? [at] : []));
  const isNearFault = (at: number): boolean => faults.some((fault) => Math.abs(at - fault) <= KEPT.aroundFault);
  return distinct.filter((_, at) => at < KEPT.first || at >= distinct.length - KEPT.last || isNearFault(at));
}

export function formatRows(rows: readonly Row[]): readonly string[] {
  if (rows.length === 0) return [];
  const shown = new Set(selectRows(rows));
  const cellsOf = ({ atMs, program, call, text, result, site }: Row): readonly string[] => {
    const cells = [formatElapsedTime(atMs), `${program}${call === null ? '' : `#${call}`}`];
    // Sentences do not widen the columns of the calls.
    return result === null ? [...cells, '', '', ''] : [...cells, text, result, sourceLineOf(site)];
  };
  const [head = '', ...aligned] = alignTextColumns(
    [['time', 'program', 'call', 'result', 'line'], ...[...shown].map(cellsOf)],
    [0],
    (cell) => Math.min(cell.length, MAX_COLUMN_WIDTH),
  );
  const lines = [`   ${head}`];
  let omitted = 0;
  for (const row of rows) {
    if (!shown.has(row)) {
      omitted += 1;
      continue;
    }
    if (omitted > 0) lines.push(`   ${' '.repeat(head.indexOf('program'))}(${formatCountWithNoun(omitted, 'more row')})`);
    omitted = 0;
    const cells = aligned.shift() ?? '';
    const place = sourceLineOf(row.site);
    const sentence = `${cells.trimEnd().padEnd(head.indexOf('call'))}${row.text}${place && `  ${place}`}`;
    lines.push(`${row.isFault ? `${FAULT_MARK} ` : '   '}${row.result === null ? sentence : cells}`);
  }
  return lines.map((line) => escapeForTerminal(line.trimEnd()));
}

/** Returns null if two runs did the same. */
export function describeDifference(first: readonly Row[], second: readonly Row[]): readonly string[] | null {
  const describe = (row: Row | undefined): string =>
    row === undefined
      ? 'nothing more'
      : `${describeRow(row)}, at ${formatElapsedTime(row.atMs)}  ${sourceLineOf(row.site)}`.trimEnd();
  const differs = (row: Row, other: Row | undefined): boolean =>
    row.atMs !== other?.atMs || row.input !== other.input || describeRow(row) !== describeRow(other);
  const found = first.findIndex((row, at) => differs(row, second[at]));
  const at = found < 0 ? first.length : found;
  if (at >= Math.max(first.length, second.length)) return null;
  const [one, other] = [describe(first[at]), describe(second[at])];
  const inputOf = (row: Row | undefined): string => (one === other ? `  with ${row?.input?.slice(0, MAX_INPUT_LENGTH)}` : '');
  return [`  one run:   ${one}${inputOf(first[at])}`, `  the other: ${other}${inputOf(second[at])}`];
}
