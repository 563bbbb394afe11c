import { describe, expect, it } from 'vitest';
import { CallDuration } from '../../../src/client/waiting/call-duration.ts';
import { Pauses } from '../../../src/client/waiting/pauses.ts';

function formQueue(formedAt: number) {
  const pauses = new Pauses();
  const duration = new CallDuration(pauses);
  duration.restart(formedAt);

  const succeed = (begunAt: number, now: number): void => {
    pauses.noteAnswer(now);
    duration.noteSuccess(begunAt, now, true);
  };
  return { duration, pauses, succeed };
}

/** Two rounds of calls have taken 100 ms each, and the time is 200. */
function afterTwoRounds() {
  const queue = formQueue(0);
  queue.succeed(0, 100);
  queue.succeed(100, 200);
  return queue;
}

describe('the time that a call needs', () => {
  it('is only suspected from the first call of a queue', () => {
    const { duration, succeed } = formQueue(0);
    succeed(0, 3_000);
    expect([duration.ms, duration.suspectedMs]).toEqual([0, 6_000]);
  });

  it('is not changed by a call that has sat out a pause', () => {
    const { duration, succeed } = afterTwoRounds();
    succeed(200, 3_200);
    expect([duration.ms, duration.suspectedMs]).toEqual([100, 0]);

    succeed(3_200, 3_250);
    expect([duration.ms, duration.suspectedMs]).toEqual([50, 0]);
  });

  it('is not changed by such a call after an earlier queue had a longer pause', () => {
    const { duration, succeed } = formQueue(0);
    succeed(0, 9_000);

    duration.restart(20_000);
    succeed(20_000, 20_100);
    succeed(20_100, 20_200);
    succeed(20_200, 23_200);
    expect(duration.ms).toBe(100);
  });

  it.each([
    ['is kept if the queue forms again at once', 250, 100],
    ['is forgotten if the queue forms again later', 400, 0],
  ])('%s', (_, formedAt, ms) => {
    const { duration } = afterTwoRounds();
    duration.restart(formedAt);
    expect(duration.ms).toBe(ms);
  });

  it('grows with a timeout only while the cluster answers', () => {
    const { duration, pauses } = afterTwoRounds();
    duration.noteTimeout(210, 350);
    expect(duration.ms).toBe(100);

    pauses.noteAnswer(360);
    duration.noteTimeout(220, 370);
    expect(duration.ms).toBe(150);
  });
});
