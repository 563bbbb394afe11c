/** `cluster add` and `cluster forget`: the names of remote clusters in the user's preferences. */

import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { assert } from '../base/assert.ts';
import { defined } from '../base/defined.ts';
import { formatLine } from '../base/text/advised-line.ts';
import { didYouMean } from '../base/text/suggest.ts';
import { UsageError } from '../base/usage-error.ts';
import { parseChoice } from '../commands/flag.ts';
import { isClusterUrl, isEtcdUrl, skipsTlsVerification } from '../commands/terminal/etcd-target.ts';
import type { CliCommandInvocation } from '../commands/terminal/io.ts';
import { printLinesOrJson } from '../commands/terminal/print.ts';
import {
  addressesOf,
  connectionOf,
  describeIdentity,
  listLocalNames,
  listRemoteClusters,
  listRemoteNames,
  type RemoteCluster,
  type RemoteEntry,
} from '../commands/terminal/remote-clusters.ts';
import { type Environment, readUserSettings } from '../commands/terminal/settings-file.ts';
import { isClusterName, isPath } from '../hosting/local/folder/home.ts';
import { DEFAULT_CLUSTER_NAME } from '../hosting/local/processes/find-cluster.ts';
import { readSettingValues, updateSetting } from './settings-store.ts';

type Invocation = CliCommandInvocation<'cluster'>;
type Access = Omit<RemoteEntry, 'id' | 'ownName'>;

const EXAMPLE =
  'cluster add NAME wss://HOST:PORT --token-file FILE --ca FILE, or cluster add NAME ./FOLDER';

export async function runClusterCommand(invocation: Invocation): Promise<number> {
  const [action = '', name = ''] = invocation.args;
  const run = parseChoice(action, 'the action', ['add', 'forget']) === 'add' ? add : forget;
  // Refuses a damaged file, whose other entries the write would lose.
  readSettingValues(invocation.io.env);
  await run(invocation, name);
  return 0;
}

async function add(invocation: Invocation, name: string): Promise<void> {
  const { io, globals } = invocation;
  await checkName(name, globals.home);
  const access = readAccess(invocation);

  // The check uses only what will be stored, as every later command does.
  const { remote: _, ...connection } = connectionOf({ ...access, name, id: '', ownName: '' });
  const driver = await io.open({ ...connection, home: globals.home }, { watch: false });
  const { clusterId: id } = driver;
  const ownName = driver.status().name;
  await driver.close();
  assert(id !== undefined, 'a cluster that has answered has an id');

  const entry = { id, ownName, ...access };
  const former = listRemoteClusters(io.env).find((each) => each.name === name);
  if (former !== undefined) refuseLossOfProtection(io.env, former, entry);
  await storeEntry(io.env, name, entry);

  const lines = [
    `${name} is ${describeIdentity(ownName, id)}, at ${addressesOf(entry).join(', ')}`,
    ...(former === undefined || former.id === id
      ? []
      : [
          `It replaces ${describeIdentity(former.ownName, former.id)}, at ${addressesOf(former).join(', ')}`,
        ]),
    `  open:  ${formatLine('argv', 'attach', [name])}`,
  ];
  await printLinesOrJson(io, globals, lines, { name, id, ownName, addresses: addressesOf(entry) });
}

async function forget({ io, globals, args }: Invocation, name: string): Promise<void> {
  if (args.length > 2 || globals.urls.length > 0) {
    throw new UsageError('cluster forget takes one name', { next: 'cluster forget NAME' });
  }

  const names = listRemoteNames(io.env);
  if (!names.includes(name)) {
    const isLocal = (await listLocalNames(globals.home)).includes(name);
    throw new UsageError(`no remote cluster is named "${name}"`, {
      next: isLocal
        ? 'it is a local cluster, which rm deletes with all its data'
        : (didYouMean(name, names) ?? 'raftkv-tui ls lists the names'),
    });
  }

  await storeEntry(io.env, name, null);
  const { cluster, readOnly } = readUserSettings(io.env);
  const lines = [
    `forgot ${name}; the cluster itself is unchanged`,
    ...(cluster === name
      ? [
          `The preference cluster still has this name. To clear it: ${formatLine('argv', 'config unset cluster')}`,
        ]
      : []),
    ...(readOnly?.(name)
      ? [`The name ${name} in the preference read-only no longer protects that cluster.`]
      : []),
  ];
  await printLinesOrJson(io, globals, lines, { forgotten: name });
}

/** A cluster that has moved keeps its id, and a restored one keeps its addresses. */
function refuseLossOfProtection(env: Environment, former: RemoteCluster, entry: RemoteEntry): void {
  const keepsAddress = addressesOf(entry).some((each) => addressesOf(former).includes(each));
  const { name } = former;
  if (former.id === entry.id || keepsAddress || !readUserSettings(env).readOnly?.(name)) return;

  throw new UsageError(
    `${name} is read-only, and the cluster at ${addressesOf(former).join(', ')} would lose that protection`,
    { next: `choose another name, or first run ${formatLine('argv', 'cluster forget', [name])}` },
  );
}

/** Null removes the entry. */
function storeEntry(env: Environment, name: string, entry: RemoteEntry | null): Promise<void> {
  return updateSetting(env, 'clusters', () => {
    const entries = new Map(readUserSettings(env).remotes);
    if (entry === null) entries.delete(name);
    else entries.set(name, entry);
    return entries.size === 0 ? null : Object.fromEntries(entries);
  });
}

async function checkName(name: string, home: string | null): Promise<void> {
  if (!isClusterName(name)) {
    // The word is not repeated, since it may be an address with a password.
    throw new UsageError(
      "NAME needs 1 to 64 lower-case letters, digits, '_' or '-', and begins with a letter or digit",
      { next: EXAMPLE },
    );
  }
  if (name === DEFAULT_CLUSTER_NAME) {
    throw new UsageError(`${name} is the local cluster that commands use without --cluster`, {
      next: 'choose another name; config set cluster NAME makes it the default',
    });
  }
  if ((await listLocalNames(home)).includes(name)) {
    throw new UsageError(`a local cluster is named ${name}`, { next: 'choose another name' });
  }
}

function readAccess(invocation: Invocation): Access {
  const { cluster, urls, tokenFile, caFile } = invocation.globals;
  const folders = invocation.args.slice(2).filter((word) => !isClusterUrl(word));
  const hasFolder = folders.length > 0 || isPath(cluster);
  if (folders.length > 1 || hasFolder === urls.length > 0) {
    throw new UsageError('cluster add needs either the URLs of nodes or one folder', {
      next: EXAMPLE,
    });
  }
  if (hasFolder) return { folder: resolve(cluster), urls: [] };

  if (urls.some((url) => /[@?]/.test(url))) {
    throw new UsageError('a stored URL cannot contain a user, a password or a query', {
      next: 'give the secret in a file, with --token-file or --password-file',
    });
  }
  if (urls.some(isEtcdUrl)) return readEtcdAccess(invocation);
  return {
    urls: [...urls],
    ...defined({ tokenFile: toLastingPath(tokenFile), caFile: toLastingPath(caFile) }),
  };
}

/** The variables of etcdctl are the defaults of the flags, so their present values are stored. */
function readEtcdAccess({ globals: { urls, caFile, etcd }, io: { env } }: Invocation): Access {
  const user = (etcd?.user ?? env['ETCDCTL_USER']) || undefined;
  const passwordFile = toLastingPath(etcd?.passwordFile);
  if (user !== undefined && (user.includes(':') || passwordFile === undefined)) {
    throw new UsageError('the preferences keep no password, so it must be in a file', {
      next: 'give --user NAME --password-file FILE',
    });
  }

  return {
    urls: [...urls],
    ...defined({
      caFile: toLastingPath(caFile ?? env['ETCDCTL_CACERT']),
      certFile: toLastingPath(etcd?.certFile ?? env['ETCDCTL_CERT']),
      keyFile: toLastingPath(etcd?.keyFile ?? env['ETCDCTL_KEY']),
      user,
      passwordFile,
    }),
    ...(skipsTlsVerification(etcd, env) && { skipsVerification: true }),
  };
}

/** Refuses a pipe, such as that of `<(…)`. Connecting reports a missing file. */
function toLastingPath(path: string | null | undefined): string | undefined {
  if (!path) return undefined;
  if (statSync(path, { throwIfNoEntry: false })?.isFile() === false) {
    throw new UsageError(`${path} is not a regular file, so later commands could not read it`, {
      next: 'save its content in a file that only you can read',
    });
  }
  return resolve(path);
}
