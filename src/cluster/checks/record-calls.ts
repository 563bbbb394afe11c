/** Records the calls of a client as operations of a history, for the linearizability check. */
import { bytesToText } from '../../base/byte-text.ts';
import { RpcError } from '../../base/errors.ts';
import type {
  RecordedOperationRequest,
  RecordedOperationResponse,
} from '../../check/operation-recorder.ts';
import { dispatch, isStale } from '../../client/call.ts';
import type { KvClient, Written } from '../../client/kv-client.ts';
import { decodeSwap, decodeWireKeyValue, decodeWireKeyValues } from '../../client/values.ts';
import { rangeQueryOf } from '../../protocol/keys/key-range.ts';

export interface CallLog<Id> {
  called(request: RecordedOperationRequest): Id;
  answered(call: Id, response: RecordedOperationResponse): void;
  /** The call certainly had no effect. */
  failed(call: Id): void;
  unknown(call: Id): void;
}

export async function record<Id, Result>(
  log: CallLog<Id>,
  request: RecordedOperationRequest,
  send: () => Promise<Result>,
  responseOf: (result: Result) => RecordedOperationResponse,
): Promise<Result> {
  const id = log.called(request);
  try {
    const result = await send();
    log.answered(id, responseOf(result));
    return result;
  } catch (error) {
    if (error instanceof RpcError && error.outcome === 'definite') log.failed(id);
    else log.unknown(id);
    throw error;
  }
}

/**
 * Records writes of one key and linearizable reads of the newest state. A retry is not recorded
 * again: the check assumes that a write of unknown outcome may take effect at any time.
 */
export function recordCalls<Id>(
  kv: KvClient,
  log: CallLog<Id>,
  onWritten?: (written: Written) => void,
): KvClient {
  return kv.wrap((call) =>
    dispatch(
      {
        'kv.put': async (params, options) => {
          const { key, value = '', base64, lease } = params;
          const put = {
            key,
            value: base64 === undefined ? value : bytesToText(Buffer.from(base64, 'base64')),
            ...(lease !== undefined && { lease: String(lease) }),
          };

          const send = () => call('kv.put', params, options);
          const written = await record(log, { op: 'put', ...put }, send, ({ revision }) => ({
            revision,
          }));

          onWritten?.(written);
          return written;
        },
        'kv.delete': (params, options) => {
          const send = () => call('kv.delete', params, options);
          return record(log, { op: 'delete', key: params.key }, send, (result) => result);
        },
        'kv.cas': (params, options) => {
          const { key, expect, value } = params;
          const send = () => call('kv.cas', params, options);
          return record(log, { op: 'cas', key, expect, value }, send, decodeSwap);
        },
        'kv.get': (params, options) => {
          const send = () => call('kv.get', params, options);
          if (isStale(params) || params.revision !== undefined) return send();
          return record(log, { op: 'get', key: params.key }, send, (found) => ({
            value: decodeWireKeyValue(found.kv)?.value ?? null,
            revision: found.revision,
          }));
        },
        'kv.range': (params, options) => {
          const send = () => call('kv.range', params, options);
          if (isStale(params) || params.revision !== undefined) return send();

          return record(
            log,
            { op: 'range', range: rangeQueryOf(params) },
            send,
            ({ kvs, count, more, revision }) => ({
              range: {
                kvs: decodeWireKeyValues(kvs).map(({ key, value }) => ({ key, value })),
                count,
                more,
              },
              revision,
            }),
          );
        },
      },
      call,
    ),
  );
}
