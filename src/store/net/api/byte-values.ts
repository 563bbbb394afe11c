/**
 * Converts values between the store, where a string represents any bytes (base/byte-text.ts), and
 * JSON-RPC, where bytes that are not UTF-8 are base64.
 */
import type { KeyValue } from '../../../protocol/keys/key-value.ts';
import type { StoredKeyValue } from '../../kv/commands.ts';
import { bytesOf, isBinary, type StoredValue, ValueBytes } from '../../kv/memory/value-bytes.ts';

export interface EncodedResponseKeyValue extends KeyValue {
  readonly base64?: string;
}

export function decodeRequestValue({
  value = '',
  base64,
}: {
  readonly value?: string | undefined;
  readonly base64?: string | undefined;
}): StoredValue {
  return base64 === undefined ? value : new ValueBytes(Buffer.from(base64, 'base64'));
}

export function encodeResponseKeyValue(kv: StoredKeyValue): EncodedResponseKeyValue {
  return isBinary(kv.value)
    ? { ...kv, value: '', base64: toBase64(kv.value) }
    : { ...kv, value: kv.value.toString() };
}

/**
 * Encodes a key's current value for the response to `kv.cas`: as text, or as base64 if it is not
 * UTF-8.
 */
export function encodeCasCurrentValue(current: StoredValue): {
  readonly current: string;
  readonly base64?: string;
} {
  return isBinary(current)
    ? { current: '', base64: toBase64(current) }
    : { current: current.toString() };
}

function toBase64(value: StoredValue): string {
  return bytesOf(value).toString('base64');
}
