/**
 * A client that writes a few keys with a time to live, through each call that takes one. Below
 * level 7 it is refused. Its keys sort before those of the callers, whose ranges do not include them.
 */
import { asClusterTime } from '../../../base/brand.ts';
import { sleep } from '../../../base/clock.ts';
import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { RandomSource } from '../../../base/random.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import { idOfDeadline } from '../../../protocol/keys/deadline.ts';
import type { SimCluster } from '../machine/cluster.ts';
import { drawMs, type MillisecondRange } from '../machine/disk.ts';
import { ClientMachine } from './client-machine.ts';

export const MAX_KEY_TTL_MS = 2_500;

const PREFIX = 'Expiring/';
const KEY_COUNT = 12;
const PAUSE: MillisecondRange = [10, 700];
const CALL = { deadlineMs: 1_000 };
const KINDS = ['put', 'put', 'cas', 'txn', 'putAll', 'keep'] as const;

export class ExpiringLoad {
  readonly #cluster: SimCluster;
  readonly #machine: ClientMachine;
  readonly #kv: ClusterClient;
  readonly #random: RandomSource;
  #callCount = 0;

  constructor(cluster: SimCluster, random: RandomSource) {
    this.#cluster = cluster;
    this.#machine = new ClientMachine(cluster, 'expiring', random.fork('client'));
    this.#kv = this.#machine.connect();
    this.#random = random;
    this.#run().catch((error) => cluster.queue.fail(error));
  }

  /** Ends the client's process, and with it the timer for which its loop waits. */
  stop(): void {
    this.#machine.simProcess.end();
  }

  async #run(): Promise<void> {
    for (;;) {
      await sleep(this.#machine.runtime.clock, drawMs(this.#random, PAUSE));
      await this.#write().catch((error) => {
        if (!(error instanceof RpcError) || error.kind === 'INTERNAL') throw error;
      });
    }
  }

  #write(): Promise<unknown> {
    const random = this.#random;
    const key = PREFIX + random.integer(0, KEY_COUNT);
    const value = `expiring.${this.#callCount}`;
    this.#callCount += 1;
    const ttlMs = random.integer(LIMITS.minLeaseTtlMs, MAX_KEY_TTL_MS);
    const kind = KINDS[random.integer(0, KINDS.length)] ?? 'put';
    this.#cluster.referee.expiry.sending(value, kind === 'keep' ? 0 : ttlMs);

    switch (kind) {
      case 'put':
        return this.#kv.call('kv.put', { key, value, ttlMs }, CALL);
      case 'cas':
        return this.#kv.call('kv.cas', { key, expect: null, value, ttlMs }, CALL);
      case 'txn':
        return this.#kv.call('kv.txn', { success: [{ type: 'put', key, value, ttlMs }] }, CALL);
      case 'putAll':
        return this.#kv.call('kv.putAll', { keys: [key], values: [value], ttlsMs: [ttlMs] }, CALL);
      case 'keep': {
        // As an update does, with a deadline that may have passed.
        const lease = idOfDeadline(asClusterTime(this.#cluster.referee.model.clock));
        return this.#kv.call('kv.put', { key, value, lease }, CALL);
      }
    }
  }
}
