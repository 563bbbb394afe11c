import type { NodeProcessState } from '../../../cluster/driver.ts';
import type { NodeProcessRecord } from '../folder/file-schemas.ts';

export type ProcessRequest = 'kill' | 'stop' | 'pause' | 'resume';

/**
 * How one kind of operating system finds, stops, pauses and resumes the process of a node. `folder`
 * is the node's folder.
 */
export interface ProcessControl {
  /**
   * Runs `spawn`, which resolves with a pid. Its argument is a descriptor that the process must
   * inherit.
   */
  start(folder: string, spawn: (inherited?: number) => Promise<number>): Promise<NodeProcessRecord>;
  /** Since pids are reused, a process is also `down` if `started` is given and is not its own. */
  stateOf(folder: string, pid: number, started?: string): Promise<NodeProcessState>;
  /** Whether the process that has locked the node's data is a node, and not a command. */
  isNode(folder: string, pid: number): Promise<boolean>;
  /** Whether the machine has run without a restart since a process with this `started` began. */
  isFromThisBoot(started: string): boolean;
  /** Does not wait for the effect. May reject with ESRCH if the process has ended. */
  send(folder: string, pid: number, request: ProcessRequest): Promise<void>;
  /** How long a process may take to pause or resume. */
  readonly pauseTimeoutMs: number;
}
