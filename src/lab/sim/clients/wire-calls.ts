/**
 * Makes the operations of the workload through the published client, and converts the results for
 * the history.
 */
import { LIMITS } from '../../../base/limits.ts';
import type { RouteOptions } from '../../../client/call.ts';
import { mapWrite } from '../../../client/call-errors.ts';
import type { KvClient, ReadOptions } from '../../../client/kv-client.ts';
import { readRangePages } from '../../../client/reading/range-reader.ts';
import { decodeSwap, decodeWireKeyValues, encodeWireValue } from '../../../client/values.ts';
import type {
  RpcMethodName,
  RpcMethodParamsInput,
  RpcMethodResult,
} from '../../../protocol/calls/methods.ts';
import type { KeyValue } from '../../../protocol/keys/key-value.ts';
import type { TransactionKeyComparison, TransactionOperation } from '../../../store/kv/commands.ts';
import { SIM_ALL_KEYS_QUERY, type SimClientRequest, type SimOperationResult } from './history.ts';

export type SimSuccess = Extract<SimOperationResult, { readonly outcome: 'ok' }> & {
  /** The lease that was granted or renewed; null if it has ended. */
  readonly lease?: number | null;
};

const DONE = { outcome: 'ok', type: 'done', revision: null } as const;

/**
 * `tag` is added to the parameters of a write. The error of a write has the client's `retry()`,
 * with a result of the same form.
 */
export async function callAction(
  kv: KvClient,
  action: SimClientRequest,
  options: RouteOptions & ReadOptions,
  tag: object,
): Promise<SimSuccess> {
  const write = <M extends RpcMethodName>(
    method: M,
    params: object,
    convert: (result: RpcMethodResult<M>) => SimSuccess,
  ): Promise<SimSuccess> =>
    mapWrite(kv.call(method, { ...params, ...tag } as RpcMethodParamsInput<M>, options), convert);

  switch (action.type) {
    case 'get':
      return { outcome: 'ok', type: 'get', ...(await kv.get(action.key, options)) };
    case 'range':
      return readAll(kv, options);
    case 'keep-alive': {
      const [ttlMs] = await kv.keepLeasesAlive([action.lease], options);
      return { ...DONE, lease: ttlMs === null ? null : action.lease };
    }
    case 'put': {
      const params = { key: action.key, ...encodeWireValue(action.value) };
      return write('kv.put', params, ({ revision }) => ({ outcome: 'ok', type: 'put', revision }));
    }
    case 'delete':
      return write('kv.delete', { key: action.key }, (result) => ({
        outcome: 'ok',
        type: 'delete',
        ...result,
      }));
    case 'cas': {
      const { expect, key, value } = action;
      return write('kv.cas', { key, expect, value }, (result) => ({
        outcome: 'ok',
        type: 'cas',
        ...decodeSwap(result),
      }));
    }
    case 'transaction': {
      const { compares, failure, success } = action;
      const lists = {
        compare: compares.map(comparisonOf),
        success: success.map(operationOf),
        failure: failure.map(operationOf),
      };
      return write('kv.txn', lists, ({ results, revision, succeeded }) => {
        const decoded = results.map((it) =>
          it.type === 'range' ? { ...it, kvs: decodeWireKeyValues(it.kvs) } : it,
        );
        return { outcome: 'ok', type: 'transaction', succeeded, revision, results: decoded };
      });
    }
    case 'grant-lease':
      // The node shortens the lease again (call-monitor.ts).
      return write(
        'lease.grant',
        { ttlMs: Math.max(action.ttlMs, LIMITS.minLeaseTtlMs) },
        ({ lease }) => ({ ...DONE, lease }),
      );
    case 'revoke-lease':
      return write('lease.revoke', { lease: action.lease }, (result) => ({
        outcome: 'ok',
        type: 'revoked',
        ...result,
        lease: null,
      }));
    case 'compact':
      return write('kv.compact', { revision: action.revision }, () => DONE);
  }
}

async function readAll(kv: KvClient, options: ReadOptions): Promise<SimSuccess> {
  const kvs: KeyValue[] = [];
  let revision = 0;
  for await (const page of readRangePages(kv, SIM_ALL_KEYS_QUERY, options)) {
    kvs.push(...page.kvs);
    revision = page.revision;
  }
  return { outcome: 'ok', type: 'range', kvs, revision };
}

function comparisonOf(comparison: TransactionKeyComparison): object {
  if (comparison.target !== 'value') return comparison;
  const { operand, ...rest } = comparison;
  return { ...rest, ...encodeWireValue(String(operand)) };
}

function operationOf(operation: TransactionOperation): object {
  const { type } = operation;
  if (type === 'put') {
    return {
      type,
      key: operation.key,
      ...encodeWireValue(String(operation.value)),
      lease: operation.lease ?? undefined,
    };
  }
  const { start, end } = type === 'range' ? operation.query : operation;
  return { type, start, end: end ?? undefined };
}
