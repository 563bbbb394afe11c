/** Applies injected faults to a node's links, clients, disk, clocks and event loop. */

import { asMillis, type NodeId } from '../../../base/brand.ts';
import type { RandomSource } from '../../../base/random.ts';
import { ClientFilter } from '../../../protocol/fault/client-filter.ts';
import { LinkFilter } from '../../../protocol/fault/link-filter.ts';
import { type ActiveFaultRules, NO_ACTIVE_FAULT_RULES } from '../../../protocol/fault/plan.ts';
import type { CancelFunction, ReplicaClock } from '../../replica/ports.ts';
import type { Disk } from '../../storage/disk.ts';
import { FaultyClock } from './faulty-clock.ts';
import { FaultyDisk } from './faulty-disk.ts';

export interface NodeFaultInjectorOptions {
  readonly self: NodeId;
  readonly random: RandomSource;
  /**
   * The machine's own clock, without faults. It decides when faults end and when delayed messages
   * are delivered.
   */
  readonly clock: ReplicaClock;
  readonly disk: Disk;
  /**
   * Whether faults can be injected into this node. False: the node uses the disk and the clock of
   * the machine directly.
   */
  readonly enabled: boolean;
}

export class NodeFaultInjector {
  readonly links: LinkFilter;
  readonly clients: ClientFilter;
  readonly disk: Disk;
  readonly clock: ReplicaClock;
  readonly #options: NodeFaultInjectorOptions;
  readonly #faultyDisk: FaultyDisk;
  readonly #faultyClock: FaultyClock;
  #plan: ActiveFaultRules = NO_ACTIVE_FAULT_RULES;
  #cancel: CancelFunction = () => {};

  constructor(options: NodeFaultInjectorOptions) {
    const { self, random, clock, disk, enabled } = options;
    this.#options = options;
    this.links = new LinkFilter(self, clock, random.fork('links'));
    this.clients = new ClientFilter(random.fork('clients'));
    const after = (ms: number, run: () => void): void => void clock.after(asMillis(ms), run);
    this.#faultyDisk = new FaultyDisk({ inner: disk, random: random.fork('disk'), after });
    this.#faultyClock = new FaultyClock(clock);
    this.disk = enabled ? this.#faultyDisk : disk;
    this.clock = enabled ? this.#faultyClock : clock;
  }

  /** Replaces all faults that are injected into this node by those of a new plan. */
  set(plan: ActiveFaultRules): void {
    this.#plan = plan;
    this.links.setPlan(plan);
    this.#apply();
  }

  /**
   * Cancels the timer that ends injected faults at their time; the faults themselves stay active.
   */
  stop(): void {
    this.#cancel();
  }

  #apply(): void {
    this.#cancel();
    const { self, clock } = this.#options;
    const now = clock.wallTime();
    const mine = <T extends { readonly node: NodeId | '*'; readonly until: number | null }>(
      faults: readonly T[],
    ): readonly T[] =>
      faults.filter(
        ({ node, until }) => (node === '*' || node === self) && (until === null || until > now),
      );

    const disks = mine(this.#plan.disks);
    const clocks = mine(this.#plan.clocks);
    this.#faultyDisk.set(disks);
    this.#faultyClock.set({
      rate: clocks.reduce((product, { rate }) => product * rate, 1),
      offsetMs: clocks.reduce((sum, { offsetMs }) => sum + offsetMs, 0),
    });

    const clients = (this.#plan.clients ?? []).filter(
      ({ nodes, until }) => nodes.includes(self) && (until === null || until > now),
    );

    this.clients.set(clients);
    const ends = [...disks, ...clocks, ...clients]
      .map(({ until }) => until)
      .filter((until) => until !== null);

    if (ends.length > 0) {
      this.#cancel = clock.after(asMillis(Math.min(...ends) - now), () => this.#apply());
    }
  }
}

export function blockEventLoop(clock: ReplicaClock, ms: number): void {
  const end = clock.now() + ms;
  while (clock.now() < end);
}
