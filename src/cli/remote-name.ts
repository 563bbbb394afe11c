/** Replaces the name of a remote cluster on a command line with what `cluster add` has stored. */

import { UsageError } from '../base/usage-error.ts';
import type { CommandSpec } from '../commands/command.ts';
import { type GivenFlag, listFlags } from '../commands/flag.ts';
import { bindArguments } from '../commands/parse-arguments.ts';
import type { GlobalCliOptions } from '../commands/terminal/io.ts';
import { connectionOf, findRemoteCluster } from '../commands/terminal/remote-clusters.ts';
import type { Environment } from '../commands/terminal/settings-file.ts';
import { GLOBAL_FLAGS, REMOTE_KEYS } from './global-flags.ts';

interface TypedLine {
  readonly spec: CommandSpec;
  readonly positional: readonly string[];
  readonly given: readonly GivenFlag[];
}

export async function resolveRemoteName(
  line: TypedLine,
  globals: GlobalCliOptions,
  env: Environment,
): Promise<GlobalCliOptions> {
  if (!usesName(line, globals)) return globals;
  const remote = await findRemoteCluster(env, globals.home, globals.cluster);
  if (remote === null) return globals;

  const { spec, given } = line;
  // `sync` may reach the nodes of a folder at another address.
  const keepsUrls = spec.acceptsUrl === true && remote.folder !== undefined;
  const refused = listFlags(GLOBAL_FLAGS).find(
    ({ key }) =>
      REMOTE_KEYS.includes(key) &&
      !(key in spec.flags) &&
      !(keepsUrls && key === 'url') &&
      given.some((each) => each.key === key),
  );
  if (refused !== undefined) {
    throw new UsageError(
      `${remote.name} connects only with what cluster add has stored, and not with --${refused.name}`,
      { next: `leave out --${refused.name}, or store it under another name with cluster add` },
    );
  }

  return { ...globals, ...connectionOf(remote), ...(keepsUrls && { urls: globals.urls }) };
}

/** The preferred cluster must not get in the way of a command that does not work on it. */
function usesName(
  { spec, positional, given }: TypedLine,
  { named, urls }: GlobalCliOptions,
): boolean {
  if (urls.length > 0 && spec.acceptsUrl !== true) return false;

  const isTyped = named?.cluster != null;
  if (spec.cluster === 'none') return isTyped && spec.targetsFrom === undefined;

  const hasOwnFolder =
    spec.nodePath?.(bindArguments(spec, positional, given)) != null ||
    (spec.cluster === 'local' && given.some(({ key }) => key === 'out'));
  return isTyped || !hasOwnFolder;
}
