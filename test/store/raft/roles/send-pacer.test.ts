import { describe, expect, it } from 'vitest';
import { asNodeId, asWallClockTime, type NodeId } from '../../../../src/base/brand.ts';
import { LIMITS } from '../../../../src/base/limits.ts';
import type { AppendRequest } from '../../../../src/protocol/raft/messages.ts';
import { CoreCluster } from '../../../support/core-cluster.ts';

const N1 = asNodeId('n1');
const N2 = asNodeId('n2');
const N3 = asNodeId('n3');
const { busyWrites, sendDelayMs } = LIMITS;

/** `n1` leads. Messages take no time. */
class Led {
  readonly cluster: CoreCluster;
  stalled: NodeId | null = null;

  constructor(size: number, writes = 0) {
    const ids = Array.from({ length: size }, (_, at) => asNodeId(`n${at + 1}`));
    this.cluster = new CoreCluster({ ids, limits: { sendDelayMs } }).startAll(true);
    this.cluster.step(N1, { type: 'campaign' });
    this.deliver();
    for (let count = 0; count < writes; count += 1) this.write();
    this.wait(writes > 0 ? 0 : sendDelayMs);
  }

  deliver(): AppendRequest[] {
    const appends: AppendRequest[] = [];
    for (
      let message = this.cluster.wire[0];
      message !== undefined;
      message = this.cluster.wire[0]
    ) {
      if (message.type === 'append-request') appends.push(message);
      if (message.to === this.stalled) this.cluster.drop(message);
      else this.cluster.deliver(message);
      for (const { id } of this.cluster.up()) this.cluster.persist(id);
    }

    return appends;
  }

  /** Returns the appends as `receiver+entries`. `follower` has forwarded the write. */
  write(follower?: NodeId): string[] {
    const leader = this.cluster.core(N1);
    leader.propose(this.cluster.now, asWallClockTime(this.cluster.now), 'x');
    if (follower !== undefined) leader.expedite(follower);
    this.cluster.collect(N1);
    return this.deliver().map(({ entries, to }) => `${to}+${entries.length}`);
  }

  wait(ms: number): string[] {
    this.cluster.advance(ms);
    this.cluster.tick(N1);
    return this.deliver().map(({ entries, to }) => `${to}+${entries.length}`);
  }

  get uncommitted(): number {
    const { commitIndex, lastIndex } = this.cluster.status(N1);
    return lastIndex - commitIndex;
  }
}

describe('a leader that is not busy', () => {
  it('sends entries and the commit index to all at once', () => {
    const led = new Led(3);
    for (let count = 0; count < busyWrites; count += 1) {
      expect(led.write()).toEqual(['n2+1', 'n3+1', 'n2+0', 'n3+0']);
    }
  });

  it('starts to count again after a pause', () => {
    const led = new Led(3, busyWrites);
    led.wait(sendDelayMs);
    led.write();
    expect(led.write()).toEqual(['n2+1', 'n3+1', 'n2+0', 'n3+0']);
  });
});

describe('a busy leader', () => {
  it.each([
    [2, ['n2+1']],
    [3, ['n2+1']],
    [4, ['n2+1', 'n3+1']],
    [5, ['n2+1', 'n3+1']],
  ])('of %i voters commits with as few appends as make a majority', (size, appends) => {
    const led = new Led(size, busyWrites);
    expect([led.write(), led.uncommitted]).toEqual([appends, 0]);
  });

  it('sends the other follower one batch, and all the commit index, at its deadline', () => {
    const led = new Led(3, busyWrites + 2);
    expect(led.cluster.core(N1).deadline).toBe(led.cluster.now + sendDelayMs);
    expect(led.wait(sendDelayMs - 1)).toEqual([]);
    expect(led.wait(1)).toEqual(['n2+0', 'n3+3']);
    expect(led.cluster.status(N3).commitIndex).toBe(led.cluster.status(N1).lastIndex);
  });

  it('stays busy beside a client that needs a moment for its next write', () => {
    const led = new Led(3, busyWrites);
    led.wait(sendDelayMs - 1);
    expect(led.write()).toEqual(['n2+1']);
  });

  /** Writes every 2 ms, and returns how long it takes until the spare follower gets entries. */
  function timeUntilSpareIsServed(led: Led, beforeWrite = () => {}): number {
    for (let passedMs = 0; passedMs < 100; passedMs += 2) {
      beforeWrite();
      if ([...led.write(), ...led.wait(2)].some((append) => /^n3\+[1-9]/.test(append))) {
        return passedMs + 2;
      }
    }
    return Number.POSITIVE_INFINITY;
  }

  it('lets the other follower rest for longer while one client writes', () => {
    expect(timeUntilSpareIsServed(new Led(3, busyWrites))).toBe(4 * sendDelayMs);
  });

  it('keeps the short delay while that follower serves reads', () => {
    const led = new Led(3, busyWrites);
    const { term } = led.cluster.status(N1);
    const ask = () =>
      led.cluster.step(N1, {
        type: 'message',
        message: { type: 'read-index-request', from: N3, to: N1, term, read: 1 },
      });
    expect(timeUntilSpareIsServed(led, ask)).toBeLessThanOrEqual(sendDelayMs + 1);
  });

  it.each([N2, N3])('sends %s the entry and its commit at once if its client waits', (follower) => {
    const led = new Led(3, busyWrites);
    led.write(follower);
    expect(led.cluster.status(follower).commitIndex).toBe(led.cluster.status(N1).lastIndex);
  });

  it('lets the other follower rest while the client of one waits', () => {
    const led = new Led(3, busyWrites);
    led.write(N3);
    expect(led.write(N3)).toEqual(['n3+1', 'n3+0']);
  });

  it('delays the commit again once the client of a follower has its answer', () => {
    const led = new Led(3, busyWrites);
    led.write(N2);
    expect(led.write()).toEqual(['n2+1']);
  });

  it('commits with the other follower if the one whose client waits has stalled', () => {
    const led = new Led(3, busyWrites);
    led.stalled = N3;
    led.write(N3);
    led.wait(sendDelayMs);
    expect([led.write(), led.uncommitted]).toEqual([expect.arrayContaining(['n2+1']), 0]);
  });

  it('waits once for a follower that stalls, and then prefers the other one', () => {
    const led = new Led(3, busyWrites);
    led.stalled = N2;
    expect([led.write(), led.uncommitted]).toEqual([['n2+1'], 1]);
    led.wait(sendDelayMs);
    expect([led.write(), led.uncommitted]).toEqual([['n3+1'], 0]);
  });

  it('does not wait for a follower whose connection has closed', () => {
    const led = new Led(3, busyWrites);
    led.cluster.crash(N2);
    led.cluster.step(N1, { type: 'peer-closed', peer: N2 });
    led.write();
    expect(led.uncommitted).toBe(0);
  });

  it('holds nothing back from the target of a transfer', () => {
    const led = new Led(3, busyWrites + 2);
    led.cluster.step(N1, { type: 'transfer-leadership', to: N3 });
    led.deliver();
    expect(led.cluster.leader()).toBe(N3);
  });
});
