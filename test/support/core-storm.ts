/**
 * Bad weather for a CoreCluster: one seed decides every loss, delay, crash and pause. Afterwards it
 * must still work.
 */
import { assert } from '../../src/base/assert.ts';
import { asMillis, asNodeId, type NodeId } from '../../src/base/brand.ts';
import { createSeededRandom, type RandomSource } from '../../src/base/random.ts';
import type { RaftMessage } from '../../src/protocol/raft/messages.ts';
import { MembershipHistory } from '../../src/store/raft/log/membership-history.ts';
import type { MembershipChange } from '../../src/store/raft/members/change.ts';
import { CoreCluster, ELECTION_MS } from './core-cluster.ts';

type Action = () => void;

export interface StormReport {
  readonly committed: number;
  readonly terms: number;
  readonly reads: number;
  readonly crashes: number;
  readonly wipes: number;
  readonly changes: number;
}

/**
 * Which disks are lost: none; a minority at a time, the next only when the others are whole again;
 * or any, as long as one is left that has entries, which may end in no service.
 */
export type Wipes = 'none' | 'minority' | 'any';
/** Steps between two deliveries of hellos. */
const GREET_EVERY = 10;

export class CoreStorm {
  readonly cluster: CoreCluster;
  readonly #random: RandomSource;
  /** Directed links that deliver nothing: `n1>n2`. */
  readonly #cut = new Set<string>();
  readonly #paused = new Set<NodeId>();
  readonly #actions: { readonly weight: number; readonly run: Action }[];
  readonly #totalWeight: number;
  readonly #changesMembers: boolean;
  #proposed = 0;
  #crashes = 0;
  #wipes = 0;
  #changes = 0;

  /** With `leaseMs` most reads are by lease, and the weather is such as tries leases. */
  constructor(
    size: number,
    seed: number,
    leases: { readonly leaseMs?: number } = {},
    wipes: Wipes = 'none',
    changesMembers = false,
  ) {
    this.#random = createSeededRandom(seed).fork('storm');
    this.#changesMembers = changesMembers;
    const ids = Array.from({ length: size }, (_, place) => `n${place + 1}`);
    const limits = {
      appendEntries: this.#random.integer(1, 4),
      inflightAppends: this.#random.integer(1, 5),
      uncommittedEntries: 20,
      sendDelayMs: this.#random.integer(0, 2) * 5,
      busyWrites: 1,
    };

    this.cluster = new CoreCluster({
      ids,
      seed,
      quickDisks: this.#random.next() < 0.3,
      limits,
      ...leases,
      hellos: wipes !== 'none' || changesMembers,
    });

    this.cluster.accepts = (message) => !this.#cut.has(`${message.from}>${message.to}`);
    this.#actions = [
      ...this.#weather(),
      ...(leases.leaseMs === undefined ? [] : this.#leaseReads()),
    ];

    if (wipes !== 'none') this.#actions.push(...this.#lostDisks(wipes));
    if (changesMembers) this.#actions.push(...this.#memberChanges());
    this.#totalWeight = this.#actions.reduce((sum, { weight }) => sum + weight, 0);
    this.cluster.startAll(changesMembers || (wipes !== 'none' && this.#random.next() < 0.7));
  }

  run(steps: number): StormReport {
    for (let step = 0; step < steps; step += 1) {
      let pick = this.#random.next() * this.#totalWeight;
      const action = this.#actions.find(({ weight }) => {
        pick -= weight;
        return pick < 0;
      });
      action?.run();
      if (step % GREET_EVERY === 0) this.#greet();
    }
    return this.#report();
  }

  /**
   * Restarts are so many here that hellos one by one would leave no time for anything else; few of
   * them come late.
   */
  #greet(): void {
    const { wire } = this.cluster;
    for (const message of wire.filter(
      ({ type, to }) => type === 'hello' && !this.#paused.has(to),
    )) {
      const fate = this.#random.next();
      if (fate < 0.7) this.cluster.deliver(message);
      else if (fate < 0.95) this.cluster.drop(message);
    }
  }

  /**
   * Everything is repaired; within `limitMs` of virtual time there must be one leader, and all must
   * commit its word.
   */
  calm(limitMs: number): void {
    const { cluster } = this;
    this.#cut.clear();
    this.#paused.clear();
    for (const [id, { core }] of cluster.nodes) if (core === null) cluster.start(id);
    const end = cluster.now + limitMs;
    const marker = `calm ${this.#proposed}`;
    let proposed = false;
    while (!this.#allApplied(marker)) {
      assert(cluster.now < end, 'a healed cluster makes progress', () =>
        [...cluster.nodes.keys()].map((id) => cluster.status(id)),
      );
      this.#flow();
      const leader = cluster.leader();
      if (leader !== null && !proposed) proposed = cluster.propose(leader, marker).ok;
      if (proposed && leader !== null && !this.#holds(leader, marker)) proposed = false;
      this.#flow();
      cluster.advance(10);
      for (const { id } of cluster.up()) cluster.tick(id);
    }

    assert(cluster.openReads().length === 0, 'every read is granted or refused in the end', () =>
      cluster.openReads(),
    );
  }

  #report(): StormReport {
    const { cluster } = this;
    const terms = Math.max(...cluster.up().map(({ id }) => cluster.status(id).term), 0);
    return {
      committed: cluster.checker.commitIndex,
      terms,
      reads: cluster.granted.size,
      crashes: this.#crashes,
      wipes: this.#wipes,
      changes: this.#changes,
    };
  }

  /** All that is in flight arrives in order, and disks write, until nothing moves. */
  #flow(): void {
    const { cluster } = this;
    for (let rounds = 0; rounds < 10_000; rounds += 1) {
      const message = cluster.wire[0];
      const slow = cluster.up().find(({ unsynced }) => unsynced.length > 0);
      if (message === undefined && slow === undefined) return;
      if (slow !== undefined) cluster.persist(slow.id);
      if (message !== undefined) cluster.deliver(message);
    }
    assert(false, 'the exchange of messages ends');
  }

  #holds(id: NodeId, data: string): boolean {
    const { lastIndex } = this.cluster.status(id);
    return this.cluster.node(id).core?.entries(lastIndex, 1)[0]?.data === data;
  }

  /** By all members; who was removed may lag behind for ever. */
  #allApplied(marker: string): boolean {
    const leader = this.cluster.leader();
    if (leader === null) return false;
    const { learners, outgoing, voters } = this.cluster.status(leader).configuration;
    return [...voters, ...outgoing, ...learners]
      .map((id) => this.cluster.node(id))
      .every(
        ({ id, appliedIndex }) =>
          this.#holds(id, marker) && appliedIndex === this.cluster.status(id).lastIndex,
      );
  }

  /** Each storm has its own mixture, so that rare combinations become common in some. */
  #weather(): { weight: number; run: Action }[] {
    const often = (weight: number, run: Action) => ({ weight, run });
    const maybe = (weight: number, run: Action) => ({
      weight: this.#random.next() < 0.6 ? weight * this.#random.next() : 0,
      run,
    });

    return [
      often(30, () => this.#onWire((message) => this.cluster.deliver(message), 0.8)),
      often(12, () => this.#onNode((id) => this.cluster.persist(id))),
      often(8, () => this.#time(this.#random.integer(0, 30))),
      maybe(4, () => this.#time(this.#random.integer(0, 150))),
      often(3, () => this.#proposeSomewhere()),
      often(1, () => this.#onNode((id) => this.cluster.read(id))),
      often(0.5, () => this.#restartSomeone()),
      often(0.3, () => this.#cut.clear()),
      often(0.2, () => this.#paused.clear()),
      maybe(6, () => this.#onWire((message) => this.cluster.drop(message), 0)),
      maybe(6, () => this.#onWire((message) => this.cluster.hand(message), 0)),
      maybe(0.3, () => this.#crashSomeone()),
      maybe(0.5, () => this.#crashLeader()),
      maybe(1, () => this.#cut.add(`${this.#anyNode()}>${this.#anyNode()}`)),
      maybe(0.3, () => this.#isolateSomeone()),
      maybe(0.3, () => this.#paused.add(this.#anyNode())),
      maybe(0.5, () => this.#time(this.#random.integer(ELECTION_MS, 4 * ELECTION_MS))),
      maybe(1, () =>
        this.#onNode((id) => this.cluster.step(id, { type: 'peer-closed', peer: this.#anyNode() })),
      ),
      maybe(0.3, () =>
        this.#onNode((id) =>
          this.cluster.step(id, { type: 'transfer-leadership', to: this.#anyNode() }),
        ),
      ),
      maybe(0.3, () => this.#onNode((id) => this.cluster.step(id, { type: 'campaign' }))),
    ];
  }

  #leaseReads(): { weight: number; run: Action }[] {
    return [
      { weight: 12, run: () => this.#onLeaders((id) => this.cluster.read(id, 'lease')) },
      // Promises to withhold a vote travel beside the other answers.
      { weight: 15, run: () => this.#onWire((message) => this.cluster.deliver(message), 0.8) },
      { weight: 0.5, run: () => this.#onLeaders((id) => this.#isolate(id)) },
      {
        weight: 0.5,
        run: () =>
          this.#onLeaders((id) =>
            this.cluster.step(id, { type: 'transfer-leadership', to: this.#anyNode() }),
          ),
      },
      { weight: 0.5, run: () => this.#onNode((id) => this.#restart(id)) },
    ];
  }

  /** All nodes in the role of a leader, also deposed ones. */
  #onLeaders(act: (id: NodeId) => void): void {
    for (const { id } of this.cluster.up()) {
      if (!this.#paused.has(id) && this.cluster.status(id).role === 'leader') act(id);
    }
  }

  #restart(id: NodeId): void {
    this.#crashes += 1;
    this.cluster.crash(id);
    this.cluster.start(id);
  }

  #onWire(act: (message: RaftMessage) => void, inOrder: number): void {
    const { wire } = this.cluster;
    const place = this.#random.next() < inOrder ? 0 : this.#random.integer(0, wire.length);
    const message = wire[place];
    // A paused receiver's messages wait; nothing is as old as what a paused sender left behind.
    if (message !== undefined && !this.#paused.has(message.to)) act(message);
    if (wire.length > 400) wire.splice(0, 200);
  }

  #onNode(act: (id: NodeId) => void): void {
    const id = this.#anyNode();
    if (this.cluster.node(id).core !== null && !this.#paused.has(id)) act(id);
  }

  #time(ms: number): void {
    this.cluster.advance(ms);
    for (const { id } of this.cluster.up()) if (!this.#paused.has(id)) this.cluster.tick(id);
  }

  #proposeSomewhere(): void {
    const leaders = this.cluster
      .up()
      .filter(({ id }) => !this.#paused.has(id) && this.cluster.status(id).role === 'leader');
    const leader = leaders[this.#random.integer(0, leaders.length)];
    if (leader === undefined) return;
    this.#proposed += 1;
    this.cluster.propose(leader.id, `p${this.#proposed}`);
  }

  #crashSomeone(): void {
    this.#crashes += 1;
    this.cluster.crash(this.#anyNode());
  }

  /**
   * Others may still hold what it sent last, on fewer disks than a majority: the ground for figure
   * 8.
   */
  #crashLeader(): void {
    const leader = this.cluster.leader();
    if (leader === null) return;
    this.#crashes += 1;
    this.cluster.crash(leader);
    for (const { id } of this.cluster.up()) {
      this.cluster.step(id, { type: 'peer-closed', peer: leader });
    }
  }

  #restartSomeone(): void {
    const down = [...this.cluster.nodes.values()].filter(({ core }) => core === null);
    const chosen = down[this.#random.integer(0, down.length)];
    if (chosen !== undefined) this.cluster.start(chosen.id);
  }

  /**
   * Nodes are added with empty disks, promoted and removed, by all who believe to lead, in all
   * weathers.
   */
  #memberChanges(): { weight: number; run: Action }[] {
    const change = (make: (id: NodeId) => MembershipChange): void =>
      this.#onLeaders((id) => {
        if (this.cluster.changeMembers(id, make(this.#anyNode()), this.#random.next() < 0.5).ok) {
          this.#changes += 1;
        }
      });

    return [
      { weight: 40, run: () => this.#onWire((message) => this.cluster.deliver(message), 1) },
      { weight: 0.5, run: () => change((id) => ({ type: 'remove', id })) },
      { weight: 0.5, run: () => change((id) => ({ type: 'promote', id })) },
      { weight: 1, run: () => this.#addSomeone() },
    ];
  }

  #addSomeone(): void {
    const id = asNodeId(`n${this.cluster.nodes.size + 1}`);
    const staysLearner = this.#random.next() < 0.2;
    for (const leader of this.cluster
      .up()
      .filter((node) => this.cluster.status(node.id).role === 'leader')) {
      const change = { type: 'add', id, url: `ws://${id}`, staysLearner } as const;
      if (this.#paused.has(leader.id) || !this.cluster.changeMembers(leader.id, change).ok) {
        continue;
      }
      this.#changes += 1;
      if (!this.cluster.nodes.has(id)) this.cluster.createNode(id);
    }
  }

  /** A new disk takes an answer from every other node, so more has to arrive. */
  #lostDisks(wipes: Wipes): { weight: number; run: Action }[] {
    return [
      { weight: 40, run: () => this.#onWire((message) => this.cluster.deliver(message), 1) },
      { weight: 0.2, run: () => this.#wipeSomeone(wipes) },
    ];
  }

  #wipeSomeone(wipes: Wipes): void {
    const chosen = this.#anyNode();
    const others = [...this.cluster.nodes.values()].filter(({ id }) => id !== chosen);
    const whole = others.filter(({ disk }) => !disk.isEmpty && disk.hardState.repairFrom === null);
    const { size } = this.cluster.nodes;
    const isAllowed =
      wipes === 'any'
        ? others.some(({ disk }) => disk.entries.length > 0)
        : whole.length > size / 2 || (size === 2 && whole.length === 1);
    if (!isAllowed || !this.#leavesMajorities(new Set(whole.map(({ id }) => id)))) return;

    this.#wipes += 1;
    this.cluster.wipe(chosen);
    for (const { id } of this.cluster.up()) {
      this.cluster.step(id, { type: 'peer-closed', peer: chosen });
    }

    if (this.#random.next() < 0.7) this.cluster.start(chosen);
  }

  /**
   * Whether these are a majority of the voters of each configuration that some node has, and of
   * those before it.
   */
  #leavesMajorities(whole: ReadonlySet<NodeId>): boolean {
    if (!this.#changesMembers) return true;
    const halves = [...this.cluster.nodes.values()].flatMap(({ core, disk }) => {
      const { outgoing, voters } =
        core?.configuration ??
        new MembershipHistory(this.cluster.configuration, disk.entries).current;
      return outgoing.length === 0 ? [voters] : [voters, outgoing];
    });
    return halves.every((half) => 2 * half.filter((id) => whole.has(id)).length > half.length);
  }

  #isolateSomeone(): void {
    this.#isolate(this.#anyNode());
  }

  #isolate(lonely: NodeId): void {
    for (const id of this.cluster.nodes.keys()) {
      this.#cut.add(`${lonely}>${id}`);
      this.#cut.add(`${id}>${lonely}`);
    }
  }

  #anyNode(): NodeId {
    const ids = [...this.cluster.nodes.keys()];
    const id = ids[this.#random.integer(0, ids.length)];
    if (id === undefined) throw new Error('a cluster has nodes');
    return id;
  }
}

export const CALM_LIMIT_MS = asMillis(20_000);
