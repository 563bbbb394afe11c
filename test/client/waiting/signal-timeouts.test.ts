import { describe, expect, it } from 'vitest';
import { type Clock, realClock } from '../../../src/base/clock.ts';
import { ClientDeadline } from '../../../src/client/waiting/deadline.ts';
import { Pace } from '../../../src/client/waiting/pace.ts';
import { Pauses } from '../../../src/client/waiting/pauses.ts';
import { SignalTimeouts } from '../../../src/client/waiting/signal-timeouts.ts';

/** Reports to a `SignalTimeouts` as a backlog of writes does. */
function watchWrites() {
  let now = 0;
  const clock = { ...realClock, now: () => now } as Clock;
  const pauses = new Pauses();
  const pace = new Pace(pauses);
  const timeouts = new SignalTimeouts(pace);
  pauses.noteAnswer(now);

  const write = () => {
    const stop = new AbortController();
    const deadline = new ClientDeadline(5_000, stop.signal, clock, 'built-in');
    timeouts.noteCall(deadline, clock);
    return {
      isRunningOut: () => timeouts.isRunningOut(deadline, now),
      succeed: (waitedMs: number) => timeouts.noteSuccess(deadline, waitedMs, now),
      timeOut: () => {
        stop.abort(new DOMException('', 'TimeoutError'));
        timeouts.noteFailure(deadline, now);
      },
    };
  };

  /** The rates are for each millisecond. Without successes, the cluster is silent. */
  const pass = (ms: number, calls: number, successes: number): void => {
    for (const end = now + ms; now < end;) {
      now += 1;
      for (let count = 0; count < calls; count += 1) pace.noteCall();
      for (let count = 0; count < successes; count += 1) pace.noteSuccess();
      if (successes > 0) pauses.noteAnswer(now);
    }
  };

  const timeOutAfter = (wait: () => void): void => {
    const writes = Array.from({ length: 64 }, write);
    wait();
    for (const each of writes) each.timeOut();
  };

  return { pass, timeOutAfter, timeouts, write };
}

describe('the time of signals', () => {
  it.each([
    ['is learned in an overload', true, [[1_000, 3, 1]]],
    ['is not learned in an outage', false, [[1_000, 3, 0]]],
    ['is not learned while the cluster catches up', false, [[1_000, 1, 3]]],
    [
      'is learned in an overload with a short pause',
      true,
      [
        [100, 3, 0],
        [900, 3, 1],
      ],
    ],
    [
      'is not learned while the cluster recovers from a long pause',
      false,
      [
        [600, 3, 0],
        [400, 3, 1],
      ],
    ],
  ] as const)('%s', (_, isKnown, phases) => {
    const { pass, timeOutAfter, timeouts } = watchWrites();
    timeOutAfter(() => {
      for (const [ms, calls, successes] of phases) pass(ms, calls, successes);
    });

    expect(timeouts.areKnown).toBe(isKnown);
  });

  it('is not learned if a write has succeeded meanwhile after a longer wait', () => {
    const { pass, timeOutAfter, timeouts, write } = watchWrites();
    timeOutAfter(() => {
      pass(500, 3, 1);
      write().succeed(2_000);
      write().succeed(10);
      pass(500, 3, 1);
    });
    expect(timeouts.areKnown).toBe(false);

    timeOutAfter(() => pass(1_000, 3, 1));
    expect(timeouts.areKnown).toBe(true);
  });

  it('is forgotten when a write succeeds after a longer wait', () => {
    const { pass, timeOutAfter, timeouts, write } = watchWrites();
    timeOutAfter(() => pass(1_000, 3, 1));

    write().succeed(1_000);
    expect(timeouts.areKnown).toBe(true);
    write().succeed(2_000);
    expect(timeouts.areKnown).toBe(false);
  });

  it.each([
    ['makes a write give way while the cluster falls behind', 1, true],
    ['spares a write while the cluster catches up', 4, false],
  ])('%s', (_, successes, isRunningOut) => {
    const { pass, timeOutAfter, write } = watchWrites();
    timeOutAfter(() => pass(1_000, 3, 1));

    const waiting = write();
    pass(700, 3, successes);
    expect(waiting.isRunningOut()).toBe(isRunningOut);
  });
});
