/**
 * Allocates blocks of memory for values outside of V8's heap, so the garbage collector does not
 * visit them. Each block size has a row of pages of its own. Rows have no holes: when a block is
 * removed, the last block of its row moves there, and `onMove` is called. So the allocated memory
 * is what is in use, rounded up by at most 1/32, and a page or two for each size. Whole pages are
 * SharedArrayBuffers, though only one thread uses them: V8 does not start a garbage collection
 * because of those.
 */
import { assert } from '../../../base/assert.ts';

/** A page holds a number of blocks that is a power of two. A larger block has a page to itself. */
const PAGE_BYTES = 128 * 1_024;
const SHARED_BYTES = PAGE_BYTES / 2;
/**
 * Size in bytes of the owner number at the start of each block of off-heap memory. It identifies
 * the owner of a moved block.
 */
export const MEMORY_BLOCK_OWNER_ID_BYTES = 4;
const STEP_BYTES = 8;
/**
 * Block sizes up to this are multiples of STEP_BYTES. Above, there are 32 sizes from one power of
 * two to the next.
 */
const FINE_BYTES = 256;
const FINE_SIZES = FINE_BYTES / STEP_BYTES;

export interface OffHeapMemoryPage {
  readonly bytes: Buffer;
  readonly view: DataView;
}

interface Row {
  readonly blockBytes: number;
  /** Binary logarithm of the number of memory blocks in a page. */
  readonly shift: number;
  readonly pages: OffHeapMemoryPage[];
  count: number;
}

/** The index of the row with the smallest blocks that hold `bytes`. */
export function blockSizeClass(bytes: number): number {
  if (bytes <= FINE_BYTES) return Math.max(1, Math.ceil(bytes / STEP_BYTES));
  const exponent = 31 - Math.clz32(bytes - 1);
  return 32 * (exponent - 8) + ((bytes - 1) >>> (exponent - 5)) + 1;
}

export function blockBytesOf(row: number): number {
  if (row <= FINE_SIZES) return row * STEP_BYTES;
  const doubling = Math.floor((row - 1) / 32) - 1;
  return (row - 32 * doubling) * 2 ** (doubling + 3);
}

export class BlockAllocator {
  readonly #rows: (Row | undefined)[] = [];
  readonly #onMove: (owner: number, place: number) => void;
  /** The removed blocks of each row during `inBulk`; otherwise null. */
  #holes: Map<number, number[]> | null = null;

  /** `onMove` is called when the block of `owner` moves to the index `place` in the same row. */
  constructor(onMove: (owner: number, place: number) => void) {
    this.#onMove = onMove;
  }

  get pageBytes(): number {
    return this.#rows.reduce(
      (sum, row) => sum + (row?.pages.reduce((bytes, page) => bytes + page.bytes.length, 0) ?? 0),
      0,
    );
  }

  /**
   * Allocates a block at the end of a row and returns its index. Only the owner number is written
   * to it.
   */
  add(row: number, owner: number): number {
    const found = this.#rows[row] ?? emptyRow(row);
    this.#rows[row] = found;
    const place = found.count;
    found.count += 1;
    makeRoom(found, place);
    this.page(row, place).view.setUint32(this.offset(row, place), owner, true);
    return place;
  }

  /**
   * Runs `change`, and frees the blocks that it removes at the end, from the last one on. So only
   * blocks that stay are moved.
   */
  inBulk<Result>(change: () => Result): Result {
    assert(this.#holes === null, 'bulk changes are not nested');
    const holes = new Map<number, number[]>();
    this.#holes = holes;
    try {
      return change();
    } finally {
      this.#holes = null;
      for (const [row, places] of holes) {
        for (const place of Int32Array.from(places).sort().reverse()) this.#free(row, place);
      }
    }
  }

  /** Frees a block of off-heap memory. The last block of the row moves to the free position. */
  remove(row: number, place: number): void {
    const places = this.#holes?.get(row);
    if (this.#holes === null) this.#free(row, place);
    else if (places === undefined) this.#holes.set(row, [place]);
    else places.push(place);
  }

  #free(row: number, place: number): void {
    const found = this.#row(row);
    const last = found.count - 1;
    if (place !== last) {
      const from = this.page(row, last);
      const at = this.offset(row, last);
      from.bytes.copy(
        this.page(row, place).bytes,
        this.offset(row, place),
        at,
        at + found.blockBytes,
      );
      this.#onMove(from.view.getUint32(at, true), place);
    }

    found.count = last;
    const pages = Math.ceil(last / (1 << found.shift));

    // A row of memory blocks keeps one free page, so that adding and removing a single block does
    // not allocate a page each time.
    if (found.pages.length > pages + 1 || last === 0) {
      found.pages.length = last === 0 ? 0 : pages + 1;
    }
  }

  page(row: number, place: number): OffHeapMemoryPage {
    const found = this.#row(row);
    const page = found.pages[place >>> found.shift];
    assert(page !== undefined, 'a block is in a page', () => ({ row, place }));
    return page;
  }

  offset(row: number, place: number): number {
    const { blockBytes, shift } = this.#row(row);
    return (place & ((1 << shift) - 1)) * blockBytes;
  }

  #row(row: number): Row {
    const found = this.#rows[row];
    assert(found !== undefined, 'a row is there once it has a block', () => row);
    return found;
  }
}

function emptyRow(row: number): Row {
  const blockBytes = blockBytesOf(row);
  const shift = Math.max(0, 31 - Math.clz32(PAGE_BYTES / blockBytes));
  return { blockBytes, shift, pages: [], count: 0 };
}

/**
 * The first page starts small and doubles, because most stores have many block sizes with few
 * blocks each.
 */
function makeRoom({ pages, blockBytes, shift }: Row, place: number): void {
  const whole = blockBytes * (1 << shift);
  const at = place >>> shift;
  const page = pages[at];
  if (page === undefined) {
    pages.push(newPage(at === 0 ? blockBytes : whole));
  } else if ((place + 1) * blockBytes > page.bytes.length && at === 0) {
    const grown = newPage(Math.min(whole, 2 * page.bytes.length));
    page.bytes.copy(grown.bytes);
    pages[0] = grown;
  }
}

function newPage(bytes: number): OffHeapMemoryPage {
  return createMemoryPageFromBuffer(
    bytes < SHARED_BYTES
      ? Buffer.allocUnsafeSlow(bytes)
      : Buffer.from(new SharedArrayBuffer(bytes)),
  );
}

export function createMemoryPageFromBuffer(bytes: Buffer): OffHeapMemoryPage {
  return { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength) };
}
