/**
 * `snapshot save FILE`: writes etcd's own snapshot. The file appears only after its checksum is
 * verified.
 */

import { formatLine } from '../../base/text/advised-line.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { quoteForUserShell } from '../../base/text/quote.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { SnapshotPart } from '../../cluster/driver.ts';
import { installInterruptHandler } from '../terminal/interrupt.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import { ProgressBar } from '../terminal/progress-bar.ts';
import {
  type ExportTarget,
  isStandardOutputPath,
  openExportTarget,
  toTargetError,
  withoutGzipEnding,
} from '../transfer/export-target.ts';
import { refuseOtherCompression } from '../transfer/misleading-name.ts';
import { confirmReplacement } from '../transfer/replaced-file.ts';

export async function runSnapshotCommand(
  invocation: CliCommandInvocation<'snapshot'>,
): Promise<number> {
  const { io, globals, args } = invocation;
  const [action, path = '-'] = args;
  if (action !== 'save') {
    throw new UsageError(`unknown action "${action}" for snapshot`, {
      next:
        action === 'restore'
          ? `etcdutl restores a snapshot of etcd; to restore a backup of this store: ${formatLine('argv', 'restore', [path], globals.clusterFlags)}`
          : 'write snapshot save FILE; etcdutl has status and restore',
    });
  }

  const toOutput = isStandardOutputPath(path);
  if (toOutput && (globals.json || io.out.isTTY === true)) {
    throw new UsageError('a snapshot cannot share standard output with --json or a terminal', {
      next: 'name a file',
    });
  }

  refuseOtherCompression('snapshot save', path);
  const driver = await io.open(globals, { watch: false });
  const interrupt = installInterruptHandler();
  const progress = new ProgressBar(io.err, globals.quiet);
  const startedAt = performance.now();
  try {
    if (driver.snapshots === undefined) {
      throw new UsageError('snapshot save is for etcd', {
        next: `${formatLine('argv', 'backup', [path], globals.clusterFlags)} saves all keys of this store`,
      });
    }
    await confirmReplacement(invocation, path, 'a snapshot of etcd', { signal: interrupt.signal });
    const target = await openExportTarget(path, io, interrupt.signal);
    const { node, bytes, mayBeStale } = await write(
      driver.snapshots.stream(interrupt.signal),
      target,
      progress,
    ).catch((error: unknown) => {
      throw toTargetError(error, path, { target, signal: interrupt.signal });
    });
    const elapsedMs = performance.now() - startedAt;
    const summary = `saved the snapshot of ${node}, ${formatByteSize(bytes)}, checksum verified, in ${formatPreciseTime(elapsedMs)}`;
    const unpacked = withoutGzipEnding(path);
    const unpack = unpacked === path ? '' : `gunzip -k ${quoteForUserShell(path)} && `;
    const lines = [
      `${summary} to ${path}`,
      `restore it with: ${unpack}etcdutl snapshot restore ${quoteForUserShell(unpacked)} (up to etcd 3.4: etcdctl)`,
    ];
    if (mayBeStale) io.err.write(`${node} has no leader: other members may have newer data\n`);
    if (!toOutput) {
      await printLinesOrJson(io, globals, lines, {
        file: path,
        node,
        bytes,
        mayBeStale,
        seconds: elapsedMs / 1_000,
      });
    } else if (!globals.quiet) {
      io.err.write(`${summary}\n`);
    }
    return 0;
  } finally {
    interrupt.done();
    await driver.close();
  }
}

async function write(
  parts: AsyncIterable<SnapshotPart>,
  target: ExportTarget,
  progress: ProgressBar,
): Promise<{ readonly node: string; readonly bytes: number; readonly mayBeStale: boolean }> {
  const saved = { node: '', bytes: 0, mayBeStale: false };
  try {
    for await (const { bytes, remainingBytes, ...source } of parts) {
      await target.write(bytes);
      Object.assign(saved, source);
      saved.bytes += bytes.length;
      progress.update({
        done: saved.bytes,
        total: saved.bytes + remainingBytes,
        count: saved.bytes,
        noun: 'bytes',
      });
    }
    await target.finish();
    return saved;
  } catch (error) {
    await target.discard();
    throw error;
  } finally {
    progress.end();
  }
}
