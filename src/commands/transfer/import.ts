import { join } from 'node:path';
import { escapeForTerminal } from '../../base/safe.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import { installInterruptHandler } from '../terminal/interrupt.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { ProgressBar } from '../terminal/progress-bar.ts';
import { userStateDir } from '../terminal/settings-file.ts';
import { warnIfStopped } from '../terminal/stopped-cluster.ts';
import { checkpointPath, removeImportCheckpoint, writeImportCheckpoint } from './checkpoint.ts';
import { dryRun } from './dry-run.ts';
import type { Item } from './formats/items.ts';
import { type ImportReader, openReader, readOptions } from './import-reader.ts';
import { type ImportResumeState, loadImportResumeState } from './import-resume.ts';
import { type ImportByteSource, openImportSource, statImportFile } from './import-source.ts';
import { printImportSummary } from './import-summary.ts';
import { Importer } from './importer.ts';
import { refusingMissingSlash } from './missing-slash.ts';
import { checkPruneFlags, prune } from './prune.ts';
import { Tally } from './tally.ts';

const CHECKPOINT_MS = 1_000;
/** Longer than a failover. */
const STALL_SECONDS = 5;
const STALL_NOTICE = `The cluster has acknowledged no write for ${STALL_SECONDS} s. The import keeps trying until its --deadline, and \`doctor\` can tell you the cause.`;

export async function runImportCommand(
  invocation: CliCommandInvocation<'import'>,
): Promise<number> {
  const { io, globals, flags } = invocation;
  const { inFlight, transactions, deadline: deadlineMs } = flags;
  checkPruneFlags(flags);
  const wanted = { ...readOptions(flags), flagWords: invocation.flagWords };
  const path = invocation.args[0] ?? '-';
  const interrupt = installInterruptHandler({ finishing: 'waiting for the writes in flight' });
  let source: ImportByteSource | null = null;
  let driver: ClusterDriver | null = null;
  try {
    // The import file is opened first, so that its errors are reported before connecting to a
    // cluster.
    source = await openImportSource(path, statImportFile(path), io.input, interrupt.signal);
    const reader = refusingMissingSlash(invocation, await openReader(path, source, wanted));
    driver = await io.open(globals, { watch: false });
    warnIfStopped(invocation, driver);
    if (flags.prune) return await prune(invocation, driver, reader, interrupt.signal);
    const tally = new Tally(flags.skipBad, (line) => io.err.write(`${escapeForTerminal(line)}\n`));
    const checkpoint = checkpointOf(invocation, source, driver);
    const resume = await loadImportResumeState(
      driver.kv,
      flags.restart ? null : checkpoint,
      reader,
    );
    if (flags.dryRun) {
      return await dryRun(
        invocation,
        driver,
        { reader, tally, start: resume.start },
        interrupt.signal,
      );
    }
    if (flags.restart && checkpoint !== null) removeImportCheckpoint(checkpoint);
    if (resume.remark !== null) io.err.write(`${resume.remark}\n`);
    const { start, witness } = resume;
    const importer = new Importer(driver.kv, {
      inFlight,
      transactions,
      deadlineMs,
      signal: interrupt.signal,
      start,
      witness,
    });
    const startedAt = performance.now();
    await copy(invocation, { driver, source, reader, tally, resume, checkpoint }, importer);
    const elapsedMs = performance.now() - startedAt;
    return await printImportSummary(invocation, {
      importer,
      tally,
      reader,
      start,
      canResume: checkpoint !== null,
      elapsedMs,
    });
  } finally {
    interrupt.done();
    source?.close();
    await driver?.close();
  }
}

/** Path of the import's checkpoint file; null if the source can be read only once. */
function checkpointOf(
  { io, globals }: CliCommandInvocation<'import'>,
  { file }: ImportByteSource,
  driver: ClusterDriver,
): string | null {
  if (file === null) return null;
  const { dir, name } = driver.status();
  return checkpointPath(
    dir ?? join(userStateDir(io.env), 'imports'),
    file.path,
    file.stats,
    globals.urls.join(' ') || name,
  );
}

interface ImportJob {
  readonly driver: ClusterDriver;
  readonly source: ImportByteSource;
  readonly reader: ImportReader;
  readonly tally: Tally;
  readonly resume: ImportResumeState;
  readonly checkpoint: string | null;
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
  { io, globals }: CliCommandInvocation<'import'>,
  work: ImportJob,
  importer: Importer,
): Promise<void> {
  const { source, reader, checkpoint, tally } = work;
  const { start } = work.resume;
  const progress = new ProgressBar(io.err, globals.quiet);
  using _stalls = watchForStalls(importer, () => {
    progress.end();
    if (!globals.quiet) io.err.write(`${STALL_NOTICE}\n`);
  });

  const size =
    reader.encoding === 'utf-8' && !source.isGzipped ? (source.file?.stats.size ?? null) : null;
  let savedAt = performance.now();
  const save = (): void => {
    savedAt = performance.now();
    const { position, witness } = importer;
    if (checkpoint === null || position.records === 0) return;
    writeImportCheckpoint(checkpoint, { ...position, witness, reading: reader.settings });
  };

  const isStopped = (): boolean => importer.stopped || tally.stoppedBy !== null;
  // A resumed import reads the finished part again, so that its summary covers the whole file.
  const take = (item: Item): Promise<void> | void => {
    const isDone =
      item.end > 0 && start.offset > 0 ? item.end <= start.offset : tally.read < start.records;
    tally.add(item, isDone);
    if (isDone || item.type === 'note' || isStopped()) return;
    return item.type === 'record' ? importer.put(item) : importer.skip(item);
  };

  for await (const batch of reader.items(start.records > 0, work.driver.dialect)) {
    for (const item of batch) if (!isStopped()) await take(item);
    if (isStopped()) break;
    // A pipe may send nothing more for a long time.
    if (source.file === null) await importer.flush();
    const done = importer.position.offset;
    progress.update({
      done,
      total: done > 0 ? size : null,
      count: importer.imported,
      noun: 'records',
    });
    if (performance.now() - savedAt > CHECKPOINT_MS) save();
  }

  await importer.drain();
  progress.end();
  tally.end(!isStopped());
  if (isStopped()) save();
  else if (checkpoint !== null) removeImportCheckpoint(checkpoint);
}
