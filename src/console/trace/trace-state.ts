/** State of the Messages view. */
import type { ClusterEvent } from '../../ops/cluster/driver.ts';
import type { DebuggerStatus } from '../../ops/cluster/trace/debugger.ts';
import { EMPTY_MESSAGE_TRACE, type MessageTrace } from '../../ops/cluster/trace/message-log.ts';

export interface TraceViewState {
  /** Null if the cluster has no trace. */
  readonly trace: MessageTrace | null;
  /** The key of the chosen line; null follows the newest. */
  readonly cursor: string | null;
  readonly showsHeartbeats: boolean;
}

export const EMPTY_TRACE_VIEW: TraceViewState = { trace: EMPTY_MESSAGE_TRACE, cursor: null, showsHeartbeats: false };

export interface TraceUpdate {
  readonly type: 'trace';
  readonly trace: MessageTrace | null;
  /** In virtual time, `events` replaces the console's list: a step back takes events away. */
  readonly debug?: { readonly status: DebuggerStatus; readonly events: readonly ClusterEvent[] };
}
