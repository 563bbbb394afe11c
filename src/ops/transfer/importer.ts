/**
 * Writes imported records with many puts in flight, which the client sends in batches. Tracks up to which position of the file all
 * of them are acknowledged.
 */
import { RpcError } from '../../base/errors.ts';
import type { GrantedLease, KvClient, Written } from '../../client/kv-client.ts';
import { IMPORT_START_POSITION, type ImportPosition, type VerificationKey } from './checkpoint.ts';
import type { ImportRecord, Place } from './formats/items.ts';

export interface KeyValueImportOptions {
  readonly inFlight: number;
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  readonly start: ImportPosition;
  /** A key written by the interrupted import that is being resumed. It shows that the cluster is still the same. */
  readonly witness?: VerificationKey | null;
}

/** Large values leave fewer writes in flight, so that they do not fill the memory or wait beyond their deadline. */
const MAX_IN_FLIGHT_UNITS = 8 * 1_024 * 1_024;

interface Slot {
  readonly position: Omit<ImportPosition, 'records'>;
  done: boolean;
  written?: VerificationKey;
}

export class Importer {
  readonly #kv: KvClient;
  readonly #options: KeyValueImportOptions;
  /** In file order, from the oldest unacknowledged record on. Finished records after it are included. */
  readonly #slots: Slot[] = [];
  #head = 0;
  /** Pending writes of the import by key: two writes of one key must not overtake each other. */
  readonly #busyKeys = new Map<string, Promise<void>>();
  /** The new leases, by the id in the source. */
  readonly #leases = new Map<number, Promise<GrantedLease>>();
  #waiting: (() => void) | null = null;
  #inFlight = 0;
  #inFlightUnits = 0;
  #position: ImportPosition;
  #witness: VerificationKey | null;
  #imported = 0;
  #failure: unknown = null;
  #failedRecord: (ImportRecord & Place) | null = null;

  constructor(kv: KvClient, options: KeyValueImportOptions) {
    this.#kv = kv;
    this.#options = options;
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

  get stopped(): boolean {
    return this.#failure !== null || this.#options.signal.aborted;
  }

  /** Waits first for a pending write of the same key, and while too many writes are in flight. */
  async put(item: ImportRecord & Place): Promise<void> {
    await this.#busyKeys.get(item.key);
    while (this.#inFlight >= this.#options.inFlight || this.#inFlightUnits >= MAX_IN_FLIGHT_UNITS) await this.#waitForSlot();
    if (this.stopped) return;
    const slot: Slot = { position: { offset: item.end, line: item.line }, done: false };
    this.#slots.push(slot);
    this.#inFlight += 1;
    this.#inFlightUnits += item.value.length;
    const write = this.#write(item, slot);
    this.#busyKeys.set(item.key, write);
    void write.then(() => {
      if (this.#busyKeys.get(item.key) === write) this.#busyKeys.delete(item.key);
    });
  }

  /** Marks an invalid record of the import file as finished, so that the checkpoint's position can advance past it. */
  skip(item: Place): void {
    this.#slots.push({ position: { offset: item.end, line: item.line }, done: true });
    this.#advance();
  }

  async drain(): Promise<void> {
    while (this.#inFlight > 0) await this.#waitForSlot();
  }

  async #write(item: ImportRecord & Place, slot: Slot): Promise<void> {
    try {
      const { revision } = await this.#put(item);
      slot.written = { key: item.key, revision };
      slot.done = true;
      this.#imported += 1;
      this.#advance();
    } catch (error) {
      this.#failure ??= error;
      this.#failedRecord ??= item;
    } finally {
      this.#inFlight -= 1;
      this.#inFlightUnits -= item.value.length;
      this.#waiting?.();
    }
  }

  async #put({ key, value, lease }: ImportRecord): Promise<Written> {
    const { deadlineMs, signal } = this.#options;
    if (lease === undefined) return this.#kv.put(key, value, { deadlineMs, signal });
    for (;;) {
      const known = this.#leases.get(lease.id);
      const granted = known ?? this.#kv.grantLease(lease.ttlMs, { deadlineMs, signal });
      this.#leases.set(lease.id, granted);
      try {
        return await this.#kv.put(key, value, { deadlineMs, signal, lease: await granted });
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
