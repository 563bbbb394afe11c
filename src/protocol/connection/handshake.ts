/**
 * How a node tells why it refuses a handshake, and how it recognizes the certificate of an admin.
 */
import type { AdmissionRefusal } from '../raft/membership.ts';

/** Names the kind of a peer's refusal, so that no program has to read its sentence. */
export const REFUSAL_KIND_HEADER = 'x-raftkv-refusal';

export type RefusalKind =
  | AdmissionRefusal['kind']
  | 'other-cluster'
  | 'other-member'
  | 'lease-reads'
  | 'certificate'
  | 'old-release'
  | 'other';

/**
 * A client certificate with this organizational unit gives the role `admin` on the port for etcd's
 * API.
 */
export const ADMIN_CERTIFICATE_UNIT = 'raftkv-tui admin';
