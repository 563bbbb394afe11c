import { assert } from '../../base/assert.ts';
import { type DiskPosition, decodeDiskReport, isAtLeast } from '../../store/net/peers/disk-messages.ts';
import type { ProbedParts } from '../../store/node/host.ts';
import type { RaftStatus } from '../../store/raft/messages.ts';
import type { Halt } from '../../store/replica/halt.ts';
import type { StateDivergence } from '../../store/replica/state-comparison.ts';
import type { PendingSimDiskOperation } from '../../store/storage/memory/memory-disk.ts';
import type { SimInvariantMonitor } from './invariant-monitor.ts';
import type { SimNetwork } from './machine/network.ts';
import type { SimNode } from './machine/node.ts';
import type { SimFolder } from './machine/sim-folder.ts';
import type { SimLink } from './machine/sim-socket.ts';

const SET_ASIDE_FOLDER = /^\/data\/old-/;

/** A machine whose folder lacks promises of its member. */
interface Suspect {
  readonly node: SimNode;
  readonly folder: SimFolder;
  /** How far the member's disk had come when the folder was copied. */
  readonly copiedAt: DiskPosition;
  /** The term of the member and the commit index of the cluster when the folder came back. */
  readonly replacedAt: DiskPosition;
}

/**
 * Checks what nodes do about wrong folders (docs/decisions/0017-one-disk.md).
 *
 * No system can refuse an old copy of a disk if none of its nodes has seen the newer one. So the monitor notes which reports each
 * running node has read, and lets an old copy connect only to these witnesses. All other invariants then stay in force: a
 * write that is lost nevertheless was lost although a running peer had seen the newer disk. The monitor also checks that a node
 * halts or sets its data aside only with a reason.
 */
export class FolderMonitor {
  readonly #network: SimNetwork;
  readonly #find: (machine: string) => SimNode | undefined;
  readonly #referee: SimInvariantMonitor;
  /** For each running node, the newest report that it has read from each member. */
  readonly #reports = new WeakMap<ProbedParts, Map<string, DiskPosition>>();
  readonly #suspects = new Map<string, Suspect>();
  /** The members that have run on a folder from another history of the cluster. */
  readonly #forkedMembers = new Set<string>();
  /** Whether a node has run on a folder from which it may take the intact disks of others for older. */
  #hasHadAccuser = false;

  constructor(network: SimNetwork, find: (machine: string) => SimNode | undefined, referee: SimInvariantMonitor) {
    this.#network = network;
    this.#find = find;
    this.#referee = referee;
  }

  /** Begins to note reports. Call it before the first folder is copied. */
  watchReports(): void {
    this.#network.onPeerFrame = (link, text) => this.#noteReport(link, text);
  }

  noteFolder({ kind }: SimFolder): void {
    if (kind === 'own') return;
    this.#hasHadAccuser ||= kind !== 'other-life' && kind !== 'misplaced';
    this.#network.ports.isClosedTo = (from, to) => this.#keepsAway(from, to);
  }

  /** Keeps a node with its present folder away from all that have not seen its member beyond `copiedAt`. */
  suspect(node: SimNode, copiedAt: DiskPosition, term: number): void {
    const replacedAt = { term, index: this.#referee.commitIndex };
    if (node.folder.kind === 'forked') this.#forkedMembers.add(node.id);
    this.#suspects.set(node.machine, { node, folder: node.folder, copiedAt, replacedAt });
  }

  /** Whether `peer` runs, and has seen a newer disk of the member than the one that `node` has. */
  isWitness(peer: SimNode, node: SimNode): boolean {
    const seen = peer.parts === null ? undefined : this.#reports.get(peer.parts)?.get(node.id);
    const suspect = this.#suspectAt(node.machine);
    return seen !== undefined && suspect !== undefined && !isAtLeast(suspect.copiedAt, seen);
  }

  /** An outdated folder is the member's own again once the leader has brought it beyond all that the member has promised. */
  afterTurn({ folder, machine }: SimNode, { commitIndex, durableIndex, repairing, term }: RaftStatus): void {
    const replacedAt = folder.kind === 'outdated' ? this.#suspectAt(machine)?.replacedAt : undefined;
    if (replacedAt === undefined || repairing || term < replacedAt.term) return;
    if (Math.min(commitIndex, durableIndex) > replacedAt.index) folder.kind = 'own';
  }

  halted({ disk, folder, id }: SimNode, halt: Halt): void {
    const isAboutFiles = halt.cause === 'files-removed' || halt.cause === 'files-replaced';
    // A node with a wrong folder takes the others for wrong. They must serve again once it is gone, which the run checks.
    const isAccused = this.#hasHadAccuser && halt.cause !== 'log-conflict';
    const hasReason = isAboutFiles ? disk.isDetached || disk.isCorrupted : isAccused || folder.kind !== 'own';
    assert(hasReason, 'a node with an intact disk does not halt', () => ({ id, halt }));
  }

  /** A node with a new disk may admit a folder from another history. It then rightly reports a difference, but must go on serving. */
  diverged({ folder, id }: SimNode, found: StateDivergence): void {
    const isAboutFork = found.from.length > 0 && found.from.every((peer) => this.#forkedMembers.has(peer));
    const isExpected = isAboutFork && !folder.isOfFirstStart && !found.stopped;
    assert(folder.isStranger || isExpected, 'replicas find no difference between their states', () => ({ id, found }));
  }

  diskStepped({ folder, id, parts }: SimNode, { operation, path }: PendingSimDiskOperation): void {
    if (operation !== 'makeDir' || !SET_ASIDE_FOLDER.test(path) || parts === null) return;
    const { kind } = folder;
    const { commitIndex: index } = parts.replica.coreStatus();
    const [term] = parts.replica.terms(index, index);
    const isHeld = index === 0 || (term !== undefined && this.#referee.isCommitted({ index, term }));
    const isRefused = kind === 'outdated' || kind === 'forked' || (kind === 'own' && this.#hasHadAccuser);
    assert(isRefused && isHeld, 'a node sets aside only data that its cluster has', () => ({ id, kind, index, term }));
    this.#referee.diskLost(id);
    folder.isBeingSetAside = true;
  }

  #noteReport({ from, to }: SimLink, text: string): void {
    const [sender, parts] = [this.#find(from), this.#find(to)?.parts];
    const report = decodeDiskReport(text);
    if (report === null || report.state === 'empty' || sender?.folder.kind !== 'own' || parts == null) return;
    this.#reports.set(parts, (this.#reports.get(parts) ?? new Map()).set(from, report));
  }

  #suspectAt(machine: string): Suspect | undefined {
    const suspect = this.#suspects.get(machine);
    return suspect !== undefined && suspect.node.folder === suspect.folder && suspect.folder.kind !== 'own' ? suspect : undefined;
  }

  /** A node sends Raft messages only on the connections that it has opened. */
  #keepsAway(from: string, to: string): boolean {
    const peer = this.#find(to);
    const suspect = this.#suspectAt(from);
    if (peer === undefined) return false;
    if (suspect !== undefined) return !this.isWitness(peer, suspect.node);
    // The model knows one history, so no client may reach a node outside it.
    return peer.folder.isStranger && this.#find(from) === undefined;
  }
}
