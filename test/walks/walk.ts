/**
 * One short random walk on the real core: a few coarse actions from the middle of a member change,
 * then a check of progress. CoreCluster checks Raft's invariants after every step.
 */
import { assert } from '../../src/base/assert.ts';
import { asLogIndex, asNodeId, type NodeId } from '../../src/base/brand.ts';
import { createSeededRandom, type RandomSource } from '../../src/base/random.ts';
import { listMemberIds } from '../../src/protocol/raft/quorum.ts';
import { ELECTION_MS, HEARTBEAT_MS } from '../support/core-cluster.ts';
import { add, begin, listStarts } from './starts.ts';
import { TICK_MS, type World } from './world.ts';

export const STARTS = listStarts();
const WEIGHTED_STARTS = STARTS.flatMap((starts) =>
  Array.from({ length: starts[0]?.kind.weight ?? 1 }, () => starts),
);
const MAX_PHASES = 5;
const ALL_WAVES = 20;
const PROGRESS_MS = 40 * ELECTION_MS;

type Action = (id: NodeId, other: NodeId) => void;
/** In a name, A and B stand for the two nodes that are drawn. */
type Actions = Readonly<Record<string, Action>>;

/** Returns what the walk of this seed did and what it violated; null if everything held. */
export function walk(seed: number): string | null {
  const steps: string[] = [];
  try {
    new Walk(seed, steps).run();
    return null;
  } catch (error) {
    return `${error instanceof Error ? error.message : error}\nwalk ${seed}: ${steps.join('; ')}`;
  }
}

class Walk {
  readonly #random: RandomSource;
  readonly #world: World;
  readonly #steps: string[];
  readonly #faults: { readonly name: string; readonly end: () => void; readonly phases: number }[] =
    [];
  #recent: readonly NodeId[] = [asNodeId('n1')];
  #lostDisks = 0;
  /**
   * Until then a leader may trust answers to an unfinished removal. A disk lost meanwhile could be
   * that of the last voter.
   */
  #answersHoldUntil = 0;

  constructor(seed: number, steps: string[]) {
    this.#random = createSeededRandom(seed).fork('walk');
    const start = this.#pick(this.#pick(WEIGHTED_STARTS));
    this.#steps = steps;
    const hasLeases = this.#chance(0.5);
    steps.push(
      `${start.kind.name}, ${start.size} voters, step ${start.step}${hasLeases ? ', with leases' : ''}`,
    );
    this.#world = begin(start, seed, hasLeases);
  }

  run(): void {
    const world = this.#world;
    const groups = [
      this.#lostDisk(),
      this.#linkFaults(),
      this.#stalls(),
      this.#elections(),
      this.#requests(),
    ];

    // Each walk draws from two or three groups only, so that a certain sequence of actions is
    // common in some walks.
    const drawn = [this.#chance(0.4) ? this.#lostDisk() : this.#pick(groups), this.#pick(groups)];
    if (this.#chance(0.3)) drawn.push(this.#pick(groups));
    const remembersMembers = this.#chance(0.5);
    if (remembersMembers) this.#steps.push('nodes remember their members');
    for (let left = this.#random.integer(1, MAX_PHASES + 1); left > 0; left -= 1) {
      if (remembersMembers) world.rememberMembers();
      do this.#act(...this.#pick(Object.entries(this.#pick(drawn))));
      while (this.#chance(0.25));
      const waves = this.#pick([0, 1, 2, ALL_WAVES]);
      const ms = this.#pick(
        left === 1 ? [HEARTBEAT_MS, 2 * ELECTION_MS] : [0, 0, HEARTBEAT_MS, 2 * ELECTION_MS],
      );
      this.#steps.push(`${waves} waves, ${ms} ms`);
      for (let wave = 0; wave < waves && world.wave(); wave += 1);
      this.#wait(ms);
      for (const leader of world.leaders) world.cluster.read(leader, 'lease');
      this.#endFaults(left === 1);
    }

    this.#expectProgress();
  }

  #act(name: string, action: Action): void {
    const { ids } = this.#world;
    // Histories that matter return to the same few nodes.
    const id = this.#pick(this.#chance(0.4) ? this.#recent : ids);
    const other = this.#pick(ids.filter((each) => each !== id));
    this.#recent = name.includes('B') ? [id, other] : [id];
    this.#steps.push(name.replace('A', id).replace('B', other));
    action(id, other);
  }

  #linkFaults(): Actions {
    const world = this.#world;
    const cut = (id: NodeId, others: readonly NodeId[]): void => {
      for (const other of others) world.cutLink(id, other);
      this.#endLater(`the cut of ${id}`, () => {
        for (const other of others) world.restoreLink(id, other);
      });
    };

    return {
      'hold A>B': (from, to) => this.#mark(world.held, `${from}>${to}`),
      'cut A from B': (id, other) => cut(id, [other]),
      'isolate A': (id) => cut(id, this.#othersOf(id)),
    };
  }

  #stalls(): Actions {
    const world = this.#world;
    return {
      'hang the disk of A': (id) => this.#mark(world.hung, id),
      'fill the disk of A': (id) => {
        world.setFull(id, true);
        this.#endLater(`the full disk of ${id}`, () => world.setFull(id, false));
      },
      'pause A': (id) => this.#mark(world.paused, id),
    };
  }

  #lostDisk(): Actions {
    const world = this.#world;
    return {
      'wipe A': (id) => {
        if (!world.canLoseDisk(id) || world.cluster.now <= this.#answersHoldUntil) return;
        this.#lostDisks += 1;
        world.cluster.wipe(id);
        world.restart(id);
      },
    };
  }

  #elections(): Actions {
    const world = this.#world;
    return {
      'restart A': (id) => world.restart(id),
      'time out A': (id) => this.#timeOut(id),
      'time out A, whose request for a vote reaches only B': (id, other) => {
        this.#timeOut(id);
        world.wave();
        world.wave();
        const late = this.#othersOf(id).filter((to) => to !== other);
        this.#mark(world.held, ...late.map((to) => `${id}>${to}`));
        world.wave();
      },
    };
  }

  #requests(): Actions {
    const world = this.#world;
    return {
      write: () => {
        for (const leader of world.leaders) {
          world.cluster.propose(leader, `write ${this.#steps.length}`);
        }
      },
      'remove A, or add a node': (id) => (this.#chance(0.7) ? this.#remove(id) : this.#add()),
    };
  }

  #othersOf(id: NodeId): readonly NodeId[] {
    return this.#world.ids.filter((other) => other !== id);
  }

  #mark<T extends string>(set: Set<T>, ...values: readonly T[]): void {
    for (const value of values) set.add(value);
    this.#endLater(values.join(), () => {
      for (const value of values) set.delete(value);
    });
  }

  #endLater(name: string, end: () => void): void {
    this.#faults.push({ name, end, phases: this.#pick([1, 2, MAX_PHASES, MAX_PHASES]) });
  }

  #endFaults(endsAll: boolean): void {
    for (const fault of this.#faults.splice(0)) {
      if (fault.phases > 1 && !endsAll) {
        this.#faults.push({ ...fault, phases: fault.phases - 1 });
      } else {
        this.#steps.push(`end ${fault.name}`);
        fault.end();
      }
    }
  }

  #remove(id: NodeId): void {
    const world = this.#world;
    const { cluster } = world;
    // The leader asks the other voters first.
    for (const leader of world.leaders) cluster.changeMembers(leader, { type: 'remove', id });
    world.flow();
    for (const leader of world.leaders) {
      if (!cluster.changeMembers(leader, { type: 'remove', id }).ok) {
        this.#answersHoldUntil = cluster.now + 2 * ELECTION_MS;
      }
    }
  }

  #add(): void {
    const { cluster, leaders } = this.#world;
    const id = asNodeId(`n${cluster.nodes.size + 1}`);
    cluster.createNode(id);
    for (const leader of leaders) cluster.changeMembers(leader, add(id));
  }

  /**
   * No node has heard a leader for an election timeout, and this one notices first. A leader steps
   * down.
   */
  #timeOut(id: NodeId): void {
    const { cluster, paused } = this.#world;
    if (cluster.node(id).core === null || paused.has(id)) return;
    this.#world.wave();
    cluster.advance(ELECTION_MS);
    if (cluster.status(id).role === 'leader') cluster.tick(id);
    cluster.step(id, { type: 'campaign' });
  }

  #wait(ms: number): void {
    for (let left = ms; left > 0; left -= TICK_MS) {
      this.#world.pass(Math.min(left, TICK_MS));
      this.#world.flow();
    }
  }

  /**
   * All members must apply one more entry and have whole disks. An operator starts a node that was
   * down once it is in some log, and may shut down a removed one. In a part of the walks, a round
   * trip takes longer than a heartbeat.
   */
  #expectProgress(): void {
    const world = this.#world;
    const { cluster } = world;
    const isDistant = this.#chance(0.2);
    const stopsRemoved = this.#lostDisks <= 1 && this.#chance(0.5);
    this.#steps.push(
      `heal${isDistant ? ', at a distance' : ''}${stopsRemoved ? ', stop removed nodes' : ''}`,
    );

    let written: { readonly index: number; readonly term: number } | null = null;
    for (const end = cluster.now + PROGRESS_MS; ;) {
      if (isDistant) world.wave();
      else world.flow();
      this.#operate(stopsRemoved);
      const leader = cluster.leader();
      if (leader !== null && written?.term !== cluster.core(leader).term) {
        const result = cluster.propose(leader, 'last');
        written = result.ok ? result.at : null;
        if (!isDistant) world.flow();
      }
      if (leader !== null && written !== null && this.#haveAllApplied(leader, written.index)) {
        return;
      }
      assert(cluster.now < end, 'a healed cluster makes progress', () =>
        cluster.up().map(({ id }) => this.#describe(id)),
      );
      const next = Math.min(...cluster.up().map(({ core }) => core?.deadline ?? 0)) - cluster.now;
      world.pass(isDistant ? HEARTBEAT_MS : Math.min(Math.max(next, 1), ELECTION_MS));
    }
  }

  #operate(stopsRemoved: boolean): void {
    const { cluster } = this.#world;
    const cores = cluster.up().flatMap(({ core }) => core ?? []);
    const committed = cores.filter((core) => core.areMembersCommitted);
    for (const { core, id } of cluster.nodes.values()) {
      const isRemoved =
        stopsRemoved && committed.some(({ configuration }) => configuration.removed?.includes(id));
      if (isRemoved && core !== null) this.#world.stop(id);
      if (isRemoved || core !== null) continue;
      // A change that only a deposed leader has is about to be dropped.
      const leader = cluster.leader();
      const deciding =
        leader === null ? cores.filter((each) => each.lastIndex > 0) : [cluster.core(leader)];
      const newest = deciding
        .toSorted(
          (a, b) =>
            (a.termAt(a.lastIndex) ?? 0) - (b.termAt(b.lastIndex) ?? 0) ||
            a.lastIndex - b.lastIndex,
        )
        .at(-1);
      if (newest !== undefined && listMemberIds(newest.configuration).includes(id)) {
        cluster.start(id);
      }
    }
  }

  #haveAllApplied(leader: NodeId, index: number): boolean {
    const { cluster } = this.#world;
    const { areMembersCommitted, configuration } = cluster.core(leader);
    const hasApplied = (id: NodeId): boolean => {
      const { appliedIndex, core } = cluster.node(id);
      return core !== null && appliedIndex >= asLogIndex(index) && !cluster.status(id).repairing;
    };
    return (
      areMembersCommitted &&
      configuration.outgoing.length === 0 &&
      listMemberIds(configuration).every(hasApplied)
    );
  }

  #describe(id: NodeId): string {
    const { commitIndex, configuration, lastIndex, lastTerm, repairing, role, term, waitsFor } =
      this.#world.cluster.status(id);
    const state = waitsFor ?? (repairing ? 'repairing' : 'whole');
    const { outgoing, voters } = configuration;
    return `${id}: ${role} of term ${term}, log ${lastIndex}/${lastTerm}, commit ${commitIndex}, voters ${voters}/${outgoing}, ${state}`;
  }

  #pick<T>(choices: readonly T[]): T {
    const choice = choices[this.#random.integer(0, choices.length)];
    assert(choice !== undefined, 'there is a choice');
    return choice;
  }

  #chance(probability: number): boolean {
    return this.#random.next() < probability;
  }
}
