import { describe, expect, it } from 'vitest';
import { CallDuration } from '../../src/client/call-duration.ts';

function succeed(duration: CallDuration, begunAt: number, now: number): void {
  duration.noteAnswer(now);
  duration.noteSuccess(begunAt, now, true);
}

/** Two rounds of calls have taken 100 ms each, and the time is 200. */
function afterTwoRounds(): CallDuration {
  const duration = new CallDuration();
  duration.restart(0);
  succeed(duration, 0, 100);
  succeed(duration, 100, 200);
  return duration;
}

describe('the time that a call needs', () => {
  it('is only suspected from the first call of a queue', () => {
    const duration = new CallDuration();
    duration.restart(0);
    succeed(duration, 0, 3_000);
    expect([duration.ms, duration.suspectedMs]).toEqual([0, 6_000]);
  });

  it('is not changed by a call that has sat out a pause', () => {
    const duration = afterTwoRounds();
    succeed(duration, 200, 3_200);
    expect([duration.ms, duration.suspectedMs]).toEqual([100, 0]);

    succeed(duration, 3_200, 3_250);
    expect([duration.ms, duration.suspectedMs]).toEqual([50, 0]);
  });

  it.each([
    ['is kept if the queue forms again at once', 250, 100],
    ['is forgotten if the queue forms again later', 400, 0],
  ])('%s', (_, formedAt, ms) => {
    const duration = afterTwoRounds();
    duration.restart(formedAt);
    expect(duration.ms).toBe(ms);
  });

  it('grows with a timeout only while the cluster answers', () => {
    const duration = afterTwoRounds();
    duration.noteTimeout(210, 350);
    expect(duration.ms).toBe(100);

    duration.noteAnswer(360);
    duration.noteTimeout(220, 370);
    expect(duration.ms).toBe(150);
  });
});
