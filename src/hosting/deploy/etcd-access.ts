/** The access data for a client of etcd's API: its endpoints, and a certificate. */

import { join, resolve } from 'node:path';
import { ClusterError } from '../../base/cluster-error.ts';
import { formatLine } from '../../base/text/advised-line.ts';
import { NodeConfig } from '../../store/node/config/config.ts';
import { belongTogether } from '../../store/node/config/load-config.ts';
import { etcdApiFolder, hasEtcdLogin } from '../local/folder/etcd-api.ts';
import { parseJsonFileTextOrNull } from '../local/folder/file-schemas.ts';
import { cliCommandForCluster, isPath } from '../local/folder/home.ts';
import { type ClusterSelector, findCluster } from '../local/processes/find-cluster.ts';
import {
  type CertificateWithKey,
  isSignedBy,
  issueClientCertificate,
} from '../system/certificates.ts';
import { formatHostAndPort, machineOf } from '../system/machine-address.ts';
import { readPrivateFile, replacePrivateFile } from '../system/private-files.ts';
import { operatorFolderPaths, readConnectionConfig } from './operator-folder.ts';
import { usesPublishedPorts } from './published-ports.ts';

export interface EtcdAccess {
  /** `host:port` of each member: etcdctl 3.4 cannot send some calls to a plain URL. */
  readonly endpoints: readonly string[];
  /** The folder with ca.crt and ca.key; null if the port has no TLS. */
  readonly authorityDir: string | null;
}

const MAX_FILE_BYTES = 65_536;
const read = (path: string): Promise<string | null> => readPrivateFile(path, MAX_FILE_BYTES);

/**
 * `which.name` may be the folder of `init`. Rejects with a ClusterError if the cluster does not
 * serve etcd's API.
 */
export async function findEtcdAccess(which: ClusterSelector): Promise<EtcdAccess> {
  if (which.name !== undefined && isPath(which.name)) return folderAccess(resolve(which.name));
  const { dir, file } = await findCluster(which);
  if (file.engine === 'etcd') {
    return {
      endpoints: file.nodes.map(({ port }) => `127.0.0.1:${port}`),
      authorityDir: hasEtcdLogin(file) ? etcdApiFolder(dir) : null,
    };
  }

  const { ports, noLogin = false } = file.options.etcdApi ?? {};
  if (ports === undefined) {
    const steps = `${cliCommandForCluster(dir, 'stop')}, then ${cliCommandForCluster(dir, 'start --etcd-api')}`;
    throw new ClusterError(`'${file.name}' does not serve etcd's API. Turn it on: ${steps}`);
  }

  return {
    endpoints: file.nodes.map(({ id }) => `127.0.0.1:${ports[id]}`),
    authorityDir: noLogin ? null : etcdApiFolder(dir),
  };
}

async function folderAccess(dir: string): Promise<EtcdAccess> {
  const endpoints: string[] = [];
  const published = (await usesPublishedPorts(dir)) && { host: '127.0.0.1' };
  for (const member of (await readConnectionConfig(dir)).members) {
    const api = parseJsonFileTextOrNull(
      NodeConfig,
      (await read(operatorFolderPaths.config(dir, member.id))) ?? '',
    )?.etcdApi;
    if (api === undefined) continue;
    endpoints.push(
      api.url === undefined
        ? formatHostAndPort({ ...machineOf(member), ...published, port: api.port })
        : new URL(api.url).host,
    );
  }

  if (endpoints.length > 0) return { endpoints: [...new Set(endpoints)], authorityDir: dir };
  throw new ClusterError(
    `No node.json in ${dir} has etcdApi. Add "etcdApi": { "port": 2379 } to settings in its access.json, and run ` +
      `${formatLine('argv', 'sync', [], { cluster: dir })}. Then copy each node.json to its machine, and restart the nodes one at a time, each only after can-stop NODE succeeds.`,
  );
}

export async function issueEtcdCertificate(
  authorityDir: string,
  name: string,
  isAdmin: boolean,
): Promise<CertificateWithKey & { readonly ca: string }> {
  const ca = await read(join(authorityDir, 'ca.crt'));
  const key = await read(join(authorityDir, 'ca.key'));
  if (ca === null || key === null || !belongTogether(ca, key)) {
    throw new ClusterError(
      `${authorityDir} needs ca.crt and its ca.key to sign a certificate: put them back.`,
    );
  }
  return { ca, ...(await issueClientCertificate({ certificate: ca, key }, name, isAdmin)) };
}

/**
 * The variables of etcdctl. The certificate in them has the role `admin`, and is created at the
 * first call.
 */
export async function etcdEnvironment({
  endpoints,
  authorityDir: dir,
}: EtcdAccess): Promise<Readonly<Record<string, string>>> {
  const plain = { ETCDCTL_API: '3', ETCDCTL_ENDPOINTS: endpoints.join(',') };
  if (dir === null) return plain;

  const caFile = join(dir, 'ca.crt');
  const certFile = join(dir, 'etcd-admin.crt');
  const keyFile = join(dir, 'etcd-admin.key');
  const ca = await read(caFile);
  const certificate = await read(certFile);
  const key = await read(keyFile);
  if (
    ca === null ||
    !belongTogether(certificate ?? '', key ?? '') ||
    !isSignedBy(certificate, ca)
  ) {
    const issued = await issueEtcdCertificate(dir, 'admin', true);
    await replacePrivateFile(keyFile, issued.key, { durable: true });
    await replacePrivateFile(certFile, issued.certificate, { durable: true });
  }

  return { ...plain, ETCDCTL_CACERT: caFile, ETCDCTL_CERT: certFile, ETCDCTL_KEY: keyFile };
}
