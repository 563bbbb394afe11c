/**
 * Declares what each RPC method needs from a limited token. A method that is not listed is refused.
 */
import type { RpcMethodName, RpcMethodParams } from '../../../protocol/calls/methods.ts';
import {
  type KeyRangeBounds,
  rangeQueryOf,
  resolveKeyRange,
} from '../../../protocol/keys/key-range.ts';
import type { Need } from './token-limits.ts';

type Needs = readonly Need<number>[];
type Selection = { readonly [Field in 'key' | 'start' | 'end' | 'prefix']?: string | undefined };

const keysOf = (selection: Selection): string | KeyRangeBounds =>
  selection.key ?? resolveKeyRange(rangeQueryOf(selection));
const nothing = (): Needs => [];
const reads = (selection: Selection): Needs => [['read', keysOf(selection)]];

function writes(selection: Selection & { readonly lease?: number | undefined }): Needs {
  const keys = ['write', keysOf(selection)] as const;
  return selection.lease === undefined ? [keys] : [keys, ['use-lease', selection.lease]];
}

export const RPC_NEEDS: { readonly [M in RpcMethodName]?: (params: RpcMethodParams<M>) => Needs } =
  {
    'kv.get': reads,
    'kv.range': reads,
    'kv.history': reads,
    'kv.watch': reads,
    'kv.usage': reads,
    'view.open': reads,
    'view.openStale': reads,
    'kv.put': writes,
    'kv.putAll': ({ keys, lease }) => [
      ...keys.map((key) => ['write', key] as const),
      ...(lease === undefined ? [] : [['use-lease', lease] as const]),
    ],
    'kv.delete': writes,
    'kv.cas': writes,
    'kv.txn': ({ compare, success, failure }) => [
      ...compare.flatMap(reads),
      ...[...success, ...failure].flatMap((step) =>
        step.type === 'range' ? reads(step) : writes(step),
      ),
    ],
    'lease.grant': () => [['write-any']],
    'lease.revoke': ({ lease }) => [['revoke-lease', lease]],
    'lease.keepAlive': ({ leases }) => leases.map((lease) => ['use-lease', lease]),
    // limited-calls.ts checks each write of a batch by itself, and removes other keys from the
    // results and events of the next five.
    'kv.batch': nothing,
    'lease.timeToLive': nothing,
    'lease.claims': nothing,
    'node.log': nothing,
    'view.read': nothing,
    'node.subscribe': nothing,
    // The client also opens a session for a transaction that only reads.
    'session.open': nothing,
    'kv.revisionAt': nothing,
    'kv.unwatch': nothing,
    'view.close': nothing,
    'view.leases': nothing,
    'lease.list': nothing,
    'node.status': nothing,
    'node.role': nothing,
    'node.clients': nothing,
    'cluster.members': nothing,
    'rpc.discover': nothing,
  };
