/** Collects what only `doctor` compares: the credentials that each node accepts, and what the operator's folder expects. */
import type { NodeId } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import type { CredentialFingerprint } from '../../store/net/api/service.ts';
import { parseAccessTokens } from '../../store/node/access-tokens.ts';
import { fingerprintAuthorities, fingerprintTokens } from '../../store/node/fingerprints.ts';
import type { ClusterAudit, ClusterStatus } from './driver.ts';
import { readFolderSettings } from './files/folder-settings.ts';
import { operatorFolderPaths as paths, readConnectionConfig, readOperatorFile, TOKEN_ROLES } from './files/operator-folder.ts';

/** On a busy machine, the first connection with the admin token may not open in time. */
const MAX_ATTEMPTS = 4;

export async function auditCluster(admin: ClusterClient, cluster: ClusterStatus, timeoutMs: number): Promise<ClusterAudit> {
  const answering = cluster.nodes.filter(({ silence, state, unknown }) => state === 'up' && (silence ?? unknown) === undefined);
  const credentials = new Map<NodeId, readonly CredentialFingerprint[]>();
  const errors = new Map<NodeId, RpcError['kind']>();
  await Promise.all(
    answering.map(async ({ id }) => {
      const response = await fetchCredentials(admin, id, timeoutMs);
      if (response instanceof RpcError) errors.set(id, response.kind);
      else credentials.set(id, response);
    }),
  );
  const dir = cluster.operatorDir;
  if (dir === undefined) return { credentials, errors };
  const statuses = answering.flatMap(({ status }) => status ?? []);
  const { adopted, settings } = await readFolderSettings(dir, await readConnectionConfig(dir), statuses);
  return { credentials, errors, folder: { adopted, settings, credentials: await readFolderCredentials(dir) } };
}

/** The client's own retries would also repeat a refused token until the deadline. */
async function fetchCredentials(
  admin: ClusterClient,
  id: NodeId,
  deadlineMs: number,
): Promise<readonly CredentialFingerprint[] | RpcError> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return (await admin.admin(id, 'node.credentials', {}, { deadlineMs, retry: false })).credentials;
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      if (error.kind !== 'NO_QUORUM' || attempt === MAX_ATTEMPTS) return error;
    }
  }
}

/** Leaves out a file that is missing or damaged. The nodes are then compared only with each other. */
async function readFolderCredentials(dir: string): Promise<readonly CredentialFingerprint[]> {
  const files = await Promise.allSettled([
    ...TOKEN_ROLES.map(async (role) =>
      fingerprintTokens(parseAccessTokens(await readOperatorFile(paths.token(dir, role)), role)),
    ),
    readOperatorFile(paths.authority(dir)).then((pem) => fingerprintAuthorities(pem)),
  ]);
  return files.flatMap((file) => (file.status === 'fulfilled' ? file.value : []));
}
