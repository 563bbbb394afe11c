/**
 * One seed of `recover --live` or `restore --live`. Disks are lost, perhaps during a member change,
 * and programs keep writing. Operators then race through partitions, crashes and disk errors, or
 * are interrupted after every step. After that, one repeated command must bring everything back,
 * and another must change nothing. Old machines boot later, and must stop no client.
 */
import { asNodeId } from '../../../src/base/brand.ts';
import { sleep } from '../../../src/base/clock.ts';
import type { ClusterClient } from '../../../src/client/cluster-client.ts';
import type { NodeConnection } from '../../../src/client/connection/connection.ts';
import { createSimNodeIds, simUrlOf } from '../../../src/lab/sim/machine/node-settings.ts';
import type { SimFolder } from '../../../src/lab/sim/machine/sim-folder.ts';
import { parseRpcResult } from '../../../src/protocol/calls/check.ts';
import { listMemberIds } from '../../../src/protocol/raft/quorum.ts';
import { OldClient } from './old-client.ts';
import { BACKUP_KEYS, type Command, operate } from './operator.ts';
import { type Machine, World } from './world.ts';

/** No old cluster of a run reaches this revision, and every new one begins above it. */
const NEW_REVISIONS = 1_000_000;

/**
 * From this seed on, a client lives through the change. Waiting for the end of its lease makes a
 * run longer.
 */
export const FIRST_SEED_WITH_OLD_CLIENT = 101;

const LAST_ATTEMPT_MS = 30_000;
/** More calls than a command makes. */
const ALL_CALLS = 100;

const has = ({ replica }: Machine, key: string): boolean => replica?.machine.get(key) != null;
const isInNewCluster = ({ replica }: Machine): boolean =>
  (replica?.machine.revision ?? 0) > NEW_REVISIONS;

export class RecoveryRun {
  readonly world: World;
  /** A `restore` becomes a `replace` once the operator has followed its advice. */
  #command: Command;
  /** The acknowledged keys that must be there at the end. */
  #keys: string[] = [];
  /** Those among them that the old cluster has acknowledged. `--replace` gives them up. */
  readonly #oldKeys = new Set<string>();
  #highestRevision = 0;
  /**
   * When the programs begin to write to the store that has started from empty disks. Until then,
   * they expect the lost one.
   */
  #writesFrom = 0;
  #attempts = 0;
  #operators = 0;
  #hasRestored = false;
  readonly #lostVolumes = new Map<Machine, SimFolder>();
  readonly #hasOldClient: boolean;

  constructor(seed: number) {
    this.world = new World(seed);
    this.#hasOldClient = seed >= FIRST_SEED_WITH_OLD_CLIENT;
    this.#command = this.world.pick(['recover', 'recover', 'restore', 'restore', 'replace']);
  }

  /** Resolves with whether a new cluster has begun. Rejects with the violated invariant. */
  async run(): Promise<boolean> {
    const { world } = this;
    const ids = createSimNodeIds(world.pick([1, 2, 3, 3, 3, 4, 4, 5]));
    for (const id of ids) void this.#write(world.add(id, ids, false));
    await world.until(
      'the first writes succeed',
      () => this.#keys.length > 2 && this.#serving.length === ids.length,
    );

    const oldClient = this.#hasOldClient ? new OldClient(world) : null;
    await oldClient?.begin();
    if (this.#command === 'recover') await this.#loseMost();
    else await (this.#command === 'restore' ? this.#loseAll() : this.#loseOne());
    if (world.chance(0.25)) {
      await this.#interruptEveryStep();
    } else {
      for (let rounds = world.random.integer(1, 4); rounds > 0; rounds -= 1) await this.#struggle();
    }

    await this.#finish();
    const isNew = this.#serving.some(isInNewCluster);
    if (isNew) await oldClient?.expectRefusals();
    oldClient?.stop();
    if (isNew) await this.#continue();
    await this.#expectNewClients();
    return isNew;
  }

  get #alive(): readonly Machine[] {
    return this.world.machines.filter(({ isDestroyed }) => !isDestroyed);
  }

  get #leader(): Machine | undefined {
    return this.#alive.find(
      ({ replica }) => replica?.isLeader === true && replica.notServing === null,
    );
  }

  /** The members that are left, if they all serve in a settled configuration; otherwise none. */
  get #serving(): readonly Machine[] {
    const configuration = this.#leader?.replica?.log.configuration;
    if (configuration === undefined || configuration.outgoing.length > 0) return [];
    const members = this.#alive.filter(({ id }) =>
      listMemberIds(configuration).includes(asNodeId(id)),
    );
    const serves = ({ id, replica }: Machine): boolean =>
      replica?.notServing === null &&
      replica.disk.state === 'whole' &&
      replica.appliedIndex > 0 &&
      !configuration.joining?.includes(asNodeId(id));
    return members.every(serves) ? members : [];
  }

  /** Each machine has a program that writes to its node, whichever cluster that is in. */
  async #write(machine: Machine): Promise<void> {
    const { world } = this;
    const program = world.spawn(machine.id);
    let connection: NodeConnection | null = null;
    for (let count = 0; ; count += 1) {
      await sleep(program.clock, world.random.integer(50, 900));
      world.demand(
        new Set(BACKUP_KEYS.map((key) => has(machine, key))).size === 1,
        'no node has half a restore',
      );
      if (connection?.open !== true) connection = await world.connect(program).catch(() => null);
      if (connection === null || (!isInNewCluster(machine) && world.queue.now < this.#writesFrom)) {
        continue;
      }
      const key = `${machine.id}/${count}`;
      const before = this.#highestRevision;
      const keys = this.#keys;
      const reply = await connection
        .request('kv.put', { key, value: 'v', deadlineMs: 500 }, 1_000)
        .catch(() => null);
      // A write that overlaps the loss of the disks may be lost with them.
      if (reply === null || keys !== this.#keys) continue;
      const { revision } = parseRpcResult('kv.put', reply);
      world.demand(revision > before, 'only one cluster serves, and its revisions rise');
      this.#highestRevision = Math.max(this.#highestRevision, revision);
      keys.push(key);
      if (revision < NEW_REVISIONS) this.#oldKeys.add(key);
    }
  }

  #addMember(id: string, learner: boolean): Machine {
    const { world } = this;
    const program = world.spawn(this.#leader?.id ?? id);
    const machine = world.add(id, [...this.#serving.map((member) => member.id), id], true);
    void world
      .connect(program)
      .then((connection) =>
        connection.request('cluster.addMember', { id, url: simUrlOf(id), learner }, 5_000),
      )
      .catch((error) => world.note(`${id} is not added: ${error}`));
    return machine;
  }

  async #loseAll(): Promise<void> {
    const { world } = this;
    // The first write to the empty cluster may come before the restore, during it, or too late.
    const waitMs = world.pick([500, 4_000, 4_000]);
    this.#writesFrom = world.queue.now + waitMs + world.pick([-500, 0, 200, 2_000, 60_000]);
    for (const machine of world.machines) this.#lostVolumes.set(machine, machine.mount());
    this.#keys = [];
    this.#highestRevision = 0;
    await world.pass(waitMs);
  }

  /** The others continue to serve the store that is to be replaced. */
  async #loseOne(): Promise<void> {
    const { world } = this;
    if (world.machines.length < 3) return;
    const machine = world.pick(world.machines);
    machine.isDestroyed = world.chance(0.5);
    this.#lostVolumes.set(machine, machine.mount());
    await world.pass(1_500);
  }

  async #loseMost(): Promise<void> {
    const { world } = this;
    const first = [...world.machines];
    const lagging = world.pick(first);
    const survivors = first.length > 3 ? [lagging, world.pick(first)] : [world.pick(first)];
    if (first.length > 1 && world.chance(0.5)) {
      const added = this.#addMember('added', world.chance(0.3));
      const isJoint = (): boolean =>
        (this.#leader?.replica?.log.configuration.outgoing.length ?? 0) > 0;
      await world.queue.advance(world.queue.now + 1_500, isJoint);
      await world.pass(world.random.integer(0, 40));
      void this.#write(added);
    } else {
      world.partition([lagging]);
      await world.pass(2_500);
    }

    this.#keys = this.#keys.filter((key) => survivors.some((machine) => has(machine, key)));
    for (const machine of first.filter((each) => !survivors.includes(each))) {
      machine.isDestroyed = world.chance(0.25);
      this.#lostVolumes.set(machine, machine.mount());
    }

    // A surviving leader steps down before it can help the lagging node.
    await world.pass(1_500);
    world.heal();
  }

  async #struggle(): Promise<void> {
    const { world } = this;
    const { queue, random } = world;
    const side = this.#alive.filter(() => world.chance(0.5));
    const otherSide = this.#alive.filter((machine) => !side.includes(machine));
    if (world.chance(0.3)) world.partition(side);
    else if (world.chance(0.4)) queue.after(random.integer(0, 600), () => world.partition(side));
    else if (world.chance(0.6)) world.heal();

    for (const machine of this.#alive) {
      const { disk } = machine;
      if (world.chance(0.4)) {
        machine.crashesAfter = world.pick([
          /format/,
          /data\/snap$/,
          /draft\/snap$/,
          /draft\/wal$/,
          /draft\/meta/,
        ]);
      }
      if (world.chance(0.15)) {
        disk.armCrash(world.pick([/./, /recover/, /old-|meta|disk/]), random.integer(0, 70));
      }
      if (world.chance(0.1)) {
        disk.failNext(world.pick(['rename', 'syncDir', 'create']), random.integer(0, 12));
      }
    }

    for (const place of [side, otherSide].filter(({ length }) => length > 0)) {
      const lifetimeMs = world.chance(0.3) ? random.integer(20, 700) : 7_000;
      void this.#operate(world.pick(place), this.#command, lifetimeMs);
      await world.pass(random.integer(0, world.pick([20, 500])));
    }

    await world.until('the operators are done', () => this.#operators === 0);
    await world.pass(700);
  }

  async #interruptEveryStep(): Promise<void> {
    for (let maxCalls = 1; maxCalls < ALL_CALLS; maxCalls += 1) {
      if ((await this.#repeat(this.#command, maxCalls)) !== 'interrupted') return;
    }
  }

  /**
   * Runs the command on a machine, and interrupts it after `lifetimeMs`. Resolves with what it has
   * said.
   */
  async #operate(
    { id }: Machine,
    command: Command,
    lifetimeMs: number,
    maxCalls = ALL_CALLS,
  ): Promise<string> {
    const { world } = this;
    this.#attempts += 1;
    this.#operators += 1;
    const onProgress = (text: string): void => {
      const founder = this.#alive.find((machine) => text.startsWith(`${machine.id} is writing`));
      if (founder !== undefined && lifetimeMs < LAST_ATTEMPT_MS && world.chance(0.4)) {
        world.queue.after(10, () => this.#cutOff(founder));
      }
    };

    const said = await operate(world, {
      command,
      number: this.#attempts,
      machine: id,
      lifetimeMs,
      maxCalls,
      onProgress,
    });

    this.#hasRestored ||= command !== 'recover' && said.endsWith('done');
    this.#operators -= 1;
    return said;
  }

  /** If the store has changed since the restore, the operator leaves out --replace, as advised. */
  async #repeat(command: Command, maxCalls = ALL_CALLS): Promise<string> {
    const said = this.#operate(this.world.pick(this.#alive), command, LAST_ATTEMPT_MS, maxCalls);
    await this.world.until('the command ends', () => this.#operators === 0);
    const isChanged = command === 'replace' && (await said).includes('was restored before');
    return isChanged ? this.#repeat('restore', maxCalls) : said;
  }

  /**
   * The new cluster begins where no other member hears of it, and another operator tries again
   * among those.
   */
  #cutOff(founder: Machine): void {
    this.world.partition([founder]);
    const other = this.#alive.find((machine) => machine !== founder);
    if (other !== undefined) void this.#operate(other, this.#command, 7_000);
  }

  async #finish(first: Command = this.#command): Promise<void> {
    const { world } = this;
    world.heal();
    for (const machine of world.machines) {
      machine.crashesAfter = null;
      machine.disk.disarmCrash();
      machine.disk.failNext(null);
    }

    await world.until('the operators are done', () => this.#operators === 0);
    world.heal();
    await world.pass(3_000);
    let command = first;
    let said = await this.#repeat(command);
    if (said.includes('is not empty')) {
      command = world.pick(['recover', 'replace']);
      this.#command = command;
      said = await this.#repeat(command);
    }

    world.demand(
      /done$|needs no recovery/.test(said),
      `a repeated command succeeds, but it says: ${said}`,
    );

    await this.#expectAllKeys();
    const again = await this.#repeat(
      command === 'recover' ? command : world.pick(['restore', 'replace']),
    );

    world.demand(
      /^already done$|needs no recovery/.test(again),
      `a command that has succeeded is recognized, but: ${again}`,
    );

    await this.#expectAllKeys();
  }

  async #expectAllKeys(): Promise<void> {
    const { world } = this;
    const count = this.#keys.length;
    this.#writesFrom = 0;
    await world.until(
      'writes succeed',
      () => this.#keys.length > count && this.#leader !== undefined,
    );

    const kept = this.#keys.filter((key) => this.#command !== 'replace' || !this.#oldKeys.has(key));
    const keys = [...(this.#hasRestored ? BACKUP_KEYS : []), ...kept];

    // The old cluster does not fill an empty disk while a member is silent.
    const holders = (): readonly Machine[] =>
      this.#leader && !isInNewCluster(this.#leader) ? [this.#leader] : this.#serving;
    await world.until(
      'all members serve',
      () => holders().length > 0 && holders().every((each) => has(each, keys.at(-1) ?? '')),
    );

    const lost = keys.filter((key) => !holders().every((machine) => has(machine, key)));
    if (lost.length > 0) {
      throw new Error(`no acknowledged write is lost, but these are: ${lost.join(', ')}`);
    }
  }

  /**
   * The new cluster refuses an old log, but takes empty volumes and new members, which all have the
   * old id in node.json.
   */
  async #continue(): Promise<void> {
    const { world } = this;
    const members = this.#serving;
    const voters = this.#leader?.replica?.log.configuration.voters.length ?? 0;
    const returning = members.find((machine) => this.#lostVolumes.has(machine));
    const keeper = members.find((machine) => !this.#lostVolumes.has(machine)) ?? returning;
    const others = members.filter(
      (machine) => machine !== keeper && this.#lostVolumes.has(machine),
    );

    if (
      keeper !== undefined &&
      keeper.id !== 'added' &&
      2 * others.length > voters &&
      world.chance(0.5)
    ) {
      // The volumes were only missing, and most of them come back.
      this.#keys = this.#keys.filter((key) => has(keeper, key));
      for (const machine of others) machine.mount(this.#lostVolumes.get(machine));
      await world.pass(4_000);
      await this.#finish('recover');
    } else if (returning !== undefined && voters > 2) {
      await this.#bootOldMachine(returning);
      returning.mount();
      if (voters > 4) world.pick(members).mount();
    } else {
      await world.pass(500);
      const added = this.#addMember('later', false);
      await world.until('the new member serves', () => this.#serving.includes(added));
    }

    await this.#expectAllKeys();
    const removed = world.machines.find(({ isDestroyed }) => isDestroyed);
    if (removed !== undefined) await this.#bootOldMachine(removed);
  }

  /**
   * Neither a client that has met the machine before it halted, nor a new one, may be stopped by
   * it.
   */
  async #bootOldMachine(machine: Machine): Promise<void> {
    const { world } = this;
    machine.isDestroyed = false;
    machine.mount(this.#lostVolumes.get(machine));
    await world.until('the old machine runs', () => machine.replica !== null);
    const program = world.spawn(machine.id);
    const early = world.openClient(program, 'client');
    early.put('early', 'v').catch(() => {});
    await world.pass(2_000);
    world.demand(!isInNewCluster(machine), 'a node with an old log does not join');
    await this.#expectWrite(early);
    world.kill(program);
    await this.#expectNewClients();
  }

  async #expectNewClients(): Promise<void> {
    for (const role of ['client', 'admin'] as const) {
      const program = this.world.spawn(this.world.pick(this.#alive).id);
      await this.#expectWrite(this.world.openClient(program, role));
      this.world.kill(program);
    }
  }

  async #expectWrite(client: ClusterClient): Promise<void> {
    const before = this.#highestRevision;
    let outcome: string | undefined;
    client.put('visitor', 'v', { deadlineMs: 10_000 }).then(
      ({ revision }) => {
        outcome = revision > before ? 'written' : `the old revision ${revision}`;
      },
      (error: unknown) => {
        outcome = String(error);
      },
    );

    await this.world.until('a client has its answer', () => outcome !== undefined);
    if (outcome !== 'written') {
      throw new Error(`a client reaches the serving cluster, but it gets: ${outcome}`);
    }
  }
}
