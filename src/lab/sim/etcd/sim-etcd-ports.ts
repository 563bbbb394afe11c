import { answerForwardedCall } from '../../../store/net/etcd-api/leader-calls.ts';
import type { EtcdPortOptions } from '../../../store/net/etcd-api/port.ts';
import type { EtcdApiHost } from '../../../store/node/host.ts';
import type { SimProcess } from '../machine/sim-process.ts';
import { SimEtcdPort } from './sim-etcd-port.ts';

/** The ports for etcd's API of all simulated machines. */
export class SimEtcdPorts {
  readonly #ports = new Map<string, SimEtcdPort>();

  hostOf(owner: SimProcess): EtcdApiHost {
    const createPort = (options: EtcdPortOptions): SimEtcdPort => {
      const port = new SimEtcdPort(owner, options);
      if (owner.isAlive) this.#ports.set(owner.machine, port);
      return port;
    };
    return { answerForwardedCall, createPort };
  }

  /** Null if nothing listens on that machine. */
  find(machine: string): SimEtcdPort | null {
    const port = this.#ports.get(machine);
    return port?.isListening === true ? port : null;
  }
}
