import { describe, expect, it } from 'vitest';
import { asMillis } from '../../../src/base/brand.ts';
import { realClock } from '../../../src/base/clock.ts';
import { ClientDeadline } from '../../../src/client/waiting/deadline.ts';
import { Lateness, TIMEOUTS_IN_A_ROW } from '../../../src/client/waiting/lateness.ts';
import { times } from '../../support/many-calls.ts';

function createQueue() {
  let now = 0;
  const clock = { ...realClock, now: () => asMillis(now) };
  const lateness = new Lateness(clock);
  const pass = (ms: number): void => {
    now += ms;
  };

  const withDeadline = (ms: number, signal: AbortSignal | null = null): ClientDeadline =>
    new ClientDeadline(ms, signal, clock);
  const withSignal = (signal = new AbortController().signal): ClientDeadline =>
    new ClientDeadline(60_000, signal, clock, 'built-in');

  /** Lets calls run out of their deadline of a second. */
  const timeOut = (count = TIMEOUTS_IN_A_ROW): void => {
    const calls = times(count, () => withDeadline(1_000));
    pass(1_000);
    for (const call of calls) lateness.noteFailure(call);
  };

  /** Ends calls by their signal after a second. */
  const abort = (name: string): void => {
    const stop = new AbortController();
    const calls = times(TIMEOUTS_IN_A_ROW, () => withSignal(stop.signal));
    pass(1_000);
    stop.abort(new DOMException('', name));
    for (const call of calls) lateness.noteFailure(call);
  };

  const givesWayAfter = (ms: number, call: ClientDeadline): boolean => {
    pass(ms);
    return lateness.givesWay(call);
  };
  return { abort, givesWayAfter, lateness, pass, timeOut, withDeadline, withSignal };
}

describe('a call with a deadline', () => {
  it.each([
    [7, 1_000, 600, false],
    [8, 1_000, 600, true],
    [8, 1_000, 400, false],
    [8, 30_000, 600, false],
    [8, 200, 50, false],
  ])(
    'after %d timeouts, with %d ms and a wait of %d ms, gives way: %s',
    (count, ms, waitMs, isLate) => {
      const { givesWayAfter, timeOut, withDeadline } = createQueue();
      timeOut(count);

      expect(givesWayAfter(waitMs, withDeadline(ms))).toBe(isLate);
    },
  );

  it('keeps its turn if a success came between the timeouts', () => {
    const { givesWayAfter, lateness, timeOut, withDeadline } = createQueue();
    timeOut(4);
    lateness.noteSuccess();
    timeOut(4);

    expect(givesWayAfter(600, withDeadline(1_000))).toBe(false);
  });

  it('gives way until no call has been late for the time of the timeouts', () => {
    const { givesWayAfter, pass, timeOut, withDeadline } = createQueue();
    timeOut();
    expect(times(5, () => givesWayAfter(600, withDeadline(1_000)))).not.toContain(false);

    pass(500);
    expect(givesWayAfter(600, withDeadline(1_000))).toBe(false);
  });

  it('does not fail early if it belongs to a burst', () => {
    const { lateness, pass, timeOut, withDeadline } = createQueue();
    timeOut();
    const call = withDeadline(1_000);
    pass(600);

    call.isInBurst = false;
    expect(lateness.mustFail(call)).toBe(true);
    call.isInBurst = true;
    expect(lateness.mustFail(call)).toBe(false);
  });
});

describe('a call with a signal', () => {
  it.each([
    ['TimeoutError', 400, false],
    ['TimeoutError', 600, true],
    ['AbortError', 600, false],
  ])('after a %s of others and a wait of %d ms, gives way: %s', (name, waitMs, isLate) => {
    const { abort, givesWayAfter, withSignal } = createQueue();
    abort(name);

    expect(givesWayAfter(waitMs, withSignal())).toBe(isLate);
  });

  it('keeps its turn if its signal has long outlived the others', () => {
    const { abort, givesWayAfter, withSignal } = createQueue();
    const { signal } = new AbortController();
    withSignal(signal);
    abort('TimeoutError');

    expect(givesWayAfter(600, withSignal(signal))).toBe(false);
  });

  it('keeps its turn if it has a long deadline of its own, unlike the others', () => {
    const { abort, givesWayAfter, withDeadline } = createQueue();
    abort('TimeoutError');

    expect(givesWayAfter(600, withDeadline(30_000, new AbortController().signal))).toBe(false);
  });
});
