/** Describes a call of the JSON-RPC port for the client fault `hold`. */
import { propertiesOf } from '../../../base/properties.ts';
import { parseRpcParams } from '../../calls/check.ts';
import type { ClientRequest } from '../../calls/hold-methods.ts';
import { isWriteMethod, type RpcMethodName } from '../../calls/methods.ts';
import { toClientWrite } from './client-write.ts';

interface Step {
  readonly type?: string;
  readonly lease?: number;
  readonly ttlMs?: number;
}

/** The parameters that a description reads. Each method has only some of them. */
interface RequestParams extends Step {
  readonly success?: readonly Step[];
  readonly failure?: readonly Step[];
  readonly leases?: readonly number[];
  readonly revision?: number;
}

const READS: Readonly<Record<string, string>> = {
  'kv.get': 'get',
  'kv.range': 'range',
  'kv.history': 'history',
  'kv.revisionAt': 'history',
  'kv.usage': 'usage',
  'kv.watch': 'watch',
  'lease.keepAlive': 'lease-renew',
  'lease.timeToLive': 'lease-ttl',
  'lease.list': 'lease-list',
  'lease.claims': 'lease-list',
};

const stepsOf = (params: RequestParams): readonly Step[] => [
  params,
  ...(params.success ?? []),
  ...(params.failure ?? []),
];

/** The times to live that a call gives to a lease or to keys. `params` must be valid. */
export const ttlsOfRequest = (params: object): readonly number[] =>
  stepsOf(params).flatMap(({ ttlMs }) => ttlMs ?? []);

/**
 * Returns null for a call that concerns neither keys nor leases. Throws RpcError if the parameters
 * are invalid.
 */
export function toClientRequest(method: string, params: object): ClientRequest | null {
  const isWrite = isWriteMethod(method);
  if (!isWrite && !Object.hasOwn(READS, method)) return null;

  const checked = parseRpcParams(method as RpcMethodName, params) as RequestParams;
  const { leases = [], revision } = checked;
  const steps = stepsOf(checked);

  const named = toClientWrite({ method, params: propertiesOf(params) });
  return {
    method: READS[method] ?? named.method,
    keys: named.keys,
    isWrite,
    deletes: steps.some(({ type }) => type?.startsWith('delete')),
    readsHistory: !isWrite && revision !== undefined,
    leases: [...leases, ...steps.flatMap(({ lease }) => lease ?? [])].map(String),
    ttlMs: Math.max(0, ...ttlsOfRequest(checked)),
  };
}
