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
    for (let attempt = 0; attempt < 2; attempt += 1) {
      monitor.noteFailure(peer, '', 'nothing listens (ECONNREFUSED)', 'not-listening');
    }
  };

  // The first process may have run long before this node started.
  for (const process of ['first', 'a', 'b', 'c']) runFor(process, 4_000);
  expect(monitor.describe(LINK).shortRuns).toBe(3);
  runFor('d', 60_000);
  expect(monitor.describe(LINK)).toEqual({});
});

it('counts the breaks of the last ten minutes, but none that a restart of the peer explains', () => {
  const monitor = new LinkMonitor();
  monitor.noteBreak(peer, 'closed');
  monitor.noteProcess(peer, 'new');
  for (const why of ['closed', 'dropped']) monitor.noteBreak(peer, why);
  expect(monitor.describe(LINK).breaks).toEqual({ count: 2, last: { agoMs: 0, text: 'dropped' } });
  vi.advanceTimersByTime(600_001);
  expect(monitor.describe(LINK)).toEqual({});
});

it('keeps a failed start only while the peer is not connected', () => {
  const monitor = new LinkMonitor();
  monitor.noteFailedStart(peer, 'an earlier error');
  const close = monitor.noteIncoming(peer, '10.0.0.2');
  monitor.noteFailedStart(peer, 'of a second process');
  expect(monitor.describe(LINK)).toEqual({ incomingIp: '10.0.0.2' });
  close();
  monitor.noteFailedStart(peer, 'EACCES');
  expect(monitor.describe(LINK)).toEqual({ failedStart: { agoMs: 0, text: 'EACCES' } });
});
