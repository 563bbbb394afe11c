import { createSeededRandom, type RandomSource } from '../../../../base/random.ts';
import type { SimCluster } from '../../machine/cluster.ts';
import { drawMs, type MillisecondRange } from '../../machine/disk.ts';
import { LONG_ENOUGH_MS } from './call-judge.ts';
import { SimProgram, type SimProgramOptions } from './sim-program.ts';

/**
 * The fault under which the programs run their last tasks, when the nodes are healed. Each leaves a
 * path, sooner or later.
 */
export type LastClientFault = (typeof LAST_FAULTS)[number];

const LAST_FAULTS = [
  'none',
  'cut from the leader',
  'slow links and a new leader',
  'outage',
] as const;
const SHARE_OF_SEEDS = 0.1;
const PROGRAMS = 2;
const FAULT_GAP: MillisecondRange = [100, 2_500];
const FAULT_LENGTH: MillisecondRange = [50, 4_000];
const SLOW_LINK_MS = 700;
/** A connected client asks for the members every 5 s. */
export const LEARN_MEMBERS_MS = 6_000;
/** Longer than the default deadline, and than the leases of the programs. */
const OUTAGE: MillisecondRange = [3_000, 9_000];
/** A round of tasks has fewer calls than this. */
const LAST_CALLS = 30;

/**
 * Null if the seed has no programs. Uses its own random stream, so that the other draws do not
 * change.
 */
export function drawLastClientFault(seed: number): LastClientFault | null {
  const random = createSeededRandom(seed).fork('programs');
  return random.next() < SHARE_OF_SEEDS
    ? (LAST_FAULTS[random.integer(0, LAST_FAULTS.length)] ?? null)
    : null;
}

/**
 * The programs of a run, and the faults that hit them: cuts, delays and resets of their links, lost
 * replies, and pauses of their processes. The run calls `calm` when it heals the nodes, `finish`
 * once the cluster serves, and `checkEnd` at last.
 */
export class ProgramLoad {
  readonly #cluster: SimCluster;
  readonly #random: RandomSource;
  readonly #options: SimProgramOptions;
  readonly #programs: readonly SimProgram[];
  readonly #heals = new Set<() => void>();
  #isCalm = false;
  #losesReplies = false;

  constructor(options: SimProgramOptions) {
    const { cluster, random } = options;
    this.#cluster = cluster;
    this.#options = options;
    this.#random = random.fork('faults');
    this.#programs = Array.from(
      { length: PROGRAMS },
      (_, at) => new SimProgram(`p${at + 1}`, { ...options, random: random.fork(`p${at}`) }),
    );
    for (const program of this.#programs) this.#scheduleFault(program);
  }

  calm(): void {
    this.#isCalm = true;
    this.#healAll();
  }

  /**
   * Runs every task once more. `crashLeader` kills the leader and has it restarted. Returns false
   * if the programs never end.
   */
  async finish(fault: LastClientFault, crashLeader: () => void): Promise<boolean> {
    const cluster = this.#cluster;
    const { network, queue } = cluster;

    // A follower is a path only if the client has heard of it.
    if (fault === 'cut from the leader' && cluster.membersMayChange) {
      await cluster.pass(LEARN_MEMBERS_MS);
    }

    const nodes = [...cluster.nodes.keys()];
    const leader = cluster.leader()?.id;
    this.#options.note('sim', `last fault of the programs: ${fault}`);
    const outageMs = fault === 'outage' ? drawMs(this.#random, OUTAGE) : 0;
    for (const program of this.#programs) {
      const { name } = program.machine;
      if (fault === 'cut from the leader' && leader !== undefined && cluster.voters.length > 1) {
        this.#heals.add(this.#cut(name, [leader]));
      }
      if (fault === 'slow links and a new leader') {
        for (const node of nodes) this.#heals.add(network.delay(name, node, SLOW_LINK_MS));
      }
      if (fault === 'outage') queue.after(outageMs, this.#cut(name, nodes));
      program.judge.pathSince = queue.now + outageMs;
      program.finishWithAllTasks();
    }

    if (fault === 'slow links and a new leader') crashLeader();
    const isDone = await cluster.until(
      () => this.#programs.every((program) => program.isDone),
      LAST_CALLS * LONG_ENOUGH_MS,
    );

    this.#healAll();
    return isDone;
  }

  abandon(): void {
    for (const program of this.#programs) program.abandon();
  }

  checkEnd(): void {
    for (const program of this.#programs) program.checkEnd();
  }

  #healAll(): void {
    for (const heal of this.#heals) heal();
    this.#heals.clear();
  }

  #scheduleFault(program: SimProgram): void {
    const { queue } = this.#cluster;
    queue.after(drawMs(this.#random, FAULT_GAP), () => {
      if (this.#isCalm) return;
      const lengthMs = drawMs(this.#random, FAULT_LENGTH);
      const heal = this.#inject(program, lengthMs);
      this.#heals.add(heal);
      queue.after(lengthMs, () => {
        if (this.#heals.delete(heal)) heal();
        this.#scheduleFault(program);
      });
    });
  }

  /** Returns the function that heals the fault. */
  #inject({ judge, machine }: SimProgram, lengthMs: number): () => void {
    const { network, queue } = this.#cluster;
    const random = this.#random;
    const { name, simProcess } = machine;
    const all = [...this.#cluster.nodes.keys()];
    const leader = this.#cluster.leader()?.id;
    const nodes = leader === undefined || random.next() < 0.4 ? all : [leader];
    const kinds = {
      cut: () => this.#cut(name, nodes),
      delay: () =>
        healTogether(
          nodes.map((node) => network.delay(name, node, random.integer(50, SLOW_LINK_MS))),
        ),
      reset: () => {
        for (const node of nodes) network.reset(name, node);
        return () => {};
      },
      pause: () => {
        judge.pausedUntil = queue.now + lengthMs;
        simProcess.pause();
        return () => simProcess.resume();
      },
      'lost replies': () => this.#loseReplies(name),
    };

    const [kind, inject] = Object.entries(kinds)[random.integer(0, Object.keys(kinds).length)] ?? [
      'cut',
      kinds.cut,
    ];

    this.#options.note(name, `fault: ${kind}, ${nodes.join()}, ${Math.round(lengthMs)} ms`);
    return inject();
  }

  /** Cuts the requests, the responses, or both. */
  #cut(name: string, nodes: readonly string[]): () => void {
    const { network } = this.#cluster;
    const way = this.#random.next();
    const requests = way < 0.7 ? nodes.map((node) => network.sever(name, node)) : [];
    const responses = way > 0.3 ? nodes.map((node) => network.sever(node, name)) : [];
    return healTogether([...requests, ...responses]);
  }

  /** The nodes apply this fault as they do for `fault lose-reply`, to one program at a time. */
  #loseReplies(client: string): () => void {
    if (this.#losesReplies) return () => {};
    const nodes = [...this.#cluster.nodes.values()];
    const ids = nodes.map(({ id }) => id);
    const rule = {
      id: client,
      client,
      nodes: ids,
      effect: 'lose-reply',
      share: 0.4,
      count: null,
      until: null,
    } as const;

    this.#losesReplies = true;
    for (const node of nodes) node.setClientRules([rule]);
    return () => {
      this.#losesReplies = false;
      for (const node of nodes) node.setClientRules([]);
    };
  }
}

function healTogether(heals: readonly (() => void)[]): () => void {
  return () => {
    for (const heal of heals) heal();
  };
}
