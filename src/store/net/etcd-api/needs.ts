/**
 * Declares what each of etcd's methods needs from a limited token. A method that is not listed is
 * refused.
 */
import { bytesToText } from '../../../base/byte-text.ts';
import type {
  Int64,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../../protocol/etcd/generated/messages.ts';
import type { MethodName, RequestOf } from '../../../protocol/etcd/services.ts';
import { prefixRange, type Right } from '../../../protocol/keys/key-rights.ts';
import type { Need } from '../access/token-limits.ts';
import { boundsOf } from './key-bounds.ts';

type Needs = readonly Need<string>[];
type Keys = Pick<RangeRequest, 'key' | 'range_end'>;

const nothing = (): Needs => [];
const reads = ({ key, range_end }: Keys): Needs => [['read', boundsOf(key, range_end)]];
const deletes = ({ key, range_end }: Keys): Needs => [['write', boundsOf(key, range_end)]];
const uses = (lease: Int64): Needs => (lease === 0 ? [] : [['use-lease', String(lease)]]);
const puts = ({ key, lease }: Pick<PutRequest, 'key' | 'lease'>): Needs => [
  ['write', bytesToText(key)],
  ...uses(lease),
];
const queue = (right: Right, name: Buffer): Need<string> => [
  right,
  prefixRange(`${bytesToText(name)}/`),
];

function transacts({ compare, success, failure }: TxnRequest): Needs {
  return [
    ...compare.flatMap(reads),
    ...success.flatMap(needsOfStep),
    ...failure.flatMap(needsOfStep),
  ];
}

function needsOfStep({
  request_range,
  request_put,
  request_delete_range,
  request_txn,
}: RequestOp): Needs {
  return [
    ...(request_range ? reads(request_range) : []),
    ...(request_put ? puts(request_put) : []),
    ...(request_delete_range ? deletes(request_delete_range) : []),
    ...(request_txn ? transacts(request_txn) : []),
  ];
}

export const ETCD_NEEDS: { readonly [M in MethodName]?: (request: RequestOf<M>) => Needs } = {
  Range: reads,
  Put: puts,
  DeleteRange: deletes,
  Txn: transacts,
  Watch: ({ create_request }) => (create_request ? reads(create_request) : []),
  LeaseGrant: () => [['write-any']],
  LeaseRevoke: ({ ID }) => [['revoke-lease', String(ID)]],
  LeaseKeepAlive: ({ ID }) => uses(ID),
  // The transactions of locks and elections are checked too.
  Lock: ({ name, lease }) => [queue('write', name), ...uses(lease)],
  Campaign: ({ name, lease }) => [queue('write', name), ...uses(lease)],
  Unlock: ({ key }) => [['write', bytesToText(key)]],
  Proclaim: ({ leader }) => (leader ? puts(leader) : []),
  Resign: ({ leader }) => (leader ? [['write', bytesToText(leader.key)]] : []),
  Leader: ({ name }) => [queue('read', name)],
  Observe: ({ name }) => [queue('read', name)],
  // access-check.ts removes other keys from its response.
  LeaseTimeToLive: nothing,
  LeaseLeases: nothing,
  MemberList: nothing,
  Status: nothing,
  Alarm: nothing,
  AuthStatus: nothing,
  RoleList: nothing,
  Authenticate: nothing,
};
