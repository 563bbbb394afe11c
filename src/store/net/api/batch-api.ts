/**
 * The handler of `kv.batch`. Each write is checked, proposed and answered like a call of its own,
 * but all share a log entry.
 */
import { RpcError } from '../../../base/errors.ts';
import { parseRpcParams } from '../../../protocol/calls/check.ts';
import type { RpcMethodParams, RpcMethodResult } from '../../../protocol/calls/methods.ts';
import type { RpcSocket } from '../../../protocol/connection/rpc/rpc-socket.ts';
import { buildRpcErrorResponse } from '../../../protocol/connection/rpc/wire-errors.ts';
import type { KvCommand } from '../../kv/commands.ts';
import type { LeaderCallRouter } from './leader-call.ts';
import {
  encodeDeleteReply,
  encodePutReply,
  toDeleteCommand,
  toPutCommand,
} from './plain-writes.ts';
import type { NodeKvService } from './service.ts';

type BatchParams = RpcMethodParams<'kv.batch'>;
type BatchResult = RpcMethodResult<'kv.batch'>;
type WriteResponse = BatchResult['responses'][number];
type Proposer = Pick<NodeKvService, 'propose'>;

export function createBatchHandler(service: Proposer, router: Pick<LeaderCallRouter, 'run'>) {
  return async (params: BatchParams, connection: RpcSocket): Promise<BatchResult> => {
    const { link } = connection;
    // The fault selects single writes, but the response to a batch can only be lost as a whole.
    if (link?.mayLoseReplies) {
      throw new RpcError('METHOD_NOT_FOUND', {
        detail: 'kv.batch is off during lose-reply: send the writes one by one.',
      });
    }

    const runHere = (deadlineMs: number): Promise<BatchResult> =>
      runBatch(service, params, deadlineMs, connection);
    const result = (await router.run(
      'kv.batch',
      params,
      'write',
      runHere,
      connection,
    )) as BatchResult;

    if (link) {
      link.counters.errors += result.responses.filter(({ error }) => error !== undefined).length;
    }

    return result;
  };
}

/**
 * Rejects if no write was proposed for lack of a leader, so that the router can forward the batch.
 */
async function runBatch(
  service: Proposer,
  { writes }: BatchParams,
  deadlineMs: number,
  connection: RpcSocket,
): Promise<BatchResult> {
  const origin = { connection, batch: Symbol('batch') };
  const refusals: RpcError[] = [];
  let validCount = 0;
  const run = async (write: BatchParams['writes'][number]): Promise<WriteResponse> => {
    try {
      const command = toCommand(write);
      validCount += 1;
      const { reply, at } = await service.propose(command, deadlineMs, origin);
      return {
        result:
          command.type === 'delete' ? encodeDeleteReply(reply) : encodePutReply(command, reply, at),
      };
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      if (error.kind === 'NOT_LEADER' || error.kind === 'NO_QUORUM') refusals.push(error);
      return { error: buildRpcErrorResponse(null, error.kind, error.data).error };
    }
  };

  const responses = await Promise.all(writes.map(run));
  if (validCount > 0 && refusals.length === validCount) throw refusals[0];

  return { responses };
}

function toCommand({
  method,
  params,
}: BatchParams['writes'][number]): Extract<KvCommand, { type: 'put' | 'delete' | 'transaction' }> {
  return method === 'kv.put'
    ? toPutCommand(parseRpcParams(method, params))
    : toDeleteCommand(parseRpcParams(method, params));
}
