import { RpcError } from '../../../base/errors.ts';
import type { RpcMethodParams, RpcMethodResult } from '../../wire/methods.ts';
import type { RecoveryMethod } from '../../wire/recovery-methods.ts';
import type { NotificationChannel } from '../rpc/rpc-handler.ts';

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
