/**
 * Publishes the client's calls for a program's traces. Arguments and results hold values, so the
 * channel gets neither.
 */
import { tracingChannel } from 'node:diagnostics_channel';
import { type Outcome, RpcError } from '../base/errors.ts';

/** The message on the tracing channel `raftkv-tui:call`. */
export interface CallTrace {
  /** The method of the protocol, such as `kv.put`. */
  readonly method: string;
  /** How often the call has been sent to a node. */
  attempts: number;
  /** Null until the call has ended. After a failure, it is the `outcome` of the error. */
  outcome: 'ok' | Outcome | null;
}

const channel = tracingChannel<CallTrace>('raftkv-tui:call');

export const areCallsTraced = (): boolean => channel.hasSubscribers;

/** `run` must call `onSent` for each attempt. */
export async function traceCall<T>(
  method: string,
  run: (onSent: () => void) => Promise<T>,
): Promise<T> {
  const trace: CallTrace = { method, attempts: 0, outcome: null };
  const countAttempt = (): void => {
    trace.attempts += 1;
  };

  // The channel publishes what this function returns, so the result goes past it.
  let result: T | undefined;
  await channel.tracePromise(async () => {
    try {
      result = await run(countAttempt);
      trace.outcome = 'ok';
    } catch (error) {
      trace.outcome = error instanceof RpcError ? error.outcome : 'definite';
      throw error;
    }
  }, trace);
  return result as T;
}
