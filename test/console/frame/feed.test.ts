import { describe, expect, it } from 'vitest';
import { asLogIndex, asMillis, asRevision, asTerm } from '../../../src/base/brand.ts';
import { frameIntervalMs, startFeed } from '../../../src/console/frame/feed.ts';
import { NO_PARTS } from '../../../src/console/frame/parts.ts';
import { type Screen, Store } from '../../../src/console/frame/store.ts';
import type { Task } from '../../../src/console/state/messages.ts';
import type { Timers } from '../../../src/console/state/pane.ts';
import type { State } from '../../../src/console/state/state.ts';
import { consoleState } from '../../support/console-state.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { FAKE_NOW, fakeClusterStatus, withNode } from '../../support/fake-picture.ts';

/** Time that a test turns by hand. */
class FakeClockwork implements Timers {
  #now = 0;
  #timers: { readonly at: number; readonly run: () => void }[] = [];
  now(): number {
    return this.#now;
  }
  wall(): number {
    return FAKE_NOW + this.#now;
  }
  after(delayMs: number, run: () => void): () => void {
    const timer = { at: this.#now + delayMs, run };
    this.#timers.push(timer);
    return () => {
      this.#timers = this.#timers.filter((other) => other !== timer);
    };
  }
  get timers(): number {
    return this.#timers.length;
  }
  pass(ms: number): void {
    const until = this.#now + ms;
    for (;;) {
      const next = this.#timers.filter(({ at }) => at <= until).sort((a, b) => a.at - b.at)[0];
      if (next === undefined) break;
      this.#timers = this.#timers.filter((timer) => timer !== next);
      this.#now = Math.max(this.#now, next.at);
      next.run();
    }
    this.#now = until;
  }
}

function bench(status = fakeClusterStatus(3)) {
  const driver = new FakeDriver(status);
  const clockwork = new FakeClockwork();
  let drawn = 0;
  let statuses = 0;
  const draw = (state: State): Screen => {
    drawn += 1;
    if (state.status !== status) statuses += 1;
    const shown = [
      state.status.term,
      state.status.nodes[0]?.status?.commitIndex,
      state.events.items.length,
      state.flash,
    ];
    return { ...NO_PARTS, body: [JSON.stringify(shown)], cursor: null };
  };

  const tasks: Task[] = [];
  const store = new Store(
    consoleState(undefined, status),
    draw,
    (effect) => effect.type === 'task' && tasks.push(effect),
  );

  let painted = 0;
  store.subscribe(() => {
    painted += 1;
  });

  const stop = startFeed(driver, store, clockwork);
  return { driver, clockwork, store, stop, tasks, counts: () => ({ drawn, painted, statuses }) };
}

describe('the feed', () => {
  it('merges the updates of a tenth of a second into one frame', () => {
    const { driver, clockwork, store, counts } = bench();
    const before = counts().drawn;
    for (let i = 0; i < 500; i += 1) {
      driver.emit({ text: `event ${i}` });
      driver.setClusterStatus(fakeClusterStatus(3, [1, 2]));
    }
    expect(counts().drawn).toBe(before);
    clockwork.pass(100);
    expect(counts().drawn).toBe(before + 1);
    expect(store.state.events.items).toHaveLength(500);
  });

  it('draws at most ten times a second under any load', () => {
    const { driver, clockwork, counts } = bench();
    const before = counts().drawn;
    for (let ms = 0; ms < 1_000; ms += 5) {
      driver.emit({ text: 'more' });
      clockwork.pass(5);
    }
    expect(counts().drawn - before).toBeLessThanOrEqual(11);
  });

  it('draws less often when frames are expensive, but at least twice a second', () => {
    expect(frameIntervalMs(2)).toBe(100);
    expect(frameIntervalMs(20)).toBe(400);
    expect(frameIntervalMs(1_000)).toBe(500);
  });

  it('paints nothing when the screen would be the same', () => {
    const { driver, clockwork, counts } = bench();
    const { painted } = counts();
    driver.setClusterStatus({ ...fakeClusterStatus(3) });
    clockwork.pass(500);
    expect(counts().painted).toBe(painted);
  });

  it('updates measurements once a second, and real changes at once', () => {
    const { driver, clockwork, store, counts } = bench();
    clockwork.pass(1_000);
    const before = counts().drawn;
    let status = driver.status();
    const waver = (ms: number): void => {
      status = withNode(
        status,
        'n2',
        { seenAt: clockwork.now() },
        { uptimeMs: asMillis(ms), memoryBytes: 60_000_000 + ms },
      );
      driver.setClusterStatus(status);
      clockwork.pass(100);
    };

    for (let ms = 0; ms < 3_000; ms += 100) waver(ms);
    expect(counts().drawn - before).toBeLessThanOrEqual(6);
    waver(4_000);
    driver.setClusterStatus(withNode(status, 'n2', {}, { term: asTerm(2) }));
    clockwork.pass(100);
    expect(store.state.status.nodes[1]?.status?.term).toBe(2);
  });

  it('reads an idle cluster each second and draws every fifth, except in time-dependent views', () => {
    const { driver, clockwork, store, counts } = bench();
    const repeat = (seconds: number): void => {
      for (let i = 0; i < seconds; i += 1) {
        const seen = { seenAt: clockwork.now() };
        driver.setClusterStatus(
          ['n1', 'n2', 'n3'].reduce((status, id) => withNode(status, id, seen), driver.status()),
        );
        clockwork.pass(1_000);
      }
    };

    repeat(10);
    const before = counts().drawn;
    repeat(10);
    expect(counts().drawn - before).toBe(2);
    expect(store.state.status).toBe(driver.status());
    store.dispatch({
      type: 'key',
      key: { type: 'text', text: '6' },
      now: clockwork.now(),
      wall: clockwork.wall(),
    });

    const shown = counts().drawn;
    repeat(5);
    expect(counts().drawn - shown).toBe(5);
  });

  it('draws once a second under steady load, and ten times after a new event', () => {
    const { driver, clockwork, store, counts, tasks } = bench();
    let index = asLogIndex(3);
    const framesIn = (seconds: number): number => {
      const before = counts().drawn;
      for (let i = 0; i < 10 * seconds; i += 1) {
        index = asLogIndex(index + 100);
        const grown = { lastIndex: index, commitIndex: index, revision: asRevision(index) };
        const seen = { seenAt: clockwork.now() };
        driver.setClusterStatus(
          ['n1', 'n2', 'n3'].reduce(
            (status, id) => withNode(status, id, seen, grown),
            driver.status(),
          ),
        );
        clockwork.pass(100);
        for (const task of tasks.splice(0).filter(({ name }) => name === 'recent-keys')) {
          store.take({
            type: 'task-done',
            task,
            result: { rows: [], problem: null },
            now: store.state.now,
            wall: store.state.wall,
          });
        }
      }

      return counts().drawn - before;
    };

    driver.emit({ text: 'from before the console was opened', time: FAKE_NOW - 60_000 });
    framesIn(1);
    expect(framesIn(9)).toBe(10);
    driver.emit({ text: 'new', time: clockwork.wall() });
    expect(framesIn(2)).toBeGreaterThanOrEqual(20);
    framesIn(4);
    expect(framesIn(9)).toBe(10);
    clockwork.pass(1_600);
    expect(store.screen().body[0]).toContain(String(index));
  });

  it('limits its queue and counts what it drops', () => {
    const { driver, clockwork, store } = bench();
    for (let i = 0; i < 5_000; i += 1) driver.emit({ text: `event ${i}` });
    clockwork.pass(100);
    expect(store.state.events.items).toHaveLength(4_096);
    expect(store.state.events.dropped).toBe(904);
  });

  it('uses a fast clock while an election timer runs, and a slow one otherwise', () => {
    const waiting = withNode(
      fakeClusterStatus(3),
      'n2',
      {},
      { leader: null, election: { elapsedMs: asMillis(300), timeoutMs: asMillis(900) } },
    );

    const { clockwork, counts } = bench(waiting);
    const before = counts().drawn;
    clockwork.pass(1_000);
    expect(counts().drawn - before).toBeGreaterThanOrEqual(9);
    const idle = bench();
    const calm = idle.counts().drawn;
    idle.clockwork.pass(1_900);
    expect(idle.counts().drawn - calm).toBe(0);
  });

  it('cancels its timers when it stops', () => {
    const { driver, clockwork, stop } = bench();
    driver.emit({ text: 'last' });
    stop();
    expect(driver.listeners).toBe(0);
    expect(clockwork.timers).toBe(0);
  });
});
