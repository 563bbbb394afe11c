/**
 * Finds the values that `config set` accepts, but that will not have the effect that the user
 * expects.
 */

import { formatLine } from '../base/text/advised-line.ts';
import { suggestSimilarWords } from '../base/text/suggest.ts';
import { USER_SHELL } from '../base/text/user-shell.ts';
import { listClusterNames } from '../ops/cluster/files/directory.ts';
import { defaultClustersHome } from '../ops/cluster/files/home.ts';
import { expandHome } from '../ops/commands/typed-path.ts';
import type { CliCommandInvocation, GlobalCliOptions } from '../ops/terminal/io.ts';

const ON = /^(?:true|on|yes|1|all)$/i;
const OFF = /^(?:false|off|no|0|none)$/i;

const setLine = (name: string, value: string): string =>
  formatLine('argv', 'config set', [name, value]);

/** `before` is the value that was replaced, or empty. */
export async function findSettingWarning(
  { globals, io }: CliCommandInvocation,
  name: string,
  value: string,
  before: string,
): Promise<string | null> {
  if (name === 'home' && expandHome(value) !== value) {
    return `~ is not expanded in this setting. To use your home folder: ${setLine(name, expandHome(value))}`;
  }
  if (name === 'home' && io.env['RAFTKV_HOME']) {
    return `$RAFTKV_HOME overrides this setting. To use the setting: ${USER_SHELL.unsetVariables(['RAFTKV_HOME']).replace(/;$/, '')}`;
  }
  if (name !== 'read-only' && name !== 'cluster') return null;

  const known = await listLocalClusters(globals);
  const names = value.split(',');
  const unknown = names.filter((each) => !known.includes(each));
  const word = unknown.find((each) => ON.test(each) || OFF.test(each));
  if (name === 'read-only' && word !== undefined) {
    const problem = `read-only takes the names of clusters, and no local cluster is named "${word}".`;
    if (OFF.test(word)) {
      return `${problem} To protect none: ${formatLine('argv', 'config unset read-only')}`;
    }
    const selected = known.includes(globals.cluster) ? globals.cluster : 'NAME';
    const kept = [...before.split(','), ...names].filter(
      (each) => each !== '' && !ON.test(each) && !OFF.test(each),
    );
    const meant = new Set([
      ...kept,
      ...(word.toLowerCase() === 'all' && known.length > 0 ? known : [selected]),
    ]);
    return `${problem} You may mean: ${setLine(name, [...meant].join())}`;
  }

  // Any other name may be that of a remote cluster, or of one that is yet to be started.
  const unlisted = known.filter((each) => !names.includes(each));
  const meant = names.map((each) =>
    unknown.includes(each) ? (suggestSimilarWords(each, unlisted)[0] ?? each) : each,
  );

  const mistyped = names.find((each, at) => each !== meant[at]);
  return mistyped === undefined
    ? null
    : `no local cluster is named "${mistyped}". You may mean: ${setLine(name, meant.join())}`;
}

async function listLocalClusters({ home }: GlobalCliOptions): Promise<readonly string[]> {
  try {
    return await listClusterNames(home ?? defaultClustersHome());
  } catch {
    // The setting is already saved, so a home that cannot be read must not fail the command.
    return [];
  }
}
