import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { realClock, sleep } from '../../../../src/base/clock.ts';
import { OverloadCounter } from '../../../../src/base/overload-counter.ts';
import { ForwardWindow } from '../../../../src/store/net/api/forward-window.ts';

const LARGE = 300_000;
const RESPONSE_MS = 3_000;
const bulk = {};
const other = {};
const third = {};

let window: ForwardWindow;
let events: string[];
let transferMs: number;
let markers: number;

beforeEach(() => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  transferMs = RESPONSE_MS - 1;
  markers = 0;
  window = new ForwardWindow(realClock, new OverloadCounter(realClock), (onRead) => {
    markers += 1;
    realClock.after(transferMs, onRead);
    return true;
  });
  events = [];
});

function write(
  writer: object,
  name: string,
  units = LARGE,
  { deadlineMs = 60_000, followsOthers = false } = {},
): void {
  const send = () => {
    events.push(name);
    return sleep(realClock, RESPONSE_MS);
  };
  window
    .run({ writer, units, deadline: realClock.now() + deadlineMs, followsOthers, send })
    .catch(() => events.push(`refused ${name}`));
}

it('lets writers take turns, each in its own order', async () => {
  for (const name of ['a1', 'a2', 'a3', 'a4']) write(bulk, name);
  for (const name of ['b1', 'b2']) write(other, name);
  await vi.runAllTimersAsync();
  expect(events.indexOf('b1')).toBeLessThan(events.indexOf('a3'));
  expect(events.toSorted((one, next) => one.charCodeAt(0) - next.charCodeAt(0))).toEqual([
    'a1',
    'a2',
    'a3',
    'a4',
    'b1',
    'b2',
  ]);
});

it('sends more as soon as writes have reached the leader, with few markers, and up to 4 MiB without a response', async () => {
  transferMs = 1;
  for (let count = 0; count < 200; count += 1) write(bulk, 'a', 32 * 1_024);
  await vi.advanceTimersByTimeAsync(20);
  expect(events).toHaveLength(128);
  expect(markers).toBeLessThan(25);
});

it('lets each other writer pass a full window with one write, as far as the reserve lasts', () => {
  write(bulk, 'a1');
  write(bulk, 'a2', 2_000);
  write(other, 'b1', 20_000);
  write(other, 'b2', 2_000);
  write(third, 'c1', 20_000);
  write({}, 'd1', 2_000);
  expect(events).toEqual(['a1', 'b1', 'd1']);
});

it('refuses the writes that follow a refused one, and sends a small one that only waited behind it', async () => {
  write(bulk, 'a1');
  write(other, 'b1', LARGE, { deadlineMs: 300 });
  write(other, 'b2', LARGE, { followsOthers: true });
  write(other, 'b3', 10);
  await vi.advanceTimersByTimeAsync(101);
  expect(events).toEqual(['a1', 'b3', 'refused b1', 'refused b2']);
});

it.each([
  [1, 'b1'],
  [2, 'refused b1'],
])(
  'judges a write that has too little time at its turn after %i slow transfers',
  async (count, expected) => {
    for (let done = 0; done < count; done += 1) write(bulk, 'a');
    await vi.advanceTimersByTimeAsync(count * RESPONSE_MS - 100);
    write(other, 'b1', LARGE, { deadlineMs: 1_000 });
    await vi.runAllTimersAsync();
    expect(events.at(-1)).toBe(expected);
    write(other, 'alone', LARGE, { deadlineMs: 1_000 });
    expect(events.at(-1)).toBe('alone');
  },
);
