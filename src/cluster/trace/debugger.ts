/** The interface of a cluster in virtual time. */
import type { NodeId } from '../../base/brand.ts';
import type { LogRow } from '../../protocol/status/status.ts';
import type { TracedMessage } from '../../protocol/status/trace.ts';

export const FLIGHT_VERBS = ['deliver', 'drop', 'duplicate', 'hold'] as const;
export type FlightVerb = (typeof FLIGHT_VERBS)[number];

/** Virtual time per real time. */
export const DEBUG_SPEEDS = [0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10] as const;

export interface InFlightMessage {
  readonly id: number;
  readonly message: TracedMessage;
  readonly sentAt: number;
  /** Null while the user or a link fault holds it. */
  readonly arrivesAt: number | null;
  readonly isHeld: boolean;
  /** A large step has left it out. It arrives as soon as ordinary time passes. */
  readonly isPostponed?: boolean;
}

const AUXILIARY = new Set(['hello', 'state-hash', 'lease-promise']);

/**
 * Whether a message is this implementation's own, and not part of Raft as the paper describes it.
 */
export const isAuxiliary = ({ kind }: TracedMessage): boolean => AUXILIARY.has(kind);

export interface GoalStatus {
  /** Number of goals reached. If that is `count`, the exercise is solved and `text` is empty. */
  readonly reached: number;
  readonly count: number;
  readonly text: string;
  readonly hint: string;
  /** What the last goal has shown, if the last move reached it or the exercise is solved. */
  readonly conclusion: string | null;
  /** Why the goal is out of reach from here. */
  readonly problem: string | null;
  /** Stays true when the student goes back to try another way. */
  readonly wasSolved: boolean;
}

export interface DebuggerStatus {
  readonly timeMs: number;
  /** Number of steps and actions so far. */
  readonly step: number;
  /** The same, including undone steps and the remaining steps of a scenario. */
  readonly lastStep: number;
  /** Counts the moves back in time. Data that were read before such a move are invalid. */
  readonly rewinds: number;
  readonly isRunning: boolean;
  readonly speed: number;
  /** In the order of their sending. */
  readonly flights: readonly InFlightMessage[];
  /** Taken from the loaded scenario; empty without one. */
  readonly title: string;
  /** The newest text of the scenario. */
  readonly narration: string | null;
  /** A violated invariant. Time stops at it. */
  readonly violation: string | null;
  /** What the last move did, and why; null if its last message says it. */
  readonly summary: string | null;
  /**
   * The newest entries of each node, also of a stopped one, without those that the cluster wrote
   * while it was set up.
   */
  readonly logs: ReadonlyMap<NodeId, readonly LogRow[]>;
  /** The entry that the next `propose` writes. */
  readonly nextWrite: string;
  /** Null outside of an exercise. */
  readonly goal: GoalStatus | null;
  /** Whether the user has acted since the run was opened or saved. */
  readonly isUnsaved: boolean;
}

export type DebuggerRequest =
  /** `count` is negative for a move back. `news` skips heartbeats. */
  | { readonly type: 'go'; readonly unit: 'step' | 'news' | 'second'; readonly count: number }
  /** Runs to the next change of a role, a term or a commit index. */
  | { readonly type: 'next-change' }
  /** Takes back all that the last request or action did. */
  | { readonly type: 'undo' }
  | { readonly type: 'run-or-pause' }
  | { readonly type: 'speed'; readonly speed: number }
  | { readonly type: 'flight'; readonly verb: FlightVerb; readonly id: number }
  | {
      readonly type: 'timeout' | 'nominate' | 'replicate' | 'kill-or-restart';
      readonly node: NodeId;
    }
  /**
   * Goes to this node if it leads, otherwise to the leader. `write` is `KEY=VALUE`, or
   * `KEY=VALUE to NODE`.
   */
  | { readonly type: 'propose'; readonly node: NodeId | null; readonly write?: string }
  | { readonly type: 'until'; readonly condition: string }
  | { readonly type: 'save'; readonly file: string | null };

/** The part of a command's result that drivers know. */
export interface SentCommandResult {
  readonly lines: readonly string[];
  readonly json: unknown;
  readonly exit: 0 | 1 | 2 | 3 | 4 | 5;
}

export interface ClusterDebugger {
  status(): DebuggerStatus;
  /** Requests are executed in order. Resolves with a line for the user, which may be empty. */
  request(request: DebuggerRequest): Promise<string>;
  /**
   * Sends a command on keys as a client would. Resolves when enough virtual time has passed, or
   * when `signal` aborts.
   */
  send(
    line: string,
    signal: AbortSignal,
    emit: (lines: readonly string[]) => void,
  ): Promise<SentCommandResult>;
}
