/** Injects and heals faults in a simulated cluster. They are numbered and healed as in a real cluster. */
import type { NodeId } from '../../base/brand.ts';
import type { ActiveFault, ClusterActionResult } from '../../ops/cluster/driver.ts';
import {
  buildFaultRules,
  type ClusterFaultKind,
  formatFaultCommand,
  type LastingFaultAction,
  listNodesAffectedByFault,
} from '../../store/fault/cluster-faults.ts';
import type { ActiveFaultRules } from '../../store/fault/plan.ts';
import type { PowerLossFaultAction, ProcessFaultAction } from '../../store/fault/process-faults.ts';
import type { SimCluster } from '../sim/machine/cluster.ts';
import type { SimNode } from '../sim/machine/node.ts';

type DownAction = ProcessFaultAction | PowerLossFaultAction;

interface Kept extends ActiveFault {
  readonly plan: ActiveFaultRules;
}

const LOG_FILE = /\.log$/;
const DOWN_KINDS: readonly ClusterFaultKind[] = ['kill', 'power-loss'];

export class ScenarioSimFaultController {
  readonly #cluster: SimCluster;
  #faults: readonly Kept[] = [];
  #last = 0;
  /** Offset of each simulated node's wall clock in milliseconds, as set by clock faults. */
  readonly #offsets = new Map<NodeId, number>();

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
  }

  get active(): readonly ActiveFault[] {
    return this.#faults;
  }

  set(action: LastingFaultAction): ClusterActionResult {
    if (isOnProcesses(action)) {
      this.#without(action.nodes, action.type === 'pause' ? ['pause'] : [...DOWN_KINDS, 'pause']);
      for (const node of this.#named(action.nodes)) strike(node, action.type);
    }
    const plan = buildFaultRules(action, [...this.#cluster.nodes.keys()], null);
    const result = this.#keep(action, formatFaultCommand(action), listNodesAffectedByFault(action), plan);
    this.#apply();
    return result;
  }

  stall(nodes: readonly NodeId[], ms: number): ClusterActionResult {
    for (const node of this.#named(nodes)) {
      node.pause();
      this.#cluster.queue.after(ms, () => node.resume());
    }
    return { text: `stalled ${nodes.join(', ')}`, fault: null };
  }

  /**
   * Simulates disk corruption: kills the simulated nodes, flips a bit in the middle of their newest log files, and restarts them.
   */
  rot(nodes: readonly NodeId[]): ClusterActionResult {
    this.#without(nodes, [...DOWN_KINDS, 'pause']);
    for (const node of this.#named(nodes)) {
      node.crash('stopped for bit rot');
      node.disk.rot(LOG_FILE, 0.5, 3);
      node.start();
    }
    return { text: `turned bits over in the logs of ${nodes.join(', ')}`, fault: null };
  }

  restart(nodes: readonly NodeId[]): ClusterActionResult {
    this.#without(nodes, [...DOWN_KINDS, 'pause']);
    for (const node of this.#named(nodes)) {
      node.crash('stopped');
      node.start();
    }
    return { text: `restarted ${nodes.join(', ')}`, fault: null };
  }

  resume(nodes: readonly NodeId[]): ClusterActionResult {
    this.#without(nodes, ['pause']);
    for (const node of this.#named(nodes)) node.resume();
    return { text: `resumed ${nodes.join(', ')}`, fault: null };
  }

  /**
   * Heals one fault of the simulated cluster, or all if `id` is null. Restarts nodes that the fault had stopped, including those
   * that ended because of a failing disk.
   */
  heal(id: number | null): ClusterActionResult {
    const over = this.#faults.filter((fault) => id === null || fault.id === id);
    this.#faults = this.#faults.filter((fault) => !over.includes(fault));
    this.#apply();
    const held = (node: NodeId): boolean =>
      this.#faults.some(({ kind, nodes }) => DOWN_KINDS.includes(kind) && nodes.includes(node));
    for (const { kind, nodes } of over) {
      for (const node of this.#named(nodes)) {
        if (kind === 'pause') node.resume();
        if ((DOWN_KINDS.includes(kind) || kind === 'disk') && !held(node.id)) node.start();
      }
    }
    return { text: `healed ${over.map(({ command }) => command).join(', ')}`, fault: null };
  }

  undo(): ClusterActionResult {
    const newest = this.#faults.at(-1);
    if (newest === undefined) throw new Error('No fault is active: there is nothing to undo.');
    return this.heal(newest.id);
  }

  #keep(action: LastingFaultAction, command: string, nodes: readonly NodeId[], plan: ActiveFaultRules): ClusterActionResult {
    this.#last += 1;
    const { forMs, type: kind } = action;
    const { now } = this.#cluster.queue;
    const id = this.#last;
    const until = forMs === null ? null : now + forMs;
    this.#faults = [...this.#faults, { id, kind, command, nodes, plan, since: now, until, owner: 'scenario' }];
    if (forMs !== null) this.#cluster.queue.after(forMs, () => this.heal(id));
    return { text: command, fault: id };
  }

  /** Removes nodes from the active faults of these kinds in the simulated cluster. A fault stays active on its other nodes. */
  #without(nodes: readonly NodeId[], kinds: readonly ClusterFaultKind[]): void {
    this.#faults = this.#faults.flatMap((fault) => {
      if (!kinds.includes(fault.kind)) return [fault];
      const left = fault.nodes.filter((node) => !nodes.includes(node));
      return left.length === 0 ? [] : [{ ...fault, nodes: left }];
    });
  }

  /** Applies the combined rules of all active faults to the links, disks and clocks of the simulated cluster. */
  #apply(): void {
    const plans = this.#faults.map(({ plan }) => plan);
    this.#cluster.setLinks(plans.flatMap(({ links }) => links));
    for (const node of this.#cluster.nodes.values()) {
      const mine = ({ node: id }: { readonly node: NodeId | '*' }): boolean => id === node.id;
      const disks = plans.flatMap((plan) => plan.disks.filter(mine));
      const slow = disks.map(({ slowMs }) => slowMs).filter(([, most]) => most > 0);
      const sum = (pick: 0 | 1): number => slow.reduce((total, span) => total + span[pick], 0);
      node.disk.slow(slow.length === 0 ? null : [sum(0), sum(1)]);
      node.disk.hang(disks.some(({ hang }) => hang));
      node.disk.fill(disks.some(({ full }) => full));
      node.disk.failNext(disks.find(({ fail }) => fail !== null)?.fail ?? null);
      const clocks = plans.flatMap((plan) => plan.clocks.filter(mine));
      node.clock.setRate(clocks.reduce((rate, clock) => rate * clock.rate, 1));
      this.#setWallClock(
        node,
        clocks.reduce((total, { offsetMs }) => total + offsetMs, 0),
      );
    }
  }

  #setWallClock({ id, clock }: SimNode, offsetMs: number): void {
    clock.jump(offsetMs - (this.#offsets.get(id) ?? 0));
    this.#offsets.set(id, offsetMs);
  }

  #named(nodes: readonly NodeId[]): readonly SimNode[] {
    return nodes.flatMap((id) => this.#cluster.nodes.get(id) ?? []);
  }
}

function isOnProcesses(action: LastingFaultAction): action is DownAction {
  return action.type === 'kill' || action.type === 'pause' || action.type === 'power-loss';
}

function strike(node: SimNode, how: DownAction['type']): void {
  if (how === 'kill') node.crash();
  else if (how === 'pause') node.pause();
  else node.losePower();
}
