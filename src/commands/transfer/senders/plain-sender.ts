/**
 * Writes records as puts or transactions, to etcd and to a cluster below level 7. A group waits for
 * the earlier groups that have one of its keys, while later groups pass it.
 */
import { LIMITS } from '../../../base/limits.ts';
import type { GrantedLease } from '../../../client/kv-client.ts';
import { NewLeases } from './new-leases.ts';
import type { Group, PlacedRecord, Sender, SenderContext } from './sender.ts';

/** These keep the nodes busy while their disks sync. More would only delay other clients. */
const MAX_PUTS_IN_FLIGHT = 256;
const MAX_TRANSACTIONS_IN_FLIGHT = 8;

export class PlainSender implements Sender {
  readonly groupRecords: number;
  readonly maxInFlight: number;
  readonly #context: SenderContext;
  readonly #leases: NewLeases;
  /** For each key in flight, the end of the newest group that has it. */
  readonly #busyKeys = new Map<string, Promise<void>>();

  constructor(context: SenderContext) {
    const { inFlight, transactions } = context;
    this.#context = context;
    this.#leases = new NewLeases(context);
    this.groupRecords = transactions ? Math.min(inFlight, LIMITS.transactionOperations) : 1;
    this.maxInFlight = Math.min(
      inFlight,
      transactions ? MAX_TRANSACTIONS_IN_FLIGHT * this.groupRecords : MAX_PUTS_IN_FLIGHT,
    );
  }

  async send(group: Group): Promise<boolean> {
    const { promise: ended, resolve: end } = Promise.withResolvers<void>();
    const earlier = new Set(group.flatMap(({ key }) => this.#busyKeys.get(key) ?? []));
    for (const { key } of group) this.#busyKeys.set(key, ended);
    if (earlier.size > 0) await Promise.all(earlier);

    let isWritten = true;
    for (const part of divideByVersion(group)) {
      isWritten &&= !this.#context.isStopped() && (await this.#sendPart(part));
    }

    for (const { key } of group) if (this.#busyKeys.get(key) === ended) this.#busyKeys.delete(key);
    end();
    return isWritten;
  }

  async #sendPart(part: Group): Promise<boolean> {
    const [first] = part;
    try {
      await (first.lease === undefined
        ? this.#write(part, {})
        : this.#leases.use(first.lease, (lease) => this.#write(part, { lease })));
      this.#context.onWritten(part.length);
      return true;
    } catch (error) {
      this.#context.onFailure(first, error);
      return false;
    }
  }

  #write(part: Group, attached: { readonly lease?: GrantedLease }): Promise<unknown> {
    const { deadlineMs, kv, signal } = this.#context;
    const options = { deadlineMs, signal, ordered: false };
    if (part.length === 1) return kv.put(part[0].key, part[0].value, { ...options, ...attached });

    const success = part.map(({ key, value }) => ({ put: key, value, ...attached }));
    return kv.transaction({ success }, options);
  }
}

/**
 * A transaction may write a key only once. So the first part has the first version of each key, the
 * second part the second version, and so on.
 */
function divideByVersion(group: Group): readonly Group[] {
  const parts: [PlacedRecord, ...PlacedRecord[]][] = [];
  const versions = new Map<string, number>();
  for (const record of group) {
    const earlier = versions.get(record.key) ?? 0;
    versions.set(record.key, earlier + 1);
    const part = parts[earlier];
    if (part === undefined) parts.push([record]);
    else part.push(record);
  }
  return parts;
}
