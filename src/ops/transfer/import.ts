/** `import FILE`: reads records from a file, writes them to the cluster, saves a checkpoint and prints a summary. */
import { join } from 'node:path';
import { escapeForTerminal } from '../../base/safe.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import type { ClusterDriver } from '../cluster/driver.ts';
import { installInterruptHandler } from '../terminal/interrupt.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { ProgressBar } from '../terminal/progress.ts';
import { userStateDir } from '../terminal/settings-file.ts';
import {
  IMPORT_START_POSITION,
  removeImportCheckpoint,
  resolveImportCheckpointPath,
  writeImportCheckpoint,
} from './checkpoint.ts';
import type { LocatedImportRecord } from './import-items.ts';
import { createImportRecordReader, type ImportRecordReader, parseImportReaderOptions } from './import-reading.ts';
import { type ImportResumeState, loadImportResumeState } from './import-resume.ts';
import { type ImportByteSource, openImportSource, statImportFile } from './import-source.ts';
import { ImportProblemCounter, printImportSummary } from './import-summary.ts';
import { KeyValueImporter } from './importer.ts';

const CHECKPOINT_MS = 1_000;
const MAX_REPORTED = 20;

export async function runImportCommand(invocation: CliCommandInvocation<'import'>): Promise<number> {
  const { io, globals, flags } = invocation;
  const { inFlight, deadline: deadlineMs } = flags;
  const wanted = parseImportReaderOptions(flags);
  const path = invocation.args[0] ?? '-';
  const interrupt = installInterruptHandler();
  let source: ImportByteSource | null = null;
  let driver: ClusterDriver | null = null;
  try {
    // The import file is opened first, so that its errors are reported before connecting to a cluster.
    source = await openImportSource(path, statImportFile(path), io.input, interrupt.signal);
    const reading = createImportRecordReader(path === '-' ? 'standard input' : path, source, wanted);
    driver = await io.open(globals, { watch: false });
    const checkpoint = checkpointOf(invocation, source, driver);
    const resume = await loadImportResumeState(driver.kv, checkpoint, reading.settings, flags.restart);
    if (resume.remark !== null) io.err.write(`${resume.remark}\n`);
    const { start, witness } = resume;
    const importer = new KeyValueImporter(driver.kv, { inFlight, deadlineMs, signal: interrupt.signal, start, witness });
    const startedAt = performance.now();
    const tally = await copy(invocation, { source, reading, resume, checkpoint }, importer);
    const elapsedMs = performance.now() - startedAt;
    return await printImportSummary(invocation, { importer, tally, reading, start, canResume: checkpoint !== null, elapsedMs });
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
  return resolveImportCheckpointPath(
    dir ?? join(userStateDir(io.env), 'imports'),
    file.path,
    file.stats,
    globals.urls.join(' ') || name,
  );
}

interface Work {
  readonly source: ImportByteSource;
  readonly reading: ImportRecordReader;
  readonly resume: ImportResumeState;
  readonly checkpoint: string | null;
}

async function copy(
  { io, globals, flags }: CliCommandInvocation<'import'>,
  work: Work,
  importer: KeyValueImporter,
): Promise<ImportProblemCounter> {
  const { source, reading, checkpoint } = work;
  const { start } = work.resume;
  const progress = new ProgressBar(io.err, globals.quiet);
  const tally = new ImportProblemCounter(flags.skipBad);
  const total = reading.canSeek ? (source.file?.stats.size ?? null) : null;
  let passOver = reading.canSeek ? 0 : start.records;
  let savedAt = performance.now();
  const save = (): void => {
    savedAt = performance.now();
    const { position, witness } = importer;
    if (checkpoint !== null) writeImportCheckpoint(checkpoint, { ...position, witness, reading: reading.settings });
  };
  batches: for await (const batch of reading.items(passOver > 0 ? IMPORT_START_POSITION : start)) {
    for (const item of batch) {
      if (passOver > 0) {
        passOver -= 1;
        continue;
      }
      tally.add(item);
      if (tally.stoppedBy !== null) break batches;
      if (item.type === 'problem') {
        if (tally.bad <= MAX_REPORTED) io.err.write(`line ${item.line}: ${escapeForTerminal(item.message)}\n`);
        importer.skip(item);
      } else await importer.put(item);
      if (importer.stopped) break batches;
    }
    const last: LocatedImportRecord | undefined = batch.at(-1);
    progress.update({ done: last?.end ?? 0, total, count: importer.imported, noun: 'records' });
    if (performance.now() - savedAt > CHECKPOINT_MS) save();
  }
  await importer.drain();
  progress.end();
  if (tally.bad > MAX_REPORTED) io.err.write(`and ${formatWithCommas(tally.bad - MAX_REPORTED)} more bad records\n`);
  if (importer.stopped || tally.stoppedBy !== null) save();
  else if (checkpoint !== null) removeImportCheckpoint(checkpoint);
  return tally;
}
