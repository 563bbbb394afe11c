/**
 * Writes imported records with many in flight, and tracks up to which line of the file all of them
 * are acknowledged. It forms groups of consecutive records, which a `Sender` writes.
 */

import type { KvClient } from '../../client/kv-client.ts';
import type { ImportRecord, Place } from './formats/items.ts';
import { ImportPace } from './import-pace.ts';
import { BulkSender } from './senders/bulk-sender.ts';
import { PlainSender } from './senders/plain-sender.ts';
import type { PlacedRecord, Sender } from './senders/sender.ts';
import { SharedLeases } from './senders/shared-leases.ts';

export interface KeyValueImportOptions {
  /** The most records in flight. */
  readonly inFlight: number;
  /** Whether records may share a revision. */
  readonly transactions?: boolean;
  /** Whether the store has `kv.putAll`, and with it times to live. */
  readonly hasPutAll: boolean;
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
}

/** A store that does not report its level in this time gets plain writes, which work everywhere. */
const STATUS_DEADLINE_MS = 3_000;

/** The last line of a group, or of an item that is not written. */
interface Slot {
  line: number;
  isDone: boolean;
}

interface OpenGroup {
  readonly records: [PlacedRecord, ...PlacedRecord[]];
  readonly slot: Slot;
  units: number;
}

export async function hasPutAll(kv: KvClient, signal: AbortSignal): Promise<boolean> {
  const options = { deadlineMs: STATUS_DEADLINE_MS, signal };
  const status = await kv.call('node.status', {}, options).catch(() => null);
  return (status?.level ?? 0) >= 7;
}

export class Importer {
  readonly #kv: KvClient;
  readonly #options: KeyValueImportOptions;
  readonly #sender: Sender;
  readonly #pace: ImportPace;
  readonly #sharedLeases = new SharedLeases();
  /** In file order, from the oldest unacknowledged group on. Finished ones after it are included. */
  readonly #slots = new Set<Slot>();
  /** The records that have not been sent yet. */
  #group: OpenGroup | null = null;
  #waiting: (() => void) | null = null;
  #inFlight = 0;
  #inFlightUnits = 0;
  #line = 0;
  #imported = 0;
  #failure: unknown = null;
  #isCancelled = false;
  #failedRecord: PlacedRecord | null = null;

  constructor(kv: KvClient, options: KeyValueImportOptions) {
    this.#kv = kv;
    this.#options = options;
    this.#pace = new ImportPace(kv.runtime.clock.now());
    this.#sender = new (options.hasPutAll ? BulkSender : PlainSender)({
      ...options,
      kv,
      transactions: options.transactions === true,
      isStopped: () => this.stopped,
      onWritten: (records) => {
        this.#imported += records;
      },
      onFailure: (record, error) => this.#noteFailure(record, error),
    });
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

  get failedRecord(): PlacedRecord | null {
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

  /**
   * The record is sent when its group is full. The caller must await the result, which is a promise
   * only then, since a promise for each record would slow an import down.
   */
  put(given: PlacedRecord): Promise<void> | undefined {
    if (this.stopped) return undefined;

    const record = this.#options.hasPutAll ? given : this.#sharedLeases.attach(given);
    const group = this.#group;
    const units = unitsOf(record);
    if (group === null) {
      this.#group = { records: [record], slot: { line: record.line, isDone: false }, units };
      this.#slots.add(this.#group.slot);
    } else if (
      record.lease?.id === group.records[0].lease?.id &&
      group.units + units <= this.#pace.groupUnits
    ) {
      group.records.push(record);
      group.slot.line = record.line;
      group.units += units;
    } else {
      return this.flush().then(() => this.put(record));
    }

    return this.#group?.records.length === this.#sender.groupRecords ? this.flush() : undefined;
  }

  /** Sends the records that wait for more. It waits first while too many are in flight. */
  async flush(): Promise<void> {
    const group = this.#group;
    if (group === null) return;
    this.#group = null;
    while (
      this.#inFlight + group.records.length > this.#sender.maxInFlight ||
      this.#inFlightUnits >= this.#pace.windowUnits
    ) {
      await this.#waitForSlot();
    }
    if (!this.stopped) void this.#write(group);
  }

  /** Lets `line` advance past an item that is not written. */
  skip({ line }: Place): void {
    if (this.#group === null) this.#slots.add({ line, isDone: true });
    else this.#group.slot.line = line;
    this.#advance();
  }

  async drain(): Promise<void> {
    await this.flush();
    while (this.#inFlight > 0) await this.#waitForSlot();
  }

  async #write({ records, slot, units }: OpenGroup): Promise<void> {
    this.#inFlight += records.length;
    this.#inFlightUnits += units;

    slot.isDone = await this.#sender.send(records);

    if (!this.stopped) this.#pace.acknowledged(this.#kv.runtime.clock.now(), units);
    this.#advance();
    this.#inFlight -= records.length;
    this.#inFlightUnits -= units;
    this.#waiting?.();
  }

  /**
   * Groups fail in any order, and the summary names the earliest record. An interruption does not
   * hide an earlier failure.
   */
  #noteFailure(record: PlacedRecord, error: unknown): void {
    const { aborted } = this.#options.signal;
    if (this.#failedRecord !== null && (aborted || this.#failedRecord.line <= record.line)) return;
    this.#isCancelled = aborted;
    this.#failure = error;
    this.#failedRecord = record;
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
    for (const slot of this.#slots) {
      if (!slot.isDone) return;
      this.#line = slot.line;
      this.#slots.delete(slot);
    }
  }
}

const unitsOf = ({ key, value }: ImportRecord): number => key.length + value.length;
