import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { RTT_JITTER_MS, RTT_REFRESH_MS } from '../../../src/console/state/round-trips.ts';
import type { State } from '../../../src/console/state/state.ts';
import { consoleState, send } from '../../support/console-state.ts';
import { FAKE_NOW, fakeClusterStatus, withNode } from '../../support/fake-picture.ts';

const n1 = asNodeId('n1');
const n2 = asNodeId('n2');

/** What n1 tells of its way to n2, so many milliseconds after the start. */
const statusAt = (rttMs: number) =>
  withNode(
    fakeClusterStatus(3),
    n1,
    {},
    { links: [{ peer: n2, connected: true, rttMs, queuedBytes: 0 }] },
  );
const told = (state: State, rttMs: number, now: number): State =>
  send(state, {
    type: 'data',
    status: statusAt(rttMs),
    ownsNodes: true,
    checks: null,
    events: [],
    dropped: 0,
    now,
    wall: FAKE_NOW,
  }).state;
const shown = (state: State): number | undefined => state.roundTrips.get('n1>n2');

describe('round trips on the screen', () => {
  it('stand still while they only jitter, and are brought up to date now and then', () => {
    const start = consoleState({ columns: 80, rows: 24 }, statusAt(1));
    const busy = told(start, RTT_JITTER_MS, 1_000);
    expect(shown(busy)).toBe(1);
    const settled = told(busy, RTT_JITTER_MS, RTT_REFRESH_MS);
    expect(shown(settled)).toBe(RTT_JITTER_MS);
    expect(shown(told(settled, 1, RTT_REFRESH_MS + 1))).toBe(RTT_JITTER_MS);
  });

  it('follow a leap at once', () => {
    const start = consoleState({ columns: 80, rows: 24 }, statusAt(1));
    const slow = told(start, 80, 100);
    expect(shown(slow)).toBe(80);
    expect(shown(told(slow, 2, 200))).toBe(2);
  });
});
