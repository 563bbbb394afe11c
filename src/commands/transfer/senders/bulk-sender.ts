/**
 * Writes each group as one `kv.putAll`. The client keeps such calls in the order in which they are
 * made, so the groups start one after the other, without waiting for responses.
 *
 * A call with a lease is made again if that lease has expired, and then loses its place. So it holds
 * back the later calls that share a key with it, until it has ended.
 */
import { isNonUtf8ByteText } from '../../../base/byte-text.ts';
import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import { clamp } from '../../../base/numbers.ts';
import { encodeWireValue } from '../../../client/values.ts';
import { NewLeases } from './new-leases.ts';
import type { Group, Sender, SenderContext } from './sender.ts';

/** The next calls are under way while the nodes write one. */
const CALLS_IN_FLIGHT = 4;

export class BulkSender implements Sender {
  readonly groupRecords: number;
  readonly maxInFlight: number;
  readonly #context: SenderContext;
  readonly #leases: NewLeases;
  /** For each key of a call with a lease, the end of that call. */
  readonly #leasedKeys = new Map<string, Promise<boolean>>();
  /** Resolves when the newest group has been passed to the client, or has been given up. */
  #lastStart: Promise<unknown> = Promise.resolve();
  /** A smaller call could still fit after one that had no room, and leave a gap in the data. */
  readonly #storageFull = new AbortController();
  readonly #signal: AbortSignal;

  constructor(context: SenderContext) {
    this.#context = context;
    this.#leases = new NewLeases(context);
    this.#signal = AbortSignal.any([context.signal, this.#storageFull.signal]);
    this.maxInFlight = context.inFlight;
    this.groupRecords = clamp(Math.floor(context.inFlight / CALLS_IN_FLIGHT), 1, LIMITS.bulkPuts);
  }

  send(group: Group): Promise<boolean> {
    const { promise: started, resolve: onStart } = Promise.withResolvers<void>();
    const earlier = [this.#lastStart, ...this.#leasedCallsWithKeysOf(group)];
    this.#lastStart = started;

    const ended = this.#sendAfter(earlier, group, onStart).finally(onStart);
    if (group[0].lease !== undefined) this.#holdKeys(group, ended);
    return ended;
  }

  #leasedCallsWithKeysOf(group: Group): ReadonlySet<Promise<boolean>> {
    const leased = this.#leasedKeys;
    return new Set(leased.size === 0 ? [] : group.flatMap(({ key }) => leased.get(key) ?? []));
  }

  #holdKeys(group: Group, ended: Promise<boolean>): void {
    const leased = this.#leasedKeys;
    for (const { key } of group) leased.set(key, ended);
    void ended.then(() => {
      for (const { key } of group) if (leased.get(key) === ended) leased.delete(key);
    });
  }

  async #sendAfter(
    earlier: readonly Promise<unknown>[],
    group: Group,
    onStart: () => void,
  ): Promise<boolean> {
    const { isStopped, onFailure, onWritten } = this.#context;
    const [first] = group;
    const { lease } = first;
    // The leases of many small groups are granted side by side. `use` reports a failure.
    if (lease !== undefined) this.#leases.grant(lease).catch(() => {});
    await Promise.all(earlier);
    if (isStopped()) return false;

    const write = (id?: number): Promise<unknown> => {
      onStart();
      return this.#write(group, id);
    };
    try {
      await (lease === undefined ? write() : this.#leases.use(lease, ({ id }) => write(id)));
      onWritten(group.length);
      return true;
    } catch (error) {
      onFailure(first, error);
      if (error instanceof RpcError && error.kind === 'STORAGE_FULL') this.#storageFull.abort();
      return false;
    }
  }

  #write(group: Group, lease: number | undefined): Promise<unknown> {
    const { deadlineMs, kv, transactions } = this.#context;
    const hasTtls = group.some(({ ttlMs }) => ttlMs !== undefined);
    const params = {
      keys: group.map(({ key }) => key),
      values: group.map(({ value }) => encodeValue(value)),
      perRevision: transactions ? LIMITS.transactionOperations : 1,
      ...(lease !== undefined && { lease }),
      ...(hasTtls && { ttlsMs: group.map(({ ttlMs }) => ttlMs ?? null) }),
    };
    return kv.call('kv.putAll', params, { deadlineMs, signal: this.#signal });
  }
}

function encodeValue(value: string): string | { readonly base64: string } {
  if (!isNonUtf8ByteText(value)) return value;
  const encoded = encodeWireValue(value);
  return 'base64' in encoded ? encoded : value;
}
