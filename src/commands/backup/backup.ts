/**
 * `backup FILE`: writes all keys at one revision, page by page. `backup --verify FILE`: checks that
 * a backup is complete and undamaged.
 */

import { stat } from 'node:fs/promises';
import type { NodeId } from '../../base/brand.ts';
import { isCompacted, RpcError } from '../../base/errors.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { formatLine } from '../../base/text/advised-line.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import {
  type BackupCopy,
  type BackupSummary,
  copyIntoBackup,
} from '../../cluster/keys/backup-copy.ts';
import { describeReadablePart } from '../../cluster/keys/readable-prefixes.ts';
import { commandResultFromError } from '../failure.ts';
import { installInterruptHandler } from '../terminal/interrupt.ts';
import type { CliCommandInvocation, CliIo } from '../terminal/io.ts';
import { printCommandResult, printLinesOrJson } from '../terminal/print.ts';
import { ProgressBar } from '../terminal/progress-bar.ts';
import { warnIfStopped } from '../terminal/stopped-cluster.ts';
import {
  type ExportTarget,
  isStandardOutputPath,
  openExportTarget,
  toTargetError,
} from '../transfer/export-target.ts';
import { refuseOtherCompression } from '../transfer/misleading-name.ts';
import { confirmReplacement } from '../transfer/replaced-file.ts';
import { verifyBackupFile } from './backup-file.ts';
import { awaitLogEnd, describeLogEnd, type LogEnd } from './log-end.ts';
import { type KeptBackup, keepNewerBackup } from './newer-backup.ts';

const STALE_NOTE =
  'POSSIBLY STALE: it was read from one node without a quorum, and may lack acknowledged writes';

export async function runBackupCommand(
  invocation: CliCommandInvocation<'backup'>,
): Promise<number> {
  const { io, globals, args, flags } = invocation;
  const path = args[0] ?? '-';
  if (flags.verify && flags.from !== null) {
    throw new UsageError('--verify reads a file, not a node', { next: 'leave out --from' });
  }
  if (flags.verify) return verify(invocation, path);

  const revision = flags.rev;
  const toOutput = isStandardOutputPath(path);
  if (toOutput && (globals.json || io.out.isTTY === true)) {
    const what = globals.json
      ? '--json and the backup cannot share standard output'
      : 'a backup is binary and cannot be written to a terminal';
    throw new UsageError(what, { next: 'name a file' });
  }

  refuseOtherCompression('backup', path);
  const driver = await io.open(globals, { watch: false, readsNode: flags.from ?? undefined });
  warnIfStopped(invocation, driver);
  const interrupt = installInterruptHandler();
  const startedAt = performance.now();
  try {
    const limited = describeReadablePart(driver.status().limitedToken);
    if (limited !== null) {
      throw new UsageError(`a backup needs all keys, but ${limited}`, {
        next: 'use another token, or export',
      });
    }
    const from = flags.from === null ? null : findSource(driver, flags.from);
    await confirmReplacement(invocation, path, 'a backup', { signal: interrupt.signal });
    const target = await openExportTarget(path, io, interrupt.signal);
    const { kv, dialect, snapshots } = driver;
    const made = await writeBackup(invocation, {
      kv,
      dialect,
      snapshots,
      target,
      revision,
      from,
      signal: interrupt.signal,
    });
    const seconds = (performance.now() - startedAt) / 1_000;
    const summary = `saved ${describeBackup(made, `${toOutput ? '' : ` to ${path}`} in ${formatPreciseTime(seconds * 1_000)}`)}`;
    const json = {
      file: path,
      ...toJson(made),
      ...(from !== null && { from }),
      ...made.logEnd,
      ...(made.kept !== null && { kept: made.kept }),
      seconds,
    };
    if (made.kept !== null) io.err.write(`${escapeForTerminal(warnOfKept(path, made.kept))}\n`);
    const warnings = [...staleNotes(made), ...describeLogEnd(from, made.logEnd)];
    const notes = snapshots === undefined ? warnings : [snapshots.backupNote];
    if (!toOutput) await printLinesOrJson(io, globals, [summary, ...notes], json);
    else if (!globals.quiet) io.err.write(`${[summary, ...warnings].join('\n')}\n`);
    return 0;
  } finally {
    interrupt.done();
    await driver.close();
  }
}

function warnOfKept(path: string, { file, keys, revision }: KeptBackup): string {
  const found = `${path} held ${formatCountWithNoun(keys, 'key')} at the higher revision ${revision}`;
  return `warning: ${found}, so that backup was kept as ${file}. If you did not expect this, the store may have lost data.`;
}

function findSource(driver: ClusterDriver, name: string): NodeId {
  if (driver.snapshots !== undefined) {
    throw new UsageError(`--from is not available for ${driver.snapshots.engineName}`, {
      next: 'snapshot save FILE reads one member',
    });
  }

  const ids = driver.status().nodes.map(({ id }) => id);
  const found = ids.find((id) => id === name);
  if (found === undefined) {
    throw new UsageError(`there is no node ${name}`, {
      next: `name one of ${ids.join(', ')}, or give the address of a former member with --url`,
    });
  }

  return found;
}

export const staleNotes = ({ mayBeStale }: { readonly mayBeStale: boolean }): readonly string[] =>
  mayBeStale ? [STALE_NOTE] : [];

function describeBackup({ keys, revision, time, keysHash }: BackupSummary, where = ''): string {
  return `${formatCountWithNoun(keys, 'key')} at revision ${revision}${where} (taken at ${new Date(time).toISOString()}, hash ${keysHash})`;
}

const toJson = ({ keys, revision, time, keysHash, mayBeStale }: BackupSummary): object => ({
  keys,
  revision,
  time: new Date(time).toISOString(),
  hash: keysHash,
  ...(mayBeStale && { mayBeStale }),
});

async function verify({ io, globals }: CliCommandInvocation, path: string): Promise<number> {
  try {
    const found = await verifyWithProgress(path, io, globals.quiet);
    await printLinesOrJson(
      io,
      globals,
      [
        `${path === '-' ? 'standard input' : path} is valid: ${describeBackup(found)}`,
        ...staleNotes(found),
      ],
      {
        file: path,
        valid: true,
        ...toJson(found),
      },
    );
    return 0;
  } catch (error) {
    if (error instanceof UsageError) throw error;
    return printCommandResult(io, globals, { ...commandResultFromError(error, false), exit: 5 });
  }
}

/** The size of a compressed file, a stream or a folder does not tell how much there is to read. */
async function verifyWithProgress(path: string, io: CliIo, quiet: boolean): Promise<BackupSummary> {
  const file = path === '-' ? null : await stat(path).catch(() => null);
  const progress = new ProgressBar(io.err, quiet);
  let done = 0;
  return verifyBackupFile(path, io, async (bytes, isCompressed) => {
    done += bytes.length;
    const total = file?.isFile() === true && !isCompressed ? file.size : null;
    progress.update({ done, total, count: Math.floor(done / 1e6), noun: 'megabytes' });
  }).finally(() => progress.end());
}

interface BackupWork extends BackupCopy {
  readonly snapshots: ClusterDriver['snapshots'];
  readonly target: ExportTarget;
}

async function writeBackup(
  { io, globals, args }: CliCommandInvocation,
  work: BackupWork,
): Promise<BackupSummary & { readonly kept: KeptBackup | null; readonly logEnd: LogEnd | null }> {
  const { target } = work;
  const progress = new ProgressBar(io.err, globals.quiet);
  try {
    const logEnd =
      work.from === null || work.revision !== null
        ? null
        : await awaitLogEnd(work.kv, work.from, work.signal);
    const made = await copyIntoBackup(work, (keys, total) =>
      progress.update({ done: keys, total, count: keys, noun: 'keys' }),
    );
    const kept =
      target.restart === null
        ? null
        : await keepNewerBackup(args[0] ?? '-', made.revision, io, work.signal);
    await target.finish();
    return { ...made, kept, logEnd };
  } catch (error) {
    await target.discard();
    if (work.revision === null && isCompacted(error)) {
      const result = target.restart === null ? 'the backup is incomplete' : 'no backup was made';
      throw new Error(`${result}: ${error.message}; repeat it`);
    }
    if (
      error instanceof RpcError &&
      error.kind === 'NO_QUORUM' &&
      work.snapshots === undefined &&
      !work.signal.aborted
    ) {
      const line = formatLine('argv', 'backup FILE --from NODE', [], globals.clusterFlags);
      const advice =
        work.from === null
          ? `Without a quorum, ${line} saves what one node has.`
          : '--from needs a node that runs and has data.';
      throw new RpcError(error.kind, {
        ...error.data,
        detail: `${error.message.replace(/\.$/, '')}. ${advice}`,
      });
    }
    throw toTargetError(error, args[0] ?? '-', work);
  } finally {
    progress.end();
  }
}
