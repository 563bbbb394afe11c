import { constants } from 'node:fs';
import { copyFile, link, realpath } from 'node:fs/promises';
import { systemErrorCodeOf } from '../../base/cluster-error.ts';
import { fsyncFile } from '../../base/file-system.ts';

/**
 * Gives a file a second name, so that it outlasts its replacement, and resolves with that name. If
 * the name with `suffix` is taken, a number is added.
 */
export async function keepFile(path: string, suffix: string): Promise<string> {
  const source = await realpath(path);
  for (let attempt = 1; ; attempt += 1) {
    const file = `${source}.${suffix}${attempt === 1 ? '' : `-${attempt}`}`;
    try {
      // Some file systems have no hard links.
      await link(source, file).catch(() => copyFile(source, file, constants.COPYFILE_EXCL));
      await fsyncFile(file);
      return file;
    } catch (error) {
      if (systemErrorCodeOf(error) !== 'EEXIST') throw error;
    }
  }
}
