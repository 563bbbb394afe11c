import type { OperationRecorder } from '../../check/operation-recorder.ts';
import type { CallOptions, KvClient } from '../../client/kv-client.ts';
import { type CallLog, recordCalls } from '../../cluster/checks/record-calls.ts';
import type { OperationRateMeter } from './operation-rate-meter.ts';

/**
 * Time for the history of operations: microseconds on the clock of this machine, the same for all
 * its programs.
 */
export const historyClockUs = (): number => Number(process.hrtime.bigint() / 1_000n);

export function historyLog(
  recorder: OperationRecorder,
  name: string,
  meter?: OperationRateMeter,
): CallLog<number> {
  return {
    called: (request) => recorder.call(name, historyClockUs(), request),
    answered: (call, response) => {
      recorder.ok(call, historyClockUs(), response);
      meter?.ack(performance.now());
    },
    failed: (call) => {
      recorder.failed(call, historyClockUs());
      if (meter !== undefined) meter.failed += 1;
    },
    unknown: (call) => {
      recorder.unknown(call);
      if (meter !== undefined) meter.unknown += 1;
    },
  };
}

export function recordedClient(
  kv: KvClient,
  log: CallLog<number>,
  deadlineMs: number,
  limit: 'deadline' | 'signal' = 'deadline',
): KvClient {
  const limitCall = (): CallOptions =>
    limit === 'signal' ? { signal: AbortSignal.timeout(deadlineMs) } : { deadlineMs };
  return recordCalls(kv, log).wrap(
    (call) => (method, params, options) => call(method, params, { ...limitCall(), ...options }),
  );
}
