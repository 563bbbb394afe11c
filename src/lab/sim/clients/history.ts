/**
 * The operations of the simulated clients and their results, and the conversion to the format of
 * the linearizability checker.
 */

import type { Revision } from '../../../base/brand.ts';
import type {
  RecordedOperation as CheckedOperation,
  RecordedCall,
} from '../../../check/history.ts';
import type { SessionRequestId } from '../../../protocol/calls/session-numbers.ts';
import type { RangeQuery } from '../../../protocol/keys/key-value.ts';
import type {
  EtcdTransaction,
  StoredKeyValue,
  TransactionKeyComparison,
  TransactionOperation,
  TransactionOperationResult,
} from '../../../store/kv/commands.ts';
import type { StoredValue } from '../../../store/kv/memory/value-bytes.ts';
import type { SimExpiredLease } from '../lease-monitor.ts';
import { toRecordedTransaction } from './recorded-transaction.ts';

/**
 * The value of the claims of locks, which a client may write several times. Those of etcd's locks
 * are empty, and every other value is written once.
 */
export const REPEATABLE_VALUE = 'owner';

/**
 * The keys of the callers. Those of the programs begin with a capital letter, and are not part of
 * this history.
 */
export const SIM_ALL_KEYS_QUERY: RangeQuery = {
  start: 'a',
  end: null,
  prefix: null,
  limit: 0,
  reverse: false,
  keysOnly: false,
  countOnly: false,
};

export type SimClientRequest =
  | { readonly type: 'put'; readonly key: string; readonly value: string }
  | { readonly type: 'get'; readonly key: string }
  | { readonly type: 'delete'; readonly key: string }
  | {
      readonly type: 'cas';
      readonly key: string;
      readonly expect: string | null;
      readonly value: string;
    }
  | { readonly type: 'range' }
  | {
      readonly type: 'transaction';
      readonly compares: readonly TransactionKeyComparison[];
      readonly success: readonly TransactionOperation[];
      readonly failure: readonly TransactionOperation[];
      /** The command that is proposed instead, with the same meaning (etcd-use.ts). */
      readonly etcd?: EtcdTransaction;
    }
  | { readonly type: 'grant-lease'; readonly ttlMs: number; readonly alias?: string }
  | { readonly type: 'keep-alive'; readonly lease: number }
  | { readonly type: 'revoke-lease'; readonly lease: number }
  | { readonly type: 'compact'; readonly revision: Revision };

export type SimOperationResult =
  | { readonly outcome: 'ok'; readonly type: 'put'; readonly revision: number }
  | {
      readonly outcome: 'ok';
      readonly type: 'delete';
      readonly deleted: boolean;
      readonly revision: number;
    }
  | {
      readonly outcome: 'ok';
      readonly type: 'cas';
      readonly swapped: boolean;
      readonly current: StoredValue | null;
      readonly revision: number;
    }
  | {
      readonly outcome: 'ok';
      readonly type: 'get';
      readonly kv: StoredKeyValue | null;
      readonly revision: number;
    }
  | {
      readonly outcome: 'ok';
      readonly type: 'range';
      readonly kvs: readonly StoredKeyValue[];
      readonly revision: number;
    }
  | {
      readonly outcome: 'ok';
      readonly type: 'transaction';
      readonly succeeded: boolean;
      readonly results: readonly TransactionOperationResult[];
      readonly revision: number;
    }
  | {
      readonly outcome: 'ok';
      readonly type: 'revoked';
      readonly deleted: number;
      readonly revision: number;
    }
  | { readonly outcome: 'ok'; readonly type: 'done'; readonly revision: number | null }
  | { readonly outcome: 'failed' }
  | { readonly outcome: 'unknown' };

export interface SimHistoryOperation {
  /** A client continues under a new name after an operation of unknown outcome. */
  readonly process: string;
  readonly action: SimClientRequest;
  readonly request: SessionRequestId | null;
  readonly callMs: number;
  readonly returnMs: number;
  readonly result: SimOperationResult;
}

/**
 * Converts the operations of simulated clients to the format of the linearizability checker, which
 * has no sessions and counts time in microseconds. `revisionOf` returns the revision at which a
 * write of unknown outcome took effect; the checker only uses it to choose an order to try first.
 */
export function toCheckerHistory(
  operations: readonly SimHistoryOperation[],
  expired: readonly SimExpiredLease[],
  revisionOf: (request: SessionRequestId) => number | null,
): readonly CheckedOperation[] {
  const keys = new Set(operations.flatMap(({ action }) => keysWrittenBy(action)));
  const leases = new Set(operations.flatMap(({ action }) => leasesUsedBy(action)));
  const revocations = expired.filter(({ lease }) => leases.has(lease)).map(toRevocation);
  return [
    ...operations.flatMap((operation) => toRecordedOperation(operation, keys, revisionOf)),
    ...revocations,
  ];
}

function leasesUsedBy(action: SimClientRequest): readonly number[] {
  if (action.type !== 'transaction') return [];
  return [...action.success, ...action.failure].flatMap(
    (operation) => (operation.type === 'put' && operation.lease) || [],
  );
}

function keysWrittenBy(action: SimClientRequest): readonly string[] {
  if (action.type === 'put' || action.type === 'cas') return [action.key];
  if (action.type !== 'transaction') return [];
  return [...action.success, ...action.failure].flatMap((operation) =>
    operation.type === 'put' ? [operation.key] : [],
  );
}

function toRecordedOperation(
  { action, callMs, process, request, result, returnMs }: SimHistoryOperation,
  keys: ReadonlySet<string>,
  revisionOf: (request: SessionRequestId) => number | null,
): readonly CheckedOperation[] {
  const recorded = recordedAction(action, result, keys);
  if (recorded === null) return [];
  const { outcome } = result;
  const late = outcome === 'unknown' && request !== null ? revisionOf(request) : null;
  const revision = result.outcome === 'ok' ? result.revision : late;
  return [
    { process, ...inMicroseconds(callMs, returnMs), outcome, revision, stale: false, ...recorded },
  ];
}

/** The cluster itself revoked the lease, between the proposal and its commit. */
function toRevocation({
  committedMs,
  deleted,
  lease,
  proposedMs,
  revision,
}: SimExpiredLease): CheckedOperation {
  return {
    process: `lease ${lease}`,
    ...inMicroseconds(proposedMs, committedMs),
    outcome: 'ok',
    revision,
    stale: false,
    op: 'revoke',
    lease: String(lease),
    result: { deleted },
  };
}

function inMicroseconds(
  callMs: number,
  returnMs: number,
): { readonly call: number; readonly return: number } {
  return { call: Math.floor(callMs * 1_000), return: Math.ceil(returnMs * 1_000) };
}

/** Null if the action neither reads nor changes keys. */
function recordedAction(
  action: SimClientRequest,
  result: SimOperationResult,
  keys: ReadonlySet<string>,
): RecordedCall | null {
  const answer = result.outcome === 'ok' ? result : null;
  switch (action.type) {
    case 'put':
      return { op: 'put', key: action.key, value: action.value };
    case 'get':
      return {
        op: 'get',
        key: action.key,
        result: answer?.type === 'get' ? { value: answer.kv?.value.toString() ?? null } : null,
      };
    case 'delete':
      return {
        op: 'delete',
        key: action.key,
        result: answer?.type === 'delete' ? { deleted: answer.deleted } : null,
      };
    case 'cas': {
      const found =
        answer?.type === 'cas'
          ? { swapped: answer.swapped, current: answer.current?.toString() ?? null }
          : null;
      return {
        op: 'cas',
        key: action.key,
        expect: action.expect,
        value: action.value,
        result: found,
      };
    }
    case 'range': {
      const kvs =
        answer?.type === 'range'
          ? answer.kvs.map((kv) => ({ ...kv, value: String(kv.value) }))
          : null;
      return {
        op: 'range',
        range: SIM_ALL_KEYS_QUERY,
        result: kvs && { kvs, count: kvs.length, more: false },
      };
    }
    case 'transaction':
      return toRecordedTransaction(action, answer?.type === 'transaction' ? answer : null, keys);
    case 'revoke-lease':
      return {
        op: 'revoke',
        lease: String(action.lease),
        result: answer?.type === 'revoked' ? { deleted: answer.deleted } : null,
      };
    default:
      return null;
  }
}
