/** Connects a replica to the message trace (protocol/status/trace.ts). */
import type { RaftMessage } from '../../protocol/raft/messages.ts';
import type { RaftEvent, RaftStatus } from '../../protocol/raft/status.ts';
import type { MessageVerdict } from '../../protocol/raft/verdict.ts';
import type { RaftTransport } from './ports.ts';

/** The replica's port for the trace. It must not change what the replica does. */
export interface MessageObserver {
  sent(message: RaftMessage): void;
  /**
   * Called before the core handles a message. Returns what takes the verdict, or null if the
   * message is not traced.
   */
  receiving(
    message: RaftMessage,
    status: () => RaftStatus,
  ): ((verdict: MessageVerdict) => void) | null;
  happened(event: RaftEvent): void;
}

export function tracedTransport(
  transport: RaftTransport,
  tracer: MessageObserver | undefined,
): RaftTransport {
  if (tracer === undefined) return transport;
  return {
    send: (message) => {
      tracer.sent(message);
      transport.send(message);
    },
    flush: () => transport.flush?.(),
  };
}
