/**
 * Proves that a client can write for good after the faults. One write that it can neither finish
 * nor cancel would stop it only when its window of sequence numbers is used up, which takes more
 * writes than a seed makes. So the client uses up the window with fillers, which its connection
 * answers at once, and then sends a real write.
 */
import { assert } from '../../../base/assert.ts';
import { RpcError } from '../../../base/errors.ts';
import type { KvClient, Written } from '../../../client/kv-client.ts';
import { WINDOW } from '../../../protocol/calls/session-numbers.ts';
import type { RequestTap } from './client-machine.ts';
import { REPEATABLE_VALUE } from './history.ts';

/** These keys sort before those of the callers, whose ranges therefore do not include them. */
export const LAST_WRITE_PREFIX = 'Last/';
const FILLER_KEY = `${LAST_WRITE_PREFIX}filler`;

export const answerFillers: RequestTap = (_node, send) => (method, params, timeoutMs) =>
  'key' in params && params.key === FILLER_KEY
    ? Promise.resolve({ deleted: false, revision: 0 })
    : send(method, params, timeoutMs);

/** The client's connections must have the tap `answerFillers`. */
export async function writeBeyondWindow(
  kv: KvClient,
  name: string,
  deadlineMs: number,
): Promise<Written> {
  const fillers = Array.from({ length: WINDOW }, () =>
    kv.delete(FILLER_KEY, { deadlineMs, ordered: false }),
  );

  try {
    const [written] = await Promise.all([
      kv.put(LAST_WRITE_PREFIX + name, REPEATABLE_VALUE, { deadlineMs }),
      ...fillers,
    ]);
    return written;
  } catch (error) {
    // A refused cancellation fails these writes at once, so no bound on progress would notice it.
    const isForbidden = error instanceof RpcError && error.kind === 'FORBIDDEN';
    assert(!isForbidden, 'every client writes beyond its window of sequence numbers', () => [
      name,
      String(error),
    ]);
    throw error;
  }
}
