/**
 * How messages name the files of the package. The user of the executable has none of them on disk
 * before `unpack`.
 */

import { findOwnCommand, isExecutable, locatePackageFile, PROGRAM_NAME } from '../package-files.ts';
import { readProgramVersion } from './program-version.ts';
import { quoteForPosixShell } from './quote.ts';

/** The folder that `unpack` creates by default. */
export const defaultUnpackFolder = (): string => `raftkv-tui-${readProgramVersion()}`;

/** Where the user finds a file or folder of the package. */
export function describePackagePath(path: string): string {
  return (isExecutable() ? `${defaultUnpackFolder()}/${path}` : locatePackageFile(path)).replace(
    /[/\\]$/,
    '',
  );
}

/** Names a page of the manual, such as `docs/start/install.md`, in a sentence. */
export const citeManualPage = (path: string): string =>
  isExecutable() ? `raftkv-tui help ${path}` : path;

/**
 * Messages name the program by its usual name, which the executable has only once it is on the
 * PATH.
 */
export function explainProgramName(env: Readonly<Record<string, string | undefined>>): string {
  const own = findOwnCommand(env);
  if (own === PROGRAM_NAME) return '';
  return `Messages call this file raftkv-tui. To put it on your PATH under that name:\n  sudo install ${quoteForPosixShell(own)} /usr/local/bin/raftkv-tui\n`;
}
