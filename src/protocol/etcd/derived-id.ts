import { createHash } from 'node:crypto';

/**
 * The id under which a member of this store appears in etcd's API, or with an empty `member` the
 * cluster itself. It is a hash of 63 bits that is never 0.
 */
export function deriveEtcdId(clusterId: string, member: string): bigint {
  const hash = createHash('sha256').update(`${clusterId}/${member}`).digest();
  return (hash.readBigUInt64BE() >> 1n) | 1n;
}
