/** Recognizes writes among etcd's calls, for the table of clients and for lost replies. */
import type { DeleteRangeResponse, TxnRequest, TxnResponse } from '../../etcd-proto/generated/messages.ts';
import type { Init } from '../../etcd-proto/schema.ts';
import type { MethodName } from '../../etcd-proto/services.ts';
import { allRequests } from './requests.ts';

const WRITES: readonly MethodName[] = [
  'Put',
  'DeleteRange',
  'Compact',
  'LeaseGrant',
  'LeaseRevoke',
  'Lock',
  'Unlock',
  'Campaign',
  'Proclaim',
  'Resign',
];

/** Whether the call goes through the log. */
export function isWrite(method: MethodName, request: unknown): boolean {
  if (method !== 'Txn') return WRITES.includes(method);
  return allRequests(request as TxnRequest).some((op) => op.request_range === undefined);
}

/** Whether the revision in the response is the call's own. A call that changes nothing reports that of another. */
export function hasChangedKeys(method: MethodName, response: object): boolean {
  if (method === 'Txn') return hasChanges(response);
  return method === 'Put' || (method === 'DeleteRange' && hasDeleted(response));
}

const hasDeleted = ({ deleted = 0 }: Init<DeleteRangeResponse> = {}): boolean => deleted !== 0;

function hasChanges({ responses = [] }: Init<TxnResponse> = {}): boolean {
  return responses.some(
    (op) => op.response_put !== undefined || hasDeleted(op.response_delete_range) || hasChanges(op.response_txn),
  );
}
