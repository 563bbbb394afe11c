/**
 * Lets each new leader of a simulated cluster reach only some of the nodes and fail soon after,
 * until that fault ends.
 */
import type { NodeId } from '../../../base/brand.ts';
import type { RandomSource } from '../../../base/random.ts';
import type { RaftRole } from '../../../protocol/raft/status.ts';
import type { SimCluster } from '../machine/cluster.ts';
import type { MillisecondRange } from '../machine/disk.ts';
import { drawMs } from '../machine/disk.ts';
import type { SimNode } from '../machine/node.ts';

/**
 * Options of the simulated fault that makes leaders fail early. A node that becomes leader reaches
 * each other node with probability `reach`, and sometimes all. After `reignMs`, or at its first
 * commit, it is killed or isolated for `awayMs`. So entries of many terms end up on minorities
 * (Raft figures 7 and 8).
 */
export interface SimLeaderChurnOptions {
  readonly reach: number;
  readonly reignMs: MillisecondRange;
  readonly awayMs: MillisecondRange;
  readonly crash: boolean;
  /**
   * Whether the simulated leader fails already at its first commit, if that comes before the end of
   * `reignMs`.
   */
  readonly untilCommit: boolean;
  /** Probability that a simulated candidate fails early in the same way as a leader. */
  readonly campaigns: number;
}

/**
 * Share of these leaders that reach all nodes, so that entries of a minority are replicated
 * further.
 */
const FULL_TERM_SHARE = 0.3;
const CAMPAIGN_MS: MillisecondRange = [0, 20];

export class LeaderChurn {
  readonly #cluster: SimCluster;
  readonly #random: RandomSource;
  readonly #storms = new Set<SimLeaderChurnOptions>();
  readonly #endings = new Set<() => boolean>();
  /** Simulated leaders that will fail at their first commit. */
  readonly #leaderships = new Map<
    SimNode,
    { readonly commitIndex: number; readonly end: () => void }
  >();

  constructor(cluster: SimCluster, random: RandomSource) {
    this.#cluster = cluster;
    this.#random = random;
  }

  begin(storm: SimLeaderChurnOptions): void {
    this.#storms.add(storm);
    const leader = this.#cluster.leader();
    if (leader !== null) this.#cut(leader, storm);
  }

  /** Later leaders keep their role, and absent nodes return on schedule. */
  end(storm: SimLeaderChurnOptions): void {
    this.#storms.delete(storm);
  }

  heal(): void {
    this.#storms.clear();
    this.#leaderships.clear();
    for (const end of [...this.#endings]) end();
  }

  /**
   * Cuts a new leader, or sometimes a candidate, off from some nodes. Its first messages are
   * already sent.
   */
  began(id: NodeId, role: RaftRole): void {
    const [storm] = this.#storms;
    const node = this.#cluster.nodes.get(id);
    if (storm === undefined || node === undefined) return;
    if (role === 'leader') {
      this.#cut(node, storm);
    } else if (role === 'candidate' && this.#random.next() < storm.campaigns) {
      this.#cut(node, { ...storm, reignMs: CAMPAIGN_MS, untilCommit: false });
    }
  }

  /** A leader that has made its first commit may fail now. */
  afterTurn(node: SimNode): void {
    const leadership = this.#leaderships.get(node);
    if (
      leadership === undefined ||
      (node.replica?.coreStatus().commitIndex ?? 0) <= leadership.commitIndex
    ) {
      return;
    }
    this.#leaderships.delete(node);
    this.#cluster.queue.after(0, leadership.end);
  }

  #cut(leader: SimNode, storm: SimLeaderChurnOptions): void {
    const { life } = leader;
    const reach = this.#random.next() < FULL_TERM_SHARE ? 1 : storm.reach;
    const unreached = [...this.#cluster.nodes.keys()].filter(
      (id) => id !== leader.id && this.#random.next() >= reach,
    );

    const restore = this.#undoOnce(
      unreached.map((id) => this.#cluster.network.sever(leader.id, id)),
    );

    const awayMs = drawMs(this.#random, storm.awayMs);
    const end = (): void => {
      if (!restore() || leader.life !== life || this.#storms.size === 0) return;
      if (storm.crash) this.#crash(leader, awayMs);
      else this.#isolate(leader, awayMs);
    };

    if (storm.untilCommit) {
      this.#leaderships.set(leader, {
        commitIndex: leader.replica?.coreStatus().commitIndex ?? 0,
        end,
      });
    }

    this.#cluster.queue.after(drawMs(this.#random, storm.reignMs), end);
  }

  #crash(leader: SimNode, awayMs: number): void {
    leader.crash();
    this.#cluster.queue.after(awayMs, () => leader.start());
  }

  #isolate({ id }: SimNode, awayMs: number): void {
    const { network, nodes, queue } = this.#cluster;
    const others = [...nodes.keys()].filter((other) => other !== id);
    queue.after(
      awayMs,
      this.#undoOnce(
        others.flatMap((other) => [network.sever(id, other), network.sever(other, id)]),
      ),
    );
  }

  /**
   * Combines functions that undo parts of a simulated fault into one that runs once; it returns
   * false when called again.
   */
  #undoOnce(undo: readonly (() => void)[]): () => boolean {
    const end = (): boolean => {
      if (!this.#endings.delete(end)) return false;
      for (const each of undo) each();
      return true;
    };
    this.#endings.add(end);
    return end;
  }
}
