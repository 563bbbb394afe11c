import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { WebSocket } from 'ws';
import { realClock } from '../../../../src/base/clock.ts';
import { rememberConnectionFeatures } from '../../../../src/protocol/connection/rpc/connection-features.ts';
import { LivenessMonitor } from '../../../../src/protocol/connection/rpc/liveness-monitor.ts';

const EVERY_MS = 10;

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

/** A connection whose other end never answers, and the number of pings that it was sent. */
function watched(measures: boolean, leastMs?: () => number) {
  const socket = Object.assign(new EventEmitter(), { readyState: 1, OPEN: 1, ping: vi.fn() });
  const stream = new PassThrough();
  rememberConnectionFeatures(socket as unknown as WebSocket, stream, {});
  const onDead = vi.fn();
  const onPart = vi.fn();
  const options = {
    clock: realClock,
    everyMs: EVERY_MS,
    leastMs,
    measures,
    paused: () => false,
    onDead,
    onPart,
  };

  const liveness = new LivenessMonitor(socket as unknown as WebSocket, options);
  const round = (): number => {
    vi.advanceTimersByTime(EVERY_MS);
    return socket.ping.mock.calls.length;
  };

  return { liveness, onDead, onPart, round, socket, stream };
}

describe('a marker', () => {
  it('is confirmed only by its own pong or that of a later marker', () => {
    const { liveness, socket } = watched(false);
    const read: number[] = [];
    for (const number of [1, 2, 3]) liveness.sendMarker(() => read.push(number));
    socket.emit('pong', Buffer.alloc(0));
    expect(read).toEqual([]);
    socket.emit('pong', Buffer.from(socket.ping.mock.calls.at(-2)?.[0]));
    expect(read).toEqual([1, 2]);
    liveness.stop();
  });

  it('is not sent so often that the other end sees a flood of pings', () => {
    const { liveness, round } = watched(false);
    expect(
      Array.from({ length: 300 }, () => liveness.sendMarker(() => {})).filter(Boolean),
    ).toHaveLength(64);
    round();
    expect(liveness.sendMarker(() => {})).toBe(true);
    liveness.stop();
  });
});

describe('a sign of life', () => {
  it('is asked for in every round where round trips are measured', () => {
    const { liveness, round } = watched(true);
    for (const pings of [2, 3, 4]) {
      liveness.heard();
      expect(round()).toBe(pings);
    }
    liveness.stop();
  });

  it('is any part of a large frame, and pings continue meanwhile, so that the sender hears this end', () => {
    const { liveness, onDead, round, stream } = watched(false);
    for (let rounds = 1; rounds <= 6; rounds += 1) {
      stream.emit('data');
      expect(round()).toBe(rounds);
    }
    round();
    expect(onDead).not.toHaveBeenCalled();
    round();
    expect(onDead).toHaveBeenCalledOnce();
    liveness.stop();
  });

  it('is not asked for, elsewhere, of one that was just heard', () => {
    const { liveness, onDead, round } = watched(false);
    for (let rounds = 0; rounds < 3; rounds += 1) {
      liveness.heard();
      expect(round()).toBe(1);
    }
    expect([round(), round()]).toEqual([2, 3]);
    expect(onDead).not.toHaveBeenCalled();
    round();
    expect(onDead).toHaveBeenCalledOnce();
    liveness.stop();
  });
});

it('measures a round trip that is longer than the interval, and ignores the pongs of other pings', () => {
  const { liveness, socket } = watched(true);
  const answerLater = (): void =>
    void setTimeout(() => socket.emit('pong', Buffer.alloc(0)), 2.4 * EVERY_MS);
  answerLater();
  socket.ping.mockImplementation(answerLater);
  for (let rounds = 0; rounds < 30; rounds += 1) {
    socket.emit('pong', Buffer.from('after term 1'));
    vi.advanceTimersByTime(EVERY_MS);
  }
  expect(liveness.rttMs).toBe(2.4 * EVERY_MS);
  liveness.stop();
});

it('pings less often while the node is crowded', () => {
  let leastMs = 3 * EVERY_MS;
  const { liveness, round } = watched(true, () => leastMs);
  expect([round(), round(), round()]).toEqual([1, 1, 2]);
  leastMs = 0;
  liveness.heard();
  expect([round(), round(), round(), round()]).toEqual([2, 2, 3, 4]);
  liveness.stop();
});

it('pings from within a long turn, in which no timer runs and no ping is answered', () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const { liveness, socket } = watched(true);
  const pingsAt = (busyMs: number): number => {
    now.mockReturnValue(busyMs);
    liveness.pingIfLate(busyMs);
    return socket.ping.mock.calls.length;
  };
  expect([0.9, 1, 1.9, 2].map((rounds) => pingsAt(rounds * EVERY_MS))).toEqual([1, 2, 2, 3]);
  liveness.stop();
});

it('reports the pieces of an incomplete frame, but not whole frames or pings', () => {
  const { liveness, onPart, socket, stream } = watched(true);
  const parts = [
    () => {},
    () => liveness.heard(),
    () => socket.emit('ping'),
    () => socket.emit('pong', Buffer.alloc(0)),
    () => {},
  ].map((parse) => {
    parse();
    stream.emit('data');
    return onPart.mock.calls.length;
  });

  expect(parts).toEqual([1, 1, 1, 1, 2]);
  liveness.stop();
});
