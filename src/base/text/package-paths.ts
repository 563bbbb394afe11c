/** How messages name the files of the package. The user of the executable has none of them on disk before `unpack`. */

import { isExecutable, locatePackageFile } from '../package-files.ts';
import { readProgramVersion } from './program-version.ts';

/** The folder that `unpack` creates by default. */
export const defaultUnpackFolder = (): string => `raftkv-tui-${readProgramVersion()}`;

/** Where the user finds a file or folder of the package. */
export function describePackagePath(path: string): string {
  return (isExecutable() ? `${defaultUnpackFolder()}/${path}` : locatePackageFile(path)).replace(/[/\\]$/, '');
}

/** Names a page of the manual, such as `docs/start/install.md`, in a sentence. */
export const citeManualPage = (path: string): string => (isExecutable() ? `raftkv-tui help ${path}` : path);
