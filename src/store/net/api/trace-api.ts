import type { RpcMethodParams, RpcMethodResult } from '../../../protocol/calls/methods.ts';
import type { NotificationChannel } from '../../../protocol/connection/rpc/rpc-handler.ts';
import type { TraceRecord } from '../../../protocol/status/trace.ts';

export interface TraceService {
  /**
   * Subscribes a connection until it closes, or changes its detail. A new one gets the kept records
   * later than `after`.
   */
  subscribe(
    connection: NotificationChannel,
    isDetailed: boolean,
    after: number,
  ): readonly TraceRecord[];
}

export function createTraceHandlers(trace: TraceService | undefined) {
  return {
    'trace.subscribe': (
      { detail, after = 0 }: RpcMethodParams<'trace.subscribe'>,
      connection: NotificationChannel,
    ): RpcMethodResult<'trace.subscribe'> => ({
      records: [...(trace?.subscribe(connection, detail === 'all', after) ?? [])],
    }),
  };
}
