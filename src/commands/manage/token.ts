/**
 * `token` lists, adds and removes the tokens of a local cluster or of a folder created by `init`.
 */
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { asNodeId } from '../../base/brand.ts';
import { ClusterError } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { warnOfExposedTokens } from '../../base/file-system.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { formatLine } from '../../base/text/advised-line.ts';
import { alignTextColumns } from '../../base/text/columns.ts';
import { quoteWordIfNeeded } from '../../base/text/quote.ts';
import { UsageError } from '../../base/usage-error.ts';
import { poll } from '../../base/wait.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import { dialNode } from '../../client/connection/dial.ts';
import { readConnectionConfig } from '../../hosting/deploy/operator-folder.ts';
import { withClusterFolderLock } from '../../hosting/local/folder/control-lock.ts';
import { createAccessToken } from '../../hosting/local/folder/directory.ts';
import type { ClusterConfig } from '../../hosting/local/folder/file-schemas.ts';
import { isPath } from '../../hosting/local/folder/home.ts';
import { findCluster, findMemberProcesses } from '../../hosting/local/processes/find-cluster.ts';
import { createLocalClusterClient } from '../../hosting/local/processes/local-client.ts';
import { createPrivateFile } from '../../hosting/system/private-files.ts';
import {
  loadTokenFile,
  saveTokenFile,
  TOKEN_KINDS,
  type TokenFile,
} from '../../hosting/system/token-files.ts';
import { CLIENT_NAME } from '../../protocol/connection/client-name.ts';
import { describeRules, formatRulesForFile, type KeyRule } from '../../protocol/keys/key-rights.ts';
import type { AccessToken } from '../../store/net/handshake-authenticator.ts';
import { parseFirstAccessToken } from '../../store/node/config/access-tokens.ts';
import { fingerprintTokens } from '../../store/node/config/fingerprints.ts';
import { parseChoice } from '../flag.ts';
import { askAboutFutureNeighbours } from '../keys/prefix-check.ts';
import { requireUserConsent } from '../terminal/ask.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import { repeatLine } from '../terminal/repeat-line.ts';
import { clusterSelectionFromOptions } from './stop.ts';

type Invocation = CliCommandInvocation<'token'>;

interface Cluster {
  readonly dir: string;
  /** Null for a folder created by `init`. */
  readonly file: ClusterConfig | null;
}

/** A node loads a changed file within about two seconds. */
const RELOAD_TIMEOUT_MS = 8_000;
const DIAL_TIMEOUT_MS = 1_000;
const EXAMPLE = 'raftkv-tui token add billing --write billing/ --read config/';

export async function runToken(invocation: Invocation): Promise<number> {
  const { args, flags, globals } = invocation;
  const [word = 'ls', name] = args;
  const action = parseChoice(word, 'the action', ['ls', 'add', 'remove']);
  const hasRules = rulesOf(flags).length > 0;
  if (action !== 'add' && (hasRules || flags.out !== null)) {
    throw new UsageError('--read, --read-all, --write and --out belong to token add', {
      next: EXAMPLE,
    });
  }
  if (action === 'ls') return list(invocation, await locate(globals), name);
  if (name === undefined || !CLIENT_NAME.test(name) || / $| {2}/.test(name)) {
    throw new UsageError(`token ${action} needs a name of up to 64 letters, digits and "._@-"`, {
      next: EXAMPLE,
    });
  }

  return (action === 'add' ? add : remove)(invocation, await locate(globals), name);
}

async function locate(globals: Invocation['globals']): Promise<Cluster> {
  if (isPath(globals.cluster)) {
    return readConnectionConfig(globals.cluster).then(() => ({ dir: globals.cluster, file: null }));
  }
  const cluster = await findCluster(clusterSelectionFromOptions(globals));
  if (cluster.file.engine !== undefined) {
    throw new ClusterError(`'${globals.cluster}' runs etcd, which has users instead of tokens.`);
  }
  return cluster;
}

function rulesOf({ read, readAll, write }: Invocation['flags']): readonly KeyRule[] {
  // An empty variable in a script must not open all keys to the token.
  if (write.includes('')) {
    throw new UsageError('--write is empty', {
      next: 'name a prefix; a token without any rules may write all keys',
    });
  }
  if (read.includes('')) {
    throw new UsageError('--read is empty', { next: 'name a prefix, or write --read-all' });
  }

  return [
    ...write.map((prefix) => ({ right: 'write', prefix }) as const),
    ...[...read, ...(readAll ? [''] : [])].map((prefix) => ({ right: 'read', prefix }) as const),
  ];
}

async function findTokens(
  dir: string,
  name: string | undefined,
  role: Invocation['flags']['role'],
) {
  const files: readonly TokenFile[] = await Promise.all(
    TOKEN_KINDS.map((kind) => loadTokenFile(dir, kind)),
  );
  const all = files.flatMap((file) => file.tokens.map((token) => ({ ...token, file })));
  return all.filter(
    (each) => each.name === (name ?? each.name) && each.role === (role ?? each.role),
  );
}

async function list(
  { io, globals, flags }: Invocation,
  { dir }: Cluster,
  name: string | undefined,
): Promise<number> {
  const tokens = (await findTokens(dir, name, flags.role)).map((token) => ({
    name: token.name,
    role: token.role,
    fingerprint: fingerprintTokens([token])[0]?.fingerprint ?? '',
    rules: token.limits?.rules ?? null,
  }));

  const rows = tokens.map((each) => [
    each.name,
    each.role,
    each.fingerprint,
    each.rules ? describeRules(each.rules) : 'all',
  ]);

  await printLinesOrJson(
    io,
    globals,
    alignTextColumns([['NAME', 'ROLE', 'FINGERPRINT', 'KEYS'], ...rows], []),
    { tokens },
  );

  return 0;
}

async function add(invocation: Invocation, cluster: Cluster, name: string): Promise<number> {
  const { io, globals, flags } = invocation;
  const rules = rulesOf(flags);
  const role = flags.role ?? 'client';
  const token = createAccessToken().trim();
  const isLimited = rules.length > 0;
  if (isLimited && role !== 'client') {
    throw new UsageError('only a client token can have rules', { next: 'leave out --role' });
  }

  const { out } = flags;
  if (out !== null && existsSync(out)) {
    throw new ClusterError(`${out} already exists and will not be overwritten.`);
  }

  const { read, write } = flags;
  await requireUserConsent(
    invocation,
    askAboutFutureNeighbours([...write, ...read], (complete) =>
      repeatLine('token', invocation, { write: write.map(complete), read: read.map(complete) }),
    ),
  );

  await withClusterFolderLock(cluster.dir, async () => {
    if ((await findTokens(cluster.dir, name, null)).length > 0) {
      throw new ClusterError(
        `There is already a token "${name}". Choose another name, or remove that token first.`,
      );
    }

    const file = await loadTokenFile(cluster.dir, isLimited ? 'limited' : role);
    const rest = isLimited
      ? `${createAccessToken().trim()} ${quoteWordIfNeeded(name)} ${formatRulesForFile(rules)}`
      : name;

    if (out !== null) await createPrivateFile(out, `${token}\n`);
    await saveTokenFile(file, `${file.text.replace(/[^\n]$/, '$&\n')}${token} ${rest}\n`).catch(
      async (error: unknown) => {
        if (out !== null) await rm(out);
        throw error;
      },
    );
  });

  const notes = [...(await deliverNewToken(cluster, token)), ...warnOfRules(cluster, rules)];
  const summary = `added the ${role} token "${name}", which may ${isLimited ? describeRules(rules) : 'read and write all keys'}`;
  const json = {
    name,
    role,
    rules: isLimited ? rules : null,
    ...(out === null ? { token } : { file: out }),
    notes,
  };

  if (out !== null) warnOfExposedTokens(out, io.err);
  // Standard output has only the token, so that a script can capture it.
  if (out === null && !globals.json && !globals.quiet) {
    io.err.write(`${[summary, ...notes].map(escapeForTerminal).join('\n')}\n`);
  }

  await printLinesOrJson(
    io,
    globals,
    out === null ? [token] : [summary, `wrote it to ${out}`, ...notes],
    json,
  );

  return 0;
}

function warnOfRules({ file }: Cluster, rules: readonly KeyRule[]): readonly string[] {
  const isOpen = rules.length > 0 && file?.options.etcdApi?.noLogin === true;
  return [
    ...(isOpen
      ? ["This cluster serves etcd's API without a login, so the rules do not apply on that port."]
      : []),
    ...(rules.some(({ prefix }) => prefix.endsWith('*'))
      ? ['A rule has a prefix, not a pattern: its * matches only a *.']
      : []),
  ];
}

async function remove(
  { io, globals, flags }: Invocation,
  cluster: Cluster,
  name: string,
): Promise<number> {
  const removed = await withClusterFolderLock(cluster.dir, async () => {
    const [found, other] = await findTokens(cluster.dir, name, flags.role);
    if (found === undefined) {
      throw new ClusterError(`There is no token "${name}". The command token ls lists them.`);
    }

    const { file } = found;
    if (other !== undefined) {
      throw new ClusterError(
        `Several tokens are named "${name}". Choose one with --role, or delete its line in ${file.path}.`,
      );
    }
    if (file.kind !== 'limited' && file.tokens[0]?.token === found.token) {
      throw new ClusterError(
        `Nodes and commands log in with "${name}". First move another token to the top of ${file.path}.`,
      );
    }

    const kept = file.text
      .split('\n')
      .filter((line) => parseFirstAccessToken(line) !== found.token);

    await saveTokenFile(file, kept.join('\n'));
    return found;
  });

  const { role } = removed;
  const notes = await deliverTokenChange(cluster, removed, false);
  await printLinesOrJson(io, globals, [`removed the ${role} token "${name}"`, ...notes], {
    name,
    role,
    notes,
  });

  return 0;
}

export async function deliverNewToken(cluster: Cluster, token: string): Promise<readonly string[]> {
  const added = (await findTokens(cluster.dir, undefined, null)).find(
    (each) => each.token === token,
  );
  return added === undefined ? [] : deliverTokenChange(cluster, added, true);
}

/**
 * Waits until the running nodes of a local cluster have loaded the change. Returns what is left to
 * do.
 */
async function deliverTokenChange(
  { dir, file }: Cluster,
  token: AccessToken,
  isAdded: boolean,
): Promise<readonly string[]> {
  if (file === null) {
    return [
      `The nodes do not know this yet. Next (with --offline if they are not running): ${formatLine('argv', 'sync', [], { cluster: dir })}`,
    ];
  }

  const running = (await findMemberProcesses(dir, file)).filter(
    ({ state }) => state === 'up' || state === 'paused',
  );

  const admin = await createLocalClusterClient(dir, file, 'admin').catch(() => null);
  const hasLoaded = async (id: string, url: string): Promise<boolean> =>
    (await (admin === null ? isKnown(url, token.token) : isListed(admin, id, url, token))) ===
    isAdded;

  const loaded = await Promise.all(
    running.map(({ id, url }) => poll(() => hasLoaded(id, url), { timeoutMs: RELOAD_TIMEOUT_MS })),
  ).finally(() => admin?.close());

  const late = running.filter((_, at) => loaded[at] === null).map(({ id }) => id);
  return late.length === 0
    ? []
    : [`The change is not yet in effect on ${late.join(', ')}. See doctor.`];
}

/**
 * A node logs a refused login, and `doctor` shows it. So the token is tried only on a node that
 * will not list its tokens.
 */
async function isListed(
  admin: ClusterClient,
  id: string,
  url: string,
  token: AccessToken,
): Promise<boolean | null> {
  try {
    const listed = await admin.admin(
      asNodeId(id),
      'node.credentials',
      {},
      { deadlineMs: DIAL_TIMEOUT_MS, retry: false },
    );
    const wanted = fingerprintTokens([token])[0]?.fingerprint;
    return [...listed.credentials, ...(listed.limitedTokens ?? [])].some(
      ({ fingerprint }) => fingerprint === wanted,
    );
  } catch (error) {
    const isRefused = error instanceof RpcError && error.kind === 'UNAUTHENTICATED';
    return isRefused ? isKnown(url, token.token) : null;
  }
}

/** Null if the node does not answer. */
async function isKnown(url: string, token: string): Promise<boolean | null> {
  try {
    (
      await dialNode({
        url,
        token,
        ca: null,
        timeoutMs: DIAL_TIMEOUT_MS,
        onNotification: () => {},
        onClose: () => {},
      })
    ).close();
    return true;
  } catch (error) {
    // A peer token is known, but forbidden to a program that is not a peer.
    const kind = error instanceof RpcError ? error.kind : null;
    return kind === 'UNAUTHENTICATED' || kind === 'FORBIDDEN' ? kind === 'FORBIDDEN' : null;
  }
}
