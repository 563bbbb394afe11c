import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { realClock } from '../../../../src/base/clock.ts';
import { LIMITS } from '../../../../src/base/limits.ts';
import { ReadPacer } from '../../../../src/store/net/api/read-pacer.ts';
import { CountingClock } from '../../../support/counting-clock.ts';

const connection = (bufferedBytes = 0) => ({ bufferedBytes, isOpen: true });

afterEach(() => {
  vi.useRealTimers();
});

describe('the read pacer', () => {
  it('builds one large response in a turn, and lets connections take turns', async () => {
    const { run } = new ReadPacer(realClock);
    const readers = { a: connection(), b: connection() };
    let order = '';
    const reads = (['a', 'a', 'a', 'b'] as const).map((name) =>
      run(readers[name], () => {
        order += name;
        return { value: 'x'.repeat(LIMITS.valueBytes) };
      }),
    );

    for (let turn = 0; turn < 12; turn += 1) {
      order += ' ';
      await nextTurn();
    }

    await Promise.all(reads);
    expect(order.trim().split(/ +/)).toEqual(['a', 'a', 'b', 'a']);
  });

  it('schedules nothing for a small read', () => {
    vi.useFakeTimers();
    expect(new ReadPacer(realClock).run(connection(), () => 1)).toBe(1);
    expect(vi.getTimerCount()).toBe(0);
  });

  it('delays only the reads of a full connection, until it has room, closes or has read nothing for long', async () => {
    vi.useFakeTimers();
    const clock = new CountingClock();
    const { run } = new ReadPacer(clock);
    const slow = connection(2 ** 21);
    const closed = connection(2 ** 21);
    const stuck = connection(2 ** 21);
    const answer = vi.fn(() => 1);
    const reads = Promise.allSettled(
      [slow, closed, stuck, connection()].map((each) => run(each, answer)),
    );

    vi.advanceTimersByTime(100);
    expect(answer).toHaveBeenCalledTimes(1);
    slow.bufferedBytes = 0;
    closed.isOpen = false;
    vi.advanceTimersByTime(100);
    expect(answer).toHaveBeenCalledTimes(2);
    vi.advanceTimersByTime(LIMITS.requestDeadlineMs);
    expect((await reads).map(({ status }) => status)).toEqual([
      'fulfilled',
      'rejected',
      'fulfilled',
      'fulfilled',
    ]);

    expect(clock.timers).toBe(0);
  });
});

it('delays reads while the store is busy', async () => {
  let busyChecks = 3;
  const { run } = new ReadPacer(realClock, () => {
    busyChecks -= 1;
    return busyChecks > 0;
  });
  expect(await run(connection(), () => busyChecks)).toBe(0);
});
