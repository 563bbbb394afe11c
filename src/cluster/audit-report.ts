/**
 * The result of `ClusterDriver.audit`: the credentials, names and checks of the nodes, and what the
 * operator's folder expects of them.
 */

import type { NodeId } from '../base/brand.ts';
import type { ErrorKind } from '../base/errors.ts';
import type { CredentialFingerprint } from '../protocol/calls/answers.ts';
import type { ClusterSettings, NodeCheck, ResolvedName } from '../protocol/status/status.ts';

export interface ClusterAudit {
  readonly credentials: ReadonlyMap<NodeId, readonly CredentialFingerprint[]>;
  /** Why a running node did not list its credentials. */
  readonly errors: ReadonlyMap<NodeId, ErrorKind>;
  /** The `hostNames` that each node runs with. */
  readonly hostNames?: ReadonlyMap<NodeId, readonly string[]>;
  /** The checks that running nodes report. This program checks a silent local node itself. */
  readonly checks?: ReadonlyMap<NodeId, NodeCheck>;
  /** The members' host names, as this machine resolves them; absent for a local cluster. */
  readonly names?: readonly ResolvedName[] | undefined;
  /**
   * The nodes at the given URLs that have halted because their cluster was replaced. They need not
   * be members.
   */
  readonly replacedNodes?: readonly ReplacedNode[] | undefined;
  /**
   * Present if no node of this local cluster runs, and too few disks are intact for a start. It is
   * `restore` if neither a disk nor saved memory has any data.
   */
  readonly needs?: 'recover' | 'restore';
  /** The local nodes that have halted because their folder was moved while they ran. */
  readonly movedNodes?: readonly NodeId[];
  /** The nodes whose own port this machine reaches, but not their port for etcd's API. */
  readonly blockedEtcdPorts?: readonly BlockedPort[];
  /**
   * The settings that the operator's folder expects. `adopted` names those that its next update
   * takes from the nodes.
   */
  readonly folder?: {
    readonly settings: ClusterSettings;
    readonly adopted: readonly (keyof ClusterSettings)[];
    readonly credentials: readonly CredentialFingerprint[];
    readonly hostNames?: ReadonlyMap<string, readonly string[]>;
  };
}

export interface BlockedPort {
  readonly id: NodeId;
  readonly url: string;
  readonly reason: string;
}

export interface ReplacedNode {
  readonly id: NodeId;
  readonly url: string;
  readonly clusterId: string | undefined;
}

/** For the audit of a stopped cluster, whose logs may take a minute to read. */
export interface LogReadOptions {
  readonly onProgress?: (line: string) => void;
  /** Ends the reading. The audit then lacks what the logs would have shown. */
  readonly signal?: AbortSignal;
}
