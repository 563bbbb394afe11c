/**
 * Writes imported records with many in flight, and tracks up to which position of the file all of them are acknowledged. Each
 * write is a group of consecutive records: one put, which the client sends in a batch with others, or a transaction of several.
 */

import { RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import type { RouteOptions } from '../../client/call.ts';
import type { GrantedLease, KvClient } from '../../client/kv-client.ts';
import { IMPORT_START_POSITION, type ImportPosition, type VerificationKey } from './checkpoint.ts';
import type { ImportRecord, Place } from './formats/items.ts';
import { ImportPace } from './import-pace.ts';

export interface KeyValueImportOptions {
  readonly inFlight: number;
  /** Whether records may share a transaction, and so a revision. */
  readonly transactions?: boolean;
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  readonly start: ImportPosition;
  /** A key written by the interrupted import that is being resumed. It shows that the cluster is still the same. */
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
  readonly records: Map<string, { readonly value: string; readonly slot: Slot }>;
  units: number;
}

export class Importer {
  readonly #kv: KvClient;
  readonly #options: KeyValueImportOptions;
  /** In file order, from the oldest unacknowledged record on. Finished records after it are included. */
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
  readonly #leases = new Map<number, Promise<GrantedLease>>();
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
    this.#groupSize = options.transactions ? LIMITS.transactionOperations : 1;
    this.#maxInFlight = options.transactions ? Math.min(options.inFlight, MAX_TRANSACTIONS_IN_FLIGHT) : options.inFlight;
    this.#pace = new ImportPace(kv.runtime.clock.now());
    this.#position = options.start ?? IMPORT_START_POSITION;
    this.#witness = options.witness ?? null;
  }

  /** The position in the import file up to which all records are acknowledged. */
  get position(): ImportPosition {
    return this.#position;
  }

  /** The import's newest write up to `position`, saved in the checkpoint to identify the cluster; null before the first write. */
  get witness(): VerificationKey | null {
    return this.#witness;
  }

  get imported(): number {
    return this.#imported;
  }

  /** The error of the first write of the import that failed, after which no record is sent; null if none failed. */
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
    if (this.#group !== null && !fits(item, this.#group, this.#pace.transactionUnits)) await this.flush();
    while (this.#busyKeys.has(item.key)) await this.#waitForSlot();
    if (this.stopped) return;
    const slot: Slot = { position: { offset: item.end, line: item.line }, done: false };
    this.#slots.push(slot);
    this.#group ??= { first: item, records: new Map(), units: 0 };
    this.#group.records.set(item.key, { value: item.value, slot });
    this.#group.units += unitsOf(item);
    if (this.#group.records.size === this.#groupSize) await this.flush();
  }

  /** Sends the records that wait for more. It waits first while too many are in flight. */
  async flush(): Promise<void> {
    const group = this.#group;
    if (group === null) return;
    this.#group = null;
    while (this.#inFlight >= this.#maxInFlight || this.#inFlightUnits >= this.#pace.windowUnits) await this.#waitForSlot();
    if (!this.stopped) void this.#write(group);
  }

  /** Marks an invalid record of the import file as finished, so that the checkpoint's position can advance past it. */
  skip(item: Place): void {
    this.#slots.push({ position: { offset: item.end, line: item.line }, done: true });
    this.#advance();
  }

  async drain(): Promise<void> {
    await this.flush();
    while (this.#inFlight > 0) await this.#waitForSlot();
  }

  async #write(group: Group): Promise<void> {
    const { first, records, units } = group;
    this.#inFlight += 1;
    this.#inFlightUnits += units;
    for (const key of records.keys()) this.#busyKeys.add(key);
    try {
      const { revision } = await (first.lease === undefined ? this.#send(group, {}) : this.#sendWithLease(group, first.lease));
      for (const [key, { slot }] of records) {
        slot.written = { key, revision };
        slot.done = true;
      }
      this.#imported += records.size;
      this.#pace.acknowledged(this.#kv.runtime.clock.now(), units);
      this.#advance();
    } catch (error) {
      if (this.#failure === null) this.#isCancelled = this.#options.signal.aborted;
      this.#failure ??= error;
      this.#failedRecord ??= first;
    } finally {
      for (const key of records.keys()) this.#busyKeys.delete(key);
      this.#inFlight -= 1;
      this.#inFlightUnits -= units;
      this.#waiting?.();
    }
  }

  #send({ first, records }: Group, attached: { readonly lease?: GrantedLease }): Promise<{ readonly revision: number }> {
    const { deadlineMs, signal } = this.#options;
    if (records.size === 1) return this.#kv.put(first.key, first.value, { deadlineMs, signal, ...attached });
    const success = [...records].map(([put, { value }]) => ({ put, value, ...attached }));
    // The client need not track the keys, since no two writes in flight share one.
    const options: RouteOptions = { deadlineMs, signal, ordered: false };
    return this.#kv.transaction({ success }, options);
  }

  async #sendWithLease(group: Group, lease: NonNullable<ImportRecord['lease']>): Promise<{ readonly revision: number }> {
    const { deadlineMs, signal } = this.#options;
    for (;;) {
      const known = this.#leases.get(lease.id);
      const granted = known ?? this.#kv.grantLease(lease.ttlMs, { deadlineMs, signal });
      this.#leases.set(lease.id, granted);
      try {
        return await this.#send(group, { lease: await granted });
      } catch (error) {
        // The lease of an earlier key may have expired during the import.
        if (known === undefined || !(error instanceof RpcError) || error.kind !== 'LEASE_NOT_FOUND') throw error;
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
  return !records.has(record.key) && record.lease?.id === first.lease?.id && units + unitsOf(record) <= maxUnits;
}
