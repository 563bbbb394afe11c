/** What the diagnosis needs to know about an engine other than this store. */
import type { ClusterStatus } from '../../cluster/driver.ts';

/**
 * Its members report no links and have no tokens, and their machines have none of this program's
 * files.
 */
export interface ForeignEngine {
  readonly renewCertificates: string;
  readonly restore: string;
  /** The flag that names the file with the trusted authorities. */
  readonly authorityFlag: string;
  readonly gainAccess: string;
  readonly addressFlag: string;
}

const ETCD: ForeignEngine = {
  renewCertificates: 'replace the certificate and key files; no restart is needed',
  restore: 'restore a snapshot with etcdutl snapshot restore',
  authorityFlag: '--cacert',
  gainAccess: 'use a --user with the role root',
  addressFlag: '--endpoints',
};

/**
 * Null for this store. A recorded status does not name its engine, so the fields that only etcd
 * fills decide.
 */
export function foreignEngineOf({ nodes, polling }: ClusterStatus): ForeignEngine | null {
  return polling !== undefined || nodes.some(({ database }) => database !== undefined)
    ? ETCD
    : null;
}
