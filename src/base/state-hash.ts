/**
 * Hashes with which replicas compare the states of their stores. They are not cryptographic. All
 * arithmetic is on 32-bit integers and the bytes of UTF-8, so that every platform comes to the same
 * number.
 */

const SCRATCH_BYTES = 16_384;
const encoder = new TextEncoder();
const scratch = new Uint8Array(SCRATCH_BYTES);
const scratchView = new DataView(scratch.buffer);
/**
 * A UTF-16 unit takes at most three bytes of the shared scratch buffer. Longer texts get their own
 * buffer.
 */
const MAX_UNITS = Math.floor(SCRATCH_BYTES / 3);

/**
 * A 53-bit hash of texts and numbers in order. It has two 32-bit lanes like FNV-1a, and takes
 * 32-bit words.
 */
export class StateHasher {
  #low = 0x811c9dc5;
  #high = 0x9747b28c;

  reset(): void {
    this.#low = 0x811c9dc5;
    this.#high = 0x9747b28c;
  }

  text(text: string): void {
    // The text is encoded as UTF-8 first, because hashing bytes takes a seventh of the time of a
    // loop over characters.
    if (text.length <= MAX_UNITS) {
      this.bytes(scratchView, 0, encoder.encodeInto(text, scratch).written);
    } else {
      const bytes = encoder.encode(text);
      this.bytes(new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength), 0, bytes.length);
    }
  }

  /** The length is hashed too, so moving characters between neighbouring texts changes the hash. */
  bytes(view: DataView, from: number, count: number): void {
    this.number(count);
    const alignedEnd = from + (count & ~3);
    let low = this.#low;
    let high = this.#high;
    for (let at = from; at < alignedEnd; at += 4) {
      const word = view.getInt32(at, true);
      low = Math.imul(low ^ word, 0x01000193) ^ (low >>> 17);
      high = Math.imul(high ^ word, 0x5bd1e995) ^ (high >>> 15);
    }

    this.#low = low;
    this.#high = high;
    if (alignedEnd === from + count) return;

    let rest = 0;
    for (let at = from + count - 1; at >= alignedEnd; at -= 1) {
      rest = (rest << 8) | view.getUint8(at);
    }

    this.#mix(rest);
  }

  /** Adds a number to the hash. It must be a safe integer of at least 0. */
  number(value: number): void {
    this.#mix(value >>> 0);
    this.#mix(Math.floor(value / 0x1_0000_0000));
  }

  value(): number {
    return (this.#high & 0x1f_ffff) * 0x1_0000_0000 + (this.#low >>> 0);
  }

  /**
   * The first lane, mixed; `high` returns the second. In a sum of unmixed lanes, small differences
   * could cancel out.
   */
  low(): number {
    return mix(this.#low ^ (this.#high >>> 7));
  }

  high(): number {
    return mix(this.#high ^ (this.#low << 9));
  }

  #mix(word: number): void {
    this.#low = Math.imul(this.#low ^ word, 0x01000193) ^ (this.#low >>> 17);
    this.#high = Math.imul(this.#high ^ word, 0x5bd1e995) ^ (this.#high >>> 15);
  }
}

/**
 * The finalizer of MurmurHash3 (Appleby): each bit of the input affects about half of the bits of
 * the result.
 */
function mix(word: number): number {
  let mixed = word ^ (word >>> 16);
  mixed = Math.imul(mixed, 0x85ebca6b);
  mixed ^= mixed >>> 13;
  mixed = Math.imul(mixed, 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}

/**
 * The sum of the hashes of all parts of a state. Parts are added and removed in any order, without
 * the others.
 */
export class StateHashSum {
  #low = 0;
  #high = 0;

  add(part: StateHasher): void {
    this.plus(part.low(), part.high());
  }

  remove(part: StateHasher): void {
    this.minus(part.low(), part.high());
  }

  /** Adds the hash of a part of the state, given by its two lanes. */
  plus(low: number, high: number): void {
    this.#low = (this.#low + low) | 0;
    this.#high = (this.#high + high) | 0;
  }

  minus(low: number, high: number): void {
    this.#low = (this.#low - low) | 0;
    this.#high = (this.#high - high) | 0;
  }

  /** The sum of the hashes as an integer in [0, 2^53). */
  value(): number {
    return (this.#high & 0x1f_ffff) * 0x1_0000_0000 + (this.#low >>> 0);
  }
}
