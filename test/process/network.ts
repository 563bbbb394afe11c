/**
 * Network namespaces for the machines of a test, which needs root. A bridge in the namespace of the
 * operator's desk joins them.
 */
import { execFileSync, spawnSync } from 'node:child_process';

export const DESK = 'desk';

export class Network {
  readonly #name: string;
  readonly #machines: readonly string[];

  /** `name` must be unique on this computer. */
  constructor(name: string, machines: readonly string[]) {
    this.#name = name;
    this.#machines = machines;
  }

  open(): void {
    const desk = this.#namespace(DESK);
    const hub = `ip netns add ${desk}
      ip -n ${desk} link add name hub type bridge
      ip -n ${desk} addr add ${this.address(DESK)}/24 dev hub
      ip -n ${desk} link set hub up
      ip -n ${desk} link set lo up`;

    const links = this.#machines.map((id) => {
      const machine = this.#namespace(id);
      return `ip netns add ${machine}
        ip -n ${desk} link add name to-${id} type veth peer name eth0 netns ${machine}
        ip -n ${desk} link set to-${id} master hub up
        ip -n ${machine} addr add ${this.address(id)}/24 dev eth0
        ip -n ${machine} link set eth0 up
        ip -n ${machine} link set lo up`;
    });

    execFileSync('sh', ['-ec', [hub, ...links].join('\n')]);
  }

  close(): void {
    for (const id of [DESK, ...this.#machines]) {
      spawnSync('ip', ['netns', 'del', this.#namespace(id)]);
    }
  }

  address(id: string): string {
    return `10.77.0.${id === DESK ? 100 : this.#machines.indexOf(id) + 1}`;
  }

  /** The words that run a command in the namespace of a machine. */
  enter(id: string): readonly string[] {
    return ['nsenter', `--net=/run/netns/${this.#namespace(id)}`];
  }

  #namespace(id: string): string {
    return `${this.#name}-${id}`;
  }
}
