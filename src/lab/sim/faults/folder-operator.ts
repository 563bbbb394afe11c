import { assert } from '../../../base/assert.ts';
import type { NodeId } from '../../../base/brand.ts';
import type { RandomSource } from '../../../base/random.ts';
import { encodeKvCommand } from '../../../store/kv/command-text.ts';
import type { DiskPosition } from '../../../store/net/peers/disk-messages.ts';
import type { SimCluster } from '../machine/cluster.ts';
import { type SimNode, simDeadlineFromNow } from '../machine/node.ts';
import { type FolderKind, SimFolder } from '../machine/sim-folder.ts';

const POLL_MS = 100;
/** The file watch looks twice a second, by a clock that may run at less than half its rate. */
const NOTICE_MS = 3_000;
const ROLLED_BACK_MS = 1_000;
/** Longer than every timeout of the guard. */
const LONG_SILENCE_MS = 7_000;
const REHEARSED_TERM_MS = 150;
const MAX_REHEARSED_WRITES = 40;

type Later = (delayMs: number, run: () => void) => void;

const highest = (nodes: readonly SimNode[], of: 'term' | 'lastIndex'): number =>
  Math.max(...nodes.map(({ parts }) => parts?.replica.coreStatus()[of] ?? 0));

/** Nodes can tell two lives apart only once their disks hold the ids. */
const hasLife = ({ parts }: SimNode): boolean => parts?.status().life !== undefined;

/**
 * A copy of a folder may hold an id that was lost with the original, before any peer had stored it.
 */
const haveOtherLives = (a: SimNode, b: SimNode): boolean =>
  hasLife(a) && hasLife(b) && a.parts?.status().life !== b.parts?.status().life;

/**
 * Does to data folders what operators and machines do by mistake: restores old copies, starts
 * clones, swaps two folders, and boots without the volume. The faults in kinds/folder.ts call it.
 * At the end of a run, `stopWrongNodes` and then `returnFolders` put things right.
 */
export class FolderOperator {
  readonly #cluster: SimCluster;
  readonly #random: RandomSource;
  readonly #later: Later;
  readonly #note: (who: string, what: string) => void;
  readonly #copies = new Map<NodeId, SimFolder[]>();
  /** The folders that belong on a machine and are not mounted there. */
  readonly #volumes = new Map<SimNode, SimFolder>();
  readonly #strangers = new Set<SimNode>();

  constructor(
    cluster: SimCluster,
    random: RandomSource,
    later: Later,
    note: (who: string, what: string) => void,
  ) {
    this.#cluster = cluster;
    this.#random = random;
    this.#later = later;
    this.#note = note;
  }

  /** Takes a snapshot of the volume, whether the node runs or not. */
  copy(node: SimNode): void {
    if (!this.#isPlain(node)) return;
    this.#cluster.folders.watchReports();
    this.#copies.set(node.id, [...(this.#copies.get(node.id) ?? []), node.folder.copy()]);
  }

  /**
   * `age` in [0, 1) chooses one of the node's copies. With `keepsFlag`, a copy of the first start
   * gets --new-cluster again.
   */
  restore(node: SimNode, age: number, downMs: number, keepsFlag: boolean): void {
    const copy = this.#copyOf(node, age);
    if (copy === null || !this.#isPlain(node) || !this.#cluster.canLoseDisks([node.id])) return;
    const isUnused = copy.durability.reach.term === 0;
    this.#install(node, copy, isUnused && !copy.isOfFirstStart ? 'own' : 'outdated');
    const isFlagged = keepsFlag && isUnused && copy.isOfFirstStart;
    this.#later(downMs, () =>
      isFlagged && node.folder === copy ? node.startAsNew(true) : node.start(),
    );
  }

  /**
   * Takes `nodes`, which may be a majority, back by a second in which the `absent` nodes are down.
   * Once the old disks have been refused, the other nodes hang or reboot for a long time, and the
   * absent ones return.
   */
  rollBack(
    nodes: readonly SimNode[],
    absent: readonly SimNode[],
    silence: 'hang' | 'reboot',
  ): void {
    const cluster = this.#cluster;
    const isReady = (): boolean =>
      nodes.every((node) => this.#isPlain(node) && node.hasEntries) &&
      cluster.canLoseDisks(nodes.map(({ id }) => id));

    const areRefused = (): boolean =>
      nodes.every(({ replica }) => replica?.halted?.cause === 'older-disk');
    const silenceWitnesses = (): void => {
      for (const witness of [...cluster.nodes.values()].filter(
        (node) => !nodes.includes(node) && !absent.includes(node),
      )) {
        if (silence === 'hang') witness.pause();
        else witness.crash('it reboots');
        this.#later(LONG_SILENCE_MS, () =>
          silence === 'hang' ? witness.resume() : witness.start(),
        );
      }
      for (const node of absent) node.start();
    };

    const restore = (copies: ReadonlyMap<SimNode, SimFolder>): void => {
      for (const [node, copy] of copies) this.#install(node, copy, 'outdated');
      for (const node of nodes) node.start();
      this.#when(areRefused, silenceWitnesses);
    };

    this.#when(isReady, () => {
      cluster.folders.watchReports();
      for (const node of absent) node.crash();
      const copies = new Map(nodes.map((node) => [node, node.folder.copy()]));
      this.#later(ROLLED_BACK_MS, () => this.#when(isReady, () => restore(copies)));
    });
  }

  /**
   * Starts a copy on a second machine. Unless its node.json names its new address, the peers cannot
   * reach it.
   */
  clone(node: SimNode, age: number, hasOwnAddress: boolean, forMs: number): void {
    const copy = this.#copyOf(node, age);
    const machine = `${node.id}-clone`;
    if (copy === null || [...this.#strangers].some((other) => other.machine === machine)) return;

    const { folders, network } = this.#cluster;
    copy.kind = 'clone';
    const clone = this.#cluster.createStranger(node.id, copy, {
      network,
      machine,
      host: hasOwnAddress ? machine : node.id,
    });

    folders.suspect(clone, copy.durability.reach, 0);
    this.#note(machine, 'starts with a copy of the folder');
    this.#run([clone], forMs);
  }

  swap(a: SimNode, b: SimNode, forMs: number): void {
    if (![a, b].every((node) => this.#isPlain(node) && node.hasEntries)) return;
    for (const node of [a, b]) {
      this.#volumes.set(
        node,
        this.#cluster.exchangeFolder(node, new SimFolder(node.id), 'its folder is swapped'),
      );
    }

    for (const [node, other] of [
      [a, b],
      [b, a],
    ] as const) {
      const folder = this.#volumes.get(other) ?? node.folder;
      folder.kind = 'misplaced';
      this.#cluster.exchangeFolder(node, folder, 'its folder is swapped');
      node.start();
    }

    this.#later(forMs, () => this.#mountVolumes([a, b]));
  }

  /**
   * The machine boots with an empty folder, which the leader may fill, and later boots again with
   * its volume.
   */
  unmount(node: SimNode, downMs: number, forMs: number): void {
    if (!this.#isPlain(node) || !this.#cluster.canLoseDisks([node.id])) return;
    this.#cluster.folders.watchReports();
    this.#volumes.set(
      node,
      this.#cluster.exchangeFolder(node, new SimFolder(node.id), 'it boots without its volume'),
    );
    this.#cluster.referee.diskLost(node.id);
    this.#later(downMs, () => node.start());
    this.#later(downMs + forMs, () => this.#mountVolumes([node]));
  }

  /**
   * Takes the volume from under a running node. The node must notice, and is then started again
   * with it.
   */
  detach(node: SimNode): void {
    const { life, parts } = node;
    if (node.state !== 'up' || !this.#isPlain(node)) return;

    node.disk.detach();
    this.#later(NOTICE_MS, () => {
      if (node.life !== life || node.state === 'paused') return;
      assert(
        parts?.replica.halted !== null,
        'a node notices that its files are gone',
        () => node.id,
      );
      node.crash('its volume is mounted again');
      node.start();
    });
  }

  /**
   * All machines boot without their volumes, and begin a new life. It has `elections` more leaders,
   * which raises its term. Then the volumes return, one every `gapMs`.
   */
  unmountAll(elections: number, gapMs: number): void {
    const nodes = [...this.#cluster.nodes.values()];
    if (!nodes.every((node) => this.#isPlain(node) && node.keepsVote && hasLife(node))) {
      this.#later(POLL_MS, () => this.unmountAll(elections, gapMs));
      return;
    }

    for (const node of nodes) {
      const empty = new SimFolder(node.id);
      empty.kind = 'other-life';
      this.#volumes.set(
        node,
        this.#cluster.exchangeFolder(node, empty, 'it boots without its volume'),
      );
    }

    for (const node of nodes) node.start();
    this.#liveAnotherLife(nodes, elections, gapMs);
  }

  /**
   * A copy of the whole cluster runs by itself for `forMs`, and takes writes. Then `node` gets its
   * folder from that copy.
   *
   * The nodes of `newDisks` lose their disks meanwhile, one after the other. That rehearsal is the
   * hardest to tell from the real cluster: it stays in the same term, its log is longer, and the
   * real leader is down when its folder arrives.
   */
  rehearse(node: SimNode, forMs: number, newDisks: readonly SimNode[]): void {
    const cluster = this.#cluster;
    const originals = cluster.members;
    if (!originals.every((each) => this.#isPlain(each) && each.hasEntries)) {
      this.#later(POLL_MS, () => this.rehearse(node, forMs, newDisks));
      return;
    }

    cluster.folders.watchReports();
    const copiedAt = node.folder.durability.reach;
    const network = cluster.createOtherNetwork(`rehearsal at ${cluster.queue.now}`);
    const cast = originals.map(({ id, folder }) => {
      const copy = folder.copy();
      copy.kind = 'forked';
      return cluster.createStranger(id, copy, { network, machine: id, host: id });
    });

    this.#run(cast, forMs);
    const keepsPace = newDisks.length > 0;
    const waiting = [...newDisks];
    const step = (): void => {
      const lag = (of: 'term' | 'lastIndex'): number => highest(originals, of) - highest(cast, of);
      this.#rehearseWrites(
        cast,
        keepsPace ? Math.min(MAX_REHEARSED_WRITES, lag('lastIndex') + MAX_REHEARSED_WRITES) : 1,
      );
      if (!keepsPace || lag('term') > 0) this.#changeLeader(cast);
      else if (lag('term') < 0) this.#changeLeader(originals);
      if (waiting[0] !== undefined && this.#replaceDisk(waiting[0])) waiting.shift();
    };

    for (let atMs = REHEARSED_TERM_MS; atMs < forMs; atMs += REHEARSED_TERM_MS) {
      this.#later(atMs, step);
    }

    this.#later(forMs, () => {
      const folder = cast.find(({ id }) => id === node.id)?.folder;
      if (folder === undefined || !this.#isPlain(node) || !cluster.canLoseDisks([node.id])) return;
      this.#install(node, folder, 'forked', copiedAt);
      node.start();
      for (const other of keepsPace ? originals.filter((each) => each !== node) : []) {
        other.crash();
        this.#later(newDisks.includes(other) ? 0 : NOTICE_MS, () => other.start());
      }
    });
  }

  /**
   * Whether a member has an outdated folder that the cluster should replace by itself, since all
   * other members know better.
   */
  get expectsRefill(): boolean {
    const { committedMembers, folders, nodes } = this.#cluster;
    const all = committedMembers.flatMap((id) => nodes.get(id) ?? []);
    const canJudge = (peer: SimNode, node: SimNode): boolean =>
      peer.folder.kind === 'own' &&
      !folders.isMisled(peer) &&
      folders.isWitness(peer, node) &&
      !haveOtherLives(peer, node);

    return all.some(
      (node) =>
        node.folder.kind === 'outdated' &&
        all.every((peer) => peer === node || canJudge(peer, node)),
    );
  }

  lacksVolume(node: SimNode): boolean {
    return this.#volumes.has(node);
  }

  stopStrangers(): void {
    for (const stranger of this.#strangers) stranger.crash();
    this.#strangers.clear();
  }

  /**
   * Stops the nodes with a wrong folder, and returns them. Until `returnFolders`, they do not
   * start.
   */
  stopWrongNodes(): readonly SimNode[] {
    const wrong = [...this.#cluster.nodes.values()].filter(({ folder }) => folder.kind !== 'own');
    for (const node of wrong) node.disable('its folder is wrong');
    return wrong;
  }

  /**
   * Runs `trust` on the intact nodes that a rehearsal's folder has halted. It looks again later,
   * since some may still be starting.
   */
  trustMisledNodes(forMs = NOTICE_MS): void {
    const { folders, nodes, queue } = this.#cluster;
    for (const node of nodes.values()) {
      if (folders.isMisled(node)) {
        node.enter(
          node.life,
          () => void node.parts?.trustDisk().catch((error) => queue.fail(error)),
        );
      }
    }
    if (forMs > 0) queue.after(POLL_MS, () => this.trustMisledNodes(forMs - POLL_MS));
  }

  /** Gives each of these nodes its volume if that is still current, and otherwise an empty disk. */
  returnFolders(nodes: readonly SimNode[]): void {
    this.#mountVolumes(nodes);
    for (const node of nodes) {
      if (node.folder.kind !== 'own') this.#cluster.replaceDisk(node);
      node.enable();
    }
  }

  #liveAnotherLife(nodes: readonly SimNode[], elections: number, gapMs: number): void {
    if (!nodes.every(hasLife)) {
      this.#later(POLL_MS, () => this.#liveAnotherLife(nodes, elections, gapMs));
    } else if (elections > 0) {
      this.#changeLeader(nodes);
      this.#later(POLL_MS, () => this.#liveAnotherLife(nodes, elections - 1, gapMs));
    } else {
      for (const [place, node] of nodes.entries()) {
        this.#later(place * gapMs, () => this.#mountVolumes([node]));
      }
    }
  }

  #when(isReady: () => boolean, run: () => void): void {
    if (isReady()) run();
    else this.#later(POLL_MS, () => this.#when(isReady, run));
  }

  #rehearseWrites(cast: readonly SimNode[], count: number): void {
    const leader = cast.find(({ parts }) => parts?.replica.isLeader);
    const put = (value: string): string =>
      encodeKvCommand({ type: 'put', key: 'rehearsed', value, request: null });
    for (let left = count; left > 0; left -= 1) {
      leader?.parts?.replica.propose(
        put(`${this.#cluster.queue.now} ${left}`),
        simDeadlineFromNow(leader.clock, NOTICE_MS),
        (outcome) => {
          if (outcome.ok) {
            for (const { folder } of cast) {
              folder.forkedAt = Math.min(folder.forkedAt, outcome.at.index);
            }
          }
        },
      );
    }
  }

  /** Returns false if the cluster cannot spare the disk yet. */
  #replaceDisk(node: SimNode): boolean {
    const cluster = this.#cluster;
    if (!this.#isPlain(node) || !cluster.isFilled() || !cluster.canLoseDisks([node.id])) {
      return false;
    }
    cluster.replaceDisk(node);
    node.start();
    return true;
  }

  #changeLeader(nodes: readonly SimNode[]): void {
    const successor = nodes[this.#random.integer(0, nodes.length)];
    const leader = nodes.find(({ parts }) => parts?.replica.coreStatus().role === 'leader');
    if (successor === undefined) return;
    if (leader === undefined) successor.parts?.replica.campaign();
    else leader.parts?.replica.transferLeadership(successor.id);
  }

  #mountVolumes(nodes: readonly SimNode[]): void {
    const mounts = nodes.flatMap((node) => {
      const volume = this.#volumes.get(node);
      return volume === undefined ? [] : [{ node, volume }];
    });

    const isSuperseded = ({ folder }: SimNode): boolean =>
      !folder.isStranger && folder.kind !== 'misplaced' && folder.durability.reach.term > 0;
    for (const { node } of mounts) node.crash('its volume is mounted again');
    const superseded = nodes.filter(isSuperseded);
    for (const { node, volume } of mounts) {
      this.#volumes.delete(node);
      if (superseded.includes(node)) {
        this.#install(node, volume, 'outdated');
      } else {
        volume.kind = 'own';
        this.#cluster.exchangeFolder(node, volume, 'its volume is mounted again');
      }
    }

    for (const { node } of mounts) node.start();
  }

  /** Gives a node a folder that lacks some of its promises. */
  #install(
    node: SimNode,
    folder: SimFolder,
    kind: FolderKind,
    copiedAt: DiskPosition = folder.durability.reach,
  ): void {
    folder.kind = kind;
    const replaced = this.#cluster.exchangeFolder(node, folder, 'its folder is replaced');
    this.#cluster.referee.diskLost(node.id);
    this.#cluster.folders.suspect(node, copiedAt, replaced.durability.reach.term);
    this.#note(
      node.id,
      `gets a folder (${kind}) from term ${copiedAt.term}, index ${copiedAt.index}`,
    );
  }

  #run(strangers: readonly SimNode[], forMs: number): void {
    for (const stranger of strangers) {
      this.#strangers.add(stranger);
      stranger.start();
      this.#later(forMs, () => this.#strangers.delete(stranger) && stranger.crash());
    }
  }

  #copyOf({ id }: SimNode, age: number): SimFolder | null {
    const copies = this.#copies.get(id) ?? [];
    return copies[Math.floor(age * copies.length)]?.copy() ?? null;
  }

  /** One mistake at a time befalls a machine. */
  #isPlain(node: SimNode): boolean {
    return (
      node.folder.kind === 'own' &&
      !node.disk.isCorrupted &&
      !node.disk.isDetached &&
      !this.#volumes.has(node)
    );
  }
}
