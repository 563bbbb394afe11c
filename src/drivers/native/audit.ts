/**
 * Collects what only `doctor` reads: each node's own check, the credentials that it accepts, and
 * what the operator's folder expects.
 */

import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { NodeId } from '../../base/brand.ts';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import type { AdminRpcMethodResults } from '../../client/admin-results.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import type { BlockedPort, ClusterAudit, LogReadOptions } from '../../cluster/audit-report.ts';
import type { ClusterStatus, ObservedNode, OwnNode } from '../../cluster/driver.ts';
import { addLogLineFacts } from '../../cluster/status/add-facts.ts';
import { readFolderSettings } from '../../hosting/deploy/folder-settings.ts';
import {
  operatorFolderPaths as paths,
  readConnectionConfig,
  readOperatorFile,
} from '../../hosting/deploy/operator-folder.ts';
import { clusterFilePaths } from '../../hosting/local/folder/directory.ts';
import { findMissingConfig } from '../../hosting/local/processes/lost-files.ts';
import type { NextStep } from '../../hosting/local/saving/next-steps.ts';
import {
  describeTcpReachability,
  parseUrlHostAndPort,
} from '../../hosting/system/connection-steps.ts';
import { loadTokenFile, TOKEN_KINDS } from '../../hosting/system/token-files.ts';
import type { CredentialFingerprint } from '../../protocol/calls/answers.ts';
import { isLoopbackHost } from '../../protocol/connection/ws-limits.ts';
import type { NodeCheck } from '../../protocol/status/status.ts';
import { resolveNames } from '../../store/node/check/address.ts';
import { checkNextStart } from '../../store/node/check/start-check.ts';
import { fingerprintAuthorities, fingerprintTokens } from '../../store/node/config/fingerprints.ts';
import { readRuns } from '../../store/node/health/run-history.ts';

/** On a busy machine, the first connection with the admin token may not open in time. */
const MAX_ATTEMPTS = 4;
/** Logs that are read within this time need no line of progress. */
const QUIET_MS = 1_000;

export async function auditCluster(
  admin: ClusterClient,
  cluster: ClusterStatus,
  timeoutMs: number,
  ownNode?: OwnNode,
  reading: LogReadOptions = {},
): Promise<ClusterAudit> {
  const answering = cluster.nodes.filter(
    ({ silence, state, unknown }) => state === 'up' && (silence ?? unknown) === undefined,
  );

  const credentials = new Map<NodeId, readonly CredentialFingerprint[]>();
  const hostNames = new Map<NodeId, readonly string[]>();
  const errors = new Map<NodeId, RpcError['kind']>();
  const checks = new Map<NodeId, NodeCheck>();
  const resolving =
    cluster.dir === null ? resolveNames(cluster.nodes.map(({ url }) => url)) : undefined;
  const dialling = Promise.all(answering.map((node) => dialEtcdPort(node, timeoutMs / 2)));
  await Promise.all(
    answering.map(async ({ id }) => {
      const response = await ask(admin, id, 'node.credentials', timeoutMs);
      if (response instanceof RpcError) {
        errors.set(id, response.kind);
        return;
      }
      const limited =
        response.limitedTokens?.map((token) => ({ ...token, kind: 'limited' as const })) ?? [];
      credentials.set(id, [...response.credentials, ...limited]);
      if (response.hostNames !== undefined) hostNames.set(id, response.hostNames);
      const check = await ask(admin, id, 'node.check', timeoutMs);
      if (check instanceof RpcError) return;
      checks.set(id, { ...check, errors: check.errors.map(addLogLineFacts) });
    }),
  );

  for (const { id, state } of cluster.nodes.filter((node) => !answering.includes(node))) {
    if (cluster.dir !== null) {
      checks.set(id, await checkFromOutside(clusterFilePaths.config(cluster.dir, id), state));
    } else if (id === ownNode?.id) {
      checks.set(id, await checkFromOutside(ownNode.configFile, state));
    }
  }

  // A moved node has checked the place that it has left.
  const movedNodes = answering.filter((node) => hasMoved(cluster, node)).map(({ id }) => id);
  for (const id of movedNodes) {
    const check = checks.get(id);
    if (check !== undefined) checks.set(id, { ...check, problems: [] });
  }

  for (const [id, check] of checks) {
    const missing = cluster.dir === null ? null : findMissingConfig(cluster.dir, id);
    if (missing !== null) checks.set(id, { ...check, problems: [missing] });
  }

  const found = {
    checks,
    credentials,
    errors,
    movedNodes,
    names: await resolving,
    blockedEtcdPorts: (await dialling).flat(),
  };
  const nextStep = await judgeStoppedCluster(cluster, reading);
  if (nextStep !== 'start') return { ...found, needs: nextStep };

  const dir = cluster.operatorDir;
  if (dir === undefined) return found;

  const statuses = answering.flatMap(({ status }) => status ?? []);
  const {
    adopted,
    hostNames: wanted,
    settings,
  } = await readFolderSettings(dir, await readConnectionConfig(dir), statuses);

  const folder = {
    adopted,
    settings,
    hostNames: wanted,
    credentials: await readFolderCredentials(dir),
  };

  return { ...found, hostNames, folder };
}

/** Whether the file that the node misses is gone from its path, but lies in the node's folder. */
function hasMoved({ dir }: ClusterStatus, { id, status }: ObservedNode): boolean {
  const file = status?.halted?.cause === 'files-removed' ? status.halted.file : undefined;
  if (dir === null || file === undefined || existsSync(file)) return false;

  return existsSync(join(clusterFilePaths.data(dir, id), basename(dirname(file)), basename(file)));
}

async function judgeStoppedCluster(
  { dir, nodes }: ClusterStatus,
  { onProgress, signal }: LogReadOptions,
): Promise<NextStep> {
  if (dir === null || nodes.some(({ state }) => state !== 'down')) return 'start';

  const { findNextStep } = await import('../../hosting/local/saving/next-steps.ts');
  const quietUntil = performance.now() + QUIET_MS;
  let timer: NodeJS.Timeout | undefined;
  const announce = (id: string): void => {
    clearTimeout(timer);
    const delayMs = Math.max(0, quietUntil - performance.now());
    timer = setTimeout(() => onProgress?.(`reading the log of ${id}`), delayMs);
  };
  return findNextStep(dir, { onRead: announce, signal })
    .catch((): NextStep => 'start')
    .finally(() => clearTimeout(timer));
}

/**
 * Behind a forwarded port, no address of a node works from here, which says nothing about its
 * clients.
 */
async function dialEtcdPort(
  { id, route, status, url: ownUrl }: ObservedNode,
  timeoutMs: number,
): Promise<readonly BlockedPort[]> {
  const url = status?.etcdApi?.url;
  if (url === undefined || route !== undefined || !URL.canParse(url)) return [];
  const isOnLoopback = (to: string): boolean => isLoopbackHost(parseUrlHostAndPort(to, 0).host);
  if (isOnLoopback(ownUrl) && !isOnLoopback(url)) return [];
  const findProblem = (to: string): Promise<string | null> =>
    describeTcpReachability(parseUrlHostAndPort(to, timeoutMs)).then(() => null, errorMessageOf);
  const [reason, own] = await Promise.all([findProblem(url), findProblem(ownUrl)]);
  return reason === null || own !== null ? [] : [{ id, url, reason }];
}

/** A node that does not answer cannot check itself, but its files are on this machine. */
async function checkFromOutside(
  configFile: string,
  state: ObservedNode['state'],
): Promise<NodeCheck> {
  const { loaded, problems: found } = await checkNextStart(configFile);
  // A paused node holds its own port. The check cannot know that if the lock file is gone.
  const problems = found.filter(({ topic }) => state !== 'paused' || topic !== 'address');
  const fatal = loaded === null ? undefined : readRuns(loaded.dataDir).lastFatal;
  const errors =
    fatal === undefined ? [] : [{ agoMs: Math.max(0, Date.now() - fatal.time), text: fatal.error }];
  return { problems, names: [], errors };
}

/** The client's own retries would also repeat a refused token until the deadline. */
async function ask<Method extends 'node.check' | 'node.credentials'>(
  admin: ClusterClient,
  id: NodeId,
  method: Method,
  deadlineMs: number,
): Promise<AdminRpcMethodResults[Method] | RpcError> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await admin.admin(id, method, {}, { deadlineMs, retry: false });
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      if (error.kind !== 'NO_QUORUM' || attempt === MAX_ATTEMPTS) return error;
    }
  }
}

/**
 * Leaves out a file that is missing or damaged. The nodes are then compared only with each other.
 */
async function readFolderCredentials(dir: string): Promise<readonly CredentialFingerprint[]> {
  const files = await Promise.allSettled([
    ...TOKEN_KINDS.map(async (kind) => fingerprintTokens((await loadTokenFile(dir, kind)).tokens)),
    readOperatorFile(paths.authority(dir)).then((pem) => fingerprintAuthorities(pem)),
  ]);
  return files.flatMap((file) => (file.status === 'fulfilled' ? file.value : []));
}
