/**
 * Defines when a follower is too far behind to be ready, even if it advances. It is catching up
 * from its start until it has applied the first commit index that it heard of, and whenever it
 * lags: its log lacks what was committed MAX_LAG_MS ago.
 *
 * Lag is judged by the log, and not by what is applied or synced. So a follower that the quorum
 * depends on never lags, and a large entry that occupies all nodes does not make them unready
 * together. The replica calls `afterTurn` when it has applied what it can.
 */
import type { LogIndex } from '../../base/brand.ts';
import { MAX_LAG_MS } from '../../protocol/status/timing.ts';
import type { RaftCore } from '../raft/core.ts';
import type { StuckTimer } from './stuck-timer.ts';

/** Bounds the number of commit indexes that are remembered. */
const RESOLUTION_MS = 100;

type Heard = Pick<StuckTimer, 'hasHeardLeader' | 'heardForMs' | 'leaderCommitIndex'>;

export class LagTimer {
  #firstCommitIndex = Number.POSITIVE_INFINITY;
  #isStarting = true;
  /** The leader's commit indexes of the last MAX_LAG_MS, oldest first. */
  readonly #recent: { readonly index: number; readonly dueAtMs: number }[] = [];
  /** What the log must have by now. */
  #dueIndex = 0;
  #isLagging = false;

  get isLagging(): boolean {
    return this.#isLagging;
  }

  get isCatchingUp(): boolean {
    return this.#isStarting || this.#isLagging;
  }

  /** A follower's commit index ends where its log is known to match the leader's. */
  afterTurn(
    heard: Heard,
    { commitIndex, isLeader }: Pick<RaftCore, 'commitIndex' | 'isLeader'>,
    appliedIndex: LogIndex,
  ): void {
    const { hasHeardLeader, heardForMs, leaderCommitIndex } = heard;
    if (hasHeardLeader) {
      this.#firstCommitIndex = Math.min(this.#firstCommitIndex, leaderCommitIndex);
    }

    if (isLeader || appliedIndex >= this.#firstCommitIndex) this.#isStarting = false;
    if (isLeader || commitIndex >= leaderCommitIndex) {
      this.#recent.length = 0;
      this.#dueIndex = 0;
    } else {
      this.#remember(leaderCommitIndex, heardForMs);
    }

    this.#isLagging = commitIndex < this.#dueIndex;
  }

  #remember(index: number, nowMs: number): void {
    const recent = this.#recent;
    const dueAtMs = nowMs + MAX_LAG_MS;
    if (dueAtMs - (recent.at(-1)?.dueAtMs ?? 0) >= RESOLUTION_MS) recent.push({ index, dueAtMs });
    while (recent[0] !== undefined && recent[0].dueAtMs <= nowMs) {
      this.#dueIndex = recent[0].index;
      recent.shift();
    }
  }
}
