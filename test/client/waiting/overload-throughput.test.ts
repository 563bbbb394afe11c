/**
 * Whether the client gets out of an overload depends on how its calls, their deadlines and the
 * cluster's answers fall in time, so these tests draw all three.
 */
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { kindOf, times } from '../../support/many-calls.ts';
import { connectForOutage, settle } from '../../support/one-node-client.ts';

/** Both kinds of call are limited to this many in a second. */
const CAPACITY = 160;
const WRITES = { roundTripMs: 50, maxRunningCalls: 136, sessionWindow: 8 };
const READS = { roundTripMs: 150, maxRunningCalls: 24, sessionWindow: 8 };
const SECONDS = 8;

const overloads = fc.record({
  isWrite: fc.boolean(),
  deadlineMs: fc.integer({ min: 600, max: 1_500 }),
  load: fc.constantFrom(2, 4),
  stepMs: fc.integer({ min: 5, max: 100 }),
  outageMs: fc.constantFrom(0, 600, 2_000),
});

it.each(await fc.sample(overloads, { numRuns: 40 }))(
  'completes most of what the cluster can do under lasting overload: %j',
  async ({ isWrite, deadlineMs, load, stepMs, outageMs }) => {
    const { roundTripMs, ...options } = isWrite ? WRITES : READS;
    const { kv, hang } = await connectForOutage(roundTripMs, options);
    const call = (key: string) =>
      kindOf(isWrite ? kv.put(key, '', { deadlineMs }) : kv.get(key, { deadlineMs }));

    hang(outageMs);
    const calls: Promise<string>[] = [];
    for (let ms = stepMs; ms <= SECONDS * 1_000; ms += stepMs) {
      const made = calls.length;
      const due = Math.floor((load * CAPACITY * ms) / 1_000);
      calls.push(...times(due - made, (id) => call(`k${made + id}`)));
      await vi.advanceTimersByTimeAsync(stepMs);
    }

    const secondHalf = (await settle(calls)).slice(calls.length / 2);
    const perSecond = secondHalf.filter((each) => each === 'ok').length / (SECONDS / 2);
    expect(perSecond).toBeGreaterThan(0.75 * CAPACITY);
  },
);
