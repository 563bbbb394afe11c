/** Decides which JSON-RPC calls count as reads in a node's status. */
import type { RpcMethodParamsInput } from '../../../protocol/calls/methods.ts';
import { REVISION_QUERY } from '../../../protocol/calls/revision-query.ts';

/** `params` are not validated yet. */
export function readsKeys(method: string, params: unknown = {}): boolean {
  switch (method) {
    case 'kv.get':
    case 'kv.history':
      return true;
    case 'kv.range':
      return !asksOnlyForRevision(params as RpcMethodParamsInput<'kv.range'>);
    case 'kv.txn': {
      const { success = [], failure = [] } = params as RpcMethodParamsInput<'kv.txn'>;
      return [success, failure].flat().every((step) => step?.type === 'range');
    }
    default:
      return false;
  }
}

/** Watches send such ranges, and so do the checks of a limited token, which select no key. */
function asksOnlyForRevision(query: RpcMethodParamsInput<'kv.range'>): boolean {
  const { countOnly, prefix = '', end } = query;
  return countOnly === true && (prefix === REVISION_QUERY.prefix || end === prefix);
}
