import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { asNodeId, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import type { ClusterEvent } from '../../../src/cluster/driver.ts';
import { ScreenReaderAnnouncer } from '../../../src/console/launch/screen-reader-announcer.ts';
import { createPredictionAnnouncer } from '../../../src/console/launch/spoken-predictions.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { FAKE_NOW, fakeClusterStatus, fakeFault, withNode } from '../../support/fake-picture.ts';

const zone = process.env['TZ'];
beforeEach(() => {
  process.env['TZ'] = 'UTC';
  vi.useFakeTimers();
});
afterEach(() => {
  if (zone === undefined) delete process.env['TZ'];
  else process.env['TZ'] = zone;
  vi.useRealTimers();
});

function listening(driver: FakeDriver): {
  readonly said: string[];
  readonly speaker: ScreenReaderAnnouncer;
} {
  const said: string[] = [];
  const speaker = new ScreenReaderAnnouncer(driver, (text) => said.push(text));
  speaker.start();
  return { said, speaker };
}

describe('the spoken console', () => {
  it('announces the state at first, and again only after a lasting change', () => {
    const healthy = fakeClusterStatus(3);
    const driver = new FakeDriver(healthy);
    const { said, speaker } = listening(driver);
    expect(said).toEqual(['All nodes follow n1. Writes survive 1 more failure.']);
    driver.setClusterStatus({ ...healthy, leader: null });
    driver.setClusterStatus({ ...healthy });
    vi.advanceTimersByTime(1_000);
    expect(said).toHaveLength(1);
    driver.setClusterStatus(withNode(healthy, 'n2', { state: 'down' }));
    vi.advanceTimersByTime(1_000);
    expect(said.slice(1)).toEqual(['n1 leads term 1. n2 is down. If n1 or n3 fails, writes stop.']);
    speaker.stop();
    expect(driver.listeners).toBe(0);
  });

  it('announces the forecast of a fault and its outcome', () => {
    const said: string[] = [];
    let wall = FAKE_NOW;
    const spoken = createPredictionAnnouncer(
      (text) => said.push(text),
      () => wall,
    );

    const before = fakeClusterStatus(3);
    spoken.status(before);
    wall += 1_000;
    const fault = fakeFault(1, 'kill n1', { since: wall - 50 });
    spoken.status({ ...withNode(before, 'n1', { state: 'down' }), leader: null, faults: [fault] });
    expect(said).toEqual([
      expect.stringMatching(/^Expected of kill n1: n1 drops out, a new leader .*within 0.5 s/),
    ]);

    wall += 4_000;
    vi.advanceTimersByTime(1_000);
    expect(said.slice(1)).toEqual([
      expect.stringMatching(
        /^Outcome not as predicted: no leader within the predicted time, writes stopped \(kill n1\).*\.$/,
      ),
    ]);

    vi.advanceTimersByTime(60_000);
    expect(said).toHaveLength(2);
    spoken.stop();
    expect(vi.getTimerCount()).toBe(0);
  });

  it('takes three sentences for a killed leader: expected, outcome, state; and offers the first election', () => {
    const start = fakeClusterStatus(3);
    const driver = new FakeDriver(start);
    const said: string[] = [];
    vi.setSystemTime(FAKE_NOW);
    const speaker = new ScreenReaderAnnouncer(driver, (text) => said.push(text));
    speaker.start();
    vi.advanceTimersByTime(5_000);
    const at = Date.now();
    const told = (
      ms: number,
      node: string,
      event: Partial<ClusterEvent> & { readonly text: string },
    ): void => driver.emit({ time: asWallClockTime(at + ms), node: asNodeId(node), ...event });

    told(4, 'n1', { kind: 'process', severity: 'warn', text: 'killed (pid 1)' });
    for (const node of ['n2', 'n3']) {
      const asks = {
        type: 'election',
        term: asTerm(2),
        preVote: true,
        reason: 'n1 seems to be gone',
      } as const;
      told(10, node, { kind: 'election', text: 'asks for pre-votes for term 2', raft: asks });
      told(20, node, { kind: 'vote', text: 'pre-vote for term 2: granted by n3' });
      told(30, node, { kind: 'role', text: 'has no leader yet in term 2' });
    }

    const leads = {
      type: 'role',
      role: 'leader',
      term: asTerm(2),
      leader: asNodeId('n2'),
      reason: '',
    } as const;

    told(96, 'n2', { kind: 'role', text: 'won term 2 with 2 of 3 in 12 ms', raft: leads });
    vi.advanceTimersByTime(400);
    const fault = fakeFault(1, 'kill n1', { since: at });
    driver.emit({
      time: asWallClockTime(at),
      kind: 'fault',
      severity: 'warn',
      text: 'kill n1',
      fault: 1,
    });

    const down = withNode(start, 'n1', { state: 'down' });
    const after = withNode(
      withNode(down, 'n3', {}, { leader: asNodeId('n2') }),
      'n2',
      {},
      { role: 'leader', leader: asNodeId('n2') },
    );

    driver.setClusterStatus({ ...after, leader: asNodeId('n2'), term: asTerm(2), faults: [fault] });
    vi.advanceTimersByTime(40_000);
    expect(said.slice(1)).toEqual([
      expect.stringMatching(/^Expected of kill n1: n1 drops out, a new leader .*within 0.5 s/),
      expect.stringMatching(/^Outcome as predicted: n2 leads term 2 after 96 ms/),
      'n2 leads term 2. n1 is down (fault 1: kill n1). If n2 or n3 fails, writes stop.',
      'To hear the election step by step, type P and press Enter.',
    ]);

    speaker.stop();
  });

  it('announces problems that no fault explains, and no details of elections', () => {
    const driver = new FakeDriver(fakeClusterStatus(3));
    const { said, speaker } = listening(driver);
    const time = asWallClockTime(FAKE_NOW);
    const asks = { type: 'election', term: asTerm(2), preVote: true, reason: '' } as const;
    driver.emit({
      time,
      node: asNodeId('n3'),
      kind: 'election',
      text: 'asks for pre-votes for term 2',
      raft: asks,
    });

    driver.emit({
      time,
      node: asNodeId('n3'),
      kind: 'vote',
      text: 'pre-vote for term 2: refused by n1',
    });

    driver.emit({
      time,
      node: asNodeId('n2'),
      kind: 'process',
      severity: 'error',
      text: 'ended (pid 7)',
    });

    vi.advanceTimersByTime(2_000);
    expect(said.slice(1)).toEqual(['12:04:31, n2 ended (pid 7).']);
    speaker.stop();
  });
});
