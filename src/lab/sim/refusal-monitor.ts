/**
 * Checks that definite errors are true. From a node, one means that this attempt is never applied.
 * From the client, it means that no attempt of the call ever is.
 *
 * The client hides a node's false refusal, because it repeats the write under the same number and
 * gets the stored reply. The log does not say which attempt an entry came from, so the monitor
 * counts. Each committed copy of a write uses up one earlier attempt that was not refused, and so
 * does each retry that a leader answers without a new entry.
 *
 * `ClientMachine` reports the attempts of clients before they join a batch, and `CallMonitor`
 * reports those that reach a replica. The monitor draws no randomness and schedules no event, so it
 * does not change a run.
 */
import { assert } from '../../base/assert.ts';
import { RpcError } from '../../base/errors.ts';
import { isCancellation } from '../../protocol/calls/cancellation.ts';
import type { SessionRequestId } from '../../protocol/calls/session-numbers.ts';
import type { KvCommand, KvCommandReply } from '../../store/kv/commands.ts';

const PLACES = ['connection', 'replica'] as const;

interface Attempt {
  readonly place: (typeof PLACES)[number];
  readonly node: string;
  refusal: string | null;
}

interface WriteRecord {
  readonly events: (Attempt | 'committed' | 'answered as a retry')[];
  /**
   * What the first committed command under this number did. The store's own refusal and a
   * cancellation are `not executed`.
   */
  effect: 'not executed' | 'executed' | 'changed' | null;
}

export class RefusalMonitor {
  readonly #writes = new Map<string, WriteRecord>();
  readonly #failed = new Map<WriteRecord, string>();

  /** Returns whether this is the first attempt under its number. */
  sent(node: string, request: SessionRequestId, response: Promise<unknown>): boolean {
    return this.#noteAttempt(request, { place: 'connection', node, refusal: null }, response) === 1;
  }

  proposed(
    node: string,
    command: KvCommand,
    response: Promise<{ readonly isRetry?: boolean }>,
  ): void {
    const request = requestOf(command);
    if (request === null || cancelsWrite(command)) return;
    const noted = response.then(
      ({ isRetry }) =>
        isRetry === true && this.#recordOf(request).events.push('answered as a retry'),
    );
    this.#noteAttempt(request, { place: 'replica', node, refusal: null }, noted);
  }

  committed(command: KvCommand, reply: KvCommandReply, hasChangedKeys: boolean): void {
    const request = requestOf(command);
    if (request === null || reply.type === 'session-expired') return;
    const write = this.#recordOf(request);
    if (cancelsWrite(command) || reply.type === 'refused') {
      write.effect ??= 'not executed';
      return;
    }
    const hasChangedLeases = reply.type === 'lease' || (reply.type === 'revoked' && reply.revoked);
    write.effect ??=
      hasChangedKeys || hasChangedLeases || reply.type === 'compacted' ? 'changed' : 'executed';
    write.events.push('committed');
  }

  /**
   * Called when a call or its `retry()` has thrown a definite error. `requests` are the numbers of
   * all its attempts.
   */
  callFailed(method: string, requests: readonly SessionRequestId[], error: RpcError): void {
    for (const request of requests) {
      this.#failed.set(this.#recordOf(request), `${method}: ${error.message}`);
    }
  }

  checkEnd(): void {
    for (const [name, write] of this.#writes) {
      const { effect, events } = write;
      if (effect === null || effect === 'not executed') continue;
      const isExplained = PLACES.every((place) => hasEnoughAttempts(events, place));
      assert(isExplained, 'an attempt that a node has refused is never applied', () => ({
        name,
        events,
      }));
      const error = this.#failed.get(write);
      assert(
        effect !== 'changed' || error === undefined,
        'a call with a definite error changes nothing',
        () => ({
          name,
          error,
        }),
      );
    }
  }

  #noteAttempt(request: SessionRequestId, attempt: Attempt, response: Promise<unknown>): number {
    response.catch((error: unknown) => {
      if (isDefinite(error)) attempt.refusal = error.kind;
    });
    return this.#recordOf(request).events.push(attempt);
  }

  #recordOf({ sequence, session }: SessionRequestId): WriteRecord {
    const name = `${session}/${sequence}`;
    const write = this.#writes.get(name) ?? { events: [], effect: null };
    this.#writes.set(name, write);
    return write;
  }
}

function hasEnoughAttempts(events: WriteRecord['events'], place: Attempt['place']): boolean {
  let unused = 0;
  for (const event of events) {
    if (typeof event === 'string') unused -= 1;
    else if (event.place === place && event.refusal === null) unused += 1;
    if (unused < 0) return false;
  }
  return true;
}

export const isDefinite = (ended: unknown): ended is RpcError =>
  ended instanceof RpcError && ended.outcome === 'definite';

const requestOf = (command: KvCommand): SessionRequestId | null =>
  command.type === 'open-session' ? null : command.request;

const cancelsWrite = (command: KvCommand): boolean =>
  command.type === 'delete' &&
  isCancellation('kv.delete', { key: command.key, session: command.request?.session });
