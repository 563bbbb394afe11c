import { assert } from '../../base/assert.ts';
import type { RaftMessage } from '../../protocol/raft/messages.ts';
import type { RaftStatus } from '../../protocol/raft/status.ts';
import type { StateDivergence } from '../../protocol/status/divergence.ts';
import type { Halt } from '../../protocol/status/halt.ts';
import {
  type DiskPosition,
  decodeDiskReport,
  isAtLeast,
} from '../../store/net/peers/disk-messages.ts';
import { DISK_FILE, readVerdict } from '../../store/node/data/disk-files.ts';
import { isNodeStateEmpty } from '../../store/node/data/recovered-state.ts';
import type { ProbedParts } from '../../store/node/host.ts';
import type { RecoveredNodeState } from '../../store/replica/ports.ts';
import type { PendingSimDiskOperation } from '../../store/storage/memory/memory-disk.ts';
import { isExcusable } from './excusable-invariants.ts';
import type { SimInvariantMonitor } from './invariant-monitor.ts';
import { DATA_DIR } from './machine/disk.ts';
import type { SimNetwork } from './machine/network.ts';
import type { SimNode } from './machine/node.ts';
import type { SimFolder } from './machine/sim-folder.ts';
import type { SimLink } from './machine/sim-socket.ts';

const SET_ASIDE_FOLDER = /^\/data\/old-/;
const INVARIANTS = {
  remembers: 'a node that knows that its disk is old stays halted',
  stores: 'a node that knows that its disk is old stores that verdict',
  ignoresFork: 'a folder from another history does not halt a node that can tell',
};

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
 * A witness is a running node that has read a report from a newer disk of the member, or that has
 * committed other entries than a rehearsal. No system can refuse an old disk without one. So if a
 * wrong folder takes part with another node before any verdict has reached it, the monitor excuses
 * the loss that may follow (excusable-invariants.ts). All other invariants stay in force.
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
  /**
   * Whether a node has run on a folder from which it may take the intact disks of others for older.
   */
  #hasHadAccuser = false;
  /** The folders whose nodes have learned that they are old. */
  readonly #refused = new WeakSet<SimFolder>();
  /** The folders that may lack their verdict at the next start. */
  readonly #mayLackVerdict = new WeakSet<SimFolder>();
  #excuse: string | null = null;

  constructor(
    network: SimNetwork,
    find: (machine: string) => SimNode | undefined,
    referee: SimInvariantMonitor,
  ) {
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
    this.#network.ports.isClosedTo = (from, to) => this.#isClosedToClient(from, to);
  }

  /**
   * Notes that the present folder of a node lacks what its member has promised since `copiedAt`.
   */
  suspect(node: SimNode, copiedAt: DiskPosition, term: number): void {
    const replacedAt = { term, index: this.#referee.commitIndex };
    if (node.folder.kind === 'forked') this.#forkedMembers.add(node.id);
    this.#suspects.set(node.machine, { node, folder: node.folder, copiedAt, replacedAt });
  }

  /** Why no store could have kept this invariant of safety; null if it had to. */
  excuseFor(invariant: string): string | null {
    return isExcusable(invariant) ? this.#excuse : null;
  }

  delivered({ from, to }: SimLink, message: RaftMessage): void {
    const suspect = this.#suspectAt(from);
    const peer = this.#find(to);
    if (suspect === undefined || peer === undefined || this.isWitness(peer, suspect.node)) return;
    // A node that repairs its log relies on every answer, and the other monitors see nothing that a
    // stranger does.
    const counts = countsForQuorum(message) || !peer.keepsVote || suspect.folder.isStranger;
    if (counts && !this.#refused.has(suspect.folder)) {
      this.#excuse ??= `${to} could not know that the folder of ${from} is wrong`;
    }
  }

  /** A process may end before its verdict is on the disk. */
  ended({ disk, folder }: SimNode): void {
    if (disk.mayNotHaveStored(DISK_FILE)) this.mayForget(folder);
  }

  mayForget(folder: SimFolder): void {
    this.#mayLackVerdict.add(folder);
  }

  restarted({ disk, folder, id }: SimNode, recovered: RecoveredNodeState): void {
    const mayLackVerdict = this.#mayLackVerdict.delete(folder);
    if (!this.#refused.has(folder) || readVerdict(disk.files, DATA_DIR) !== undefined) return;
    // An empty disk asks all members before it votes, so it needs no verdict.
    const needsVerdict =
      folder.kind === 'outdated' && !folder.isBeingSetAside && !isNodeStateEmpty(recovered);
    assert(mayLackVerdict || !needsVerdict, INVARIANTS.stores, () => id);
    this.#refused.delete(folder);
  }

  /** Whether a rehearsal's folder has halted an intact node, which then needs an operator. */
  isMisled({ folder, replica }: SimNode): boolean {
    const { cause, peer = '' } = replica?.halted ?? {};
    return folder.kind === 'own' && cause === 'older-disk' && this.#forkedMembers.has(peer);
  }

  /** Called after each turn of a node, before the other monitors see it. */
  checkVerdict(node: SimNode, { configuration, role }: RaftStatus): void {
    const { folder, id, replica } = node;
    const { cause, peer = '' } = replica?.halted ?? {};
    if (folder.kind === 'outdated') {
      assert(cause !== undefined || !this.#refused.has(folder), INVARIANTS.remembers, () => id);
      if (cause === 'older-disk') this.#refused.add(folder);
      if (role !== 'follower' && configuration.voters.length === 1) {
        this.#excuse ??= `the old folder of ${id} names no other voter`;
      }
    } else if (cause === 'older-disk') {
      const accuser = this.#suspectAt(peer)?.node;
      assert(
        accuser?.folder.kind !== 'forked' || !this.isWitness(node, accuser),
        INVARIANTS.ignoresFork,
        () => ({ id, peer }),
      );
    }
  }

  /** Whether `peer` runs, and can tell that the folder of `node` is wrong. */
  isWitness(peer: SimNode, node: SimNode): boolean {
    const hasPassedFork = ({ parts }: SimNode): boolean =>
      (parts?.replica.log.commitIndex ?? 0) >= node.folder.forkedAt;
    if (node.folder.kind === 'forked') {
      return !peer.folder.isStranger && hasPassedFork(peer) && hasPassedFork(node);
    }
    const seen = peer.parts === null ? undefined : this.#reports.get(peer.parts)?.get(node.id);
    const suspect = this.#suspectAt(node.machine);
    return seen !== undefined && suspect !== undefined && !isAtLeast(suspect.copiedAt, seen);
  }

  /**
   * An outdated folder is the member's own again once the leader has brought it beyond all that the
   * member has promised.
   */
  afterTurn(
    { folder, machine }: SimNode,
    { commitIndex, durableIndex, repairing, term }: RaftStatus,
  ): void {
    const replacedAt =
      folder.kind === 'outdated' ? this.#suspectAt(machine)?.replacedAt : undefined;
    if (replacedAt === undefined || repairing || term < replacedAt.term) return;
    if (Math.min(commitIndex, durableIndex) > replacedAt.index) folder.kind = 'own';
  }

  halted({ disk, folder, id }: SimNode, halt: Halt): void {
    const isAboutFiles = halt.cause === 'files-removed' || halt.cause === 'files-replaced';
    // A node with a wrong folder takes the others for wrong. They must serve again once it is gone,
    // which the run checks.
    const isAccused = this.#hasHadAccuser && halt.cause !== 'log-conflict';
    const hasReason = isAboutFiles
      ? disk.isDetached || disk.isCorrupted
      : isAccused || folder.kind !== 'own';
    assert(hasReason, 'a node with an intact disk does not halt', () => ({ id, halt }));
  }

  diverged({ folder, id }: SimNode, found: StateDivergence): void {
    assert(folder.isStranger, 'replicas find no difference between their states', () => ({
      id,
      found,
    }));
  }

  diskStepped({ folder, id, parts }: SimNode, { operation, path }: PendingSimDiskOperation): void {
    if (operation !== 'makeDir' || !SET_ASIDE_FOLDER.test(path) || parts === null) return;
    const { kind } = folder;
    const { commitIndex: index } = parts.replica.coreStatus();
    const [term] = parts.replica.terms(index, index);
    const isHeld =
      index === 0 || (term !== undefined && this.#referee.isCommitted({ index, term }));
    const isRefused =
      kind === 'outdated' || kind === 'forked' || (kind === 'own' && this.#hasHadAccuser);
    assert(isRefused && isHeld, 'a node sets aside only data that its cluster has', () => ({
      id,
      kind,
      index,
      term,
    }));

    this.#referee.diskLost(id);
    this.#refused.delete(folder);
    folder.isBeingSetAside = true;
  }

  #noteReport({ from, to }: SimLink, text: string): void {
    const sender = this.#find(from);
    const parts = this.#find(to)?.parts;
    const report = decodeDiskReport(text);
    if (
      report === null ||
      report.state === 'empty' ||
      sender?.folder.kind !== 'own' ||
      parts == null
    ) {
      return;
    }

    this.#reports.set(parts, (this.#reports.get(parts) ?? new Map()).set(from, report));
  }

  #suspectAt(machine: string): Suspect | undefined {
    const suspect = this.#suspects.get(machine);
    return suspect !== undefined &&
      suspect.node.folder === suspect.folder &&
      suspect.folder.kind !== 'own'
      ? suspect
      : undefined;
  }

  /** The model knows one history, so no client may reach a node outside it. */
  #isClosedToClient(from: string, to: string): boolean {
    return (
      this.#find(to)?.folder.isStranger === true &&
      this.#find(from) === undefined &&
      !this.#suspects.has(from)
    );
  }
}

/** Whether the message can help to elect a leader, to commit an entry or to confirm a read. */
function countsForQuorum(message: RaftMessage): boolean {
  if (message.type === 'vote-reply') return message.granted && !message.preVote;
  return message.type === 'vote-request' ? !message.preVote : message.type === 'append-reply';
}
