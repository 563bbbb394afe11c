/** The actions that `ClusterDriver.act` executes on a cluster, their groups, and their result. */

import type { NodeId } from '../base/brand.ts';
import type { FaultAction } from './faults/cluster-faults.ts';

export type RepairAction =
  | { readonly type: 'restart' | 'resume'; readonly nodes: readonly NodeId[] }
  /** Heals the active fault with the id `fault`, or all active faults with null. */
  | { readonly type: 'heal'; readonly fault: number | null }
  /**
   * Heals the newest active fault, or restores its previous setting if it is a changed link fault.
   */
  | { readonly type: 'undo' };

export type ClusterAction =
  | FaultAction
  | RepairAction
  | { readonly type: 'transfer'; readonly to: NodeId }
  | { readonly type: 'campaign'; readonly node: NodeId }
  /**
   * Replaces a node's data: moves the old data folder aside and lets the leader fill the node
   * again.
   */
  | { readonly type: 'refill'; readonly node: NodeId }
  /** Lifts the verdict that the disks of these nodes are out of date. */
  | { readonly type: 'trust'; readonly nodes: readonly NodeId[] }
  | MembershipChangeAction
  /**
   * Deletes all revisions of keys older than `revision`; null keeps only the newest revision of
   * each key.
   */
  | { readonly type: 'compact'; readonly revision: number | null }
  /**
   * Defragments the database files of these nodes one after the other, the leader last. A node does
   * not respond meanwhile.
   */
  | { readonly type: 'defragment'; readonly nodes: readonly NodeId[] }
  | { readonly type: 'disarm' }
  | { readonly type: 'stop' };

/** Address of a new member; null for a free port on this machine. */
export type NewMemberAddress = { readonly host: string; readonly port: number } | null;

/**
 * `force` allows a change after which writes may stop. `out` is the operator's folder, for the new
 * member's files.
 */
export type MembershipChangeAction =
  /** Adds a member. `node` is its name; null selects the next free name. */
  | {
      readonly type: 'add-member';
      readonly node: NodeId | null;
      readonly address: NewMemberAddress;
      readonly out: string | null;
      readonly staysLearner: boolean;
      readonly force: boolean;
    }
  | {
      readonly type: 'remove-member';
      readonly node: NodeId;
      readonly force: boolean;
      readonly out?: string | null;
    }
  | { readonly type: 'promote-member'; readonly node: NodeId; readonly force: boolean }
  | {
      readonly type: 'update-member';
      readonly node: NodeId;
      readonly address: NewMemberAddress;
      readonly out: string | null;
      readonly force: boolean;
    };

export function isMembershipChangeAction(action: ClusterAction): action is MembershipChangeAction {
  return action.type.endsWith('-member');
}

/**
 * The groups of actions that a driver may have a handler for, each with the actions that its
 * handler takes.
 */
export interface ActionGroups extends Record<FaultGroup, FaultAction | RepairAction> {
  'transfer-leadership': Extract<ClusterAction, { type: 'transfer' }>;
  elections: Extract<ClusterAction, { type: 'campaign' }>;
  'member-changes': MembershipChangeAction;
  refill: Extract<ClusterAction, { type: 'refill' }>;
  trust: Extract<ClusterAction, { type: 'trust' }>;
  compaction: Extract<ClusterAction, { type: 'compact' }>;
  defragmentation: Extract<ClusterAction, { type: 'defragment' }>;
  alarms: Extract<ClusterAction, { type: 'disarm' }>;
  'stop-cluster': Extract<ClusterAction, { type: 'stop' }>;
}
type FaultGroup = 'process-faults' | 'link-faults' | 'client-faults' | 'node-faults' | 'power-loss';
export type ActionGroup = keyof ActionGroups;

/** Options for actions that may take minutes. Other actions ignore them. */
export interface ActionOptions {
  /** An abort ends the wait for the action. The error then says what was done. */
  readonly signal?: AbortSignal;
  readonly onProgress?: (line: string) => void;
}

/**
 * `text` is one line, such as `killed n2 (pid 4211)`. `fault` is the id of the fault that is active
 * afterwards.
 */
export interface ClusterActionResult {
  readonly text: string;
  /** What people see instead of `text`, if that differs: it names a cut link as `cut n1 n2`. */
  readonly label?: string;
  /** The part of `text` that names the nodes which did not get the rules of a new fault. */
  readonly unreached?: string;
  readonly notes?: readonly string[];
  readonly fault: number | null;
}
