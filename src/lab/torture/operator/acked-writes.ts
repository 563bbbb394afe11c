/** The acknowledged writes of an operator run. Each has its own key. */
import type { Written } from '../../../client/kv-client.ts';
import type { KeyValue } from '../../../protocol/keys/key-value.ts';

export const ACKED_PREFIX = 'acked/';

export interface Ack extends Written {
  readonly key: string;
  /** The cluster whose node sent the acknowledgement. */
  readonly cluster: string;
}

export class AckedWrites {
  readonly #acks: Ack[] = [];
  readonly #clusterOf = new Map<string, string>();
  /** For each cluster that was given up, which of its writes the next one must have. */
  readonly #survives = new Map<string, (ack: Ack) => boolean>();
  readonly #highest = new Map<string, number>();
  readonly #violations = new Set<string>();

  get size(): number {
    return this.#acks.length;
  }

  /** `client` is null for one that cannot tell clusters apart. */
  add(client: string | null, ack: Ack): void {
    this.#acks.push(ack);
    if (client === null) return;
    if ((this.#clusterOf.get(client) ?? ack.cluster) !== ack.cluster) {
      this.#violations.add(`two clusters have acknowledged writes of ${client}`);
    }
    this.#clusterOf.set(client, ack.cluster);
  }

  /** Records the loss that `recover` or `restore` has announced. */
  giveUp(cluster: string, survives: (ack: Ack) => boolean): void {
    this.#survives.set(cluster, survives);
  }

  /** Records a number that must grow through all clusters of the run. */
  noteGrowing(name: string, value: number): void {
    const highest = this.#highest.get(name) ?? 0;
    if (value <= highest) this.#violations.add(`${name} ${value} was given out after ${highest}`);
    this.#highest.set(name, value);
  }

  /**
   * Returns all violations. `read` reads the store; writes that are acknowledged meanwhile wait for
   * the next check.
   */
  async check(read: () => Promise<readonly KeyValue[]>): Promise<readonly string[]> {
    const due = this.#acks.filter((ack) => this.#survives.get(ack.cluster)?.(ack) ?? true);
    const stored = new Map((await read()).map((kv) => [kv.key, kv]));
    const lost = due.filter(({ key, revision }) => stored.get(key)?.modRevision !== revision);
    const twice = due.filter(({ key }) => (stored.get(key)?.version ?? 0) > 1);
    return [
      ...this.#violations,
      ...(lost[0] === undefined
        ? []
        : [`acknowledged writes are lost: ${lost.length}, first ${lost[0].key}`]),
      ...twice.map(({ key }) => `${key} was written twice`),
    ];
  }
}
