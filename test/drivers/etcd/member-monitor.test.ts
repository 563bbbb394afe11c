import { describe, expect, it } from 'vitest';
import {
  EtcdMemberMonitor,
  type EtcdMemberPollKind,
  type EtcdMonitorTimers,
} from '../../../src/drivers/etcd/member-monitor.ts';

/** Time that passes only when a test says so. */
class VirtualTimers implements EtcdMonitorTimers {
  #now = 0;
  #waiting: { readonly due: number; readonly run: () => void }[] = [];

  now(): number {
    return this.#now;
  }

  after(delayMs: number, run: () => void): () => void {
    const timer = { due: this.#now + delayMs, run };
    this.#waiting.push(timer);
    return () => {
      this.#waiting = this.#waiting.filter((each) => each !== timer);
    };
  }

  /** Time that a request takes. */
  spend(ms: number): void {
    this.#now += ms;
  }

  async pass(ms: number): Promise<void> {
    const end = this.#now + ms;
    for (;;) {
      // Answers arrive between timers.
      for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
      const next = this.#waiting.toSorted((one, other) => one.due - other.due)[0];
      if (next === undefined || next.due > end) break;
      this.#waiting = this.#waiting.filter((each) => each !== next);
      this.#now = Math.max(this.#now, next.due);
      next.run();
    }
    this.#now = Math.max(this.#now, end);
  }
}

function monitored(latencyMs: () => number): {
  readonly timers: VirtualTimers;
  readonly monitor: EtcdMemberMonitor;
  readonly asked: { readonly question: EtcdMemberPollKind; readonly at: number }[];
} {
  const timers = new VirtualTimers();
  const asked: { readonly question: EtcdMemberPollKind; readonly at: number }[] = [];
  const query = async (question: EtcdMemberPollKind): Promise<void> => {
    asked.push({ question, at: timers.now() });
    const tookMs = latencyMs();
    timers.spend(tookMs);
    if (tookMs === Number.POSITIVE_INFINITY) throw new Error('gone');
  };
  return { timers, asked, monitor: new EtcdMemberMonitor({ timers, query, onSilence: () => {} }) };
}

describe('the load of a console on one member', () => {
  it('is less than two requests in any second at rest, from the second second on', async () => {
    const { asked, monitor, timers } = monitored(() => 5);
    monitor.start();
    await timers.pass(120_000);
    monitor.stop();
    expect(asked.length / 120).toBeLessThan(1.5);
    expect(asked.length / 120).toBeGreaterThan(1);
    const busiest = Math.max(
      ...asked.map(
        ({ at }) => asked.filter((other) => other.at >= at && other.at < at + 10_000).length,
      ),
    );

    expect(busiest).toBeLessThanOrEqual(20);
  });

  it('becomes smaller while the member answers slowly, and grows again afterwards', async () => {
    let latencyMs = 800;
    const { asked, monitor, timers } = monitored(() => latencyMs);
    monitor.start();
    await timers.pass(60_000);
    expect(monitor.isSlowedDown).toBe(true);
    expect(asked.length).toBeLessThan(20);
    latencyMs = 5;
    await timers.pass(30_000);
    expect(monitor.isSlowedDown).toBe(false);
    monitor.stop();
    const before = asked.length;
    await timers.pass(30_000);
    expect(asked.length).toBe(before);
  });
});
