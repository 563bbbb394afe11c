/** Finds the values of `config set` that would not have the effect that the user expects. */

import { formatLine } from '../base/text/advised-line.ts';
import { suggestSimilarWords } from '../base/text/suggest.ts';
import { USER_SHELL } from '../base/text/user-shell.ts';
import { UsageError } from '../base/usage-error.ts';
import type { CliCommandInvocation } from '../commands/terminal/io.ts';
import { listKnownNames } from '../commands/terminal/remote-clusters.ts';
import { expandHome } from '../commands/typed-path.ts';

const ON = /^(?:true|on|yes|1|all)$/i;
const OFF = /^(?:false|off|no|0|none)$/i;

const setLine = (name: string, value: string): string =>
  formatLine('argv', 'config set', [name, value]);

/** `before` is the value that would be replaced, or empty. */
export async function refuseMistakenSetting(
  { globals, io }: CliCommandInvocation,
  name: string,
  value: string,
  before: string,
): Promise<void> {
  if (name === 'home' && expandHome(value) !== value) {
    throw new UsageError('~ is not expanded in this setting', {
      next: `to use your home folder: ${setLine(name, expandHome(value))}`,
    });
  }
  if (name !== 'read-only') return;

  const known = await listKnownNames(io.env, globals.home);
  const names = value.split(',');
  const word = names.find((each) => !known.includes(each) && (ON.test(each) || OFF.test(each)));
  if (word === undefined) return;

  const selected = known.includes(globals.cluster) ? globals.cluster : 'NAME';
  const kept = [...before.split(','), ...names].filter(
    (each) => each !== '' && !ON.test(each) && !OFF.test(each),
  );
  const added = word.toLowerCase() === 'all' && known.length > 0 ? known : [selected];
  throw new UsageError(`read-only takes the names of clusters, and no cluster is named "${word}"`, {
    next: OFF.test(word)
      ? `to protect none: ${formatLine('argv', 'config unset read-only')}`
      : `you may mean: ${setLine(name, [...new Set([...kept, ...added])].join())}`,
  });
}

export async function findSettingWarning(
  { globals, io }: CliCommandInvocation,
  name: string,
  value: string,
): Promise<string | null> {
  if (name === 'home' && io.env['RAFTKV_HOME']) {
    return `$RAFTKV_HOME overrides this setting. To use the setting: ${USER_SHELL.unsetVariables(['RAFTKV_HOME']).replace(/;$/, '')}`;
  }
  if (name !== 'read-only' && name !== 'cluster') return null;

  const known = await listKnownNames(io.env, globals.home);
  const names = value.split(',');
  const unknown = names.filter((each) => !known.includes(each));

  // An unknown name may be the own name of a remote cluster, or that of one that is yet to be started.
  const unlisted = known.filter((each) => !names.includes(each));
  const meant = names.map((each) =>
    unknown.includes(each) ? (suggestSimilarWords(each, unlisted)[0] ?? each) : each,
  );

  const mistyped = names.find((each, at) => each !== meant[at]);
  return mistyped === undefined
    ? null
    : `no cluster is named "${mistyped}". You may mean: ${setLine(name, meant.join())}`;
}
