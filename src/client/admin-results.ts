/**
 * Result types of the client's administration methods. Written out by hand: types inferred from
 * schemas would add the schema library to the published client types.
 */
import type {
  ClusterMember,
  CredentialFingerprint,
  MemberAddress,
  MembershipChangeReply,
} from '../protocol/calls/answers.ts';
import type { NodeCheck } from '../protocol/status/status.ts';

export interface ListedMember extends MemberAddress {
  /** The member's role: voter or learner. */
  readonly role?: ClusterMember['role'] | undefined;
}

export interface AdminRpcMethodResults {
  readonly 'node.credentials': {
    readonly credentials: readonly (CredentialFingerprint & {
      readonly kind: Exclude<CredentialFingerprint['kind'], 'limited'>;
    })[];
    readonly limitedTokens?: readonly Omit<CredentialFingerprint, 'kind'>[] | undefined;
    readonly hostNames?: readonly string[] | undefined;
  };
  readonly 'node.check': NodeCheck;
  readonly 'fault.set': { readonly rules: number };
  readonly 'fault.clear': object;
  readonly 'fault.stall': object;
  readonly 'cluster.transferLeadership': object;
  readonly 'cluster.campaign': object;
  readonly 'node.trustDisk': { readonly lifted: boolean };
  readonly 'cluster.members': { readonly clusterId?: string; readonly configuredId?: string };
  readonly 'cluster.addMember': MembershipChangeReply;
  readonly 'cluster.promoteMember': MembershipChangeReply;
  readonly 'cluster.removeMember': MembershipChangeReply;
  readonly 'cluster.updateMember': MembershipChangeReply;
}
export type MembershipRpcMethod = Extract<keyof AdminRpcMethodResults, `cluster.${string}Member`>;
