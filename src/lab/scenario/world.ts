/** The environment of a scenario: real processes in real time, or simulated machines in virtual time. */
import type { NodeId } from '../../base/brand.ts';
import type { ClusterDriver } from '../../ops/cluster/driver.ts';
import type { KeyValue, KvCommand, KvCommandReply, RangeQuery, RangeResult } from '../../store/kv/commands.ts';

/** A request of a scenario that is sent to one specific node. */
export type ScenarioNodeRequest =
  | { readonly type: 'write'; readonly command: KvCommand }
  | { readonly type: 'get'; readonly key: string; readonly stale: boolean }
  | { readonly type: 'range'; readonly query: RangeQuery; readonly stale: boolean };

export type ScenarioNodeResponse =
  | { readonly type: 'write'; readonly reply: KvCommandReply }
  | { readonly type: 'get'; readonly kv: KeyValue | null; readonly revision: number }
  | { readonly type: 'range'; readonly result: RangeResult };

export interface ScenarioEnvironment {
  readonly driver: ClusterDriver;
  /** Sends a scenario's request to one node, which does not forward it to the leader. Rejects with an RpcError. */
  ask(node: NodeId, request: ScenarioNodeRequest, deadlineMs: number): Promise<ScenarioNodeResponse>;
  /** Lets real or virtual time pass until the promise `work` settles, and returns its result. */
  run<T>(work: Promise<T>): Promise<T>;
  pass(ms: number): Promise<void>;
  /**
   * Lets real or virtual time pass until `isSo` returns true; false if it does not within `patienceMs`. The cluster status is
   * refreshed before each call.
   */
  until(isSo: () => Promise<boolean>, patienceMs: number): Promise<boolean>;
  /** Current time in milliseconds, on the clock that gives the cluster's events their times. */
  wall(): number;
  /** Requests the newest status of the scenario's cluster. */
  poll(): Promise<void>;
  close(): Promise<void>;
}

/** The cluster that a scenario declares in its first statement. */
export interface ScenarioClusterSpec {
  readonly nodes: number;
  /**
   * Number of log entries after which each node of the scenario's cluster takes a snapshot; null for the default in
   * base/limits.ts.
   */
  readonly snapshotEntries: number | null;
}

export type ScenarioEnvironmentFactory = (shape: ScenarioClusterSpec) => Promise<ScenarioEnvironment>;
