import type { ClusterTime } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type { CallOptions } from '../../client/kv-types.ts';
import { readClockFor } from '../../cluster/keys/read-clock.ts';
import { deadlineOf, isDeadlineId, ttlUntil } from '../../protocol/keys/deadline.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import type { ExportedKey } from './export-formats.ts';

/**
 * Asks for the time to live of each lease of an export, once. A key with a deadline gets the time
 * that it has left, by one reading of the cluster's clock for the whole export.
 */
export class LeaseLookup {
  readonly #kv: KvClient;
  readonly #options: CallOptions;
  readonly #ttlsMs = new Map<number, number>();
  #clock: ClusterTime | undefined;

  constructor(kv: KvClient, options: CallOptions) {
    this.#kv = kv;
    this.#options = options;
  }

  async addTimesToLive(kvs: readonly KeyValue[]): Promise<readonly ExportedKey[]> {
    const leases = [...new Set(kvs.flatMap(({ lease }) => lease ?? []))];
    this.#clock ??= await readClockFor(this.#kv, leases, this.#options);
    const unknown = leases.filter((lease) => !isDeadlineId(lease) && !this.#ttlsMs.has(lease));
    await Promise.all(
      unknown.map(async (lease) => this.#ttlsMs.set(lease, await this.#ask(lease))),
    );

    return kvs.map((kv) => {
      const deadline = deadlineOf(kv.lease);
      if (deadline !== null && this.#clock !== undefined) {
        return { ...kv, lease: undefined, ttlMs: ttlUntil(deadline, this.#clock) };
      }
      const ttlMs = kv.lease === undefined ? undefined : this.#ttlsMs.get(kv.lease);
      return ttlMs === undefined ? kv : { ...kv, ttlMs };
    });
  }

  /** A lease that has expired since the export's revision gets the shortest time to live. */
  async #ask(lease: number): Promise<number> {
    try {
      return (await this.#kv.leaseTimeToLive(lease, this.#options)).ttlMs;
    } catch (error) {
      if (error instanceof RpcError && error.kind === 'LEASE_NOT_FOUND') {
        return LIMITS.minLeaseTtlMs;
      }
      throw error;
    }
  }
}
