/** The types of a node's answers about its members, prefixes, clients and credentials. */
import type { LogIndex, NodeId } from '../../base/brand.ts';
import type { PrefixUsage, PrefixUsageReport } from '../keys/usage.ts';
import type { MembershipConfiguration } from '../raft/log-entry.ts';

export interface MemberAddress {
  readonly id: NodeId;
  readonly url: string;
}

export interface ClusterMember extends MemberAddress {
  /** Role of the member in the cluster's configuration. `leaving`: the member is being removed. */
  readonly role: 'voter' | 'learner' | 'leaving';
}

/**
 * The cluster's configuration after a membership change, and the index of the log entry that
 * started the change.
 */
export interface MembershipChangeReply {
  readonly configuration: MembershipConfiguration;
  readonly index: LogIndex;
}

export interface PrefixUsageAnswer extends Omit<PrefixUsageReport, 'rows'> {
  readonly rows: readonly (Omit<PrefixUsage, 'writers'> & {
    readonly writers: readonly {
      readonly session: number | null;
      readonly name: string | null;
      readonly writes: number;
    }[];
  })[];
}

/** The connections of one client to one node. */
export interface ClientSummary {
  /** Null: all clients for which the node's table has no room. */
  readonly name: string | null;
  readonly ports: string[];
  readonly connections: number;
  readonly calls: number;
  readonly callsPerSecond: number;
  readonly errors: number;
  readonly watches: number;
  readonly leases: number;
}

/** A token that a node accepts, or a certificate authority that it trusts. */
export interface CredentialFingerprint {
  readonly kind: 'client' | 'admin' | 'peer' | 'limited' | 'authority' | 'etcd-authority';
  readonly name: string;
  readonly fingerprint: string;
}
