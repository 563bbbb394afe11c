import { escapeForTerminal } from '../../base/safe.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import { canPromptUser, promptForLine } from '../terminal/ask.ts';
import { installInterruptHandler } from '../terminal/interrupt.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { ProgressBar } from '../terminal/progress-bar.ts';
import { warnIfStopped } from '../terminal/stopped-cluster.ts';
import { dryRun } from './dry-run.ts';
import { listCells } from './formats/header.ts';
import type { Item } from './formats/items.ts';
import { checkFile, type ImportInput } from './import-check.ts';
import { checkingPrefix } from './import-prefix.ts';
import { type ImportReader, openReader, type ReadOptions, readOptions } from './import-reader.ts';
import { type ImportByteSource, openImportSource, statImportFile } from './import-source.ts';
import { printImportSummary } from './import-summary.ts';
import { hasPutAll, Importer } from './importer.ts';
import { checkPruneFlags, prune } from './prune.ts';
import { Tally } from './tally.ts';

type Invocation = CliCommandInvocation<'import'>;

/** Longer than a failover. */
const STALL_SECONDS = 5;
const STALL_NOTICE = `The cluster has acknowledged no write for ${STALL_SECONDS} s. The import keeps trying until its --deadline, and \`doctor\` can tell you the cause.`;

export async function runImportCommand(invocation: Invocation): Promise<number> {
  const { io, globals, flags } = invocation;
  const { inFlight, transactions, deadline: deadlineMs } = flags;
  checkPruneFlags(flags);
  const wanted = { ...readOptions(flags), flagWords: invocation.flagWords };
  const path = invocation.args[0] ?? '-';
  const interrupt = installInterruptHandler({ finishing: 'waiting for the writes in flight' });
  const { signal } = interrupt;
  let source: ImportByteSource | null = null;
  let driver: ClusterDriver | null = null;
  try {
    // The import file is opened first, so that its errors are reported before connecting to a
    // cluster.
    const stats = statImportFile(path);
    source = await openImportSource(path, stats, io.input, signal);
    const reader = checkingPrefix(
      invocation,
      stats !== null && canPromptUser(io)
        ? await openAtTerminal(invocation, source, wanted, signal)
        : await openReader(path, source, wanted),
    );

    driver = await io.open(globals, { watch: false });
    warnIfStopped(invocation, driver);
    if (flags.prune) return await prune(invocation, driver, reader, signal);
    const tally = new Tally(flags.skipBad, (line) => io.err.write(`${escapeForTerminal(line)}\n`));
    if (flags.dryRun) return await dryRun(invocation, driver, { reader, tally }, signal);

    const startedAt = performance.now();
    const asked = hasPutAll(driver.kv, signal);
    const file = { read: reader.items.bind(reader, driver.dialect), isSmall: source.isComplete };
    const progress = new ProgressBar(io.err, globals.quiet);
    const input =
      source.file === null
        ? { batches: file.read(), total: null }
        : await checkFile(file, tally, progress, signal).finally(() => progress.end());

    const importer = new Importer(driver.kv, {
      inFlight,
      transactions,
      hasPutAll: await asked,
      deadlineMs,
      signal,
    });
    await copy(invocation, input, tally, importer);
    const elapsedMs = performance.now() - startedAt;
    return await printImportSummary(invocation, { importer, tally, reader, elapsedMs });
  } finally {
    interrupt.done();
    source?.close();
    await driver?.close();
  }
}

/** Asks where the data of a table begin, if that is unclear. Without an answer, the reader refuses. */
async function openAtTerminal(
  { io, args: [path = '-'] }: Invocation,
  source: ImportByteSource,
  options: ReadOptions,
  signal: AbortSignal,
): Promise<ImportReader> {
  const reader = await openReader(path, source, options);
  const { line, question } = reader.warning ?? {};
  if (question === undefined) return reader;

  io.err.write(`${escapeForTerminal(`line ${line}: ${listCells(question.cells)}`)}\n`);
  const text = 'Is this row a header, with the data below it? y/n ';
  const answer = (await promptForLine(io, text, signal))?.trim() ?? '';
  if (!/^(?:y|yes|n|no)$/i.test(answer)) return reader;

  const headerRows = /^y/i.test(answer) ? question.headerRows : 0;
  return openReader(path, source, { ...options, headerRows });
}

/**
 * Calls `onStall` once each time that writes have waited for STALL_SECONDS, and none was
 * acknowledged.
 */
function watchForStalls(importer: Importer, onStall: () => void): Disposable {
  let { imported } = importer;
  let stalledSeconds = 0;
  const timer = setInterval(() => {
    stalledSeconds =
      importer.hasWritesInFlight && importer.imported === imported ? stalledSeconds + 1 : 0;
    imported = importer.imported;
    if (stalledSeconds === STALL_SECONDS) onStall();
  }, 1_000);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

async function copy(
  { io, globals }: Invocation,
  { batches, total }: ImportInput,
  tally: Tally,
  importer: Importer,
): Promise<void> {
  const progress = new ProgressBar(io.err, globals.quiet);
  using _stalls = watchForStalls(importer, () => {
    progress.end();
    if (!globals.quiet) io.err.write(`${STALL_NOTICE}\n`);
  });

  const showProgress = (): void =>
    progress.update({ done: tally.read, total, count: importer.imported, noun: 'records' });
  const isStopped = (): boolean => importer.stopped || tally.stoppedBy !== null;
  const copyBatch = async (batch: readonly Item[]): Promise<void> => {
    for (const item of batch) {
      if (isStopped()) break;
      tally.add(item);
      if (item.type !== 'record' && !isStopped()) importer.skip(item);
      const sent = item.type === 'record' ? importer.put(item) : undefined;
      if (sent !== undefined) await sent.then(showProgress);
    }
    showProgress();
  };

  try {
    for await (const batch of batches) {
      await copyBatch(batch);
      if (isStopped()) break;
      // A pipe may send nothing more for a long time.
      if (total === null) await importer.flush();
    }

    if (!isStopped() && total !== null && tally.read !== total) {
      throw new Error('the file has changed during the import');
    }
  } catch (error) {
    await importer.drain();
    if (error instanceof Error && importer.imported > 0) {
      error.message += `; the import had written ${formatCountWithNoun(importer.imported, 'record')}`;
    }
    throw error;
  } finally {
    await importer.drain();
    progress.end();
  }

  tally.end(!isStopped());
}
