/**
 * A queue of byte records outside of V8's heap, so the garbage collector does not visit them.
 * Records are added at the end and removed from the front. Each page holds records from its
 * beginning, and a table of their offsets that grows from its end. Free pages are reused. A record
 * that is larger than a page gets its own page, which is released with it. Whole pages are
 * SharedArrayBuffers, though only one thread uses them: V8 does not start a garbage collection
 * because of those.
 */
import { assert } from './assert.ts';
import { bisect } from './numbers.ts';

const FIRST_BYTES = 4 * 1_024;
const PAGE_BYTES = 256 * 1_024;
const PLACE_BYTES = 4;

export interface BufferWithView {
  readonly bytes: Buffer;
  readonly view: DataView;
}

export interface PackedRecordLocation extends BufferWithView {
  readonly at: number;
}

interface Page extends BufferWithView {
  /**
   * Number of the first record in this page. Records are numbered from 0 for as long as the queue
   * exists.
   */
  first: number;
  count: number;
  /** Offset in this memory page at which the next record will be written. */
  end: number;
}

export class PackedRecordQueue {
  /** The memory pages that contain the queue's records, oldest first. */
  readonly #pages: Page[] = [];
  /** A full garbage collection frees these, so a queue that has shrunk does not keep its memory. */
  readonly #spare: WeakRef<Page>[] = [];
  /**
   * Number of the oldest record in the queue. Records are numbered from 0 since the queue was
   * created.
   */
  #from = 0;
  #next = 0;
  /**
   * Index in `#pages` of the page that was read last. Most reads need the same or the next page.
   */
  #lastPage = 0;

  get length(): number {
    return this.#next - this.#from;
  }

  get pageBytes(): number {
    return this.#pages.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  /**
   * Reserves space for a record at the end of the queue and returns its location. The caller writes
   * the content.
   */
  push(recordBytes: number): PackedRecordLocation {
    const page = this.#pageFor(recordBytes + PLACE_BYTES);
    const { bytes, view, end: at } = page;
    page.count += 1;
    page.end = at + recordBytes;
    view.setUint32(bytes.length - PLACE_BYTES * page.count, at, true);
    this.#next += 1;
    return { bytes, view, at };
  }

  /** Returns the location of a record in the queue by its position; 0 is the oldest record. */
  spot(index: number): PackedRecordLocation {
    const number = this.#from + index;
    const page = this.#nearbyPage(number) ?? this.#search(number);
    assert(
      page !== undefined && index >= 0 && number < this.#next,
      'a record is in a page',
      () => index,
    );

    const { bytes, view, first } = page;
    return {
      bytes,
      view,
      at: view.getUint32(bytes.length - PLACE_BYTES * (number - first + 1), true),
    };
  }

  drop(count: number): void {
    this.#from += Math.min(count, this.length);
    const firstLive = this.#pages.findIndex(({ first, count: held }) => first + held > this.#from);
    if (firstLive === 0) return;
    for (const page of this.#pages.splice(0, firstLive < 0 ? this.#pages.length : firstLive)) {
      this.#free(page);
    }
  }

  /** Keeps the oldest `count` records of the queue and removes all newer ones. */
  cut(count: number): void {
    if (count >= this.length) return;
    this.#next = this.#from + count;
    for (let last = this.#pages.at(-1); last !== undefined; last = this.#pages.at(-1)) {
      const firstLive = this.#next - last.first;
      if (firstLive > 0) {
        if (firstLive < last.count) {
          last.end = last.view.getUint32(last.bytes.length - PLACE_BYTES * (firstLive + 1), true);
        }
        last.count = Math.min(firstLive, last.count);
        return;
      }
      this.#pages.pop();
      this.#free(last);
    }
  }

  #nearbyPage(number: number): Page | null {
    for (let at = this.#lastPage; at < Math.min(this.#lastPage + 2, this.#pages.length); at += 1) {
      const page = this.#pages[at];
      if (page === undefined || number < page.first || number >= page.first + page.count) continue;
      this.#lastPage = at;
      return page;
    }
    return null;
  }

  #search(number: number): Page | undefined {
    this.#lastPage =
      bisect(1, this.#pages.length, (at) => (this.#pages[at]?.first ?? 0) <= number) - 1;
    return this.#pages[this.#lastPage];
  }

  #pageFor(bytes: number): Page {
    const last = this.#pages.at(-1);
    if (last !== undefined && last.end + bytes + PLACE_BYTES * last.count <= last.bytes.length) {
      return last;
    }

    const fitting = bytes <= PAGE_BYTES ? this.#takeSpare() : undefined;
    const size = Math.max(
      bytes,
      last === undefined ? FIRST_BYTES : Math.min(PAGE_BYTES, 2 * last.bytes.length),
    );

    const page = fitting ?? newPage(size);
    page.first = this.#next;
    page.count = 0;
    page.end = 0;
    this.#pages.push(page);
    return page;
  }

  #takeSpare(): Page | undefined {
    let page: Page | undefined;
    while (page === undefined && this.#spare.length > 0) page = this.#spare.pop()?.deref();
    return page;
  }

  /**
   * Keeps a memory page of the standard size for reuse. Pages of other sizes are left to the
   * garbage collector.
   */
  #free(page: Page): void {
    if (page.bytes.length === PAGE_BYTES) this.#spare.push(new WeakRef(page));
  }
}

function newPage(size: number): Page {
  const bytes =
    size === PAGE_BYTES ? Buffer.from(new SharedArrayBuffer(size)) : Buffer.allocUnsafeSlow(size);
  return {
    bytes,
    view: new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength),
    first: 0,
    count: 0,
    end: 0,
  };
}

/**
 * Encodings of texts that are packed into bytes. ASCII is stored as latin1, which is decoded
 * faster. Text with lone surrogates is stored as UTF-16, since UTF-8 would change it.
 */
const ENCODINGS = ['latin1', 'utf8', 'utf16le'] as const;
const ENCODING_SLOTS = 4;

/** Returns the encoded size in bytes and the encoding, packed into one number. */
export function packTextSizeAndEncoding(text: string): number {
  const bytes = Buffer.byteLength(text);
  if (bytes === text.length) return bytes * ENCODING_SLOTS;
  return text.isWellFormed() ? bytes * ENCODING_SLOTS + 1 : 2 * text.length * ENCODING_SLOTS + 2;
}

export const packedByteLength = (size: number): number => Math.floor(size / ENCODING_SLOTS);

export function writeTextToPackedRecord(
  { bytes }: PackedRecordLocation,
  at: number,
  text: string,
  size: number,
): void {
  bytes.write(text, at, ENCODINGS[size % ENCODING_SLOTS]);
}

export function readPackedRecordText(
  { bytes }: PackedRecordLocation,
  at: number,
  size: number,
): string {
  return bytes.toString(ENCODINGS[size % ENCODING_SLOTS], at, at + packedByteLength(size));
}

/**
 * Returns what `packTextSizeAndEncoding` returns for a text of `characters` ASCII characters,
 * without the text.
 */
export const packAsciiSize = (characters: number): number => characters * ENCODING_SLOTS;
