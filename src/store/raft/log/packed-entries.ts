/**
 * Stores log entries as bytes outside of V8's heap, so that the garbage collector does not visit
 * some hundred thousand of them. An entry is read as it was added. Each field has this byte offset:
 *
 *     0 time f64   8 term f64   16 units of text u32   20 size of text u32   24 kind u8   25 text
 */
import { isAscii } from '../../../base/ascii.ts';
import { asTerm, asWallClockTime, type LogIndex, type Term } from '../../../base/brand.ts';
import {
  type BufferWithView,
  type PackedRecordLocation,
  PackedRecordQueue,
  packAsciiSize,
  packedByteLength,
  packTextSizeAndEncoding,
  readPackedRecordText,
  writeTextToPackedRecord,
} from '../../../base/packed-record-queue.ts';
import type { LogEntry } from '../../../protocol/raft/log-entry.ts';

const TERM_AT = 8;
const UNITS_AT = 16;
const SIZE_AT = 20;
const KIND_AT = 24;
const TEXT_AT = 25;

const KINDS = ['noop', 'command', 'config'] as const satisfies readonly LogEntry['kind'][];

export class PackedEntries {
  readonly #rows = new PackedRecordQueue();

  get length(): number {
    return this.#rows.length;
  }

  get bytes(): number {
    return this.#rows.pageBytes;
  }

  /** Appends a log entry. Its index is not stored; the caller of `get` passes it. */
  push({ data, ...head }: Omit<LogEntry, 'index'>): void {
    const size = packTextSizeAndEncoding(data);
    const spot = this.#begin(head, data.length, size);
    writeTextToPackedRecord(spot, spot.at + TEXT_AT, data, size);
  }

  /**
   * The text is the UTF-8 in `bytes` from `from` to `to`. Most texts are ASCII and are copied
   * unchanged.
   */
  pushBytes(
    head: Omit<LogEntry, 'index' | 'data'>,
    { bytes, view }: BufferWithView,
    from: number,
    to: number,
  ): void {
    if (!isAscii(view, from, to)) {
      this.push({ ...head, data: bytes.toString('utf8', from, to) });
      return;
    }
    const spot = this.#begin(head, to - from, packAsciiSize(to - from));
    bytes.copy(spot.bytes, spot.at + TEXT_AT, from, to);
  }

  /**
   * Returns the log entry at `place`, counted from the first packed one. `index` is its log index,
   * which is not stored.
   */
  get(place: number, index: LogIndex): LogEntry {
    const spot = this.#rows.spot(place);
    const { view, at } = spot;
    return {
      index,
      term: asTerm(view.getFloat64(at + TERM_AT, true)),
      time: asWallClockTime(view.getFloat64(at, true)),
      kind: KINDS[view.getUint8(at + KIND_AT)] ?? 'noop',
      data: readPackedRecordText(spot, at + TEXT_AT, view.getUint32(at + SIZE_AT, true)),
    };
  }

  termAt(place: number): Term {
    const { view, at } = this.#rows.spot(place);
    return asTerm(view.getFloat64(at + TERM_AT, true));
  }

  kindAt(place: number): LogEntry['kind'] {
    const { view, at } = this.#rows.spot(place);
    return KINDS[view.getUint8(at + KIND_AT)] ?? 'noop';
  }

  /** Size of the log entry at `place`: UTF-16 units of its data. */
  unitsAt(place: number): number {
    const { view, at } = this.#rows.spot(place);
    return view.getUint32(at + UNITS_AT, true);
  }

  drop(count: number): void {
    this.#rows.drop(count);
  }

  cut(count: number): void {
    this.#rows.cut(count);
  }

  #begin(
    { time, term: inTerm, kind }: Omit<LogEntry, 'index' | 'data'>,
    units: number,
    size: number,
  ): PackedRecordLocation {
    const spot = this.#rows.push(TEXT_AT + packedByteLength(size));
    const { view, at } = spot;
    view.setFloat64(at, time, true);
    view.setFloat64(at + TERM_AT, inTerm, true);
    view.setUint32(at + UNITS_AT, units, true);
    view.setUint32(at + SIZE_AT, size, true);
    view.setUint8(at + KIND_AT, KINDS.indexOf(kind));
    return spot;
  }
}
