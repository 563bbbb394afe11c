import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { RpcError } from '../../../../src/base/errors.ts';
import { LIMITS } from '../../../../src/base/limits.ts';
import { OutgoingCalls } from '../../../../src/protocol/connection/rpc/outgoing-calls.ts';
import { CountingClock } from '../../../support/counting-clock.ts';

const WINDOW = LIMITS.inflightPerConnection;

/** A connection to a node that answers only when it is told to. */
class Connection {
  /** Ids of the calls in the socket's buffers. */
  readonly unread: number[] = [];
  readonly outcomes: Record<string, number> = {};
  readonly clock = new CountingClock();
  readonly calls = new OutgoingCalls((call) => {
    this.unread.push(JSON.parse(call).id);
    return null;
  }, this.clock);

  ask(count: number, deadlineMs = 5_000): void {
    for (let i = 0; i < count; i += 1) {
      void this.calls
        .request('kv.put', {}, deadlineMs)
        .catch(({ kind }: RpcError) => kind)
        .then((outcome) => (this.outcomes[`${outcome}`] = (this.outcomes[`${outcome}`] ?? 0) + 1));
    }
  }

  answer(count: number): void {
    for (const id of this.unread.splice(0, count)) {
      this.calls.settle({ jsonrpc: '2.0', id, result: 'done' });
    }
  }
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('sends a window of a burst, and the rest in order as responses arrive', async () => {
  const connection = new Connection();
  connection.ask(WINDOW + 3);
  expect(connection.unread).toHaveLength(WINDOW);
  connection.answer(WINDOW);
  expect(connection.unread).toEqual([WINDOW + 1, WINDOW + 2, WINDOW + 3]);
  connection.answer(3);
  await vi.advanceTimersByTimeAsync(0);
  expect([connection.outcomes, connection.calls.size]).toEqual([{ done: WINDOW + 3 }, 0]);
});

it.each([20, 5_000])(
  'leaves one window to a node under tenfold load, with deadlines of %i ms',
  async (deadlineMs) => {
    const connection = new Connection();
    let mostUnread = 0;
    for (let step = 0; step < 100; step += 1) {
      connection.ask(100, deadlineMs);
      connection.answer(10);
      mostUnread = Math.max(mostUnread, connection.unread.length);
      await vi.advanceTimersByTimeAsync(10);
    }

    expect(mostUnread).toBe(WINDOW);
    // Only the calls of the last moments still wait for the window.
    expect(connection.calls.size).toBeLessThanOrEqual(
      WINDOW + 100 * (LIMITS.maxCallWaitMs / 10 + 1),
    );
  },
);

it('refuses what has waited too long only once the node answers', async () => {
  const connection = new Connection();
  connection.ask(WINDOW + 2);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(connection.outcomes).toEqual({});
  connection.ask(1);
  connection.answer(1);
  await vi.advanceTimersByTimeAsync(0);
  expect([connection.outcomes, connection.unread.at(-1)]).toEqual([
    { done: 1, OVERLOADED: 2 },
    WINDOW + 3,
  ]);
});

it.each(['deadline', 'close'])(
  'ends sent calls unknown at the %s, and others definite and unsent',
  async (end) => {
    const connection = new Connection();
    connection.ask(WINDOW + 2, 50);
    if (end === 'close') connection.calls.close();
    await vi.advanceTimersByTimeAsync(end === 'close' ? 0 : 50);
    expect([connection.outcomes, connection.clock.timers]).toEqual([
      { UNKNOWN_OUTCOME: WINDOW, NO_QUORUM: 2 },
      0,
    ]);
    connection.answer(WINDOW);
    expect(connection.unread).toEqual([]);
  },
);

it('ends each call at its own deadline, with one timer for all', async () => {
  const connection = new Connection();
  for (const deadlineMs of [30, 10, 20]) connection.ask(1, deadlineMs);
  expect(connection.clock.timers).toBe(1);
  const ended: number[] = [];
  for (const ms of [9, 1, 9, 1, 9, 1]) {
    await vi.advanceTimersByTimeAsync(ms);
    ended.push(connection.outcomes['UNKNOWN_OUTCOME'] ?? 0);
  }
  expect(ended).toEqual([0, 1, 1, 2, 2, 3]);
});
