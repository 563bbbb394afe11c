/** Runs a parsed command line on the cluster that its flags select. */

import { resolve } from 'node:path';
import { escapeForTerminal } from '../base/safe.ts';
import { quoteForUserShell } from '../base/text/quote.ts';
import { joinWithConjunction } from '../base/text/wording.ts';
import { UsageError } from '../base/usage-error.ts';
import { argvName, type CommandArgs, type CommandSpec, effectOf } from '../commands/command.ts';
import { type GivenFlag, listFlags, parseFlags } from '../commands/flag.ts';
import { bindArguments, findMissingArgument } from '../commands/parse-arguments.ts';
import { PROGRAM_COMMANDS } from '../commands/program-commands.ts';
import { listAvailableCommands } from '../commands/registry.ts';
import {
  completeEtcdUrls,
  isClusterUrl,
  isEtcdUrl,
  parseUrlList,
  readEtcdEndpoints,
  skipsTlsVerification,
} from '../commands/terminal/etcd-target.ts';
import type { CliCommandInvocation, CliIo, GlobalCliOptions } from '../commands/terminal/io.ts';
import { loginEnvironmentOf } from '../commands/terminal/remote-clusters.ts';
import { repeatLine } from '../commands/terminal/repeat-line.ts';
import { readUserSettings } from '../commands/terminal/settings-file.ts';
import type { ClusterIdentity } from '../commands/terminal/write-access.ts';
import { isPath } from '../hosting/local/folder/home.ts';
import { wrongCountError } from './argv-mistake.ts';
import {
  assertSelectionNotEmpty,
  GLOBAL_FLAGS,
  printableValueOf,
  typedClusterFlags,
} from './global-flags.ts';
import { LOADERS } from './loaders.ts';
import { assertOneCluster } from './one-cluster.ts';
import { resolveRemoteName } from './remote-name.ts';

export interface ParsedArgv {
  readonly spec: CommandSpec;
  /** The name or alias that was typed. */
  readonly word: string;
  readonly positional: readonly string[];
  readonly given: readonly GivenFlag[];
}

export async function dispatch(
  io: CliIo,
  { spec, word, positional, given }: ParsedArgv,
): Promise<number> {
  assertSelectionNotEmpty(given, spec.flags);
  assertOneCluster({ spec, positional, given }, (kept) => toWords(spec, kept));
  const typed = globalsOf(given, io, spec, positional);
  const globals = await resolveRemoteName({ spec, positional, given }, typed, io.env);
  const isRemote = given.some(({ key }) => key === spec.remoteFlag);
  assertSupportsCluster(isRemote ? { ...spec, cluster: 'any' } : spec, globals);
  const missing = findMissingArgument(spec, positional, given);
  if (missing !== null) throw wrongCountError(missing, { spec, positional, given });

  warnOfUnverifiedTls(io, globals);
  const args = bindArguments(spec, positional, given);
  refuseEmptyNames(spec, args);
  const invocation = {
    io,
    globals,
    args: positional,
    flags: args.flags,
    flagWords: toWords(spec, given),
  };

  warnOfOverriddenFlags(spec, args, invocation);
  const program = PROGRAM_COMMANDS.find((each) => each === spec);
  if (program === undefined) {
    return (await import('./one-shot.ts')).runOneShot(spec, args, invocation, word);
  }

  const run = (await LOADERS[program.name]()) as (
    invocation: CliCommandInvocation,
  ) => Promise<number>;
  if (effectOf(spec, args) === 'reads') return run(invocation);

  const { admitProgram } = await import('../commands/gate.ts');
  const { readOnlyReasonOf } = await import('../commands/terminal/write-access.ts');
  const onDisk = isRemote ? null : await clusterOnDisk(spec, args, globals);
  const open = admitProgram(
    io.open,
    onDisk === null ? undefined : readOnlyReasonOf(io.env, onDisk),
  );
  return run({ ...invocation, io: { ...io, open } });
}

/**
 * `--quiet` does not hide the warning. The flag is refused for this store, whose certificates are
 * always verified.
 */
function warnOfUnverifiedTls({ env, err }: CliIo, globals: GlobalCliOptions): void {
  const { etcd, urls } = globals;
  if (etcd?.skipsVerification === true && !urls.some(isEtcdUrl)) {
    throw new UsageError('--insecure-skip-tls-verify works only with the endpoints of etcd', {
      next: 'add --endpoints HOST:PORT; for this store, give --ca FILE',
    });
  }
  const isSkipped = skipsTlsVerification(etcd, loginEnvironmentOf(globals, env));
  if (isSkipped && urls.some((url) => url.startsWith('https:'))) {
    err.write(
      "warning: etcd's certificates are not verified, so an impostor could read your password and data\n",
    );
  }
}

function warnOfOverriddenFlags(
  spec: CommandSpec,
  { flags }: CommandArgs,
  invocation: CliCommandInvocation,
): void {
  const changed = listFlags(spec.flags).filter(({ key, absent }) => flags[key] !== absent);
  for (const winner of changed) {
    const names = changed
      .filter(({ key }) => spec.overrides?.[winner.key]?.includes(key))
      .map(({ name }) => name);
    if (names.length === 0) continue;
    const ignored = `${joinWithConjunction(names.map((name) => `--${name}`))} ${names.length === 1 ? 'has' : 'have'} no effect`;
    const line = repeatLine(
      argvName(spec),
      invocation,
      Object.fromEntries(names.map((name) => [name, null])),
    );
    invocation.io.err.write(
      `warning: ${escapeForTerminal(`${ignored} together with --${winner.name}. This line does the same: ${line}`)}\n`,
    );
  }
}

/** An empty variable names no file, and must not widen an import or an export to all keys. */
function refuseEmptyNames({ name, params, flags }: CommandSpec, args: CommandArgs): void {
  const param = params.find((each) => each.kind === 'file' && args.values.get(each.name) === '');
  if (param !== undefined) {
    throw new UsageError(`${param.name.toUpperCase()} is empty`, {
      next: 'check for an empty variable',
    });
  }

  const movesKeys = name === 'import' || name === 'export';
  const empty = listFlags(flags).find(
    ({ key, kind }) =>
      args.flags[key] === '' && (kind === 'file' || (movesKeys && key === 'prefix')),
  );
  if (empty !== undefined) {
    throw new UsageError(`--${empty.name} is empty`, {
      next: 'give it a value, or leave the flag out',
    });
  }
}

function toWords(spec: CommandSpec, given: readonly GivenFlag[]): readonly string[] {
  const flags = listFlags({ ...GLOBAL_FLAGS, ...spec.flags });
  return given.flatMap(({ key, text }) =>
    flags
      .filter((each) => each.key === key)
      .map(
        ({ kind, name }) =>
          `--${name}${kind === null ? '' : `=${quoteForUserShell(printableValueOf({ key, text }))}`}`,
      ),
  );
}

/** The cluster whose files a command changes without a driver; null if there is none. */
async function clusterOnDisk(
  spec: CommandSpec,
  args: CommandArgs,
  { cluster, home, remote }: GlobalCliOptions,
): Promise<ClusterIdentity | null> {
  const nodePath = spec.nodePath?.(args) ?? null;
  if (nodePath !== null) {
    const { readNodeConfigFromFolder } = await import('../hosting/recovery/recover-cluster.ts');
    // The command reads the same file, and reports its errors.
    const node = await readNodeConfigFromFolder(nodePath).catch(() => null);
    if (node === null) return null;
    const { clusterName, clusterId, members } = node.config;
    return { ownName: clusterName, id: clusterId, addresses: members.map(({ url }) => url) };
  }
  if (spec.cluster === 'folder' && isPath(cluster)) {
    const { readConnectionConfig } = await import('../hosting/deploy/operator-folder.ts');
    const { clusterName, clusterId, members } = await readConnectionConfig(cluster);
    return {
      ownName: clusterName,
      names: remote === undefined ? [] : [remote.name],
      id: clusterId,
      addresses: [resolve(cluster), ...members.map(({ url }) => url)],
    };
  }

  const { readLocalIdentity } = await import('../commands/terminal/write-access.ts');
  return spec.cluster === 'local' ? readLocalIdentity(home, cluster) : null;
}

function globalsOf(
  given: readonly GivenFlag[],
  { env }: CliIo,
  spec: CommandSpec,
  positional: readonly string[],
): GlobalCliOptions {
  const flags = parseFlags(GLOBAL_FLAGS, given);
  const settings = readUserSettings(env);
  const home = flags.home ?? env['RAFTKV_HOME'] ?? null;
  const json = flags.json || flags.writeOut === 'json';
  const login = {
    caFile: flags.ca ?? flags.cacert,
    etcd: {
      certFile: flags.cert,
      keyFile: flags.key,
      user: flags.user,
      passwordFile: flags.passwordFile,
      skipsVerification: flags.insecureSkipTlsVerify,
    },
  };

  const attached = positional.slice(spec.targetsFrom ?? positional.length);
  const urls = parseUrlList([...flags.url, ...flags.endpoints, ...attached.filter(isClusterUrl)]);
  const isNamed = urls.length + attached.length > 0 || flags.cluster !== null;

  // `start` and `torture` have an --engine of their own.
  const usesEnvironment = flags.engine === 'etcd' && !isNamed && !('engine' in spec.flags);
  // The variable may name another cluster by the time an advised line runs.
  const selecting = usesEnvironment
    ? [
        ...given.filter(({ key }) => key !== 'engine'),
        { key: 'endpoints', text: readEtcdEndpoints(env).join(',') },
      ]
    : [...given, ...attached.filter(isClusterUrl).map((text) => ({ key: 'url', text }))];
  return {
    clusterFlags: typedClusterFlags(selecting, spec.flags),
    named: { cluster: flags.cluster, home: flags.home },
    unclear: flags.cluster !== null && home !== null ? null : (settings.problem ?? null),
    home: home ?? settings.home ?? null,
    cluster:
      attached.find((word) => !isClusterUrl(word)) ??
      flags.cluster ??
      settings.cluster ??
      'default',
    urls:
      flags.tokenFile === null
        ? completeEtcdUrls(usesEnvironment ? readEtcdEndpoints(env) : urls, login, env)
        : urls,
    tokenFile: flags.tokenFile,
    ...login,
    json,
    table: flags.writeOut === 'table',
    color: !flags.noColor && (env['NO_COLOR'] ?? '') === '' && env['TERM'] !== 'dumb',
    quiet: flags.quiet || json,
    yes: flags.yes,
  };
}

const takesAnyCluster = ({ cluster, targetsFrom }: CommandSpec): boolean =>
  cluster === 'any' || targetsFrom !== undefined;

function listRemoteCommands(): readonly string[] {
  return listAvailableCommands('argv', null).flatMap((spec) => {
    if (takesAnyCluster(spec) || spec.acceptsUrl === true) return [argvName(spec)];
    return spec.remoteFlag === undefined ? [] : [`${argvName(spec)} --${spec.remoteFlag}`];
  });
}

function suggestAlternative(
  { cluster, remoteFlag }: CommandSpec,
  { remote }: GlobalCliOptions,
): string {
  if (remoteFlag !== undefined) return `add --${remoteFlag} to work on running nodes`;
  if (cluster === 'folder') return 'name the folder from init instead, with --cluster ./FOLDER';
  if (remote !== undefined && cluster === 'local') {
    return 'name a local cluster with --cluster NAME';
  }
  return `use a command that accepts it: ${listRemoteCommands().join(', ')}`;
}

/** Null for a local cluster. */
function describeRemoteSelection({ cluster, remote, urls }: GlobalCliOptions): string | null {
  if (remote !== undefined) return `the remote cluster ${remote.name}`;
  if (urls.length > 0) return '--url';
  return isPath(cluster) ? `--cluster ${cluster}` : null;
}

function assertSupportsCluster(spec: CommandSpec, globals: GlobalCliOptions): void {
  const { urls, tokenFile, caFile, unclear } = globals;
  const remote = describeRemoteSelection(globals);
  if (
    remote !== null &&
    !takesAnyCluster(spec) &&
    !(spec.cluster === 'folder' && (urls.length === 0 || spec.acceptsUrl === true))
  ) {
    throw new UsageError(
      `${argvName(spec)} cannot be used with ${remote}: it works only on this machine`,
      {
        next: suggestAlternative(spec, globals),
      },
    );
  }
  if (urls.length > 0) return;
  if (tokenFile !== null || caFile !== null) {
    throw new UsageError(`${tokenFile === null ? '--ca' : '--token-file'} needs --url`, {
      next: 'add --url ws://HOST:PORT, or leave it out for the cluster on this machine',
    });
  }
  if (unclear != null && spec.cluster !== 'none') {
    throw new UsageError(unclear, {
      next: 'correct the file, or give both --home DIR and --cluster NAME',
    });
  }
}
