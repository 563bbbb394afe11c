/** Paths of the folder that contains this machine's clusters. */

import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { ClusterError } from '../../../base/cluster-error.ts';
import { userDataDir } from '../../../base/platform.ts';
import { formatLine, type TypedFlags } from '../../../base/text/advised-line.ts';
import { quoteForUserShell } from '../../../base/text/quote.ts';

const NAME = /^[a-z0-9][a-z0-9_-]{0,63}$/;

/**
 * The default folder for clusters: `$RAFTKV_HOME`, or the platform's folder for application data.
 */
export function defaultClustersHome(): string {
  const { RAFTKV_HOME } = process.env;
  return RAFTKV_HOME ? resolve(RAFTKV_HOME) : join(userDataDir(), 'raftkv-tui');
}

/** A valid name is also safe as the name of a folder. */
export function isClusterName(name: string): boolean {
  return NAME.test(name);
}

/**
 * Distinguishes an operator's folder, like `./prod`, from a cluster's name, which never contains
 * these characters.
 */
export const isPath = (text: string): boolean => /[/\\.~]/.test(text);

/**
 * A sentence for a name that was probably meant as a folder of the working directory; empty if
 * there is no such folder.
 */
export function folderHint(name: string): string {
  if (name === '' || isPath(name) || !existsSync(`./${name}/`)) return '';
  return ` Write --cluster ${quoteForUserShell(`./${name}`)} to use the folder of that name.`;
}

/** `isOption`: the name is an option of the client, to which the advice of a flag does not apply. */
export function clusterDirPath(home: string, name: string, isOption = false): string {
  if (!isClusterName(name)) {
    throw new ClusterError(
      `'${name}' is not a valid cluster name: use 1 to 64 lower-case letters, digits, '_' or '-', starting with a letter or digit.${isOption ? '' : folderHint(name)}`,
    );
  }
  return join(home, name);
}

/**
 * Returns the command line that runs `command` on the cluster in `dir`, whatever cluster the user's
 * preferences select.
 */
export function cliCommandForCluster(dir: string, command: string): string {
  return formatLine('argv', command, [], clusterFlagsOfFolder(dir));
}

/** The folder for another cluster beside the one in `dir`, such as `default-2`. */
export function findUnusedClusterDir(dir: string): string {
  for (let number = 2; ; number += 1) {
    const other = join(dirname(dir), `${basename(dir).slice(0, 56)}-${number}`);
    if (!existsSync(other)) return other;
  }
}

/** The flags that select the local cluster in `dir`. */
export function clusterFlagsOfFolder(dir: string): TypedFlags {
  const cluster = basename(dir);
  const home = dirname(resolve(dir));
  try {
    if (home === defaultClustersHome()) return { cluster };
  } catch {
    // The user of a container may have no home directory.
  }
  return { cluster, home };
}

/** For a cluster of which no node runs. A start could serve without the saved keys. */
export const adviseOnStopped = (dir: string, mayNeedRecovery = false): string =>
  mayNeedRecovery
    ? `It may need a recovery before it starts. Check with: ${cliCommandForCluster(dir, 'doctor')}`
    : `Start it with: ${cliCommandForCluster(dir, 'start')}`;
