/** Prints the summary at the end of an import. */
import { escapeForTerminal } from '../../base/safe.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import { type CommandErrorJson, commandResultFromError, failureOf } from '../failure.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import { excerpt } from './formats/items.ts';
import type { ImportReader } from './import-reader.ts';
import type { Importer } from './importer.ts';
import { describeBad, type Tally } from './tally.ts';

export interface ImportSummaryInput {
  readonly importer: Importer;
  readonly tally: Tally;
  readonly reader: ImportReader;
  readonly elapsedMs: number;
}

export async function printImportSummary(
  invocation: CliCommandInvocation<'import'>,
  result: ImportSummaryInput,
): Promise<number> {
  const { io, globals } = invocation;
  const { importer, tally, reader, elapsedMs } = result;
  const { imported, failure, line } = importer;
  const failed = failure === null ? null : commandResultFromError(failure, true);
  const error = failed && failureOf(failed);
  const complete = !importer.stopped && tally.stoppedBy === null;
  const rate = (imported / elapsedMs) * 1_000;
  const summary = `imported ${formatCountWithNoun(imported, 'record')} in ${formatPreciseTime(elapsedMs)} (${formatWithCommas(rate)}/s), read as ${reader.format}`;
  const lines = [
    `${summary}${tally.bad === 0 ? '' : `, ${formatWithCommas(tally.bad)} bad`}`,
    ...tally.lines(),
  ];

  await printLinesOrJson(io, globals, lines, {
    imported,
    ...tally.json(),
    line,
    complete,
    format: reader.format,
    seconds: elapsedMs / 1_000,
    rate: Math.round(rate),
    ...(error && {
      error: error.outcome === 'unknown' ? { ...error, next: 'repeat the import' } : error,
    }),
  });

  if (!complete) io.err.write(`${escapeForTerminal(stopText(result))}\n`);
  return failed?.exit ?? (complete ? 0 : 1);
}

function describeError({ message, next, outcome }: CommandErrorJson['error']): string {
  const text = message.replace(/\.$/, '');
  // The advice for an unknown outcome is about a single write, and does not fit an import.
  if (outcome === 'unknown') return `(unknown) ${text}`;
  return next === null ? text : `${text} (${next})`;
}

/** Says where and why an incomplete import stopped, and how many records it has written. */
function stopText({ importer, tally: { stoppedBy, canSkip } }: ImportSummaryInput): string {
  const { failure, failedRecord, imported, isCancelled, line } = importer;
  const place =
    failedRecord === null
      ? ''
      : `the write of line ${formatWithCommas(failedRecord.line)} (key ${excerpt(failedRecord.key)}) failed: `;

  const stopped = `stopped after line ${formatWithCommas(line)}`;
  const error =
    failure === null || isCancelled ? null : failureOf(commandResultFromError(failure, true));
  let why = `${stopped}: interrupted`;
  if (error !== null) why = `${stopped}: ${place}${describeError(error)}`;
  else if (stoppedBy !== null) why = describeBad(stoppedBy);
  const unknown =
    isCancelled || error?.outcome === 'unknown' ? ', and perhaps some that were in flight' : '';
  const written = `${formatCountWithNoun(imported, 'record')} ${imported === 1 ? 'was' : 'were'} written${unknown}${stoppedBy === null ? '; to finish, repeat the import' : ''}`;
  const result = failure === null && imported === 0 ? 'nothing was written' : written;
  const skip =
    failure === null && stoppedBy !== null && canSkip ? '; --skip-bad skips bad records' : '';
  return `raftkv-tui: ${why}; ${result}${skip}`;
}
