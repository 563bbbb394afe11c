import type { StoredKeyValue } from '../commands.ts';
import type { ValueBytes } from './value-bytes.ts';
import { bytesOf, isBinary } from './value-bytes.ts';

/**
 * Metadata of a key, and the offset and length of its value in a buffer, such as a snapshot's
 * chunk.
 */
export interface PackedValueMetadata {
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  /** Id of the key's lease; 0 for none. */
  readonly lease: number;
  readonly valueAt: number;
  readonly valueBytes: number;
  /** Whether the key's value is valid UTF-8. */
  readonly isText: boolean;
}

/** A key whose value is `valueBytes` bytes at offset `valueAt` in `bytes`. */
export interface PackedKeyValue extends PackedValueMetadata {
  readonly key: string;
  readonly bytes: Buffer;
}

/** A version of a key in its block. It is valid until the next change of the store. */
export interface PackedVersion extends PackedValueMetadata {
  readonly bytes: Buffer;
  /** Whether the value is known to be ASCII. */
  readonly isAscii: boolean;
  /** A large value, which is not in the block. */
  readonly shared: ValueBytes | undefined;
}

/** What `length` would be for the value as a `StoredValue`. */
export function lengthOfPacked(version: PackedVersion): number {
  const { bytes, isAscii, isText, shared, valueAt, valueBytes } = version;
  if (shared !== undefined) return shared.length;
  if (isAscii || !isText) return valueBytes;
  return bytes.toString('utf8', valueAt, valueAt + valueBytes).length;
}

export function packKeyValue(kv: StoredKeyValue): PackedKeyValue {
  const { key, createRevision, modRevision, version, lease = 0 } = kv;
  const value = kv.value;
  const bytes = bytesOf(value);
  const position = { bytes, valueAt: 0, valueBytes: bytes.length, isText: !isBinary(value) };
  return { key, createRevision, modRevision, version, lease, ...position };
}
