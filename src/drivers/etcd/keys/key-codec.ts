/**
 * Converts keys, ranges and lease ids between this program, which holds bytes as strings
 * (base/byte-text.ts), and etcd.
 */

import type { Revision } from '../../../base/brand.ts';
import { asRevision } from '../../../base/brand.ts';
import { bytesToText, textToBytes } from '../../../base/byte-text.ts';
import { hexLeaseId } from '../../../client/lease-id.ts';
import type {
  KeyValue as EtcdKeyValue,
  Int64,
  ResponseHeader,
} from '../../../protocol/etcd/generated/messages.ts';
import type { KeyValue } from '../../../protocol/keys/key-value.ts';
import { fromHex, toHex } from '../transport/transport.ts';

/** As a key: the first of all. As the end of a range: no bound. */
const ZERO = Buffer.of(0);

export interface KeySelection {
  readonly key?: string | undefined;
  readonly start?: string | undefined;
  readonly end?: string | null | undefined;
  readonly prefix?: string | null | undefined;
}

export interface EtcdRange {
  readonly key: Buffer;
  readonly range_end?: Buffer;
}

/**
 * Computes the bounds on bytes. The end of a prefix as text would include foreign keys that are not
 * UTF-8.
 */
export function encodeRange({ key, start = '', end, prefix }: KeySelection): EtcdRange {
  if (key !== undefined) return { key: textToBytes(key) };
  const prefixBytes = textToBytes(prefix ?? '');
  const from = [ZERO, textToBytes(start), prefixBytes].sort(Buffer.compare).at(-1) ?? ZERO;
  const ends = [end == null ? null : textToBytes(end), endOfPrefix(prefixBytes)];
  const [to] = ends.filter((bound) => bound !== null).sort(Buffer.compare);
  if (to === undefined) return { key: from, range_end: ZERO };
  // An empty range must not end with an empty key or a zero byte, which have other meanings.
  return to.compare(from) > 0 ? { key: from, range_end: to } : emptyRangeAt(from);
}

function emptyRangeAt(from: Buffer): EtcdRange {
  const key = from.equals(ZERO) ? Buffer.of(1) : from;
  return { key, range_end: key };
}

function endOfPrefix(prefix: Buffer): Buffer | null {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  return last < 0
    ? null
    : Buffer.concat([prefix.subarray(0, last), Buffer.of((prefix[last] ?? 0) + 1)]);
}

export function encodeValue({
  base64,
  value = '',
}: {
  readonly base64?: string | undefined;
  readonly value?: string | undefined;
}): Buffer {
  return base64 === undefined ? textToBytes(value) : Buffer.from(base64, 'base64');
}

export function decodeKeyValue({
  key,
  value,
  create_revision,
  mod_revision,
  version,
  lease,
}: EtcdKeyValue): KeyValue {
  return {
    key: bytesToText(key),
    value: bytesToText(value),
    createRevision: asRevision(Number(create_revision)),
    modRevision: asRevision(Number(mod_revision)),
    version: Number(version),
    ...(lease !== 0 && { lease: decodeLease(lease) }),
  };
}

export const decodeLease = (id: Int64): number => hexLeaseId(toHex(id));
export const encodeLease = (id: number | undefined): bigint =>
  BigInt.asIntN(64, fromHex(String(id ?? 0)));

export function revisionOf({ header }: { readonly header?: ResponseHeader }): Revision {
  return asRevision(Number(header?.revision ?? 0));
}
