/** Collects what only `doctor` compares: the credentials that each node accepts, and what the operator's folder expects. */
import type { NodeId } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import type { AdminRpcMethodResults } from '../../client/admin-results.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import type { CredentialFingerprint } from '../../store/net/api/service.ts';
import { fingerprintAuthorities, fingerprintTokens } from '../../store/node/config/fingerprints.ts';
import type { ClusterAudit, ClusterStatus, OwnNode } from './driver.ts';
import { readFolderSettings } from './files/folder-settings.ts';
import { operatorFolderPaths as paths, readConnectionConfig, readOperatorFile } from './files/operator-folder.ts';
import { loadTokenFile, TOKEN_KINDS } from './files/token-files.ts';
import { inspectOwnDisk } from './own-disk.ts';

/** On a busy machine, the first connection with the admin token may not open in time. */
const MAX_ATTEMPTS = 4;

export async function auditCluster(
  admin: ClusterClient,
  cluster: ClusterStatus,
  timeoutMs: number,
  ownNode?: OwnNode,
): Promise<ClusterAudit> {
  const answering = cluster.nodes.filter(({ silence, state, unknown }) => state === 'up' && (silence ?? unknown) === undefined);
  const credentials = new Map<NodeId, readonly CredentialFingerprint[]>();
  const hostNames = new Map<NodeId, readonly string[]>();
  const errors = new Map<NodeId, RpcError['kind']>();
  await Promise.all(
    answering.map(async ({ id }) => {
      const response = await fetchCredentials(admin, id, timeoutMs);
      if (response instanceof RpcError) {
        errors.set(id, response.kind);
        return;
      }
      const limited = response.limitedTokens?.map((token) => ({ ...token, kind: 'limited' as const })) ?? [];
      credentials.set(id, [...response.credentials, ...limited]);
      if (response.hostNames !== undefined) hostNames.set(id, response.hostNames);
    }),
  );
  const dir = cluster.operatorDir;
  if (dir === undefined) return { credentials, errors, ownDisk: ownNode && (await inspectOwnDisk(ownNode)) };
  const statuses = answering.flatMap(({ status }) => status ?? []);
  const { adopted, hostNames: wanted, settings } = await readFolderSettings(dir, await readConnectionConfig(dir), statuses);
  const folder = { adopted, settings, hostNames: wanted, credentials: await readFolderCredentials(dir) };
  return { credentials, errors, hostNames, folder };
}

/** The client's own retries would also repeat a refused token until the deadline. */
async function fetchCredentials(
  admin: ClusterClient,
  id: NodeId,
  deadlineMs: number,
): Promise<AdminRpcMethodResults['node.credentials'] | RpcError> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await admin.admin(id, 'node.credentials', {}, { deadlineMs, retry: false });
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      if (error.kind !== 'NO_QUORUM' || attempt === MAX_ATTEMPTS) return error;
    }
  }
}

/** Leaves out a file that is missing or damaged. The nodes are then compared only with each other. */
async function readFolderCredentials(dir: string): Promise<readonly CredentialFingerprint[]> {
  const files = await Promise.allSettled([
    ...TOKEN_KINDS.map(async (kind) => fingerprintTokens((await loadTokenFile(dir, kind)).tokens)),
    readOperatorFile(paths.authority(dir)).then((pem) => fingerprintAuthorities(pem)),
  ]);
  return files.flatMap((file) => (file.status === 'fulfilled' ? file.value : []));
}
