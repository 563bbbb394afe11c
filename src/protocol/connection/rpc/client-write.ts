import type { JsonRpcRequest } from '../../calls/guard.ts';
import type { ClientWrite, WriteMethod } from '../../fault/client-write.ts';

const METHODS: Readonly<Record<string, WriteMethod>> = {
  'kv.put': 'put',
  'kv.putAll': 'put',
  'kv.delete': 'delete',
  'kv.cas': 'cas',
  'kv.compact': 'compact',
  'lease.grant': 'lease-grant',
  'lease.revoke': 'lease-revoke',
};

type Target = Partial<Readonly<Record<'type' | 'key' | 'prefix' | 'start', string | null>>>;
type WriteParams = Target &
  Partial<Readonly<Record<'success' | 'failure', readonly Target[]>>> & {
    readonly keys?: readonly string[];
  };

/** The parameters must be known to be valid. */
export function toClientWrite({
  method,
  params,
}: Pick<JsonRpcRequest, 'method' | 'params'>): ClientWrite {
  const { success = [], failure = [], keys: listed = [], ...own } = params as WriteParams;
  const changes = [...success, ...failure].filter(({ type }) => type !== 'get' && type !== 'range');
  const keys = [own, ...changes].flatMap(({ key, prefix, start }) => key ?? prefix ?? start ?? []);
  return { method: METHODS[method] ?? 'txn', keys: [...listed, ...keys] };
}
