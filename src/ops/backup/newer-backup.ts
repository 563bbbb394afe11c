/** A store that has lost its data starts again at a low revision. Its scheduled backup must not replace the last good one. */
import { constants } from 'node:fs';
import { copyFile, link, realpath, stat } from 'node:fs/promises';
import { systemErrorCodeOf } from '../../base/cluster-error.ts';
import { fsyncFile } from '../../base/file-system.ts';
import { UsageError } from '../../base/usage-error.ts';
import { verifyBackupFile } from './backup-file.ts';

export interface KeptBackup {
  readonly file: string;
  readonly keys: number;
  readonly revision: number;
}

/** If `path` holds a valid backup above `revision`, gives it a second name, so that `path` can be replaced. */
export async function keepNewerBackup(path: string, revision: number, input: NodeJS.ReadableStream): Promise<KeptBackup | null> {
  if ((await stat(path).catch(() => null))?.isFile() !== true) return null;
  const old = await verifyBackupFile(path, input).catch((error: unknown) => {
    if (!(error instanceof UsageError)) return null;
    throw new UsageError(error.message, { next: 'it may be a newer backup, so it stays; move it, or name another file' });
  });
  if (old === null || old.revision <= revision) return null;
  const source = await realpath(path);
  for (let attempt = 1; ; attempt += 1) {
    const file = `${source}.revision-${old.revision}${attempt === 1 ? '' : `-${attempt}`}`;
    try {
      // Some file systems have no hard links.
      await link(source, file).catch(() => copyFile(source, file, constants.COPYFILE_EXCL));
      await fsyncFile(file);
      return { file, keys: old.keys, revision: old.revision };
    } catch (error) {
      if (systemErrorCodeOf(error) !== 'EEXIST') throw error;
    }
  }
}
