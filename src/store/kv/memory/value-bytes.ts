/**
 * Large and binary values stay bytes inside the store. Keys, history, snapshots and replies share
 * one immutable copy. The APIs convert a value when they build a response.
 */
import {
  type ByteTextSize,
  bytesToText,
  isNonUtf8ByteText,
  isUtf8,
  measureByteText,
  textToBytes,
} from '../../../base/byte-text.ts';

/**
 * A larger value is shared, a smaller one copied. So a revision copies at most `changesPerRevision`
 * times this much.
 */
export const MAX_COPIED_BYTES = 2_048;

/** `toString()` returns the text of either form. Do not compare stored values with `===`. */
export type StoredValue = string | ValueBytes;

export class ValueBytes {
  readonly bytes: Buffer;
  readonly isText: boolean;
  /** Upper bound of the UTF-16 units of the text. */
  readonly length: number;
  #units: number | null = null;
  #size: ByteTextSize | null = null;

  /** `bytes` must not change afterwards. */
  constructor(bytes: Buffer, isText: boolean = isUtf8(bytes), length: number = bytes.length) {
    // A shared value lives long, and a part of a buffer would keep the whole in memory.
    const isPart = bytes.length > MAX_COPIED_BYTES && bytes.length < bytes.buffer.byteLength;
    this.bytes = isPart ? Buffer.from(new Uint8Array(bytes).buffer) : bytes;
    this.isText = isText;
    this.length = length;
  }

  get size(): ByteTextSize {
    this.#size ??= measureByteText(this.bytes);
    return this.#size;
  }

  /** The exact length of the text. */
  get units(): number {
    return this.isText ? (this.#units ?? this.toString().length) : this.size.units;
  }

  toString(): string {
    const text = this.isText ? this.bytes.toString() : bytesToText(this.bytes);
    this.#units = text.length;
    return text;
  }

  toJSON(): string {
    return this.toString();
  }
}

/** The form in which the store keeps a value: a string only for short text. */
export function toStoredValue(value: StoredValue): StoredValue {
  if (typeof value !== 'string') return value;
  if (isNonUtf8ByteText(value)) return new ValueBytes(textToBytes(value), false);
  if (3 * value.length <= MAX_COPIED_BYTES) return value;
  const size = Buffer.byteLength(value);
  if (size <= MAX_COPIED_BYTES) return value;
  const bytes = Buffer.allocUnsafeSlow(size);
  bytes.write(value);
  return new ValueBytes(bytes, true, value.length);
}

export function isBinary(value: StoredValue): boolean {
  return typeof value === 'string' ? isNonUtf8ByteText(value) : !value.isText;
}

export function bytesOf(value: StoredValue): Buffer {
  return typeof value === 'string' ? textToBytes(value) : value.bytes;
}

export function unitsOf(value: StoredValue): number {
  return typeof value === 'string' ? value.length : value.units;
}
