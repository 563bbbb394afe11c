/** Injects the faults of a schedule into a simulated cluster, and heals them all in the end. */

import type { NodeId } from '../../../base/brand.ts';
import type { RandomSource } from '../../../base/random.ts';
import type { LinkFault } from '../../../protocol/fault/plan.ts';
import type { RaftRole, RaftStatus } from '../../../protocol/raft/status.ts';
import type { PendingSimDiskOperation } from '../../../store/storage/memory/memory-disk.ts';
import type { SimCluster } from '../machine/cluster.ts';
import type { SimNode } from '../machine/node.ts';
import {
  describeSimFault,
  injectSimFault,
  type ScheduledSimFault,
  type SimFaultKind,
} from './faults.ts';
import { FolderOperator } from './folder-operator.ts';
import type { SimFaultContext } from './kinds/descriptor.ts';
import { LeaderChurn } from './leader-churn.ts';
import { SimMemberChangeInjector } from './member-change-injector.ts';
import { sumWindowCounts, type Window, windowOfDisk, windowsOfLeader } from './windows.ts';

/** The file watch looks twice a second, and its last timer may have been set by a slow clock. */
const NOTICE_ROT_MS = 1_500;

export interface SimFaultInjectorOptions {
  readonly cluster: SimCluster;
  readonly random: RandomSource;
  readonly note: (who: string, what: string) => void;
}

export class SimFaultInjector {
  readonly #options: SimFaultInjectorOptions;
  readonly #links = new Set<readonly LinkFault[]>();
  readonly #counts = new Map<SimFaultKind, number>();
  readonly #context: SimFaultContext;
  readonly windows = sumWindowCounts([]);
  /** The windows that each node was in after its last turn. */
  readonly #inside = new Map<SimNode, readonly Window[]>();
  /** Faults that wait for their window, oldest first. */
  #armed: ScheduledSimFault[] = [];
  #trigger: SimNode | null = null;
  #healed = false;

  constructor(options: SimFaultInjectorOptions) {
    this.#options = options;
    const { cluster, note, random } = options;
    this.#context = {
      cluster,
      note,
      leaderChurn: new LeaderChurn(cluster, random),
      memberChanges: new SimMemberChangeInjector(cluster, note),
      folders: new FolderOperator(
        cluster,
        random.fork('folders'),
        (delayMs, run) => this.#schedule(delayMs, run),
        note,
      ),
      find: (target) => {
        if (target === 'trigger') return this.#trigger;
        return target === 'leader' ? cluster.leader() : (cluster.nodes.get(target) ?? null);
      },
      later: (delayMs, run) => this.#schedule(delayMs, run),
      disturbLinks: (faults, forMs) => this.#disturbLinks(faults, forMs),
    };
  }

  get folders(): FolderOperator {
    return this.#context.folders;
  }

  get counts(): ReadonlyMap<SimFaultKind, number> {
    return this.#counts;
  }

  schedule(faults: readonly ScheduledSimFault[]): void {
    for (const fault of faults) {
      this.#schedule(fault.atMs, () =>
        fault.when === undefined ? this.#inject(fault) : this.#armed.push(fault),
      );
    }
  }

  /**
   * Messages arrive, disks work, quotas are lifted, clocks run alike and stopped nodes start.
   * Flipped bits stay.
   */
  heal(): void {
    this.#healed = true;
    this.#options.note('sim', 'heal');
    this.#armed = [];
    this.#links.clear();
    this.#applyLinks();
    this.#context.leaderChurn.heal();
    this.#context.memberChanges.heal();
    this.#context.folders.stopStrangers();
    this.#options.cluster.network.echo = null;
    this.#options.cluster.network.losesHandovers = false;
    for (const node of this.#options.cluster.nodes.values()) {
      node.disk.slow(null);
      node.disk.fill(false);
      node.disk.failNext(null);
      node.disk.disarmCrash();
      node.disk.hang(false);
      node.clock.heal();
      node.setQuota(null);
      node.setBusy(false);
      node.endSlowReplay();
      node.resume();
      if (node.disk.isDetached || (node.disk.isCorrupted && node.replica?.halted)) {
        node.crash('it has lost files');
      }
      if (node.isStopping) node.crash('killed while it stops');
      node.start();
      if (node.disk.isCorrupted) this.#restartIfHalted(node);
    }
  }

  /** A running node may notice a flipped bit only after the healing. */
  #restartIfHalted(node: SimNode): void {
    const { life } = node;
    this.#options.cluster.queue.after(NOTICE_ROT_MS, () => {
      if (node.life !== life || node.replica?.halted?.cause !== 'files-replaced') return;
      node.crash('it has lost files');
      node.start();
    });
  }

  get hasPendingMemberChange(): boolean {
    return this.#context.memberChanges.hasPendingRequest;
  }

  /**
   * Called when a simulated node has taken a new Raft role: some faults hit each new leader or
   * candidate.
   */
  began(id: NodeId, role: RaftRole): void {
    this.#context.leaderChurn.began(id, role);
  }

  afterTurn(node: SimNode, status: RaftStatus): void {
    this.#context.leaderChurn.afterTurn(node);
    const { id, replica } = node;
    if (status.role !== 'leader' || replica === null) {
      this.#inside.delete(node);
      return;
    }

    const { nodes, referee } = this.#options.cluster;
    const hasCommitted = referee.isCommitted({ index: status.commitIndex, term: status.term });
    const configurations = referee.membership.heldBy(id);
    const inside = windowsOfLeader({
      status,
      replica,
      configurations,
      hasCommitted,
      isQuotaFull: node.isQuotaFull,
      isReplaying: (peer) => nodes.get(peer)?.isReplayingSlowly === true,
    });

    for (const window of inside) {
      if (!this.#inside.get(node)?.includes(window)) this.#onWindow(node, window);
    }

    this.#inside.set(node, inside);
  }

  diskStepped(node: SimNode, step: PendingSimDiskOperation): void {
    const window = windowOfDisk(step);
    if (window !== null) this.#onWindow(node, window);
  }

  /** Starts the faults that have waited longest for this window, before any virtual time passes. */
  #onWindow(node: SimNode, window: Window): void {
    this.windows[window].reached += 1;
    const first = this.#armed.find(({ when }) => when === window);
    if (first === undefined) return;
    this.windows[window].hit += 1;
    const due = this.#armed.filter(({ atMs, when }) => when === window && atMs === first.atMs);
    this.#armed = this.#armed.filter((fault) => !due.includes(fault));
    this.#schedule(0, () => {
      this.#options.note(node.id, `enters the window ${window}`);
      this.#trigger = node;
      for (const fault of due) this.#inject(fault);
    });
  }

  restartLater(node: SimNode, delayMs: number): void {
    this.#options.cluster.queue.after(delayMs, () => node.start());
  }

  #inject(fault: ScheduledSimFault): void {
    this.#counts.set(fault.kind, (this.#counts.get(fault.kind) ?? 0) + 1);
    this.#options.note('sim', `fault ${describeSimFault(fault)}`);
    injectSimFault(fault, this.#context);
  }

  #disturbLinks(faults: readonly LinkFault[], forMs: number): void {
    this.#links.add(faults);
    this.#applyLinks();
    this.#schedule(forMs, () => {
      this.#links.delete(faults);
      this.#applyLinks();
    });
  }

  #applyLinks(): void {
    this.#options.cluster.setLinks([...this.#links].flat());
  }

  #schedule(delayMs: number, run: () => void): void {
    this.#options.cluster.queue.after(delayMs, () => this.#healed || run());
  }
}
