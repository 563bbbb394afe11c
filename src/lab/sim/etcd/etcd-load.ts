import { drawMs, type MillisecondRange } from '../machine/disk.ts';
import { ETCD_PROGRAMS } from './etcd-keys.ts';
import { EtcdProgram, type EtcdProgramOptions } from './etcd-program.ts';

const FAULT_GAP: MillisecondRange = [100, 2_000];
const CUT_LENGTH: MillisecondRange = [50, 2_500];

/**
 * The programs for etcd, and the cuts and resets of their links. The run calls `calm` when it heals
 * the nodes, `finish` once the cluster serves, `close` when the programs are done or the cluster
 * has halted, and `checkEnd` at last.
 */
export class EtcdLoad {
  readonly #options: EtcdProgramOptions;
  readonly #programs: readonly EtcdProgram[];
  readonly #heals = new Set<() => void>();
  #isCalm = false;

  constructor(options: EtcdProgramOptions) {
    this.#options = options;
    this.#programs = ETCD_PROGRAMS.map(
      (name) => new EtcdProgram(name, { ...options, random: options.random.fork(name) }),
    );
    this.#scheduleFault();
  }

  get isDone(): boolean {
    return this.#programs.every(({ isDone }) => isDone);
  }

  calm(): void {
    this.#isCalm = true;
    for (const heal of this.#heals) heal();
    this.#heals.clear();
  }

  finish(): void {
    for (const program of this.#programs) program.finish();
  }

  close(): void {
    for (const { machine } of this.#programs) {
      machine.simProcess.end();
      this.#options.cluster.network.ports.abandon(machine.simProcess, false);
    }
  }

  checkEnd(): void {
    for (const program of this.#programs) program.checkEnd();
  }

  #scheduleFault(): void {
    const { cluster, note, random } = this.#options;
    const { network, queue } = cluster;
    queue.after(drawMs(random, FAULT_GAP), () => {
      if (this.#isCalm) return;
      const nodes = [...cluster.nodes.keys()];
      const name = ETCD_PROGRAMS[random.integer(0, ETCD_PROGRAMS.length)] ?? '';
      const node = nodes[random.integer(0, nodes.length)] ?? '';
      const kind = random.next();
      note(name, `fault: ${kind < 0.3 ? 'reset' : 'cut'}, ${node}`);
      if (kind < 0.3) network.reset(name, node);
      else this.#healLater(kind < 0.65 ? network.sever(name, node) : network.sever(node, name));
      this.#scheduleFault();
    });
  }

  #healLater(heal: () => void): void {
    const { cluster, random } = this.#options;
    this.#heals.add(heal);
    cluster.queue.after(drawMs(random, CUT_LENGTH), () => this.#heals.delete(heal) && heal());
  }
}
