import { StateHasher, type StateHashSum } from '../../base/state-hash.ts';
import type {
  KvCommandRefusalReason,
  KvCommandReply,
  StoredKeyValue,
  TransactionOperationResult,
} from './commands.ts';
import { bytesOf, isBinary, type StoredValue } from './memory/value-bytes.ts';

/**
 * First input of the hash of each part of the store's state, so that parts of different kinds never
 * have equal input.
 */
const KIND = {
  key: 1,
  session: 2,
  reply: 3,
  revision: 4,
  lease: 5,
  transactions: 6,
  etcd: 7,
  alias: 8,
  binaryKeys: 9,
  keyBytes: 10,
  level: 11,
  clock: 12,
} as const;
const REPLY = {
  put: 1,
  delete: 2,
  cas: 3,
  session: 4,
  'session-expired': 5,
  transaction: 6,
  lease: 7,
  revoked: 8,
  compacted: 9,
  refused: 10,
  done: 11,
} as const;
const RESULT = { put: 1, delete: 2, range: 3 } as const;
const REFUSAL: Readonly<Record<KvCommandRefusalReason, number>> = {
  'lease-not-found': 1,
  'too-many-leases': 2,
  'duplicate-key': 3,
  'too-many-changes': 4,
  'reads-too-large': 5,
  compacted: 6,
  'future-revision': 7,
  'lease-exists': 8,
  'key-not-found': 9,
};

/**
 * The hasher that all functions for parts of the state share and return. Its hash is valid only
 * until the next call.
 */
const hash = new StateHasher();

export function hashKeyValue(kv: StoredKeyValue): StateHasher {
  begin(KIND.key);
  addKeyValue(kv);
  return hash;
}

function addKeyValue(kv: StoredKeyValue): void {
  const { key, createRevision, modRevision, version, lease = 0 } = kv;
  hash.text(key);
  addValue(kv.value);
  hash.number(createRevision);
  hash.number(modRevision);
  hash.number(version);
  if (lease !== 0) hash.number(lease);
}

function addValue(value: StoredValue): void {
  if (typeof value === 'string' && !isBinary(value)) {
    hash.text(value);
    return;
  }
  const { buffer, byteOffset, byteLength } = bytesOf(value);
  hash.bytes(new DataView(buffer, byteOffset, byteLength), 0, byteLength);
}

export interface HashedKeyMetadata {
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly valueBytes: number;
  /** Id of the key's lease; 0 for none. */
  readonly lease: number;
}

/**
 * Hashes a key whose value is given as bytes: `facts.valueBytes` bytes at offset `valueAt` in
 * `view`.
 */
export function hashKeyWithPackedValue(
  key: string,
  view: DataView,
  valueAt: number,
  meta: HashedKeyMetadata,
): StateHasher {
  begin(KIND.key);
  hash.text(key);
  return valuePart(view, valueAt, meta);
}

/**
 * Like `hashKeyWithPackedValue`, but the key is also given as bytes: `keyBytes` bytes at offset
 * `keyAt` in `keys`.
 */
export function hashPackedKeyValue(
  keys: DataView,
  keyAt: number,
  keyBytes: number,
  view: DataView,
  valueAt: number,
  meta: HashedKeyMetadata,
): StateHasher {
  begin(KIND.key);
  hash.bytes(keys, keyAt, keyBytes);
  return valuePart(view, valueAt, meta);
}

function valuePart(view: DataView, valueAt: number, meta: HashedKeyMetadata): StateHasher {
  hash.bytes(view, valueAt, meta.valueBytes);
  hash.number(meta.createRevision);
  hash.number(meta.modRevision);
  hash.number(meta.version);
  if (meta.lease !== 0) hash.number(meta.lease);
  return hash;
}

export function hashClientSession(id: number, usedAt: number, forgotten: number): StateHasher {
  begin(KIND.session);
  hash.number(id);
  hash.number(usedAt);
  hash.number(forgotten);
  return hash;
}

export function hashLease(id: number, ttlMs: number): StateHasher {
  begin(KIND.lease);
  hash.number(id);
  hash.number(ttlMs);
  return hash;
}

/** Hashes the fact that an extended command was applied, together with the compacted revision. */
export function hashTransactionMarker(compactedBelow: number): StateHasher {
  begin(KIND.transactions);
  hash.number(compactedBelow);
  return hash;
}

/** Hashes the fact that a store has applied a command of etcd's API (`isEtcdCommand`). */
export function hashEtcdMarker(): StateHasher {
  begin(KIND.etcd);
  return hash;
}

/** Hashes the fact that a store may have keys that are not UTF-8. */
export function hashBinaryKeysMarker(): StateHasher {
  begin(KIND.binaryKeys);
  return hash;
}

/**
 * A further part for a key that is not UTF-8. The hash of a key takes all such bytes for the same
 * character, and cannot change, because backups contain it. Backups have neither this part nor the
 * marker.
 */
export function hashKeyBytes(key: string): StateHasher {
  begin(KIND.keyBytes);
  addValue(key);
  return hash;
}

export function hashClock(clock: number): StateHasher {
  begin(KIND.clock);
  hash.number(clock);
  return hash;
}

/** The first level has no part, so that members of the last release compute the same hash. */
export function hashLevel(level: number): StateHasher {
  begin(KIND.level);
  hash.number(level);
  return hash;
}

export function hashLeaseAlias(id: number, alias: string): StateHasher {
  begin(KIND.alias);
  hash.number(id);
  hash.text(alias);
  return hash;
}

export function hashSessionReply(
  session: number,
  sequence: number,
  reply: KvCommandReply,
): StateHasher {
  begin(KIND.reply);
  hash.number(session);
  hash.number(sequence);
  hash.number(REPLY[reply.type]);
  switch (reply.type) {
    case 'put':
      hash.number(reply.revision);
      break;
    case 'delete':
      hash.number(reply.deleted ? 1 : 0);
      hash.number(reply.revision);
      break;
    case 'cas':
      hash.number(reply.swapped ? 1 : 0);
      hash.number(reply.current === null ? 0 : 1);
      addValue(reply.current ?? '');
      hash.number(reply.revision);
      break;
    case 'session':
      hash.number(reply.session);
      break;
    case 'transaction':
      hash.number(reply.succeeded ? 1 : 0);
      hash.number(reply.revision);
      for (const result of reply.results) addResult(result);
      for (const succeeded of reply.nested ?? []) hash.number(succeeded ? 1 : 0);
      break;
    case 'lease':
      hash.number(reply.lease);
      hash.number(reply.ttlMs);
      break;
    case 'revoked':
      hash.number(reply.revoked ? 1 : 0);
      hash.number(reply.deleted);
      hash.number(reply.revision);
      break;
    case 'compacted':
      hash.number(reply.compactedBelow);
      hash.number(reply.revision);
      break;
    case 'refused':
      hash.number(REFUSAL[reply.reason]);
      hash.number(reply.revision);
  }

  return hash;
}

function addResult(result: TransactionOperationResult): void {
  hash.number(RESULT[result.type]);
  if (result.type === 'delete') hash.number(result.deleted);
  if (result.type !== 'range') return;
  hash.number(result.count);
  hash.number(result.more ? 1 : 0);
  hash.number(result.kvs.length);
  for (const kv of result.kvs) addKeyValue(kv);
}

/** The hash of the whole state. It includes the revision, which also changes with each deletion. */
export function hashWithRevision(parts: StateHashSum, revision: number): number {
  begin(KIND.revision);
  hash.number(revision);
  hash.number(parts.value());
  return hash.value();
}

function begin(kind: number): void {
  hash.reset();
  hash.number(kind);
}
