/**
 * Writes imported records with many in flight, and tracks up to which position of the file all of
 * them are acknowledged. Each write is a group of consecutive records: a batch of puts, a
 * transaction, or a single put.
 */

import { RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { clamp } from '../../base/numbers.ts';
import type { RouteOptions } from '../../client/call.ts';
import type { GrantedLease, KvClient } from '../../client/kv-client.ts';
import { encodeWireValue } from '../../client/values.ts';
import { IMPORT_START_POSITION, type ImportPosition, type VerificationKey } from './checkpoint.ts';
import type { ImportRecord, Place, SourceLease } from './formats/items.ts';
import { ImportPace } from './import-pace.ts';

export interface KeyValueImportOptions {
  readonly inFlight: number;
  /** Whether records may share a transaction, and so a revision. */
  readonly transactions?: boolean;
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  readonly start: ImportPosition;
  /**
   * A key written by the interrupted import that is being resumed. It shows that the cluster is
   * still the same.
   */
  readonly witness?: VerificationKey | null;
}

/** Enough to keep the nodes busy while their disks sync. More would only delay other clients. */
export const MAX_TRANSACTIONS_IN_FLIGHT = 8;

interface Slot {
  readonly position: Omit<ImportPosition, 'records'>;
  done: boolean;
  written?: VerificationKey;
}

interface Group {
  readonly first: ImportRecord & Place;
  /** By key, since a transaction may write a key only once. All have the lease of the first. */
  readonly records: Map<string, { readonly record: ImportRecord & Place; readonly slot: Slot }>;
  units: number;
}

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
  /** The keys in flight: two writes of one key must not overtake each other. */
  readonly #busyKeys = new Set<string>();
  /** The new leases, by the id in the source. */
  readonly #leases = new Map<SourceLease['id'], Promise<GrantedLease>>();
  #waiting: (() => void) | null = null;
  #inFlight = 0;
  #inFlightUnits = 0;
  #position: ImportPosition;
  #witness: VerificationKey | null;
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
    this.#position = options.start ?? IMPORT_START_POSITION;
    this.#witness = options.witness ?? null;
  }

  /** The position in the import file up to which all records are acknowledged. */
  get position(): ImportPosition {
    return this.#position;
  }

  /**
   * The import's newest write up to `position`, saved in the checkpoint to identify the cluster;
   * null before the first write.
   */
  get witness(): VerificationKey | null {
    return this.#witness;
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

  /** Waits first for a pending write of the same key. The record is sent when its group is full. */
  async put(item: ImportRecord & Place): Promise<void> {
    if (this.#group !== null && !fits(item, this.#group, this.#pace.groupUnits)) await this.flush();
    while (this.#busyKeys.has(item.key)) await this.#waitForSlot();
    if (this.stopped) return;

    const slot: Slot = { position: { offset: item.end, line: item.line }, done: false };
    this.#slots.push(slot);
    this.#group ??= { first: item, records: new Map(), units: 0 };
    this.#group.records.set(item.key, { record: item, slot });
    this.#group.units += unitsOf(item);

    // Its lease may expire between two puts of a batch, and only the later ones would then need a
    // new one.
    const isSingle = item.lease !== undefined && !this.#options.transactions;
    if (isSingle || this.#group.records.size === this.#groupSize) await this.flush();
  }

  /** Sends the records that wait for more. It waits first while too many are in flight. */
  async flush(): Promise<void> {
    const group = this.#group;
    if (group === null) return;
    this.#group = null;
    const writes = this.#options.transactions ? 1 : group.records.size;
    while (
      this.#inFlight + writes > this.#maxInFlight ||
      this.#inFlightUnits >= this.#pace.windowUnits
    ) {
      await this.#waitForSlot();
    }
    if (!this.stopped) void this.#write(group, writes);
  }

  /**
   * Marks an invalid record of the import file as finished, so that the checkpoint's position can
   * advance past it.
   */
  skip(item: Place): void {
    this.#slots.push({ position: { offset: item.end, line: item.line }, done: true });
    this.#advance();
  }

  async drain(): Promise<void> {
    await this.flush();
    while (this.#inFlight > 0) await this.#waitForSlot();
  }

  async #write(group: Group, writes: number): Promise<void> {
    const { records, units } = group;
    this.#inFlight += writes;
    this.#inFlightUnits += units;
    for (const key of records.keys()) this.#busyKeys.add(key);
    const outcomes = await this.#outcomesOf(group).catch((reason: unknown): Outcome[] => [
      { status: 'rejected', reason },
    ]);

    for (const [at, { record, slot }] of [...records.values()].entries()) {
      const outcome = outcomes[at] ?? outcomes[0];
      this.#busyKeys.delete(record.key);
      if (outcome?.status === 'fulfilled') {
        slot.written = { key: record.key, revision: outcome.value.revision };
        slot.done = true;
        this.#imported += 1;
      } else {
        this.#noteFailure(record, outcome?.reason);
      }
    }

    if (!this.stopped) this.#pace.acknowledged(this.#kv.runtime.clock.now(), units);
    this.#advance();
    this.#inFlight -= writes;
    this.#inFlightUnits -= units;
    this.#waiting?.();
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

  /**
   * Resolves with an outcome for each record of a batch, and otherwise with one for the whole
   * group.
   */
  async #outcomesOf(group: Group): Promise<readonly Outcome[]> {
    const { first, records } = group;
    const { deadlineMs, signal, transactions } = this.#options;
    const { putBatch } = this.#kv;
    if (putBatch !== undefined && !transactions && records.size > 1) {
      const puts = [...records.values()].map(({ record }) => ({
        key: record.key,
        ...encodeWireValue(record.value),
      }));
      return putBatch(puts, { deadlineMs, signal });
    }

    const value = await (first.lease === undefined
      ? this.#send(group, {})
      : this.#sendWithLease(group, first.lease));

    return [{ status: 'fulfilled', value }];
  }

  #send(
    { first, records }: Group,
    attached: { readonly lease?: GrantedLease },
  ): Promise<{ readonly revision: number }> {
    const { deadlineMs, signal } = this.#options;
    if (records.size === 1) {
      return this.#kv.put(first.key, first.value, { deadlineMs, signal, ...attached });
    }

    const success = [...records].map(([put, { record }]) => ({
      put,
      value: record.value,
      ...attached,
    }));

    // The client need not track the keys, since no two writes in flight share one.
    const options: RouteOptions = { deadlineMs, signal, ordered: false };
    return this.#kv.transaction({ success }, options);
  }

  async #sendWithLease(group: Group, lease: SourceLease): Promise<{ readonly revision: number }> {
    const { deadlineMs, signal } = this.#options;
    for (;;) {
      const known = this.#leases.get(lease.id);
      const granted = known ?? this.#kv.grantLease(lease.ttlMs, { deadlineMs, signal });
      this.#leases.set(lease.id, granted);
      try {
        return await this.#send(group, { lease: await granted });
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
      this.#position = { ...slot.position, records: this.#position.records + 1 };
      this.#witness = slot.written ?? this.#witness;
      this.#head += 1;
      slot = this.#slots[this.#head];
    }
    if (this.#head > 1_024) this.#slots.splice(0, this.#head);
    if (this.#head > 1_024) this.#head = 0;
  }
}

const unitsOf = ({ key, value }: ImportRecord): number => key.length + value.length;

function fits(record: ImportRecord, { first, records, units }: Group, maxUnits: number): boolean {
  return (
    !records.has(record.key) &&
    record.lease?.id === first.lease?.id &&
    units + unitsOf(record) <= maxUnits
  );
}
