/** Prints the summary at the end of an import. */
import { escapeForTerminal } from '../../base/safe.ts';
import { formatElapsedTime } from '../../base/text/duration.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import { commandResultFromError } from '../commands/failure.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import type { ImportPosition } from './checkpoint.ts';
import type { ImportWarningKind, LocatedImportRecord } from './import-items.ts';
import type { ImportRecordReader } from './import-reading.ts';
import type { KeyValueImporter } from './importer.ts';

/** Texts of the warnings about imported data, shown after the line number and the number of records. */
const REMARKS: Readonly<Record<ImportWarningKind, string>> = {
  escape: 'backslash escapes were read as tabs, line ends and backslashes; --raw reads them literally',
  quotes: 'quotes around a cell are read as text; --format csv takes them off',
  spaces: 'spaces beside the separators are read as text',
  'no-value': 'no value was given, and an empty one is stored',
  lease: 'the key had a lease, and is imported without one: it does not expire',
};

interface RemarkCount {
  readonly line: number;
  records: number;
}

type Problem = LocatedImportRecord & { readonly type: 'problem' };

/** Counts the invalid records of an import, and those that were imported differently from how the file has them. */
export class ImportProblemCounter {
  readonly #skipsBad: boolean;
  readonly remarks = new Map<ImportWarningKind, RemarkCount>();
  bad = 0;
  /** The invalid record at which the import stopped reading; null if it read everything. */
  stoppedBy: Problem | null = null;

  constructor(skipsBad: boolean) {
    this.#skipsBad = skipsBad;
  }

  add(item: LocatedImportRecord): void {
    if (item.type === 'problem') {
      this.bad += 1;
      if (!this.#skipsBad || item.isLast === true) this.stoppedBy = item;
    } else if (item.remark !== undefined) {
      const count = this.remarks.get(item.remark);
      if (count === undefined) this.remarks.set(item.remark, { line: item.line, records: 1 });
      else count.records += 1;
    }
  }
}

export interface ImportSummaryInput {
  readonly importer: KeyValueImporter;
  readonly tally: ImportProblemCounter;
  readonly reading: ImportRecordReader;
  readonly start: ImportPosition;
  /** Whether running the same command again resumes the import. */
  readonly canResume: boolean;
  readonly elapsedMs: number;
}

export async function printImportSummary({ io, globals }: CliCommandInvocation, result: ImportSummaryInput): Promise<number> {
  const { importer, tally, reading, start, elapsedMs } = result;
  const { imported, failure, position } = importer;
  const failed = failure === null ? null : commandResultFromError(failure, true);
  const complete = !importer.stopped && tally.stoppedBy === null;
  const rate = (imported / elapsedMs) * 1_000;
  const remarks = [...tally.remarks].map(([kind, { line, records }]) => ({ kind, line, records, message: REMARKS[kind] }));
  const summary = `imported ${formatCountWithNoun(imported, 'record')} in ${formatElapsedTime(elapsedMs)} (${formatWithCommas(rate)}/s), read as ${reading.format}`;
  const lines = [
    `${summary}${tally.bad === 0 ? '' : `, ${formatWithCommas(tally.bad)} bad`}`,
    ...remarks.map(
      ({ line, records, message }) =>
        `line ${formatWithCommas(line)}${records > 1 ? ` and ${formatWithCommas(records - 1)} more` : ''}: ${message}`,
    ),
  ];
  const { stoppedBy } = tally;
  await printLinesOrJson(io, globals, lines, {
    imported,
    bad: tally.bad,
    resumedAt: start.records,
    line: position.line,
    complete,
    format: reading.format,
    ...(remarks.length === 0 ? {} : { remarks }),
    ...(stoppedBy === null ? {} : { problem: { line: stoppedBy.line, message: stoppedBy.message } }),
    seconds: elapsedMs / 1_000,
    rate: Math.round(rate),
    ...(failed === null ? {} : Object(failed.json)),
  });
  if (!complete) io.err.write(`${escapeForTerminal(stopText(result))}\n`);
  return failed?.exit ?? (complete ? 0 : 1);
}

/**
 * The last output line of an incomplete import: where and why it stopped, how many records were imported, and how to continue.
 */
function stopText({ importer, tally: { stoppedBy }, canResume }: ImportSummaryInput): string {
  const { failure, imported, position } = importer;
  const behind = `stopped behind line ${formatWithCommas(position.line)}`;
  const [cause = '', next] = failure === null ? [] : commandResultFromError(failure, true).lines;
  const why =
    failure !== null
      ? `${behind}: ${cause.replace(/^\(error\) /, '').replace(/\.$/, '')}${next === undefined ? '' : ` (${next.trim()})`}`
      : stoppedBy !== null
        ? `line ${formatWithCommas(stoppedBy.line)}: ${stoppedBy.message}`
        : `${behind}: interrupted`;
  const again = canResume ? 'the same command goes on from there' : 'a pipe cannot be taken up again';
  const skip = failure === null && stoppedBy !== null && stoppedBy.isLast !== true ? '; --skip-bad leaves bad records out' : '';
  return `raftkv-tui: ${why}; ${formatCountWithNoun(imported, 'record')} ${imported === 1 ? 'was' : 'were'} taken; ${again}${skip}`;
}
