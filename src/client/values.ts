/**
 * Converts stored values between strings, which programs use, and JSON-RPC, which carries bytes
 * that are not UTF-8 as base64.
 */
import { bytesToText, isNonUtf8ByteText, isUtf8, textToBytes } from '../base/byte-text.ts';
import type { KeyValue } from '../protocol/keys/key-value.ts';
import { invalidInput } from './arguments/strict-input.ts';

/** A value to store under a key: text, or any bytes. */
export type KvValueInput = string | Uint8Array;

type WireValue = { readonly value: string } | { readonly base64: string };

/**
 * A key-value pair in a JSON-RPC message. `value` is empty when `base64` holds the value's bytes.
 */
interface WireKeyValue extends KeyValue {
  readonly base64?: string | undefined;
}

/**
 * Bytes that are not UTF-8 become lone surrogates, as in comparisons and `KeyValue`
 * (base/byte-text.ts).
 */
export function convertKvValueToText(value: KvValueInput): string {
  if (typeof value === 'string') return value;
  if (ArrayBuffer.isView(value)) return bytesToText(bytesOf(value));
  throw invalidInput(
    `a value must be a string or a Uint8Array, not ${value === null ? 'null' : typeof value}`,
  );
}

/** The memory of any typed array or DataView, not its elements. */
function bytesOf({ buffer, byteOffset, byteLength }: ArrayBufferView): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength);
}

export function encodeWireValue(input: KvValueInput): WireValue {
  if (ArrayBuffer.isView(input) && !isUtf8(bytesOf(input))) {
    return { base64: bytesOf(input).toString('base64') };
  }
  const value = convertKvValueToText(input);
  if (!isNonUtf8ByteText(value)) return { value };
  const bytes = textToBytes(value);
  // A value whose lone surrogates stand for no bytes is invalid. It is sent unchanged, and the
  // node's parameter check rejects it.
  return bytesToText(bytes) === value ? { base64: bytes.toString('base64') } : { value };
}

export function decodeWireKeyValue<Kv extends WireKeyValue | null | undefined>(kv: Kv): Kv {
  if (kv?.base64 === undefined) return kv;
  const { base64, ...rest } = kv;
  return { ...rest, value: bytesToText(Buffer.from(base64, 'base64')) } as Kv;
}

export function decodeWireKeyValues(kvs: readonly WireKeyValue[]): readonly KeyValue[] {
  return kvs.some(({ base64 }) => base64 !== undefined)
    ? kvs.map((kv) => decodeWireKeyValue(kv))
    : kvs;
}

/** Decodes the current value in the result of `kv.cas`. */
export function decodeSwap<Swap extends { readonly base64?: string | undefined }>({
  base64,
  ...swap
}: Swap): Omit<Swap, 'base64'> {
  return base64 === undefined
    ? swap
    : { ...swap, current: bytesToText(Buffer.from(base64, 'base64')) };
}
