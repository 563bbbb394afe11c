/**
 * Draws the values that the options of simulated faults consist of: nodes, groups of nodes, and
 * durations.
 */
import type { NodeId } from '../../../../base/brand.ts';
import type { RandomSource } from '../../../../base/random.ts';

/**
 * The simulated node that a fault hits: by its id, the leader when the fault begins, or the node
 * that entered its window.
 */
export type SimFaultTarget = NodeId | 'leader' | 'trigger';

export interface SimFaultRandomizerOptions {
  readonly nodes: readonly NodeId[];
  /** Whether all simulated clocks must run at the same rate, so that no fault may change it. */
  readonly clocksRunAlike: boolean;
}

export class FaultRandomizer {
  readonly random: RandomSource;
  readonly nodes: readonly NodeId[];
  readonly clocksRunAlike: boolean;
  readonly damageable: readonly NodeId[];

  constructor({ nodes, clocksRunAlike }: SimFaultRandomizerOptions, random: RandomSource) {
    this.random = random;
    this.nodes = nodes;
    this.clocksRunAlike = clocksRunAlike;
    this.damageable = this.shuffledNodes().slice(0, (nodes.length - 1) >> 1);
  }

  target(): NodeId | 'leader' {
    const id = this.nodes[this.random.integer(0, this.nodes.length)];
    return id === undefined || this.random.next() < 0.4 ? 'leader' : id;
  }

  /** Draws a duration for a simulated fault in whole milliseconds; both bounds are included. */
  ms(from: number, to: number): number {
    return this.random.integer(from, to + 1);
  }

  someNodes(): readonly NodeId[] {
    const all = this.shuffledNodes();
    return this.random.next() < 0.3 ? all : all.slice(0, this.random.integer(1, all.length + 1));
  }

  /**
   * Splits the simulated nodes into two groups for a partition. With `hasBridge`, one node belongs
   * to both.
   */
  twoGroups(hasBridge: boolean): readonly (readonly NodeId[])[] {
    const all = this.shuffledNodes();
    const [bridge] = all;
    const others = hasBridge ? all.slice(1) : all;
    const cut = this.random.integer(1, others.length);
    const shared = hasBridge && bridge !== undefined ? [bridge] : [];
    return [
      [...shared, ...others.slice(0, cut)],
      [...shared, ...others.slice(cut)],
    ];
  }

  shuffledNodes(random: RandomSource = this.random): readonly NodeId[] {
    const ids = [...this.nodes];
    for (let i = ids.length - 1; i > 0; i -= 1) {
      const other = random.integer(0, i + 1);
      const a = ids[i];
      const b = ids[other];
      if (a !== undefined && b !== undefined) [ids[i], ids[other]] = [b, a];
    }
    return ids;
  }

  // The following functions draw the same numbers in the same order for every kind of fault, so
  // that each simulated seed keeps its schedule.

  linkValues(): {
    readonly forMs: number;
    readonly from: NodeId | undefined;
    readonly to: NodeId | undefined;
  } {
    const forMs = this.ms(100, 2_500);
    const [from, to] = this.shuffledNodes();
    return { forMs, from, to };
  }

  diskValues(): { readonly node: SimFaultTarget; readonly forMs: number } {
    this.linkValues();
    return { node: this.target(), forMs: this.ms(100, 2_500) };
  }

  nodeValues(): { readonly node: SimFaultTarget; readonly id: NodeId | undefined } {
    this.diskValues();
    return { node: this.target(), id: this.nodes[this.random.integer(0, this.nodes.length)] };
  }
}
