import { RpcError } from '../../../base/errors.ts';
import type { RpcMethodParams, RpcMethodResult } from '../../../protocol/calls/methods.ts';
import type { RecoveryMethod } from '../../../protocol/calls/recovery-methods.ts';
import type { NotificationChannel } from '../../../protocol/connection/rpc/rpc-handler.ts';

export type RecoveryHandlers = {
  readonly [M in RecoveryMethod]: (
    params: RpcMethodParams<M>,
    connection: NotificationChannel,
  ) => RpcMethodResult<M> | Promise<RpcMethodResult<M>>;
};

function refuse(): never {
  throw new RpcError('MEMBERSHIP_REFUSED', { detail: 'This node has no data folder.' });
}

export const NO_RECOVERY: RecoveryHandlers = {
  'recovery.state': refuse,
  'recovery.upload': refuse,
  'recovery.leave': refuse,
  'recovery.found': refuse,
};
