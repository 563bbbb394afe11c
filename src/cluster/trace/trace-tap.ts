/**
 * A tap reads all messages of one node for a short time. Unlike the Messages view, it must know
 * where records are missing.
 */

import type { TraceRecord } from '../../protocol/status/trace.ts';
import type { TraceSample } from '../../protocol/status/trace-sample.ts';

/** `gap` stands where the node may have left records out. */
export type TappedRecord = TraceRecord | { readonly type: 'gap' };

export type TraceRefusal = 'no-admin-token';
export type TapFailure = TraceRefusal | 'disconnected';

export interface TraceTap {
  onRecords(records: readonly TappedRecord[]): void;
  onFailure(failure: TapFailure): void;
  /**
   * Called at once for the first tap on a connection, which may not be open yet. `answered`
   * resolves when the node traces, or when the request has failed.
   */
  onFirstRequest?(answered: Promise<void>): void;
}

export interface TraceBatch {
  readonly records: readonly TraceRecord[];
  /** The number of sent messages that were left out. */
  readonly omitted: number;
  /** Whether the node has left out no subscribed record. */
  readonly isComplete?: boolean | undefined;
}

const GAP = { type: 'gap' } as const;

/**
 * Divides a node's notification between its two readers. Messages gets only the sample, since the
 * other ends of further records are not traced. `sample` repeats the node's own count, so it must
 * see every notification of that node.
 */
export function splitBatch(
  { records, omitted, isComplete }: TraceBatch,
  sample: TraceSample,
): { readonly sampled: TraceBatch; readonly tapped: readonly TappedRecord[] } {
  const kept: TraceRecord[] = [];
  let allOmitted = omitted;
  for (const record of records) {
    if (takeIntoSample(record, sample)) kept.push(record);
    else if (record.type === 'sent') allOmitted += 1;
  }

  const sampled = { records: kept, omitted: allOmitted };
  return { sampled, tapped: isComplete === true ? records : [GAP] };
}

function takeIntoSample(record: TraceRecord, sample: TraceSample): boolean {
  if (record.type === 'role' || record.isElection) return true;
  const { from, to } = record.message;
  if (record.type === 'dropped') return sample.hasTakenLast(to);
  return sample.take(record.type === 'sent' ? to : from, record.time);
}
