import { expect, it } from 'vitest';
import { OverloadCounter } from '../../src/base/overload-counter.ts';
import { OVERLOAD_CAUSES } from '../../src/base/overloads.ts';

it('counts refusals by cause, since the start and within the last minute', () => {
  let now = 0;
  const counter = new OverloadCounter({ now: () => now });
  expect(counter.status()).toBeUndefined();
  counter.refuse('links');
  for (; now < 90_000; now += 500) counter.refuse('admission', 10);
  now -= 1;
  expect(counter.status()).toEqual({
    links: { refused: 1, refusedLately: 0 },
    admission: { refused: 1_800, refusedLately: 1_200 },
  });
});

it('keeps the delays and reasons on which released clients act', () => {
  const counter = new OverloadCounter({ now: () => 0 });
  const hints = OVERLOAD_CAUSES.map((cause) => [
    cause,
    counter.refuse(cause).retryAfterMs ?? counter.error(cause).data.reason,
  ]);

  expect(Object.fromEntries(hints)).toEqual({
    connections: 'client-limit',
    watches: 'client-limit',
    views: 500,
    admission: 50,
    queue: 50,
    uncommitted: 50,
    links: 250,
    forwarding: 250,
    unsent: 50,
    transfer: 50,
  });
});
