/**
 * Ends the wait of calls that were forwarded to a leader which has been replaced. If that node is
 * paused or cut off, its connection stays open for many seconds, and they would wait that long.
 */
import type { NodeId } from '../../../base/brand.ts';
import type { CancelTimer, Clock } from '../../../base/clock.ts';

const POLL_MS = 100;
/**
 * A former leader that still runs gets this long after each of its results, since it knows the
 * outcomes of the other calls too.
 */
const GRACE_MS = 500;

interface Wait {
  readonly leader: NodeId;
  readonly giveUp: () => void;
}

export class LeaderChangeWatch {
  readonly #currentLeader: () => NodeId | null;
  readonly #clock: Clock;
  readonly #waits = new Set<Wait>();
  readonly #silentSince = new Map<NodeId, number>();
  #cancelPoll: CancelTimer | null = null;

  constructor(currentLeader: () => NodeId | null, clock: Clock) {
    this.#currentLeader = currentLeader;
    this.#clock = clock;
  }

  /**
   * Settles like `response`, or rejects with the result of `giveUp` once `leader` is replaced and
   * silent.
   */
  race(leader: NodeId, response: Promise<unknown>, giveUp: () => Error): Promise<unknown> {
    this.#cancelPoll ??= this.#clock.inBackground(POLL_MS, () => this.#poll());
    return new Promise((resolve, reject) => {
      const wait = { leader, giveUp: (): void => reject(giveUp()) };
      this.#waits.add(wait);
      const onResult = (result: unknown): void => {
        this.#silentSince.delete(leader);
        resolve(result);
      };
      void response.then(onResult, reject).then(() => this.#waits.delete(wait));
    });
  }

  #poll(): void {
    const current = this.#waits.size === 0 ? null : this.#currentLeader();
    if (current === null) this.#silentSince.clear();
    else this.#giveUpOnOthers(current);
    this.#cancelPoll =
      this.#waits.size === 0 ? null : this.#clock.inBackground(POLL_MS, () => this.#poll());
  }

  #giveUpOnOthers(current: NodeId): void {
    const now = this.#clock.now();
    this.#silentSince.delete(current);
    for (const wait of this.#waits) {
      if (wait.leader === current) continue;
      const since = this.#silentSince.get(wait.leader) ?? now;
      this.#silentSince.set(wait.leader, since);
      if (now - since < GRACE_MS) continue;
      this.#waits.delete(wait);
      wait.giveUp();
    }
  }
}
