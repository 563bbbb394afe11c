import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { LinkMonitor } from '../../../../src/store/node/health/link-monitor.ts';

const peer = asNodeId('n2');
const LINK = { peer, connected: true, rttMs: null, queuedBytes: 0 };

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }));
afterEach(() => void vi.useRealTimers());

it('counts a ping as late only against the usual round trip, and only for half a minute', () => {
  const monitor = new LinkMonitor();
  for (const ms of [150, 160, 200, 500]) monitor.noteRoundTrip(peer, ms);
  expect(monitor.describe(LINK).pings).toEqual({ count: 4, late: 1 });
  vi.advanceTimersByTime(30_000);
  expect(monitor.describe(LINK)).toEqual({});
});

it("counts a peer's short runs until one lasts", () => {
  const monitor = new LinkMonitor();
  const runFor = (process: string, ms: number): void => {
    monitor.noteProcess(peer, process);
    vi.advanceTimersByTime(ms);
    for (let attempt = 0; attempt < 2; attempt += 1) monitor.noteFailure(peer, '', 'nothing listens (ECONNREFUSED)');
  };
  // The first process may have run long before this node started.
  for (const process of ['first', 'a', 'b', 'c']) runFor(process, 4_000);
  expect(monitor.describe(LINK).shortRuns).toBe(3);
  runFor('d', 60_000);
  expect(monitor.describe(LINK)).toEqual({});
});
