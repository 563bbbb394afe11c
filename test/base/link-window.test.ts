import { expect, it } from 'vitest';
import { LinkWindow } from '../../src/base/link-window.ts';

/** Sends 1,000 bytes in each of these round trips, and returns the window. */
function windowAfter(roundTripsMs: readonly number[], maxQueueMs = 1_000): number {
  const link = new LinkWindow();
  let now = 0;
  for (const [at, ms] of roundTripsMs.entries()) {
    link.onSent(now, at + 1, 1_000);
    now += ms;
    link.onAcknowledged(now, at + 1);
  }
  return link.bytes(0.5, maxQueueMs);
}

it('grows by the smaller of the two limits on the queue', () => {
  expect([windowAfter([]), windowAfter([100]), windowAfter([100], 10)]).toEqual([0, 1_500, 1_100]);
});

it('stays open after one pause, and shrinks if the link stays slow', () => {
  expect([windowAfter([100, 500]), windowAfter([100, 500, 500, 500, 500, 500])]).toEqual([
    1_500, 300,
  ]);
});

it('does not time a repeated message', () => {
  const link = new LinkWindow();
  link.onSent(0, 1, 1_000);
  link.onLost();
  link.onSent(500, 1, 1_000);
  link.onAcknowledged(501, 1);
  expect(link.bytes(0.5, 1_000)).toBe(0);
});
