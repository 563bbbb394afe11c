/** The text of a failed search. */
import { propertiesOf } from '../../base/properties.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { alignTextColumns } from '../../base/text/columns.ts';
import { formatDuration } from '../../base/text/duration.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import { type RunFailure, type RunResult, TEST } from './explore-run.ts';
import { FAULT_MARK, HOLD_KINDS } from './faults.ts';
import type { Row } from './journal.ts';
import { adviseOnRealIo } from './real-io.ts';
import { sourceLineOf } from './source-line.ts';

/** A table of up to this many rows is shown whole. */
const MAX_ROWS = 40;
/** A longer table shows a call this often after each fault, if it keeps having the same result. */
const MAX_REPEATS = 2;
const MAX_INPUT_LENGTH = 300;
/** One line of a cell: whole words of up to 48 characters together, or a piece of a longer word. */
const CELL_LINE = /\S.{0,47}(?= |$)|\S{1,48}/gu;
const KEPT = { first: 5, aroundFault: 8, last: 15 };

export function describeFailure(failure: RunFailure): readonly string[] {
  if (failure.type !== 'error') {
    return [failure.reason, ...failure.waits.map((wait) => `  ${wait}`)];
  }

  const { advice, error, program } = failure;
  const { name, message = String(error) } = propertiesOf(error);
  const place = sourceLineOf(propertiesOf(error));
  const thrower = program === TEST ? 'the test' : program;
  return [
    `${name === undefined ? '' : `${name}: `}${String(message).trimEnd()}`,
    `Thrown by ${thrower}${place && ` at ${place}`}.`,
    ...(advice === undefined ? [] : [advice]),
  ];
}

/**
 * Names the faults of a failed run that may be longer than the test assumes, each with the option
 * that avoids it.
 */
export function describeLongFaults({
  faultLengths,
  shortestUnrenewedLeaseMs: leaseMs,
}: RunResult): readonly string[] {
  return faultLengths.flatMap(({ elapsedMs, kind, ms, usualMs }) => {
    const isStretched = ms > usualMs;
    if (!isStretched && elapsedMs < leaseMs) return [];
    const length = isStretched
      ? `was stretched from ${formatDuration(usualMs)} to ${formatDuration(ms)}, to outlast a lease, deadline or timer`
      : `lasted ${formatDuration(elapsedMs)}, which is enough for an unrenewed lease of ${formatDuration(leaseMs)} to expire`;
    const obeysOutageMs = HOLD_KINDS.includes(kind) || (kind === 'outage' && isStretched);
    const remedy = obeysOutageMs
      ? 'limit it with the option outageMs'
      : `leave '${kind}' out of the option faults`;
    return `The fault ${kind} ${length}. If the test assumes shorter faults, ${remedy}.`;
  });
}

/** Sentences about the programs of the run without faults that were beyond the reach of faults. */
export function describeSpared(
  { exitCodes, idle, sharedExitCode }: RunResult,
  neverCrashed: ReadonlySet<string>,
): readonly string[] {
  return [
    ...[...neverCrashed].map(
      (name) =>
        `The program ${name} was never crashed after its main had returned. If it is a service, pass { service: true } to world.spawn.`,
    ),
    ...idle.map(
      (name) => `The program ${name} has not used its client, so no fault was aimed at it.`,
    ),
    ...[...exitCodes].flatMap(([name, code]) =>
      code === 0
        ? []
        : `The program ${name} has exited with code ${code} in the run without faults.`,
    ),
    ...(sharedExitCode === 0
      ? []
      : [`A program has set process.exitCode to ${sharedExitCode} in the run without faults.`]),
  ];
}

export function describeCaughtExits({ caughtExits }: RunResult): readonly string[] {
  return caughtExits.map(
    (name) =>
      `The program ${name} has caught the exception of process.exit, which a real process never sees. If its catch block has caused this failure, call process.exit outside of the try block.`,
  );
}

/**
 * What the test has done that virtual time does not cover, and that may have decided the outcome.
 */
export function describeCaveats({ overriddenGlobal, realIo }: RunResult): readonly string[] {
  const lines = [...new Set(realIo.map(({ sentence }) => `  ${sentence}`))];
  if (lines.length > 0) {
    lines.unshift('Real I/O never finishes in virtual time, which may have decided this result.');
  }
  lines.push(...adviseOnRealIo(realIo));
  if (overriddenGlobal !== null) {
    lines.push(
      `The test has replaced ${overriddenGlobal}, as a runner's fake timers and setSystemTime do. Remove that: its time is already virtual.`,
    );
  }
  return lines;
}

export function describeRow({ program, call, text, result }: Row): string {
  return `${program}${call === null ? '' : `#${call}`} ${text}${result === null ? '' : `: ${result}`}`;
}

/**
 * Leaves out the repetitions of loops, and then the rows that are far from a fault and from the
 * end.
 */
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
  const isNearFault = (at: number): boolean =>
    faults.some((fault) => Math.abs(at - fault) <= KEPT.aroundFault);
  return distinct.filter(
    (_, at) => at < KEPT.first || at >= distinct.length - KEPT.last || isNearFault(at),
  );
}

/** The cells of each line of a row. A long call or result continues on the next lines. */
function cellsOf({ atMs, program, call, text, result, site }: Row): readonly (readonly string[])[] {
  const start = [formatPreciseTime(atMs), `${program}${call === null ? '' : `#${call}`}`];
  // Sentences do not widen the columns of the calls.
  if (result === null) return [[...start, '', '', '']];
  const wrap = (cell: string): readonly string[] =>
    escapeForTerminal(cell).match(CELL_LINE) ?? [''];
  const calls = wrap(text);
  const results = wrap(result);
  return Array.from({ length: Math.max(calls.length, results.length) }, (_, at) => {
    const middle = [calls[at] ?? '', results[at] ?? ''];
    return at === 0 ? [...start, ...middle, sourceLineOf(site)] : ['', '', ...middle, ''];
  });
}

export function formatRows(rows: readonly Row[]): readonly string[] {
  if (rows.length === 0) return [];
  const shown = new Map(selectRows(rows).map((row) => [row, cellsOf(row)]));
  const [head = '', ...aligned] = alignTextColumns(
    [['time', 'program', 'call', 'result', 'line'], ...[...shown.values()].flat()],
    [0],
  );

  const lines = [`   ${head}`];
  let omitted = 0;
  for (const row of rows) {
    if (!shown.has(row)) {
      omitted += 1;
      continue;
    }
    if (omitted > 0) {
      lines.push(
        `   ${' '.repeat(head.indexOf('program'))}(${formatCountWithNoun(omitted, 'more row')})`,
      );
    }
    omitted = 0;
    const [cells = '', ...continued] = aligned.splice(0, shown.get(row)?.length);
    const place = sourceLineOf(row.site);
    const sentence = `${cells.trimEnd().padEnd(head.indexOf('call'))}${row.text}${place && `  ${place}`}`;
    lines.push(
      `${row.isFault ? `${FAULT_MARK} ` : '   '}${row.result === null ? sentence : cells}`,
      ...continued.map((line) => `   ${line}`),
    );
  }

  return lines.map((line) => escapeForTerminal(line.trimEnd()));
}

/**
 * Whether two runs made the same calls at the same times. Keys and values may differ, as they do
 * with random ids.
 */
export function haveSameCalls(first: readonly Row[], second: readonly Row[]): boolean {
  const outline = (rows: readonly Row[]): string =>
    rows
      .map(({ atMs, program, call, text }) => `${atMs} ${program} ${call} ${text.split(' ', 1)[0]}`)
      .join('\n');
  return outline(first) === outline(second);
}

/** Returns null if two runs did the same. */
export function describeDifference(
  first: readonly Row[],
  second: readonly Row[],
): readonly string[] | null {
  const describe = (row: Row | undefined): string =>
    row === undefined
      ? 'nothing more'
      : `${describeRow(row)}, at ${formatPreciseTime(row.atMs)}  ${sourceLineOf(row.site)}`.trimEnd();

  const differs = (row: Row, other: Row | undefined): boolean =>
    row.atMs !== other?.atMs ||
    row.input !== other.input ||
    describeRow(row) !== describeRow(other);

  const found = first.findIndex((row, at) => differs(row, second[at]));
  const at = found < 0 ? first.length : found;
  if (at >= Math.max(first.length, second.length)) return null;

  const one = describe(first[at]);
  const other = describe(second[at]);
  const inputOf = (row: Row | undefined): string =>
    one === other ? `  with ${row?.input?.slice(0, MAX_INPUT_LENGTH)}` : '';
  return [
    `  one run:   ${one}${inputOf(first[at])}`,
    `  the other: ${other}${inputOf(second[at])}`,
  ];
}
