/** What `Importer` needs from a way to write records. */
import type { KvClient } from '../../../client/kv-client.ts';
import type { ImportRecord, Place } from '../formats/items.ts';

export type PlacedRecord = ImportRecord & Place;
/** Consecutive records of the file. They all have the lease of the first one. */
export type Group = readonly [PlacedRecord, ...PlacedRecord[]];

export interface SenderContext {
  readonly kv: KvClient;
  /** The most records in flight that the user allows. */
  readonly inFlight: number;
  /** Whether records may share a revision. */
  readonly transactions: boolean;
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  /** Whether nothing more may be sent. */
  readonly isStopped: () => boolean;
  readonly onWritten: (records: number) => void;
  /** Gets the first record of the write that has failed. */
  readonly onFailure: (record: PlacedRecord, error: unknown) => void;
}

export interface Sender {
  readonly groupRecords: number;
  readonly maxInFlight: number;
  /**
   * Writes every version of a key in the order of the calls. Resolves to whether all records were
   * written, and never rejects.
   */
  send(group: Group): Promise<boolean>;
}
