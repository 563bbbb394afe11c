/**
 * Writes imported records with many in flight, and tracks up to which line of the file all of
 * them are acknowledged. Each write is a group of consecutive records: a batch of puts, a
 * transaction, or a single put.
 *
 * Every version of a repeated key is written, in the order of the file. A group waits for the
 * earlier groups that have one of its keys, while later groups pass it. A group that repeats a key
 * is divided into ordered parts.
 */

import { RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { clamp } from '../../base/numbers.ts';
import type { PutBatch, RouteOptions } from '../../client/call.ts';
import type { GrantedLease, KvClient } from '../../client/kv-client.ts';
import { encodeWireValue } from '../../client/values.ts';
import type { ImportRecord, Place, SourceLease } from './formats/items.ts';
import { ImportPace } from './import-pace.ts';

export interface KeyValueImportOptions {
  readonly inFlight: number;
  /** Whether records may share a transaction, and so a revision. */
  readonly transactions?: boolean;
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
}

/** Enough to keep the nodes busy while their disks sync. More would only delay other clients. */
export const MAX_TRANSACTIONS_IN_FLIGHT = 8;

interface Slot {
  readonly line: number;
  done: boolean;
}

interface Entry {
  readonly record: ImportRecord & Place;
  readonly slot: Slot;
}

interface Group {
  /** All records have the lease of this one. */
  readonly first: ImportRecord & Place;
  readonly entries: Entry[];
  readonly keys: Set<string>;
  units: number;
}

/** The records of one put or transaction. Their keys differ. */
type Part = readonly [Entry, ...Entry[]];

type Outcome = PromiseSettledResult<{ readonly revision: number }>;

export class Importer {
  readonly #kv: KvClient;
  readonly #options: KeyValueImportOptions;
  /**
   * In file order, from the oldest unacknowledged record on. Finished records after it are
   * included.
   */
  readonly #slots: Slot[] = [];
  #head = 0;
  readonly #groupSize: number;
  readonly #maxInFlight: number;
  readonly #pace: ImportPace;
  /** The records that have not been sent yet. */
  #group: Group | null = null;
  /** For each key in flight, the end of the newest group that has it. */
  readonly #busyKeys = new Map<string, Promise<void>>();
  /** The new leases, by the id in the source. */
  readonly #leases = new Map<SourceLease['id'], Promise<GrantedLease>>();
  #waiting: (() => void) | null = null;
  #inFlight = 0;
  #inFlightUnits = 0;
  #line = 0;
  #imported = 0;
  #failure: unknown = null;
  #isCancelled = false;
  #failedRecord: (ImportRecord & Place) | null = null;

  constructor(kv: KvClient, options: KeyValueImportOptions) {
    this.#kv = kv;
    this.#options = options;

    // The next batch is under way while the nodes write one.
    const batchSize =
      kv.putBatch === undefined
        ? 1
        : clamp(Math.floor(options.inFlight / 2), 1, LIMITS.batchWrites);

    this.#groupSize = options.transactions ? LIMITS.transactionOperations : batchSize;
    this.#maxInFlight = options.transactions
      ? Math.min(options.inFlight, MAX_TRANSACTIONS_IN_FLIGHT)
      : options.inFlight;

    this.#pace = new ImportPace(kv.runtime.clock.now());
  }

  /** The line of the file up to which all records are acknowledged. */
  get line(): number {
    return this.#line;
  }

  get imported(): number {
    return this.#imported;
  }

  /**
   * The error of the first write of the import that failed, after which no record is sent; null if
   * none failed.
   */
  get failure(): unknown {
    return this.#failure;
  }

  get failedRecord(): (ImportRecord & Place) | null {
    return this.#failedRecord;
  }

  get hasWritesInFlight(): boolean {
    return this.#inFlight > 0;
  }

  /** Whether `failure` only comes from an interruption, which cancels the writes in flight. */
  get isCancelled(): boolean {
    return this.#isCancelled;
  }

  get stopped(): boolean {
    return this.#failure !== null || this.#options.signal.aborted;
  }

  /** The record is sent when its group is full. */
  async put(item: ImportRecord & Place): Promise<void> {
    if (this.#group !== null && !fits(item, this.#group, this.#pace.groupUnits)) await this.flush();
    if (this.stopped) return;

    const slot: Slot = { line: item.line, done: false };
    this.#slots.push(slot);
    this.#group ??= { first: item, entries: [], keys: new Set(), units: 0 };
    this.#group.entries.push({ record: item, slot });
    this.#group.keys.add(item.key);
    this.#group.units += unitsOf(item);

    // Its lease may expire between two puts of a batch, and only the later ones would then need a
    // new one.
    const isSingle = item.lease !== undefined && !this.#options.transactions;
    if (isSingle || this.#group.entries.length === this.#groupSize) await this.flush();
  }

  /** Sends the records that wait for more. It waits first while too many are in flight. */
  async flush(): Promise<void> {
    const group = this.#group;
    if (group === null) return;
    this.#group = null;
    const writes = this.#options.transactions ? 1 : group.entries.length;
    while (
      this.#inFlight + writes > this.#maxInFlight ||
      this.#inFlightUnits >= this.#pace.windowUnits
    ) {
      await this.#waitForSlot();
    }
    if (!this.stopped) void this.#write(group, writes);
  }

  /** Lets `line` advance past an item that is not written. */
  skip({ line }: Place): void {
    this.#slots.push({ line, done: true });
    this.#advance();
  }

  async drain(): Promise<void> {
    await this.flush();
    while (this.#inFlight > 0) await this.#waitForSlot();
  }

  async #write(group: Group, writes: number): Promise<void> {
    const { keys, units } = group;
    this.#inFlight += writes;
    this.#inFlightUnits += units;

    const { promise: ended, resolve: end } = Promise.withResolvers<void>();
    const earlier = new Set<Promise<void>>();
    for (const key of keys) {
      const busy = this.#busyKeys.get(key);
      if (busy !== undefined) earlier.add(busy);
      this.#busyKeys.set(key, ended);
    }

    if (earlier.size > 0) await Promise.all(earlier);
    if (!this.stopped) await this.#sendGroup(group);
    for (const key of keys) if (this.#busyKeys.get(key) === ended) this.#busyKeys.delete(key);
    end();

    if (!this.stopped) this.#pace.acknowledged(this.#kv.runtime.clock.now(), units);
    this.#advance();
    this.#inFlight -= writes;
    this.#inFlightUnits -= units;
    this.#waiting?.();
  }

  #noteOutcome({ record, slot }: Entry, outcome: Outcome | undefined): void {
    if (outcome?.status === 'fulfilled') {
      slot.done = true;
      this.#imported += 1;
    } else {
      this.#noteFailure(record, outcome?.reason);
    }
  }

  /**
   * Groups fail in any order, and the summary names the earliest record. An interruption does not
   * hide an earlier failure.
   */
  #noteFailure(record: ImportRecord & Place, error: unknown): void {
    const { aborted } = this.#options.signal;
    if (this.#failedRecord !== null && (aborted || this.#failedRecord.line <= record.line)) return;
    this.#isCancelled = aborted;
    this.#failure = error;
    this.#failedRecord = record;
  }

  /** Notes the outcome of each record that it sends. Never rejects. */
  async #sendGroup({ first, entries, keys }: Group): Promise<void> {
    const { inFlight, transactions } = this.#options;
    const { putBatch } = this.#kv;
    const hasRepeats = keys.size < entries.length;
    if (putBatch !== undefined && !transactions && !hasRepeats && entries.length > 1) {
      return this.#sendBatch(putBatch, entries);
    }

    const parts = transactions ? divideByVersion(entries) : entries.map((entry): Part => [entry]);
    // A client with batches also keeps its writes to one key in order. A write that is repeated
    // with a new lease would lose its place.
    const keepsOrder = putBatch !== undefined && first.lease === undefined;
    if (hasRepeats && keepsOrder && parts.length <= inFlight) {
      await Promise.all(parts.map((part) => this.#sendPart(part, true)));
    } else {
      for (const part of parts) if (!this.stopped) await this.#sendPart(part, false);
    }
  }

  async #sendBatch(putBatch: PutBatch, entries: readonly Entry[]): Promise<void> {
    const { deadlineMs, signal } = this.#options;
    const puts = entries.map(({ record }) => ({
      key: record.key,
      ...encodeWireValue(record.value),
    }));

    try {
      const outcomes = await putBatch(puts, { deadlineMs, signal });
      for (const [at, entry] of entries.entries()) this.#noteOutcome(entry, outcomes[at]);
    } catch (error) {
      for (const { record } of entries) this.#noteFailure(record, error);
    }
  }

  /** `isOrdered`: another write in flight may have one of its keys. */
  async #sendPart(part: Part, isOrdered: boolean): Promise<void> {
    const { lease } = part[0].record;
    try {
      const value = await (lease === undefined
        ? this.#send(part, {}, isOrdered)
        : this.#sendWithLease(part, lease));
      for (const entry of part) this.#noteOutcome(entry, { status: 'fulfilled', value });
    } catch (error) {
      this.#noteFailure(part[0].record, error);
    }
  }

  #send(
    part: Part,
    attached: { readonly lease?: GrantedLease },
    isOrdered = false,
  ): Promise<{ readonly revision: number }> {
    const { deadlineMs, signal } = this.#options;
    if (part.length === 1) {
      const { key, value } = part[0].record;
      return this.#kv.put(key, value, { deadlineMs, signal, ...attached });
    }

    const success = part.map(({ record }) => ({
      put: record.key,
      value: record.value,
      ...attached,
    }));
    const options: RouteOptions = { deadlineMs, signal, ordered: isOrdered };
    return this.#kv.transaction({ success }, options);
  }

  async #sendWithLease(part: Part, lease: SourceLease): Promise<{ readonly revision: number }> {
    const { deadlineMs, signal } = this.#options;
    for (;;) {
      const known = this.#leases.get(lease.id);
      const granted = known ?? this.#kv.grantLease(lease.ttlMs, { deadlineMs, signal });
      this.#leases.set(lease.id, granted);
      try {
        return await this.#send(part, { lease: await granted });
      } catch (error) {
        // The lease of an earlier key may have expired during the import.
        if (
          known === undefined ||
          !(error instanceof RpcError) ||
          error.kind !== 'LEASE_NOT_FOUND'
        ) {
          throw error;
        }
        if (this.#leases.get(lease.id) === known) this.#leases.delete(lease.id);
      }
    }
  }

  #waitForSlot(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting = () => {
        this.#waiting = null;
        resolve();
      };
    });
  }

  #advance(): void {
    let slot = this.#slots[this.#head];
    while (slot?.done === true) {
      this.#line = slot.line;
      this.#head += 1;
      slot = this.#slots[this.#head];
    }
    if (this.#head > 1_024) this.#slots.splice(0, this.#head);
    if (this.#head > 1_024) this.#head = 0;
  }
}

const unitsOf = ({ key, value }: ImportRecord): number => key.length + value.length;

function fits(record: ImportRecord, { first, units }: Group, maxUnits: number): boolean {
  return record.lease?.id === first.lease?.id && units + unitsOf(record) <= maxUnits;
}

/**
 * A transaction may write a key only once. So the first part has the first version of each key, the
 * second part the second version, and so on.
 */
function divideByVersion(entries: readonly Entry[]): readonly Part[] {
  const parts: [Entry, ...Entry[]][] = [];
  const versions = new Map<string, number>();
  for (const entry of entries) {
    const earlier = versions.get(entry.record.key) ?? 0;
    versions.set(entry.record.key, earlier + 1);
    const part = parts[earlier];
    if (part === undefined) parts.push([entry]);
    else part.push(entry);
  }
  return parts;
}
