/**
 * Large and binary values stay bytes inside the store. Keys, history, snapshots and replies share one immutable copy, and the
 * `value` of such a key is a getter that decodes it on first use. Code that needs no text calls `storedValue`, and does not
 * spread the object.
 */
import {
  type ByteTextSize,
  bytesToText,
  isNonUtf8ByteText,
  isUtf8,
  measureByteText,
  textToBytes,
} from '../../../base/byte-text.ts';

/** A larger value is shared, a smaller one copied. So a revision copies at most `changesPerRevision` times this much. */
export const MAX_COPIED_BYTES = 2_048;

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

const LAZY = Symbol('lazy value');

interface Holder {
  readonly [LAZY]?: { readonly value: ValueBytes; text: string | null };
}

const GETTER: PropertyDescriptor = {
  enumerable: true,
  get(this: Required<Holder>): string {
    this[LAZY].text ??= this[LAZY].value.toString();
    return this[LAZY].text;
  },
};

/** Adds a text field to a new object, without decoding the value. An object can have one such field. */
export function withValue<const Fields extends object, Name extends 'value' | 'operand' | 'current'>(
  fields: Fields,
  name: Name,
  value: StoredValue,
): Fields & Record<Name, string> {
  const holder = fields as Record<Name, string>;
  if (typeof value === 'string') holder[name] = value;
  else Object.defineProperty(Object.defineProperty(holder, name, GETTER), LAZY, { value: { value, text: null } });
  return holder as Fields & Record<Name, string>;
}

export function storedValue(holder: Holder & { readonly value: string }): StoredValue {
  return holder[LAZY]?.value ?? holder.value;
}

export function storedOperand(holder: Holder & { readonly operand: string }): StoredValue {
  return holder[LAZY]?.value ?? holder.operand;
}

/** The value in a reply to `cas`; null if the key does not exist. */
export function storedCurrent(holder: Holder & { readonly current: string | null }): StoredValue | null {
  return holder[LAZY]?.value ?? holder.current;
}
