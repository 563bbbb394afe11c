/** Finds the word that starts this program in the user's shell, where the executable may have any name and place. */
import { existsSync, realpathSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { isExecutable } from '../../../base/package-files.ts';

const NAME = 'raftkv-tui';

export function findOwnCommand({ PATH = '' }: Readonly<Record<string, string | undefined>>): string {
  if (!isExecutable()) return NAME;
  const found = PATH.split(delimiter)
    .map((folder) => join(folder, NAME))
    .find((path) => existsSync(path));
  return found !== undefined && realpathSync(found) === process.execPath ? NAME : process.execPath;
}
