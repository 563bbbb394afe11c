/**
 * Opens a cluster: by the name of a local cluster, by the operator's folder, or by the URLs of its
 * nodes.
 */

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { asNodeId, type NodeId } from '../../base/brand.ts';
import { realClock } from '../../base/clock.ts';
import { ClusterError, NoAnswerError } from '../../base/cluster-error.ts';
import { defined } from '../../base/defined.ts';
import { sameUrl } from '../../base/same-url.ts';
import { formatLine } from '../../base/text/advised-line.ts';
import { credentialText } from '../../base/text/edited-text.ts';
import type { Call } from '../../client/call.ts';
import { ClusterClient } from '../../client/cluster-client.ts';
import { describeClusterMix } from '../../client/connection/cluster-pin.ts';
import type { NodeDialer } from '../../client/connection/connection.ts';
import { asOperator, dialNode, withAdminFallback } from '../../client/connection/dial.ts';
import { withOneLife } from '../../client/connection/life.ts';
import type { ReplacedNode } from '../../cluster/audit-report.ts';
import { recognizePods } from '../../cluster/platform/pod-names.ts';
import { askUntilJoined } from '../../hosting/deploy/emptied-nodes.ts';
import { rememberLife } from '../../hosting/deploy/life-file.ts';
import type { ClusterAccess, NodeFolderAccess } from '../../hosting/deploy/node-folder.ts';
import { operatorFolderPaths, readConnectionConfig } from '../../hosting/deploy/operator-folder.ts';
import { localFaults } from '../../hosting/local/faults/local-faults.ts';
import { findCluster } from '../../hosting/local/processes/find-cluster.ts';
import {
  type ClusterCleanupGuard,
  createConsoleOwnerId,
  LazyClusterCleanupGuard,
  spawnFaultCleanupGuard,
} from '../../hosting/local/processes/guard-process.ts';
import { loadClientOptions } from '../../hosting/local/processes/local-client.ts';
import { storeNodeAccess } from '../../hosting/local/processes/node-access.ts';
import { readTokenFile } from '../../hosting/system/token-file.ts';
import type { MemberAddress } from '../../protocol/calls/answers.ts';
import { parseRpcResult } from '../../protocol/calls/check.ts';
import {
  causeOfConnectError,
  chooseMainCause,
  describeDialFailure,
} from '../../protocol/connection/connect-problem.ts';
import type { NamedRules } from '../../protocol/keys/key-rights.ts';
import type { MemberStatus } from '../../protocol/status/status.ts';
import { callOnce } from './call-once.ts';
import type { DialFailure } from './member-routes.ts';
import { MemberRoutes } from './member-routes.ts';
import { NativeDriver } from './native-driver.ts';

export interface OpenLocalClusterOptions {
  /**
   * Folder that contains all clusters of this machine. Default: `$RAFTKV_HOME` or the platform's
   * data folder.
   */
  readonly home?: string;
  /** For the error about an unknown name. */
  readonly remoteNames?: readonly string[];
  /**
   * False for a single command: the driver subscribes to no events and connects only when it has
   * to. Default true.
   */
  readonly watch?: boolean;
  /**
   * Owns the injected faults. Default: `cli`. With `watch` it is a new console id, whose faults
   * `close` heals.
   */
  readonly owner?: string;
  /** True: this program owns the nodes and stops them when the driver closes. Default false. */
  readonly ownsNodes?: boolean;
  /**
   * The guard process that `startCluster` launched with the nodes. Default: a new one if the owner
   * is a console.
   */
  readonly guard?: ClusterCleanupGuard | null;
}

export async function openLocalCluster(
  name: string,
  options: OpenLocalClusterOptions = {},
): Promise<NativeDriver> {
  const { watch = true, ownsNodes = false, home, remoteNames } = options;
  const { dir, file } = await findCluster({ name, home, remoteNames });
  const owner = options.owner ?? (watch ? createConsoleOwnerId() : 'cli');
  let { guard } = options;
  if (guard === undefined) guard = owner === 'cli' ? null : await guardFor(dir, owner, ownsNodes);
  const nodes = file.nodes.map(({ id, url }) => ({ id: asNodeId(id), url }));
  const [asClient, asAdmin] = await Promise.all([
    loadClientOptions(dir, file, 'client'),
    loadClientOptions(dir, file, 'admin'),
  ]);

  const dial = asOperator(asClient.dial, asAdmin.token);
  const clientDial = withAdminFallback(dial, asAdmin.token);
  const client = new ClusterClient({ ...asClient, dial: clientDial });
  const callAt = (url: string): Call =>
    callOnce(clientDial, realClock, { url, token: asClient.token, clusterId: file.clusterId });
  const admin = new ClusterClient({ ...asAdmin, dial });
  const local = {
    dir,
    file,
    admin,
    faults: localFaults(dir, file, owner, storeNodeAccess(dir, admin)),
    owner,
    guard,
  };

  const driver = new NativeDriver({
    start: { name, dir, nodes },
    clusterId: file.clusterId,
    client,
    callAt,
    local,
    watch,
    ownsNodes,
  });

  // Reads which node processes run. Without this call, the first cluster status would not show it.
  await driver.poll();
  return driver;
}

async function guardFor(
  dir: string,
  owner: string,
  ownsNodes: boolean,
): Promise<ClusterCleanupGuard> {
  const guard = new LazyClusterCleanupGuard(() =>
    spawnFaultCleanupGuard(dir, owner, { stopNodes: ownsNodes }),
  );
  if (ownsNodes) await guard.stand();
  return guard;
}

const ATTACH_MS = 3_000;

export interface ConnectByUrlsOptions {
  readonly watch?: boolean;
  readonly caFile?: string;
  /**
   * File with the token for administration calls. Default: `tokenFile`, which must then hold an
   * admin token.
   */
  readonly adminTokenFile?: string;
  /** The operator's folder, written by `init`. Folders of new nodes are created in it. */
  readonly operatorDir?: string;
  /**
   * Timeout in milliseconds for the nodes behind the URLs to identify themselves. Default 3,000.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * The node whose own data the command reads. If its cluster was replaced, that old cluster is
   * opened.
   */
  readonly readsNode?: string | undefined;
  /** The cluster as it is opened if no node answers. Default: opening fails then. */
  readonly ifSilent?:
    | { readonly name: string; readonly nodes: readonly MemberAddress[] }
    | undefined;
}

/** Opens a cluster by the operator's folder, or by the folder of one of its nodes. */
export async function connectByFolder(
  dir: string,
  {
    mayBeSilent = false,
    ...options
  }: { readonly watch: boolean; readonly mayBeSilent?: boolean | undefined } & Pick<
    ConnectByUrlsOptions,
    'readsNode' | 'timeoutMs'
  >,
): Promise<NativeDriver> {
  const { cluster, ...access } = await readFolderAccess(dir);
  const files = access.ownNode === undefined ? operatorFilesOf(dir) : {};
  return connect(access, { ...options, ...files, ifSilent: mayBeSilent ? cluster : undefined });
}

const operatorFilesOf = (dir: string): ConnectByUrlsOptions => ({
  caFile: operatorFolderPaths.authority(dir),
  adminTokenFile: operatorFolderPaths.token(dir, 'admin'),
  operatorDir: dir,
});

export async function readFolderAccess(dir: string): Promise<NodeFolderAccess> {
  if (!existsSync(operatorFolderPaths.access(dir)) && existsSync(join(dir, 'node.json'))) {
    return (await import('../../hosting/deploy/node-folder.ts')).readNodeFolderAccess(dir);
  }

  const { clusterName, members } = await readConnectionConfig(dir);
  const urls = members.map(({ url }) => url);
  return {
    ...(await readUrlAccess(urls, operatorFolderPaths.token(dir, 'client'), operatorFilesOf(dir))),
    cluster: {
      name: clusterName,
      nodes: members.map(({ id, url }) => ({ id: asNodeId(id), url })),
    },
  };
}

/**
 * Opens a cluster by the urls of some or all of its nodes; those that do not answer are left out.
 * `tokenFile` must not be open to all users. Rejects with a ClusterError when no node answers.
 */
export async function connectByUrls(
  urls: readonly string[],
  tokenFile: string,
  options: ConnectByUrlsOptions = {},
): Promise<NativeDriver> {
  return connect(await readUrlAccess(urls, tokenFile, options), options);
}

export async function readUrlAccess(
  urls: readonly string[],
  tokenFile: string,
  options: ConnectByUrlsOptions,
): Promise<ClusterAccess> {
  const token = readTokenFile(tokenFile);
  const ca = options.caFile === undefined ? null : credentialText(await readFile(options.caFile));
  const adminToken =
    options.adminTokenFile === undefined ? token : readTokenFile(options.adminTokenFile);
  const deployment =
    options.operatorDir === undefined ? undefined : await findDeployment(options.operatorDir);
  const dial =
    options.operatorDir === undefined
      ? dialNode
      : await (await import('../../hosting/deploy/published-ports.ts')).createFolderDialer(
          options.operatorDir,
        );

  return { urls, token, adminToken, ca, dial, deployment };
}

/** It only shapes the remedies, so a damaged file must not stop a command. */
async function findDeployment(operatorDir: string): Promise<ClusterAccess['deployment']> {
  const { readDeployment } = await import('../../hosting/deploy/deployment.ts');
  return (await readDeployment(operatorDir).catch(() => null)) ?? undefined;
}

async function connect(
  access: ClusterAccess,
  options: ConnectByUrlsOptions,
): Promise<NativeDriver> {
  const { adminToken, ca, ownNode, token, urls } = access;
  const tls = ca === null ? {} : { tls: { ca } };
  const timeoutMs = options.timeoutMs ?? ATTACH_MS;
  const direct = withAdminFallback(asOperator(access.dial, adminToken), adminToken);
  const ask = (url: string): ReturnType<typeof identify> =>
    identify(direct, { url, token, ca, timeoutMs });
  const responses = await askUntilJoined(() => Promise.all(urls.map(ask)));
  const answered = responses.filter((answer) => 'id' in answer);
  const found = withoutReplaced(answered, options.readsNode);
  const failures = responses.filter((answer) => 'reason' in answer);
  const [first] = found;
  const start =
    first === undefined ? options.ifSilent : { name: first.cluster, nodes: withOthers(found) };
  if (start === undefined) {
    const cause = chooseMainCause(failures.map((failure) => failure.cause));
    throw new NoAnswerError(describeFailures(failures, options.caFile), cause);
  }

  const clusterId = agreedCluster(found, options.operatorDir);
  const { nodes } = start;
  const { operatorDir } = options;
  const deployment = access.deployment ?? recognizePods(first?.members ?? nodes);
  const expectedLife = await findExpectedLife(operatorDir, clusterId, found, nodes.length);
  let driver: NativeDriver | undefined;
  const routes = new MemberRoutes({
    dial: direct,
    entries: found.map((node) => ({ id: node.id, url: node.url, isAlias: isAlias(node) })),
    failures: new Map(failures.map((failure) => [failure.url, failure])),
    members: () => driver?.status().nodes ?? nodes,
  });

  const { dial } = routes;
  const shared = {
    endpoints: nodes,
    clusterId,
    dial: expectedLife === undefined ? dial : withOneLife(dial, expectedLife),
    ...tls,
  };

  const client = new ClusterClient({ ...shared, token });
  const admin = new ClusterClient({ ...shared, token: adminToken });
  driver = new NativeDriver({
    start: {
      ...start,
      dir: null,
      operatorDir,
      ...defined({ deployment, expectedLife, limitedToken: first?.limitedToken }),
    },
    clusterId,
    client,
    callAt: (url) => callOnce(shared.dial, realClock, { url, token, ca, clusterId }),
    local: null,
    remote: {
      admin,
      operatorDir: options.operatorDir ?? null,
      ownNode,
      entryUrls: found.map(({ url }) => url),
      findReplacedNodes: () =>
        findReplacedNodes(
          answered.filter((node) => !found.includes(node)),
          ask,
        ),
      routeOf: (id) => routes.routeOf(id),
      awaitRelay: (id) => routes.awaitRelay(id),
    },
    watch: options.watch ?? true,
    ownsNodes: false,
  });

  const oldUrl = await findOldMachine(driver, access, options);
  if (oldUrl === undefined) return driver;

  await driver.close();
  const { operatorDir: _, readsNode: _node, ...rest } = options;
  return connect({ ...access, urls: [oldUrl] }, rest);
}

/**
 * The address of the node to read, if it is a former member whose handshakes the members refuse.
 */
async function findOldMachine(
  driver: NativeDriver,
  { ca, urls }: ClusterAccess,
  { readsNode, timeoutMs = ATTACH_MS }: ConnectByUrlsOptions,
): Promise<string | undefined> {
  if (readsNode === undefined || driver.status().nodes.some(({ id }) => id === readsNode)) {
    return undefined;
  }

  const audit = await driver
    .refresh(timeoutMs)
    .then(() => driver.audit(timeoutMs))
    .catch(() => null);

  const machines = [...(audit?.checks?.values() ?? [])].flatMap(
    ({ oldMachines = [] }) => oldMachines,
  );

  const hostOf = (url: string): string => `${URL.parse(url)?.protocol}${URL.parse(url)?.hostname}`;
  // The tokens go only to a host that the user has named, or that has a certificate of the cluster.
  const isTrusted = (url: string): boolean =>
    (ca !== null && url.startsWith('wss:')) || urls.map(hostOf).includes(hostOf(url));
  return machines.find(({ id, url }) => id === readsNode && isTrusted(url))?.url;
}

/** The folder must not learn the life of a cluster that was replaced. */
async function findExpectedLife(
  operatorDir: string | undefined,
  clusterId: string | undefined,
  found: readonly NodeIdentity[],
  memberCount: number,
): Promise<string | undefined> {
  if (operatorDir === undefined || clusterId === undefined || found.every(isReplaced)) {
    return undefined;
  }
  const lives = found.map(({ life }) => life);
  return rememberLife(operatorDir, clusterId, lives, memberCount, found[0]?.configuredId);
}

const isReplaced = ({ halted }: NodeIdentity): boolean => halted?.recovery === 'replaced-cluster';

/**
 * Leaves out the nodes that have halted because their cluster was replaced, unless no other cluster
 * answers.
 */
function withoutReplaced(
  answered: readonly NodeIdentity[],
  readsNode: string | undefined,
): readonly NodeIdentity[] {
  const wanted = answered.filter((node) => node.id === readsNode && isReplaced(node));
  if (wanted.length > 0) return wanted;
  const running = answered.filter((node) => !isReplaced(node)).map(({ clusterId }) => clusterId);
  return running.length === 0
    ? answered
    : answered.filter(({ clusterId }) => running.includes(clusterId));
}

/** Asks again, because a console stays open while such a node is stopped or refilled. */
async function findReplacedNodes(
  leftOut: readonly NodeIdentity[],
  ask: (url: string) => ReturnType<typeof identify>,
): Promise<readonly ReplacedNode[]> {
  return (await Promise.all(leftOut.map(({ url }) => ask(url))))
    .filter((answer) => 'id' in answer)
    .filter(isReplaced);
}

/** States each reason once, with all URLs to which it applies. */
function describeFailures(failures: readonly DialFailure[], caFile?: string): string {
  const reasons = [...new Set(failures.map(({ reason }) => reason))];
  const urlsOf = (reason: string): string =>
    failures.flatMap((each) => (each.reason === reason ? each.url : [])).join(', ');
  const text = `Cannot connect to any of these nodes: ${reasons.map((reason) => `${urlsOf(reason)}: ${reason}`).join('; ')}`;
  if (!failures.some(({ cause }) => cause === 'untrusted')) return text;
  return caFile === undefined
    ? `${text} with --ca FILE`
    : `${text} instead of ${caFile}. A restored cluster has a new ca.crt.`;
}

/**
 * The id in the operator's folder cannot decide between two clusters: `recover` runs on another
 * machine, and leaves it behind.
 */
function agreedCluster(
  found: readonly NodeIdentity[],
  operatorDir: string | undefined,
): string | undefined {
  const mix = describeClusterMix(
    found.map(({ clusterId, id, url }) => ({ clusterId, url: `${id} (${url})` })),
  );
  if (mix === null) return found.find(({ clusterId }) => clusterId !== undefined)?.clusterId;

  const waiting = found.flatMap(({ halted }) =>
    halted?.recovery === undefined ? [] : halted.detail,
  );
  if (waiting.length > 0) {
    throw new ClusterError([`Nothing was done. ${mix}`, ...waiting].join('\n'));
  }

  const next =
    operatorDir === undefined
      ? 'give only the URLs of the right one.'
      : `update the folder from a NODE of the right one: ${formatLine('argv', 'sync NODE', [], { cluster: operatorDir })}`;

  throw new ClusterError(
    `Nothing was done. ${mix}\nStop the nodes of the abandoned cluster, and ${next}`,
  );
}

interface NodeIdentity {
  readonly id: NodeId;
  readonly url: string;
  readonly cluster: string;
  readonly clusterId: string | undefined;
  readonly configuredId: string | undefined;
  readonly isEmpty: boolean;
  readonly halted: MemberStatus['halted'];
  readonly life: string | undefined;
  readonly limitedToken: NamedRules | undefined;
  /** The cluster's members as this node reports them. */
  readonly members: readonly MemberAddress[];
}

const isAlias = ({ id, members, url }: NodeIdentity): boolean =>
  members.some((member) => member.id === id && !sameUrl(member.url, url));

/**
 * Adds the members that the nodes reported. `MemberRoutes` decides whether the token is sent to
 * their URLs.
 */
function withOthers(found: readonly NodeIdentity[]): readonly MemberAddress[] {
  const queried = found.map(({ id, url }) => ({ id, url }));
  const others = found
    .flatMap(({ members }) => members)
    .filter(
      ({ id }, index, all) =>
        queried.every((each) => each.id !== id) &&
        all.findIndex((each) => each.id === id) === index,
    );
  return [...queried, ...others].sort((one, other) =>
    one.id.localeCompare(other.id, 'en', { numeric: true }),
  );
}

/**
 * Asks the node behind a URL for its id, its cluster and the other members, or returns why that
 * failed.
 */
async function identify(
  dial: NodeDialer,
  to: {
    readonly url: string;
    readonly token: string;
    readonly ca: string | null;
    readonly timeoutMs: number;
  },
): Promise<NodeIdentity | DialFailure> {
  try {
    const connection = await dial({ ...to, onNotification: () => {}, onClose: () => {} });
    try {
      const status = parseRpcResult(
        'node.status',
        await connection.request('node.status', {}, to.timeoutMs),
      );
      const { configuredId, members, limitedToken } = await connection
        .request('cluster.members', {}, to.timeoutMs)
        .then((answer) => parseRpcResult('cluster.members', answer))
        .catch(() => ({ configuredId: undefined, members: [], limitedToken: undefined }));
      return {
        id: status.id,
        url: to.url,
        cluster: status.cluster,
        clusterId: connection.clusterId,
        configuredId,
        isEmpty: status.lastIndex === 0,
        halted: status.halted,
        life: status.life,
        members,
        limitedToken,
      };
    } finally {
      connection.close();
    }
  } catch (error) {
    return {
      url: to.url,
      reason: describeDialFailure(to.url, error),
      cause: causeOfConnectError(error),
    };
  }
}
