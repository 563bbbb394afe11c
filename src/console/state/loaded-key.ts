/** Loaded details of one key, as the console displays them: its history, and its value on each node. */

import type { NodeId } from '../../base/brand.ts';
import type { KeyHistoryWithOptionalOrigins } from '../../client/kv-client.ts';
import type { NodeProcessState } from '../../ops/cluster/driver.ts';
import type { KeyValue } from '../../store/kv/commands.ts';

/** One node's local version of a key, or the reason why the node did not return it. */
export type ReplicaKeyResponse =
  | { readonly kv: KeyValue | null; readonly revision: number }
  /** Why the node did not return its version of the key: `down`, `paused` or `no answer`. */
  | { readonly problem: string };

export interface ConsoleStoredKeyDetailState {
  readonly key: string;
  /** The past moment whose history and values of the key are loaded; null: the present. */
  readonly at: RecordedNodeRevisions | null;
  readonly loading: number | null;
  /** Time of the newest response with details of the key (`performance.now()`); null before the first. */
  readonly loadedAt: number | null;
  readonly history: KeyHistoryWithOptionalOrigins | null;
  /** Why the key's history could not be loaded; null if it could. */
  readonly problem: string | null;
  readonly answers: ReadonlyMap<NodeId, ReplicaKeyResponse>;
}

export interface RecordedNodeRevisions {
  /** The newest store revision that any node had applied at the recorded moment. */
  readonly revision: number;
  readonly nodes: readonly {
    readonly id: NodeId;
    readonly state: NodeProcessState;
    /** Store revision of this node at the recorded moment; null if the node had reported none. */
    readonly revision: number | null;
  }[];
}

export interface LoadedKeyDetail {
  readonly history: KeyHistoryWithOptionalOrigins | null;
  readonly problem: string | null;
  readonly answers: ReadonlyMap<NodeId, ReplicaKeyResponse>;
}
