/**
 * A store that has lost its data starts again at a low revision. Its scheduled backup must not
 * replace the last good one.
 */
import { stat } from 'node:fs/promises';
import { UsageError } from '../../base/usage-error.ts';
import { throwIfInterrupted } from '../../cluster/action-handlers.ts';
import { keepFile } from '../transfer/keep-file.ts';
import { type Streams, verifyBackupFile } from './backup-file.ts';

export interface KeptBackup {
  readonly file: string;
  readonly keys: number;
  readonly revision: number;
}

/**
 * If `path` holds a valid backup above `revision`, gives it a second name, so that `path` can be
 * replaced.
 */
export async function keepNewerBackup(
  path: string,
  revision: number,
  io: Streams,
  signal: AbortSignal,
): Promise<KeptBackup | null> {
  if ((await stat(path).catch(() => null))?.isFile() !== true) return null;
  const stopIfInterrupted = async (): Promise<void> => throwIfInterrupted(signal);
  const old = await verifyBackupFile(path, io, stopIfInterrupted).catch((error: unknown) => {
    throwIfInterrupted(signal);
    if (!(error instanceof UsageError)) return null;
    throw new UsageError(error.message, {
      next: 'it may be a newer backup, so it stays; move it, or name another file',
    });
  });
  if (old === null || old.revision <= revision) return null;

  return {
    file: await keepFile(path, `revision-${old.revision}`),
    keys: old.keys,
    revision: old.revision,
  };
}
