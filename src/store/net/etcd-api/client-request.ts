/** Describes a request of etcd's API for the client fault `hold`. */
import { bytesToText } from '../../../base/byte-text.ts';
import type { ClientRequest } from '../../../protocol/calls/hold-methods.ts';
import type { Int64, TxnRequest } from '../../../protocol/etcd/generated/messages.ts';
import type { MethodName } from '../../../protocol/etcd/services.ts';
import { allRequests } from './requests.ts';
import { isWrite, toClientWrite } from './writes.ts';

/** Any other read has its own name, as in `member-list`. */
const READS: Readonly<Partial<Record<MethodName, string>>> = {
  Txn: 'txn-read',
  LeaseKeepAlive: 'lease-renew',
  LeaseTimeToLive: 'lease-ttl',
  LeaseLeases: 'lease-list',
};

type Fields = Partial<
  Readonly<
    Record<'key' | 'name', Uint8Array | string> & Record<'lease' | 'ID' | 'TTL' | 'revision', Int64>
  >
>;

export function toClientRequest(method: MethodName, request: object): ClientRequest {
  const steps = method === 'Txn' ? allRequests(request as TxnRequest) : [];
  const parts: readonly Fields[] = [
    request,
    ...steps.flatMap((step): Fields | [] => step.request_put ?? step.request_range ?? []),
  ];

  const write = isWrite(method, request) ? toClientWrite(method, request) : null;
  const keysOf = ({ name, key = name }: Fields): string | [] =>
    key instanceof Uint8Array ? bytesToText(key) : [];
  return {
    method:
      write?.method ?? READS[method] ?? method.replace(/(?<=[a-z])[A-Z]/g, '-$&').toLowerCase(),
    keys: write?.keys ?? parts.flatMap(keysOf),
    isWrite: write !== null,
    deletes: steps.some((step) => step.request_delete_range !== undefined),
    readsHistory: write === null && parts.some(({ revision = 0 }) => revision > 0),
    leases: parts.flatMap(({ ID, lease = ID }) => (lease ? String(lease) : [])),
    ttlMs: Number((request as Fields).TTL ?? 0) * 1_000,
  };
}
