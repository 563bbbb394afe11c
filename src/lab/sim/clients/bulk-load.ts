/**
 * A client that writes a few keys with `kv.putAll` now and then, two calls at a time. Below level 7
 * it is refused. Its keys sort before those of the callers, whose ranges do not include them.
 */
import { assert } from '../../../base/assert.ts';
import { sleep } from '../../../base/clock.ts';
import { RpcError } from '../../../base/errors.ts';
import type { RandomSource } from '../../../base/random.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import type { SimCluster } from '../machine/cluster.ts';
import { drawMs, type MillisecondRange } from '../machine/disk.ts';
import { ClientMachine } from './client-machine.ts';

const PREFIX = 'Bulk/';
const KEY_COUNT = 4;
const MAX_PUTS = 7;
const PAUSE: MillisecondRange = [20, 1_200];
const CALL = { deadlineMs: 1_000 };

export class BulkLoad {
  readonly #cluster: SimCluster;
  readonly #machine: ClientMachine;
  readonly #kv: ClusterClient;
  readonly #random: RandomSource;
  readonly #refusedValues: string[] = [];
  #callCount = 0;

  constructor(cluster: SimCluster, random: RandomSource) {
    this.#cluster = cluster;
    this.#machine = new ClientMachine(cluster, 'bulk', random.fork('client'));
    this.#kv = this.#machine.connect();
    this.#random = random;
    this.#run().catch((error) => cluster.queue.fail(error));
  }

  /** Ends the client's process, and with it the timer for which its loop waits. */
  stop(): void {
    this.#machine.simProcess.end();
  }

  checkEnd(): void {
    for (const value of this.#refusedValues) this.#cluster.referee.checkNeverHappened(value);
  }

  async #run(): Promise<void> {
    for (;;) {
      await sleep(this.#machine.runtime.clock, drawMs(this.#random, PAUSE));
      const [first, second] = await Promise.all([this.#putAll(), this.#putAll()]);
      assert(
        first === null || second === null || first < second,
        "a client's writes to one key take effect in the order of its calls",
        () => [first, second],
      );
    }
  }

  /** Returns the last revision; null if the call has failed. */
  async #putAll(): Promise<number | null> {
    const random = this.#random;
    const name = `bulk.${this.#callCount}`;
    this.#callCount += 1;
    const values = Array.from({ length: random.integer(1, MAX_PUTS) }, (_, at) => `${name}.${at}`);
    const keys = values.map(() => PREFIX + random.integer(0, KEY_COUNT));
    const params = { keys, values, perRevision: random.integer(1, KEY_COUNT) };

    try {
      const { revision } = await this.#kv.call('kv.putAll', params, CALL);
      this.#cluster.referee.checkHappened(values.at(-1) ?? '', revision);
      return revision;
    } catch (error) {
      if (!(error instanceof RpcError) || error.kind === 'INTERNAL') throw error;
      if (error.outcome === 'definite') this.#refusedValues.push(...values);
      return null;
    }
  }
}
