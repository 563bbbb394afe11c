/** Recognizes writes among etcd's calls, for the table of clients and for lost replies. */
import { bytesToText } from '../../../base/byte-text.ts';
import type {
  DeleteRangeResponse,
  TxnRequest,
  TxnResponse,
} from '../../../protocol/etcd/generated/messages.ts';
import type { Init } from '../../../protocol/etcd/schema.ts';
import type { MethodName } from '../../../protocol/etcd/services.ts';
import type { ClientWrite, WriteMethod } from '../../../protocol/fault/client-write.ts';
import { allRequests } from './requests.ts';

const WRITES: Readonly<Partial<Record<MethodName, WriteMethod>>> = {
  Put: 'put',
  DeleteRange: 'delete',
  Compact: 'compact',
  LeaseGrant: 'lease-grant',
  LeaseRevoke: 'lease-revoke',
  Lock: 'lock',
  Unlock: 'unlock',
  Campaign: 'campaign',
  Proclaim: 'proclaim',
  Resign: 'resign',
};

/** The fields in which requests name the key that they change. */
interface KeyFields {
  readonly key?: Uint8Array;
  readonly name?: Uint8Array;
  readonly leader?: { readonly key: Uint8Array };
}

/** Whether the call goes through the log. */
export function isWrite(method: MethodName, request: unknown): boolean {
  if (method !== 'Txn') return method in WRITES;
  return allRequests(request as TxnRequest).some((op) => op.request_range === undefined);
}

export function toClientWrite(method: MethodName, request: unknown): ClientWrite {
  const changes =
    method === 'Txn'
      ? allRequests(request as TxnRequest).flatMap(
          (op) => op.request_put ?? op.request_delete_range ?? [],
        )
      : [request as KeyFields];
  const keys = changes.flatMap(
    ({ key, name, leader }: KeyFields) => key ?? name ?? leader?.key ?? [],
  );
  return { method: WRITES[method] ?? 'txn', keys: keys.map((key) => bytesToText(key)) };
}

/**
 * Whether the revision in the response is the call's own. A call that changes nothing reports that
 * of another.
 */
export function hasChangedKeys(method: MethodName, response: object): boolean {
  if (method === 'Txn') return hasChanges(response);
  return method === 'Put' || (method === 'DeleteRange' && hasDeleted(response));
}

const hasDeleted = ({ deleted = 0 }: Init<DeleteRangeResponse> = {}): boolean => deleted !== 0;

function hasChanges({ responses = [] }: Init<TxnResponse> = {}): boolean {
  return responses.some(
    (op) =>
      op.response_put !== undefined ||
      hasDeleted(op.response_delete_range) ||
      hasChanges(op.response_txn),
  );
}
