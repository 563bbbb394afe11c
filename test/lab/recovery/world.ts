/**
 * Real nodes on the simulator's clocks, disks and network. The simulator's own cluster has monitors
 * that know only one history, so these runs assemble the machines themselves.
 */

import { asNodeId } from '../../../src/base/brand.ts';
import { createSeededRandom, type RandomSource } from '../../../src/base/random.ts';
import { ClusterClient } from '../../../src/client/cluster-client.ts';
import type { NodeConnection } from '../../../src/client/connection/connection.ts';
import { createNodeDialer } from '../../../src/client/connection/dial.ts';
import { SimClock } from '../../../src/lab/sim/machine/clock.ts';
import { SimDisk } from '../../../src/lab/sim/machine/disk.ts';
import { EventQueue } from '../../../src/lab/sim/machine/event-queue.ts';
import { createSimHost, loadSimConfig, SIM_TOKENS } from '../../../src/lab/sim/machine/host.ts';
import { AMPLE_MEMORY } from '../../../src/lab/sim/machine/memory.ts';
import { SimNetwork } from '../../../src/lab/sim/machine/network.ts';
import { simUrlOf } from '../../../src/lab/sim/machine/node-settings.ts';
import { SimFolder } from '../../../src/lab/sim/machine/sim-folder.ts';
import { SimProcess } from '../../../src/lab/sim/machine/sim-process.ts';
import type { NodeProbe } from '../../../src/store/node/host.ts';
import { startNode } from '../../../src/store/node/start-node.ts';
import type { Replica } from '../../../src/store/replica/replica.ts';
import type { PendingSimDiskOperation } from '../../../src/store/storage/memory/memory-disk.ts';

export class World {
  readonly queue = new EventQueue();
  readonly random: RandomSource;
  readonly network: SimNetwork;
  readonly machines: Machine[] = [];
  readonly trace: string[] = [];
  /** As in a pod, where members.json cannot be written. */
  readonly hasReadOnlyConfig: boolean;
  #cuts: (() => void)[] = [];

  constructor(seed: number) {
    this.random = createSeededRandom(seed);
    this.hasReadOnlyConfig = this.chance(0.5);
    const unobserved = {
      distances: null,
      isFirewalled: () => false,
      onMessage: () => {},
      deliverLate: () => {},
    };

    this.network = new SimNetwork({
      queue: this.queue,
      random: this.random.fork('network'),
      latencyMs: [0.2, 4],
      ...unobserved,
    });
  }

  chance(probability: number): boolean {
    return this.random.next() < probability;
  }

  pick<T>(items: readonly T[]): T {
    return items[this.random.integer(0, items.length)] as T;
  }

  note(text: string): void {
    this.trace.push(`${Math.round(this.queue.now)} ${text}`);
  }

  /** Ends the run, also from within a promise. */
  demand(isTrue: boolean, invariant: string): void {
    if (!isTrue) this.queue.fail(new Error(invariant));
  }

  async pass(ms: number): Promise<void> {
    await this.queue.advance(this.queue.now + ms, () => false);
  }

  async until(what: string, isDone: () => boolean, timeoutMs = 60_000): Promise<void> {
    if (!(await this.queue.advance(this.queue.now + timeoutMs, isDone))) {
      throw new Error(`it takes too long until ${what}`);
    }
  }

  add(id: string, members: readonly string[], joins: boolean): Machine {
    const machine = new Machine(this, id, members, joins);
    this.machines.push(machine);
    machine.start();
    return machine;
  }

  /** A program runs on the machine of a node, so that it is on the same side of a partition. */
  spawn(machine: string): SimProcess {
    return new SimProcess(machine, new SimClock(this.queue, 0), this.queue);
  }

  kill(program: SimProcess): void {
    program.end();
    this.network.ports.abandon(program, false);
  }

  accessOf(program: SimProcess) {
    const dial = createNodeDialer(this.network.ports.dialHostOf(program));
    return { dial, urls: [simUrlOf(program.machine)], adminToken: SIM_TOKENS.admin, ca: null };
  }

  connect(program: SimProcess): Promise<NodeConnection> {
    const { adminToken: token, ca, dial } = this.accessOf(program);
    return dial({
      url: simUrlOf(program.machine),
      token,
      ca,
      timeoutMs: 1_000,
      onNotification: () => {},
      onClose: () => {},
    });
  }

  /** A program that knows every machine, and not which cluster it wants. */
  openClient(program: SimProcess, role: 'client' | 'admin'): ClusterClient {
    const random = this.random.fork(String(this.random.next()));
    return new ClusterClient({
      endpoints: this.machines.map(({ id }) => simUrlOf(id)),
      token: SIM_TOKENS[role],
      dial: this.accessOf(program).dial,
      runtime: {
        clock: program.clock,
        random: () => random.next(),
        callMemory: { usedBytes: 0, limitBytes: () => Number.POSITIVE_INFINITY },
        warn: () => {},
      },
    });
  }

  partition(side: readonly Machine[]): void {
    this.heal();
    this.note(`partition ${side.map(({ id }) => id).join()}`);
    for (const { id: a } of side) {
      for (const { id: b } of this.machines.filter((machine) => !side.includes(machine))) {
        this.#cuts.push(this.network.sever(a, b), this.network.sever(b, a));
      }
    }
  }

  heal(): void {
    for (const end of this.#cuts) end();
    this.#cuts = [];
  }
}

export class Machine {
  readonly id: string;
  readonly disk: SimDisk;
  replica: Replica | null = null;
  isDestroyed = false;
  /** The node crashes a few disk operations after it has renamed such a file. */
  crashesAfter: RegExp | null = null;
  readonly #world: World;
  readonly #json: Parameters<typeof loadSimConfig>[0];
  #process: SimProcess | null = null;

  constructor(world: World, id: string, ids: readonly string[], joins: boolean) {
    const { queue, random } = world;
    this.id = id;
    this.#world = world;
    const members = ids.map((member) => ({ id: member, url: simUrlOf(member) }));
    this.#json = {
      id,
      members,
      joins,
      heartbeatMs: 150,
      electionMs: 600,
      leaseReads: false,
      readQuota: () => null,
    };

    const hooks = {
      enter: (run: () => void) => this.#process?.enter(run),
      onCrashPoint: () => this.crash(),
      onStep: ({ operation, path }: PendingSimDiskOperation) => {
        if (operation !== 'rename' || this.crashesAfter?.test(path) !== true) return;
        this.crashesAfter = null;
        this.disk.armCrash(/./, random.integer(0, 16));
      },
    };

    const options = {
      queue,
      random: random.fork(id),
      syncMs: [0.5, 6],
      now: () => queue.now,
      ...hooks,
    } as const;

    this.disk = new SimDisk(options, new SimFolder(asNodeId(id)));
  }

  start(): void {
    if (this.#process !== null || this.isDestroyed) return;
    const world = this.#world;
    const self = world.spawn(this.id);
    this.#process = self;
    this.disk.failed = false;
    const probe: NodeProbe = {
      calls: null,
      adjustStorage: (options) => ({
        ...options,
        limits: { segmentBytes: 16_384, aheadBytes: 4_096 },
        reserveBytes: 4_096,
      }),
      adjustReplica: (options) => options,
      onAssembled: ({ replica }) => {
        if (self.isAlive) this.replica = replica;
      },
      onDrop: () => {},
      onBug: (error) => world.queue.fail(error),
    };

    const host = createSimHost({
      self,
      probe,
      memory: AMPLE_MEMORY,
      ports: world.network.ports,
      disk: this.disk,
      random: world.random.fork(String(world.random.next())),
      log: (_level, message, detail) =>
        world.note(`${this.id}: ${message} ${JSON.stringify(detail)}`),
    });

    const onFatal = (error: Error): void =>
      self.enter(() =>
        this.disk.failed && error.name === 'StorageError' ? this.crash() : world.queue.fail(error),
      );

    const loaded = loadSimConfig(this.#json, host.files);
    const { folder: _, ...readOnly } = loaded;
    startNode(host, world.hasReadOnlyConfig ? readOnly : loaded, { onFatal }).catch(onFatal);
  }

  /** The process is killed, or the machine loses power. Its supervisor starts it again. */
  crash(): void {
    const world = this.#world;
    world.note(`${this.id} crashes`);
    if (this.#process !== null) world.kill(this.#process);
    this.#process = null;
    this.replica = null;
    if (world.chance(0.5)) this.disk.afterPowerLoss();
    else this.disk.afterProcessCrash();
    world.queue.after(world.random.integer(1, 400), () => this.start());
  }

  /** Restarts the node on another volume, and returns the former one. */
  mount(folder = new SimFolder(asNodeId(this.id))): SimFolder {
    this.crash();
    this.#world.note(`${this.id} gets another volume`);
    const former = this.disk.folder;
    this.disk.insert(folder);
    return former;
  }
}
