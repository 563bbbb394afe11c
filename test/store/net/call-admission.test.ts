import { describe, expect, it } from 'vitest';
import type { WebSocket } from 'ws';
import { asMillis } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import type { ConnectionQueue } from '../../../src/protocol/connection/rpc/connection-queue.ts';
import { FrameAdmission } from '../../../src/protocol/connection/rpc/frame-admission.ts';
import { CallAdmission, type CallAdmissionLimits } from '../../../src/store/net/call-admission.ts';

const BOUNDS: CallAdmissionLimits = {
  calls: [20, 100],
  targetMs: 100,
  reservedCalls: 2,
  turnFrames: 10,
  turnMs: 10,
  maxWaitMs: 50,
  refusalShare: 0.1,
};

/** A node whose clock and turns are moved by hand. */
class World {
  now = 0;
  readonly #soon: (() => void)[] = [];
  #timers: { at: number; run: () => void }[] = [];
  readonly controller: CallAdmission;

  constructor(bounds: Partial<CallAdmissionLimits> = {}) {
    this.controller = new CallAdmission(
      { ...BOUNDS, ...bounds },
      {
        now: () => asMillis(this.now),
        soon: (run) => void this.#soon.push(run),
        after: (delay, run) => {
          this.#timers.push({ at: this.now + delay, run });
          return () => {};
        },
      },
    );
  }

  turn(): void {
    for (const run of this.#soon.splice(0)) run();
  }

  /** Time passes, a millisecond at a time, with a turn in each. */
  pass(ms: number, each: () => void = () => {}): void {
    for (let i = 0; i < ms; i += 1) {
      this.now += 1;
      const due = this.#timers.filter(({ at }) => at <= this.now);
      this.#timers = this.#timers.filter(({ at }) => at > this.now);
      for (const { run } of due) run();
      this.turn();
      each();
    }
  }
}

/** A connection: what was begun and not yet answered, and what was refused. */
class Connection {
  readonly queue: ConnectionQueue;
  readonly served: string[] = [];
  readonly refused: string[] = [];
  paused = false;
  hasRoom = true;
  /** While a call is served or a refusal is written, the clock may go on. */
  onServe = (): void => {};
  onRefusal = (): void => {};

  constructor(world: World) {
    this.queue = world.controller.join({
      hasRoom: () => this.hasRoom,
      serve: (frame) => this.begin(`${frame}`),
      refuse: (frame) => {
        this.refused.push(`${frame}`);
        this.onRefusal();
      },
      pause: () => {
        this.paused = true;
      },
      resume: () => {
        this.paused = false;
        this.queue.resumed();
      },
    });
  }

  /** What was in one read of the socket. */
  send(from: number, count: number): void {
    for (let i = from; i < from + count; i += 1) {
      if (this.queue.admits()) this.begin(`${i}`);
      else this.queue.hold(Buffer.from(`${i}`));
    }
  }

  begin(text: string): void {
    this.served.push(text);
    this.queue.began(1);
    this.onServe();
  }
}

// The bug: only calls of one connection were bounded, not those of all. Under ten times its load a
// cluster did 8 % of its peak and lost its leader.
describe('the admission of calls', () => {
  it('admits calls up to its limit, leaves the rest unread, and continues in order', () => {
    const world = new World({ turnFrames: 1_000, maxWaitMs: 1e9 });
    const one = new Connection(world);
    one.send(0, 50);
    world.turn();
    expect([
      one.served.length,
      world.controller.calls,
      world.controller.waitingFrames,
      one.paused,
    ]).toEqual([20, 20, 30, true]);

    one.queue.ended(15);
    world.turn();
    expect([one.served.length, one.paused]).toEqual([35, true]);
    one.queue.ended(20);
    world.turn();
    expect([one.served.length, world.controller.calls, one.paused]).toEqual([50, 15, false]);
    expect(one.served).toEqual(Array.from({ length: 50 }, (_, i) => `${i}`));
  });

  it('keeps the turn after an accepted connection short', () => {
    const world = new World({ calls: [1_000, 1_000], turnFrames: 100 });
    const one = new Connection(world);
    one.send(0, 300);
    world.controller.accepted();
    world.turn();
    expect(one.served).toHaveLength(108);
    world.turn();
    expect(one.served).toHaveLength(208);
  });

  it('limits the frames per turn over all connections', () => {
    const world = new World({ calls: [1_000, 1_000] });
    const all = Array.from({ length: 8 }, () => new Connection(world));
    for (const each of all) each.send(0, 5);
    const begun = (): number => all.reduce((sum, each) => sum + each.served.length, 0);
    expect(begun()).toBe(10);
    world.turn();
    expect(begun()).toBe(20);
    world.turn();
    world.turn();
    expect(begun()).toBe(40);
    expect(all.every(({ paused }) => !paused)).toBe(true);
  });

  it('starts fewer frames per turn when they are expensive, and more when they are cheap', () => {
    const world = new World({ calls: [10_000, 10_000], turnFrames: 64, maxWaitMs: 1e9 });
    const one = new Connection(world);
    let frameMs = 5;
    one.onServe = () => {
      world.now += frameMs;
    };

    one.send(0, 5_000);
    for (let i = 0; i < 10; i += 1) world.turn();
    const before = one.served.length;
    world.turn();
    expect(one.served.length - before).toBe(4);
    frameMs = 0.1;
    for (let i = 0; i < 10; i += 1) world.turn();
    const light = one.served.length;
    world.turn();
    expect(one.served.length - light).toBe(64);
  });

  it('serves a quiet connection beside a flood, and one that asks while everything is stuck', () => {
    const world = new World({ maxWaitMs: 1e9 });
    const flood = new Connection(world);
    const quiet = new Connection(world);
    for (let i = 0; i < 10; i += 1) {
      flood.send(100 * i, 100);
      world.turn();
    }

    expect(flood.served.length).toBe(20);
    quiet.send(0, 2);
    world.turn();
    expect(quiet.served).toEqual(['0', '1']);
    quiet.send(2, 1);
    world.turn();
    expect(quiet.served).toEqual(['0', '1']);
    flood.queue.ended(4);
    world.turn();
    expect(quiet.served).toEqual(['0', '1', '2']);
  });

  it('respects the bounds of the connection itself', () => {
    const world = new World();
    const one = new Connection(world);
    one.hasRoom = false;
    one.send(0, 3);
    world.turn();
    expect(one.served).toEqual([]);
    one.hasRoom = true;
    one.queue.ended(0);
    world.turn();
    expect(one.served).toEqual(['0', '1', '2']);
  });

  it('raises the limit of calls in flight with the throughput, within its bounds', () => {
    const world = new World({ turnFrames: 1_000, maxWaitMs: 1e9 });
    const one = new Connection(world);
    one.send(0, 5_000);

    // Half a call a millisecond: 50 would be answered in the target of 100 ms.
    let half = 0;
    world.pass(400, () => {
      half = (half + 1) % 2;
      one.queue.ended(half);
    });

    expect(world.controller.calls).toBeGreaterThanOrEqual(49);
    expect(world.controller.calls).toBeLessThanOrEqual(51);
    world.pass(400, () => one.queue.ended(Math.min(5, one.queue.calls)));
    world.turn();
    expect(world.controller.calls).toBe(100);
  });
});

it('counts all calls of a batch that was admitted by its first', () => {
  const world = new World({ calls: [1_000, 1_000], turnFrames: 10 });
  const one = new Connection(world);
  one.onServe = () => one.queue.began(7);
  one.send(0, 3);
  expect(one.served.length).toBe(2);
  world.turn();
  expect(one.served.length).toBe(3);
});

describe('refusals', () => {
  it('hit only calls that have waited too long', () => {
    const world = new World({ refusalShare: 1 });
    const one = new Connection(world);
    one.send(0, 25);
    world.pass(45);
    expect([one.served.length, one.refused]).toEqual([20, []]);
    world.pass(20);
    expect(one.refused).toEqual(['20', '21', '22', '23', '24']);
    expect(one.paused).toBe(false);
    one.send(25, 5);
    world.pass(20);
    expect(one.refused.length).toBe(5);
  });

  it('are made in bulk, up to a frame that is not late or not plain', () => {
    const world = new World({ calls: [0, 0], reservedCalls: 0, refusalShare: 1 });
    const refused: string[] = [];
    const queue = world.controller.join({
      hasRoom: () => true,
      serve: () => expect.fail('no call is admitted'),
      refuse: (frame) => refused.push(`parsed ${frame}`),
      bulk: {
        accepts: (frame) => `${frame}` !== 'c',
        refuse: (frames) => refused.push(frames.join('')),
      },
      pause: () => {},
      resume: () => {},
    });

    for (const text of 'abcde') queue.hold(Buffer.from(text));
    queue.hold(Buffer.from('f'), 40);
    world.pass(60);
    expect([refused, queue.waitingFrames]).toEqual([['ab', 'parsed c', 'de'], 1]);
  });

  it('take no more than their share of the time', () => {
    const world = new World({ turnFrames: 1_000, refusalShare: 0.2 });
    const one = new Connection(world);
    one.onRefusal = () => {
      world.now += 0.5;
    };

    one.send(0, 1_000);
    world.pass(50);
    const from = { now: world.now, refused: one.refused.length };
    world.pass(200);
    const refused = one.refused.length - from.refused;
    expect(refused).toBeGreaterThan(60);
    expect((refused * 0.5) / (world.now - from.now)).toBeLessThan(0.25);
  });

  it('hit at once what lay unread for too long, until the connection has been read for a while', () => {
    const world = new World({ refusalShare: 1 });
    const one = new Connection(world);
    one.send(0, 25);
    const passUntilRead = (): void => {
      for (let ms = 0; one.paused && ms < 100; ms += 1) world.pass(1);
    };

    passUntilRead();
    expect([one.refused.length, one.paused]).toEqual([5, false]);

    // So soon after the pause the sender may have more that did not fit.
    for (const refused of [10, 15]) {
      world.pass(5);
      one.send(20 + refused, 5);
      world.pass(10);
      expect([one.refused.length, one.paused]).toEqual([refused, false]);
    }

    world.pass(11);
    one.send(40, 5);
    world.pass(40);
    expect([one.refused.length, one.paused]).toEqual([15, true]);
  });

  it('do not count toward the duration of a turn', () => {
    const world = new World({ calls: [1_000, 1_000], turnFrames: 64, refusalShare: 1 });
    const busy = new Connection(world);
    const stuck = new Connection(world);
    stuck.hasRoom = false;
    stuck.onRefusal = () => {
      world.now += 25;
    };

    stuck.send(0, 20);
    world.pass(50);
    for (let i = 0; i < 5; i += 1) {
      world.pass(9);
      busy.send(i, 1);
      world.pass(1);
    }

    expect(stuck.refused.length).toBeGreaterThan(4);
    busy.send(10, 100);
    expect(busy.served.length).toBe(5 + 64);
  });

  it('rotate among the waiting connections', () => {
    const world = new World({ turnFrames: 4, refusalShare: 1 });
    const all = Array.from({ length: 4 }, () => new Connection(world));
    for (const each of all) {
      each.onRefusal = () => {
        world.now += 0.5;
      };
      each.send(0, 100);
    }

    world.pass(80);
    const counts = all.map(({ refused }) => refused.length);
    expect(Math.min(...counts)).toBeGreaterThan(0);
    expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
  });
});

describe('a closed connection', () => {
  it('drops its waiting frames, and counts started calls until they are answered', () => {
    const world = new World({ turnFrames: 1_000 });
    const gone = new Connection(world);
    const next = new Connection(world);
    gone.send(0, 100);
    gone.queue.close();
    expect([world.controller.waitingFrames, world.controller.calls]).toEqual([0, 20]);
    gone.send(100, 10);
    expect(gone.served.length).toBe(20);
    next.send(0, 10);
    world.turn();
    expect(next.served.length).toBe(2);
    gone.queue.ended(20);
    world.turn();
    expect(next.served.length).toBe(10);
    world.pass(500);
    expect([gone.refused, gone.served.length]).toEqual([[], 20]);
  });
});

it('a large frame is the last that is started in its turn', () => {
  const world = new World();
  const { queue } = new Connection(world);
  queue.began(1, LIMITS.valueBytes);
  expect(queue.admits()).toBe(false);
  world.turn();
  expect(queue.admits()).toBe(true);
});

it('serves a large frame in the next turn, and keeps the order of its connection', () => {
  const world = new World();
  const served: number[] = [];
  const socket = { isPaused: false, pause: () => {}, resume: () => {} } as WebSocket;
  const admission = new FrameAdmission(socket, { calls: 10, bytes: 1e9 }, world.controller, {
    serve: (frame) => served.push(frame.length),
    refuse: () => {},
  });
  for (const bytes of [1, LIMITS.turnBytes + 1, 2]) admission.receive(Buffer.alloc(bytes));
  expect(served).toEqual([1]);
  world.turn();
  expect(served).toEqual([1, LIMITS.turnBytes + 1, 2]);
});
